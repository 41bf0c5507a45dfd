package fn

import (
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

func TestADroppedTrialGivesOneWarning(t *testing.T) {
	for oldPolicy, want := range map[bool]int{false: 0, true: 1} {
		c := rehearsingByDefault(t, "")
		c.oldPolicy = oldPolicy
		c.wantRollout(strings.ReplaceAll(withoutJobs, "restart", "rehearsal, restart"))
		if reasons := eventReasons(c.fakeCluster); strings.Count(reasons, "RehearsalSkipped") != want {
			t.Errorf("old policy: %t; Events: %s", oldPolicy, reasons)
		}
	}
}

// Kyverno applies its rules for pods to Jobs too.
func TestAPolicyThatRefusesOnlyTheJobForTheNewTemplateBlocks(t *testing.T) {
	c := rehearsingByDefault(t, "")
	for _, pod := range c.Pods {
		pod.Spec.Containers = c.StatefulSet.Spec.Template.Spec.DeepCopy().Containers
	}
	c.StatefulSet.Spec.Template.Spec.RuntimeClassName = new("of-others")
	c.policy = func(job *batchv1.Job) error {
		if job.Spec.Template.Spec.RuntimeClassName == nil {
			return nil
		}
		return apierrors.NewBadRequest(`admission webhook "validate.kyverno.svc" denied the request: no`)
	}
	c.runUntil(func() bool { return c.observed().Blocked() })
	c.wantStatus(rollout.PhaseBlocked, rollout.ReasonRehearsalFailed, "admits the old template and refuses the new one", 0)
	c.policy = nil
	c.wantRollout(strings.ReplaceAll(withoutJobs, "restart", "rehearsal, restart"))
}
