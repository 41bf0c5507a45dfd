package plugin

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strconv"
	"testing"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/etcdroll/etcdroll/internal/keys"
)

func TestOnlyTheWarningInADryRunProvesTheWebhook(t *testing.T) {
	for name, c := range map[string]struct {
		status         int
		warns, isError bool
	}{
		"reviewed":                      {status: http.StatusCreated, warns: true},
		"reviewed, the budget is spent": {status: http.StatusTooManyRequests, warns: true},
		"no webhook":                    {status: http.StatusCreated},
		"no webhook, a spent budget":    {status: http.StatusTooManyRequests},
		"no permission":                 {status: http.StatusForbidden, isError: true},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			var eviction policyv1.Eviction
			err := json.NewDecoder(r.Body).Decode(&eviction)
			if err != nil || len(eviction.DeleteOptions.DryRun) == 0 || r.URL.Query().Get("dryRun") != metav1.DryRunAll {
				t.Errorf("%s: not a dry run for every webhook: %s, %+v, %v", name, r.URL, eviction, err)
			}
			if c.warns {
				w.Header().Set("Warning", "299 - "+strconv.Quote(keys.EvictionReviewed))
			}
			w.WriteHeader(c.status)
		}))
		client := kubernetes.NewForConfigOrDie(&rest.Config{Host: server.URL, WarningHandler: rest.NoWarnings{}})
		cluster := Cluster{Evict: evictor{client}.evict}
		reviewed, err := cluster.ReviewsEviction(t.Context(), &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: "etcd-0"}})
		if reviewed != c.warns || (err != nil) != c.isError {
			t.Errorf("%s: %t, %v", name, reviewed, err)
		}
		server.Close()
	}
}
