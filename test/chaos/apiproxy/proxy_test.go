package apiproxy

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"k8s.io/client-go/rest"
)

const set = "/apis/apps/v1/namespaces/n/statefulsets/etcd"

// startProxy starts a proxy for a server that numbers its answers to reads. It also returns
// the number of writes that the server has received.
func startProxy(t *testing.T) (*Proxy, *atomic.Int64) {
	t.Helper()
	var reads, writes atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet {
			writes.Add(1)
			return
		}
		_, _ = fmt.Fprint(w, reads.Add(1), " for ", r.Header.Get("Authorization"))
	}))
	t.Cleanup(server.Close)
	p, err := Start(&rest.Config{Host: server.URL, BearerToken: "not mine"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Stop)
	return p, &writes
}

// client trusts only the proxy.
func client(t *testing.T, p *Proxy) *http.Client {
	t.Helper()
	c, err := rest.HTTPClientFor(&rest.Config{Host: p.URL, BearerToken: "me", TLSClientConfig: rest.TLSClientConfig{ServerName: Name, CAData: p.Authority}})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func get(t *testing.T, p *Proxy) string {
	t.Helper()
	r, err := http.NewRequest(http.MethodGet, p.URL+set, nil)
	if err != nil {
		t.Fatal(err)
	}
	response, err := client(t, p).Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestReadsGetOldAnswersOnlyWhileThisIsOn(t *testing.T) {
	p, _ := startProxy(t)
	if got := get(t, p); got != "1 for Bearer me" {
		t.Fatal(got)
	}
	time.Sleep(20 * time.Millisecond) // until the answer is old enough
	p.AnswerFromPast(20 * time.Millisecond)
	if got := get(t, p); got != "1 for Bearer me" {
		t.Errorf("%q is not an old answer", got)
	}
	if n := p.AnswerFromPast(0); n != 1 {
		t.Errorf("%d old answers, want 1", n)
	}
	if got := get(t, p); got != "2 for Bearer me" {
		t.Errorf("%q is not live", got)
	}
	p.AnswerFromPast(MaxAge)
	if got := get(t, p); got != "3 for Bearer me" {
		t.Errorf("%q: no answer can be that old", got)
	}
}

func TestAWriteWithALostAnswerIsExecuted(t *testing.T) {
	t.Run("spec", func(t *testing.T) { loseOneAnswer(t, set) })
	t.Run("status", func(t *testing.T) { loseOneAnswer(t, set+"/status") })
}

func loseOneAnswer(t *testing.T, path string) {
	t.Helper()
	p, executed := startProxy(t)
	p.LoseAnswers(1)
	if _, err := client(t, p).Post(p.URL+path, "application/json", strings.NewReader("{}")); err == nil {
		t.Error("the answer was not lost")
	}
	if _, err := client(t, p).Post(p.URL+path, "application/json", strings.NewReader("{}")); err != nil {
		t.Error("a second answer was lost:", err)
	}
	if executed.Load() != 2 {
		t.Errorf("%d writes were executed, want 2", executed.Load())
	}
	w := p.Writes(time.Time{})
	if len(w) != 2 || !w[0].Lost || w[1].Lost || w[0].Status != http.StatusOK {
		t.Errorf("recorded writes: %+v", w)
	}
	if p.LoseAnswers(0) != 0 {
		t.Error("more answers would be lost")
	}
}
