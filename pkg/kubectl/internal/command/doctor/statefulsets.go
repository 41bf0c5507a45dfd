package doctor

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/internal/stored/ownership"
	"github.com/etcdroll/etcdroll/internal/template/rehearsal"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/evidence"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/install"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/situation"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

// This file has the checks of the StatefulSets themselves.

// checkEach checks the StatefulSets at the same time, and returns the findings in their order.
func checkEach(sets []*appsv1.StatefulSet, one func(*appsv1.StatefulSet) []check.Finding) []check.Finding {
	return slices.Concat(plugin.MapAtOnce(sets, one)...)
}

// checkSet has the checks whose findings stand together for each managed StatefulSet.
func (e *examination) checkSet(ctx context.Context, set *appsv1.StatefulSet) []check.Finding {
	c := e.In(set.Namespace)
	return slices.Concat(
		named("Jobs", e.installations[set.Namespace].Mistakes(ctx, c, set)),
		named("Rehearsal", e.checkRehearsal(ctx, set)),
		// These three never count as unknown, because that would change the exit code for a user who may not list pods.
		named("Nodes", evidence.CheckNodes(ctx, c, observe.Read(set, e.pods[set].Named, e.Clock()))),
		named("Claims", e.checkClaims(ctx, set)),
		named("Budgets", e.checkBudgets(ctx, set)),
	)
}

// wasManaged reports whether etcdroll has ever written to the StatefulSet. If not, the lock is its owner's, and
// remove would let the next template restart the members unguarded.
func wasManaged(set *appsv1.StatefulSet) bool {
	return set.Annotations[keys.AnnotationPhase] != "" || set.Annotations[keys.AnnotationRollout] != ""
}

// checkServed reports StatefulSets that have the label of etcdroll, although no installation manages
// them.
func (e *examination) checkServed() []check.Finding {
	var list []check.Finding
	for _, set := range e.managed {
		name, in := set.Namespace+"/"+set.Name, e.installations[set.Namespace]
		watched := in.Settings.Watches(set.Namespace)
		found := check.Finding{Severity: check.Stop, Code: "NamespaceNotServed",
			What: "changes of the template of " + name + " do not reach its pods, because etcdroll is not installed for its namespace"}
		switch {
		case in.Found == snapshot.Yes && watched == snapshot.Yes:
			continue
		case in.Found != snapshot.Unknown && watched == snapshot.No:
			found.Remedy = in.AddNamespace(set.Namespace)
		case in.Found != snapshot.No:
			found = e.noRight("see whether etcdroll is installed for " + name)
		case set.Namespace == e.Namespace: // checkInstalled has the remedy
			found = check.Finding{Severity: check.Stop, Code: "NotInstalled", What: name + " waits for this installation", Remedy: "install etcdroll as shown above"}
		case wasManaged(set) && !in.HasObjects: // etcdroll was uninstalled
			found.Remedy = "let Kubernetes update the StatefulSet by itself, with the command. Or install etcdroll for the namespace: " + install.SeveralNamespaces
			found.Commands = []string{e.Flags.PluginCommand("remove", set.Namespace, set.Name)}
		default:
			found.Remedy = "to see how to install or repair it, run: " + e.Flags.DoctorCommand(set.Namespace)
		}
		list = append(list, found)
	}
	return list
}

// checkForgotten reports StatefulSets that are locked without the label of etcdroll: the partition prevents
// Kubernetes from replacing any pod. It also reports those that have lost both.
func (e *examination) checkForgotten() []check.Finding {
	var list []check.Finding
	for _, set := range e.sets {
		s := plugin.ReadSet(set)
		runsEtcd := slices.ContainsFunc(set.Spec.Template.Spec.Containers, func(c corev1.Container) bool { return strings.Contains(c.Image, "etcd") })
		forEtcdroll := plugin.IsMarked(set) || runsEtcd // a StatefulSet of another program may have a partition for its own reasons
		adopt := e.Flags.PluginCommand("adopt", s.Namespace, s.Name)
		if ownership.LostLabel(set) && !s.LockedByPartition() {
			list = append(list, check.Finding{Severity: check.Warn, Code: "LabelLost", Commands: []string{adopt},
				What:   fmt.Sprintf("%s/%s has lost the label %s, so Kubernetes replaces its pods without the gates", s.Namespace, s.Name, keys.LabelManaged),
				Remedy: "if you want that, run: " + e.Flags.PluginCommand("remove", s.Namespace, s.Name) + ". Otherwise put the label into the manifest, and run the command"})
		}
		if !s.LockedByPartition() || !forEtcdroll || s.Managed {
			continue
		}
		found := check.Finding{Severity: check.Stop, Code: "LockedButUnmanaged",
			What:     fmt.Sprintf("changes of the template of %s/%s do not reach its pods, because its partition locks it, and etcdroll does not manage it", s.Namespace, s.Name),
			Remedy:   "if another tool lowers the partition for its rollouts, retire that tool first. Then let etcdroll manage the StatefulSet, with the command",
			Commands: []string{adopt}}
		if wasManaged(set) {
			found.Remedy = "if it has lost its label by mistake, run: " + adopt + ". Otherwise let Kubernetes update it by itself, with the command"
			found.Commands = []string{e.Flags.PluginCommand("remove", s.Namespace, s.Name)}
		}
		list = append(list, found)
	}
	return list
}

