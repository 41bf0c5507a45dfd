package e2e

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/writer"
)

func withMemory(limit string) func(*corev1.PodTemplateSpec) {
	return func(t *corev1.PodTemplateSpec) {
		etcd := &t.Spec.Containers[0]
		etcd.Resources.Requests = corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("4Mi")}
		etcd.Resources.Limits = corev1.ResourceList{corev1.ResourceMemory: resource.MustParse(limit)}
		etcd.ResizePolicy = []corev1.ContainerResizePolicy{{ResourceName: corev1.ResourceMemory, RestartPolicy: corev1.RestartContainer}}
	}
}

// optionsWith are quickOptions with a memory limit and these changes of the manifest.
func optionsWith(changes ...func(*appsv1.StatefulSet)) etcdset.Options {
	o := quickOptions()
	o.Modify = func(set *appsv1.StatefulSet) {
		withMemory("256Mi")(&set.Spec.Template)
		for _, change := range changes {
			change(set)
		}
	}
	return o
}

// runOutOfMemory shrinks these pods, so that the kernel kills their members at each start.
func (s *testbed) runOutOfMemory(indexes ...int) {
	s.Helper()
	const shrink = `{"spec":{"containers":[{"name":"etcd","resources":{"limits":{"memory":"6Mi"}}}]}}`
	for _, i := range indexes {
		restarts := s.observer.Pod(i).Restarts
		_, err := shared.Client.CoreV1().Pods(s.namespace).Patch(s.ctx, s.set.PodName(i), types.StrategicMergePatchType,
			[]byte(shrink), metav1.PatchOptions{}, "resize")
		s.must(err)
		s.waitFor("the member does not crash", func(v observer.View) bool { return !v.Pods[i].Ready && v.Pods[i].Restarts > restarts })
	}
}

func isUpdated(v observer.View, index int) bool {
	return v.Set.ObservedGeneration == v.Set.Generation && v.Pods[index].Revision == v.Set.UpdateRevision
}

// etcd-0 runs out of memory, and the owner raises the limit with a pipeline that applies the manifest again and
// again. etcd-0 gets the limit first, and keeps it when its pod is deleted after the cool-down.
func TestTheBrokenMemberGetsTheFixFirst(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		policy    func(*appsv1.StatefulSet)
		partition bool
	}{
		"ordered":                 {etcdset.Unchanged, false},
		"ordered with partition":  {etcdset.Unchanged, true},
		"parallel":                {parallelPods, false},
		"parallel with partition": {parallelPods, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := optionsWith(c.policy, withoutPartition)
			if c.partition {
				o = optionsWith(c.policy)
			}
			s := newTestbed(t, o)
			s.startPrograms(s.installRightsToRepair())
			s.waitConverged()
			p := s.newPerson()
			s.moveLeaderTo(2)
			s.runOutOfMemory(0)
			p.edits(etcdset.Template(withMemory("512Mi")))
			stopApplying := p.appliesAgainAndAgain()
			s.waitNewRevision()
			s.waitFor("etcd-0 does not get the new template", func(v observer.View) bool { return isUpdated(v, 0) })
			s.plugin("pause", "etcd")
			s.waitReady()
			checkDeletions(t, s.report(), map[int]int{0: 1})

			// Until the repaired member has proved the new template, a deleted pod gets the old one.
			// The new one is also current for a moment during the repair. Paused shows that the repair is over.
			s.waitFor("the proven template does not become the current one", func(v observer.View) bool {
				paused := rollout.Reason(v.Set.Annotations[keys.AnnotationReason]) == rollout.ReasonPaused
				return paused && v.Set.CurrentRevision == v.Set.UpdateRevision
			})
			repaired := s.observer.Pod(0).UID
			p.types("kubectl delete pod etcd-0")
			s.waitFor("etcd-0 does not come back", func(v observer.View) bool { return v.Pods[0].UID != repaired && v.AllUp() })
			if v := s.observer.View(); !isUpdated(v, 0) || len(s.report().Unlocks) != 0 {
				t.Fatalf("etcd-0 has the old template again, or the StatefulSet was unlocked: %s", v)
			}
			if c.partition {
				stopApplying() // it would fight over the partition with the rest of the rollout
			}
			s.plugin("resume", "etcd")
			checkDeletions(t, s.waitSafeEnd(), map[int]int{0: 2, 1: 1, 2: 1})
		})
	}
}

