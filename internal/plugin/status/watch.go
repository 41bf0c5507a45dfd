package status

import (
	"cmp"
	"context"
	"fmt"
	"sync/atomic"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/plugin"
	"github.com/etcdroll/etcdroll/internal/plugin/terminal"
	"github.com/etcdroll/etcdroll/pkg/events"
)

const (
	redrawEvery = time.Second
	// Some changes of a pod do not change its StatefulSet, such as the reason why a
	// container waits. Neither does a change of the installation.
	rereadEvery = 5 * time.Second
	// Each dry run calls the admission webhooks of the cluster.
	tryWriteEvery = 30 * time.Second
)

// watchOne shows the StatefulSet again after each change of it, its pods or its members, and at
// least once a second.
func (o statusOptions) watchOne(ctx context.Context, c *plugin.Cluster) error {
	live, err := NewLiveSet(ctx, c, o.name)
	if err != nil {
		return err
	}
	live.checkInstallation(ctx)
	live.checkWrites(ctx)
	watch := plugin.WatchSets(ctx, c, plugin.OnlyNamed(o.name))
	newAddresses, answers := make(chan struct{}, 1), make(chan membersAnswer)
	var evidence atomic.Pointer[Evidence]
	go keepAsking(ctx, c, o.name, &evidence, newAddresses, answers)
	redraw := time.Tick(redrawEvery)
	reread := time.Tick(rereadEvery)
	tryWrite := time.Tick(tryWriteEvery)
	printer := o.changePrinter()
	key := ""
	for {
		evidence.Store(new(live.evidence))
		if now := live.ConnectionKey(); now != key {
			key = now
			plugin.Notify(newAddresses)
		}
		current := live.Status()
		printer.print([]Status{current}, current.Lines(o.Style(), o.Wide()))
		readPods := false
		select {
		case <-ctx.Done():
			return nil
		case <-redraw: // the durations have changed
		case <-reread:
			live.checkInstallation(ctx)
			readPods = true // also the logs and the Services, which change without the StatefulSet
		case <-tryWrite:
			live.checkWrites(ctx)
		case live.Answer = <-answers:
		case <-watch.Changed:
			if sets, listed := watch.List(); len(sets) == 1 {
				live.Set = sets[0]
			} else if listed {
				return fmt.Errorf("statefulset %s/%s was deleted", c.Namespace, o.name)
			}
			readPods = true
		}
		live.watchErr = watch.Err()
		if readPods {
			live.watchErr = cmp.Or(live.watchErr, live.readPods(ctx))
		}
	}
}

// keepAsking asks the members every second and sends their answers. It runs in the background,
// because a member that is down delays the answer by seconds.
func keepAsking(ctx context.Context, c *plugin.Cluster, name string, evidence *atomic.Pointer[Evidence],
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
		if last.observed != nil {
			last.hashes = compared.onSuspicion(ctx, *evidence.Load(), last.observed)
		}
		select {
		case <-ctx.Done():
			return
		case answers <- last:
		}
	}
}

// watchAll shows the table of all managed StatefulSets again after each change of one of them,
// and at least once a second.
func (o statusOptions) watchAll(ctx context.Context, c *plugin.Cluster) error {
	watch := plugin.WatchSets(ctx, c, metav1.ListOptions{LabelSelector: events.ManagedSelector})
	printer := o.changePrinter()
	redraw := time.Tick(redrawEvery)
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-redraw:
		case <-watch.Changed:
		}
		sets, listed := watch.List()
		watchErr := watch.Err()
		if !listed && watchErr != nil {
			return plugin.WithRemedy("watch statefulsets in "+plugin.NamespaceText(c.Namespace), watchErr)
		}
		if !listed {
			continue
		}
		list := make([]Status, len(sets))
		for i, set := range sets {
			list[i] = Of(c, set)
		}
		lines := []string{"etcdroll manages no StatefulSet in " + plugin.NamespaceText(c.Namespace)}
		if len(list) > 0 {
			lines = Table(list, o.Style(), o.allNamespaces, o.Wide())
		}
		if watchErr != nil {
			lines = append(lines, watchNote(watchErr))
		}
		printer.print(list, lines)
	}
}

// changePrinter redraws a terminal. To other outputs it adds a line for each change.
type changePrinter struct {
	statusOptions
	terminal.Redrawer
	printed map[string]string // the last text about each StatefulSet and member
}

func (o statusOptions) changePrinter() *changePrinter {
	return &changePrinter{o, terminal.Redrawer{Out: o.Out}, map[string]string{}}
}

// print redraws the lines on a terminal. To a file or a pipe, it only writes what has changed in the sets.
func (p *changePrinter) print(sets []Status, lines []string) {
	style := p.Style()
	if !style.Terminal || p.Structured() {
		for _, set := range sets {
			p.printChanges(set)
		}
		return
	}
	p.Draw(style, lines)
}

// printChanges prints what is different from the last call, except for durations.
func (p *changePrinter) printChanges(set Status) {
	var lines []string
	addIfNew := func(subject, state, line string) {
		if p.printed[subject] != state {
			p.printed[subject] = state
			lines = append(lines, line)
		}
	}
	name := set.Namespace + "/" + set.Name
	addIfNew(name, fmt.Sprint(set.Health.State, set.Phase, set.Reason, set.Updated, set.Lock, set.Partition, set.HaltID, set.Converged, set.IsDegraded(), set.notRunning, set.Advice), set.Line())
	for _, m := range set.Members {
		line := fmt.Sprintf("%s %s: template %s, ready %s, %s", name, m.Pod, m.Revision, m.Ready, m.shownRole())
		addIfNew(name+" "+m.Pod, line, line)
	}
	if p.Structured() {
		if len(lines) > 0 {
			_ = p.Encode(set)
		}
		return
	}
	for _, line := range lines {
		p.Printf("%s %s", time.Now().UTC().Format(time.RFC3339), line)
	}
}
