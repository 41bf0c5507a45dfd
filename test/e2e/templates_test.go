package e2e

import (
	"slices"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/test/chaos/fault"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

// The tests of this file are about the template that a recreated pod gets.

// startWithRepairs starts etcdroll with the permission to delete pods and to set the current revision.
func (s *testbed) startWithRepairs() {
	s.Helper()
	s.startPrograms(s.installRightsWithPodDelete())
	s.waitConverged()
}

// waitSuccessor waits until this pod was replaced, and returns the new one.
func (s *testbed) waitSuccessor(old observer.PodState) observer.PodState {
	s.Helper()
	s.waitFor("the pod is not recreated", func(v observer.View) bool { return v.Pods[old.Index].UID != old.UID })
	return s.observer.Pod(old.Index)
}

// The evicted pod has no node for a while, as with any autoscaler. It is not broken, so it must not be repaired.
func TestADrainDoesNotUpgradeAMemberBeforeItsWindow(t *testing.T) {
	t.Parallel()
	s := emptyTestbed(t)
	p := s.beforeDrain()
	s.startRollout(etcdset.ToVersion("3.7.3"))
	s.waitFor("the rollout does not wait for its window", waitsForWindow)
	evicted := s.observer.Pod(2)
	p.types("kubectl label pod room room-")
	p.types(`echo '{"apiVersion":"policy/v1","kind":"Eviction","metadata":{"name":"etcd-2"}}' |
		kubectl create --raw /api/v1/namespaces/` + s.namespace + `/pods/etcd-2/eviction -f -`)
	s.waitSuccessor(evicted)
	time.Sleep(20 * time.Second)
	p.types("kubectl label pod room room=yes")
	s.waitReady()
	if v := s.observer.View(); v.Pods[2].Revision != evicted.Revision || v.Set.CurrentRevision != evicted.Revision {
		t.Fatalf("the drain has brought in the new template: %s", v)
	}
	s.waitFor("the rollout does not wait for its window again", waitsForWindow)
	checkDeletions(t, s.report(), map[int]int{2: 1})
}

// beforeDrain starts etcd with a closed window. Its pods find a node only while the pod "room" has its label.
func (s *testbed) beforeDrain() *person {
	s.Helper()
	s.kubectl("run", "room", "--image="+etcdset.Image("3.6.16"), "--labels=room=yes", "--command", "--", "etcd", "--data-dir=/tmp/etcd")
	o := optionsWith(etcdset.Template(needsRoom))
	day := time.Now().UTC().AddDate(0, 0, 3).Format("Mon")
	o.Config["windows"] = []map[string]any{{"days": []string{day}, "from": "01:00", "to": "02:00"}}
	o.Config["holdBeforeLastMember"] = "approval"
	s.create(o)
	s.waitReady()
	s.startWriter(writesPerSecond)
	s.startWithRepairs()
	s.moveLeaderTo(0)
	return s.newPerson()
}

func waitsForWindow(v observer.View) bool {
	return v.Set.Annotations[keys.AnnotationReason] == string(rollout.ReasonWaitingForWindow)
}

// On the template that repairs etcd-0, its pod is Ready, but its member reaches no peer. With that template, a second
// member would cost the quorum.
func TestATemplateThatFailsInARepairReachesNoOtherPod(t *testing.T) {
	t.Parallel()
	if !shared.OnNodes() {
		t.Skip("a test cannot drop packets in this cluster")
	}
	o := optionsWith(parallelPods, func(set *appsv1.StatefulSet) {
		set.Spec.Template.Spec.Containers[0].ReadinessProbe.HTTPGet.Path = "/metrics"
	})
	o.Config["healthTimeoutSeconds"] = 15
	s := newTestbed(t, o)
	s.startWithRepairs()
	s.moveLeaderTo(2)
	s.runOutOfMemory(0)
	// The delay lets the test cut the member off before etcdroll can see it Ready and healthy.
	s.startRollout(func(template *corev1.PodTemplateSpec) {
		withMemory("512Mi")(template)
		template.Spec.Containers[0].ReadinessProbe.InitialDelaySeconds = 5
	})
	s.waitFor("etcd-0 does not get the new template", func(v observer.View) bool { return isUpdated(v, 0) })
	for _, peer := range []int{1, 2} {
		s.waitUntil(startTimeout, "etcd-0 does not start", func() bool { return fault.Separate(s.ctx, s.observer.Pod(0), s.observer.Pod(peer)) == nil })
	}
	s.waitFor("the rollout is not halted with a Ready pod", func(v observer.View) bool { return isHalted(v) && v.Pods[0].Up() })
	time.Sleep(3 * time.Second) // a person reads the message

	healthy := s.observer.Pod(1)
	s.kubectl("delete", "pod", "etcd-1")
	if s.waitSuccessor(healthy).Revision != healthy.Revision {
		t.Fatalf("etcd-1 has got the template that has just failed: %s", s.observer.View())
	}
	s.waitWrites()
}

// beforeRestore starts etcd without clients, because a restore loses their writes.
func beforeRestore(t *testing.T) *person {
	t.Helper()
	s := emptyTestbed(t)
	s.create(optionsWith(parallelPods, withoutPartition))
	s.waitReady()
	s.startWithRepairs()
	s.moveLeaderTo(0)
	return s.newPerson()
}

// applies changes the manifest, applies it, and waits until Kubernetes has seen it.
func (p *person) applies(replicas int32, change func(*corev1.PodTemplateSpec)) {
	p.Helper()
	before := p.observer.Set().Generation
	p.edits(func(set *appsv1.StatefulSet) {
		set.Spec.Replicas = &replicas
		change(&set.Spec.Template)
	})
	p.types(clientSideApply)
	p.waitFor("Kubernetes has not seen the manifest", func(v observer.View) bool {
		return v.Set.ObservedGeneration > before && v.Set.Replicas == int(replicas)
	})
}

func (p *person) stopsEtcd() {
	p.Helper()
	p.applies(0, func(*corev1.PodTemplateSpec) {})
	p.types("kubectl wait pod --selector=app=etcd --for=delete --timeout=90s")
	time.Sleep(5 * time.Second) // a restore takes longer
}

// wakesEtcd goes back to three replicas, and checks that the first pods have the template of this request.
func (p *person) wakesEtcd(change func(*corev1.PodTemplateSpec)) {
	p.Helper()
	seen := len(p.observer.History().Pods)
	p.applies(3, change)
	p.waitReady()
	v := p.observer.View()
	for _, pod := range p.observer.History().Pods[seen:] {
		if pod.Revision != v.Set.UpdateRevision {
			p.Fatalf("etcd-%d has started with revision %s: %s", pod.Index, pod.Revision, v)
		}
	}
}

// One apply brings back the replicas, and points them at the restored data. An empty directory stands for that.
func TestAWakeFromZeroGivesAllPodsTheNewTemplate(t *testing.T) {
	t.Parallel()
	p := beforeRestore(t)
	p.stopsEtcd()
	p.wakesEtcd(withFlags("--data-dir=/var/lib/etcd/restored", "--initial-cluster-token=restored"))
	p.must(p.observer.Until(p.ctx, startTimeout, "the restored cluster has not converged", observer.View.Converged))
}

// The owner gives up a rollout whose first pod does not start, and restores etcd as a cluster with another ID.
func TestAClusterThatIsRestoredAfterAFailedRolloutConverges(t *testing.T) {
	t.Parallel()
	p := beforeRestore(t)
	p.applies(3, func(template *corev1.PodTemplateSpec) {
		template.Spec.InitContainers = []corev1.Container{{Name: "prepare", Image: template.Spec.Containers[0].Image, Command: []string{"/missing"}}}
	})
	p.waitFor("the rollout is not halted", isHalted)
	p.stopsEtcd()
	p.types("kubectl delete pvc --all")
	p.applies(0, func(template *corev1.PodTemplateSpec) {
		template.Spec.InitContainers = nil
		withFlags("--initial-cluster-token=restored")(template)
	})
	p.wakesEtcd(func(*corev1.PodTemplateSpec) {})
	p.must(p.observer.Until(p.ctx, startTimeout, "the restored cluster has not converged", observer.View.Converged))
	checkConverged(t, p.report())
}

// The backup sidecars lose their store, so no pod is Ready although etcd is healthy. The owner gives them another one.
func TestAFixForASidecarThatIsUnreadyEverywhereRollsOut(t *testing.T) {
	t.Parallel()
	s := emptyTestbed(t)
	first, second := s.createStore("first"), s.createStore("second")
	s.create(optionsWith(parallelPods, etcdset.Template(withBackupTo(first))))
	s.waitReady()
	s.startWriter(writesPerSecond)
	s.startWithRepairs()
	s.moveLeaderTo(0)
	s.kubectl("patch", "service", "first", "--patch", `{"spec":{"selector":{"app":"gone"}}}`)
	s.waitFor("a sidecar stays Ready", func(v observer.View) bool { return !slices.ContainsFunc(v.Pods, observer.PodState.Up) })
	s.startRollout(withBackupTo(second))
	s.must(s.observer.Until(s.ctx, startTimeout, "no pod gets the fix", func(v observer.View) bool {
		return slices.ContainsFunc(v.Pods, observer.PodState.Up)
	}))
	r := s.waitConverged()
	r.MaxPodsDown = 0 // all were unready from the start; MaxMembersDown counts
	checkSafe(t, r)
	checkDeletions(t, r, map[int]int{0: 1, 1: 1, 2: 1})
	s.waitWrites()
}

// storePort is the port for metrics: the members themselves stand in for the store of the backups.
const storePort = 2381

// createStore returns the address of a new Service.
func (s *testbed) createStore(name string) string {
	s.Helper()
	service, err := shared.Client.CoreV1().Services(s.namespace).Create(s.ctx, &corev1.Service{
		ObjectMeta: metav1.ObjectMeta{Name: name},
		Spec:       corev1.ServiceSpec{PublishNotReadyAddresses: true, Selector: map[string]string{"app": "etcd"}, Ports: []corev1.ServicePort{{Port: storePort}}},
	}, metav1.CreateOptions{})
	s.must(err)
	return service.Spec.ClusterIP
}

// withBackupTo sets a sidecar that is Ready while it reaches this store. etcd's gateway only keeps it running.
func withBackupTo(store string) func(*corev1.PodTemplateSpec) {
	return func(t *corev1.PodTemplateSpec) {
		t.Spec.Containers = append(t.Spec.Containers[:1], corev1.Container{
			Name: "backup", Image: t.Spec.Containers[0].Image, Command: []string{"etcd", "gateway", "start", "--listen-addr=127.0.0.1:9000"},
			ReadinessProbe: &corev1.Probe{PeriodSeconds: 1, FailureThreshold: 5, ProbeHandler: corev1.ProbeHandler{
				TCPSocket: &corev1.TCPSocketAction{Host: store, Port: intstr.FromInt32(storePort)}}},
		})
	}
}
