package serve

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// noEnv is an environment without variables.
func noEnv(string) string { return "" }

func TestFlagsOverrideTheEnvironment(t *testing.T) {
	environment := map[string]string{
		"ETCDROLL_SENDERS": "etcd/etcdroll-trigger", "ETCDROLL_RESUMERS": "etcd/me,ops/you", "ETCDROLL_NAMESPACES": "a",
		"ETCDROLL_MAX_WAIT": "20s", "PORT": "9000", "KUBECONFIG": "/k",
	}
	options, err := Parse([]string{"--namespaces=x, y"}, func(name string) string { return environment[name] }, io.Discard)
	if err != nil || options.Listen != ":9000" || options.MaxWait != 20*time.Second || options.Kubeconfig != "/k" || !options.Namespaces.Allows("y") || options.Namespaces.Allows("a") ||
		!slices.Equal(options.Senders.MayRollOut, []string{"system:serviceaccount:etcd:etcdroll-trigger"}) || len(options.Senders.MayResume) != 2 {
		t.Errorf("options %+v, error %v", options, err)
	}
	options, err = Parse([]string{"--namespaces=*", "--authentication=none", "--continue=sink", "--listen=:1", "--log-level=debug"}, noEnv, io.Discard)
	if err != nil || !options.Namespaces.Allows("any") || !options.ToSink || options.Listen != ":1" || options.LogLevel != slog.LevelDebug || options.MaxWait != 0 || !options.Senders.Anyone {
		t.Errorf("options %+v, error %v", options, err)
	}
}

func TestHelpExplainsEachFlag(t *testing.T) {
	var help bytes.Buffer
	if _, err := Parse([]string{"--help"}, noEnv, &help); !errors.Is(err, flag.ErrHelp) {
		t.Fatal(err)
	}
	for _, name := range []string{
		"listen", "namespaces", "authentication", "senders", "resumers", "max-wait", "continue", "kubeconfig", "log-level", "token-review", "rehearse",
	} {
		variable := strings.ToUpper(strings.ReplaceAll(name, "-", "_"))
		if !regexp.MustCompile(`--` + name + ` .*\n +\w.* \[(ETCDROLL_)?` + variable + `\]`).MatchString(help.String()) {
			t.Errorf("--%s is not explained", name)
		}
	}
}

// Case KN-14 in test/checks/cases.
func TestWrongSettingsGiveOneLineAndANonZeroExitCode(t *testing.T) {
	for name, c := range map[string]struct {
		args []string
		want string // part of the error
	}{
		"unknown flag":             {[]string{"--nope"}, "nope"},
		"argument without a flag":  {[]string{"roll"}, `"roll"`},
		"invalid duration":         {[]string{"--max-wait=soon", "--namespaces=a"}, "--max-wait"},
		"too long duration":        {[]string{"--max-wait=1h", "--namespaces=a"}, "--max-wait"},
		"invalid --continue":       {[]string{"--continue=maybe", "--authentication=none", "--namespaces=a"}, "--continue"},
		"log level below debug":    {[]string{"--log-level=debug-4", "--namespaces=a"}, "--log-level"}, // the Kubernetes client would log Secrets
		"invalid --authentication": {[]string{"--authentication=off", "--namespaces=a"}, "--authentication"},
		"sender without namespace": {[]string{"--senders=trigger", "--namespaces=a"}, "NAMESPACE/NAME"},
		"no sender":                {[]string{"--senders=,", "--namespaces=a"}, "--senders"},
		"invalid log level":        {[]string{"--log-level=loud", "--authentication=none", "--namespaces=a"}, "--log-level"},
		"no namespace":             {nil, "--namespaces"},
		"no kubeconfig":            {[]string{"--namespaces=a", "--authentication=none"}, "--kubeconfig"},
		"missing kubeconfig":       {[]string{"--namespaces=a", "--kubeconfig=/does/not/exist", "--authentication=none"}, "/does/not/exist"},
		"no sink":                  {[]string{"--namespaces=a", "--continue=sink", "--authentication=none", "--kubeconfig=" + kubeconfig(t, "http://127.0.0.1:1")}, "K_SINK"},
		"invalid address":          {[]string{"--namespaces=a", "--listen=256.0.0.1:x", "--authentication=none", "--kubeconfig=" + kubeconfig(t, "http://127.0.0.1:1")}, "--listen"},
	} {
		var stderr bytes.Buffer
		code := Run(t.Context(), c.args, noEnv, io.Discard, &stderr, nil)
		if code == 0 || strings.Count(stderr.String(), "\n") != 1 || !strings.Contains(stderr.String(), c.want) {
			t.Errorf("%s: exit code %d, stderr %q", name, code, stderr.String())
		}
	}
	if code := Run(t.Context(), []string{"-h"}, noEnv, io.Discard, io.Discard, nil); code != 0 {
		t.Errorf("-h: exit code %d", code)
	}
}

// kubeconfig writes a kubeconfig file for the API server at this URL, and returns its path.
func kubeconfig(t *testing.T, server string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "kubeconfig")
	text := `{"apiVersion":"v1","kind":"Config","current-context":"c","clusters":[{"name":"c","cluster":{"server":"` + server + `"}}],"contexts":[{"name":"c","context":{"cluster":"c"}}]}`
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// process is a roll-fn that runs inside the test, and its log.
type process struct {
	mu   sync.Mutex
	log  bytes.Buffer
	url  string
	stop context.CancelFunc
	done chan error // the result of run
}

