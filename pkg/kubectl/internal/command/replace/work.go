package replace

import (
	"context"
	"errors"
	"maps"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/evidence"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

const (
	lookEvery    = time.Second
	giveUp       = 15 * time.Minute
	readyWithin  = 90 * time.Second
	tidyUpWithin = 10 * time.Second
)

// work looks again before each step, because the person may have taken long to answer.
func (o options) work(ctx context.Context, r *request) error {
	waitsFor, mayHash := "", false
	err := wait.PollUntilContextTimeout(ctx, lookEvery, giveUp, true, func(ctx context.Context) (bool, error) {
		f, err := r.look(ctx, mayHash)
		if errors.Is(err, errDone) {
			o.Printf("done: %s", err)
			return true, nil
		}
		if err == nil && !mayHash && f.lacksHashes() {
			mayHash = true // until a look passes again, because a refusal may rest on these hashes
			return false, nil
		}
		if err == nil {
			mayHash = false
			err = f.isCoveredBy(r.agreed)
		}
		if err == nil {
			steps := f.steps()
			if err = steps[0].take(ctx); err == nil {
				o.Printf("done: %s", steps[0].what)
				waitsFor = ""
				return len(steps) == 1, nil
			}
		} else if !r.agreed.Set.Managed {
			r.restoreAnyway(ctx)
		}
		if endsTheWork(err) {
			return false, err
		}
		if text := inOneLine(err); text != waitsFor && ctx.Err() == nil {
			waitsFor = text
			o.Printf("waiting: %s", text)
		}
		return false, nil
	})
	if err != nil {
		return r.unfinished(err, waitsFor)
	}
	o.sayWhatIsLeft(ctx, r)
	return nil
}

// isCoveredBy fails if the steps that are left risk more than the person has agreed to.
func (f *facts) isCoveredBy(agreed *facts) error {
	changed := func(how string) error { return f.refuse("the cluster has changed meanwhile: "+how, seeStatus).final() }
	isSameMember := f.old.Member == agreed.old.Member && f.old.PeerURLs == agreed.old.PeerURLs
	switch {
	case f.onlyAccepts:
	case agreed.onlyAccepts, !isSameMember, !maps.Equal(f.old.Claims, agreed.old.Claims):
		return changed("the pod has another member or claim")
	case f.moves && f.oldIsListed() && !agreed.moves:
		return changed("nothing speaks against the member's data any more")
	case f.moves && f.oldIsListed() && f.revision != agreed.revision:
		return changed("the new pod would get another template")
	case f.needsHashes() && agreed.rest.Compared && !f.rest.Compared:
		return errors.New("the members that stay no longer give hashes that can be compared")
	case f.needsChoice() && !agreed.needsChoice():
		return changed(f.rest.Doubt)
	}
	return nil
}

// tidyUp also runs after an interruption.
func (o options) tidyUp(ctx context.Context, r *request) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), tidyUpWithin)
	defer cancel()
	if left := r.restoreAnyway(ctx); left != "" {
		o.Printf("warning: until you run this command again, each pod that is deleted comes back on revision %s.", left)
	}
}

// sayWhatIsLeft first waits for the readiness probe, because the next steps may restart pods. The member is replaced, so
// nothing here is an error.
func (o options) sayWhatIsLeft(ctx context.Context, r *request) {
	o.Printf("%s is a voter again.", r.pod)
	latest, hasWaited := r.agreed, false
	err := wait.PollUntilContextTimeout(ctx, lookEvery, readyWithin, true, func(ctx context.Context) (bool, error) {
		if f, err := r.read(ctx); err == nil {
			if latest = f; f.row.Pod.Ready || f.row.Pod.SidecarFails {
				return true, nil
			}
		}
		if !hasWaited {
			hasWaited = true
			o.Printf("waiting: its pod is not Ready yet")
		}
		return false, nil
	})
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), tidyUpWithin)
	defer cancel()
	read := evidence.Read(ctx, r.cluster, latest.Object, latest.PodObjects)
	left := read.AfterReplacement(read.Join(latest.Object, latest.Observed), r.agreed.joined.Rollout.Base)
	if err != nil {
		left = append([]advice.Advice{advice.Say("Wait until its pod is Ready.").Run("If that lasts", "kubectl describe pod POD")}, left...)
	}
	for _, advised := range left {
		advised = advised.For(advice.Subject{Set: latest.Set, Pod: r.pod})
		advised.Command = r.cluster.Flags.Command(advised.Command)
		o.PrintLines(plugin.AdviceLines(o.Style(), "next: ", "      ", advised))
	}
}
