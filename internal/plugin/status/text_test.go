package status

import (
	"testing"

	"github.com/etcdroll/etcdroll/internal/plugin/terminal"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

func TestNewMeasurementsKeepTheWayOut(t *testing.T) {
	const old = "AllReady: 1 of 3 (needed: 3); CaughtUp: unknown (needed: 1000; see the manual)"
	for _, wayOut := range []string{
		"",
		"; if etcd-1 needs the new template, run: kubectl -n db patch x && kubectl -n db delete pod etcd-1",
		"; etcd-1 is broken; to have Kubernetes create it from the current revision, run: kubectl -n db delete pod etcd-1",
	} {
		s := Status{Reason: roll.ReasonGatesFailed, Message: old + wayOut, Gates: []failedGate{{Name: "AllReady", Measured: "2 of 3", Threshold: "3"}}}
		if got, want := s.why(terminal.Style{}), "GatesFailed: AllReady: 2 of 3 (needed: 3)"+wayOut; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
