package fn

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/cloudevents/sdk-go/v2/binding"
	"github.com/cloudevents/sdk-go/v2/event"
	cehttp "github.com/cloudevents/sdk-go/v2/protocol/http"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

const (
	resumeType = "dev.etcdroll.rollout.resume.v1"
	resumeData = `{"haltId":"halt-7"}`
)

// postToHalted lets send post to a function whose rollout is halted, and says whether the halt has ended.
func postToHalted(send func(url string)) (haltEnded bool) {
	cluster := haltedCluster(newFakeCluster(3).withNewTemplate())
	function := httptest.NewServer(newHandler(cluster))
	defer function.Close()
	send(function.URL)
	function.Close() // waits for the handler
	return cluster.StatefulSet.Annotations[keys.AnnotationHaltID] == ""
}

// post sends a request as the resumer. complete adds the headers and the body.
func post(t *testing.T, complete func(*http.Request)) (status int, answer string, haltEnded bool) {
	t.Helper()
	haltEnded = postToHalted(func(url string) {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, url, nil)
		if err != nil {
			t.Fatal(err)
		}
		withToken(resumerToken)(request)
		complete(request)
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = response.Body.Close() }()
		text, _ := io.ReadAll(response.Body)
		status, answer = response.StatusCode, strings.TrimSpace(string(text))
	})
	return status, answer, haltEnded
}

// byHand writes a request as curl does. A header replaces an earlier one, and one without a value removes it.
func byHand(body string, headers ...string) func(*http.Request) {
	return func(r *http.Request) {
		r.Body = io.NopCloser(strings.NewReader(body))
		for _, header := range headers {
			name, value, _ := strings.Cut(header, ":")
			if r.Header.Del(name); value != "" {
				r.Header.Set(name, value)
			}
		}
	}
}

func binaryResume(data string, headers ...string) func(*http.Request) {
	usual := []string{"Content-Type: application/json", "Ce-Specversion: 1.0", "Ce-Type: " + resumeType, "Ce-Id: 1", "Ce-Source: me", "Ce-Subject: db/etcd"}
	return byHand(data, append(usual, headers...)...)
}

func structuredResume(members string, headers ...string) func(*http.Request) {
	body := `{"specversion":"1.0","id":"1","source":"me","type":"` + resumeType + `","subject":"db/etcd",` + members + `}`
	return byHand(body, append([]string{"Content-Type: application/cloudevents+json"}, headers...)...)
}

func TestTheGoSDKResumesInBothModes(t *testing.T) {
	for mode, force := range map[string]func(context.Context) context.Context{"binary": binding.WithForceBinary, "structured": binding.WithForceStructured} {
		for _, contentType := range []string{"", "application/json", "text/json"} {
			e := event.New()
			e.SetID("1")
			e.SetSource("/chat/bot")
			e.SetType(resumeType)
			e.SetSubject("db/etcd")
			if err := e.SetData(contentType, map[string]string{"haltId": "halt-7"}); err != nil {
				t.Fatal(err)
			}
			_, answer, haltEnded := post(t, func(r *http.Request) {
				if err := cehttp.WriteRequest(force(t.Context()), binding.ToMessage(&e), r); err != nil {
					t.Fatal(err)
				}
			})
			if !haltEnded {
				t.Errorf("%s, %q: %s", mode, contentType, answer)
			}
		}
	}
}

func TestTheJavaScriptSDKResumesInBothModes(t *testing.T) {
	if os.Getenv("ETCDROLL_JAVASCRIPT_SDK") == "" {
		t.Skip("make test-npm installs the SDK, and runs this test")
	}
	const script = `
const { CloudEvent, emitterFor, httpTransport, Mode } = require("cloudevents");
const [url, mode, type, token] = process.argv.slice(1);
const event = new CloudEvent({ type, source: "/chat/bot", subject: "db/etcd", data: { haltId: "halt-7" } });
emitterFor(httpTransport(url), { mode: Mode[mode] })(event, { headers: { Authorization: "Bearer " + token } })
  .then((response) => console.log(response.body));`
	for _, mode := range []string{"BINARY", "STRUCTURED"} {
		for _, sent := range []string{resumeType, "dev.etcdroll.rollout.resume"} {
			var answer []byte
			var err error
			haltEnded := postToHalted(func(url string) {
				node := exec.CommandContext(t.Context(), "node", "-e", script, url, mode, sent, resumerToken)
				node.Dir = "testdata/sdk"
				answer, err = node.CombinedOutput()
			})
			// The SDK's transport returns no status, so the text must tell a slip from a success.
			isSlip := sent != resumeType
			if namesTheType := strings.Contains(string(answer), resumeType); err != nil || haltEnded == isSlip || namesTheType != isSlip {
				t.Errorf("%s, %s: %v, the halt has ended: %t, %s", mode, sent, err, haltEnded, answer)
			}
		}
	}
}

