package observe

import (
	"testing"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// FuzzRecord checks that no text in the annotation causes a panic, and that every valid
// record can be written and read again.
func FuzzRecord(f *testing.F) {
	full, err := stored.EncodeRecord(rollout.Record{
		UID: "u", Seq: 3, Target: fixture.NewRevision, Started: noon, Step: &rollout.Step{Kind: rollout.StepReplace, Index: 2, PodUID: "p", Started: noon},
		Attempts: map[int]int{2: 1}, Members: map[int]snapshot.ID{0: 5}, RecentRevisions: []rollout.SeenRevision{{Target: "x", At: noon}}, Stops: []rollout.Stop{{Reason: rollout.ReasonPaused, From: noon}},
	})
	if err != nil {
		f.Fatal(err)
	}
	for _, seed := range []string{full, "", "{}", "null", "[]", `{"seq":9223372036854775807}`, `{"step":{"index":-1,"kind":"move"}}`, `{"members":{"x":"1"}}`, `{"attempts":{"-5":3}}`, `{"step":{"index":99999999,"kind":"replace"}}`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		r, err := readRecord(text)
		if err != nil {
			if r.Seq != 0 || r.Step != nil {
				t.Fatal("an unreadable record is not empty")
			}
			return
		}
		if again, err := stored.EncodeRecord(r); err == nil {
			if _, err := readRecord(again); err != nil {
				t.Fatalf("%q cannot be read again: %v", again, err)
			}
		}
		// Whatever the record says, etcdroll must interrupt no member if all pods are up to date.
		cluster := newFakeCluster(3)
		cluster.StatefulSet.Annotations["etcdroll.dev/rollout"] = text
		_, d, err := newObserver(cluster).Decide(t.Context(), target, roll.Intent{})
		if err != nil || d.Disruption() > 0 {
			t.Fatalf("%s %s, %v", d.Outcome, d.Reason, err)
		}
	})
}