// etcd is full of live data, and its probe makes every pod unready. The owner raises the quota.
func TestAHigherQuotaRollsOutUnderTheAlarm(t *testing.T) {
	t.Parallel()
	for name, newProbe := range map[string]bool{"the clients stop": false, "the probe changes too": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := emptyTestbed(t)
			s.create(optionsWith(etcdset.Template(withFlags("--quota-backend-bytes=8000000"))))
			s.waitReady()
			byIndex, err := s.set.Endpoints(s.ctx)
			s.must(err)
			endpoints := slices.Collect(maps.Values(byIndex))
			w, err := writer.Start(endpoints, writesPerSecond)
			s.must(err)
			s.writeUntilTheEnd(w)
			s.startPrograms(s.installRightsToRepair())
			s.waitConverged()
			s.moveLeaderTo(0)
			if err := writer.Fill(s.ctx, endpoints, 32, 8<<10); err == nil || !strings.Contains(err.Error(), "database space exceeded") {
				t.Fatalf("etcd is not full: %v", err)
			}
			s.waitFor("the probe ignores the alarm", func(v observer.View) bool { return !slices.ContainsFunc(v.Pods, observer.PodState.Up) })
			if !newProbe {
				w.StopWriting()
			}
			s.startRollout(func(template *corev1.PodTemplateSpec) {
				withFlags("--quota-backend-bytes=80000000")(template)
				if newProbe {
					template.Spec.Containers[0].ReadinessProbe.HTTPGet.Path += "&exclude=NOSPACE"
				}
			})
			p := s.newPerson()
			times := s.onPrinted(func(command string) {
				s.checkContains(p.follows("quorum-status"), "kubectl etcdroll disarm")
				if newProbe {
					p.follows("disarm")
				} else {
					p.types(command)
				}
			}, rollout.ReasonOutOfSpace)
			if times != 1 {
				t.Errorf("the alarm had to be disarmed %d times, want once", times)
			}
			r := s.waitConverged()
			r.MaxPodsDown = 0 // the probe says nothing under the alarm; MaxMembersDown counts
			checkSafe(t, r)
			checkDeletions(t, r, map[int]int{0: 1, 1: 1, 2: 1})
			s.must(writer.Fill(s.ctx, endpoints, 1, 8<<10))
		})
	}
}

// One apply adds two replicas, and the flags without which they cannot join.
func TestNewOrdinalsGetTheNewTemplate(t *testing.T) {
	t.Parallel()
	for name, partition := range map[string]func(*appsv1.StatefulSet){
		"without partition": withoutPartition,
		"partition raised":  func(set *appsv1.StatefulSet) { set.Spec.UpdateStrategy.RollingUpdate.Partition = set.Spec.Replicas },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			// Without this flag, etcd refuses a second member that has not started.
			s := newTestbed(t, optionsWith(partition, etcdset.Template(withFlags("--strict-reconfig-check=false"))))
			s.startPrograms(s.installRightsToRepair())
			s.waitConverged()
			p := s.newPerson().withEtcdTools()
			s.moveLeaderTo(0)
			var members []string
			for i := range 5 {
				url := fmt.Sprintf("http://etcd-%d.etcd.%s.svc:2380", i, s.namespace)
				members = append(members, s.set.PodName(i)+"="+url)
				if i >= 3 {
					p.types("etcdctl member add " + s.set.PodName(i) + " --peer-urls=" + url)
				}
			}
			p.edits(func(set *appsv1.StatefulSet) {
				set.Spec.Replicas = new(int32(5))
				partition(set)
				withFlags("--initial-cluster-state=existing", "--initial-cluster="+strings.Join(members, ","))(&set.Spec.Template)
			})
			p.types(clientSideApply)
			s.waitFor("the new members do not run", func(v observer.View) bool {
				return len(v.Pods) == 5 && v.AllUp() && isUpdated(v, 3) && isUpdated(v, 4)
			})
			if r := s.report(); r.Deletions[0]+r.Deletions[1]+r.Deletions[2] != 0 || r.MaxMembersDown != 0 {
				t.Errorf("an old member was down while the quorum needed all three: deletions %v", r.Deletions)
			}
			s.startObserver() // of five members
			began := s.reportFrom
			// A pod can be Ready before its etcd serves. Until then, the two new members would count as down.
			for _, index := range []int{3, 4} {
				s.waitFor("a new member does not answer", func(observer.View) bool {
					return slices.ContainsFunc(s.observer.History().Samples, func(m observer.Sample) bool { return m.Index == index && m.Answered() })
				})
			}
			s.reportFrom = s.observer.Mark()
			s.waitSafeEnd()
			s.reportFrom = began // the first deletion may be before the second mark
			checkDeletions(t, s.report(), map[int]int{0: 1, 1: 1, 2: 1})
		})
	}
}

