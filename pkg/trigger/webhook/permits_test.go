package webhook

import (
	"errors"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/test/lib/reviews"
)

// Case SS-52 in test/checks/cases.
func TestOfTwoTriggersThatNoteAtOnceOneWinsEachStatefulSet(t *testing.T) {
	for _, write := range []string{"create", "update"} {
		for other, want := range map[string]error{"db/etcd": ErrPermitted, "db/other": nil} {
			lease := &reviews.Lease{}
			permits := &Permits{Client: lease}
			if write == "update" {
				if err := permits.Note(t.Context(), "db/earlier", "earlier-0"); err != nil {
					t.Fatal(err)
				}
			}
			lease.Before = func(verb string) error {
				if verb != write {
					return nil
				}
				lease.Before = nil
				return permits.Note(t.Context(), other, "etcd-2")
			}
			if err := permits.Note(t.Context(), "db/etcd", "etcd-1"); !errors.Is(err, want) {
				t.Errorf("beside a note about %s in the %s: %v", other, write, err)
			}
			if err := permits.Check(t.Context(), other, "etcd-0"); !errors.Is(err, ErrPermitted) {
				t.Errorf("the note about %s is lost: %v", other, err)
			}
		}
	}
}

func TestAPermitHoldsOtherPodsForFifteenSeconds(t *testing.T) {
	simulated(t, func(t *testing.T) {
		permits := &Permits{Client: &reviews.Lease{}}
		if err := permits.Note(t.Context(), "db/etcd", "etcd-1"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(14 * time.Second)
		if permits.Check(t.Context(), "db/etcd", "etcd-1") != nil || permits.Check(t.Context(), "db/etcd", "etcd-2") == nil {
			t.Error("want only etcd-1 to pass")
		}
		time.Sleep(time.Second)
		if err := permits.Check(t.Context(), "db/etcd", "etcd-2"); err != nil {
			t.Error(err)
		}
	})
}
