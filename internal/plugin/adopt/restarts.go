package adopt

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/plugin/volumes"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// Each change of the pod template restarts all members, and nothing guards that before the adoption. This file says
// when and how to make such a change.

// afterAdoption is for a change that can wait. adopt refuses as long as a restart would do harm.
func (f adoptFacts) afterAdoption(remedy string) string {
	if f.observed.Template.Data == guard.Ephemeral && !f.observed.Limits.AllowEphemeral {
		return "in the new StatefulSet, " + remedy
	}
	if events.IsManaged(f.set.Labels) {
		return remedy
	}
	return "after the adoption, " + remedy
}

// underTheLock continues the remedy for a change without which adopt refuses.
func (f adoptFacts) underTheLock() string {
	isAtStop := func(r guard.Risk) bool {
		isAccepted := r.Script != "" && slices.Contains(strings.Split(f.observed.Limits.AcceptedScripts, ","), r.Script)
		return podspec.HappensAtStop(r) && !isAccepted
	}
	switch {
	case !f.beforeAdopt.Unlocked():
		return ""
	case slices.ContainsFunc(f.observed.Template.Risks, isAtStop):
		return ". That restarts the pods, so first solve the problem with what they run when they stop"
	}
	return fmt.Sprintf(". In the same apply, set `updateStrategy: {rollingUpdate: {partition: %d}}`, so that no pod "+
		"restarts before the adoption", f.beforeAdopt.Replicas)
}

func (f adoptFacts) hasRiskAtStop() bool {
	return slices.ContainsFunc(f.observed.Template.Risks, podspec.HappensAtStop)
}

// risksWithSteps returns the risks of the template, with the steps that fit it in place of the general remedy.
func (f adoptFacts) risksWithSteps() []guard.Risk {
	risks := slices.Clone(f.observed.Template.Risks)
	hasHook := func(pod *corev1.Pod) bool { return len(podspec.RiskOfPod(pod, f.configMaps)) > 0 }
	podsMayHaveHook := f.fromManifest || slices.ContainsFunc(f.observed.PodObjects, hasHook)
	for i, r := range risks {
		switch {
		case !podspec.HappensAtStop(r):
			risks[i].Remedy += f.underTheLock()
		case !podsMayHaveHook:
		case r.Kind == "" && r.ChartValue.Key == "":
			risks[i].Remedy = "find out what it does. If it removes the member or deletes its data, " + f.removeHook(r)
		default:
			risks[i].Remedy = f.removeHook(r)
		}
	}
	return risks
}

// removeHook returns the steps with which etcd survives the last run of the hook in each pod.
func (f adoptFacts) removeHook(r guard.Risk) string {
	const why = "do not just remove it, because each running pod runs it once more."
	if !f.canRebuildMembers() {
		return why + " Save a snapshot, and restore it into a StatefulSet without it (" +
			diagnosis.Runbooks + "restore-a-snapshot)"
	}
	edit := "In one apply, remove it"
	if r.ChartValue.Key != "" {
		edit += " (chart value " + r.ChartValue.YAML() + ")"
	}
	edit += ", and set `updateStrategy: {type: OnDelete, rollingUpdate: null}`"
	finish := "Set the updateStrategy back, and adopt"
	replace := "For one POD after the other, run `" + f.pluginCommand("replace-member") + " POD --healthy`, " +
		"which copies its data from the others"
	switch {
	case f.member.MayAddItself():
		replace = "Delete one old pod at a time, and only while `" + f.pluginCommand("status") + "` says that all " +
			"members are up, and shows no problem. The start script should add the member again. " +
			"If it does not, status shows the way back"
	case f.member.Value("initial-cluster-state").Text != "existing":
		edit += " and etcd's --initial-cluster-state=existing"
		finish += ". Then set the cluster state back"
	}
	var steps []string
	for i, step := range []string{"Save a snapshot", edit, replace, finish} {
		steps = append(steps, fmt.Sprintf("%d. %s", i+1, step))
	}
	return why + " " + strings.Join(steps, ". ") + " (" + podspec.StopHookGuide + ")"
}

// canRebuildMembers says that the others keep a quorum while one member starts anew, and that its data then lasts.
func (f adoptFacts) canRebuildMembers() bool {
	if f.observed.Set.Replicas < 3 || f.observed.Template.Data != guard.Persistent {
		return false
	}
	_, err := volumes.WithData(f.member)
	return err == nil || f.member.MayAddItself()
}
