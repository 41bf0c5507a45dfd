package situation

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

func TestAHeldTemplateForOtherNodesSaysWhatADrainWouldDo(t *testing.T) {
	for _, c := range []struct {
		next snapshot.Parts
		move *rollout.HeldMove
		want string
	}{
		{snapshot.Parts{Nodes: "green", Rest: "new image"}, nil, "an evicted member could stay down"},
		{snapshot.Parts{Nodes: "blue", Rest: "new image"}, nil, ""},
		{snapshot.Parts{Nodes: "green"}, nil, ""},
		{snapshot.Parts{Nodes: "green"}, &rollout.HeldMove{Index: 1}, "etcd-1 has no node, so it gets the held template"},
		{snapshot.Parts{Nodes: "green"}, &rollout.HeldMove{Index: 1, Why: "its rehearsal fails"}, "cannot get the held template yet: its rehearsal fails"},
	} {
		o := roll.Observed{Paused: true}
		o.Set, o.Pods = snapshot.Set{Name: "etcd", UpdateRevision: "next"}, []snapshot.Pod{{Exists: true, Revision: "old"}}
		o.Record = rollout.Record{Target: "next", HeldMove: c.move, Parts: map[string]snapshot.Parts{"old": {Nodes: "blue"}, "next": c.next}}
		var s Situation
		s.addHoldRemarks(o)
		if got := fmt.Sprint(s.Warnings, s.Notes); !strings.Contains(got, c.want) || (c.want == "") != (got == "[] []") {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

func TestAnEvictionIsNoPlannedRestartOnceItsPodIsOverdue(t *testing.T) {
	for missingFor, planned := range map[time.Duration]bool{time.Second: true, 30 * time.Second: false} {
		var o roll.Observed
		o.Now, o.Limits, o.Pods = time.Unix(1000, 0), snapshot.DefaultLimits(), make([]snapshot.Pod, 1)
		o.Record.Eviction = &rollout.Eviction{PodUID: "old", AllowedRequest: "1", At: o.Now.Add(-time.Minute)}
		o.Record.MissingSince = o.Now.Add(-missingFor)
		if _, found := PlannedRestart(o, 0); found != planned {
			t.Errorf("missing for %s: planned %t", missingFor, found)
		}
	}
}

func TestNoAdviceEndsAHoldThatAMovePasses(t *testing.T) {
	resume := Cause{Evidence: []string{"etcd-1 finds no node"}, Advice: advice.Say("").Run("To continue", "kubectl etcdroll resume NAME")}
	for obstacle, first := range map[string]string{"": "etcd-1 finds no node", "its rehearsal fails": "its rehearsal fails"} {
		if c := withHeldMove(resume, "etcd-1", obstacle); c.Advice.Command != "" || c.Evidence[0] != first {
			t.Errorf("%q: %+v", obstacle, c)
		}
	}
}
