package observe

import (
	"os"
	"reflect"
	"testing"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/observe/observetest"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// FuzzConfig checks that no text in the ConfigMap causes a panic or a limit that is out of
// bounds.
func FuzzConfig(f *testing.F) {
	shell, err := os.ReadFile("testdata/shell-rollout.yaml")
	if err != nil {
		f.Fatal(err)
	}
	for _, seed := range []string{
		string(shell), "", "tls: {enabled: true, secretName: s}", "gates: {caughtUp: {maxLag: 1e3}}", "a: &a [*a]", "cooldownSeconds: 1e99",
		"clientPort: 0x10", "tls:\n  enabled: !!str true", "? {a: b}\n: c", "\xff\xfe", "{\"stsName\": null}", "steps: {attempts: .inf}", "---\n---\n",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, set := range []*appsv1.StatefulSet{etcdSet(3), setWithTLS()} {
			s, problem := Configure(set, text, noConfigMaps)
			again, problemAgain := Configure(set, text, noConfigMaps)
			if !reflect.DeepEqual(problem, problemAgain) || s.Limits != again.Limits {
				t.Fatalf("the same text gives two results: %v, %v", problem, problemAgain)
			}
			if problem != nil && problem.Message == "" {
				t.Fatal("a problem without a message")
			}
			if s.Port < 1 || s.Port > 65535 || s.Limits.Attempts < 1 || s.Limits.ReadyTimeout <= 0 || s.Limits.Cooldown < 0 {
				t.Fatalf("out of bounds: %+v", s)
			}
		}
	})
}

// FuzzRecord checks that no text in the annotation causes a panic, and that every valid
// record can be written and read again.
func FuzzRecord(f *testing.F) {
	full, err := EncodeRecord(roll.Record{
		UID: "u", Seq: 3, Target: observetest.NewRevision, Started: noon, Step: &roll.Step{Kind: roll.StepReplace, Index: 2, PodUID: "p", Started: noon},
		Attempts: map[int]int{2: 1}, Members: map[int]guard.ID{0: 5}, RecentRevisions: []roll.SeenRevision{{Target: "x", At: noon}}, Stops: []roll.Stop{{Reason: roll.ReasonPaused, From: noon}},
	})
	if err != nil {
		f.Fatal(err)
	}
	for _, seed := range []string{full, "", "{}", "null", "[]", `{"seq":9223372036854775807}`, `{"step":{"index":-1,"kind":"move"}}`, `{"members":{"x":"1"}}`, `{"attempts":{"-5":3}}`, `{"step":{"index":99999999,"kind":"replace"}}`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		r, err := parseRecord(text)
		if err != nil {
			if r.Seq != 0 || r.Step != nil {
				t.Fatal("an unreadable record is not empty")
			}
			return
		}
		if again, err := EncodeRecord(r); err == nil {
			if _, err := parseRecord(again); err != nil {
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

// FuzzOverrides checks that every accepted override is complete and for a gate that may be
// overridden.
func FuzzOverrides(f *testing.F) {
	for _, seed := range []string{
		"gate=ReadyLongEnough,revision=b,until=2026-12-01T00:00:00Z,reason=r", `[{"gate":"ReadyLongEnough","revision":"b","until":"2026-12-01T00:00:00Z","reason":"r"}]`, "[", "=", ",", "reason=", "gate=CaughtUp",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		list, _, problem := toOverrides(text)
		if problem != nil && len(list) > 0 {
			t.Fatal("both a problem and an override")
		}
		for _, o := range list {
			if o.Reason == "" || o.Revision == "" || o.Until.IsZero() || o.Gate == guard.QuorumRemains {
				t.Fatalf("accepted %+v", o)
			}
		}
	})
}
