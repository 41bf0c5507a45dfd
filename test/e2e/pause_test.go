package e2e

import (
	"testing"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

func TestAResumeShowsInTheCoolDown(t *testing.T) {
	t.Parallel()
	o := quickOptions()
	o.Config["cooldownSeconds"] = 30
	s := newTestbed(t, o)
	s.startEtcdroll()
	s.waitConverged()
	s.moveLeaderTo(0)
	p := s.newPerson()
	p.startRollout(etcdset.WithEnv("CHART", "v2"))
	p.waitFor("the cool-down of etcd-2 does not begin", func(v observer.View) bool {
		return isUpdated(v, 2) && v.Set.Annotations[keys.AnnotationReason] == string(rollout.ReasonCoolingDown)
	})
	for _, step := range [][2]string{{"pause", "Paused"}, {"resume", "Rolling"}} {
		p.plugin(step[0], "etcd")
		p.waitFor("the phase is not "+step[1], func(v observer.View) bool { return v.Set.Annotations[keys.AnnotationPhase] == step[1] })
	}
	if reason := p.observer.Set().Annotations[keys.AnnotationReason]; reason != string(rollout.ReasonCoolingDown) {
		t.Errorf("the phase has left Paused only with %s", reason)
	}
}
