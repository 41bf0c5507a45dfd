package relay

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// startSink starts a server in the place of etcdroll's function. It counts the events, and
// answers with a copy of each.
func startSink(t *testing.T) (*httptest.Server, *atomic.Int32) {
	var received atomic.Int32
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		received.Add(1)
		w.Header().Set("Ce-Type", r.Header.Get("Ce-Type"))
		_, _ = w.Write(body)
	}))
	t.Cleanup(s.Close)
	return s, &received
}

// post sends an event, as etcdroll's trigger does.
func post(t *testing.T, url string) *http.Response {
	t.Helper()
	req, err := http.NewRequest(http.MethodPost, url+"/", strings.NewReader("body"))
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Ce-Type", "test-type")
	r, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = r.Body.Close() })
	return r
}

func TestEachPolicyDeliversEventsAsItsNameSays(t *testing.T) {
	const sent = 4
	for _, c := range []struct {
		name     string
		policy   Policy
		received int32 // copies that the sink gets
		lost     int
	}{
		{"deliver all", DeliverAll, 4, 0},
		{"lose every second", LoseEverySecond, 2, 2},
		{"delay and triple", DelayAndTriple, 12, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			sink, received := startSink(t)
			r, err := Start(sink.URL, c.policy)
			if err != nil {
				t.Fatal(err)
			}
			defer r.Stop()
			lost := 0
			for range sent {
				answer := post(t, r.URL)
				body, _ := io.ReadAll(answer.Body)
				switch {
				case answer.StatusCode == http.StatusAccepted && len(body) == 0: // from the relay itself
					lost++
				case answer.StatusCode != http.StatusOK || string(body) != "body" || answer.Header.Get("Ce-Type") != "test-type":
					t.Errorf("answer %d %q %v", answer.StatusCode, body, answer.Header)
				}
			}
			for deadline := time.Now().Add(5 * time.Second); received.Load() < c.received && time.Now().Before(deadline); {
				time.Sleep(time.Millisecond) // the relay waits only for the first copy
			}
			if received.Load() != c.received || lost != c.lost || len(r.Events()) != sent {
				t.Errorf("%d received, %d lost, %d recorded", received.Load(), lost, len(r.Events()))
			}
		})
	}
}

func TestTheSenderGets502IfTheSinkIsUnreachable(t *testing.T) {
	const nothingListens = "http://127.0.0.1:1"
	r, err := Start(nothingListens, DeliverAll)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Stop()
	if answer := post(t, r.URL); answer.StatusCode != http.StatusBadGateway {
		t.Errorf("status %d", answer.StatusCode)
	}
	if e := r.Events()[0]; e.Failed == "" || e.Type != "test-type" {
		t.Errorf("recorded %+v", e)
	}
}

func TestTheSenderDoesNotWaitForTheLateCopy(t *testing.T) {
	arrived := make(chan struct{}, 2)
	sink := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { arrived <- struct{}{} }))
	defer sink.Close()
	r, err := Start(sink.URL, func(int) Delivery { return Delivery{LateCopy: 50 * time.Millisecond} })
	if err != nil {
		t.Fatal(err)
	}
	defer r.Stop()
	began := time.Now()
	response, err := http.Post(r.URL, "application/json", strings.NewReader("{}"))
	if err != nil {
		t.Fatal(err)
	}
	_ = response.Body.Close()
	<-arrived
	<-arrived // the late copy
	if late := time.Since(began); late < 50*time.Millisecond {
		t.Errorf("the late copy came after only %s", late)
	}
	if n := len(r.Events()); n != 1 {
		t.Errorf("%d events are recorded, want 1", n)
	}
}
