// Package abuse sends hostile requests to etcdroll's function, the program roll-fn. etcdroll must change
// nothing, use little memory, keep its log readable, and still answer other requests.
package abuse

import (
	"bufio"
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/test/checks/abuse/unfinished"
	"github.com/etcdroll/etcdroll/test/e2e/child"
	"github.com/etcdroll/etcdroll/test/e2e/product"
	"github.com/etcdroll/etcdroll/test/lib/measure"
)

var (
	requests = flag.Int("requests", 10_000, "how many hostile requests are sent")
	seed     = flag.Uint64("seed", uint64(time.Now().UnixNano()), "seed of the requests")
)

const (
	senders   = 16       // how many requests are sent at the same time
	memoryMax = 64 << 20 // bytes; the container's limit is twice that
)

// rollFn is etcdroll's function, running as a program of its own.
type rollFn struct {
	*child.Process
	address string
	log     string // path of the log file
}

// startFunction starts etcdroll's function with this API server, and waits until it is ready.
func startFunction(t *testing.T, api *apiServer) rollFn {
	t.Helper()
	dir := t.TempDir()
	programs, err := product.Build(t.Context(), dir, "roll-fn")
	if err != nil {
		t.Fatal(err)
	}
	kubeconfig := filepath.Join(dir, "kubeconfig")
	text := `{"apiVersion":"v1","kind":"Config","current-context":"c","clusters":[{"name":"c","cluster":{"server":"` + api.URL + `"}}],"contexts":[{"name":"c","context":{"cluster":"c"}}]}`
	if err := os.WriteFile(kubeconfig, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	f := rollFn{log: filepath.Join(dir, "log")}
	if f.address, err = product.FreeAddress(); err != nil {
		t.Fatal(err)
	}
	f.Process, err = child.Start(child.Command{Name: "roll-fn", Path: programs.Function, Log: f.log, Env: []string{unfinished.Env},
		Args: []string{"--namespaces=db", "--listen=" + f.address, "--kubeconfig=" + kubeconfig, "--log-level=DEBUG", "--authentication=none"}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { f.Stop(5 * time.Second) })
	for end := time.Now().Add(20 * time.Second); !f.ready(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("not ready in 20 s: %s", f.Tail(5))
		}
	}
	return f
}

func (f rollFn) ready() bool {
	answer, err := http.Get("http://" + f.address + "/readyz")
	if err != nil {
		return false
	}
	_ = answer.Body.Close()
	return answer.StatusCode == http.StatusOK
}

// resume sends a valid request to end the halt with this id, and returns the status code.
func (f rollFn) resume(t *testing.T, id string) int {
	t.Helper()
	e := events.NewResume(events.Target{Namespace: "db", Name: "etcd"}, id, time.Now())
	body, err := json.Marshal(e)
	if err != nil {
		t.Fatal(err)
	}
	// An idle connection would be the oldest, which the function closes first when there are too many.
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	answer, err := client.Post("http://"+f.address, "application/cloudevents+json", bytes.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = answer.Body.Close() }()
	return answer.StatusCode
}

// peakMemory returns how many bytes of memory etcdroll has used at most.
func (f rollFn) peakMemory(t *testing.T) int64 {
	t.Helper()
	memory, err := measure.MemoryOf(f.PID())
	if err != nil {
		t.Fatal(err)
	}
	return memory.Peak
}

// send sends raw bytes, and returns the status code of the answer, or 0 if there is none.
func (f rollFn) send(raw []byte) (status int, err error) {
	c, err := net.DialTimeout("tcp", f.address, 5*time.Second)
	if err != nil {
		return 0, err
	}
	defer func() { _ = c.Close() }()
	_ = c.SetDeadline(time.Now().Add(20 * time.Second))
	_, _ = c.Write(raw) // the server can close the connection before it has read everything
	answer, err := http.ReadResponse(bufio.NewReader(c), nil)
	if err != nil {
		return 0, nil //nolint:nilerr // the server may ignore bytes that are no request
	}
	defer func() { _ = answer.Body.Close() }()
	_, _ = io.Copy(io.Discard, io.LimitReader(answer.Body, 1<<20))
	return answer.StatusCode, nil
}

// After thousands of invalid and forged requests, etcdroll has written nothing, has read only what a valid
// event can make it read, and still works.
func TestHostileRequestsTakeNoStep(t *testing.T) {
	t.Logf("seed %d; replay with -seed=%d", *seed, *seed)
	api := newAPIServer(t)
	f := startFunction(t, api)
	answers := sendHostileRequests(t, f) // how many, by status code
	t.Logf("answers by status (0: the connection was closed): %v; peak %d KiB", answers, f.peakMemory(t)>>10)
	if writes := api.written(); len(writes) > 0 {
		t.Errorf("%d writes, the first is %s", len(writes), writes[0])
	}
	for _, path := range api.strangePaths() {
		t.Errorf("the function read %s", path)
	}
	if answers[http.StatusInternalServerError] > 0 {
		t.Errorf("%d requests were answered with 500", answers[http.StatusInternalServerError])
	}
	if !f.Alive() || !f.ready() {
		t.Errorf("the function does not answer any more: %s", f.Tail(20))
	}
	if peak := f.peakMemory(t); peak > memoryMax {
		t.Errorf("the function used %d MiB of memory", peak>>20)
	}
	checkLog(t, f.log)
	// Without this valid request, the test would also pass if etcdroll could not write at all.
	f.resume(t, haltID)
	if writes := api.written(); len(writes) == 0 || writes[0] != "PATCH /apis/apps/v1/namespaces/db/statefulsets/etcd" {
		t.Errorf("after a valid resume, the writes are %v", writes)
	}
}

// sendHostileRequests returns how many requests were answered with each status code. The seed and the number of a
// request decide its content, so that the test can be repeated.
func sendHostileRequests(t *testing.T, f rollFn) map[int]int {
	t.Helper()
	var (
		wait    sync.WaitGroup
		next    atomic.Int64
		mu      sync.Mutex
		answers = map[int]int{}
	)
	for range senders {
		wait.Go(func() {
			for i := next.Add(1); i <= int64(*requests); i = next.Add(1) {
				status, err := f.send(hostile(rand.New(rand.NewPCG(*seed, uint64(i)))))
				if err != nil {
					t.Errorf("request %d: %v", i, err)
					return
				}
				mu.Lock()
				answers[status]++
				mu.Unlock()
			}
		})
	}
	wait.Wait()
	return answers
}

// checkLog checks that no request has forged a log line, and that the log does not contain the
// password.
func checkLog(t *testing.T, file string) {
	t.Helper()
	log, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if len(log) == 0 {
		t.Fatal("nothing was logged")
	}
	if bytes.Contains(log, []byte(password)) {
		t.Error("the password is in the log")
	}
	for line := range bytes.Lines(log) {
		var entry struct{ Level, Msg string }
		if err := json.Unmarshal(line, &entry); err != nil || entry.Level == "" || entry.Msg == "forged" {
			t.Fatalf("not a log line of the function (%v): %.200q", err, line)
		}
		if len(line) > 4096 {
			t.Fatalf("a line of %d bytes: %.200q", len(line), line)
		}
	}
}

// etcdroll closes connections that send a header byte by byte. Meanwhile it answers others.
func TestSlowSendersAreCutOff(t *testing.T) {
	f := startFunction(t, newAPIServer(t))
	var wait sync.WaitGroup
	begin := time.Now()
	for i := range 200 {
		// All are open before the valid request. One that a hundred newer ones overtake is closed as the oldest.
		c, err := net.Dial("tcp", f.address)
		if err != nil {
			t.Fatalf("connection %d: %v", i, err)
		}
		wait.Go(func() {
			defer func() { _ = c.Close() }()
			fmt.Fprint(c, "POST / HTTP/1.1\r\nHost: x\r\nX: ")
			for time.Since(begin) < 20*time.Second {
				if _, err := c.Write([]byte("x")); err != nil {
					return // etcdroll has closed the connection, as it should
				}
				_ = c.SetReadDeadline(time.Now().Add(200 * time.Millisecond))
				if _, err := c.Read(make([]byte, 1)); err == io.EOF {
					return
				}
			}
			t.Errorf("connection %d was still open after 20 s", i)
		})
	}
	if status := f.resume(t, wrongHaltID); status != http.StatusOK || time.Since(begin) > 5*time.Second {
		t.Errorf("a valid request was answered with %d after %s", status, time.Since(begin))
	}
	wait.Wait()
}

// While 1,500 requests are unfinished, etcdroll answers the kubelet and processes an event.
// Its memory stays far below the limit of its container.
func TestUnfinishedRequestsDoNotBlockOthers(t *testing.T) {
	f := startFunction(t, newAPIServer(t))
	hangUp, err := unfinished.Requests(f.address, 1500)
	if err != nil {
		t.Fatal(err)
	}
	defer hangUp()
	answered := false
	for range 3 { // the kubelet restarts a container after three probes without an answer within a second
		begin := time.Now()
		ready := f.ready()
		answered = answered || ready && time.Since(begin) < time.Second
	}
	if !answered {
		t.Error("three probes were not answered within a second")
	}
	if status := f.resume(t, wrongHaltID); status != http.StatusOK {
		t.Errorf("a valid event was answered with %d", status)
	}
	peak := f.peakMemory(t)
	t.Logf("peak %d MiB", peak>>20)
	if peak > unfinished.MemoryLimit*3/4 {
		t.Errorf("the function used %d MiB of memory", peak>>20)
	}
}
