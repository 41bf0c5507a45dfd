package plan

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/plugin"
	"github.com/etcdroll/etcdroll/internal/plugin/manifest"
	"github.com/etcdroll/etcdroll/internal/plugin/offline"
	"github.com/etcdroll/etcdroll/internal/plugin/revisions"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// judgeAgainst judges the files as judgeFiles would in a healthy cluster that runs the older ones.
func judgeAgainst(ctx context.Context, c *plugin.CLI, source, against manifest.Source, only string, waived []string) error {
	s, err := readSides(c, source, against)
	if err != nil {
		return err
	}
	s.waives = len(waived) > 0
	notes := s.notes()
	proposals, err := s.judgeAll(ctx, c.ClusterFlags(), source, only)
	if err != nil {
		printNotes(c, notes, nil)
		return err
	}
	for _, code := range waive(proposals, waived) {
		notes = append(notes, "--waive "+safetext.Quoted(code)+" matches no finding")
	}
	printNotes(c, notes, proposals)
	return printProposals(c, proposals)
}

func (s sides) judgeAll(ctx context.Context, flags plugin.ClusterFlags, source manifest.Source, only string) ([]proposal, error) {
	pairs := s.pairs(only)
	if !slices.ContainsFunc(pairs, func(p pair) bool { return p.newer != nil }) {
		return nil, nothingToJudge(source, pairs, only)
	}
	var proposals []proposal
	for _, one := range pairs {
		p, err := s.judge(ctx, flags, one, pairs)
		if err != nil {
			return nil, err
		}
		proposals = append(proposals, p)
	}
	return proposals, nil
}

// nothingToJudge is an error and no pass, because a rendering that has failed gives an empty input.
func nothingToJudge(source manifest.Source, removed []pair, only string) error {
	wanted, advice := "that seems to run etcd", "Pass the manifests of etcd, or name the StatefulSet"
	if only != "" {
		wanted, advice = safetext.Quoted(only), "Check the name"
	}
	if len(removed) > 0 {
		set := removed[0].older
		advice = fmt.Sprintf("--against has %s/%s, so a tool that prunes would delete it, and stop all members", set.Namespace, set.Name)
	}
	return fmt.Errorf("-f: %s has no StatefulSet %s. %s", strings.Join(source.Files, ", "), wanted, advice)
}

func (s sides) judge(ctx context.Context, flags plugin.ClusterFlags, one pair, all []pair) (proposal, error) {
	if one.newer == nil {
		return judgeRemoval(one.older, all), nil
	}
	// The claims of a StatefulSet without pods still have the data of its members.
	wakesUp := one.older != nil && podspec.Replicas(one.older) == 0 && podspec.Replicas(one.newer) > 0
	if wakesUp {
		one.older = one.older.DeepCopy()
		one.older.Spec.Replicas = one.newer.Spec.Replicas
	}
	p, err := s.compare(ctx, flags, one)
	if err != nil {
		return p, err
	}
	if wakesUp {
		p.Changes = append(p.Changes, revisions.Change{Field: "spec.replicas", From: "0", To: fmt.Sprint(podspec.Replicas(one.newer))})
	}
	hasConflict := slices.ContainsFunc(p.Findings, func(f finding) bool { return f.Gate == guard.ChangeSafe })
	if s.guessesNamespace && hasConflict {
		p.Notes = append(p.Notes, "the namespace counts as default, also in addresses and certificates. To name another one, add -n")
	}
	s.warnOfPolicies(&p, one)
	if one.older == nil {
		p.excuse("this would keep etcdroll from rolling it out: ", p.onlyHindersEtcdroll)
		p.doubt = cmp.Or(p.doubt, "--against lacks this StatefulSet, so nothing was compared")
		p.Notes = append(p.Notes, "it got only the checks for a first start. If it is not new, check what you have passed to --against. "+
			"adopt -f also checks whether etcdroll can manage it",
			"not checked: whether etcd really starts, and the images, nodes, admission policies and other objects of the cluster")
		return p, nil
	}
	if len(p.Findings) > 0 {
		unchanged := sides{newer: s.older, older: s.older, against: s.against}
		before, err := unchanged.compare(ctx, flags, pair{newer: one.older, older: one.older})
		if err != nil {
			return p, err
		}
		p.excuse("the older manifests have this too, and it can block a rollout: ", func(f finding) bool {
			isOld := slices.ContainsFunc(before.Findings, func(old finding) bool { return old.Key == f.Key && old.What == f.What })
			return isOld && !p.countsAlthoughOld(f)
		})
	}
	if len(p.Findings) > 0 && len(p.ofInput) == 0 {
		for _, text := range s.older.UnknownFields(one.older) {
			p.warnOfInput("--against may not be what runs: " + text)
		}
	}
	s.warnOfDroppedObjects(&p, one.newer)
	s.warnOfBrokenServices(&p, one)
	if p.Unguarded {
		p.Notes = append(p.Notes, "without the label "+events.LabelManaged+", nothing guards its rollout, unless you have adopted it in the cluster")
	}
	p.Notes = append(p.Notes, "not checked: what really runs, the members' health, data and memory use, whether the new pod starts, "+
		"and the images, nodes, Services and other objects that only the cluster has")
	return p, nil
}

