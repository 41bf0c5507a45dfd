package trigger

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// A broker posts events to the trigger that it could not deliver. If the trigger refused one of them, the broker would send it
// again.
func TestDeadLettersAreLoggedCountedAndNeverRefused(t *testing.T) {
	for name, c := range map[string]struct {
		header map[string]string
		body   string
		label  string   // the type, as the counter shows it
		logged []string // parts of the log line
	}{
		"event of etcdroll": {map[string]string{"Ce-Specversion": "1.0", "Ce-Type": "dev.etcdroll.rollout.resume.v1", "Ce-Id": "7", "Ce-Source": "/x", "Ce-Subject": "nobody\n{}",
			"Ce-Knativeerrorcode": "400", "Ce-Knativeerrordest": "http://fn"}, `{}`, "resume", []string{`"code":"400"`, `"destination":"http://fn"`, `"subject":"nobody`}},
		"event in one JSON document": {map[string]string{"Content-Type": "application/cloudevents+json"},
			`{"specversion":"1.0","type":"dev.etcdroll.rollout.resume.v1","id":"7","source":"/x","knativeerrorcode":400}`, "resume", []string{`"code":"400"`}},
		"another event": {map[string]string{"Ce-Specversion": "1.0", "Ce-Type": "com.example", "Ce-Id": "7", "Ce-Source": "/x"}, ``, "other", []string{"com.example"}},
		"not an event":  {nil, "garbage", "other", nil},
		"too large":     {nil, strings.Repeat("x", maxDeadLetter+1), "other", []string{`"tooLarge":true`}},
	} {
		t.Run(name, func(t *testing.T) {
			var log bytes.Buffer
			m := NewMetrics()
			r := httptest.NewRequest(http.MethodPost, "/dead-letters", strings.NewReader(c.body))
			for k, v := range c.header {
				r.Header[k] = []string{v}
			}
			w := httptest.NewRecorder()
			deadLetters(m, slog.New(slog.NewJSONHandler(&log, nil)))(w, r)
			if w.Code != http.StatusAccepted || w.Body.Len() != 0 {
				t.Errorf("status %d, body %q", w.Code, w.Body)
			}
			if got := metricValue(t, m.Registry, "etcdroll_dead_letters_total", c.label); got != 1 {
				t.Errorf("counter %q is %v, want 1", c.label, got)
			}
			if strings.Count(log.String(), "\n") != 1 || len(log.String()) > 1500 {
				t.Errorf("the log is not one short line: %q", log.String())
			}
			var line struct{ Msg string }
			if err := json.Unmarshal(log.Bytes(), &line); err != nil || !golden.Matches(t, "", line.Msg) {
				t.Errorf("%v: %s", err, log.String())
			}
			for _, want := range c.logged {
				if !strings.Contains(log.String(), want) {
					t.Errorf("%q is not in %q", want, log.String())
				}
			}
		})
	}
}
