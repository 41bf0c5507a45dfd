package config

import (
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/test/e2e/access"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

const secretName = "etcd-certs"

// wantReply is for events.Sender.Send: etcdroll's function puts the next event into its answer.
const wantReply = true

// reconcileFakeSet creates a StatefulSet and sends events about it to etcdroll's function, which only waits in its first
// seconds if no member answers. It returns the answer that follows, and the function's log until then.
func reconcileFakeSet(t *testing.T, p *product.Installation) (events.Response, string) {
	t.Helper()
	createFakeSet(t, p.Namespace)
	function := startFunction(t, p)
	sender, err := p.Sender(t.Context(), function.URL, product.TriggerAccount)
	must(t, err)
	target := events.Target{Namespace: p.Namespace, Name: "etcd"}
	var answer events.Response
	eventually(t, "the function only waits", func() bool {
		time.Sleep(answer.RetryAfter)
		answer, err = sender.Send(t.Context(), events.NewDiverged(target, events.Diverged{Reason: "test"}, time.Now()), wantReply)
		must(t, err)
		return !answer.Accepted() || annotations(t, p)[keys.AnnotationPhase] != ""
	})
	var log string
	eventually(t, "the function has not logged the reconciliation", func() bool {
		log = read(t, function.Log())
		return strings.Count(log, `"msg":"reconciliation"`) > strings.Count(log, `"outcome":"Waiting"`)
	})
	return answer, log
}

// createFakeSet creates a StatefulSet whose only pod is outdated and does not run etcd. etcdroll's
// function needs all its rights to find this out: it reads the ConfigMap, the Secret and the pod, and
// writes that the rollout is blocked.
func createFakeSet(t *testing.T, ns string) {
	t.Helper()
	createFakeConfig(t, ns)
	set := plainSet("etcd", 1, 1) // with this partition, Kubernetes does not replace the pod
	set.Annotations = map[string]string{keys.AnnotationConfig: "etcd-roll"}
	addDataClaim(set)
	sets := shared.Client.AppsV1().StatefulSets(ns)
	_, err := sets.Create(t.Context(), set, metav1.CreateOptions{})
	must(t, err)
	waitForPod(t, ns, "the StatefulSet has no Ready pod", func(s appsv1.StatefulSetStatus) bool { return s.CurrentRevision == s.UpdateRevision })
	_, err = sets.Patch(t.Context(), "etcd", types.MergePatchType,
		[]byte(`{"spec":{"template":{"metadata":{"annotations":{"changed":"true"}}}}}`), metav1.PatchOptions{})
	must(t, err)
	waitForPod(t, ns, "the pod is not outdated", func(s appsv1.StatefulSetStatus) bool { return s.CurrentRevision != s.UpdateRevision })
}

// addDataClaim puts the data on a persistent volume. Without one, the template is refused for good, and that refusal
// becomes the reason even if the Secret cannot be read.
func addDataClaim(set *appsv1.StatefulSet) {
	set.Spec.VolumeClaimTemplates = []corev1.PersistentVolumeClaim{{
		ObjectMeta: metav1.ObjectMeta{Name: "data"},
		Spec: corev1.PersistentVolumeClaimSpec{
			AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
			Resources:   corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")}},
		},
	}}
	set.Spec.Template.Spec.Containers[0].VolumeMounts = []corev1.VolumeMount{{Name: "data", MountPath: "/var/lib/etcd"}}
}

// createFakeConfig creates the ConfigMap with etcdroll's configuration, and the Secret with
// certificates that it names.
func createFakeConfig(t *testing.T, ns string) {
	t.Helper()
	authority, err := access.NewAuthority("etcd CA")
	must(t, err)
	pair, err := authority.Issue("etcd", "etcd-0.etcd")
	must(t, err)
	secret := &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Name: secretName, Annotations: map[string]string{keys.AnnotationStatefulSet: "etcd"}},
		Data:       map[string][]byte{"ca.crt": authority.PEM, "tls.crt": pair.Cert, "tls.key": pair.Key},
	}
	_, err = shared.Client.CoreV1().Secrets(ns).Create(t.Context(), secret, metav1.CreateOptions{})
	must(t, err)
	config := &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{Name: "etcd-roll"},
		Data:       map[string]string{"config.yaml": "tls: {enabled: true, secretName: " + secretName + "}\n"},
	}
	_, err = shared.Client.CoreV1().ConfigMaps(ns).Create(t.Context(), config, metav1.CreateOptions{})
	must(t, err)
}

// waitForPod waits until the only pod is Ready, Kubernetes has processed the latest template, and the
// status of the StatefulSet is as wanted.
func waitForPod(t *testing.T, ns, failure string, isWanted func(appsv1.StatefulSetStatus) bool) {
	t.Helper()
	eventually(t, failure, func() bool {
		s, err := shared.Client.AppsV1().StatefulSets(ns).Get(t.Context(), "etcd", metav1.GetOptions{})
		return err == nil && s.Status.ObservedGeneration == s.Generation && s.Status.ReadyReplicas == 1 && isWanted(s.Status)
	})
}

// plainSet is a StatefulSet that etcdroll manages, and whose pods do nothing.
func plainSet(name string, replicas, partition int32) *appsv1.StatefulSet {
	labels := map[string]string{"app": name}
	return &appsv1.StatefulSet{
		ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{keys.LabelManaged: "true"}},
		Spec: appsv1.StatefulSetSpec{
			Replicas: &replicas, ServiceName: name, Selector: &metav1.LabelSelector{MatchLabels: labels},
			UpdateStrategy: appsv1.StatefulSetUpdateStrategy{Type: appsv1.RollingUpdateStatefulSetStrategyType,
				RollingUpdate: &appsv1.RollingUpdateStatefulSetStrategy{Partition: &partition}},
			Template: corev1.PodTemplateSpec{
				ObjectMeta: metav1.ObjectMeta{Labels: labels},
				Spec: corev1.PodSpec{Containers: []corev1.Container{{
					Name: "etcd", Image: "registry.local/pause:dev", Args: []string{"--data-dir=/var/lib/etcd"}}}},
			},
		},
	}
}
