package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

var start = time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)

func ms(n int) time.Duration { return time.Duration(n) * time.Millisecond }

func at(n int) time.Time { return start.Add(ms(n)) }

func TestStepsAreReconciliationsThatWrote(t *testing.T) {
	reconciliations := []reconciliation{{at(0), ms(10)}, {at(100), ms(30)}, {at(200), ms(5)}}
	lines := []loggedReconciliation{
		{At: at(9), Result: "nothing", DurationMs: 8},
		{At: at(129), Result: "written", Step: "replace", DurationMs: 28},
		{At: at(204), Result: "written", Step: "lock", DurationMs: 3},
		{At: at(300), Result: "written", Step: "move", DurationMs: 3}, // of a reconciliation that is not answered yet
	}
	steps, err := matchSteps(reconciliations, lines)
	if err != nil || len(steps) != 2 || steps[0] != (step{"replace", at(100), ms(30), ms(28)}) || steps[1] != (step{"lock", at(200), ms(5), ms(3)}) {
		t.Errorf("%+v, %v", steps, err)
	}
}

func TestLogLinesOfOtherReconciliationsAreRefused(t *testing.T) {
	reconciliations := []reconciliation{{at(0), ms(10)}, {at(100), ms(10)}}
	for name, lines := range map[string][]loggedReconciliation{
		"one too few": {{At: at(9), DurationMs: 8}},
		"too early":   {{At: at(9), DurationMs: 8}, {At: at(60), DurationMs: 9}},
		"too late":    {{At: at(9), DurationMs: 8}, {At: at(160), DurationMs: 9}},
	} {
		if steps, err := matchSteps(reconciliations, lines); err == nil {
			t.Errorf("%s: %+v", name, steps)
		}
	}
}

func TestTheMedianOfAllStepsIsReported(t *testing.T) {
	steps := []step{{"replace", at(0), ms(20), ms(19)}, {"move", at(0), ms(90), ms(89)}, {"lock", at(0), ms(10), ms(9)}, {"replace", at(0), ms(30), ms(29)}}
	list := stepFigures(steps, 2)
	if list[0].target != "" || list[0].measured != "20.0 ms" || list[1].measured != "90.0 ms" || list[2].measured != "4 in 2" || list[3].measured != "19 ms" {
		t.Errorf("%+v", list[:4])
	}
	want := []string{"step `move`, 1 of them", "step `replace`, 2 of them", "step `lock`, 1 of them"}
	for i, f := range list[4:] {
		if !strings.HasPrefix(f.what, want[i]) {
			t.Errorf("%q, want %q", f.what, want[i])
		}
	}
	if list[5].measured != "20.0 ms, 30.0 ms" {
		t.Errorf("%+v", list[5])
	}
}

func TestAnIncompleteLastLineOfTheLogIsIgnored(t *testing.T) {
	log := filepath.Join(t.TempDir(), "log")
	text := `{"time":"2026-11-30T12:00:00.009Z","level":"INFO","msg":"reconciliation","set":"a/b","durationMs":8,"step":"lock","result":"written"}
{"time":"2026-11-30T12:00:00.010Z","level":"INFO","msg":"listening"}
{"time":"2026-11-30T12:00:00.011Z","level":"INFO","msg":"reconciliation","set`
	if err := os.WriteFile(log, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	lines, err := readLoggedReconciliations(log)
	if err != nil || len(lines) != 1 || lines[0] != (loggedReconciliation{At: at(9), Step: "lock", Result: "written", DurationMs: 8}) {
		t.Errorf("%+v, %v", lines, err)
	}
}

func TestTheTimingProxyMeasuresTheWholeAnswer(t *testing.T) {
	sink := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		w.Header().Set("Ce-Type", r.Header.Get("Ce-Type")+r.URL.Path)
		w.WriteHeader(http.StatusAccepted)
		_ = http.NewResponseController(w).Flush()
		time.Sleep(20 * time.Millisecond)
		_, _ = w.Write(body)
	}))
	defer sink.Close()
	s, err := startTimingProxy(sink.URL)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	r, err := http.NewRequest(http.MethodPost, s.URL+"/path", strings.NewReader("hint"))
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Ce-Type", "asked")
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	body, _ := io.ReadAll(answer.Body)
	_ = answer.Body.Close()
	if answer.StatusCode != http.StatusAccepted || answer.Header.Get("Ce-Type") != "asked/path" || string(body) != "hint" {
		t.Errorf("%d %v %q", answer.StatusCode, answer.Header, body)
	}
	reconciliations, err := s.Reconciliations()
	if err != nil || len(reconciliations) != 1 || reconciliations[0].took < 20*time.Millisecond {
		t.Errorf("%+v, %v", reconciliations, err)
	}
	sink.Close()
	if answer, err := http.Post(s.URL, "text/plain", nil); err == nil {
		_ = answer.Body.Close()
	}
	if _, err := s.Reconciliations(); err == nil {
		t.Error("no error for an event without an answer")
	}
}