// compare runs the gates. A finding that may rest only on what the files do not show becomes a note.
func (s sides) compare(ctx context.Context, flags plugin.ClusterFlags, one pair) (proposal, error) {
	basis, cluster := noPredecessor, offline.Unstarted(one.newer, s.older)
	if one.older != nil {
		basis, cluster = olderFiles, offline.Running(one.older, s.older)
	}
	change := newChange(cluster, s.newer, cluster.Set, one.newer)
	after := change.after(nil)
	observed, err := cluster.Observe(ctx, after, after.set, s.newer)
	if err != nil {
		return proposal{}, err
	}
	if err := s.against.Refusal(cluster.Faults()...); err != nil {
		return proposal{}, err
	}
	if s.waives { // a waiver is for one conflict, and must not take along those that have the same root
		for _, successor := range observed.Successors {
			for i := range successor.Conflicts {
				successor.Conflicts[i].Root = ""
			}
		}
	}
	p := change.describe(ctx, basis, observed.Observation)
	forecast := change.predict(observed.Observation)
	forecast.Verdict = forecast.Verdict.Only(observed.Gates()...)
	if basis == noPredecessor {
		forecast.Plan, forecast.Order = guard.HealthOnly, nil
		forecast.Verdict = guard.Judge(observed.Snapshot, guard.HealthOnly).Only(observed.Gates()...)
	}
	p.addForecast(flags, observed.Observation, forecast)
	p.comparedNothing = len(observed.Successors) == 0
	p.excuseOldHooks(ctx, change)
	p.explainDowngrade(observed.Snapshot)
	p.setAsideUnproven(observed)
	return p, nil
}

// setAsideUnproven notes the objects that the files lack. What stays open gets no note of its own.
func (p *proposal) setAsideUnproven(observed offline.Observation) {
	gaps := observed.NotChecked()
	var open, conflicts []string
	p.Findings = slices.DeleteFunc(p.Findings, func(f finding) bool {
		isUnproven := observed.RestsOnGap(guard.Finding{Gate: f.Gate, Code: f.Code, Key: f.Key, Measured: f.What, Final: f.Final})
		switch {
		case !isUnproven:
		case f.Gate == guard.ChangeSafe && len(gaps) > 0: // its words would state etcd's defaults as facts
			conflicts = append(conflicts, f.Key)
		default:
			open = append(open, unprovenText(f, observed))
		}
		return isUnproven
	})
	if len(conflicts) > 0 {
		open = append(open, "whether the change has "+strings.Join(conflicts, ", "))
	}
	for _, successor := range observed.Successors {
		open = append(open, successor.NotChecked...)
	}
	slices.Sort(open)
	switch rest := strings.Join(slices.Compact(open), "; "); {
	case rest == "":
	case len(gaps) == 0:
		gaps = []string{rest}
	default:
		gaps[len(gaps)-1] += ". Also unknown: " + rest
	}
	for _, text := range gaps {
		p.Notes = append(p.Notes, "not checked: "+text)
	}
}

// explainDowngrade says why the finding stays after the user has followed its remedy.
func (p *proposal) explainDowngrade(s guard.Snapshot) {
	running, target := guard.ParseVersion(s.Member(0).Version), s.TargetVersion()
	membersCanShowIt := running.AtLeast(guard.Version{Major: 3, Minor: 6})
	for i, f := range p.Findings {
		if f.Gate == guard.UpgradeSupported && target.Minor == running.Minor-1 && membersCanShowIt {
			p.Findings[i].Remedy += " Files cannot show that you have done so: then run plan -f without --against."
		}
	}
}

