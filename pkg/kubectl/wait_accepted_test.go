package kubectl

import (
	"fmt"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// Parts of the record.
const (
	gatesPassed   = `"gatesPassed":true`
	trialPassed   = gatesPassed + `,"jobs":{"early":true,"tried":"2026-11-30T11:56:00Z"}`
	untilSaturday = `,"waitsUntil":"2026-12-05T01:00:00Z"`
)

// judged waits for this reason, and has these fields in its record.
func judged(phase rollout.Phase, reason rollout.Reason, fields string, changes ...func(*appsv1.StatefulSet)) *appsv1.StatefulSet {
	record := func(s *appsv1.StatefulSet) {
		s.Annotations[keys.AnnotationRollout] = fmt.Sprintf(`{"uid":"uid-set","seq":7,"target":%q,%s}`, newRevision, fields)
		s.Annotations[keys.AnnotationMessage] = "etcd-2 is next"
	}
	return waitingFor(phase, reason, append([]func(*appsv1.StatefulSet){record}, changes...)...)
}

func beforeWindow(fields string, changes ...func(*appsv1.StatefulSet)) *appsv1.StatefulSet {
	return judged(rollout.PhasePending, rollout.ReasonWaitingForWindow, fields, changes...)
}

func TestWaitForAcceptedSucceedsOnlyOnAPresentVerdict(t *testing.T) {
	const passed = trialPassed + untilSaturday
	const untried = gatesPassed + `,"jobs":{"untried":"it waits for the approval"}`
	annotated := func(key, value string) func(*appsv1.StatefulSet) {
		return func(s *appsv1.StatefulSet) { s.Annotations[key] = value }
	}
	for name, test := range map[string]struct {
		set  *appsv1.StatefulSet
		code int
	}{
		"a window":        {beforeWindow(passed), 0},
		"an approval":     {judged(rollout.PhasePaused, rollout.ReasonNotApproved, untried), 0},
		"the last member": {judged(rollout.PhasePending, rollout.ReasonLastMemberHeld, trialPassed), 0},
		"a wave":          {judged(rollout.PhasePending, rollout.ReasonWaitingForWave, untried+`,"hold":{"waitsFor":"db/first"}`), 0},
		"converged":       {newStatefulSet(markConverged), 0},

		"an older function":     {beforeWindow(untilSaturday[1:]), 1},
		"a trial is to come":    {beforeWindow(gatesPassed + untilSaturday), 1},
		"a spec not yet seen":   {beforeWindow(passed, func(s *appsv1.StatefulSet) { s.Generation++ }), 1},
		"another template":      {beforeWindow(passed, func(s *appsv1.StatefulSet) { s.Status.UpdateRevision = "etcd-c" }), 1},
		"a copied record":       {beforeWindow(passed, func(s *appsv1.StatefulSet) { s.UID = "another" }), 1},
		"the window has opened": {beforeWindow(trialPassed + `,"waitsUntil":"2026-11-30T11:00:00Z"`), 1},
		"the window is waived":  {beforeWindow(passed, annotated(keys.AnnotationWindowWaived, newRevision)), 1},
		"just approved":         {judged(rollout.PhasePaused, rollout.ReasonNotApproved, untried, annotated(keys.AnnotationApproved, newRevision)), 1},
		"a pause":               {beforeWindow(passed, annotated(keys.AnnotationPaused, "true")), 1},
		"a pod is down":         {beforeWindow(passed, func(s *appsv1.StatefulSet) { s.Status.ReadyReplicas = 2 }), 1},
		"members restart":       {judged(rollout.PhaseRolling, rollout.ReasonCoolingDown, trialPassed), 1},

		"refused": {judged(rollout.PhaseBlocked, rollout.ReasonGatesFailed, `"refused":"00000000"`), 2},
		"halted":  {newStatefulSet(markHalted), 2},
	} {
		t.Run(name, func(t *testing.T) {
			cluster := newTestCluster(test.set)
			code, text := runWait(t, cluster, "--for=accepted", "--timeout=0")
			if code != test.code || code == 0 && !golden.Matches(t, "", cluster.out.String()) {
				t.Errorf("exit code %d, want %d: %s%s", code, test.code, text, cluster.out.String())
			}
		})
	}
}

func TestTheDefaultOfWaitIsNotContentWithAnAcceptedTemplate(t *testing.T) {
	code, text := runWait(t, newTestCluster(beforeWindow(trialPassed+untilSaturday)), "--timeout=0")
	if code != plugin.ExitError || !strings.Contains(text, "--for=accepted") {
		t.Errorf("exit code %d: %s", code, text)
	}
	if code, text := runWait(t, newTestCluster(newStatefulSet(markConverged)), "--for=ready"); code != plugin.ExitCannotWait {
		t.Errorf("an unknown value: exit code %d: %s", code, text)
	}
}

func TestWaitForAcceptedDoubtsAVerdictThatItsOwnCheckContradicts(t *testing.T) {
	if code, text := runWait(t, onSaturdays(beforeWindow(trialPassed+untilSaturday)), "--for=accepted", "--timeout=0"); code != plugin.ExitDone {
		t.Errorf("a harmless template: exit code %d: %s", code, text)
	}
	harmful := beforeWindow(trialPassed+untilSaturday, withArguments("--unsafe-no-fsync"))
	if code, text := runWait(t, onSaturdays(harmful), "--for=accepted", "--timeout=0"); code != plugin.ExitError || !golden.Matches(t, "", text) {
		t.Errorf("exit code %d: %s", code, text)
	}
}
