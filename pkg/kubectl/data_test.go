package kubectl

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/etcdroll/etcdroll/internal/snapshot"
)

const replaceSecond = "replace-member etcd etcd-1 --yes"

// inWorld runs the story, in which the commands must delete exactly these claims.
func inWorld(t *testing.T, size int, deleted []int, story func(w *dataWorld)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := newDataWorld(t, size)
		if story(w); !slices.Equal(w.deleted, deleted) {
			t.Errorf("the claims %v were deleted, want %v", w.deleted, deleted)
		}
	})
}

func (w *dataWorld) create(object runtime.Object) {
	if err := w.client.Tracker().Add(object); err != nil {
		w.t.Fatal(err)
	}
}

// replacesUntil interrupts the replacement of etcd-1 after so many steps.
func (w *dataWorld) replacesUntil(steps int) {
	w.afterChange = func() {
		if steps--; steps == 0 {
			w.interrupt()
		}
	}
	w.expects(replaceSecond, 1, "not finished")
}

// heals pastes the commands of status, none of which may fail.
func (w *dataWorld) heals() {
	w.t.Helper()
	for range 3 {
		if f := w.firstFault(); f.Command != "" {
			w.expects(f.Command+" --yes", 0)
		}
	}
	w.expects("status etcd", 0, "all members up")
	if f := w.firstFault(); w.goodCopies() != len(w.places) || f.Cause != "" {
		w.t.Errorf("not healed: %+v %+v", f, w.places)
	}
}

// Case ET-16 in test/checks/cases.
func TestFollowingTheAdviceHeals(t *testing.T) {
	for name, test := range map[string]struct {
		size    int
		cause   string
		deleted []int
		fault   func(w *dataWorld)
	}{
		"a damaged leader blames a follower": {3, "DataDamaged", []int{0}, func(w *dataWorld) { w.places[0].rot = 1; w.raiseAlarm(memberID(1)) }},
		"the alarm names no member":          {3, "DataDamaged", []int{2}, func(w *dataWorld) { w.places[2].rot = 1; w.raiseAlarm(0) }},
		"a removed member":                   {3, "MemberRemoved", []int{1}, func(w *dataWorld) { w.remove(1) }},
		"a removed member without data":      {3, "PodWithoutMember", []int{1}, func(w *dataWorld) { w.remove(1); w.places[1].disk = disk{} }},
		"a node that is gone":                {3, "VolumeLost", []int{0}, func(w *dataWorld) { w.places[0].stranded = true }},
		"two of five are lost":               {5, "DataDamaged", []int{3, 4}, func(w *dataWorld) { w.places[3].disk, w.places[4].unreadable = disk{}, true }},
		"two of five are damaged, and one leads": {5, "DataDamaged", []int{1, 4}, func(w *dataWorld) {
			w.places[1].rot, w.places[4].rot, w.leader = 1, 2, 4
			w.raiseAlarm(memberID(0))
		}},
		"a repair by hand after an interruption": {3, "ReplacementUnfinished", nil, func(w *dataWorld) {
			w.places[1].disk = disk{}
			w.replacesUntil(1)
			w.repairByHand(1)
		}},
		"the new member loses its data too": {3, "DataDamaged", []int{1, 1}, func(w *dataWorld) {
			w.places[1].disk = disk{}
			w.replacesUntil(5)
			w.places[1].disk = disk{}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, test.size, test.deleted, func(w *dataWorld) {
				test.fault(w)
				if f := w.firstFault(); f.Cause != test.cause {
					w.t.Errorf("%+v, want %s", f, test.cause)
				}
				w.heals()
			})
		})
	}
}

func TestAnInterruptedReplacementDeletesOneClaim(t *testing.T) {
	for steps := 1; steps <= 7; steps++ {
		inWorld(t, 3, []int{1}, func(w *dataWorld) {
			w.places[1].rot, w.leader = 1, 1
			w.raiseAlarm(memberID(0))
			w.replacesUntil(steps)
			w.heals()
		})
	}
}

// Case ET-16 in test/checks/cases.
func TestOnlyAPersonChoosesBetweenTwoHistories(t *testing.T) {
	for name, split := range map[string]func(w *dataWorld){
		"a cluster of its own":     func(w *dataWorld) { w.places[2].alone, w.places[2].history = true, 1 },
		"the same with the old ID": func(w *dataWorld) { w.places[2].alone = true },
		"a survivor is ahead":      func(w *dataWorld) { w.outvote(5) },
		"a survivor is behind":     func(w *dataWorld) { w.outvote(400) },
		"a survivor was removed":   func(w *dataWorld) { w.outvote(5); w.remove(2) },
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, 3, nil, func(w *dataWorld) {
				split(w)
				if f := w.firstFault(); f != (shownFault{Subject: "etcd-2", Cause: "HistoriesDiverge", Risk: "None"}) {
					w.t.Errorf("%+v", f)
				}
				w.expects("wait etcd --timeout=0", 1, "Save each copy")
				w.expects("replace-member etcd etcd-2 --yes", 2, "without --yes")
			})
		})
	}
	inWorld(t, 3, []int{0}, func(w *dataWorld) {
		w.places[0].alone = true
		w.expects("status", 0, "members differ")
		w.in.WriteString("etcd-0\n")
		w.expects("replace-member etcd etcd-0", 0, "Save each copy")
	})
}

// Case ET-16 in test/checks/cases.
func TestNothingIsDeletedUnlessAQuorumWithTheSameDataStays(t *testing.T) {
	inWorld(t, 3, nil, func(w *dataWorld) {
		w.places[0].rot = 1
		w.raiseAlarm(memberID(1))
		w.expects(replaceSecond, 2, "is healthy")
		w.places[1].down = true
		w.expects(replaceSecond, 2, "no quorum agrees")
	})
	inWorld(t, 3, nil, func(w *dataWorld) {
		w.remove(1)
		w.afterChange = func() {
			w.places[0].rot = 1
			w.raiseAlarm(0)
		}
		w.expects(replaceSecond, 1, "done: note", "no quorum agrees")
	})
}