// checkFlux reports labels and annotations of etcdroll that Flux removes with its next apply.
func (e *examination) checkFlux() []check.Finding {
	var list []check.Finding
	for _, set := range e.managed {
		names := plugin.KeysThatFluxRemoves(set)
		if len(names) == 0 || !plugin.IsAppliedByFlux(set) {
			continue
		}
		verb := "adopt"
		if keys.IsPaused(set.Annotations) { // adopt would advise to end the pause
			verb = "pause"
		}
		list = append(list, check.Finding{Severity: check.Stop, Code: "OldFieldManager",
			What: fmt.Sprintf("Flux removes %s from %s/%s unless Git has them, because the name of their field manager begins with \"kubectl\"",
				strings.Join(names, ", "), set.Namespace, set.Name),
			Remedy:   "move them to the field manager " + plugin.FieldManager + " with the command",
			Commands: []string{e.Flags.PluginCommand(verb, set.Namespace, set.Name)}})
	}
	return list
}

// checkDrains only warns, because a refusal is the installation at work.
func (e *examination) checkDrains() (list []check.Finding) {
	for _, set := range e.managed {
		if r := plugin.RefusedDrain(set, e.Clock()); r != nil {
			list = append(list, check.Finding{Severity: check.Warn, Code: "DrainRefused",
				What:   fmt.Sprintf("a drain was refused for %s/%s %s ago: %s", set.Namespace, set.Name, max(0, e.Clock().Sub(r.At)).Truncate(time.Second), e.Flags.InMessage(r.Why)),
				Remedy: "if this does not end, look at the members: " + e.Flags.PluginCommand("status", set.Namespace, set.Name)})
		}
	}
	return list
}

// checkLoops passes on the writes that the function has found undone again and again.
func (e *examination) checkLoops() (list []check.Finding) {
	for _, set := range e.managed {
		for _, loop := range observe.Read(set, nil, e.Clock()).Loops() {
			list = append(list, check.Finding{Severity: check.Warn, Code: "WriteUndone",
				What: set.Namespace + "/" + set.Name + ": " + loop.What}.Advising(loop.Advice))
		}
	}
	return list
}

func (e *examination) checkClaims(ctx context.Context, set *appsv1.StatefulSet) []check.Finding {
	cluster := evidence.DeletedClaims(ctx, e.In(set.Namespace), set, e.pods[set])
	found := situation.ClaimsWarning(cluster, cluster.DeletedClaims())
	for i := range found {
		found[i].What = "in " + set.Namespace + "/" + set.Name + ", " + found[i].What
	}
	return found
}

// checkWrites tries an empty write to each managed StatefulSet of the namespace.
func (e *examination) checkWrites(ctx context.Context) []check.Finding {
	list := e.installation.TryWrites(ctx, e.managedHere()...)
	if len(list) > 1 { // then not every write has passed
		return slices.DeleteFunc(list, func(f check.Finding) bool { return f.Severity == check.Passed })
	}
	return list
}

// checkRehearsal reports what the next rehearsal would lack, and what the last one has lacked. A dry run does not show
// every cause, such as full nodes.
func (e *examination) checkRehearsal(ctx context.Context, set *appsv1.StatefulSet) (list []check.Finding) {
	if s, problem, err := e.SettingsOf(ctx, set); problem == nil && err == nil {
		list = e.installations[set.Namespace].RehearsalNotes(ctx, e.In(set.Namespace), set, s)
	}
	return append(list, lastRehearsal(set)...)
}

// lastRehearsal reports that the latest rollout with Jobs has gone on without its rehearsal, or without its trial.
func lastRehearsal(set *appsv1.StatefulSet) []check.Finding {
	record := stored.Read(set.Annotations).Record
	var last rollout.Jobs
	for _, r := range append(record.History, record.Summary()) {
		if r.Jobs.Begun() {
			last = r.Jobs
		}
	}
	var what string
	switch {
	case last.Skipped != "":
		what = "was skipped, because " + terminal.OneLine(last.Skipped)
	case last.Dropped != "" && last.Trial.Stage != rehearsal.StageServed:
		what = "has not started etcd, because " + terminal.OneLine(last.Dropped)
	default:
		return nil
	}
	return []check.Finding{{Severity: check.Note, Code: "RehearsalSkipped", Remedy: install.AdmitRehearsals,
		What: "a rehearsal of " + set.Namespace + "/" + set.Name + " " + what + ". While that lasts, a bad template can stop a member"}}
}
