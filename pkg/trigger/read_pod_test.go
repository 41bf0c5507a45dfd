package trigger

import (
	"net/http"
	"net/http/httptest"
	"testing"

	admissionv1 "k8s.io/api/admission/v1"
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
