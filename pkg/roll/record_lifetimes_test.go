package roll

import (
	"reflect"
	"slices"
	"testing"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

// storedFields has each field of the record by its name. Those of Jobs count one by one.
func storedFields(r *rollout.Record) map[string]reflect.Value {
	fields := map[string]reflect.Value{}
	for prefix, holder := range map[string]any{"": r, "Jobs.": &r.Jobs} {
		value := reflect.ValueOf(holder).Elem()
		for i := range value.NumField() {
			fields[prefix+value.Type().Field(i).Name] = value.Field(i)
		}
	}
	delete(fields, "Jobs")
	return fields
}

func TestEachStoredFieldDeclaresItsLifetimeOnce(t *testing.T) {
	var r rollout.Record
	declared := map[any]int{}
	for _, l := range r.Lifetimes() {
		for _, pointer := range l.Fields {
			declared[pointer]++
		}
	}
	for name, field := range storedFields(&r) {
		if n := declared[field.Addr().Interface()]; n != 1 {
			t.Errorf("rollout/lifetimes.go names %s %d times", name, n)
		}
	}
}

func TestEachFieldThatIsDangerousToLoseIsAtStake(t *testing.T) {
	examples := []rollout.Record{
		{UID: "set", Target: newRev, Base: oldRev, BlockedBy: []string{"ChangeSafe"}, Findings: []string{"DataMoves"}},
		{Target: newRev, Done: true, Mismatch: rollout.Mismatch{Confirmed: true}},
		{Target: newRev, Jobs: rollout.Jobs{Current: &rollout.Job{Name: "backup"}, Owed: []int{2}}},
		{Target: newRev, Done: true, Doubt: &rollout.Doubt{ID: "doubt-1"}},
		{Jobs: rollout.Jobs{Refused: true}},
		{Jobs: rollout.Jobs{Rehearsal: &rollout.Rehearsal{Failure: "it crashes"}}},
	}
	halted := rollout.Status{Phase: rollout.PhaseHalted, Reason: rollout.ReasonHookFailed, HaltID: "halt", HaltedRevision: newRev}
	var r rollout.Record
	for name, field := range storedFields(&r) {
		isDeclared := slices.ContainsFunc(r.Lifetimes(), func(l rollout.Lifetime) bool {
			return l.Traits&rollout.AtStake != 0 && slices.Contains(l.Fields, field.Addr().Interface())
		})
		isMissed := slices.ContainsFunc(examples, func(example rollout.Record) bool {
			o := Observed{Record: example, Status: halted}
			before := o.AtStake()
			storedFields(&o.Record)[name].SetZero()
			return o.AtStake() != before
		})
		if isDeclared != isMissed {
			t.Errorf("%s is declared to be at stake: %t; AtStake tells of it: %t", name, isDeclared, isMissed)
		}
	}
}

func TestEditingACloneLeavesTheRecordAlone(t *testing.T) {
	record := func() rollout.Record {
		return rollout.Record{Step: &rollout.Step{Index: 2}, Attempts: map[int]int{2: 1}, Stops: []rollout.Stop{{Phase: rollout.PhaseBlocked}}}
	}
	original := record()
	clone := original.Clone()
	clone.Step.Index, clone.Attempts[2], clone.Stops[0].Until, clone.Pods[1] = 1, 2, noon, rollout.PodRecord{Began: noon}
	if !reflect.DeepEqual(original, record()) {
		t.Errorf("%+v", original)
	}
}
