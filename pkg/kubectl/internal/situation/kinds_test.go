package situation

import (
	"slices"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

var noon = time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)

// facts are all that a situation is made from.
type facts struct {
	roll.Observed
	Evidence Evidence
}

// healthy has three members that have run revision a for an hour.
func healthy() facts {
	var f facts
	f.Now, f.Limits, f.Probed, f.AlarmsRead, f.Commit = noon, snapshot.DefaultLimits(), true, snapshot.Yes, 100
	f.Set = snapshot.Set{
		Namespace: "db", Name: "etcd", UID: "set", Managed: true, Replicas: 3, Partition: 3, Strategy: snapshot.RollingUpdate,
		Generation: 1, ObservedGeneration: 1, CurrentRevision: "a", UpdateRevision: "a",
	}
	peers := []snapshot.Peer{{ID: 1, Name: "etcd-0"}, {ID: 2, Name: "etcd-1"}, {ID: 3, Name: "etcd-2"}}
	for _, peer := range peers {
		long := noon.Add(-time.Hour)
		f.Pods = append(f.Pods, snapshot.Pod{
			Exists: true, Owned: true, Ready: true, UID: peer.Name, Revision: "a", Created: long, Started: long, ReadyChanged: long,
		})
		f.Members = append(f.Members, snapshot.Member{Reached: true, Read: snapshot.Yes, ID: peer.ID, Cluster: 9, Leader: 1, Peers: peers})
	}
	f.Status = rollout.Status{Phase: rollout.PhaseConverged, ConvergedRevision: "a"}
	f.Record = rollout.Record{UID: "set", Target: "a", Seq: 5, Members: map[int]snapshot.ID{0: 1, 1: 2, 2: 3}, Done: true, Generation: 1}
	f.OverrideDigest = "none"
	return f
}

func newTemplate(f *facts) { f.Set.UpdateRevision = "b" }

// reports begins a rollout, in which the function has last written this.
func reports(phase rollout.Phase, reason rollout.Reason) func(*facts) {
	return func(f *facts) {
		newTemplate(f)
		f.Status = rollout.Status{Phase: phase, Reason: reason, Message: "words of the function"}
		f.Record = rollout.Record{UID: "set", Base: "a", Target: "b", Seq: 6, Started: noon.Add(-time.Minute), Generation: 1}
		if phase == rollout.PhaseHalted {
			f.Status.HaltID, f.Status.HaltedRevision = "h-1", "b"
		}
	}
}

func replacesTheLastPod(f *facts) {
	reports(rollout.PhaseRolling, rollout.ReasonReplacing)(f)
	f.Record.Step = &rollout.Step{Kind: rollout.StepReplace, Index: 2, PodUID: "old", Target: "b", Started: noon.Add(-20 * time.Second)}
	f.Pods[2].Revision = "b"
	startsAgain(f)
}

func startsAgain(f *facts) {
	young := noon.Add(-5 * time.Second)
	f.Pods[2].Ready, f.Pods[2].Created, f.Pods[2].Started, f.Pods[2].ReadyChanged = false, young, young, young
	f.Members[2] = snapshot.Member{Problem: snapshot.Unreachable}
}

func crashes(f *facts) {
	f.Pods[2].Ready, f.Pods[2].Trouble, f.Pods[2].Detail = false, snapshot.CrashLoop, "container etcd waits: CrashLoopBackOff"
	f.Members[2] = snapshot.Member{Problem: snapshot.Unreachable}
	f.Evidence.Failures = map[string]diagnosis.Failure{"etcd-2": {Container: "etcd", Error: "panic: odd"}}
}

func losesItsClaim(f *facts) {
	f.Evidence.Deleted = snapshot.Claims{Read: snapshot.Yes, Deleted: []snapshot.DeletedClaim{1: {Name: "data-etcd-1"}}}
}

func withoutPods(f *facts) { f.Pods, f.Members, f.Probed = nil, nil, false }

