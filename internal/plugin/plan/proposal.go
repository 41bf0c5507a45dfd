package plan

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/plugin"
	"github.com/etcdroll/etcdroll/internal/plugin/install"
	"github.com/etcdroll/etcdroll/internal/plugin/manifest"
	"github.com/etcdroll/etcdroll/internal/plugin/report"
	"github.com/etcdroll/etcdroll/internal/plugin/revisions"
	"github.com/etcdroll/etcdroll/internal/plugin/terminal"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// proposal is what would happen to one StatefulSet if the files were applied.
type proposal struct {
	Namespace     string             `json:"namespace"`
	Name          string             `json:"name"`
	Blocked       bool               `json:"blocked"`
	Changes       []revisions.Change `json:"changes"`
	PodsToReplace []string           `json:"podsToReplace"` // in this order
	LeaderMoves   *int               `json:"leaderMoves,omitempty"`
	Findings      []finding          `json:"findings"`
	Notes         []string           `json:"notes,omitempty"`
	Warnings      []string           `json:"warnings,omitempty"` // also among Notes, where older programs look for them
}

// finding is one cause because of which the files must not be applied.
type finding struct {
	report.Finding
	// Final says that the cause lies in the StatefulSet and the stored state of its members. No other object of the
	// deployment can clear it, so a tool that has passed only the StatefulSet can rely on it.
	Final bool `json:"final"`
	// Overridable says that an override can waive the finding once the template is applied.
	Overridable bool `json:"overridable,omitempty"`
}

// judgeFiles judges each StatefulSet of the files that runs in the cluster and is for etcdroll, or only the named one.
func judgeFiles(ctx context.Context, c *plugin.CLI, source manifest.Source, names []string) error {
	cluster, err := c.Connect()
	if err != nil {
		return err
	}
	files, err := source.Read(c.In, cluster.Namespace)
	if err != nil {
		return err
	}
	var proposals []proposal
	var lines, blocked []string
	skipped := files.Notes()
	for _, set := range files.StatefulSets() {
		if len(names) > 0 && set.Name != names[0] {
			continue
		}
		live, err := cluster.In(set.Namespace).StatefulSet(ctx, set.Name)
		switch name := set.Namespace + "/" + set.Name; {
		case apierrors.IsNotFound(err):
			skipped = append(skipped, name+" is not in the cluster. Check a new StatefulSet with kubectl etcdroll adopt -f")
		case err != nil:
			return err
		case !events.IsManaged(live.Labels) && !events.IsManaged(set.Labels):
			skipped = append(skipped, name+" was skipped, because etcdroll does not manage it")
		default:
			p, err := newProposal(ctx, cluster.In(set.Namespace), files, live, set)
			if err != nil {
				return plugin.WithRemedy("observe "+name, err)
			}
			proposals, lines = append(proposals, p), append(lines, p.lines(c.Style())...)
			if p.Blocked {
				blocked = append(blocked, name)
			}
		}
	}
	for _, note := range skipped {
		_, _ = fmt.Fprintln(c.ErrOut, "note: "+note)
	}
	if len(proposals) == 0 {
		return fmt.Errorf("-f: %s has no StatefulSet that runs in the cluster and that etcdroll manages. Check the name, -n and --context", strings.Join(source.Files, ", "))
	}
	if err := c.Print(proposals, lines); err != nil || len(blocked) == 0 {
		return err
	}
	return plugin.Fail(plugin.ExitStop, "do not apply these manifests: the rollout of %s would not be safe, or would be blocked", strings.Join(blocked, ", "))
}