// Write appends to the log.
func (p *process) Write(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.log.Write(b)
}

// address returns the address in the first log line, or "".
func (p *process) address() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	var line struct{ Address string }
	first, _, _ := strings.Cut(p.log.String(), "\n")
	_ = json.Unmarshal([]byte(first), &line)
	return line.Address
}

// startProcess starts roll-fn, and waits until it listens. server is the URL of the API
// server.
func startProcess(t *testing.T, server string, args ...string) *process {
	t.Helper()
	options, err := Parse(append([]string{"--namespaces=db", "--listen=127.0.0.1:0", "--kubeconfig=" + kubeconfig(t, server), "--authentication=none"}, args...), noEnv, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	p := &process{done: make(chan error, 1)}
	ctx, stop := context.WithCancel(context.Background())
	p.stop = stop
	t.Cleanup(stop)
	go func() { p.done <- run(ctx, options, slog.New(slog.NewJSONHandler(p, nil)), nil) }()
	eventually(t, "the function listens", func() bool { return p.address() != "" })
	p.url = "http://" + p.address()
	return p
}

// eventually waits until the condition is true. what describes the condition.
func eventually(t *testing.T, what string, condition func() bool) {
	t.Helper()
	for end := time.Now().Add(20 * time.Second); time.Now().Before(end); time.Sleep(5 * time.Millisecond) {
		if condition() {
			return
		}
	}
	t.Fatalf("not true within 20 s: %s", what)
}

// getStatus returns the status of a GET request; 0 if there is no response.
func getStatus(t *testing.T, url string) int {
	t.Helper()
	r, err := http.Get(url)
	if err != nil {
		return 0
	}
	_ = r.Body.Close()
	return r.StatusCode
}

// postEvent sends an event about the StatefulSet db/etcd, and returns the status of the
// response; 0 if there is none.
func postEvent(t *testing.T, url string) int {
	t.Helper()
	r, err := http.NewRequest(http.MethodPost, url, strings.NewReader("{}"))
	if err != nil {
		t.Fatal(err)
	}
	for k, v := range map[string]string{"Ce-Specversion": "1.0", "Ce-Type": "dev.etcdroll.statefulset.diverged.v1", "Ce-Id": "1", "Ce-Source": "/t", "Ce-Subject": "db/etcd", "Content-Type": "application/json"} {
		r.Header.Set(k, v)
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return 0
	}
	_ = response.Body.Close()
	return response.StatusCode
}

// roll-fn opens its port at once. But Kubernetes must send it no events before it can
// handle them.
// Case KN-13 in test/checks/cases.
func TestTheFunctionIsReadyOnlyAfterTheAPIServerHasAnswered(t *testing.T) {
	apiServerReady := make(chan struct{})
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case <-apiServerReady:
			_, _ = io.WriteString(w, "{}")
		default:
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	defer api.Close()
	p := startProcess(t, api.URL)
	if got := getStatus(t, p.url+"/healthz"); got != http.StatusOK {
		t.Errorf("/healthz: status %d", got)
	}
	if got := getStatus(t, p.url+"/readyz"); got != http.StatusServiceUnavailable {
		t.Errorf("/readyz: status %d before the API server answers", got)
	}
	close(apiServerReady)
	eventually(t, "the function is ready", func() bool { return getStatus(t, p.url+"/readyz") == http.StatusOK })
	if got := getStatus(t, p.url+"/"); got != http.StatusMethodNotAllowed {
		t.Errorf("GET /: status %d", got)
	}
}

// The process receives the signal to stop while an event waits for the API server.
// Case KN-12 in test/checks/cases.
func TestShutdownWaitsForRequestsUnderWay(t *testing.T) {
	reading, mayAnswer := make(chan struct{}), make(chan struct{})
	var once sync.Once
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.Contains(r.URL.Path, "statefulsets") {
			once.Do(func() { close(reading) })
			<-mayAnswer
		}
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusNotFound)
		_, _ = io.WriteString(w, `{"kind":"Status","apiVersion":"v1","reason":"NotFound","code":404}`)
	}))
	defer api.Close()
	p := startProcess(t, api.URL)
	eventually(t, "the function is ready", func() bool { return getStatus(t, p.url+"/readyz") == http.StatusOK })
	status := make(chan int, 1)
	go func() { status <- postEvent(t, p.url) }()
	<-reading
	start := time.Now()
	p.stop()
	eventually(t, "the function is no longer ready", func() bool { return getStatus(t, p.url+"/readyz") != http.StatusOK })
	close(mayAnswer)
	if got := <-status; got != http.StatusOK {
		t.Errorf("the request under way: status %d", got)
	}
	if err := <-p.done; err != nil || time.Since(start) > quietPeriod+shutdownTimeout {
		t.Errorf("ended with %v after %s", err, time.Since(start))
	}
}

func TestProcessEndsIfTheAPIServerDoesNotAnswer(t *testing.T) {
	if testing.Short() {
		t.Skipf("takes %s", apiServerTimeout)
	}
	p := startProcess(t, "http://127.0.0.1:1") // nothing listens there
	err := <-p.done
	if err == nil {
		t.Fatal("ended without an error")
	}
	if beforeAddress, _, found := strings.Cut(err.Error(), " http://127.0.0.1:1: "); !found || !golden.Matches(t, "", beforeAddress) || strings.Contains(err.Error(), "\n") {
		t.Errorf("ended with %v", err)
	}
}
