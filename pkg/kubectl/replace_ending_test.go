package kubectl

import (
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

func TestTwoPeopleBothSeeThatAReplacementIsDone(t *testing.T) {
	for _, line := range []string{replaceSecond, moveSecond} {
		inWorld(t, 3, []int{1}, func(w *dataWorld) {
			if w.hasRoom(); line == replaceSecond {
				w.places[1].disk = disk{}
			}
			w.afterChange = func() {
				if entry := w.entry(1); entry != nil && entry.ID != memberID(1) && !entry.Learner {
					w.edit(func(set *appsv1.StatefulSet) { delete(set.Annotations, keys.AnnotationReplacing) })
				}
			}
			w.expects(line, 0, "somebody else", "is a voter again")
		})
	}
}

func TestAMemberThatWasReplacedByHandIsOnlyAccepted(t *testing.T) {
	inWorld(t, 3, nil, func(w *dataWorld) {
		w.editRecord(func(r *rollout.Record) {
			r.Done, r.Cluster, r.UnplannedElections = false, 77, 1
			r.Members = map[int]snapshot.ID{0: memberID(0), 1: memberID(1), 2: memberID(2)}
		})
		w.repairByHand(1)
		w.expects("replace-member etcd etcd-2 --yes", 2, "is healthy")
		w.printsAsBefore("", replaceSecond, 0)
		if r := w.record(); r.Members[1] != w.entry(1).ID || r.UnplannedElections != 1 || len(r.Replaced) != 1 {
			w.t.Errorf("%+v", r)
		}
	})
}

func TestAReplacementEndsWithTheRevertAndTheResume(t *testing.T) {
	inWorld(t, 3, []int{1}, func(w *dataWorld) {
		w.hasTwoTemplates(foundsCluster, asItIs)
		w.edit(func(set *appsv1.StatefulSet) { set.Annotations[keys.AnnotationPaused] = "true" })
		w.editRecord(func(r *rollout.Record) { r.Base = oldRevision })
		w.places[1].disk = disk{}
		probePasses, usual := time.Now().Add(12*time.Second), w.editPod
		w.editPod = func(i int, pod *corev1.Pod) {
			if usual(i, pod); i == 1 && time.Now().Before(probePasses) {
				pod.Status.Conditions[0].Status = corev1.ConditionFalse
			}
		}
		if w.printsAsBefore("", replaceSecond, 0); time.Now().Before(probePasses) {
			w.t.Error("the command has ended before the pod was Ready")
		}
	})
}

// Without a readiness probe, the pod is Ready from each start to the next crash, and shows no error meanwhile.
func TestALossCountsBetweenTwoCrashes(t *testing.T) {
	inWorld(t, 3, nil, func(w *dataWorld) {
		w.places[1].disk, w.crashesAt = disk{}, time.Now().Add(3*time.Second)
		w.editPod = func(i int, pod *corev1.Pod) {
			if i == 1 {
				pod.Status.Conditions[0].LastTransitionTime.Time = noon
			}
		}
		if _, text := w.types(replaceSecond + " --dry-run"); strings.Contains(text, "nothing shows") || !strings.Contains(text, "tocommit") {
			w.t.Error(text)
		}
	})
}

func TestAnUnfinishedReplacementNamesTheMissingVolume(t *testing.T) {
	for _, steps := range []int{3, 4} {
		inWorld(t, 3, []int{1}, func(w *dataWorld) {
			w.hasRoom()
			w.places[1].disk, w.volumes = disk{}, nil
			w.replacesUntil(steps)
			w.places[1].stranded, w.places[1].unbound = true, true
			w.expects("status etcd", 0, "claim data-etcd-1 is not bound")
			w.expects(replaceSecond, 1, "claim data-etcd-1 is not bound")
		})
	}
}

func TestAReplacementWarnsOfAPausedTemplateThatChangesMoreThanItNeeds(t *testing.T) {
	inWorld(t, 3, nil, func(w *dataWorld) {
		w.hasTwoTemplates(foundsCluster, func(spec *corev1.PodSpec) { spec.PriorityClassName = "high" })
		w.edit(func(set *appsv1.StatefulSet) { set.Annotations[keys.AnnotationPaused] = "true" })
		w.places[1].disk = disk{}
		w.expects(replaceSecond+" --dry-run", 0, "ahead of the end of the pause")
	})
}

// Both other members have moved, so the function has made the template with the flag the current one. The rollout
// has converged before the command sees that the last new pod is Ready.
func TestTheLastOfSeveralMovesAcceptsThePauseAndEndsWithTheRevert(t *testing.T) {
	inWorld(t, 3, []int{1}, func(w *dataWorld) {
		w.hasRoom()
		w.hasTwoTemplates(foundsCluster, asItIs)
		w.places[0].template, w.places[2].template = newRevision, newRevision
		w.edit(func(set *appsv1.StatefulSet) {
			set.Annotations[keys.AnnotationPaused], set.Status.CurrentRevision = "true", newRevision
		})
		w.editRecord(func(r *rollout.Record) { r.Done, r.Target, r.Base = false, newRevision, oldRevision })
		probePasses, usual := time.Now().Add(12*time.Second), w.editPod
		w.editPod = func(i int, pod *corev1.Pod) {
			usual(i, pod)
			isReplaced := len(w.deleted) > 0 && w.storedSet().Annotations[keys.AnnotationReplacing] == ""
			if isReplaced && time.Now().Before(probePasses) {
				pod.Status.Conditions[0].Status = corev1.ConditionFalse
				w.edit(markConverged)
			}
		}
		code, text := w.types(moveSecond)
		if code != 0 || !w.record().Done || strings.Contains(text, "end of the pause") || !strings.Contains(text, "revert it") {
			w.t.Errorf("exit code %d:\n%s", code, text)
		}
	})
}
