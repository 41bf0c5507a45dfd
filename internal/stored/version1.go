package stored

import (
	"encoding/json"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/internal/oldnames"
	"github.com/etcdroll/etcdroll/internal/rollout"
)

// version1 has the fields of a record of format version 1 that have moved. A record has no version number, and no
// field has changed its meaning. So each field is taken over by itself.
//
// step.progress and step.progressAt are dropped. They were about the replaced member, where lowestApplied is about the
// slowest one, so they could halt a rollout wrongly. Without them, the wait for a slow member begins again.
type version1 struct {
	Pods settledPods `json:"pods"`
	Last *struct {
		rollout.Summary
		Pods settledPods `json:"pods"`
	} `json:"last"`
}

type settledPods map[int]struct {
	rollout.PodRecord
	Settled time.Time `json:"settled"`
}

func (old settledPods) current() map[int]rollout.PodRecord {
	if len(old) == 0 {
		return nil
	}
	pods := map[int]rollout.PodRecord{}
	for i, pod := range old {
		if pod.Finished.IsZero() {
			pod.Finished = pod.Settled
		}
		pods[i] = pod.PodRecord
	}
	return pods
}

// migrate completes r, which was decoded from the text, with what format version 1 has stored differently.
func migrate(text string, r *rollout.Record) {
	if r.Step != nil {
		r.Step.Kind = oldnames.Current(oldnames.Step, r.Step.Kind)
	}
	renameGates(r.BlockedBy)
	renameGates(r.Overrides)
	var old version1
	hasOldFields := strings.Contains(text, `"settled"`) || strings.Contains(text, `"last"`) // saves the trigger a second decoding
	if !hasOldFields || json.Unmarshal([]byte(text), &old) != nil {
		return
	}
	r.Pods = old.Pods.current()
	if old.Last != nil {
		last := old.Last.Summary
		last.Pods = old.Last.Pods.current()
		renameGates(last.Overrides)
		r.History, r.EverConverged = []rollout.Summary{last}, true
	}
}

// renameGates renames the gate in each entry, which is "GATE" or "GATE: the user's reason".
func renameGates(entries []string) {
	for i, entry := range entries {
		gate, _, _ := strings.Cut(entry, ":")
		entries[i] = oldnames.Current(oldnames.Gate, gate) + entry[len(gate):]
	}
}
