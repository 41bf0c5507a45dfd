package events

import (
	"bytes"
	"context"
	"encoding/json"
	"encoding/pem"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cloudevents/sdk-go/v2/binding"
	cehttp "github.com/cloudevents/sdk-go/v2/protocol/http"

	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// wantReply is the argument of Send that asks for an event in the response.
const wantReply = true

// send posts one event to a sink that answers with handler.
func send(t *testing.T, c SinkConfig, handler http.HandlerFunc) (Response, error) {
	t.Helper()
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	c.URL = server.URL
	sender, err := NewSender(c)
	if err != nil {
		t.Fatal(err)
	}
	return sender.Send(context.Background(), NewDiverged(etcd, diverged(), noon), wantReply)
}

func TestOnlyStatus202OfAnotherProgramThanTheFunctionIsRelayed(t *testing.T) {
	for _, c := range []struct {
		status  int
		handled string
		want    bool
	}{{http.StatusAccepted, "", true}, {http.StatusAccepted, "true", false}, {http.StatusOK, "", false}, {http.StatusBadGateway, "", false}} {
		response, err := send(t, SinkConfig{}, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Etcdroll-Handled", c.handled)
			w.WriteHeader(c.status)
		})
		if err != nil || response.Relayed != c.want {
			t.Errorf("%+v: %+v, %v", c, response, err)
		}
	}
}

func TestSendIsABinaryModePost(t *testing.T) {
	var got *http.Request
	var body []byte
	response, err := send(t, SinkConfig{}, func(w http.ResponseWriter, r *http.Request) {
		got = r
		body, _ = io.ReadAll(r.Body)
		w.WriteHeader(http.StatusAccepted)
	})
	if err != nil || response.Status != http.StatusAccepted || response.Reply != nil {
		t.Fatalf("%+v, %v", response, err)
	}
	for name, want := range map[string]string{
		"Ce-Type": TypeDiverged, "Ce-Subject": "prod/etcd", "Ce-Partitionkey": "prod/etcd", "Prefer": "reply",
		"Ce-Sequence": FormatSequence(7), "Content-Type": "application/json", "Ce-Specversion": "1.0", "Authorization": "",
	} {
		if got.Header.Get(name) != want {
			t.Errorf("%s: %q, want %q", name, got.Header.Get(name), want)
		}
	}
	var d Diverged
	if err := json.Unmarshal(body, &d); err != nil || d != diverged() || got.Method != http.MethodPost {
		t.Errorf("%s %s: %v", got.Method, body, err)
	}
}

func TestSendReturnsTheReplyEvent(t *testing.T) {
	want := NewContinue(etcd, 8, noon, noon.Add(time.Second), nil)
	response, err := send(t, SinkConfig{}, func(w http.ResponseWriter, r *http.Request) {
		_ = cehttp.WriteResponseWriter(r.Context(), binding.ToMessage(&want), http.StatusOK, w)
	})
	if err != nil || response.Reply == nil {
		t.Fatalf("%+v, %v", response, err)
	}
	got, err := Parse(*response.Reply)
	if err != nil || got.Kind != KindContinue || got.Seq != 8 || !got.NotBefore.Equal(noon.Add(time.Second)) {
		t.Errorf("%+v, %v", got, err)
	}
}

func TestSendReturnsEveryHTTPStatusWithoutAnError(t *testing.T) {
	for _, status := range []int{200, 202, 400, 403, 415, 429, 500, 502, 503} {
		response, err := send(t, SinkConfig{}, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Retry-After", "7")
			w.WriteHeader(status)
			_, _ = io.WriteString(w, "because\r\nof\x00this") // the control characters would break a log line
		})
		if err != nil || response.Status != status || response.RetryAfter != 7*time.Second || response.Text != "because  of this" {
			t.Errorf("%d: %+v, %v", status, response, err)
		}
		if response.Accepted() != (status < 300) {
			t.Errorf("%d: accepted is %t", status, response.Accepted())
		}
	}
}

// The clock of this machine may be wrong. An unusable value counts as no value.
func TestRetryAfterDateIsComparedWithTheDateOfTheResponse(t *testing.T) {
	h := http.Header{}
	h.Set("Date", "Mon, 30 Nov 2026 12:00:00 GMT")
	h.Set("Retry-After", "Mon, 30 Nov 2026 12:00:30 GMT")
	if got := retryAfter(h); got != 30*time.Second {
		t.Errorf("got %s", got)
	}
	for _, odd := range []string{"", "soon", "-5", "Mon, 30 Nov 2020 12:00:30 GMT"} {
		h.Set("Retry-After", odd)
		if got := retryAfter(h); got != 0 {
			t.Errorf("%q: %s", odd, got)
		}
	}
}

// Otherwise another server could receive the token that is sent with the event.
func TestRedirectsAreNotFollowed(t *testing.T) {
	followed := false
	other := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { followed = true }))
	defer other.Close()
	response, err := send(t, SinkConfig{}, func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, other.URL, http.StatusTemporaryRedirect)
	})
	if err != nil || response.Status != http.StatusTemporaryRedirect || followed {
		t.Errorf("%+v, %v, followed %t", response, err, followed)
	}
}

