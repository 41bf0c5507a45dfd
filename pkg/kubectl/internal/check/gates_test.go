package check

import (
	"os/exec"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

func TestThePrintedOverrideNeedsAReason(t *testing.T) {
	const printsValue = `kubectl() { for last; do :; done; printf %s "${last#*=}"; }; `
	o := roll.Observed{Snapshot: snapshot.Snapshot{Now: time.Now(), Set: snapshot.Set{Namespace: "db", Name: "etcd", UpdateRevision: "etcd-2"}}}
	inForce := snapshot.Override{Gate: guard.NoAlarms, Revision: "etcd-2", Until: o.Now.Add(time.Hour), Reason: "known"}
	for _, o.Overrides = range [][]snapshot.Override{nil, {inForce}} {
		_, command := overrideCommands(o, guard.Finding{Gate: guard.ChangeSafe, Key: "DataMoves"})
		t.Setenv("REASON", "")
		if exec.CommandContext(t.Context(), "sh", "-c", printsValue+command).Run() == nil {
			t.Errorf("runs without a reason: %s", command)
		}
		t.Setenv("REASON", "it's $(fine)")
		value, _ := exec.CommandContext(t.Context(), "sh", "-c", printsValue+command).Output()
		if list, _, _ := observe.Overrides(string(value)); len(list) != len(o.Overrides)+1 || list[len(list)-1].Reason != "it's $(fine)" {
			t.Errorf("%s writes %s", command, value)
		}
	}
}
