package kubectl

import (
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

func (w *dataWorld) edit(change func(*appsv1.StatefulSet)) {
	set := w.storedSet()
	change(set)
	if err := w.client.Tracker().Update(appsv1.SchemeGroupVersion.WithResource("statefulsets"), set, "db"); err != nil {
		w.t.Fatal(err)
	}
}

// hasTwoTemplates derives the one that all pods run, and a new one, from the present template.
func (w *dataWorld) hasTwoTemplates(old, updated func(*corev1.PodSpec)) {
	with := func(change func(*corev1.PodSpec)) func(*appsv1.StatefulSet) {
		template := w.storedSet().Spec.Template
		change(&template.Spec)
		return func(set *appsv1.StatefulSet) { set.Spec.Template, set.Status.UpdateRevision = template, newRevision }
	}
	revisions := appsv1.SchemeGroupVersion.WithResource("controllerrevisions")
	if err := w.client.Tracker().Update(revisions, revision(oldRevision, 1, with(old)), "db"); err != nil {
		w.t.Fatal(err)
	}
	common := w.storedSet().Spec.Template.Spec
	w.editPod = func(i int, pod *corev1.Pod) {
		pod.Spec.Containers = common.DeepCopy().Containers
		if w.places[i].template != newRevision {
			old(&pod.Spec)
		}
	}
	w.create(revision(newRevision, 2, with(updated)))
	w.edit(with(updated))
}

// printsAsBefore compares all that a person reads with a golden file.
func (w *dataWorld) printsAsBefore(name, line string, code int) {
	w.t.Helper()
	if got, text := w.types(line); !golden.Matches(w.t, name, text) || got != code {
		w.t.Errorf("%s: exit code %d:\n%s", line, got, text)
	}
}

func (w *dataWorld) interruptsAfter(changes int) {
	w.afterChange = func() {
		if changes--; changes == 0 {
			w.interrupt()
		}
	}
}

func neverAdopted(set *appsv1.StatefulSet) { set.Labels, set.Annotations = nil, nil }

func asItIs(*corev1.PodSpec) {}

func foundsCluster(spec *corev1.PodSpec) {
	for _, words := range [][]string{spec.Containers[0].Command, spec.Containers[0].Args} {
		if i := slices.Index(words, "--initial-cluster-state=existing"); i >= 0 {
			words[i] = "--initial-cluster-state=new"
		}
	}
}

func leavesAtStop(spec *corev1.PodSpec) {
	hook := &corev1.ExecAction{Command: []string{"sh", "-c", "etcdctl member remove $(cat /id)"}}
	spec.Containers[0].Lifecycle = &corev1.Lifecycle{PreStop: &corev1.LifecycleHandler{Exec: hook}}
}

// Case ET-16 in test/checks/cases.
func TestAnUnmanagedSetMustBeLockedForAReplacement(t *testing.T) {
	partition := func(n int32) func(*appsv1.StatefulSet) {
		return func(set *appsv1.StatefulSet) { set.Spec.UpdateStrategy.RollingUpdate.Partition = &n }
	}
	inWorld(t, 3, nil, func(w *dataWorld) {
		w.edit(neverAdopted)
		w.places[1].disk = disk{}
		w.edit(partition(0))
		w.printsAsBefore("", replaceSecond, 2)
		w.edit(partition(2))
		w.expects(replaceSecond, 2, `"partition":3`, "is 2 now")

		w.edit(partition(3))
		w.afterChange = func() { w.edit(partition(0)) }
		if w.expects(replaceSecond, 2, "done: note", "not locked"); w.entry(1) == nil {
			w.t.Error("the member was removed after another tool had dropped the lock")
		}
	})
}

// Case ET-16 in test/checks/cases.
func TestAReplacementLeavesAnUnmanagedSetAsItWas(t *testing.T) {
	for changes := range 8 {
		inWorld(t, 3, []int{1}, func(w *dataWorld) {
			w.edit(neverAdopted)
			w.hasTwoTemplates(foundsCluster, asItIs)
			w.places[1].disk = disk{}
			if changes == 0 {
				w.printsAsBefore("", replaceSecond, 0)
			} else {
				w.replacesUntil(changes)
				if w.revisionOfNewPods() != oldRevision {
					w.t.Errorf("after %d steps, any pod would get the new template", changes)
				}
				w.expects(replaceSecond, 0, `"partition":0`)
			}
			if set := w.storedSet(); plugin.IsMarked(set) || set.Status.CurrentRevision != oldRevision {
				w.t.Errorf("left behind: %v, %s", set.Annotations, set.Status.CurrentRevision)
			}
			if w.places[1].template != newRevision || w.goodCopies() != 3 {
				w.t.Errorf("%+v", w.places)
			}
		})
	}
}

// An interrupted command restores the current revision. A killed one cannot, and only its note names the earlier template.
func TestAKilledReplacementRemembersTheEarlierTemplate(t *testing.T) {
	for steps := 1; steps < 8; steps++ {
		inWorld(t, 3, []int{1}, func(w *dataWorld) {
			w.edit(neverAdopted)
			w.hasTwoTemplates(foundsCluster, asItIs)
			w.places[1].disk = disk{}
			atKill, left := "", steps
			w.afterChange = func() {
				if left--; left == 0 {
					atKill = w.storedSet().Status.CurrentRevision
					w.interrupt()
				}
			}
			w.expects(replaceSecond, 1, "not finished")
			w.edit(func(set *appsv1.StatefulSet) { set.Status.CurrentRevision = atKill })

			w.expects("status etcd", 0, "new -> existing")
			w.expects(replaceSecond, 0, "--initial-cluster-state=new", `"partition":0`)
		})
	}
}

// Case ET-16 in test/checks/cases.
func TestReplaceMemberLeavesAnOperatorsSetAlone(t *testing.T) {
	inWorld(t, 3, nil, func(w *dataWorld) {
		w.edit(func(set *appsv1.StatefulSet) {
			neverAdopted(set)
			set.OwnerReferences = []metav1.OwnerReference{{APIVersion: "example.com/v1", Kind: "Etcd", Name: "main", Controller: new(true)}}
		})
		w.places[1].disk = disk{}
		w.printsAsBefore("", replaceSecond, 2)
	})
}

func TestMembersComeBackWithoutTheHookThatRemovesThem(t *testing.T) {
	for _, strategy := range []appsv1.StatefulSetUpdateStrategyType{"OnDelete", "RollingUpdate"} {
		inWorld(t, 3, []int{2, 1, 0}, func(w *dataWorld) {
			w.hasRoom()
			w.edit(func(set *appsv1.StatefulSet) { neverAdopted(set); set.Spec.UpdateStrategy.Type = strategy })
			w.hasTwoTemplates(leavesAtStop, asItIs)
			w.remove(2)
			code, text := w.types("replace-member etcd etcd-2 --yes")
			if !golden.Matches(w.t, string(strategy), text) || code != 0 || strings.Contains(text, "kubectl patch") {
				w.t.Fatalf("want no command that lets Kubernetes run the other hooks:\n%s", text)
			}
			w.expects(moveSecond, 0, "etcd-0 --healthy")
			w.expects("replace-member etcd etcd-0 --yes --healthy", 0, `"partition":0`)
			if slices.ContainsFunc(w.places, func(p place) bool { return p.template != newRevision || !p.isGood() }) {
				w.t.Errorf("%+v", w.places)
			}
		})
	}
}
