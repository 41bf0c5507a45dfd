package webhook

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	admissionv1 "k8s.io/api/admission/v1"

	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/test/lib/reviews"
)

// The API server lets an eviction pass if its connection is closed. This test has the real server, and real time.
// Case SS-52 in test/checks/cases.
func TestEachOfManyRequestsAtOnceGetsItsAnswer(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	answers := make(chan struct{})
	w := &world{function: func(_ context.Context, r events.Request) (events.Response, error) {
		<-answers
		return blocked(r, "a fault", false)
	}}
	server := w.reviewer().server()
	go func() { _ = server.Serve(limited(listener)) }()
	defer func() { _ = server.Close() }()
	client := &http.Client{Transport: &http.Transport{}}
	defer client.CloseIdleConnections()
	post := func(pod string) *admissionv1.AdmissionResponse {
		var review admissionv1.AdmissionReview
		body, _ := json.Marshal(admissionv1.AdmissionReview{Request: evictionOf(pod)})
		response, err := client.Post("http://"+listener.Addr().String(), "application/json", bytes.NewReader(body))
		if err == nil {
			defer func() { _ = response.Body.Close() }()
			err = json.NewDecoder(response.Body).Decode(&review)
		}
		if err != nil {
			t.Errorf("%s is evicted: %v", pod, err)
			return &admissionv1.AdmissionResponse{Allowed: true}
		}
		return review.Response
	}
	const requests = 600
	var all sync.WaitGroup
	refusals := make(chan bool, requests)
	for n := range requests {
		all.Go(func() {
			got := post(fmt.Sprintf("s%d-%d", n/3, n%3))
			refusals <- !got.Allowed && got.Result.Code == http.StatusTooManyRequests
		})
	}
	for n := range requests {
		if n == requests/2 { // these were too many, and the others are still held
			if !post("unmanaged-0").Allowed {
				t.Error("a pod that is no member is refused")
			}
			close(answers)
		}
		if !<-refusals {
			t.Error("a member is not refused")
		}
	}
	all.Wait()
}

// burst asks for all pods of 200 StatefulSets, and at last for those of etcd. The function manages 25 checks a second.
func burst(t *testing.T, w *world, v *Reviewer) (asked map[string]int, most int) {
	var mu, function sync.Mutex
	var underWay atomic.Int32
	var free time.Time
	asked = map[string]int{}
	w.function = func(_ context.Context, r events.Request) (events.Response, error) {
		defer underWay.Add(-1)
		function.Lock()
		most = max(most, int(underWay.Add(1)))
		if free.Before(time.Now()) {
			free = time.Now()
		}
		free = free.Add(40 * time.Millisecond)
		done := free
		function.Unlock()
		time.Sleep(time.Until(done))
		mu.Lock()
		defer mu.Unlock()
		asked[r.Target.Name]++
		return blocked(r, "a fault", false)
	}
	var all sync.WaitGroup
	for n := range 603 {
		pod := fmt.Sprintf("s%d-%d", n%200, n/200)
		if n >= 600 {
			pod = fmt.Sprint("etcd-", n-600)
		}
		all.Go(func() {
			began := time.Now()
			got := reviews.Post(t, v, evictionOf(pod))
			if got.Allowed || time.Since(began) > reviews.Hold || !strings.Contains(got.Result.Message, "a fault") && !strings.Contains(got.Result.Message, "busy") {
				t.Errorf("%s, after %s: %+v", pod, time.Since(began), got)
			}
		})
		time.Sleep(time.Microsecond)
	}
	all.Wait()
	time.Sleep(time.Minute)
	return asked, most
}

// Case SS-52 in test/checks/cases.
func TestInABurstAStatefulSetThatCanSpareAPodComesFirst(t *testing.T) {
	simulated(t, func(t *testing.T) {
		w := &world{lacksPods: func(name string) bool { return name != "etcd" }}
		if asked, most := burst(t, w, w.reviewer()); asked["etcd"] != 3 || most > 40 {
			t.Errorf("%d events about etcd, and %d at once", asked["etcd"], most)
		}
	})
}

// Without the check by the function, a request that is crowded out would begin a silence, and pass in the third round.
// Case SS-52 in test/checks/cases.
func TestInBurstsEachStatefulSetGetsItsTurnAndNoneCountsAsSilence(t *testing.T) {
	simulated(t, func(t *testing.T) {
		w, judged := &world{}, map[string]bool{}
		v := w.reviewer()
		for round := range 4 {
			asked, _ := burst(t, w, v)
			for name := range asked {
				judged[name] = true
			}
			if round == 1 && len(judged) != 201 {
				t.Errorf("%d of 201 StatefulSets were judged in two rounds", len(judged))
			}
		}
	})
}

// A NetworkPolicy drops the function's packets to all members but those of etcd, whose requests come last.
// Case SS-52 in test/checks/cases.
func TestChecksThatTimeOutKeepNoQuickOneFromItsTurnAndStillFinish(t *testing.T) {
	for sets, rounds := range map[int]int{12: 1, 170: 2} {
		simulated(t, func(t *testing.T) {
			w := &world{function: func(ctx context.Context, r events.Request) (events.Response, error) {
				if r.Target.Name != "etcd" && !sleep(ctx, 4*time.Second) {
					return events.Response{}, ctx.Err()
				}
				return blocked(r, "judged", false)
			}}
			v := w.reviewer()
			var quick, slow atomic.Int32
			for range rounds {
				var all sync.WaitGroup
				for n := range 2*sets + 1 {
					pod, judged := fmt.Sprintf("s%d-%d", n/2, n%2), &slow
					if n == 2*sets {
						pod, judged = "etcd-0", &quick
					}
					all.Go(func() {
						if reviews.Post(t, v, evictionOf(pod)).Result.Message == "judged" {
							judged.Add(1)
						}
					})
					time.Sleep(time.Millisecond)
				}
				all.Wait()
				time.Sleep(time.Minute)
			}
			if quick.Load() == 0 || sets == 12 && slow.Load() < 23 {
				t.Errorf("%d StatefulSets: %d answers about etcd, and %d about the others", sets, quick.Load(), slow.Load())
			}
		})
	}
}
