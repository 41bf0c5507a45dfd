package plugin

import (
	"context"
	"fmt"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// DryEviction is the result of an eviction as a dry run. Only etcdroll's webhook adds its warnings to the answer. The
// mark only-reviewed makes it a probe, which the webhook answers at once, whatever the state of etcd.
type DryEviction struct {
	Pod      string // "" if there was no pod to try
	Answered bool   // the API server reaches the webhook
	Reviewed bool   // the webhook would also review a real eviction of this pod
	Err      error  // why the dry run shows nothing about the webhook
}

func (c *Cluster) evictAsDryRun(ctx context.Context, pod *corev1.Pod) DryEviction {
	const dryRun = true
	warnings, err := c.Evict(ctx, pod, dryRun)
	tried := DryEviction{Pod: pod.Name, Reviewed: slices.Contains(warnings, keys.EvictionReviewed)}
	tried.Answered = tried.Reviewed || slices.Contains(warnings, keys.EvictionNotGuarded)
	if !tried.Answered && !apierrors.IsTooManyRequests(err) { // a PodDisruptionBudget refuses only after the webhooks
		tried.Err = err
	}
	return tried
}

// ReviewsEviction reports whether etcdroll's webhook would review the eviction of this pod.
func (c *Cluster) ReviewsEviction(ctx context.Context, pod *corev1.Pod) (bool, error) {
	tried := c.evictAsDryRun(ctx, pod)
	return tried.Reviewed, tried.Err
}

// TryEviction evicts one pod of these StatefulSets as a dry run. The webhook has the same rule for all pods of a namespace.
func (c *Cluster) TryEviction(ctx context.Context, sets ...*appsv1.StatefulSet) DryEviction {
	for _, set := range sets {
		if set.DeletionTimestamp != nil {
			continue
		}
		s := ReadSet(set)
		for index := range s.PodCount() {
			pod, err := c.Client.CoreV1().Pods(set.Namespace).Get(ctx, s.PodName(index), metav1.GetOptions{})
			tried := DryEviction{Pod: s.PodName(index), Err: err}
			if err == nil {
				if p := observe.Pod(pod, set.UID); p.Missing() || !p.Owned { // the webhook does not review these
					continue
				}
				tried = c.evictAsDryRun(ctx, pod)
			}
			if !apierrors.IsNotFound(tried.Err) && !apierrors.IsConflict(tried.Err) { // otherwise the pod is being replaced
				return tried
			}
		}
	}
	return DryEviction{}
}

// Unanswered words a dry run that an installed webhook has not answered. triggerLog is the command that prints that log.
func (d DryEviction) Unanswered(triggerLog string) (what, remedy string) {
	return "the webhook did not answer a dry-run eviction of pod " + d.Pod + ", so a node drain would evict members without any check by etcdroll",
		"let the API server reach the trigger's pods at the target port of Service etcdroll-trigger; check firewalls, security groups " +
			"and NetworkPolicies. If it can, look for the reason in the log of the trigger: " + triggerLog
}

// evictor implements cluster.evict for a real cluster.
type evictor struct{ client kubernetes.Interface }

// evict asks the API server to evict the pod. Unlike client-go's own method, it also returns the
// warnings in the answer.
func (e evictor) evict(ctx context.Context, pod *corev1.Pod, dryRun bool) (warnings []string, err error) {
	options := &metav1.DeleteOptions{Preconditions: &metav1.Preconditions{UID: &pod.UID}} // not a new pod with the same name
	request := e.client.CoreV1().RESTClient().Post().Namespace(pod.Namespace).Resource("pods").Name(pod.Name).SubResource("eviction")
	if dryRun {
		options.DryRun = []string{metav1.DryRunAll}
		request.Param("dryRun", metav1.DryRunAll) // only this sets dryRun in the review that other webhooks get
	}
	// With this annotation, the webhook never allows the eviction without an answer of roll-fn.
	eviction := &policyv1.Eviction{
		Namespace: pod.Namespace, Name: pod.Name, Annotations: map[string]string{keys.AnnotationOnlyReviewed: "true"},
		DeleteOptions: options,
	}
	result := request.
		MaxRetries(0). // return a refusal at once, so that the user sees the reason
		Body(eviction).Do(ctx)
	for _, w := range result.Warnings() {
		warnings = append(warnings, w.Text)
	}
	return warnings, result.Error()
}

// RefusedDrain returns the last refusal of an eviction, as long as its tool may still be asking; otherwise nil.
func RefusedDrain(set *appsv1.StatefulSet, now time.Time) *stored.Refusal {
	if !keys.IsManaged(set.Labels) {
		return nil
	}
	return stored.RefusalWithin(5*time.Minute, set.Annotations, now)
}

// BlindFunction says that the function has reached no member at its last check; "" if it has. Without a rollout or a drain
// it makes no check, so the text has the age.
func BlindFunction(o roll.Observed) string {
	checked := o.Record.Blind.Checked
	if checked.IsZero() || o.Record.UID != o.Set.UID {
		return ""
	}
	drains := "drains go on without a check of the members"
	if o.Record.Doubt != nil {
		drains = "a fault that it has seen before still holds drains"
	}
	return fmt.Sprintf("etcdroll's function cannot connect to any member of %s/%s (noted %s ago), so rollouts stop, and %s",
		o.Set.Namespace, o.Set.Name, max(0, o.Now.Sub(checked)).Truncate(time.Second), drains)
}
