package kubectl

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

const moveSecond = replaceSecond + " --healthy"

func cores(n string) corev1.ResourceList {
	return corev1.ResourceList{corev1.ResourceCPU: resource.MustParse(n)}
}

// hasNodes gives each member a node with two cores. That of etcd-1 is cordoned, and has its volume.
func (w *dataWorld) hasNodes(provisioner string) {
	for i := range w.places {
		name := fmt.Sprint("node-", i)
		w.create(&corev1.Node{
			ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{corev1.LabelHostname: name}},
			Spec:       corev1.NodeSpec{Unschedulable: i == 1}, Status: corev1.NodeStatus{Allocatable: cores("2")},
		})
	}
	isDefault := map[string]string{"storageclass.kubernetes.io/is-default-class": "true"}
	w.create(&storagev1.StorageClass{ObjectMeta: metav1.ObjectMeta{Name: "disks", Annotations: isDefault}, Provisioner: provisioner})
	old := freeVolume("old", "node-1")
	old.Spec.ClaimRef = &corev1.ObjectReference{Namespace: "db", Name: "data-etcd-1", UID: "bound"}
	w.create(old)
	w.volumes = map[string]string{"data-etcd-1": "old", "backups-1": "old"}
}

func (w *dataWorld) hasRoom() { w.hasNodes("csi.example") }

func freeVolume(name, node string) *corev1.PersistentVolume {
	volume := volumeOnNode(node)
	volume.Name, volume.Spec.StorageClassName, volume.Status.Phase = name, "disks", corev1.VolumeAvailable
	return volume
}

func wantsNode(name string) func(*corev1.PodSpec) {
	return func(spec *corev1.PodSpec) { spec.NodeSelector = map[string]string{corev1.LabelHostname: name} }
}

func (w *dataWorld) record() rollout.Record { return observe.Read(w.storedSet(), nil, noon).Record }

func (w *dataWorld) editRecord(change func(*rollout.Record)) {
	record := w.record()
	change(&record)
	text, err := stored.EncodeRecord(record)
	if err != nil {
		w.t.Fatal(err)
	}
	w.edit(func(set *appsv1.StatefulSet) { set.Annotations[keys.AnnotationRollout] = text })
}

// The world fails the test if the leader is removed.
func TestAHealthyLeaderMovesToWhereTheNewTemplateWantsIt(t *testing.T) {
	for changes := range 9 {
		inWorld(t, 3, []int{1}, func(w *dataWorld) {
			w.hasRoom()
			w.hasTwoTemplates(asItIs, wantsNode("node-2"))
			if w.leader = 1; changes == 0 {
				w.printsAsBefore("without the flag", replaceSecond, 2)
				w.printsAsBefore("with it", moveSecond, 0)
			} else {
				w.interruptsAfter(changes)
				w.expects(moveSecond, 1, "etcd-1 --healthy")
				if entry := w.entry(1); entry != nil && entry.ID == memberID(1) {
					w.expects(replaceSecond, 2, "is healthy")
					w.expects(moveSecond, 0)
				} else {
					w.expects(replaceSecond, 0)
				}
			}
			if w.places[1].template != newRevision || w.goodCopies() != 3 || w.record().Eviction != nil {
				w.t.Errorf("%d: %+v %+v", changes, w.places, w.record())
			}
		})
	}
}

// Case ET-16 in test/checks/cases.
func TestAGoodCopyStaysUnlessAllElseIsWell(t *testing.T) {
	for words, fault := range map[string]func(*dataWorld){
		"etcd-4 did not answer": func(w *dataWorld) { w.places[4].down = true },
		"etcd-3 has lost":       func(w *dataWorld) { w.places[3].rot = 1 },
		"without --yes":         func(w *dataWorld) { w.hashesFail = true },
		"alarm NOSPACE":         func(w *dataWorld) { w.alarms = []snapshot.Alarm{{Kind: snapshot.AlarmNoSpace, Text: "NOSPACE"}} },
		"about to restart": func(w *dataWorld) {
			w.editRecord(func(r *rollout.Record) {
				r.Eviction = &rollout.Eviction{Index: 2, PodUID: "2", At: noon.Add(-time.Second)}
			})
		},
		"restart a member": func(w *dataWorld) {
			w.edit(func(set *appsv1.StatefulSet) { *set.Spec.UpdateStrategy.RollingUpdate.Partition = 4 })
		},
		"failed its rehearsal": func(w *dataWorld) {
			w.hasTwoTemplates(asItIs, wantsNode("node-2"))
			w.editRecord(func(r *rollout.Record) { r.Target, r.Jobs.Refused = newRevision, true })
		},
	} {
		inWorld(t, 5, nil, func(w *dataWorld) {
			w.hasRoom()
			fault(w)
			w.expects(moveSecond, 2, words)
		})
	}
	inWorld(t, 5, nil, func(w *dataWorld) {
		w.hasRoom()
		w.afterChange = func() { w.places[4].down = true }
		if w.expects(moveSecond, 1, "done: note", "etcd-4"); w.entry(1) == nil {
			w.t.Error("the member was removed after another had failed")
		}
	})
}

