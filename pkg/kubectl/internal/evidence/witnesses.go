package evidence

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	resources "k8s.io/component-helpers/resource"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/volumes"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

const describePod = "kubectl describe pod POD"

// readWitnesses takes the log of a container that has ended from the failure, which is about the same run.
func (e *reader) readWitnesses(ctx context.Context, c *plugin.Cluster, pod *corev1.Pod) diagnosis.Witnesses {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	w, state := diagnosis.Witnesses{Pod: pod.Name, Command: describePod}, observe.Pod(pod, "")
	w.Add("state", state.Detail)
	if pod.Spec.NodeName == "" {
		quoteDemands(ctx, c, &w, pod)
	}
	quoteEvents(&w, eventsOfPod(ctx, c, pod), c.Clock())
	if claim := e.Claims[pod.Name]; claim.State == diagnosis.Unbound {
		w.Add("claim "+claim.Name, whyUnbound(ctx, c, pod.Namespace, claim.Name))
	}
	failure, etcd := e.Failures[pod.Name], podspec.OfPod(pod, podspec.NoConfigMaps).Etcd().Container
	for _, s := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		isEtcd := etcd != nil && etcd.Name == s.Name
		if s.Ready && (!isEtcd || state.SidecarFails) {
			continue
		}
		if !strings.Contains(state.Detail, "container "+s.Name+" ") {
			w.Add("container "+s.Name, stateOf(s))
		}
		words, command := failure.LastWords, "kubectl logs POD -c "+s.Name
		switch hasRun := s.State.Running != nil || lastEnd(s) != nil; {
		case !hasRun, state.NodeSilent:
			continue
		case s.Name != failure.Container:
			words = lastWordsOf(ctx, c, pod, s.Name)
		case s.State.Running != nil:
			command += " --previous"
		}
		if len(words) == 0 {
			words = []string{"(it is empty, or this command could not read it)"}
		}
		w.Add("log of "+s.Name, words...)
		if s.Name == cmp.Or(failure.Container, s.Name) {
			w.Command = command
		}
		if ended := lastEnd(s); ended != nil {
			w.Add("last message of "+s.Name, diagnosis.ReadLog(ended.Message).LastWords...)
		}
	}
	return w
}

func lastWordsOf(ctx context.Context, c *plugin.Cluster, pod *corev1.Pod, container string) []string {
	return diagnosis.ReadLog(readLog(ctx, c, pod, corev1.PodLogOptions{Container: container, TailLines: new(int64(1000))})).LastWords
}

// stateOf is "" for a container that runs for the first time, or only waits for those before it.
func stateOf(s corev1.ContainerStatus) (text string) {
	if waits := s.State.Waiting; waits != nil && waits.Message != "" {
		text = waits.Reason + " " + waits.Message
	}
	if ended := lastEnd(s); ended != nil {
		return safetext.WithDetail(fmt.Sprintf("last exit code %d (%s)", ended.ExitCode, ended.Reason), text)
	}
	return text
}

// quoteEvents takes the latest three Warnings of each reason, because the kubelet follows the one with the cause by two
// that only say that it still waits. One that is not recent has its age, because it may be over.
func quoteEvents(w *diagnosis.Witnesses, history []corev1.Event, now time.Time) {
	seen := map[string]int{}
	for _, e := range history {
		if seen[e.Reason]++; e.Type == corev1.EventTypeNormal || seen[e.Reason] > 3 {
			continue
		}
		source := "Event " + e.Reason
		if at := lastSeen(e); !at.IsZero() && now.Sub(at) > 2*time.Minute {
			source += ", " + terminal.ShortDuration(now.Sub(at).Seconds()) + " ago"
		}
		w.Add(source, e.Message)
	}
}

// whyUnbound takes Events of any type, because a claim that only waits for its provisioner has no Warning.
func whyUnbound(ctx context.Context, c *plugin.Cluster, namespace, name string) string {
	claim, err := c.Client.CoreV1().PersistentVolumeClaims(namespace).Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return ""
	}
	history := append(eventsOf(ctx, c, claim), corev1.Event{})
	return history[max(0, slices.IndexFunc(history, isWarning))].Message
}

