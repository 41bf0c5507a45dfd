package evidence

import (
	"cmp"
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/situation"
)

const (
	// redrawEvery keeps the durations on a screen current.
	redrawEvery = time.Second
	// RereadEvery is for the changes of a pod that do not change its StatefulSet, such as the reason why a
	// container waits.
	RereadEvery = 5 * time.Second
	// RecheckEvery is for the installation, whose check costs several requests and calls the admission webhooks.
	RecheckEvery = 20 * time.Second
)

// Watch calls show after each change of the StatefulSet, its pods or its members, and at least once a second.
func Watch(ctx context.Context, c *plugin.Cluster, name string, show func(situation.Situation)) error {
	live, err := NewLiveSet(ctx, c, name)
	if err != nil {
		return err
	}
	live.readEvidence(ctx)
	live.checkInstallation(ctx)
	watch := plugin.WatchSets(ctx, c, plugin.OnlyNamed(name))
	newAddresses, answers := make(chan struct{}, 1), make(chan membersAnswer)
	var evidence atomic.Pointer[situation.Evidence]
	go keepAsking(ctx, c, name, &evidence, newAddresses, answers)
	redraw := time.Tick(redrawEvery)
	reread := time.Tick(RereadEvery)
	recheck := time.Tick(RecheckEvery)
	key := ""
	for {
		evidence.Store(new(live.evidence))
		if now := live.ConnectionKey(); now != key {
			key = now
			plugin.Notify(newAddresses)
		}
		show(live.Situation())
		var readErr error
		select {
		case <-ctx.Done():
			return nil
		case <-redraw: // the durations have changed
		case <-reread:
			readErr = live.readPods(ctx) // also the logs and the Services, which change without the StatefulSet
		case <-recheck:
			live.checkInstallation(ctx)
		case live.Answer = <-answers:
		case <-watch.Changed:
			if sets, listed := watch.List(); len(sets) == 1 {
				if sets[0].Annotations[keys.AnnotationRollout] != live.Set.Annotations[keys.AnnotationRollout] {
					live.obstacle = nil // etcdroll has acted
				}
				live.Set = sets[0]
			} else if listed {
				return fmt.Errorf("statefulset %s/%s was deleted", c.Namespace, name)
			}
			readErr = live.readPods(ctx)
		}
		live.watchErr = cmp.Or(watch.Err(), readErr)
	}
}

// keepAsking asks the members every second and sends their answers. It runs in the background,
// because a member that is down delays the answer by seconds.
func keepAsking(ctx context.Context, c *plugin.Cluster, name string, evidence *atomic.Pointer[situation.Evidence],
	newAddresses <-chan struct{}, answers chan<- membersAnswer,
) {
	tick := time.Tick(time.Second)
	var last membersAnswer
	var compared Comparison
	for {
		select {
		case <-ctx.Done():
			return
		case <-newAddresses:
			last = AskMembers(ctx, c, name)
		case <-tick:
			if last.observed != nil {
				last.observed = last.observed.AskMembersAgain(ctx)
			}
		}
		last.hashes = compared.onSuspicion(ctx, *evidence.Load(), last.observed)
		select {
		case <-ctx.Done():
			return
		case answers <- last:
		}
	}
}
