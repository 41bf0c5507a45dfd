package roll

import (
	"slices"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// unreadyFor gives the new pod etcd-2 of a rollout this trouble.
func unreadyFor(age time.Duration, trouble snapshot.Trouble) Observed {
	return with(onePodReplaced(), down(2), func(o *Observed) {
		o.Record.EverConverged = true
		p := &o.Pods[2]
		p.Trouble, p.Created, p.ReadyChanged = trouble, o.Now.Add(-age), o.Now.Add(-age)
	})
}

// afterAllWrites takes each write, until the decision has none.
func afterAllWrites(o Observed) (_ Observed, writes int) {
	for d := Next(o); d.Write != nil && writes < 10; d = Next(o) {
		o, writes = with(o, written(d)), writes+1
	}
	return o, writes
}

func TestOnlyAProblemThatLastsIsKeptAndCostsOneWrite(t *testing.T) {
	_, usual := afterAllWrites(unreadyFor(time.Minute, snapshot.NoTrouble))
	for name, test := range map[string]struct {
		o    Observed
		code snapshot.Code
	}{
		"a slow start":        {unreadyFor(time.Minute, snapshot.NoTrouble), ""},
		"a first crash":       {unreadyFor(5*time.Second, snapshot.CrashLoop), ""},
		"a crash loop":        {unreadyFor(time.Minute, snapshot.CrashLoop), "ContainerCrashes"},
		"no node":             {unreadyFor(time.Minute, snapshot.Unschedulable), "PodNotScheduled"},
		"no image":            {unreadyFor(time.Minute, snapshot.ImageTrouble), "ImageNotPulled"},
		"a Secret is missing": {unreadyFor(time.Minute, snapshot.ConfigTrouble), "ContainerNotCreated"},
	} {
		var want []rollout.PodProblem
		if test.code != "" {
			want = []rollout.PodProblem{{Index: 2, Code: test.code, From: test.o.Now.Add(-time.Minute)}}
		}
		if o, writes := afterAllWrites(test.o); !slices.Equal(o.Record.Problems, want) || writes > usual+len(want) {
			t.Errorf("%s: %d writes, problems %+v", name, writes, o.Record.Problems)
		}
	}
}

func TestAProblemLastsThroughARevertUntilAPodIsReady(t *testing.T) {
	o, _ := afterAllWrites(unreadyFor(time.Minute, snapshot.CrashLoop))
	began := o.Pods[2].Created
	o = with(o, later(30*time.Second), newTemplate(oldRev))
	if problems := updatedRecord(o.Record, o).Problems; len(problems) != 1 || !problems[0].Lasts() {
		t.Fatalf("after the revert: %+v", problems)
	}
	o.Pods[2], o.Members[2] = pod(2, oldRev), member(2, 3)
	o.Pods[2].ReadyChanged = began.Add(94 * time.Second)
	o = with(o, later(time.Hour))
	want := []rollout.PodProblem{{Index: 2, Code: "ContainerCrashes", From: began, Until: began.Add(94 * time.Second)}}
	if o, _ = afterAllWrites(o); !slices.Equal(o.Record.Problems, want) {
		t.Errorf("got %+v", o.Record.Problems)
	}
}

func TestAFullListOfProblemsDropsOnlyOneThatHasEnded(t *testing.T) {
	for until, wantsNew := range map[time.Time]bool{noon: true, {}: false} {
		o := unreadyFor(time.Minute, snapshot.CrashLoop)
		o.Record.Problems = slices.Repeat([]rollout.PodProblem{{Index: 2, Code: "ImageNotPulled", From: noon.Add(-time.Hour), Until: until}}, 10)
		o, writes := afterAllWrites(o)
		if problems := o.Record.Problems; len(problems) != 10 || (problems[9].Code == "ContainerCrashes") != wantsNew || writes > 2 {
			t.Errorf("%d writes, problems %+v", writes, problems)
		}
	}
}

func TestARepeatedPermissionForOnePodIsOneEviction(t *testing.T) {
	o := converged(3)
	for request := range 3 {
		o = with(o, later(time.Second))
		o.Intent = Intent{Kind: Evict, PodUID: o.Pods[1].UID, Request: string(rune('a' + request)), WaitedSeconds: request}
		o = with(o, written(Next(o)))
	}
	if evicted := o.Record.Evicted; len(evicted) != 1 || evicted[0].Index != 1 || evicted[0].WaitedSeconds != 2 || evicted[0].Blind {
		t.Errorf("got %+v", evicted)
	}
}
