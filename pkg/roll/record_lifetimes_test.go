package roll

import (
	"reflect"
	"slices"
	"testing"
)

// storedFields has each field of the record by its name. Those of Jobs count one by one.
func storedFields(r *Record) map[string]reflect.Value {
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
	var r Record
	declared := map[any]int{}
	for _, l := range r.lifetimes() {
		for _, pointer := range l.Fields {
			declared[pointer]++
		}
	}
	for name, field := range storedFields(&r) {
		if n := declared[field.Addr().Interface()]; n != 1 {
			t.Errorf("record_lifetimes.go names %s %d times", name, n)
		}
	}
}

func TestEachFieldThatIsDangerousToLoseIsAtStake(t *testing.T) {
	examples := []Record{
		{UID: "set", Target: newRev, Base: oldRev, BlockedBy: []string{"ChangeSafe"}, Findings: []string{"DataMoves"}},
		{Target: newRev, Done: true, Mismatch: Mismatch{Confirmed: true}},
		{Target: newRev, Jobs: Jobs{Current: &Job{Name: "backup"}, Owed: []int{2}}},
		{Target: newRev, Done: true, Doubt: &Doubt{ID: "doubt-1"}},
		{Jobs: Jobs{Refused: true}},
		{Jobs: Jobs{Rehearsal: &Rehearsal{Failure: "it crashes"}}},
	}
	halted := Status{Phase: PhaseHalted, Reason: ReasonHookFailed, HaltID: "halt", HaltedRevision: newRev}
	var r Record
	for name, field := range storedFields(&r) {
		isDeclared := slices.ContainsFunc(r.lifetimes(), func(l lifetime) bool {
			return l.Traits&atStake != 0 && slices.Contains(l.Fields, field.Addr().Interface())
		})
		isMissed := slices.ContainsFunc(examples, func(example Record) bool {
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
	record := func() Record {
		return Record{Step: &Step{Index: 2}, Attempts: map[int]int{2: 1}, Stops: []Stop{{Phase: PhaseBlocked}}}
	}
	original := record()
	clone := original.clone()
	clone.Step.Index, clone.Attempts[2], clone.Stops[0].Until, clone.Pods[1] = 1, 2, noon, PodRecord{Began: noon}
	if !reflect.DeepEqual(original, record()) {
		t.Errorf("%+v", original)
	}
}