// needsRoom makes a pod unschedulable until another pod has the label room=yes.
func needsRoom(template *corev1.PodTemplateSpec) {
	template.Spec.Affinity = &corev1.Affinity{PodAffinity: &corev1.PodAffinity{
		RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{{
			TopologyKey: corev1.LabelOSStable, LabelSelector: &metav1.LabelSelector{MatchLabels: map[string]string{"room": "yes"}}}}}}
}

// A node for the new pod comes after the halt.
func TestAHaltForASlowNodeEnds(t *testing.T) {
	t.Parallel()
	for name, autoResume := range map[string]bool{"by itself": true, "with the printed command": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := quickOptions()
			if autoResume {
				o.Config["autoResume"] = true
			}
			s := newTestbed(t, o)
			s.startEtcdroll()
			s.waitConverged()
			s.moveLeaderTo(0)
			s.startRollout(needsRoom)
			s.waitFor("the rollout is not halted", isHalted)
			halt := s.observer.Set().Annotations[keys.AnnotationHaltID]
			p := s.newPerson()
			p.types("kubectl label pods --all room=yes")
			if !autoResume {
				s.waitFor("the record does not say that the cause is gone", func(v observer.View) bool {
					return isHalted(v) && strings.Contains(v.Set.Annotations[keys.AnnotationRollout], `"causeGone":true`)
				})
				if v := s.observer.View(); v.Set.Annotations[keys.AnnotationHaltID] != halt || isUpdated(v, 1) {
					t.Errorf("the halt has not lasted: %s", v)
				}
				p.types(s.waitPrinted(rollout.ReasonUnschedulable))
			}
			checkDeletions(t, s.waitSafeEnd(), map[int]int{0: 1, 1: 1, 2: 1})
		})
	}
}

// The StatefulSet is orphaned, and created again with another template and no partition. No admission policy
// keeps the lock, so Kubernetes replaces a pod before etcdroll can lock it.
func TestARestartWithoutTheGatesIsReported(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, optionsWith(withoutPartition))
	s.startEtcdroll()
	s.waitConverged()
	s.moveLeaderTo(0)
	p := s.newPerson()
	p.edits(etcdset.Template(etcdset.WithEnv("CHART", "v2")))
	p.types("kubectl delete statefulset etcd --cascade=orphan && " + clientSideApply)
	s.waitNewRevision()
	r := s.waitConverged()
	checkDeletions(t, r, map[int]int{0: 1, 1: 1, 2: 1})
	if r.MaxMembersDown > 1 {
		t.Errorf("%d members were down at the same time", r.MaxMembersDown)
	}
	var history struct {
		Rollouts []struct{ Unguarded []struct{ Index int } }
	}
	s.pluginJSON(&history, exitDone, "history", "etcd")
	if n := len(history.Rollouts); n == 0 || len(history.Rollouts[n-1].Unguarded) != 1 || history.Rollouts[n-1].Unguarded[0].Index != 2 {
		t.Errorf("want one unguarded restart, of etcd-2: %+v", history.Rollouts)
	}
	s.checkContains(p.follows("history"), "etcd-2")
	s.checkContains(p.types("kubectl get events --field-selector=reason=UnguardedRestart"), "etcd-2")
}
