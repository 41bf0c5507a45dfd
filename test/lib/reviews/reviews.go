// Package reviews stands in for the API server in tests of the webhook for evictions. It needs no network, so it also
// works in the simulated time of package synctest.
package reviews

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"strconv"
	"sync"
	"testing"
	"time"

	admissionv1 "k8s.io/api/admission/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	coordination "k8s.io/client-go/kubernetes/typed/coordination/v1"
)

// Hold is how long the webhook holds a request under the timeout that it is installed with.
const Hold = 6 * time.Second

// Post asks the webhook as the API server does, which waits for nine seconds.
func Post(t testing.TB, webhook http.Handler, r *admissionv1.AdmissionRequest) *admissionv1.AdmissionResponse {
	t.Helper()
	return PostWithin(t.Context(), t, webhook, r, 9*time.Second)
}

// PostWithin is Post with another limit. The end of ctx is the API server hanging up.
func PostWithin(ctx context.Context, t testing.TB, webhook http.Handler, r *admissionv1.AdmissionRequest, limit time.Duration) *admissionv1.AdmissionResponse {
	t.Helper()
	body, err := json.Marshal(admissionv1.AdmissionReview{Request: r})
	if err != nil {
		t.Fatal(err)
	}
	recorder := httptest.NewRecorder()
	webhook.ServeHTTP(recorder, httptest.NewRequestWithContext(ctx, http.MethodPost, "/?timeout="+limit.String(), bytes.NewReader(body)))
	var review admissionv1.AdmissionReview
	if err := json.Unmarshal(recorder.Body.Bytes(), &review); err != nil || review.Response == nil || review.Response.UID != r.UID {
		t.Fatalf("the API server would ignore the answer %q (%v)", recorder.Body, err)
	}
	return review.Response
}

// Lease keeps one Lease, and accepts only a write that is based on its latest version. The zero value has none yet.
type Lease struct {
	coordination.LeaseInterface

	// Before is called before each request, with its verb. The request fails with its error.
	Before func(verb string) error

	mu     sync.Mutex
	stored *coordinationv1.Lease
	writes int
}

var leases = coordinationv1.Resource("leases")

func (l *Lease) begin(ctx context.Context, verb string) error {
	if l.Before != nil {
		if err := l.Before(verb); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// Writes counts those that were accepted.
func (l *Lease) Writes() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.writes
}

// Get returns a copy.
func (l *Lease) Get(ctx context.Context, name string, _ metav1.GetOptions) (*coordinationv1.Lease, error) {
	if err := l.begin(ctx, "get"); err != nil {
		return nil, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.stored == nil {
		return nil, apierrors.NewNotFound(leases, name)
	}
	return l.stored.DeepCopy(), nil
}

// Create fails if the Lease exists.
func (l *Lease) Create(ctx context.Context, lease *coordinationv1.Lease, _ metav1.CreateOptions) (*coordinationv1.Lease, error) {
	return l.write(ctx, "create", lease, apierrors.NewAlreadyExists(leases, lease.Name))
}

// Update fails if the Lease has changed since it was read.
func (l *Lease) Update(ctx context.Context, lease *coordinationv1.Lease, _ metav1.UpdateOptions) (*coordinationv1.Lease, error) {
	return l.write(ctx, "update", lease, apierrors.NewConflict(leases, lease.Name, errors.New("the object has been modified")))
}

func (l *Lease) write(ctx context.Context, verb string, lease *coordinationv1.Lease, ifOutdated error) (*coordinationv1.Lease, error) {
	if err := l.begin(ctx, verb); err != nil {
		return nil, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.stored != nil && l.stored.ResourceVersion != lease.ResourceVersion {
		return nil, ifOutdated
	}
	l.writes++
	l.stored = lease.DeepCopy()
	l.stored.ResourceVersion = strconv.Itoa(l.writes)
	return l.stored.DeepCopy(), nil
}
