package fn

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// This file has the Events for what happens between the steps. With those of the steps, they tell what wait prints.

// progressEvents tells what this write is the first to record. It has happened before the step, so it comes first.
func (v *Reconciliation) progressEvents() (texts []kubeEventText) {
	o, record := v.Observation, v.Decision.Write.Record
	before, after := o.Record.Summary(), record.Summary()
	if ended := v.endedRollout(); ended != nil {
		after = *ended
	}
	if !before.Started.Equal(after.Started) {
		before = rollout.Summary{}
	}
	for _, i := range slices.Sorted(maps.Keys(after.Pods)) {
		name, was, is := o.Set.PodName(i), before.Pods[i], after.Pods[i]
		if is.Ready.After(was.Ready) {
			note := name + " is Ready"
			if cooldown := o.Limits.ReadyTime(o.Set.MinReady); cooldown > 0 && is.Finished.IsZero() && len(o.Outdated()) > 0 {
				note += "; watching it for " + cooldown.String()
			}
			texts = append(texts, kubeEventText{"MemberReady", "Observe", note, normal})
		}
		if is.AfterEach.After(was.AfterEach) {
			texts = append(texts, kubeEventText{"HookPassed", "Observe", "hooks.afterEach passed for " + name, normal})
		}
	}
	passedEarly := record.Jobs.Tried.After(o.Record.Jobs.Tried) && record.Jobs.Untried == ""
	if passedEarly || after.Jobs.Rehearsals > before.Jobs.Rehearsals {
		texts = append(texts, kubeEventText{"RehearsalPassed", "Observe", "rehearsal passed", normal})
	}
	if after.Jobs.Before.After(before.Jobs.Before) {
		texts = append(texts, kubeEventText{"HookPassed", "Observe", "hooks.before passed", normal})
	}
	if record.LeaderMoves > before.LeaderMoves && v.Decision.Reason != rollout.ReasonLeaderMoveFailed {
		texts = append(texts, kubeEventText{"LeaderMoved", "MoveLeader", v.lastMove(after.Elections), normal})
	}
	if record.UnplannedElections > before.UnplannedElections && o.HasFormed() {
		texts = append(texts, kubeEventText{"UnplannedElection", "Observe", "unplanned election; " + v.whoLeads(), warning})
	}
	return texts
}

func (v *Reconciliation) lastMove(elections []rollout.Election) string {
	if n := len(elections); n > 0 {
		if move, set := elections[n-1], v.Observation.Set; min(move.From, move.To) >= 0 {
			return "leadership moved from " + set.PodName(move.From) + " to " + set.PodName(move.To)
		}
	}
	return "leadership moved; " + v.whoLeads()
}

func (v *Reconciliation) whoLeads() string {
	if i := v.Observation.LeaderIndex(); i >= 0 {
		return v.Observation.Set.PodName(i) + " leads"
	}
	return "the leader is not known"
}

// waitEvents tells the beginning and the end of a pause, and of a wait for a window, an approval or another rollout.
func (v *Reconciliation) waitEvents() []kubeEventText {
	waits := func(s rollout.Status) bool { return s.Phase == rollout.PhasePaused || s.Phase == rollout.PhasePending }
	before, after := v.Observation.Status, v.Decision.Write.Status
	switch {
	case waits(after) && after.Reason != before.Reason:
		return []kubeEventText{{string(after.Reason), "Wait", after.Message, normal}}
	case waits(before) && after.Phase == rollout.PhaseRolling:
		return []kubeEventText{{"Resumed", "Resume", "the rollout continues", normal}}
	}
	return nil
}

// endedRollout is nil unless this write adds a finished rollout to the history.
func (v *Reconciliation) endedRollout() *rollout.Summary {
	record := v.Decision.Write.Record
	ends := v.Decision.Outcome == roll.Converged && !v.Observation.Record.Done
	if last := record.Last(); ends && last != nil && last.Started.Equal(record.Started) {
		return last
	}
	return nil
}

// result sums up a rollout that has restarted members.
func (v *Reconciliation) result() string {
	ended := v.endedRollout()
	if ended == nil || len(ended.Pods) == 0 {
		return v.Decision.Message
	}
	return fmt.Sprintf("converged in %s: %s, %s", ended.Ended.Sub(ended.Started).Round(time.Second),
		safetext.Counted(ended.LeaderMoves, "leader move"), safetext.Counted(ended.UnplannedElections, "unplanned election"))
}