func newProposal(ctx context.Context, c *plugin.Cluster, files manifest.Objects, live, proposed *appsv1.StatefulSet) (proposal, error) {
	ctx, cancel := context.WithTimeout(ctx, planTimeout)
	defer cancel()
	observer := c.Observer(overlay{API: c.API, set: afterApply(ctx, c, live, proposed), files: files})
	observer.Present = c.API
	view, target := install.NewFunctionView(ctx, c), events.Target{Namespace: live.Namespace, Name: live.Name}
	limited := *observer
	limited.MayReadSecret, limited.Rehearse = view.MayRead, view.Rehearses()
	observed, _, err := limited.Measure(ctx, target)
	if err != nil {
		return proposal{}, err
	}
	p := proposal{Namespace: live.Namespace, Name: live.Name, Changes: []revisions.Change{}, Findings: []finding{}, Notes: observed.Notes}
	p.Changes = append(p.Changes, revisions.Differences("template", live.Spec.Template, proposed.Spec.Template)...)
	p.addChangedConfigMaps(ctx, c, files, observed.Object)
	_, faults := files.Services(live.Namespace)
	for _, fault := range faults {
		p.Notes = append(p.Notes, "skipped: "+terminal.OneLine(fault.Error()))
	}
	p.judgeMetadata(live, proposed)
	p.judgeSpec(live, proposed, observed.Snapshot)
	p.addForecast(c.Flags, observed)
	if p.Notes = append(p.Notes, view.Notes...); view.Denied { // the user may see a fault in a Secret that etcdroll would miss
		if observed, _, err = observer.Measure(ctx, target); err != nil {
			return proposal{}, err
		}
		var own proposal
		own.addForecast(c.Flags, observed)
		for _, f := range own.Findings {
			if !slices.ContainsFunc(p.Findings, func(other finding) bool { return other.Key == f.Key }) {
				p.Findings = append(p.Findings, f)
			}
		}
	}
	p.Blocked = len(p.Findings) > 0
	return p, nil
}

func (p *proposal) addChangedConfigMaps(ctx context.Context, c *plugin.Cluster, files manifest.Objects, set *appsv1.StatefulSet) {
	for _, name := range append(podspec.UsedObjects("ConfigMap", &set.Spec.Template.Spec), set.Annotations[events.AnnotationConfig]) {
		proposed, err := files.ConfigMap(set.Namespace, name)
		if err != nil { // it is not in the files; a faulty one has failed already
			continue
		}
		live, err := c.API.ConfigMap(ctx, set.Namespace, name)
		if err != nil {
			live = &corev1.ConfigMap{}
		}
		for _, key := range lookup.SortedKeys(proposed.Data) {
			if old := live.Data[key]; old != proposed.Data[key] { // without the values, which can be long or confidential
				size := func(text string) string { return fmt.Sprintf("(%d bytes of text)", len(text)) }
				p.Changes = append(p.Changes, revisions.Change{Field: "ConfigMap " + name + " key " + key, From: size(old), To: size(proposed.Data[key])})
			}
		}
	}
}

func (p *proposal) addForecast(flags plugin.ClusterFlags, observed *observe.Observation) {
	forecast := roll.Predict(observed.Observed)
	p.PodsToReplace, p.LeaderMoves = podsAndMoves(observed.Set, forecast)
	forecast.Verdict = forecast.Verdict.For(guard.ForAdopt)
	if problem := cmp.Or(observed.ConfigProblem, observed.Settings.Misread()); problem != nil {
		code := guard.Code(problem.Reason)
		p.Findings = append(p.Findings, finding{Finding: report.Finding{
			Code: code, Key: string(code), What: flags.AddTo(problem.Message), Remedy: roll.Explain(problem.Reason).Remedy, Setting: problem.Setting,
		}})
		forecast.Verdict = forecast.Verdict.Only(guard.ForAdopt.Gates(guard.ReadsPods)...) // no member may have answered
	}
	isFinal := map[string]bool{}
	for _, cause := range forecast.Verdict.ByCause(observed.Snapshot, forecast.Plan) {
		isFinal[cmp.Or(cause.Key, string(cause.Gate))] = cause.Final
	}
	for _, f := range report.Findings(flags, observed.Observed, forecast) {
		overridable := f.Override != ""
		if observed.Set.UpdateRevision == unappliedRevision { // an override needs the name of the revision
			f.Override = ""
		}
		p.Findings = append(p.Findings, finding{Finding: f, Final: isFinal[f.Key], Overridable: overridable})
	}
	remarks, _ := observed.Remarks()
	p.Warnings, p.Notes = remarks.Warnings, slices.Concat(remarks.Warnings, p.Notes, remarks.Notes)
	for _, f := range forecast.Verdict.Notes() {
		p.Notes = append(p.Notes, string(f.Gate)+": "+f.Note)
	}
	if jobs := jobsToRun(observed); len(jobs) > 0 && len(p.PodsToReplace) > 0 {
		p.Notes = append(p.Notes, "the rollout runs these Jobs, which this command does not try: "+strings.Join(jobs, "; "))
	}
	if observed.Paused {
		p.Notes = append(p.Notes, "the StatefulSet is paused, so no rollout begins before you resume it")
	}
	p.Notes = slices.Compact(append(p.Notes, scheduleNotes(observed)...))
}
