package webhook

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"
	admissionv1 "k8s.io/api/admission/v1"
	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/roll"
	"github.com/etcdroll/etcdroll/test/lib/reviews"
)

// replacement is the pod "old", which begins to terminate at some time, and its successor "new". Unless it permits one of
// them, the function refuses.
type replacement struct {
	world
	stops, gone, back time.Duration // from the first request
	cacheLag          time.Duration
	answerTime        time.Duration // of the function
	permits           string
	failedReads       int

	began    time.Time
	askedFor []string
}

const (
	never   = time.Hour
	longAgo = -time.Hour
)

func (w *replacement) podAt(now time.Time) snapshot.Pod {
	switch since := now.Sub(w.began); {
	case since >= w.back:
		return snapshot.Pod{Exists: true, Owned: true, UID: "new"}
	case since >= w.gone:
		return snapshot.Pod{}
	default:
		return snapshot.Pod{Exists: true, Owned: true, UID: "old", Terminating: since >= w.stops}
	}
}

func (w *replacement) Observe(key string, now time.Time) (*appsv1.StatefulSet, roll.Observed, bool) {
	set, observed, _ := w.world.Observe(key, now)
	observed.Pods[0] = w.podAt(now.Add(-w.cacheLag))
	observed.Record.Eviction = &rollout.Eviction{PodUID: w.permits, AllowedRequest: "r"}
	return set, observed, true
}

func (w *replacement) ReadPod(context.Context, snapshot.Set, string) (snapshot.Pod, error) {
	if w.failedReads > 0 {
		w.failedReads--
		return snapshot.Pod{}, errors.New("timeout")
	}
	return w.podAt(time.Now()), nil
}

func (w *replacement) Send(ctx context.Context, e event.Event, _ bool) (events.Response, error) {
	request, err := events.Parse(e)
	if err != nil {
		return events.Response{}, err
	}
	w.mu.Lock()
	w.askedFor = append(w.askedFor, request.Eviction.PodUID)
	w.mu.Unlock()
	select {
	case <-ctx.Done():
		return events.Response{}, ctx.Err()
	case <-time.After(w.answerTime):
		if w.permits == request.Eviction.PodUID {
			return events.Response{Status: http.StatusOK, Reply: new(event.New())}, nil
		}
		return blocked(request, "another pod starts", true)
	}
}

// evict returns the status of the answer. With an empty UID, it asks by name.
func (w *replacement) evict(t *testing.T, uid string) int32 {
	t.Helper()
	v := w.reviewer()
	v.Store, v.API, v.Sink = w, w, w
	request := &admissionv1.AdmissionRequest{UID: "r", Namespace: "db", Name: "etcd-0"}
	if uid != "" {
		request.Object.Raw = []byte(`{"deleteOptions":{"preconditions":{"uid":"` + uid + `"}}}`)
	}
	if got := reviews.Post(t, v, request); !got.Allowed {
		return got.Result.Code
	}
	return http.StatusOK
}

