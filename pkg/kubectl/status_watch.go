package kubectl

import (
	"context"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/pkg/events"
)

const (
	redrawEvery = time.Second
	// Some changes of a pod do not change its StatefulSet, such as the reason why a
	// container waits.
	readUnreadyPodsEvery = 5 * time.Second
)

// watchOne shows the StatefulSet again after each change of it, its pods or its members, and at
// least once a second.
func (o statusOptions) watchOne(ctx context.Context, c *cluster) error {
	live, err := newLiveSet(ctx, c, o.name)
	if err != nil {
		return err
	}
	watch := watchSets(ctx, c, c.namespace, onlyNamed(o.name))
	newAddresses, answers := make(chan struct{}, 1), make(chan membersAnswer)
	go keepAsking(ctx, c, o.name, newAddresses, answers)
	redraw := time.NewTicker(redrawEvery)
	defer redraw.Stop()
	unready := time.NewTicker(readUnreadyPodsEvery)
	defer unready.Stop()
	printer := o.changePrinter()
	key := ""
	for {
		if now := live.connectionKey(); now != key {
			key = now
			notify(newAddresses)
		}
		current := live.status()
		printer.print([]status{current}, current.lines(o.style(), o.wide()))
		readPods := false
		select {
		case <-ctx.Done():
			return nil
		case <-redraw.C: // the durations have changed
		case <-unready.C:
			readPods = slices.ContainsFunc(current.Members, func(m memberStatus) bool { return m.Ready != "yes" })
		case live.answer = <-answers:
		case <-watch.changed:
			if err := live.takeFrom(watch); err != nil {
				return err
			}
			readPods = true
		}
		live.watchErr = watch.err()
		if readPods {
			if err := live.readPods(ctx); err != nil && live.watchErr == nil {
				live.watchErr = err
			}
		}
	}
}

// keepAsking asks the members every second and sends their answers. It runs in the background,
// because a member that is down delays the answer by seconds.
func keepAsking(ctx context.Context, c *cluster, name string, newAddresses <-chan struct{}, answers chan<- membersAnswer) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	var last membersAnswer
	for {
		select {
		case <-ctx.Done():
			return
		case <-newAddresses:
			last = askMembers(ctx, c, name)
		case <-tick.C:
			if last.observed != nil {
				last.observed = last.observed.AskMembersAgain(ctx)
			}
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
func (o statusOptions) watchAll(ctx context.Context, c *cluster, namespace string) error {
	watch := watchSets(ctx, c, namespace, metav1.ListOptions{LabelSelector: events.ManagedSelector})
	printer := o.changePrinter()
	redraw := time.NewTicker(redrawEvery)
	defer redraw.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-redraw.C:
		case <-watch.changed:
		}
		sets, listed := watch.list()
		watchErr := watch.err()
		if !listed && watchErr != nil {
			return withRemedy("watch statefulsets in "+namespaceText(namespace), watchErr)
		}
		if !listed {
			continue
		}
		list := make([]status, len(sets))
		for i, set := range sets {
			list[i] = c.status(set)
		}
		lines := []string{"etcdroll manages no StatefulSet in " + namespaceText(namespace)}
		if len(list) > 0 {
			lines = statusTable(list, o.style(), o.allNamespaces, o.wide())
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
	redrawer
	printed map[string]string // the last text about each StatefulSet and member
}

func (o statusOptions) changePrinter() *changePrinter {
	return &changePrinter{o, redrawer{out: o.Out}, map[string]string{}}
}

// print redraws the lines on a terminal. To a file or a pipe, it only writes what has changed in the sets.
func (p *changePrinter) print(sets []status, lines []string) {
	style := p.style()
	if !style.terminal || p.structured() {
		for _, set := range sets {
			p.printChanges(set)
		}
		return
	}
	if style.height > 1 && len(lines) >= style.height { // lines that have scrolled out cannot be redrawn
		lines = append(lines[:style.height-2], "...") // the last line stays free for the cursor
	}
	for i, line := range lines {
		lines[i] = style.fit(line)
	}
	p.draw(lines)
}

// printChanges prints what is different from the last call, except for durations.
func (p *changePrinter) printChanges(set status) {
	var lines []string
	name := set.Namespace + "/" + set.Name
	if p.storeIfNew(name, fmt.Sprint(set.Phase, set.Reason, set.Updated, set.Lock, set.Partition, set.HaltID, set.Converged)) {
		lines = append(lines, set.line())
	}
	for _, m := range set.Members {
		text := fmt.Sprintf("template %s, ready %s, %s", m.Revision, m.Ready, m.Role)
		if p.storeIfNew(name+" "+m.Pod, text) {
			lines = append(lines, name+" "+m.Pod+": "+text)
		}
	}
	if p.structured() {
		if len(lines) > 0 {
			_ = p.encode(set)
		}
		return
	}
	for _, line := range lines {
		p.printf("%s %s", time.Now().UTC().Format(time.RFC3339), line)
	}
}

// storeIfNew stores the text about a StatefulSet or member. It returns false if the last text
// was the same.
func (p *changePrinter) storeIfNew(name, text string) bool {
	if p.printed[name] == text {
		return false
	}
	p.printed[name] = text
	return true
}