// Go reads HTTP_PROXY once in a process, so the test runs again in a process that has the variable from its start.
// Case ET-42 in test/checks/cases.
func TestNoProxyGetsAnEventOrItsToken(t *testing.T) {
	const sinkVariable = "SINK_BEHIND_PROXY"
	if sink := os.Getenv(sinkVariable); sink != "" {
		sender, err := NewSender(SinkConfig{URL: sink})
		if err != nil {
			t.Fatal(err)
		}
		if response, err := sender.Send(t.Context(), NewDiverged(etcd, diverged(), noon), wantReply); !response.Accepted() {
			t.Fatal(response.Status, err)
		}
		return
	}
	sink := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer sink.Close()
	proxy := httptest.NewServer(http.NotFoundHandler())
	defer proxy.Close()
	again := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	// Go takes no proxy for 127.0.0.1. This address leads to the same server.
	again.Env = []string{"HTTP_PROXY=" + proxy.URL, sinkVariable + "=" + strings.Replace(sink.URL, "127.0.0.1", "0.0.0.0", 1)}
	if out, err := again.CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}

func TestOversizedAndBrokenRepliesAreIgnored(t *testing.T) {
	for name, write := range map[string]func(w http.ResponseWriter){
		"oversized": func(w http.ResponseWriter) { _, _ = w.Write(bytes.Repeat([]byte("x"), maxResponse+1)) },
		"broken": func(w http.ResponseWriter) {
			w.Header().Set("Content-Type", "application/cloudevents+json")
			_, _ = io.WriteString(w, "{")
		},
		"incomplete": func(w http.ResponseWriter) { w.Header().Set("Ce-Specversion", "1.0") },
		"attribute without a name": func(w http.ResponseWriter) {
			w.Header()["Ce-"] = []string{"x"}
			w.Header().Set("Ce-Specversion", "1.0")
		},
	} {
		response, err := send(t, SinkConfig{}, func(w http.ResponseWriter, _ *http.Request) { write(w) })
		if err != nil || response.Reply != nil || !response.Accepted() {
			t.Errorf("%s: %+v, %v", name, response, err)
		}
	}
}

func TestSendStopsAfterTryTimeout(t *testing.T) {
	testOver := make(chan struct{})
	defer close(testOver)
	_, err := send(t, SinkConfig{TryTimeout: 30 * time.Millisecond}, func(_ http.ResponseWriter, r *http.Request) {
		select {
		case <-testOver:
		case <-r.Context().Done():
		}
	})
	if !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v", err)
	}
}

// K_CE_OVERRIDES of Knative adds extension attributes to each event, and may replace some of them.
func TestOverridesAddExtensions(t *testing.T) {
	var got http.Header
	c := SinkConfig{Overrides: `{"extensions":{"team":"storage","partitionkey":"one"}}`}
	if _, err := send(t, c, func(_ http.ResponseWriter, r *http.Request) { got = r.Header }); err != nil {
		t.Fatal(err)
	}
	if got.Get("Ce-Team") != "storage" || got.Get("Ce-Partitionkey") != "one" {
		t.Errorf("%v", got)
	}
}

func TestTokenIsReadForEachPost(t *testing.T) {
	path := filepath.Join(t.TempDir(), "token")
	var got string
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		got = r.Header.Get("Authorization")
	}))
	defer server.Close()
	sender, err := NewSender(SinkConfig{URL: server.URL, TokenPath: path})
	if err != nil {
		t.Fatal(err)
	}
	for _, token := range []string{"", "first\n", "second"} {
		want := ""
		if token != "" {
			want = "Bearer " + strings.TrimSpace(token)
			if err := os.WriteFile(path, []byte(token), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := sender.Send(context.Background(), NewResume(etcd, "x", noon), !wantReply); err != nil || got != want {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
	}
}

func TestExtraCAIsTrusted(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer server.Close()
	server.Config.ErrorLog = log.New(io.Discard, "", 0) // the first handshake is meant to fail
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	for _, c := range []struct {
		ca      string
		trusted bool
	}{{"", false}, {string(ca), true}} {
		sender, err := NewSender(SinkConfig{URL: server.URL, CACerts: c.ca})
		if err != nil {
			t.Fatal(err)
		}
		_, err = sender.Send(context.Background(), NewResume(etcd, "x", noon), !wantReply)
		if (err == nil) != c.trusted {
			t.Errorf("with extra CA %t: %v", c.ca != "", err)
		}
	}
}

// Case KN-14 in test/checks/cases.
func TestBadSinkSettingsAreNamed(t *testing.T) {
	if _, err := NewSender(SinkConfig{}); !errors.Is(err, ErrNoSink) || !strings.Contains(err.Error(), "K_SINK") {
		t.Errorf("no sink: %v", err)
	}
	for name, config := range map[string]SinkConfig{
		"relative":      {URL: "/broker"},
		"no scheme":     {URL: "broker.svc:80"},
		"other scheme":  {URL: "kafka://x"},
		"no URL":        {URL: "http://[x"},
		"password":      {URL: "http://a:b@c"},
		"overrides":     {URL: "http://x", Overrides: "{"},
		"override name": {URL: "http://x", Overrides: `{"extensions":{"a-b":"c"}}`},
		"override seq":  {URL: "http://x", Overrides: `{"extensions":{"sequence":"1"}}`},
		"ca":            {URL: "http://x", CACerts: "nothing"},
	} {
		if _, err := NewSender(config); err == nil || !golden.Matches(t, name, err.Error()) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestSinkFromEnvReadsWhatASinkBindingInjects(t *testing.T) {
	env := map[string]string{"K_SINK": "http://x", "K_CE_OVERRIDES": "{}", "K_CA_CERTS": "pem"}
	got := SinkFromEnv(func(name string) string { return env[name] })
	want := SinkConfig{URL: "http://x", Overrides: "{}", CACerts: "pem", TokenPath: TokenPath}
	if got != want {
		t.Errorf("%+v", got)
	}
}
