package plan

import (
	"context"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/install"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/manifest"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/reach"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/revisions"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/situation"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// judgeFiles judges each StatefulSet of the files that runs in the cluster and that etcdroll manages, or only the named
// one. An unmanaged one must be named, because pipelines rely on the error to notice a label that was dropped.
func judgeFiles(ctx context.Context, c *plugin.CLI, source manifest.Source, only string) error {
	cluster, err := c.Connect()
	if err != nil {
		return err
	}
	files, err := source.Read(c.In, cluster.Namespace)
	if err != nil {
		return err
	}
	var proposals []proposal
	skipped := files.Notes()
	for _, set := range files.StatefulSets() {
		if only != "" && set.Name != only {
			continue
		}
		name, in := set.Namespace+"/"+set.Name, cluster.In(set.Namespace)
		live, err := in.StatefulSet(ctx, set.Name)
		if apierrors.IsNotFound(err) {
			skipped = append(skipped, name+" is not in the cluster. Check a new StatefulSet with kubectl etcdroll adopt -f")
			continue
		}
		if err != nil {
			return err
		}
		change := newChange(in.API, files, live, set)
		change.isInCluster = true
		if change.isUnguarded() && only == "" {
			skipped = append(skipped, name+" was skipped, because etcdroll does not manage it")
			continue
		}
		p, err := judgeInCluster(ctx, in, change, set)
		if err != nil {
			return plugin.WithRemedy("observe "+name, err)
		}
		proposals = append(proposals, p)
	}
	printNotes(c, skipped, proposals)
	const withoutCluster = "kubectl etcdroll plan -f NEW --against OLD"
	switch input := strings.Join(source.Files, ", "); {
	case len(proposals) > 0:
		return printProposals(c, proposals)
	case only != "":
		return fmt.Errorf("-f: %s has no StatefulSet %s that runs in the cluster. Check the name, -n and --context. To judge it without a cluster, run: %s",
			input, only, withoutCluster)
	default:
		return fmt.Errorf("-f: %s has no StatefulSet that runs in the cluster and that etcdroll manages. Check its label, -n and --context. "+
			"To judge one that is not adopted, run kubectl etcdroll plan NAME -f FILE, or without a cluster: %s", input, withoutCluster)
	}
}

func judgeInCluster(ctx context.Context, c *plugin.Cluster, change change, written *appsv1.StatefulSet) (p proposal, err error) {
	ctx, cancel := context.WithTimeout(ctx, planTimeout)
	defer cancel()
	if podspec.Replicas(change.live) == 0 {
		p, err = judgeSleeping(ctx, c, change, written)
	} else {
		p, err = judgeRunning(ctx, c, change)
	}
	if err != nil {
		return p, err
	}
	if budgets, err := c.API.Budgets(ctx, p.Namespace); err == nil { // otherwise the gate says that they cannot be read
		p.warnOfBudgets(change, budgets, withApplied(budgets, change.files.Budgets(p.Namespace)))
	}
	return p, nil
}

func judgeRunning(ctx context.Context, c *plugin.Cluster, change change) (proposal, error) {
	earlier, _ := revisions.Read(ctx, c, change.live) // without the permission, all pods count as outdated
	observer := c.Observer(change.after(earlier))
	observer.Present = c.API
	view, target := install.NewFunctionView(ctx, c), events.Target{Namespace: change.live.Namespace, Name: change.live.Name}
	change.hasLockPolicy = func() bool { return view.HasLockPolicy(ctx) }
	limited := *observer
	if !change.isUnguarded() {
		limited.MayReadSecret, limited.Rehearse = view.MayRead, view.Rehearses()
	}
	observed, _, err := limited.Measure(ctx, target)
	if err == nil && change.followsMemberList(observed.Snapshot) {
		// The pods of the removed members fail, and this change is their cure.
		change.shrunk = withReplicas(change.live, int32(podspec.Replicas(change.proposed)))
		change.shrunk.Status.Replicas = *change.shrunk.Spec.Replicas
		observer.API, limited.API = change.after(earlier), change.after(earlier)
		observed, _, err = limited.Measure(ctx, target)
	}
	if err != nil {
		return proposal{}, err
	}
	p := change.describe(ctx, liveMembers, observed)
	if pod := restartingPod(observed.Observed); pod >= 0 {
		p.Notes = append(p.Notes, "a rollout is under way, and etcdroll is restarting "+observed.Set.PodName(pod))
	}
	forecast := change.liveForecast(observed)
	p.addForecast(c.Flags, observed, forecast)
	if note := noteOfChangeSafe(observed.Snapshot, forecast.Plan); note != "" {
		p.Notes = append(p.Notes, string(guard.ChangeSafe)+": "+note)
	}
	if p.Notes = append(p.Notes, view.Notes...); view.Denied { // the user may see a fault in a Secret that etcdroll would miss
		if observed, _, err = observer.Measure(ctx, target); err != nil {
			return proposal{}, err
		}
		var own proposal
		own.addForecast(c.Flags, observed, change.liveForecast(observed))
		for _, f := range own.Findings {
			if !slices.ContainsFunc(p.Findings, func(other finding) bool { return other.Key == f.Key }) {
				p.Findings = append(p.Findings, f)
			}
		}
	}
	p.etcd = situation.HealthOf(change.live, observed.Observed).String()
	p.blameNoUnreachedMember(observed.Snapshot)
	p.excuseOldHooks(ctx, change)
	p.judgeServices(ctx, change, observed.PodObjects)
	p.recall(c.Flags, observed.Observed)
	p.warnOfLivePolicies(ctx, c, change, observed.PodObjects)
	p.warnOfNodes(ctx, c, change, observed.PodObjects)
	p.judgeJobs(ctx, c, view, change, observed)
	if p.Unguarded {
		p.warn("nothing guards its rollout, because etcdroll does not manage it. To change that, first run: " +
			c.Flags.PluginCommand("adopt", target.Namespace, target.Name))
		err = p.excuseMissingAccess(ctx, c, change, observed)
	}
	return p, err
}

// liveForecast has the gates that say whether the rollout could begin.
func (c change) liveForecast(observed *observe.Observation) roll.Forecast {
	forecast := c.predict(observed)
	if pod := restartingPod(observed.Observed); pod >= 0 {
		forecast = c.despiteRestart(observed.Observed, forecast, pod)
	}
	forecast.Verdict = forecast.Verdict.For(guard.ForAdopt)
	if problemOf(observed) != nil { // no member may have answered
		forecast.Verdict = forecast.Verdict.Only(guard.ForAdopt.Gates(guard.ReadsPods)...)
	}
	return forecast
}

// blameNoUnreachedMember keeps the finding, because the change was not judged in full. It is of no gate, because the
// function may well reach the members.
func (p *proposal) blameNoUnreachedMember(s snapshot.Snapshot) {
	why := reach.WhyNone(s)
	for i, f := range p.Findings {
		if f.Gate == guard.MembersReachable && why != "" {
			p.Findings[i] = finding{Code: f.Code, Key: f.Key, What: why, Remedy: reach.Remedy, Setting: f.Setting}
			p.reachesNoMember = true
		}
	}
}

// excuseMissingAccess is for a StatefulSet that is not adopted, and so has no config.yaml yet. If etcdroll cannot reach
// the members without one, that is no fault of the change.
func (p *proposal) excuseMissingAccess(ctx context.Context, c *plugin.Cluster, proposed change, observed *observe.Observation) error {
	problem := observed.ConfigProblem
	if problem == nil || len(observed.Successors) == 0 {
		return nil
	}
	unchanged := change{present: c.API, live: proposed.live, proposed: proposed.live}
	now, _, err := c.Observer(unchanged.after(nil)).Measure(ctx, observed.Target)
	if err != nil || now.ConfigProblem == nil || now.ConfigProblem.Message != problem.Message {
		return err
	}
	p.Findings = slices.DeleteFunc(p.Findings, func(f finding) bool { return f.Code == snapshot.Code(problem.Reason) })
	p.warn("not checked: the health, the versions and the member list of etcd, because this command cannot ask the members: " +
		c.Flags.InMessage(problem.Message) + ". With --against, it takes the versions and the member list from the older manifests")
	return nil
}
