package stored

import (
	"slices"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/pkg/roll"
)

// JSON needs six bytes for "<".
func TestTheWordsOfAJobCannotMakeTheRecordTooLong(t *testing.T) {
	words := strings.Repeat("<", 600)
	record := roll.Record{Jobs: roll.Jobs{
		Current: &roll.Job{Name: "etcd-before-1", Failure: words}, Rehearsal: &roll.Rehearsal{Failure: words},
		NotChecked: slices.Repeat([]string{words[:200]}, 9),
	}}
	text, err := EncodeRecord(record)
	if err != nil {
		t.Fatal(err)
	}
	read, err := parseRecord(text)
	if jobs := read.Jobs; err != nil || jobs.Current.Name != "etcd-before-1" || jobs.Current.Failure == "" || jobs.Rehearsal.Failure == "" {
		t.Errorf("%s: %v", text, err)
	}
	if record.Jobs.Current.Failure != words {
		t.Error("the record of the caller was changed")
	}
}

func TestTheRehearsalCanBeOverridden(t *testing.T) {
	overrides, _, problem := Overrides("gate=Rehearsal,revision=etcd-b,until=2026-01-31T18:00:00Z,reason=tried")
	if problem != nil || len(overrides) != 1 || overrides[0].Gate != roll.RehearsalGate {
		t.Errorf("%+v, %+v", overrides, problem)
	}
}