// witnessesOfJob adds what the function does not store about the latest pod of a rehearsal or a hook: what it demands of
// a node, and the output of a hook that has failed.
func witnessesOfJob(ctx context.Context, c *plugin.Cluster, namespace string, job *rollout.Job) []diagnosis.Witnesses {
	if job == nil || job.Over {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	pods, err := c.Client.CoreV1().Pods(namespace).List(ctx, metav1.ListOptions{LabelSelector: batchv1.JobNameLabel + "=" + job.Name})
	if err != nil || len(pods.Items) == 0 {
		return nil
	}
	pod := slices.MaxFunc(pods.Items, func(a, b corev1.Pod) int { return a.CreationTimestamp.Compare(b.CreationTimestamp.Time) })
	w := diagnosis.Witnesses{Pod: pod.Name, Command: describePod}
	findsNoNode := func(c corev1.PodCondition) bool { return c.Reason == corev1.PodReasonUnschedulable }
	switch {
	case slices.ContainsFunc(pod.Status.Conditions, findsNoNode):
		// A rehearsal mounts no claim of the member, so its own node affinity has the zone of that volume.
		quoteDemands(ctx, c, &w, &pod)
	case job.Failure != "":
		quoteOutput(ctx, c, &w, &pod)
	default:
		return nil
	}
	return []diagnosis.Witnesses{w}
}

// quoteOutput takes the termination message only if there is no log, because it is usually the end of that log.
func quoteOutput(ctx context.Context, c *plugin.Cluster, w *diagnosis.Witnesses, pod *corev1.Pod) {
	for _, s := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		ended := lastEnd(s)
		if ended == nil || ended.ExitCode == 0 {
			continue
		}
		words := lastWordsOf(ctx, c, pod, s.Name)
		w.Add("log of "+s.Name, words...)
		if len(words) == 0 {
			w.Add("last message of "+s.Name, diagnosis.ReadLog(ended.Message).LastWords...)
		}
		w.Command = "kubectl logs POD -c " + s.Name
	}
}

// The scheduler only counts the nodes that it has turned down, and names no label, zone or amount. This file takes those
// from the pod, and not from its template, which admission may have changed.

// quoteDemands adds what a pod without a node asks for, because the scheduler names no label, zone or amount. It takes the
// pod, which admission may have changed, and leaves out a volume that the user may not read.
func quoteDemands(ctx context.Context, c *plugin.Cluster, w *diagnosis.Witnesses, pod *corev1.Pod) {
	var requests []string
	amounts := resources.PodRequests(pod, resources.PodResourcesOptions{})
	for _, name := range slices.Sorted(maps.Keys(amounts)) {
		if amount := amounts[name]; !amount.IsZero() {
			requests = append(requests, string(name)+" "+amount.String())
		}
	}
	w.Add("requests", strings.Join(requests, ", "))
	w.Add("node selector", labels.Set(pod.Spec.NodeSelector).String())
	if a := pod.Spec.Affinity; a != nil && a.NodeAffinity != nil {
		w.Add("node affinity", describeNodes(a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution))
	}
	for _, volume := range pod.Spec.Volumes {
		if claim := volume.PersistentVolumeClaim; claim != nil {
			affinity := cmp.Or(volumes.OfClaim(ctx, c, pod.Namespace, claim.ClaimName).Spec.NodeAffinity, &corev1.VolumeNodeAffinity{})
			w.Add("node affinity of claim "+claim.ClaimName, describeNodes(affinity.Required))
		}
	}
}

// describeNodes returns text such as "zone in [a b] and disk exists"; "" for nil.
func describeNodes(selector *corev1.NodeSelector) string {
	if selector == nil {
		return ""
	}
	var terms []string
	for _, term := range selector.NodeSelectorTerms {
		var rules []string
		for _, rule := range slices.Concat(term.MatchExpressions, term.MatchFields) {
			text := fmt.Sprint(rule.Key, " ", strings.ToLower(string(rule.Operator)), " ", rule.Values)
			rules = append(rules, strings.TrimSuffix(text, " []"))
		}
		terms = append(terms, strings.Join(rules, " and "))
	}
	return strings.Join(terms, ", or ")
}