// unprovenText avoids the words of the finding where they speak of permissions or of members that did not answer.
func unprovenText(f finding, observed offline.Observation) string {
	switch {
	case f.Code == guard.Code(roll.ReasonCredentialsInvalid):
		return "whether etcdroll's credentials fit"
	case f.Gate == guard.UpgradeSupported && !guard.ParseVersion(observed.Member(0).Version).Known():
		return "whether etcd supports a change of the version, because the tag of the older image names none"
	}
	return "the files do not show enough to rule out " + f.Key + ": " + f.What
}

// excuse turns findings into warnings.
func (p *proposal) excuse(why string, isExcused func(finding) bool) {
	p.Findings = slices.DeleteFunc(p.Findings, func(f finding) bool {
		excused := isExcused(f)
		if excused {
			p.warn(why + f.Key + ": " + f.What)
		}
		return excused
	})
}

// countsAlthoughOld says whether a finding that both sides have is a reason against this change.
func (p *proposal) countsAlthoughOld(f finding) bool {
	if len(p.PodsToReplace) == 0 {
		return false
	}
	// The older files are taken to run, so the cluster probably has other certificates, or the namespace is wrong.
	contradictsPremise := f.Gate == guard.ChangeSafe || f.Code == guard.Code(roll.ReasonCredentialsInvalid)
	return !contradictsPremise && !p.onlyHindersEtcdroll(f)
}

// onlyHindersEtcdroll says that the finding harms no member, and is about a StatefulSet that etcdroll does not roll out.
func (p *proposal) onlyHindersEtcdroll(f finding) bool {
	isAboutAccess := f.Code == guard.Code(roll.ReasonConfigInvalid) || f.Code == guard.Code(roll.ReasonCredentialsInvalid)
	isAboutSteps := f.Gate == guard.StatefulSetSupported || f.Gate == guard.DisruptionAllowed
	// An invalid config.yaml ends the check early, so a pass would say nothing.
	return p.Unguarded && (isAboutSteps || isAboutAccess && !p.comparedNothing)
}

// warnOfDroppedObjects only warns, because the older files may just be more complete, and not every tool prunes.
func (s sides) warnOfDroppedObjects(p *proposal, set *appsv1.StatefulSet) {
	var dropped []string
	settings := podspec.KeyRef{Kind: "ConfigMap", Name: set.Annotations[events.AnnotationConfig]}
	for _, object := range append(podspec.RequiredObjects(&set.Spec.Template.Spec), settings) {
		name := object.Kind + " " + object.Name
		isDropped := s.older.Creates(object.Kind, set.Namespace, object.Name) && !s.newer.Creates(object.Kind, set.Namespace, object.Name)
		if isDropped && !slices.Contains(dropped, name) {
			dropped = append(dropped, name)
		}
	}
	if len(dropped) > 0 {
		p.warn("the StatefulSet needs " + strings.Join(dropped, ", ") + ", which only --against has. Make sure that your tool does not prune it")
	}
}

// judgeRemoval refuses what looks like a new name. A StatefulSet that is only absent may be in files that were not passed.
func judgeRemoval(set *appsv1.StatefulSet, all []pair) proposal {
	p := newProposal(set, noSuccessor)
	i := slices.IndexFunc(all, func(other pair) bool { return other.older == nil })
	if i < 0 {
		p.warn("a tool that prunes would delete it, and stop all members")
		return p
	}
	added := all[i].newer
	p.find("StatefulSetRenamed", "keep the name and the namespace, or move the data ("+diagnosis.Runbooks+"restore-a-snapshot)",
		"only --against has it, and only -f has %s/%s, which would start without its data. A tool that prunes would also stop all old members",
		added.Namespace, added.Name)
	return p
}

// waive sets aside each finding that has one of the codes, or such a key as FlagsInvalid/FLAG. It returns the codes that
// match none.
func waive(proposals []proposal, codes []string) (unused []string) {
	unused = slices.Clone(codes)
	for i := range proposals {
		p := &proposals[i]
		p.Findings = slices.DeleteFunc(p.Findings, func(f finding) bool {
			names := func(code string) bool { return code == string(f.Code) || code == f.Key }
			isWaived := slices.ContainsFunc(codes, names)
			if isWaived {
				p.Waived, unused = append(p.Waived, f), slices.DeleteFunc(unused, names)
			}
			return isWaived
		})
	}
	return unused
}