// Case SS-52 in test/checks/cases.
func TestARequestIsAboutOnePod(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		world    *replacement
		uid      string
		status   int32
		after    time.Duration
		askedFor string
	}{
		"the UID is gone":                   {&replacement{back: longAgo, permits: "new"}, "old", 409, 0, ""},
		"the UID is gone, but still cached": {&replacement{cacheLag: never}, "old", 409, 0, ""},
		"the UID goes during the wait":      {&replacement{stops: 2 * s, gone: 2 * s, back: 2 * s}, "old", 409, 2 * s, "old"},
		"the UID is not cached yet":         {&replacement{cacheLag: never}, "new", 429, reviews.Hold, "new"},
		"the UID is cached during the wait": {&replacement{stops: -2 * s, gone: -s, cacheLag: 4 * s}, "new", 429, reviews.Hold, "new"},
		"the pod is terminating":            {&replacement{gone: never, back: never}, "", 200, 0, ""},
		"it terminates during the wait":     {&replacement{stops: 3 * s, gone: never, back: never}, "", 200, 3 * s, "old"},
		"it terminates during an event":     {&replacement{stops: 5 * s, gone: never, back: never, answerTime: never}, "old", 200, 5 * s, "old"},
		"it terminates behind the cache":    {&replacement{stops: s, gone: never, back: never, cacheLag: never}, "", 200, reviews.Hold, "old"},
		"no pod has the name":               {&replacement{back: never}, "", 404, 0, ""},
		"the pod is replaced during the wait": {
			&replacement{stops: 2 * s, gone: 2 * s, back: 2 * s, permits: "new"}, "", 404, 2 * s, "old"},
		"the pod is replaced after its permission": {
			&replacement{stops: s, gone: s, back: s, cacheLag: never, answerTime: 2 * s, permits: "old"}, "", 404, 2 * s, "old"},
		"the cache has a terminating predecessor": {&replacement{stops: longAgo, cacheLag: time.Minute}, "", 429, reviews.Hold, "new"},
		"the cache has no pod yet":                {&replacement{gone: longAgo, cacheLag: time.Minute}, "", 429, reviews.Hold, "new"},
		"a successor has its own permission":      {&replacement{cacheLag: never, permits: "new"}, "", 200, 0, "new"},
		"no read, and a permission":               {&replacement{back: longAgo, failedReads: 2, permits: "new"}, "", 200, 0, "new"},
		"no read, and the cache has another UID":  {&replacement{cacheLag: never, failedReads: 2}, "new", 429, reviews.Hold, "new"},
		"no read, and the cache has no pod":       {&replacement{gone: longAgo, cacheLag: time.Minute, failedReads: 2}, "", 429, 0, ""},
		"no read, and a terminating predecessor":  {&replacement{stops: longAgo, cacheLag: time.Minute, failedReads: 2, answerTime: s}, "", 429, 0, "old"},
		"one read, and the permission of a predecessor": {
			&replacement{cacheLag: never, failedReads: 1, permits: "old"}, "", 429, 0, "old"},
	} {
		t.Run(name, func(t *testing.T) {
			simulated(t, func(t *testing.T) {
				w := c.world
				w.began = time.Now()
				status := w.evict(t, c.uid)
				if took := time.Since(w.began).Truncate(time.Second); status != c.status || took != c.after {
					t.Errorf("status %d after %s, want %d after %s", status, took, c.status, c.after)
				}
				synctest.Wait() // an event outlives its request
				isOther := func(uid string) bool { return uid != c.askedFor }
				if slices.ContainsFunc(w.askedFor, isOther) || len(w.askedFor) == 0 && c.askedFor != "" {
					t.Errorf("the function was asked about %q, want %q", w.askedFor, c.askedFor)
				}
			})
		})
	}
}

// kubectl drain and Cluster Autoscaler ask by name, and end only after a success or status 404. Otherwise they would go on
// against the successor, which is on another node already.
// Case SS-52 in test/checks/cases.
func TestADrainByNameEndsWhenARolloutHasStoppedItsPod(t *testing.T) {
	for _, c := range []struct{ pause, stopTakes time.Duration }{{5 * time.Second, 7 * time.Second}, {time.Second, 2 * time.Second}} {
		for stops := 50 * time.Millisecond; stops < c.pause+reviews.Hold; stops += 200 * time.Millisecond {
			simulated(t, func(t *testing.T) {
				w := &replacement{began: time.Now(), stops: stops, gone: stops + c.stopTakes, back: stops + c.stopTakes}
				for ; time.Since(w.began) < w.back; time.Sleep(c.pause) {
					if status := w.evict(t, ""); status == http.StatusOK || status == http.StatusNotFound {
						return
					}
				}
				t.Errorf("%+v: the drain goes on against the successor of a pod that stops after %s", c, stops)
			})
		}
	}
}
