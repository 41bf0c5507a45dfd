package status

import (
	"context"
	"sync"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/evidence"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/render"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/situation"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
)

// watchOne shows the StatefulSet again after each change of it, its pods or its members.
func (o statusOptions) watchOne(ctx context.Context, c *plugin.Cluster) error {
	printer := o.changePrinter()
	return evidence.Watch(ctx, c, o.name, func(s situation.Situation) {
		current := render.Of(c, s)
		journal := printer.journalOf(current)
		lines := journal.Believe(current).Lines(o.Style(), o.Wide())
		if printer.redraws() {
			lines = append(lines, journal.Latest(current)...)
		}
		printer.print([]render.View{current}, lines)
	})
}

// watchAll shows the table of all managed StatefulSets again after each change of one of them,
// and every few seconds.
func (o statusOptions) watchAll(ctx context.Context, c *plugin.Cluster) error {
	watch := plugin.WatchSets(ctx, c, metav1.ListOptions{LabelSelector: keys.ManagedSelector})
	printer := o.changePrinter()
	reread := time.Tick(evidence.RereadEvery)
	var comparisons sync.Map
	withPods := func(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet) situation.Situation {
		compared, _ := comparisons.LoadOrStore(set.Namespace+"/"+set.Name, &evidence.Comparison{})
		return evidence.WithPods(ctx, c, set, compared.(*evidence.Comparison))
	}
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-reread:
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
		list := rows(ctx, c, sets, false, withPods)
		if ctx.Err() != nil {
			return nil
		}
		lines := []string{"etcdroll manages no StatefulSet in " + plugin.NamespaceText(c.Namespace)}
		if len(list) > 0 {
			lines = render.Table(list, o.Style(), o.allNamespaces, o.Wide())
		}
		if watchErr != nil {
			lines = append(lines, evidence.WatchNote(watchErr))
		}
		printer.print(list, lines)
	}
}

// changePrinter redraws a terminal. To other outputs it adds a line for each change.
type changePrinter struct {
	statusOptions
	terminal.Redrawer
	journals map[string]*render.Journal
}

func (o statusOptions) changePrinter() *changePrinter {
	return &changePrinter{o, terminal.Redrawer{Out: o.Out}, map[string]*render.Journal{}}
}

func (p *changePrinter) journalOf(set render.View) *render.Journal {
	name := set.Name()
	if p.journals[name] == nil {
		p.journals[name] = &render.Journal{}
	}
	return p.journals[name]
}

func (p *changePrinter) redraws() bool { return p.Style().Terminal && !p.Structured() }

// print redraws the lines on a terminal. To a file or a pipe, it only writes what has changed in the sets.
func (p *changePrinter) print(sets []render.View, lines []string) {
	if p.redraws() {
		p.Draw(p.Style(), lines)
		return
	}
	for _, set := range sets {
		switch journal := p.journalOf(set); {
		case !p.Structured():
			for _, line := range journal.News(set) {
				p.Printf("%s %s: %s", line.At.UTC().Format(time.RFC3339), set.Name(), line.Text)
			}
		case journal.HasChanged(set):
			_ = p.Encode(set.JSON())
		}
	}
}
