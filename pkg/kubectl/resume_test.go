package kubectl

import (
	"maps"
	"testing"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

func changeTemplateAndPause(s *appsv1.StatefulSet) {
	changeTemplate(s)
	s.Annotations[keys.AnnotationPaused] = "true"
}

func TestPauseNamesTheStepThatEtcdrollCompletes(t *testing.T) {
	set := newStatefulSet(func(s *appsv1.StatefulSet) {
		changeTemplate(s)
		s.Annotations[keys.AnnotationPhase] = string(rollout.PhaseRolling)
		s.Annotations[keys.AnnotationRollout] = `{"uid":"uid-set","seq":7,"target":"` + newRevision + `","started":"2026-11-30T11:55:48Z","step":{"kind":"replace","index":2,"podUID":"x","partition":2,"started":"2026-11-30T11:59:20Z"}}`
	})
	cluster := newTestCluster(withPods(set, oldRevision)...)
	if code, text := cluster.run(t, "pause", "etcd"); code != plugin.ExitDone {
		t.Fatal(text)
	}
	if cluster.getStatefulSet(t).Annotations[keys.AnnotationPaused] != "true" || !golden.Matches(t, "", cluster.out.String()) {
		t.Errorf("%v: %s", cluster.getStatefulSet(t).Annotations, cluster.out.String())
	}
}

func TestResumeShowsTheHaltAndWhatComesNext(t *testing.T) {
	cluster := newTestCluster(withPods(newStatefulSet(markHalted), oldRevision)...)
	if code, text := cluster.run(t, "resume", "etcd"); code != plugin.ExitDone {
		t.Fatal(text)
	}
	id := newRevision + "-7"
	if cluster.getStatefulSet(t).Annotations[keys.AnnotationResume] != id {
		t.Errorf("annotations %v", cluster.getStatefulSet(t).Annotations)
	}
	if !golden.Matches(t, "", cluster.out.String()) {
		t.Error(cluster.out.String())
	}
}

func TestResumeNamesTheGatesThatFail(t *testing.T) {
	cluster := newTestCluster(withPods(newStatefulSet(markHalted), oldRevision)...)
	cluster.members[1] = snapshot.Member{Detail: "Status: no connection"}
	if code, text := cluster.run(t, "resume", "etcd"); code != plugin.ExitDone {
		t.Fatal(text)
	}
	if !golden.Matches(t, "", cluster.out.String()) {
		t.Errorf("%s", cluster.out.String())
	}
}

func TestResumeEndsAPause(t *testing.T) {
	cluster := newTestCluster(withPods(newStatefulSet(changeTemplateAndPause), oldRevision)...)
	if code, text := cluster.run(t, "resume", "etcd"); code != plugin.ExitDone {
		t.Fatal(text)
	}
	if _, has := cluster.getStatefulSet(t).Annotations[keys.AnnotationPaused]; has {
		t.Error("still paused")
	}
}

func TestResumeRepeatsAFailedRehearsal(t *testing.T) {
	cluster := newTestCluster(withPods(newStatefulSet(changeTemplateAndPause, func(s *appsv1.StatefulSet) {
		delete(s.Annotations, keys.AnnotationPaused)
		s.Annotations[keys.AnnotationPhase], s.Annotations[keys.AnnotationReason] = "Blocked", "RehearsalFailed"
	}), oldRevision)...)
	if code, text := cluster.run(t, "resume", "etcd"); code != plugin.ExitDone || cluster.getStatefulSet(t).Annotations[keys.AnnotationResume] == "" {
		t.Error(text)
	}
}

func TestResumeFailsIfThereIsNothingToResume(t *testing.T) {
	for name, c := range map[string]struct {
		set  *appsv1.StatefulSet
		args []string
	}{
		"neither halted nor paused": {newStatefulSet(markConverged), nil},
		"a template without approval": {newStatefulSet(func(s *appsv1.StatefulSet) {
			changeTemplateAndPause(s)
			delete(s.Annotations, keys.AnnotationPaused)
			s.Annotations[keys.AnnotationApproved] = oldRevision
			s.Annotations[keys.AnnotationPhase], s.Annotations[keys.AnnotationReason] = string(rollout.PhasePaused), "NotApproved"
		}), nil},
		"another halt":              {newStatefulSet(markHalted), []string{"--halt-id=other"}},
		"a halt that has ended":     {newStatefulSet(changeTemplateAndPause), []string{"--halt-id=other"}},
		"a halt of an old template": {newStatefulSet(func(s *appsv1.StatefulSet) { markHalted(s); s.Status.UpdateRevision = "etcd-c" }), nil},
	} {
		t.Run(name, func(t *testing.T) {
			cluster := newTestCluster(withPods(c.set, oldRevision)...)
			before := cluster.getStatefulSet(t).Annotations
			if code, text := cluster.run(t, append([]string{"resume", "etcd"}, c.args...)...); code != plugin.ExitError || !golden.Matches(t, "", text) {
				t.Errorf("exit code %d: %s", code, text)
			}
			if after := cluster.getStatefulSet(t).Annotations; !maps.Equal(after, before) {
				t.Errorf("changed: %v", after)
			}
		})
	}
}
