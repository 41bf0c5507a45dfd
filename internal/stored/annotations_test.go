package stored

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/settings"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

func TestTheStatusIsTheSameAfterWritingAndReading(t *testing.T) {
	s := rollout.Status{
		Phase: rollout.PhaseHalted, ConvergedRevision: "a", ConvergedRelease: "v42", HaltedRevision: "b", HaltID: "b-4",
		Reason: rollout.ReasonNotReady, Message: "etcd-2 is not Ready",
	}
	if got := Status(StatusAnnotations(s)); got != s {
		t.Errorf("got %+v", got)
	}
}

// The IDs of etcd are too large for numbers in JSON.
// Case ET-30 in test/checks/cases.
func TestTheRecordIsTheSameAfterWritingAndReading(t *testing.T) {
	r := rollout.Record{
		UID: "u", Seq: 4, Target: "b", Generation: 9, Started: noon, Cluster: 1<<63 + 1, Term: 7,
		Members: map[int]snapshot.ID{0: 1<<64 - 1}, Attempts: map[int]int{2: 1},
		Step: &rollout.Step{Kind: rollout.StepMove, Index: 2, From: 1, To: 2, Started: noon},
	}
	text, err := EncodeRecord(r)
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(text, `"ffffffffffffffff"`) {
		t.Errorf("ids are not hex text: %s", text)
	}
	got, err := parseRecord(text)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(r, got); diff != "" {
		t.Error(diff)
	}
}

// This record is too long for its annotation. Stops and overrides are only for people, so they are
// left out first. Decisions need the recent revisions, because etcdroll halts a rollout if the
// template changes too often.
func TestAShortenedRecordKeepsWhatDecisionsNeed(t *testing.T) {
	r := rollout.Record{UID: "u", Seq: 12, Target: "b", Term: 3, Attempts: map[int]int{1: 2}}
	for range 60 {
		r.Stops = append(r.Stops, rollout.Stop{Phase: rollout.PhaseBlocked, Message: strings.Repeat("because ", 200)})
		r.Overrides = append(r.Overrides, "DatabaseBelowQuota: "+strings.Repeat("because ", 20))
	}
	for range 400 {
		r.RecentRevisions = append(r.RecentRevisions, rollout.SeenRevision{Target: "etcd-" + strings.Repeat("x", 10), At: noon})
	}
	text, err := EncodeRecord(r)
	if err != nil || len(text) > maxRecord {
		t.Fatalf("%d bytes, %v", len(text), err)
	}
	got, err := parseRecord(text)
	if err != nil || got.Seq != 12 || got.Term != 3 || got.Attempts[1] != 2 || len(got.RecentRevisions) <= settings.MaxRevisionsPerHour {
		t.Errorf("the record has lost data that decisions need: %+v, %v", got, err)
	}
}

// tenRollouts returns a long history, to test whether it fits into its annotation: ten rollouts of
// seven members, each halted once.
func tenRollouts(message string) []rollout.Summary {
	pods, attempts := map[int]rollout.PodRecord{}, map[int]int{}
	for i := range 7 {
		pods[i], attempts[i] = rollout.PodRecord{Began: noon, Ready: noon, Finished: noon}, 1
	}
	return slices.Repeat([]rollout.Summary{{
		Target: "etcd-5f5bf5f4db", Started: noon, Ended: noon, Steps: 20, Pods: pods, Attempts: attempts,
		Stops: []rollout.Stop{{Phase: rollout.PhaseHalted, Reason: rollout.ReasonNotReady, Message: message, From: noon, Until: noon}},
	}}, 10)
}

// The history must stay small. Old rollouts lose the times of their pods first.
func TestTheHistoryKeepsTheReasonsOfTenRollouts(t *testing.T) {
	older := rollout.Summary{Target: "older"}
	text := EncodeHistory(append([]rollout.Summary{older}, tenRollouts("etcd-2 is not Ready 5m0s after its replacement began: exit code 2")...))
	history, err := parseHistory(text)
	if err != nil || len(history) != 10 || len(text) > maxRecord {
		t.Fatalf("%d rollouts in %d bytes, %v", len(history), len(text), err)
	}
	for _, r := range history {
		if r.Target == older.Target || len(r.Stops) != 1 || r.Steps != 20 {
			t.Errorf("got %+v", r)
		}
	}
	if len(history[0].Pods) > 0 || len(history[9].Pods) != 7 {
		t.Errorf("times of %d pods of the oldest rollout, and of %d pods of the last one", len(history[0].Pods), len(history[9].Pods))
	}
}

// The history is written together with the next step. If it is too long, details are left
// out, or else everything.
func TestAnOversizedHistoryNeverPreventsAWrite(t *testing.T) {
	if text := EncodeHistory(tenRollouts(strings.Repeat("x", maxRecord))); len(text) > maxRecord || !strings.Contains(text, "etcd-5f5bf5f4db") {
		t.Errorf("long messages give %d bytes", len(text))
	}
	if text := EncodeHistory([]rollout.Summary{{Target: strings.Repeat("x", maxRecord)}}); text != "" {
		t.Errorf("a long name gives %d bytes", len(text))
	}
}

// A user names a release in an annotation, and waits until it is rolled out with
// kubectl wait --for=jsonpath=...=NAME. The name must not contain another "=".
func TestTheNameOfAReleaseMustWorkWithKubectlWait(t *testing.T) {
	for name, valid := range map[string]bool{"": true, "4f2a": true, "v1.2+x": true, "a=b": false, "a\nb": false, strings.Repeat("x", 300): false} {
		if got := ReleaseProblem(name); (got == nil) != valid {
			t.Errorf("%q: %+v", name, got)
		}
	}
}

func TestTheMessageOfAHaltCannotMakeTheRecordTooLong(t *testing.T) {
	recovery := &rollout.Recovery{HaltMessage: strings.Repeat("<", messageLength), CauseGone: true}
	text, err := EncodeRecord(rollout.Record{Recovery: recovery})
	if r, _ := parseRecord(text); err != nil || !r.Recovery.CauseGone || len(recovery.HaltMessage) != messageLength {
		t.Errorf("error %v, record %.100s", err, text)
	}
}