// Case ET-16 in test/checks/cases.
func TestAGoodCopyStaysIfTheNewPodCouldNotStart(t *testing.T) {
	members := &metav1.LabelSelector{}
	for name, change := range map[string]func(*corev1.PodSpec){
		"no such node":    wantsNode("other"),
		"a cordoned node": wantsNode("node-1"),
		"full nodes":      func(s *corev1.PodSpec) { s.Containers[0].Resources.Requests = cores("1500m") },
		"anti-affinity": func(s *corev1.PodSpec) {
			terms := []corev1.PodAffinityTerm{{TopologyKey: corev1.LabelHostname, LabelSelector: members}}
			s.Affinity = &corev1.Affinity{PodAntiAffinity: &corev1.PodAntiAffinity{RequiredDuringSchedulingIgnoredDuringExecution: terms}}
		},
		"an even spread": func(s *corev1.PodSpec) {
			s.TopologySpreadConstraints = []corev1.TopologySpreadConstraint{
				{TopologyKey: corev1.LabelHostname, MaxSkew: 1, WhenUnsatisfiable: corev1.DoNotSchedule, LabelSelector: members},
			}
		},
		"another local volume": func(s *corev1.PodSpec) {
			claim := &corev1.PersistentVolumeClaimVolumeSource{ClaimName: "backups-1"}
			s.Volumes = append(s.Volumes, corev1.Volume{Name: "backups", VolumeSource: corev1.VolumeSource{PersistentVolumeClaim: claim}})
		},
	} {
		inWorld(t, 3, nil, func(w *dataWorld) {
			w.hasRoom()
			w.hasTwoTemplates(change, change)
			w.printsAsBefore(name, moveSecond, 2)
		})
	}
	inWorld(t, 3, []int{1}, func(w *dataWorld) {
		w.hasNodes("kubernetes.io/no-provisioner")
		w.expects(moveSecond, 2, "no volume")
		w.create(freeVolume("beside-the-old-one", "node-1"))
		w.expects(moveSecond, 2, "cannot use a free volume")
		w.create(freeVolume("elsewhere", "node-2"))
		w.expects(moveSecond, 0)
	})
}

// The function may have asked the members just before the removal, when all gates still passed.
// Case ET-16 in test/checks/cases.
func TestNoDrainTakesASecondVoterWhileAHealthyOneIsRemoved(t *testing.T) {
	inWorld(t, 3, []int{1}, func(w *dataWorld) {
		w.hasRoom()
		var atRemoval *appsv1.StatefulSet
		w.afterChange = func() {
			if w.entry(1) == nil && atRemoval == nil {
				atRemoval = w.storedSet()
			}
		}
		pods := []*corev1.Pod{w.podAt(0), w.podAt(1), w.podAt(2)}
		w.expects(moveSecond, 0)
		seen := observe.Read(atRemoval, func(name string) *corev1.Pod { return pods[ordinalOf(name)] }, noon)
		seen.Intent = roll.Intent{Kind: roll.Evict, PodUID: string(pods[2].UID)}
		if d := roll.Next(seen); d.Reason != rollout.ReasonEvicting {
			w.t.Errorf("%+v", d)
		}
	})
}

// findsNoNode blocks the rollout at the rehearsal for etcd-2.
func (w *dataWorld) findsNoNode(selected string) {
	w.hasTwoTemplates(asItIs, wantsNode(selected))
	w.editRecord(func(r *rollout.Record) {
		r.Done, r.Target, r.Base, r.Jobs.NoNode = false, newRevision, oldRevision, true
	})
	w.edit(func(set *appsv1.StatefulSet) {
		set.Annotations[keys.AnnotationPhase] = string(rollout.PhaseBlocked)
		set.Annotations[keys.AnnotationReason] = string(rollout.ReasonRehearsalFailed)
		set.Annotations[keys.AnnotationMessage] = "0/3 nodes are available"
	})
}

func TestStatusOffersAMoveOnlyIfTheVolumeIsInTheWay(t *testing.T) {
	for node, offers := range map[string]bool{"node-0": true, "node-1": false, "a-typo": false} {
		inWorld(t, 3, nil, func(w *dataWorld) {
			w.hasRoom()
			w.volumes["data-etcd-2"] = "old"
			w.findsNoNode(node)
			if _, text := w.types("status etcd"); strings.Contains(text, "etcd-2 --healthy") != offers {
				w.t.Errorf("%s:\n%s", node, text)
			}
		})
	}
}

func TestAZoneWithoutANodeCostsNoVolume(t *testing.T) {
	inWorld(t, 3, nil, func(w *dataWorld) {
		w.hasRoom()
		zonal := freeVolume("zonal", "east-1b")
		zonal.Spec.NodeAffinity.Required.NodeSelectorTerms[0].MatchExpressions[0].Key = corev1.LabelTopologyZone
		w.create(zonal)
		w.volumes["data-etcd-2"] = "zonal"
		w.findsNoNode("node-0")
		_, text := w.types("status etcd")
		text = strings.Join(strings.Fields(text), " ")
		if strings.Contains(text, "replace-member") || !strings.Contains(text, "add one with topology.kubernetes.io/zone in (east-1b)") {
			w.t.Error(text)
		}
	})
}

func TestAFollowerChangesTheMembersOnlyIfTheLeaderMissesAPeer(t *testing.T) {
	for name, c := range map[string]struct {
		refusals [5]error
		deleted  []int
		code     int
	}{
		"only the leader misses a peer":    {[5]error{0: rpctypes.ErrUnhealthy}, []int{1}, 0},
		"both that stay miss each other":   {[5]error{0: rpctypes.ErrUnhealthy, 2: rpctypes.ErrUnhealthy}, nil, 1},
		"the leader has another objection": {[5]error{0: rpctypes.ErrMemberNotEnoughStarted}, nil, 1},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, 3, c.deleted, func(w *dataWorld) {
				w.hasRoom()
				w.refusals = c.refusals
				w.expects(moveSecond, c.code)
			})
		})
	}
}
