package fn

import (
	"slices"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// closeWindow adds a window that is open for four hours, three days from now. It returns the middle of it.
func (c *jobCluster) closeWindow() time.Time {
	day := c.Now.UTC().Add(72 * time.Hour).Truncate(24 * time.Hour)
	c.ConfigMaps["roll"].Data["config.yaml"] += `windows: [{days: [` + day.Format("Mon") + `], from: "01:00", to: "05:00"}]`
	return day.Add(3 * time.Hour)
}

func TestEtcdIsTriedOnArrivalAndAgainInTheWindow(t *testing.T) {
	c := newJobCluster(t)
	open := c.closeWindow()
	c.runUntil(func() bool { return c.observed().Acceptance().OnlyWaitsFor != "" })
	c.runUntil(nil)
	c.wantStatus(rollout.PhasePending, rollout.ReasonWaitingForWindow, "etcd-2 is next", 0)
	if a := c.observed().Acceptance(); a.Trial != roll.TrialPassed || !slices.Equal(c.story, []string{"rehearsal"}) {
		t.Fatalf("%+v after %q", a, c.story)
	}
	c.Now = open
	c.runUntilJob("restart etcd-2")
	if !slices.Equal(c.story, []string{"rehearsal", "rehearsal", "before", "restart etcd-2"}) || !startsEtcd(c.created[0]) || !startsEtcd(c.created[1]) {
		t.Errorf("both rehearsals must start etcd: %q", c.story)
	}
}

func TestATrialFromTheLastWindowIsRepeated(t *testing.T) {
	c := rehearsingByDefault(t, "")
	c.runUntilJob("restart etcd-2")
	open := c.closeWindow()
	c.runUntil(nil)
	c.Now = open
	c.runUntilJob("restart etcd-1")
	if !startsEtcd(c.created[len(c.created)-1]) {
		t.Errorf("etcd-1 stops for a trial of three days ago: %q", c.story)
	}
}

func TestARefusalBeforeAWindowReachesTheToolsAndThenCostsNoEvent(t *testing.T) {
	byTrial := rehearsingByDefault(t, "")
	byTrial.failing = "rehearsal"
	for reason, c := range map[rollout.Reason]*jobCluster{rollout.ReasonGatesFailed: withMovedData(t), rollout.ReasonRehearsalFailed: byTrial} {
		c.closeWindow()
		c.runUntil(func() bool { return c.observed().Blocked() })
		c.runUntil(nil)
		c.wantStatus(rollout.PhaseBlocked, reason, "", 0)
		c.wantRefusal(c.StatefulSet.Status.UpdateRevision, "")
	}
}
