package stored

import (
	"slices"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

// JSON needs six bytes for "<".
func TestTheWordsOfAJobCannotMakeTheRecordTooLong(t *testing.T) {
	words := strings.Repeat("<", 600)
	record := rollout.Record{Jobs: rollout.Jobs{
		Current: &rollout.Job{Name: "etcd-before-1", Failure: words}, Rehearsal: &rollout.Rehearsal{Failure: words},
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