func TestEachValidFormOfAResumeEndsTheHalt(t *testing.T) {
	for name, form := range map[string]func(*http.Request){
		"binary without a content type": binaryResume(resumeData, "Content-Type:"),
		"binary with a JSON suffix":     binaryResume(resumeData, "Content-Type: application/vnd.bot+json"),
		"a percent-encoded subject":     binaryResume(resumeData, "Ce-Subject: db%2fetcd", "Ce-Time: 2026-12-01T12%3A00%3A00Z"),
		"a quoted subject":              binaryResume(resumeData, `Ce-Subject: "db/etcd"`),
		"a plain percent sign":          binaryResume(resumeData, "Ce-Id: 100%"),
		"structured without a type":     structuredResume(`"data":` + resumeData),
		"structured with a charset":     structuredResume(`"datacontenttype":"Application/JSON; charset=utf-8","data":` + resumeData),
		"structured with a JSON suffix": structuredResume(`"datacontenttype":"application/vnd.bot+json","data":` + resumeData),
		"attributes that are null":      structuredResume(`"datacontenttype":null,"time":null,"dataschema":null,"data":` + resumeData + `,"data_base64":null`),
		"data in base64":                structuredResume(`"time":null,"data_base64":"eyJoYWx0SWQiOiJoYWx0LTcifQ=="`),
	} {
		if status, answer, haltEnded := post(t, form); status != http.StatusAccepted || !haltEnded {
			t.Errorf("%s: status %d, %s", name, status, answer)
		}
	}
}

func TestASlipKeepsTheHaltAndIsToldWhatToChange(t *testing.T) {
	ofType := func(name string) func(*http.Request) { return binaryResume(resumeData, "Ce-Type: "+name) }
	for name, c := range map[string]struct {
		slip   func(*http.Request)
		status int
	}{
		"a type without its version":   {ofType("dev.etcdroll.rollout.resume"), 400},
		"a type in the past tense":     {ofType("dev.etcdroll.statefulset.Resumed.v1"), 400},
		"a report without its version": {ofType("dev.etcdroll.rollout.halted"), 400},
		"a type like no other":         {ofType("dev.etcdroll.go"), 400},
		"the content type of curl":     {binaryResume(resumeData, "Content-Type: application/x-www-form-urlencoded"), 400},
		"quotes eaten by the shell":    {binaryResume("{haltId:halt-7}"), 400},
		"base64 that is a number":      {structuredResume(`"data_base64":1`), 400},
		"a whole event as plain JSON":  {structuredResume(`"data":`+resumeData, "Content-Type: application/json"), 415},
		"no specversion":               {binaryResume(resumeData, "Ce-Specversion:"), 415},
		"only the data":                {byHand(resumeData, "Content-Type: application/json"), 415},
		"a batch":                      {byHand("[]", "Content-Type: application/cloudevents-batch+json"), 415},
		"another format":               {byHand("x", "Content-Type: application/cloudevents+avro"), 415},
	} {
		if status, answer, haltEnded := post(t, c.slip); status != c.status || haltEnded || !golden.Matches(t, name, answer) {
			t.Errorf("%s: status %d, the halt has ended: %t, %s", name, status, haltEnded, answer)
		}
	}
}

func TestAnUnknownTypeThatIsNoSlipIsIgnoredInSilence(t *testing.T) {
	for _, headers := range [][]string{
		{"Ce-Type: dev.etcdroll.rollout.resume.v2", "Prefer: reply"},
		{"Ce-Type: dev.etcdroll.rollout.stepped.v1"},
		{"Ce-Type: dev.etcdroll.rollout.blocked.v1"},
		{"Ce-Type: dev.etcdroll.rollout.halted.v1"},
		{"Ce-Type: dev.etcdroll.rollout.converged.v1"},
		{"Ce-Type: dev.etcdrollers.rollout.resume"},
	} {
		if status, answer, haltEnded := post(t, binaryResume(resumeData, headers...)); status != http.StatusOK || answer != "" || haltEnded {
			t.Errorf("%q: status %d, the halt has ended: %t, %s", headers, status, haltEnded, answer)
		}
	}
}
