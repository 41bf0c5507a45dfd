package trigger

import (
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
)

func TestALostLabelIsReportedAndARemovalIsNot(t *testing.T) {
	api, sink := newAPIServer(t), newFakeSink(t)
	for _, name := range []string{"deleted", "removed", "lost"} {
		api.put("statefulsets", newStatefulSet(name))
	}
	options := newOptions(t, api.kubeconfig(t), sink.URL, "--workers=1")
	startProcess(t, options)
	waitUntilReady(t, options.Listen)
	leaves := func(name string, owners ...metav1.ManagedFieldsEntry) { // the watch of the label ends with a deletion
		api.mu.Lock()
		defer api.mu.Unlock()
		key := "statefulsets/prod/" + name
		api.recordChange("DELETED", "statefulsets", api.objects[key])
		api.objects[key] = newStatefulSet(name, func(s *appsv1.StatefulSet) { s.Labels, s.ManagedFields = nil, owners })
	}
	api.remove("statefulsets", "prod/deleted")
	leaves("removed")
	leaves("lost", metav1.ManagedFieldsEntry{Manager: keys.FieldManager, FieldsV1: metav1.NewFieldsV1(`{"f:spec":{"f:updateStrategy":{}}}`)})
	var shown []string
	eventually(t, "the metric shows the lost label", func() bool {
		response, err := http.Get("http://" + options.Listen + "/metrics") //nolint:noctx // eventually has the timeout
		if err != nil {
			return false
		}
		defer response.Body.Close()
		text, _ := io.ReadAll(response.Body)
		shown = slices.DeleteFunc(strings.Split(string(text), "\n"), func(line string) bool { return !strings.HasPrefix(line, "etcdroll_set_label_lost") })
		return len(shown) > 0
	})
	if len(shown) != 1 || !strings.Contains(shown[0], `name="lost"`) || !slices.Equal(sink.receivedSubjects(), []string{"prod/lost"}) {
		t.Errorf("metrics %q, and events about %q", shown, sink.receivedSubjects())
	}
}
