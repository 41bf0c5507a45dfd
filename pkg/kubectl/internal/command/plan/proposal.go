package plan

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/differences"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/manifest"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/revisions"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// summary is what programs get of a proposal as it is.
type summary struct {
	Namespace     string             `json:"namespace"`
	Name          string             `json:"name"`
	Blocked       bool               `json:"blocked"`
	Unguarded     bool               `json:"unguarded,omitempty"` // it lacks the label, before and after the apply
	Changes       []revisions.Change `json:"changes"`
	PodsToReplace []string           `json:"podsToReplace"` // in this order
	LeaderMoves   *int               `json:"leaderMoves,omitempty"`
	Notes         []string           `json:"notes,omitempty"`
	Warnings      []string           `json:"warnings,omitempty"` // also among Notes
}

type proposalJSON struct {
	summary
	Findings []check.GateJSON `json:"findings"`
	Waived   []check.GateJSON `json:"waived,omitempty"`
}

// proposal is what would happen to one StatefulSet if the files were applied.
type proposal struct {
	summary
	Findings, Waived []finding

	basis basis

	// isStranger says that nothing in the files asks for etcdroll, so its credentials and settings are of no interest.
	isStranger bool

	// ofInput are the warnings that say what was not read. They come first, because they may explain each finding.
	ofInput []string
	// showsTooLittle says that a warning has told of a finding which the files leave open.
	showsTooLittle bool
	// doubt is a warning that the first line must not hide.
	doubt string
	// oldFindings are those of the older files themselves.
	oldFindings []finding
	// isAsleep says that the StatefulSet has 0 replicas before the apply, so that no rollout follows it.
	isAsleep bool
	// reachesNoMember says that one of the findings is only about this command.
	reachesNoMember bool
	// etcd is its state, if the members were asked.
	etcd string
}

// basis is what the files were compared with.
type basis int

const (
	liveMembers basis = iota
	olderFiles
	noPredecessor // only the newer files have the StatefulSet
	noSuccessor   // only the older files have it
)

// finding is one cause because of which the files must not be applied.
type finding = check.Finding

func newProposal(set *appsv1.StatefulSet, basis basis) proposal {
	// The lists are not nil, because JSON would show null.
	return proposal{basis: basis, summary: summary{Namespace: set.Namespace, Name: set.Name, Changes: []revisions.Change{}, PodsToReplace: []string{}}}
}

func (p *proposal) warn(text string) {
	p.Notes, p.Warnings = append(p.Notes, text), append(p.Warnings, text)
}

// advise is for a note that a person should read before the apply. Of a comparison of files, the short output has no notes.
func (p *proposal) advise(text string) {
	if p.basis == liveMembers {
		p.Notes = append(p.Notes, text)
		return
	}
	p.warn(text)
}

func (p *proposal) warnOfInput(text string) {
	p.warn(text)
	p.ofInput = append(p.ofInput, text)
}

// printProposals returns the error for the exit code if one of them has a finding.
func printProposals(c *plugin.CLI, proposals []proposal) error {
	var blocked []string
	forPrograms := []proposalJSON{}
	for i := range proposals {
		p := &proposals[i]
		// What the change introduces comes first, because the short output has only one cause.
		sorted := check.FinalFirst(p.Findings)
		introduced := slices.DeleteFunc(slices.Clone(sorted), p.isOld)
		p.Findings = append(introduced, lookup.Where(sorted, p.isOld)...)
		if p.Blocked = len(p.Findings) > 0; p.Blocked {
			blocked = append(blocked, p.Namespace+"/"+p.Name)
		}
		forPrograms = append(forPrograms, proposalJSON{p.summary, check.AsGateJSON("", p.Findings), check.AsGateJSON("", p.Waived)})
	}
	if err := c.Print(forPrograms, linesOfAll(proposals, c.Style(), c.Wide())); err != nil || len(blocked) == 0 {
		return err
	}
	switch {
	case !c.Structured(): // the first line of the text is the verdict already
		return plugin.Fail(plugin.ExitStop, "")
	case !slices.ContainsFunc(proposals, proposal.isRefused):
		return plugin.Fail(plugin.ExitStop, "%s: %s", strings.Join(blocked, ", "), notCheckedInFull)
	}
	return plugin.Fail(plugin.ExitStop, "do not apply these manifests: the rollout of %s would not be safe, or would be blocked", strings.Join(blocked, ", "))
}

// printNotes leaves out what one of the proposals says too.
func printNotes(c *plugin.CLI, notes []string, proposals []proposal) {
	for _, note := range notes {
		if !slices.ContainsFunc(proposals, func(p proposal) bool { return slices.Contains(p.Notes, note) }) {
			_, _ = fmt.Fprintln(c.ErrOut, "note: "+note)
		}
	}
}