func TestPlainDataNamesEachSituation(t *testing.T) {
	type changes = []func(*facts)
	halted, blocked := reports(rollout.PhaseHalted, rollout.ReasonHookFailed), reports(rollout.PhaseBlocked, rollout.ReasonGatesFailed)
	pause := func(f *facts) { f.Paused = true }
	stopped := func(f *facts) {
		f.Evidence.Obstacle = &check.Finding{Severity: check.Stop, What: "etcdroll is not running"}
	}
	for name, c := range map[string]struct {
		changes       changes
		kind, rollout Kind
		needsPerson   bool
	}{
		"a deleted claim":                {changes{losesItsClaim}, LosesData, Converged, false},
		"a deleted claim beside a halt":  {changes{halted, losesItsClaim}, LosesData, Halted, true},
		"a deleted claim beside a pause": {changes{reports(rollout.PhasePaused, rollout.ReasonPaused), pause, losesItsClaim}, LosesData, Paused, false},
		"a halt":                         {changes{halted}, Halted, Halted, true},
		"a halt beside a crash":          {changes{halted, crashes}, Halted, Halted, true},
		"a halt that has its resume":     {changes{halted, func(f *facts) { f.ResumeToken = "h-1" }}, Halted, Halted, false},
		"a halt of an earlier template":  {changes{halted, func(f *facts) { f.Set.UpdateRevision = "c" }}, Unseen, Unseen, false},
		"a refusal":                      {changes{blocked, func(f *facts) { f.Record.Refused = "none" }}, Refused, Refused, true},
		"a refusal before an override":   {changes{blocked, func(f *facts) { f.Record.Refused = "earlier" }}, Blocked, Blocked, false},
		"a Job that may not run": {changes{reports(rollout.PhaseBlocked, rollout.ReasonJobRefused), func(f *facts) { f.Record.Jobs.Denied = true }},
			JobStuck, JobStuck, true},
		"a Job without room": {changes{reports(rollout.PhaseBlocked, rollout.ReasonJobRefused)}, Blocked, Blocked, false},
		"a revert for a crash": {changes{reports(rollout.PhaseRolling, rollout.ReasonReplacing), crashes, func(f *facts) { f.Record.Started = noon }},
			AboutToRepair, Rolling, false},
		"a new pod that crashes":       {changes{replacesTheLastPod, crashes}, MayStillStart, Stepping, false},
		"a crash without a rollout":    {changes{crashes}, Faulty, Degraded, false},
		"a function that is not there": {changes{newTemplate, stopped}, Faulty, Unseen, false},
		"only a counter that is low":   {changes{withoutPods}, Degraded, Degraded, false},
		"members that have not met":    {changes{reports(rollout.PhaseBlocked, rollout.ReasonForming)}, Forming, Forming, false},
		"a halt whose cause is gone": {changes{reports(rollout.PhaseHalted, rollout.ReasonPodBroken), withoutPods, func(f *facts) {
			f.Record.Recovery = &rollout.Recovery{Healthy: true, CauseGone: true, AutoResume: true}
		}}, Resumes, Resumes, false},
		"a pod that somebody deleted": {changes{startsAgain}, Restarts, Restarts, false},
		"a pod that is back": {changes{reports(rollout.PhaseBlocked, rollout.ReasonForming), func(f *facts) { f.Record.BlockedBy = []string{"PodsReady"} }},
			CoolsDown, CoolsDown, false},
		"nothing":           {nil, Converged, Converged, false},
		"a planned restart": {changes{replacesTheLastPod}, Stepping, Stepping, false},
		"a drain": {changes{func(f *facts) { f.Record.Done, f.Record.Eviction = false, &rollout.Eviction{Index: 2} }},
			Evicting, Evicting, false},
		"a pause":                {changes{reports(rollout.PhasePaused, rollout.ReasonPaused), pause}, Paused, Paused, false},
		"an approval":            {changes{reports(rollout.PhasePaused, rollout.ReasonNotApproved)}, NeedsApproval, NeedsApproval, false},
		"a window":               {changes{reports(rollout.PhasePending, rollout.ReasonWaitingForWindow)}, Waits, Waits, false},
		"a template just now":    {changes{newTemplate}, Unseen, Unseen, false},
		"a deletion":             {changes{func(f *facts) { f.Set.Deleting = true }}, Idle, Idle, false},
		"the time between steps": {changes{reports(rollout.PhaseRolling, rollout.ReasonCoolingDown)}, Rolling, Rolling, false},
	} {
		f := healthy()
		for _, change := range c.changes {
			change(&f)
		}
		s := Of(&appsv1.StatefulSet{}, f.Observed, f.Evidence)
		if s.Kind != c.kind || s.Rollout != c.rollout || s.NeedsPerson() != c.needsPerson {
			t.Errorf("%s: %s over %s, needs a person: %v; cause %q", name, s.Kind, s.Rollout, s.NeedsPerson(), s.Cause.Evidence)
		}
		calm := []Kind{Resumes, Restarts, CoolsDown, Converged, Stepping, Evicting, Paused, NeedsApproval, Waits, Unseen, Idle, Rolling}
		if s.Kind.IsProblem() == slices.Contains(calm, c.kind) {
			t.Errorf("%s: %s is a problem: %v", name, s.Kind, s.Kind.IsProblem())
		}
	}
}
