package adopt

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/advice/runbook"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/volumes"
)

// Each change of the pod template restarts all members, and nothing guards that before the adoption. This file says
// when and how to make such a change.

// afterAdoption is for a change that can wait. adopt refuses as long as a restart would do harm.
func (f adoptFacts) afterAdoption(remedy string) string {
	if f.observed.Template.Data == snapshot.Ephemeral && !f.observed.Limits.AllowEphemeral {
		return "in the new StatefulSet, " + remedy
	}
	if keys.IsManaged(f.set.Labels) {
		return remedy
	}
	return "after the adoption, " + remedy
}

// underTheLock continues the remedy for a change without which adopt refuses.
func (f adoptFacts) underTheLock() string {
	isAtStop := func(r snapshot.Risk) bool {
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

// risksWithSteps returns the risks of the template, with the advice that fits it in place of the general remedy.
func (f adoptFacts) risksWithSteps() []snapshot.Risk {
	risks := slices.Clone(f.observed.Template.Risks)
	hasHook := func(pod *corev1.Pod) bool { return len(podspec.RiskOfPod(pod, f.configMaps)) > 0 }
	podsMayHaveHook := f.fromManifest || slices.ContainsFunc(f.observed.PodObjects, hasHook)
	for i, r := range risks {
		switch {
		case !podspec.HappensAtStop(r):
			risks[i].Remedy += f.underTheLock()
		case !podsMayHaveHook:
		case r.Kind == "" && r.ChartValue.Key == "":
			risks[i].Remedy = "if it removes the member or deletes its data, follow the guide (" + f.guideForHook() + ")"
		default:
			risks[i].Remedy = f.removeHook(r)
		}
	}
	return risks
}

// removeHook only links the steps, because they replace each member, and the guide begins with what can be lost.
func (f adoptFacts) removeHook(r snapshot.Risk) string {
	hook, why := "it", "each running pod runs it once more"
	if r.ChartValue.Key != "" && !f.helmOwns() {
		hook += " (chart value " + r.ChartValue.YAML() + ")"
	}
	if !f.member.MayAddItself() {
		why += ", and its start shows no `member add`"
	}
	return "remove " + hook + " only as the guide says: " + why + " (" + f.guideForHook() + ")"
}

// guideForHook is the one whose steps etcd survives.
func (f adoptFacts) guideForHook() string {
	if f.canRebuildMembers() {
		return podspec.StopHookGuide
	}
	return runbook.Address + "restore-a-snapshot"
}

// canRebuildMembers says that the others keep a quorum while one member starts anew, and that its data then lasts.
func (f adoptFacts) canRebuildMembers() bool {
	if f.observed.Set.Replicas < 3 || f.observed.Template.Data != snapshot.Persistent {
		return false
	}
	_, err := volumes.WithData(f.member)
	return err == nil || f.member.MayAddItself()
}