// change is an apply of the files to one StatefulSet.
type change struct {
	present observe.API // the cluster before it
	files   manifest.Objects
	// proposed is the manifest, with all that the apply leaves as it is.
	live, proposed *appsv1.StatefulSet
	// fates has the fields of the spec that the manifest lacks.
	fates map[string]fate

	// isInCluster says that live is what a cluster has, and no file.
	isInCluster bool
	// awake is live as its members last ran, and as the gates see it; nil unless live has 0 replicas.
	awake *appsv1.StatefulSet
	// shrunk is live without the pods that the change deletes; nil unless etcd has already removed their members.
	shrunk *appsv1.StatefulSet
	// hasLockPolicy says that admission is known to protect the partition. It costs requests.
	hasLockPolicy func() bool
}

func newChange(present observe.API, files manifest.Objects, live, written *appsv1.StatefulSet) change {
	proposed, fates := withKeptFields(live, withFieldsOfOthers(live, written), files)
	differences.AddDerivedDefaults(&proposed.Spec.Template.Spec, lastApplied(live).Spec.Template.Spec)
	return change{present: present, files: files, live: live, proposed: proposed, fates: fates, hasLockPolicy: func() bool { return false }}
}

func (c change) isUnguarded() bool {
	return !keys.IsManaged(c.live.Labels) && !keys.IsManaged(c.proposed.Labels)
}

// predict lets the restarts of one or two members interrupt etcd if nothing guards them, because nobody had a reason to
// set allowDowntime. The gate then notes the interruption.
func (c change) predict(observed *observe.Observation) roll.Forecast {
	observed.Limits.AllowDowntime = observed.Limits.AllowDowntime || c.isUnguarded()
	forecast := roll.Predict(observed.Observed)
	if replicas := podspec.Replicas(c.proposed); replicas > 0 { // a pod that the change deletes is not replaced
		forecast.Order = slices.DeleteFunc(forecast.Order, func(index int) bool { return index >= replicas })
	}
	return forecast
}

// after returns the cluster as it would be after the change.
func (c change) after(earlier revisions.List) overlay {
	return overlay{API: c.present, set: afterApply(cmp.Or(c.awake, c.shrunk, c.live), c.proposed, earlier), files: c.files}
}

// memberBefore and memberAfter read the template of each side, with the ConfigMaps of that side.
func (c change) memberBefore(ctx context.Context, index int) podspec.Member {
	return podspec.MemberOf(c.live, index, configMapsIn(ctx, c.present, c.live))
}

func (c change) memberAfter(ctx context.Context, index int) podspec.Member {
	return podspec.MemberOf(c.proposed, index, configMapsIn(ctx, c.after(nil), c.proposed))
}

func configMapsIn(ctx context.Context, cluster observe.API, set *appsv1.StatefulSet) podspec.ConfigMaps {
	return plugin.ConfigMapsOf(set, func(namespace, name string) (*corev1.ConfigMap, error) {
		return cluster.ConfigMap(ctx, namespace, name)
	})
}

// describe begins a proposal with all that needs no gate.
func (c change) describe(ctx context.Context, basis basis, observed *observe.Observation) proposal {
	p := newProposal(c.live, basis)
	p.Unguarded, p.Notes = c.isUnguarded(), slices.Clone(observed.Notes)
	if basis != noPredecessor {
		p.Changes = append(p.Changes, revisions.Differences("template", c.live.Spec.Template, c.proposed.Spec.Template)...)
		p.Changes = append(p.Changes, c.ofConfigMaps(ctx, observed.Object)...)
		if name := c.live.Annotations[keys.AnnotationConfig]; name != "" && dropsSettings(c.live, c.proposed) {
			p.warn("the manifest drops the annotation " + keys.AnnotationConfig + ", so the settings in ConfigMap " +
				safetext.OneLine(name, 253) + " would no longer count")
		}
	}
	for _, text := range c.files.UnknownFields(c.proposed) {
		p.warnOfInput(text)
	}
	_, faults := c.files.Services(c.live.Namespace)
	for _, name := range lookup.SortedKeys(faults) {
		if text := "skipped: " + terminal.OneLine(faults[name].Error()); name == c.proposed.Spec.ServiceName {
			p.warnOfInput(text)
		} else {
			p.Notes = append(p.Notes, text)
		}
	}
	p.judgeMetadata(c.live, c.proposed)
	p.judgeSpec(ctx, c, observed)
	p.warnOfProbes(ctx, c, observed.Settings.Port)
	return p
}

