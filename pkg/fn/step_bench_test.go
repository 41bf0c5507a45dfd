package fn

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/cloudevents/sdk-go/v2/binding"
	cehttp "github.com/cloudevents/sdk-go/v2/protocol/http"

	"github.com/etcdroll/etcdroll/internal/stored/patch"
	"github.com/etcdroll/etcdroll/pkg/events"
)

// unchangingCluster accepts patches but does not apply them, so that each event leads to the
// same step.
type unchangingCluster struct {
	*fakeCluster
	accepted int // patches
}

func (c *unchangingCluster) PatchSet(context.Context, string, string, patch.Patch) error {
	c.accepted++
	return nil
}

// BenchmarkStep measures one event that lets Kubernetes replace a follower. etcdroll
// reads everything, checks every gate, reads the other pods again, and patches the
// StatefulSet. The fake cluster copies each object, which costs about as much as decoding it.
func BenchmarkStep(b *testing.B) {
	cluster := &unchangingCluster{fakeCluster: newFakeCluster(3).withNewTemplate()}
	h := newHandler(cluster.fakeCluster)
	h.Observer.API, h.Actor.API = cluster, cluster
	header, body := httpRequest(b)
	b.ReportAllocs()
	steps := 0
	for b.Loop() {
		cluster.Calls, cluster.kubeEvents = cluster.Calls[:0], cluster.kubeEvents[:0] // do not let the records grow
		r := &http.Request{Method: http.MethodPost, Header: header, Body: io.NopCloser(bytes.NewReader(body))}
		response := httptest.NewRecorder()
		h.ServeHTTP(response, r)
		steps++
		if cluster.accepted != steps || response.Header().Get("Ce-Type") != events.TypeContinue {
			b.Fatalf("event %d: status %d, headers %v, %d patches so far", steps, response.Code, response.Header(), cluster.accepted)
		}
	}
}

// httpRequest returns the headers and the body of an HTTP request with a diverged event.
func httpRequest(b *testing.B) (http.Header, []byte) {
	b.Helper()
	e := divergedEvent()
	r := httptest.NewRequest(http.MethodPost, "/", nil)
	if err := cehttp.WriteRequest(b.Context(), binding.ToMessage(&e), r); err != nil {
		b.Fatal(err)
	}
	preferReply(r)
	withToken(triggerToken)(r)
	body, err := io.ReadAll(r.Body)
	if err != nil {
		b.Fatal(err)
	}
	return r.Header, body
}
