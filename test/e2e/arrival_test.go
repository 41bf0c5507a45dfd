package e2e

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
)

func TestAClosedWindowHidesNoMistake(t *testing.T) {
	t.Parallel()
	const refused = 2
	const settings = "rehearse: true\ncooldownSeconds: 1\ngates: {othersReachable: {dnsCacheSeconds: 1, reconnectSeconds: 1}}\n"
	s := newTestbed(t, quickOptions())
	s.startPrograms(s.installRightsToRehearse())
	s.waitConverged()
	s.writeConfig(settings+`windows: [{days: [%s], from: "01:00", to: "02:00"}]`, time.Now().UTC().Add(72*time.Hour).Format("Mon"))
	s.kubectl("create", "configmap", "more", "--from-literal=ETCD_LOG_LEVEL=info")
	start := s.reportFrom
	var sound *corev1.PodTemplateSpec
	rollOut := func(change func(*corev1.PodTemplateSpec)) {
		s.startRollout(func(t *corev1.PodTemplateSpec) {
			if sound == nil {
				sound = t.DeepCopy()
				more := &corev1.ConfigMapEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: "more"}}
				sound.Spec.Containers[0].EnvFrom = []corev1.EnvFromSource{{ConfigMapRef: more}}
			}
			*t = *sound.DeepCopy()
			change(t)
		})
	}
	isRefusedFor := func(words string) {
		t.Helper()
		s.checkContains(s.pluginExits(refused, "wait", "etcd", "--timeout=3m"), words)
		s.checkContains(s.pluginExits(refused, "plan", "etcd"), words)
		s.checkContains(s.plugin("status", "etcd"), words)
	}

	rollOut(etcdset.WithEnv("GOMEMLIMIT", "400Mi"))
	isRefusedFor("malformed")
	rollOut(etcdset.WithFlag("--snapshot-cuont=5"))
	isRefusedFor("snapshot-cuont")
	s.plugin("pause", "etcd")
	rollOut(etcdset.WithFlag("--heartbeat-intervall=100"))
	isRefusedFor("heartbeat-intervall")
	s.checkContains(s.plugin("status", "etcd"), string(rollout.PhasePaused))
	s.plugin("resume", "etcd")

	rollOut(etcdset.WithEnv("NOTE", "harmless"))
	s.waitUntil(3*time.Minute, "the harmless template does not pass its trial", func() bool {
		set, err := shared.Client.AppsV1().StatefulSets(s.namespace).Get(s.ctx, s.set.Name, getOptions)
		s.must(err)
		a := observe.Read(set, nil, time.Now()).Acceptance()
		return a.Trial == roll.TrialPassed && a.OnlyWaitsFor == rollout.ReasonWaitingForWindow
	})
	harmless := s.reportFrom
	s.reportFrom = start
	if r := s.report(); len(r.Deletions)+len(r.Unlocks) > 0 {
		t.Fatalf("a member has stopped outside the window: %+v", r)
	}
	s.reportFrom = harmless
	s.writeConfig(settings)
	s.plugin("resume", "etcd")
	s.waitCleanRollout()
	s.checkNoRehearsalIsLeft()
}