// Case ET-16 in test/checks/cases.
func TestTheClaimOfAListedVoterStays(t *testing.T) {
	inWorld(t, 3, nil, func(w *dataWorld) {
		w.places[1].disk = disk{}
		w.replacesUntil(2)
		beforeTheDeletion := w.hashed + 2
		w.afterHash = func() {
			if w.hashed < beforeTheDeletion {
				w.leader = 2 // an election makes the command compare again
			} else if w.hashed == beforeTheDeletion {
				w.repairByHand(1)
				w.places[1].down = true
			}
		}
		w.expects(replaceSecond, 2, "changed meanwhile")
		if f := w.firstFault(); f.Cause != "ReplacementNotNeeded" {
			w.t.Errorf("%+v", f)
		}
		w.expects(replaceSecond+" --dry-run", 0, "remove member", "nothing shows")
	})
}

// Case ET-16 in test/checks/cases.
func TestALearnerThatMayHaveCopiedDamageIsNotPromoted(t *testing.T) {
	inWorld(t, 3, []int{1}, func(w *dataWorld) {
		w.places[1].disk = disk{}
		w.afterChange = func() {
			if w.entry(1) != nil && w.entry(1).Learner {
				w.places[0].rot, w.places[1].rot = 1, 1
			}
		}
		w.expects(replaceSecond, 1, "done: add", "no quorum agrees")
	})
}

// Case ET-16 in test/checks/cases.
func TestHashesThatCannotBeComparedMeanNoDamage(t *testing.T) {
	inWorld(t, 3, []int{1}, func(w *dataWorld) {
		w.hashesFail = true
		w.raiseAlarm(memberID(1))
		w.expects("status etcd", 0, "replace none yet")
		w.expects(replaceSecond, 2, "without --yes")
		w.alarms, w.places[1].disk = nil, disk{}
		w.expects(replaceSecond, 0, "warning: the members that stay gave no hashes")
	})
}

func TestStatusHashesOnlyOnSuspicion(t *testing.T) {
	inWorld(t, 3, nil, func(w *dataWorld) {
		w.places[1].down = true
		if f := w.firstFault(); f.Cause != "Crashes" || w.hashed > 0 {
			w.t.Errorf("a crash alone has led to %+v and %d hashes", f, w.hashed)
		}
		w.places[1].down = false
		w.raiseAlarm(memberID(1))
		w.expects("status etcd", 0, "etcdctl alarm disarm")
	})
}

// Case ET-16 in test/checks/cases.
func TestWhatWouldStopTheNewMemberShowsBeforehand(t *testing.T) {
	for version, code := range map[string]int{"3.4.40": 2, "3.5.29": 2, "3.5.30": 0, "3.6.10": 2, "3.6.11": 0, "3.7.0": 0} {
		inWorld(t, 5, nil, func(w *dataWorld) {
			w.version, w.places[1].disk, w.places[4].disk = version, disk{}, disk{}
			w.expects(replaceSecond+" --dry-run", code)
			if f := w.firstFault(); (f.Command == "etcdctl member remove a4") != (code == 2) {
				w.t.Errorf("%s: %+v", version, f)
			}
		})
	}
	inWorld(t, 5, nil, func(w *dataWorld) {
		set := w.getStatefulSet(w.t)
		set.Spec.PodManagementPolicy = appsv1.OrderedReadyPodManagement
		w.updateStatefulSet(w.t, set)
		w.places[0].down, w.places[1].disk = true, disk{}
		w.expects(replaceSecond, 2, "while etcd-0 is not Ready")
	})
	for provisioner, warns := range map[string]bool{"kubernetes.io/no-provisioner": true, "csi.example": false} {
		inWorld(t, 3, nil, func(w *dataWorld) {
			isDefault := map[string]string{"storageclass.kubernetes.io/is-default-class": "true"}
			w.create(&storagev1.StorageClass{ObjectMeta: metav1.ObjectMeta{Name: "disks", Annotations: isDefault}, Provisioner: provisioner})
			w.places[1].disk = disk{}
			if _, text := w.types(replaceSecond + " --dry-run"); strings.Contains(text, "no volume will be created") != warns {
				w.t.Error(text)
			}
		})
	}
}

func TestAVolumeOnACordonedNodeIsNotLost(t *testing.T) {
	inWorld(t, 3, nil, func(w *dataWorld) {
		w.places[0].stranded = true
		w.create(&corev1.Node{
			ObjectMeta: metav1.ObjectMeta{Name: "gone", Labels: map[string]string{corev1.LabelHostname: "gone"}},
			Spec:       corev1.NodeSpec{Unschedulable: true},
			Status:     corev1.NodeStatus{Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}}},
		})
		w.expects("status etcd", 0, "kubectl uncordon gone")
	})
}

func TestMembersWithoutAPodAreNamed(t *testing.T) {
	inWorld(t, 3, nil, func(w *dataWorld) {
		w.list = append(w.list, snapshot.Peer{ID: 0xb3, Name: "etcd-3", URLs: peerURL(3)}, snapshot.Peer{ID: 0xb4, URLs: peerURL(4)})
		w.expects("status etcd", 0, "etcd-3 is in", peerURL(4), "etcdctl member remove b3")
		w.remove(4)
		w.remove(1)
		w.expects(replaceSecond, 2, "etcdctl member remove b3") // and does not take it for the member of etcd-1
	})
}
