package observe

import (
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// An override switches off a safety check. So etcdroll accepts no text with a mistake.
func TestOverridesAreReadStrictly(t *testing.T) {
	until := "2026-12-01T00:00:00Z"
	want := snapshot.Override{Gate: guard.ReadyLongEnough, Revision: "etcd-b", Until: fixture.Noon.Add(12 * time.Hour), Reason: "known, see ticket = 7"}
	for _, text := range []string{
		"gate=ReadyLongEnough,revision=etcd-b,until=" + until + ",reason=known, see ticket = 7",
		`[{"gate":"ReadyLongEnough","revision":"etcd-b","until":"` + until + `","reason":"known, see ticket = 7"}]`,
	} {
		got, _, problem := Overrides(text)
		if problem != nil || len(got) != 1 || got[0] != want {
			t.Errorf("%s: %+v, %+v", text, got, problem)
		}
	}
	for _, text := range []string{
		"gate=ReadyLongEnough,revision=b,until=tomorrow,reason=r",
		"gate=ReadyLongEnough,revision=b,until=" + until,
		"gate=ReadyLongEnough,until=" + until + ",reason=r",
		"gate=Sneaked,revision=b,until=" + until + ",reason=r",
		"gate=QuorumRemains,revision=b,until=" + until + ",reason=r",
		"gate=ReadyLongEnough,gate=DatabaseBelowQuota,revision=b,until=" + until + ",reason=r",
		"force=yes",
		`[{"gate":"ReadyLongEnough","force":true}]`,
		`[{"gate":"ReadyLongEnough"`,
		`[] []`,
		"true",
	} {
		got, _, problem := Overrides(text)
		if problem == nil || len(got) != 0 || problem.Reason != rollout.ReasonConfigInvalid ||
			!golden.Matches(t, text, problem.Message) || !strings.Contains(problem.Message, keys.AnnotationOverride) {
			t.Errorf("%s: %+v, %+v", text, got, problem)
		}
	}
	if got, _, problem := Overrides(" "); got != nil || problem != nil {
		t.Errorf("empty annotation: %v, %v", got, problem)
	}
}

// Most hard gates cannot be overridden. But a rollout may continue in spite of the alarm NOSPACE, if a
// person allows it. The gate itself checks which alarm it is.
func TestTheGateForAlarmsCanBeOverriddenAlthoughItIsHard(t *testing.T) {
	got, _, problem := Overrides("gate=NoAlarms,revision=b,until=2026-12-01T00:00:00Z,reason=r")
	if problem != nil || len(got) != 1 {
		t.Errorf("got %v, %v", got, problem)
	}
}

func TestTheRehearsalCanBeOverridden(t *testing.T) {
	overrides, _, problem := Overrides("gate=Rehearsal,revision=etcd-b,until=2026-01-31T18:00:00Z,reason=tried")
	if problem != nil || len(overrides) != 1 || overrides[0].Gate != rollout.RehearsalGate {
		t.Errorf("%+v, %+v", overrides, problem)
	}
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
		list, _, problem := Overrides(text)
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
