package observe

import (
	"slices"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/internal/oldnames"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/settings"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

func TestAnOldKeyDoesWhatItsNewNameDoes(t *testing.T) {
	for _, name := range oldnames.All {
		if name.Kind != oldnames.Setting {
			continue
		}
		value := "1"
		if strings.HasSuffix(name.Old, ".note") {
			value = "0.5" // not above the key stop
		}
		old, current := snapshot.Setting{Key: name.Old, Value: value}.YAML(), ""
		if name.New != "" {
			current = snapshot.Setting{Key: name.New, Value: value}.YAML()
		}
		want, _ := settings.Configure(etcdSet(3), current, nil)
		got, problem := settings.Configure(etcdSet(3), old, nil)
		if problem != nil || got.Limits != want.Limits || (got.Limits == snapshot.DefaultLimits()) != (name.New == "") || !slices.Equal(got.Notes, []string{name.Note()}) {
			t.Errorf("%s: %v, %+v, notes %q", old, problem, got.Limits, got.Notes)
		}
	}
}

func TestOldKeysAreCheckedLikeNewOnes(t *testing.T) {
	for text, valid := range map[string]bool{
		"gates: {headroom: , termStable: {}, templateLint: {minGraceSeconds: }}": true,
		"steps: {armWindowSeconds: 5, replaceWindowSeconds: 6}":                  false,
		"steps: {armWindowSeconds: 0}":                                           false,
		"gates: {headroom: {other: 1}}":                                          false,
	} {
		if _, problem := settings.Configure(etcdSet(3), text, nil); (problem == nil) != valid {
			t.Errorf("%s: %v", text, problem)
		}
	}
}

func TestAnOverrideMayUseTheOldNameOfAGate(t *testing.T) {
	list, notes, problem := Overrides("gate=Headroom,revision=b,until=2026-12-01T00:00:00Z,reason=r")
	if problem != nil || len(list) != 1 || list[0].Gate != guard.DatabaseBelowQuota || len(notes) != 1 {
		t.Errorf("%+v, %q, %v", list, notes, problem)
	}
}

func TestEachOldNameHasANewOneThatExists(t *testing.T) {
	for _, name := range oldnames.All {
		isGate := slices.ContainsFunc(guard.Gates(), func(g guard.GateInfo) bool { return string(g.Gate) == name.New })
		if name.Kind == oldnames.Gate && !isGate || name.Kind == oldnames.Reason && roll.Explain(rollout.Reason(name.New)).Meaning == "" {
			t.Errorf("%s does not exist", name.New)
		}
	}
}

func TestAnOverrideWithAnOldKeyGetsTodaysKeys(t *testing.T) {
	for written, want := range map[string][2]string{
		"NameChanges":                   {"NameChanges", "ValueUnknown/NameChanges"},
		"FlagsInvalid/snapshot-count 5": {"FlagsInvalid/snapshot-count", ""},
		"DataMoves":                     {"DataMoves", ""},
	} {
		list, _, problem := Overrides("gate=ChangeSafe,finding=" + written + ",revision=b,until=2026-12-01T00:00:00Z,reason=r")
		if problem != nil || len(list) != 1 || [2]string{list[0].Finding, list[0].Doubt} != want {
			t.Errorf("%s: %+v, %v", written, list, problem)
		}
	}
}
