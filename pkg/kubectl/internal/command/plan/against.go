package plan

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/advice/runbook"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/manifest"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/offline"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// judgeAgainst judges the files as judgeFiles would in a healthy cluster that runs the older ones.
func judgeAgainst(ctx context.Context, c *plugin.CLI, source, against manifest.Source, only string, waived []string) error {
	s, err := readSides(c, source, against)
	if err != nil {
		return err
	}
	s.waives = len(waived) > 0
	notes := s.notes()
	proposals, err := s.judgeAll(ctx, source, only)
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

func (s sides) judgeAll(ctx context.Context, source manifest.Source, only string) ([]proposal, error) {
	pairs := s.pairs(only)
	if !slices.ContainsFunc(pairs, func(p pair) bool { return p.newer != nil }) {
		return nil, nothingToJudge(source, pairs, only)
	}
	proposals := make([]proposal, len(pairs))
	for i, one := range pairs {
		var err error
		switch {
		case one.newer == nil:
			proposals[i] = judgeRemoval(one.older, pairs)
		case one.older == nil:
			proposals[i], err = s.judgeFirstStart(ctx, one)
		default:
			proposals[i], err = s.judgeChange(ctx, one)
		}
		if err != nil {
			return nil, err
		}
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

func (s sides) judgeFirstStart(ctx context.Context, one pair) (proposal, error) {
	c, err := s.compare(ctx, one)
	if err != nil {
		return proposal{}, err
	}
	p := s.conclude(ctx, c, proposal{})
	s.warnOfPolicies(&p, one)
	p.doubt = cmp.Or(p.doubt, "--against lacks this StatefulSet, so nothing was compared")
	p.Notes = append(p.Notes, "it got only the checks for a first start. If it is not new, check what you have passed to --against. "+
		"adopt -f also checks whether etcdroll can manage it",
		"not checked: whether etcd really starts, and the images, nodes, admission policies and other objects of the cluster")
	return p, nil
}

func (s sides) judgeChange(ctx context.Context, one pair) (proposal, error) {
	neverApplied := s.older.Mended(one.older)
	one.older = one.older.DeepCopy()
	oldFault, _ := selectorFault(one.older.Spec.Selector, one.older)
	if newFault, _ := selectorFault(one.newer.Spec.Selector, one.newer); oldFault != "" && newFault == "" {
		neverApplied, one.older.Spec.Selector = append(neverApplied, oldFault), one.newer.Spec.Selector
	}
	p, c, err := s.judgeTemplates(ctx, one)
	if err != nil {
		return proposal{}, err
	}
	if len(neverApplied) > 0 && len(p.Findings) == 0 {
		// The values of the repair count as unchanged, so only the checks for a first start judge them.
		first, err := s.judgeFirstStart(ctx, pair{newer: one.newer})
		if err != nil {
			return proposal{}, err
		}
		p.Findings = lookup.Where(first.Findings, func(f finding) bool { return f.Gate == guard.ChangeSafe })
	}
	if len(p.Findings) > 0 && len(p.ofInput) == 0 {
		for _, text := range s.older.UnknownFields(one.older) {
			p.warnOfInput("--against may not be what runs: " + text)
		}
	}
	for _, text := range neverApplied {
		p.warnOfInput("--against cannot be what runs, so only the rest was compared: " + text)
	}
	pods := c.observed.PodObjects
	if p.isAsleep && podspec.Replicas(c.change.proposed) == 0 {
		pods = nil
	}
	p.judgeServices(ctx, c.change, pods)
	p.warnOfBudgets(c.change, s.older.Budgets(p.Namespace), s.newer.Budgets(p.Namespace))
	s.warnOfPrunedData(&p, c.change)
	one.newer = c.change.proposed
	s.warnOfPolicies(&p, one)
	s.warnOfUnknownVersion(&p, one)
	s.warnOfAbsentObjects(&p, one)
	if p.Unguarded {
		p.Notes = append(p.Notes, "without the label "+keys.LabelManaged+", nothing guards its rollout, unless you have adopted it in the cluster")
	}
	p.Notes = append(p.Notes, "not checked: what really runs, the members' health, data and memory use, whether the new pod starts, "+
		"and the images, nodes, Services and other objects that only the cluster has")
	return p, s.judgeDroppedServices(&p, one)
}

// judgeTemplates returns what the gates say of the change, less what they say of the older side too.
func (s sides) judgeTemplates(ctx context.Context, one pair) (proposal, comparison, error) {
	c, err := s.compare(ctx, one)
	if err != nil {
		return proposal{}, c, err
	}
	p := s.conclude(ctx, c, s.unchanged(ctx, one.older, c))
	p.adviseForSleep()
	return p, c, nil
}

// unchanged returns what the gates say of the older manifests themselves. If the change restarts the pods, so does this,
// because some rules judge only a pod that is replaced. If it fails, everything counts as the work of the change.
func (s sides) unchanged(ctx context.Context, older *appsv1.StatefulSet, changed comparison) proposal {
	older = cmp.Or(changed.change.awake, older)
	same := older.DeepCopy()
	if restarts := len(changed.proposal.PodsToReplace) > 0; restarts {
		metav1.SetMetaDataAnnotation(&same.Spec.Template.ObjectMeta, "restarted", "for a comparison")
	}
	s.newer = s.older
	c, _ := s.compare(ctx, pair{newer: same, older: older})
	return c.proposal
}

// comparison is all that the gates say of a change, with what they have seen.
type comparison struct {
	proposal proposal
	change   change
	observed offline.Observation
}

func (s sides) compare(ctx context.Context, one pair) (comparison, error) {
	basis, cluster := noPredecessor, offline.Unstarted(one.newer, s.older)
	if one.older != nil {
		basis, cluster = olderFiles, offline.Running(one.older, s.older)
	}
	change := newChange(cluster, s.newer, cluster.Set, one.newer)
	change.isInCluster = s.isOlderOfCluster
	// The claims of a StatefulSet without pods still have the data of its members.
	isAsleep := basis == olderFiles && podspec.Replicas(one.older) == 0
	if isAsleep {
		cluster = offline.Running(change.asAwake(ctx, s.lastRun), s.older)
		change.present, change.awake = cluster, cluster.Set
	}
	after := change.after(nil)
	observed, err := cluster.Observe(ctx, after, after.set, s.newer)
	if err != nil {
		return comparison{}, err
	}
	if err := s.against.Refusal(cluster.Faults...); err != nil {
		return comparison{}, err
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
	if p.isAsleep = isAsleep; isAsleep { // its members start together, and none has to stop
		forecast.Verdict = forecast.Verdict.Without(guard.QuorumRemains, guard.DisruptionAllowed)
	}
	if basis == noPredecessor {
		forecast.Plan, forecast.Order = snapshot.HealthOnly, nil
		forecast.Verdict = guard.Judge(observed.Snapshot, snapshot.HealthOnly).Only(observed.Gates()...)
	}
	p.addForecast(s.flags, observed.Observation, forecast)
	p.isStranger = p.Unguarded && one.newer.Annotations[keys.AnnotationConfig] == ""
	return comparison{p, change, observed}, nil
}

// conclude leaves of the comparison what concerns the author of the change.
func (s sides) conclude(ctx context.Context, c comparison, unchanged proposal) proposal {
	p := c.proposal
	p.demoteOldWarnings(unchanged)
	if p.basis == olderFiles {
		p.excuseOldHooks(ctx, c.change)
	}
	p.weighFindings(unchanged, c.observed)
	p.noteGaps(c.observed)
	mayRestOnNamespace := func(f finding) bool {
		return slices.Contains([]snapshot.Code{snapshot.CodePeerURLMismatch, snapshot.CodePeerCertificateInvalid, snapshot.CodeClientURLInvalid}, f.Code)
	}
	if s.guessesNamespace && slices.ContainsFunc(p.Findings, mayRestOnNamespace) {
		p.warn("the namespace counts as default, also in addresses and certificates. To name another one, add -n")
	}
	return p
}

// judgeRemoval refuses what looks like a new name. A StatefulSet that is only absent may be in files that were not passed.
func judgeRemoval(set *appsv1.StatefulSet, all []pair) proposal {
	p := newProposal(set, noSuccessor)
	i := slices.IndexFunc(all, func(other pair) bool { return other.older == nil })
	if i < 0 {
		text := "a tool that prunes would delete it, and stop all members"
		if deletesClaims(set, retentionOf(set).WhenDeleted) {
			text += ". Under whenDeleted: Delete, Kubernetes would delete their claims too"
		}
		p.warn(text)
		return p
	}
	added := all[i].newer
	p.find("StatefulSetRenamed", "keep the name and the namespace, or move the data ("+runbook.Address+"restore-a-snapshot)",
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
