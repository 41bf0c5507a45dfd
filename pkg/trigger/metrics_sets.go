package trigger

import (
	"cmp"
	"regexp"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// setMetrics has the values of the metrics about one StatefulSet.
type setMetrics struct {
	state, phase, reason, gate string
	outdated                   int       // pods
	moves, elections           int       // leader moves by etcdroll, and other elections
	lastUnguarded              time.Time // restart of a pod without the gates
	halted, blocked            bool
	unauthenticated            bool
	divergedSince              time.Time // zero if the StatefulSet has converged
	unlockedSince              time.Time // zero if it is locked
	seq                        int64     // sequence number of the rollout record
	lastProgressAt             time.Time // when seq or outdated last changed
}

// update takes the values from the current state of the StatefulSet.
func (s *setMetrics) update(observed roll.Observed) {
	s.phase, s.reason, s.gate = labelValue(string(observed.Status.Phase)), labelValue(string(observed.Status.Reason)), ""
	if observed.Blocked() && len(observed.Record.BlockedBy) > 0 {
		s.gate = labelValue(observed.Record.BlockedBy[0])
	}
	s.state = stateOf(observed)
	outdated := len(observed.Outdated())
	if outdated != s.outdated || observed.Record.Seq != s.seq || s.lastProgressAt.IsZero() {
		s.outdated, s.seq, s.lastProgressAt = outdated, observed.Record.Seq, observed.Now
	}
	s.moves, s.elections, s.halted = observed.Record.LeaderMoves, observed.Record.UnplannedElections, observed.Halted()
	if restarts := observed.Record.Unguarded; len(restarts) > 0 {
		s.lastUnguarded = restarts[len(restarts)-1].At
	}
	s.blocked, s.unauthenticated = observed.Blocked(), observed.Status.Unauthenticated
	s.unlockedSince = trueSince(observed.Set.Unlocked(), s.unlockedSince, observed.Now)
	s.divergedSince = trueSince(!observed.Converged(), s.divergedSince, observed.Now)
}

// stateOf returns the label of etcdroll_set_state.
func stateOf(observed roll.Observed) string {
	switch {
	case observed.Converged():
		return "idle"
	case !observed.Set.StatusCurrent():
		return "active"
	case observed.Halted() && !observed.ResumedByAnnotation():
		return "halted"
	case observed.Paused:
		return "paused"
	case observed.Blocked():
		return "blocked"
	}
	return "active"
}

// trueSince returns since when a condition is true, or the zero time if it is false. before is the last result.
func trueSince(condition bool, before, now time.Time) time.Time {
	if !condition {
		return time.Time{}
	}
	return cmp.Or(before, now)
}

var labelPattern = regexp.MustCompile(`^[A-Za-z]{1,40}$`)

// labelValue returns the text of an annotation as the value of a label. Users can write anything into an annotation, so
// unusual texts become "Other". Each new value would cost memory.
func labelValue(text string) string {
	switch {
	case text == "":
		return "None"
	case labelPattern.MatchString(text):
		return text
	}
	return "Other"
}

// gauge describes a metric that exists for each StatefulSet. docs/reasons.md shows its help.
func gauge(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("etcdroll_set_"+name, help, append([]string{"namespace", "name"}, labels...), nil)
}

// rolloutGauge describes a metric that a converged StatefulSet lacks.
func rolloutGauge(name, help string, labels ...string) *prometheus.Desc {
	return gauge(name, help+" Only during a rollout.", labels...)
}

var (
	phaseGauge           = gauge("phase", "1 for the phase that the function has written last, or None.", "phase")
	stateGauge           = gauge("state", "1 for the state as the trigger sees it: idle, active, blocked, halted or paused.", "state")
	seqGauge             = gauge("seq", "A number that rises with each step that etcdroll records.")
	unauthenticatedGauge = gauge("unauthenticated", "1 if the function accepts events about the StatefulSet from anybody (--authentication=none); otherwise absent.")
	electionsGauge       = gauge("unplanned_elections", "Leader elections during the last rollout that etcdroll did not cause; absent if there were none.")
	unguardedGauge       = gauge("unguarded_restart_timestamp_seconds", "When Kubernetes last replaced a pod without the gates, because the lock was dropped.")
	labelLostGauge       = gauge("label_lost_timestamp_seconds", "When the StatefulSet lost its label other than by kubectl etcdroll remove. Kept for a day, or until the trigger restarts.")

	// These exist only until the StatefulSet has converged. Otherwise the metrics of ten thousand idle StatefulSets
	// would need more memory than everything else.
	outdatedGauge = rolloutGauge("outdated_pods", "Pods that are not at the target revision.")
	openGauge     = rolloutGauge("open_seconds", "For how long partition has been below replicas; 0 if it is not.")
	divergedGauge = rolloutGauge("diverged_seconds", "For how long the StatefulSet has not been converged.")
	haltedGauge   = rolloutGauge("halted", "1 if the rollout to the present revision was halted.")
	blockedGauge  = rolloutGauge("blocked", "1 if a precondition of the next step is missing.")
	waitingGauge  = rolloutGauge("waiting", "1 if the rollout waits for its wave, the end of other rollouts, approval, a window or the hold of its last member.")
	progressGauge = rolloutGauge("last_progress_timestamp_seconds", "When a step was last taken, or a pod replaced.")
	movesGauge    = rolloutGauge("leader_moves", "Leader moves that etcdroll has made during this rollout.")
	reasonGauge   = rolloutGauge("reason", "1 for the reason that the function has written last; see docs/runbooks.md.", "reason")
	gateGauge     = rolloutGauge("blocked_gate", "1 for the first failed gate of a blocked StatefulSet; see docs/gates.md.", "gate")
)

// Describe implements prometheus.Collector.
func (t *Trigger) Describe(descriptions chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{
		phaseGauge, stateGauge, seqGauge, unauthenticatedGauge, electionsGauge, unguardedGauge, outdatedGauge, openGauge, divergedGauge, haltedGauge, blockedGauge,
		labelLostGauge, waitingGauge, progressGauge, movesGauge, reasonGauge, gateGauge,
	} {
		descriptions <- d
	}
}

// Collect sends the current metrics of all StatefulSets to Prometheus.
func (t *Trigger) Collect(metrics chan<- prometheus.Metric) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := time.Now()
	for key, set := range t.vanished {
		if namespace, name, _ := strings.Cut(key, "/"); now.Sub(set.lostAt) < lostLabelLasts {
			metrics <- prometheus.MustNewConstMetric(labelLostGauge, prometheus.GaugeValue, float64(set.lostAt.Unix()), namespace, name)
		}
	}
	for key, state := range t.states {
		namespace, name, _ := strings.Cut(key, "/")
		show := func(d *prometheus.Desc, value float64, label ...string) {
			metrics <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, append([]string{namespace, name}, label...)...)
		}
		show(phaseGauge, 1, state.metrics.phase)
		show(stateGauge, 1, state.metrics.state)
		show(seqGauge, float64(state.metrics.seq))
		if state.metrics.unauthenticated {
			show(unauthenticatedGauge, 1)
		}
		if state.metrics.elections > 0 {
			show(electionsGauge, float64(state.metrics.elections))
		}
		if at := state.metrics.lastUnguarded; !at.IsZero() {
			show(unguardedGauge, float64(at.Unix()))
		}
		if !state.unfinished { // idle StatefulSets have no other metrics, which saves memory
			continue
		}
		show(outdatedGauge, float64(state.metrics.outdated))
		show(openGauge, secondsSince(state.metrics.unlockedSince, now))
		show(divergedGauge, secondsSince(state.metrics.divergedSince, now))
		show(haltedGauge, boolValue(state.metrics.halted))
		show(blockedGauge, boolValue(state.metrics.blocked))
		unapproved := state.awaitsApproval || state.metrics.reason == string(rollout.ReasonNotApproved)
		show(waitingGauge, boolValue(t.holds[key] != rollout.Hold{} || unapproved || state.scheduled))
		show(progressGauge, float64(state.metrics.lastProgressAt.UnixMilli())/1000)
		show(movesGauge, float64(state.metrics.moves))
		show(reasonGauge, 1, state.metrics.reason)
		if state.metrics.gate != "" {
			show(gateGauge, 1, state.metrics.gate)
		}
	}
}

// secondsSince returns 0 for the zero time.
func secondsSince(t, now time.Time) float64 {
	if t.IsZero() {
		return 0
	}
	return max(now.Sub(t).Seconds(), 0)
}

func boolValue(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
