package main

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/test/upgrade"
)

// introduce prints what the demo compares, and which default settings it changes.
func (d demo) introduce() {
	d.screen.say(`
Three etcd clusters are upgraded from %s to %s, two at a time. Each has three members and %d MB of data,
and starts with its leader in the pod that is replaced first. Each has three clients: one uses the names of the pods,
one the headless Service, one a ClusterIP Service. Each client writes %d times a second, watches, and holds a lease.

What differs from the defaults:
  ordinary native   readiness probe /readyz
  tuned native      readiness probe /readyz, minReadySeconds: %d
  etcdroll          cooldownSeconds: %d (default: 30); readiness probe /health?serializable=true and a preStop sleep
                    of %.0f s, as in config/etcd/etcd.yaml
  all three         podManagementPolicy: Parallel; GOMAXPROCS=1; the probe runs every %.0f s instead of 10
  DNS               %s
%s`, d.Version, d.to, d.Megabytes, d.writesOfEachClient(), upgrade.Tuned.MinReady, d.cooldown,
		upgrade.PreStopSleep.Seconds(), upgrade.ProbePeriod.Seconds(), d.aboutDNS(), d.changedByNodes())
}

func (d demo) aboutDNS() string {
	if d.dnsCache == 0 {
		return "nothing: names are cached as your cluster does it"
	}
	return fmt.Sprintf("names are cached for %d s (CoreDNS's default is 5 s, Kubernetes' add-on manifest has 30 s)", d.dnsCache)
}

// changedByNodes lists the defaults that the cluster of test/nodes changes. On another cluster, there are
// none.
func (d demo) changedByNodes() string {
	if !d.ownNodes {
		return ""
	}
	return "  the nodes         kubelet checks its pods every 5 s instead of 60, and reports every 5 s instead of 10\n"
}

// compare prints the results, and what follows from them. The result of etcdroll is the last one.
func compare(to io.Writer, results []result) {
	const line = "%-24s%15v%15v%11v%19v%13v%10v\n"
	_, _ = fmt.Fprintf(to, "\n"+line, "", "longest pause", "failed writes", "elections", "lost watch events", "lost leases", "duration")
	for _, r := range results {
		_, _ = fmt.Fprintf(to, line, r.name(), seconds(r.pause()), r.Writes.Failed, r.Report.Unplanned, r.Lost.WatchEvents, r.Lost.Leases, r.Took.Round(time.Second))
	}
	_, _ = fmt.Fprint(to, "The pause is that of the worst client. The elections do not include etcdroll's planned leader moves.\n\n")
	etcdroll := results[len(results)-1]
	for _, native := range results[:len(results)-1] {
		_, _ = fmt.Fprintln(to, verdict(native, etcdroll))
	}
}

// verdict compares a native update with etcdroll. It names no cause, because the demo measures none.
func verdict(native, etcdroll result) string {
	var text strings.Builder
	theirs, ours := seconds(native.pause()), seconds(etcdroll.pause())
	order := upgrade.ComparePauses(native.pause(), etcdroll.pause())
	switch {
	case min(native.pause(), etcdroll.pause()) > upgrade.Noticeable:
		fmt.Fprintf(&text, "Clients noticed both: the %s stopped one for %s, and etcdroll for %s.", native.name(), theirs, ours)
	case order > 0:
		fmt.Fprintf(&text, "The %s stopped the client that uses the %s for %s. etcdroll's longest pause was %s.", native.name(), native.Worst, theirs, ours)
	case order < 0:
		fmt.Fprintf(&text, "The %s paused for less time than etcdroll: %s against %s.", native.name(), theirs, ours)
	default:
		fmt.Fprintf(&text, "The %s paused about as long as etcdroll: %s against %s.", native.name(), theirs, ours)
	}
	fmt.Fprintf(&text, "\n  etcdroll took %.2f times as long: %s against %s.", float64(etcdroll.Took)/float64(native.Took),
		etcdroll.Took.Round(time.Second), native.Took.Round(time.Second))
	return text.String()
}

func (r result) name() string { return nameOf(r.method) }

// nameOf leaves out the settings of etcdroll, because the demo has only one set of them.
func nameOf(m upgrade.Method) string {
	if m.Etcdroll {
		return "etcdroll"
	}
	return m.String()
}

func (r result) pause() time.Duration { return r.Writes.LongestPause.Took }

// seconds formats a pause. It is 0 if no pause was longer than writer.MinPause.
func seconds(d time.Duration) string {
	if d == 0 {
		return "under 0.1 s"
	}
	return fmt.Sprintf("%.1f s", d.Seconds())
}
