package remove

import (
	"fmt"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	"sigs.k8s.io/structured-merge-diff/v7/fieldpath"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/advice/runbook"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored/ownership"
	"github.com/etcdroll/etcdroll/internal/stored/patch"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/evidence"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/situation"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// removeFacts has everything on which the answer of remove depends.
type removeFacts struct {
	set      *appsv1.StatefulSet
	observed roll.Observed
	outdated []string // pods that run an older template
	notReady string   // the first pod that is missing, terminating or not Ready; or ""
	flags    plugin.ClusterFlags
}

// newRemoveFacts finds the outdated pods and the first pod that is not Ready. If the StatefulSet were
// unlocked now, Kubernetes would replace all outdated pods without the checks of etcdroll.
func newRemoveFacts(live *evidence.LiveSet) removeFacts {
	f := removeFacts{set: live.Set, observed: observe.Read(live.Set, live.Pods.Named, live.Now()), flags: live.Cluster.Flags}
	for i := range f.observed.Set.Replicas { // f.observed.Pods lacks the pods of a StatefulSet that is too large for etcdroll
		name := f.observed.Set.PodName(i)
		pod := observe.Pod(live.Pods[name], live.Set.UID)
		if !pod.Usable() && f.notReady == "" {
			f.notReady = name
		}
		if !pod.Missing() && f.observed.Set.Outdated(pod) {
			f.outdated = append(f.outdated, name)
		}
	}
	return f
}

// refusal returns why the StatefulSet must stay locked, so that Kubernetes replaces no pod by itself,
// and the command that helps. Both are empty if unlocking restarts no pod. etcdrollWorks says that etcdroll
// can still finish a rollout of the StatefulSet.
func (f removeFacts) refusal(etcdrollWorks bool) (reason string, remedy advice.Advice) {
	o := f.observed
	finishRollout := advice.Say("").Run("To wait until etcdroll has finished", "kubectl etcdroll wait NAME")
	switch {
	case !etcdrollWorks:
		finishRollout = advice.Say("Install etcdroll, if it is not installed.").Run("To let it replace them first", "kubectl etcdroll adopt NAME")
	case o.Paused:
		finishRollout = advice.Say("The rollout is paused.").Run("To continue", "kubectl etcdroll resume NAME")
	case o.NeedsApproval():
		finishRollout = advice.Say("The template is not approved.").Run("To see how to approve it", "kubectl etcdroll status NAME")
	case o.Blocked():
		finishRollout = advice.Say("The rollout is blocked.").Run("To see why, and what to do", "kubectl etcdroll status NAME")
	}
	// An eviction opens a record too, which the function does not close during a pause.
	hasNothingToCheck := o.Paused && o.Record.Step == nil && len(o.Record.Pods) == 0
	switch {
	case !o.Set.StatusCurrent():
		return "Kubernetes has not processed its latest change yet", advice.Say("").Run("In a few seconds", "kubectl etcdroll remove NAME")
	case etcdrollWorks && situation.IsHalted(o): // without etcdroll, nothing can resume the rollout
		return fmt.Sprintf("its rollout is halted (%s)", o.Status.Reason),
			advice.Say("Correct the template.").Run("To try the same template again", "kubectl etcdroll resume NAME")
	case etcdrollWorks && f.isEvicting():
		if o.Paused {
			finishRollout = advice.Say("").Run("When the pod is back", "kubectl etcdroll remove NAME")
		}
		return "pod " + o.Set.PodName(o.Record.Eviction.Index) + " is being evicted", finishRollout
	case len(f.outdated) > 0:
		return "Kubernetes would otherwise replace these outdated pods now, without any check: " + strings.Join(f.outdated, ", "), finishRollout
	case f.notReady != "":
		const wait = "kubectl -n NAMESPACE wait statefulset/%s --for=jsonpath='{.status.readyReplicas}'=%d --timeout=5m"
		return "pod " + f.notReady + " is missing or not Ready", advice.Say("").Run("To wait for it", fmt.Sprintf(wait, f.set.Name, o.Set.Replicas))
	case etcdrollWorks && situation.IsRolling(o) && !hasNothingToCheck:
		return "etcdroll still checks the new pods", finishRollout
	}
	return "", advice.Advice{}
}

// isEvicting asks the pod, because the record keeps an eviction until the function writes again.
func (f removeFacts) isEvicting() bool {
	o, eviction := f.observed, f.observed.Record.Eviction
	if eviction == nil || eviction.Index >= o.Set.Replicas {
		return false
	}
	pod := o.Pod(eviction.Index)
	mayStillHappen := pod.UID == eviction.PodUID && o.Now.Sub(eviction.At) < o.Limits.EvictWindow
	return mayStillHappen || !pod.Usable()
}

// change returns a patch that unlocks the StatefulSet and removes all labels and annotations of
// etcdroll. lines has one for each change, with the old value.
func (f removeFacts) change() (body map[string]any, lines []string) {
	if f.observed.Set.Deleting {
		return nil, nil
	}
	removedLabels := map[string]any{}
	for _, key := range plugin.KeysOfEtcdroll(f.set.Labels) {
		removedLabels[key] = nil
		lines = append(lines, fmt.Sprintf("label %s: %q -> removed", key, f.set.Labels[key]))
	}
	removedAnnotations := map[string]any{}
	count := 0 // of those that etcdroll wrote
	for _, key := range plugin.KeysOfEtcdroll(f.set.Annotations) {
		removedAnnotations[key] = nil
		if patch.WritesAnnotation(key) {
			count++
		} else { // a person wrote this one, and may want to set it again
			lines = append(lines, fmt.Sprintf("annotation %s: %q -> removed", key, terminal.OneLine(f.set.Annotations[key])))
		}
	}
	if count > 0 {
		lines = append(lines, fmt.Sprintf("annotations that etcdroll wrote: %d -> removed", count))
	}
	owners, _ := ownership.Released(f.set.ManagedFields, plugin.FieldManager)
	body = map[string]any{"metadata": map[string]any{
		"managedFields":   owners,                // in this request, or the label would count as lost
		"resourceVersion": f.set.ResourceVersion, // the API server refuses the patch if the template has changed since the pods were read
		"uid":             f.set.UID,
		"labels":          removedLabels,
		"annotations":     removedAnnotations,
	}}
	// Without the label, a partition that does not lock the StatefulSet belongs to its owner.
	s := f.observed.Set
	hasPartition := s.Strategy == snapshot.RollingUpdate && s.Partition > 0
	if s.LockedByPartition() || s.Managed && hasPartition {
		body["spec"] = patch.SpecWithPartition(0)
		lines = append(lines, fmt.Sprintf("spec.updateStrategy.rollingUpdate.partition: %d -> 0 (unlocked)", s.Partition))
	}
	return body, lines
}

var managedLabel = fieldpath.MakePathOrDie("metadata", "labels", keys.LabelManaged)

// next says how the StatefulSet is updated from now on, and what its owner must still change outside the
// cluster.
func (f removeFacts) next() []advice.Advice {
	list := []advice.Advice{advice.Say("Kubernetes now updates the pods by itself when you change the template")}
	if f.observed.Set.Strategy == snapshot.OnDelete {
		list[0] = advice.Say("under OnDelete, a pod gets a new template only when you restart it (" + runbook.Address + "restart-a-member-by-hand)")
	} else if len(f.outdated) > 0 {
		list = append(list, advice.Say("Kubernetes now replaces "+strings.Join(f.outdated, ", ")+".").
			Run("To wait for this", f.flags.Kubectl(f.set.Namespace, "rollout status statefulset/%s", f.set.Name)))
	}
	from := "your manifest too"
	if tools := f.toolsThatLock(); len(tools) > 0 {
		from = "the manifest too, which " + strings.Join(tools, " and ") + " applied"
	}
	list = append(list, advice.Say("remove the label "+keys.LabelManaged+" and the partition from "+from+". Otherwise, the next deployment locks the StatefulSet again"))
	if strings.Contains(f.set.Annotations["pulumi.com/waitFor"], keys.Prefix) {
		list = append(list, advice.Say("remove the annotation pulumi.com/waitFor from the Pulumi program. Otherwise, Pulumi waits for etcdroll"))
	}
	return list
}

// toolsThatLock returns the tools, such as argocd-controller, that applied the label of etcdroll or the
// partition from a manifest. They would do so again.
func (f removeFacts) toolsThatLock() []string {
	var tools []string
	for _, entry := range f.set.ManagedFields {
		fields := ownership.OwnedFields(entry)
		locks := fields.Has(managedLabel) || fields.Has(ownership.Partition)
		if locks && !plugin.IsByHand(entry.Manager) && entry.Manager != keys.FieldManager {
			tools = append(tools, terminal.OneLine(entry.Manager))
		}
	}
	return tools
}
