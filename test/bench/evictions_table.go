package main

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
)

const (
	burstFile, burstPlace = "evidence/evictions.json", "many evictions"
	// webhookTimeout is in seconds.
	webhookTimeout = 9
	maxRounds      = 2
)

// burst is the result of asking for all pods at one instant.
type burst struct {
	Machine string
	Rounds  []round
	Parts   []part
	// MembersGone is how many pods of the real etcd were terminating or deleted at the end.
	MembersGone int
}

// round counts each of its requests as refused, permitted, unanswered or failed.
type round struct {
	Requests int
	// Refused and Permitted are the answers of the webhook. A budget may still refuse what the webhook has permitted.
	Refused, Permitted int
	// Unanswered have passed the webhook without its warning. FailedOpen is the API server's own count of such requests.
	Unanswered, FailedOpen int
	// Failed have ended with an error that is neither the webhook's nor a budget's.
	Failed int
	// Slowest is in seconds. The client measures it, so it includes the API server's own work.
	Slowest float64
	// MembersEvicted is how many pods of the real etcd were evicted.
	MembersEvicted int
}

// readBurst returns no rounds if nothing is saved.
func readBurst(docs string) (burst, error) {
	saved, err := readSaved[burst](docs, burstFile)
	if errors.Is(err, fs.ErrNotExist) {
		return burst{}, nil
	}
	return saved, err
}

func (b burst) publish(docs string) error { return save(docs, burstFile, b, burstPlace, b.table()) }

func (b burst) table() string {
	if len(b.Rounds) == 0 {
		return "No run is saved.\n"
	}
	text := tableHead("round | requests | answered by the webhook | passed without its answer | failed open, by the API server's count" +
		" | slowest answer, seconds | real members evicted")
	for i, r := range b.Rounds {
		text += fmt.Sprintf("| %d | %d | %d | %d | %d | %.2f | %d |\n",
			i+1, r.Requests, r.Refused+r.Permitted, r.Unanswered, r.FailedOpen, r.Slowest, r.MembersEvicted)
	}
	text += "\n" + tableHead("pod | peak resident memory, MiB | limit | restarts")
	for _, p := range b.Parts {
		text += fmt.Sprintf("| %s | %.0f | %.0f | %d |\n", p.Name, p.PeakMiB, p.LimitMiB, p.Restarts)
	}
	text += "\n[evictions.json](" + burstFile + ") has the run and its machine."
	if missed := b.missedTargets(); missed != nil {
		return text + "\n\n- " + strings.ReplaceAll(missed.Error(), "\n", "\n- ") + "\n"
	}
	return text + " It meets each target.\n"
}

func (b burst) missedTargets() (missed error) {
	miss := func(format string, values ...any) {
		missed = errors.Join(missed, fmt.Errorf("missed target: "+format, values...))
	}
	evicted := 0
	for i, r := range b.Rounds {
		evicted += r.MembersEvicted
		if passed := max(r.Unanswered, r.FailedOpen); passed > 0 {
			miss("in round %d, %d of %d evictions passed without the webhook's answer", i+1, passed, r.Requests)
		}
		if r.Failed > 0 {
			miss("in round %d, %d of %d requests failed with another error", i+1, r.Failed, r.Requests)
		}
		if r.Slowest >= webhookTimeout {
			miss("in round %d, the slowest answer took %.2f s", i+1, r.Slowest)
		}
	}
	if first := slices.IndexFunc(b.Rounds, func(r round) bool { return r.MembersEvicted > 0 }); first < 0 || first >= maxRounds {
		miss("the real etcd got no eviction within %d rounds", maxRounds)
	}
	if gone := max(evicted, b.MembersGone); gone > 1 {
		miss("%d members of the real etcd were gone at the same time", gone)
	}
	for _, p := range b.Parts {
		if p.Restarts > 0 {
			miss("the %s has restarted", p.Name)
		}
		if p.PeakMiB > p.LimitMiB {
			miss("the %s used %.1f MiB, with a limit of %.0f", p.Name, p.PeakMiB, p.LimitMiB)
		}
	}
	return missed
}
