package kubectl

import (
	"maps"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

func changeTemplateAndPause(s *appsv1.StatefulSet) {
	changeTemplate(s)
	s.Annotations[events.AnnotationPaused] = "true"
}

func TestPauseNamesTheStepThatEtcdrollCompletes(t *testing.T) {
	set := newStatefulSet(func(s *appsv1.StatefulSet) {
		changeTemplate(s)
		s.Annotations[events.AnnotationPhase] = string(roll.PhaseRolling)
		s.Annotations[events.AnnotationRollout] = `{"uid":"uid-set","seq":7,"target":"` + newRevision + `","started":"2026-11-30T11:55:48Z","step":{"kind":"replace","index":2,"podUID":"x","partition":2,"started":"2026-11-30T11:59:20Z"}}`
	})
	cluster := newTestCluster(withPods(set, oldRevision)...)
	if code, text := cluster.run(t, "pause", "etcd"); code != plugin.ExitDone {
		t.Fatal(text)
	}
	if cluster.getStatefulSet(t).Annotations[events.AnnotationPaused] != "true" || !strings.Contains(cluster.out.String(), "etcdroll finishes its work on etcd-2") {
		t.Errorf("%v: %s", cluster.getStatefulSet(t).Annotations, cluster.out.String())
	}
}

func TestResumeShowsTheHaltAndWhatComesNext(t *testing.T) {
	cluster := newTestCluster(withPods(newStatefulSet(markHalted), oldRevision)...)
	if code, text := cluster.run(t, "resume", "etcd"); code != plugin.ExitDone {
		t.Fatal(text)
	}
	id := newRevision + "-7"
	if cluster.getStatefulSet(t).Annotations[events.AnnotationResume] != id {
		t.Errorf("annotations %v", cluster.getStatefulSet(t).Annotations)
	}
	for _, want := range []string{"db/etcd is no longer halted (PodBroken)", "The template has not changed", "next: etcdroll moves the leader away from etcd-2, and then replaces etcd-2"} {
		if !strings.Contains(cluster.out.String(), want) {
			t.Errorf("%q is missing in %s", want, cluster.out.String())
		}
	}
}

func TestResumeNamesTheGatesThatFail(t *testing.T) {
	cluster := newTestCluster(withPods(newStatefulSet(markHalted), oldRevision)...)
	cluster.members[1] = guard.Member{Detail: "Status: no connection"}
	if code, text := cluster.run(t, "resume", "etcd"); code != plugin.ExitDone {
		t.Fatal(text)
	}
	if !strings.Contains(cluster.out.String(), "when these gates pass: MembersReachable (etcd-1 did not answer") {
		t.Errorf("%s", cluster.out.String())
	}
}

func TestResumeEndsAPause(t *testing.T) {
	cluster := newTestCluster(withPods(newStatefulSet(changeTemplateAndPause), oldRevision)...)
	if code, text := cluster.run(t, "resume", "etcd"); code != plugin.ExitDone {
		t.Fatal(text)
	}
	if _, has := cluster.getStatefulSet(t).Annotations[events.AnnotationPaused]; has {
		t.Error("still paused")
	}
}

func TestResumeFailsIfThereIsNothingToResume(t *testing.T) {
	for name, c := range map[string]struct {
		set  *appsv1.StatefulSet
		args []string
		says string
	}{
		"neither halted nor paused": {newStatefulSet(markConverged), nil, "neither halted nor paused"},
		"a template without approval": {newStatefulSet(func(s *appsv1.StatefulSet) {
			changeTemplateAndPause(s)
			delete(s.Annotations, events.AnnotationPaused)
			s.Annotations[events.AnnotationApproved] = oldRevision
			s.Annotations[events.AnnotationPhase], s.Annotations[events.AnnotationReason] = string(roll.PhasePaused), "NotApproved"
		}), nil, "--overwrite etcdroll.dev/approved="},
		"another halt":              {newStatefulSet(markHalted), []string{"--halt-id=other"}, "has the id " + newRevision + "-7"},
		"a halt that has ended":     {newStatefulSet(changeTemplateAndPause), []string{"--halt-id=other"}, "is not halted"},
		"a halt of an old template": {newStatefulSet(func(s *appsv1.StatefulSet) { markHalted(s); s.Status.UpdateRevision = "etcd-c" }), nil, "neither"},
	} {
		t.Run(name, func(t *testing.T) {
			cluster := newTestCluster(withPods(c.set, oldRevision)...)
			before := cluster.getStatefulSet(t).Annotations
			if code, text := cluster.run(t, append([]string{"resume", "etcd"}, c.args...)...); code != plugin.ExitError || !strings.Contains(text, c.says) {
				t.Errorf("exit code %d: %s, want %q", code, text, c.says)
			}
			if after := cluster.getStatefulSet(t).Annotations; !maps.Equal(after, before) {
				t.Errorf("changed: %v", after)
			}
		})
	}
}