func (c change) ofConfigMaps(ctx context.Context, set *appsv1.StatefulSet) (changes []revisions.Change) {
	for _, name := range append(podspec.UsedObjects("ConfigMap", &set.Spec.Template.Spec), set.Annotations[keys.AnnotationConfig]) {
		proposed, err := c.files.ConfigMap(set.Namespace, name)
		if err != nil { // it is not in the files; a faulty one has failed already
			continue
		}
		live, err := c.present.ConfigMap(ctx, set.Namespace, name)
		if err != nil {
			live = &corev1.ConfigMap{}
		}
		for _, key := range lookup.SortedKeys(proposed.Data) {
			if old, exists := live.Data[key]; old != proposed.Data[key] {
				changes = append(changes, changeOfKey(name, key, !exists))
			}
		}
	}
	return changes
}

// changeOfKey shows no value, because any line of a script or of a file may have a password.
func changeOfKey(configMap, key string, isNew bool) revisions.Change {
	c := revisions.Change{Field: "ConfigMap " + configMap + " key " + key, From: safetext.Hidden, To: safetext.Hidden}
	if isNew {
		c.From = ""
	}
	return c
}

// problemOf returns why etcdroll could not use its settings or credentials; nil if it could.
func problemOf(observed *observe.Observation) *rollout.ConfigProblem {
	return cmp.Or(observed.ConfigProblem, observed.Settings.Misread())
}

// noteOfInterruption replaces that of the gate, which names a setting of etcdroll.
const noteOfInterruption = "each restart interrupts etcd"

// addForecast adds the pods to replace, and the findings and notes of the gates that the forecast has.
func (p *proposal) addForecast(flags plugin.ClusterFlags, observed *observe.Observation, forecast roll.Forecast) {
	p.PodsToReplace, p.LeaderMoves = podsAndMoves(observed.Set, forecast)
	if !p.predictsLeader() {
		p.LeaderMoves = nil
	}
	// An override needs the name of the revision, and an etcdroll that reads it.
	canOverrideNow := observed.Set.UpdateRevision != unappliedRevision && p.basis == liveMembers && !p.Unguarded
	for _, f := range check.Worded(flags, check.OfGates(observed.Observed, forecast, problemOf(observed))...) {
		if !canOverrideNow {
			f.Override = ""
		}
		// Under Recreate, Kubernetes stops all members at once, so a tool must not wait for the gate to hold the change.
		f.Final = f.Final || f.Gate == guard.StatefulSetSupported && observed.Set.Strategy == snapshot.StrategyUnknown
		p.Findings = append(p.Findings, f)
	}
	remarks, replacesPods := observed.Remarks()
	// An edited ConfigMap replaces no pod, but each one reads it at its next start. Of files, only new warnings remain.
	mayDiffer := len(p.Changes) > 0 || p.basis == olderFiles
	if !replacesPods && mayDiffer && len(observed.Successors) > 0 {
		remarks.Warnings = observed.Successors[0].Warnings
	}
	for _, text := range remarks.Warnings {
		p.warn(text)
	}
	for _, text := range remarks.Notes {
		p.advise(text)
	}
	for _, f := range forecast.Verdict.Without(guard.ChangeSafe).Notes() {
		switch text := string(f.Gate) + ": " + f.Note; {
		case f.Gate == guard.QuorumRemains && p.Unguarded:
			p.Notes = append(p.Notes, noteOfInterruption)
		case f.Gate == guard.UpgradeSupported && observed.TargetVersion().Known():
			p.advise(text)
		default:
			p.Notes = append(p.Notes, text)
		}
	}
	if jobs := jobsToRun(observed); len(jobs) > 0 && len(p.PodsToReplace) > 0 && !p.Unguarded {
		p.Notes = append(p.Notes, "the rollout runs these Jobs, which this command does not try: "+strings.Join(jobs, "; "))
	}
	if observed.Paused && !p.Unguarded {
		p.Notes = append(p.Notes, "the StatefulSet is paused, so no rollout begins before you resume it")
	}
	if !p.Unguarded {
		p.Notes = append(p.Notes, scheduleNotes(observed)...)
	}
	p.Notes = slices.Compact(p.Notes)
}

// predictsLeader is false if nobody knows the leader, or nobody would move it.
func (p *proposal) predictsLeader() bool {
	return p.basis == liveMembers && !p.Unguarded && !p.isAsleep
}

// noteOfChangeSafe returns what that gate has not checked. The gate tells it only if it passes, but it also matters if
// the findings are waived.
func noteOfChangeSafe(s snapshot.Snapshot, plan snapshot.Plan) string {
	s.Successors = slices.Clone(s.Successors)
	for i := range s.Successors {
		s.Successors[i].Conflicts = nil
	}
	return guard.JudgeGate(guard.ChangeSafe, s, plan).Note
}
