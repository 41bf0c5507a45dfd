package trigger

import (
	"net/http"
	"net/http/httptest"
	"testing"

	admissionv1 "k8s.io/api/admission/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	dynamicfake "k8s.io/client-go/dynamic/fake"
	"k8s.io/client-go/kubernetes/scheme"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// The watch never delivers the successor of etcd-2, so the cache keeps the old pod.
func TestTheWebhookAsksTheAPIServerWhichPodHasTheName(t *testing.T) {
	api := newAPIServer(t)
	api.put("statefulsets", newStatefulSet("etcd"))
	for i := range 3 {
		api.put("pods", newPod("etcd", i, "new"))
	}
	function := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusAccepted) }))
	t.Cleanup(function.Close)
	options := newOptions(t, api.kubeconfig(t), function.URL, "--listen-evictions", freeAddress(t))
	startProcess(t, options)
	waitUntilReady(t, options.Listen)
	api.mu.Lock()
	api.objects["pods/prod/etcd-2"] = newPod("etcd", 2, "newer")
	delete(api.objects, "pods/prod/etcd-1")
	api.mu.Unlock()
	byUID := evictionOf("etcd-2")
	byUID.Object.Raw = []byte(`{"deleteOptions":{"preconditions":{"uid":"etcd-2-new"}}}`)
	for want, request := range map[int32]*admissionv1.AdmissionRequest{http.StatusConflict: byUID, http.StatusNotFound: evictionOf("etcd-1")} {
		if got := postReview(t, options.ListenEvictions, request); got.Allowed || got.Result.Code != want {
			t.Errorf("%s: want status %d: %+v", request.Name, want, got)
		}
	}
}

// The cache has neither the template nor the status of a pod.
func TestTheWebhookReadsWholePodsForItsOwnJudgement(t *testing.T) {
	set := fixture.StatefulSet(3)
	set.Spec.Selector = &metav1.LabelSelector{MatchLabels: map[string]string{"app": "etcd"}}
	set.Spec.Template.Spec.Containers[0].Image = "quay.io/coreos/etcd:v3.99.0"
	ready, pending, foreign := fixture.Pod("etcd-0", "old"), fixture.Pod("etcd-1", "old"), fixture.Pod("etcd-2", "old")
	pending.Status, foreign.Labels = corev1.PodStatus{Phase: corev1.PodPending}, nil
	reader := freshReader{dynamic: dynamicfake.NewSimpleDynamicClient(scheme.Scheme, set, ready, pending, foreign)}
	got, err := reader.ReadSet(t.Context(), snapshot.Set{Namespace: set.Namespace, Name: set.Name})
	if err != nil || !got.Pod(0).Ready || got.Pod(0).NeverStarted || !got.Pod(1).NeverStarted || got.Pod(2).Exists || !got.Successors[0].MayChangeMinor {
		t.Errorf("%v: %+v", err, got.Pods)
	}
	if _, err := reader.ReadSet(t.Context(), snapshot.Set{Namespace: "other", Name: set.Name}); err == nil {
		t.Error("a StatefulSet that is gone is no error")
	}
}
