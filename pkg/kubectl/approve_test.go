package kubectl

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// waitingFor is a StatefulSet whose rollout waits. It has the rollout's record too, without which status shows no gate.
func waitingFor(phase rollout.Phase, reason rollout.Reason, changes ...func(*appsv1.StatefulSet)) *appsv1.StatefulSet {
	return newStatefulSet(func(s *appsv1.StatefulSet) {
		changeTemplate(s)
		s.Annotations[keys.AnnotationPhase], s.Annotations[keys.AnnotationReason] = string(phase), string(reason)
		s.Annotations[keys.AnnotationRollout] = `{"uid":"uid-set","seq":7,"target":"` + newRevision + `","started":"2026-11-30T11:55:48Z"}`
		for _, change := range changes {
			change(s)
		}
	})
}

func TestApproveGivesOnlyTheApprovalThatIsAwaited(t *testing.T) {
	held := func(changes ...func(*appsv1.StatefulSet)) *appsv1.StatefulSet {
		return waitingFor(rollout.PhasePending, rollout.ReasonLastMemberHeld, changes...)
	}
	for name, c := range map[string]struct {
		set            *appsv1.StatefulSet
		flag           string
		template, last string // the annotations afterwards
		refusal        string
	}{
		"the template":    {set: waitingFor(rollout.PhasePaused, rollout.ReasonNotApproved), template: newRevision},
		"the last member": {set: held(), flag: newRevision, last: newRevision},
		"while a member is down": {set: waitingFor(rollout.PhaseBlocked, rollout.ReasonGatesFailed, func(s *appsv1.StatefulSet) {
			s.Annotations[keys.AnnotationRollout] = `{"uid":"uid-set","seq":7,"target":"` + newRevision + `","alsoWaits":"LastMemberHeld"}`
		}), last: newRevision},
		"another revision":    {set: held(), flag: oldRevision, refusal: "the present revision"},
		"an unseen template":  {set: held(func(s *appsv1.StatefulSet) { s.Generation++ }), refusal: "has just changed"},
		"a hold for the last": {set: held(func(s *appsv1.StatefulSet) { s.Status.UpdateRevision = "newer" }), refusal: "waits for no approval"},
		"a window":            {set: waitingFor(rollout.PhasePending, rollout.ReasonWaitingForWindow), refusal: "waits for no approval"},
	} {
		cluster := newTestCluster(withPods(c.set, oldRevision)...)
		code, text := cluster.run(t, "approve", "etcd", "--revision="+c.flag)
		got := cluster.getStatefulSet(t).Annotations
		if (code == plugin.ExitDone) != (c.refusal == "") || !strings.Contains(text, c.refusal) ||
			got[keys.AnnotationApproved] != c.template || got[keys.AnnotationLastMemberApproved] != c.last {
			t.Errorf("%s: exit code %d, %s, annotations %v", name, code, text, got)
		}
	}
}

func TestApproveMentionsATrialThatHasFailed(t *testing.T) {
	c := newTestCluster(judged(rollout.PhasePaused, rollout.ReasonNotApproved, `"jobs":{"rehearsal":{"failure":"no such image"}}`))
	if code, text := c.run(t, "approve", "etcd"); code != plugin.ExitDone || !strings.Contains(c.out.String(), "no such image") {
		t.Errorf("exit code %d: %s%s", code, text, c.out.String())
	}
}
