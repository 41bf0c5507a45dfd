package kubectl

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/kubernetes"

	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

func restartCommand(c *cli) *cobra.Command {
	return &cobra.Command{
		Use: "restart NAME [POD...]", Short: "Restart members one after the other, for example for a new certificate",
		Long: `Restarts all members, or only the named pods. Before each restart, etcdroll moves the leader
away and waits until all other members are healthy. You can stop the command at any time.

The command needs the Helm chart with evictions=true. Without it, the command restarts nothing.
You need the right to create pods/eviction.

Exit codes: 0 restarted, 1 error.`,
		Example: "  kubectl etcdroll restart etcd etcd-2 -n prod",
		Args:    cobra.MinimumNArgs(1), ValidArgsFunction: c.completeStatefulSet(events.ManagedSelector),
		RunE: func(command *cobra.Command, args []string) error {
			return c.restart(command.Context(), args[0], args[1:])
		},
	}
}

// restart restarts the named pods, or all pods of the StatefulSet if none is named.
func (c *cli) restart(ctx context.Context, name string, pods []string) error {
	cluster, set, err := c.connectTo(ctx, name)
	if err != nil {
		return err
	}
	var all []string
	s := observe.Read(set, nil, cluster.clock()).Set
	for i := range s.PodCount() {
		all = append(all, s.PodName(i))
	}
	if len(pods) == 0 {
		pods = all
	}
	for _, pod := range pods { // check every name before the first restart
		if !slices.Contains(all, pod) {
			return fmt.Errorf("%s is no pod of %s/%s. Its pods are %s", pod, s.Namespace, name, strings.Join(all, ", "))
		}
	}
	for _, pod := range pods {
		if err := c.restartPod(ctx, cluster, set, pod); err != nil {
			return err
		}
	}
	return nil
}

// restartPod evicts the pod, and waits until the new one is Ready. It prints each new reason why the
// new pod is not Ready yet.
func (c *cli) restartPod(ctx context.Context, cluster *cluster, set *appsv1.StatefulSet, name string) error {
	pods := cluster.client.CoreV1().Pods(set.Namespace)
	pod, err := pods.Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return withRemedy("get pod "+name, err)
	}
	if err := cluster.requireEvictionWebhook(ctx, pod); err != nil {
		return err
	}
	if err := c.evictOnceAllowed(ctx, cluster, pod); err != nil {
		return err
	}
	c.printf("%s: stopping", name)
	printed := ""
	const immediate = false
	return wait.PollUntilContextCancel(ctx, restartRetry, immediate, func(ctx context.Context) (done bool, err error) {
		current, err := pods.Get(ctx, name, metav1.GetOptions{})
		reason := ""
		switch {
		case apierrors.IsNotFound(err):
			reason = whyNotReady("pod", guard.Pod{})
		case isPermanent(err):
			return false, withRemedy("get pod "+name, err)
		case err != nil:
			reason = withRemedy("get pod "+name, err).Error()
		case current.UID != pod.UID && observe.Pod(current, set.UID).Usable():
			c.printf("%s: restarted", name)
			return true, nil
		default:
			reason = whyNotReady("pod", observe.Pod(current, set.UID))
		}
		if reason != printed {
			c.printf("%s: %s", name, oneLine(reason))
			printed = reason
		}
		return false, nil
	})
}

// Values for cluster.evict.
const asDryRun, forReal = true, false

// requireEvictionWebhook returns an error if etcdroll's webhook does not review the eviction of this pod.
// The API server would then evict the pod at once, without any check by etcdroll. A dry run
// shows this, because only the webhook answers with the warning EvictionReviewed.
func (c *cluster) requireEvictionWebhook(ctx context.Context, pod *corev1.Pod) error {
	warnings, err := c.evict(ctx, pod, asDryRun)
	if slices.Contains(warnings, events.EvictionReviewed) {
		return nil
	}
	if err != nil && !apierrors.IsTooManyRequests(err) {
		return withRemedy("evict pod "+pod.Name, err)
	}
	return fmt.Errorf("%s is not restarted, because etcdroll does not review evictions here. Install the Helm chart with evictions=true. If you have done this, run: %s",
		pod.Name, c.flags.doctorCommand(pod.Namespace))
}

// evictOnceAllowed asks the API server again and again to evict the pod, until neither etcdroll
// nor a PodDisruptionBudget refuses it. It prints each new reason for a refusal.
func (c *cli) evictOnceAllowed(ctx context.Context, cluster *cluster, pod *corev1.Pod) error {
	printed := ""
	const immediate = true
	return wait.PollUntilContextCancel(ctx, restartRetry, immediate, func(ctx context.Context) (done bool, err error) {
		_, err = cluster.evict(ctx, pod, forReal)
		if err == nil || apierrors.IsNotFound(err) {
			return true, nil
		}
		if !apierrors.IsTooManyRequests(err) {
			return false, withRemedy("evict pod "+pod.Name, err)
		}
		_, reason, byWebhook := strings.Cut(err.Error(), "denied the request: ")
		if !byWebhook {
			reason = err.Error()
		}
		if reason != printed {
			c.printf("%s: not stopped yet: %s", pod.Name, oneLine(reason))
			printed = reason
		}
		return false, nil
	})
}

// restartRetry is the time from one request to the next. Tests shorten it.
var restartRetry = 2 * time.Second

// evictor implements cluster.evict for a real cluster.
type evictor struct{ client kubernetes.Interface }

// evict asks the API server to evict the pod. Unlike client-go's own method, it also returns the
// warnings in the answer.
func (e evictor) evict(ctx context.Context, pod *corev1.Pod, dryRun bool) (warnings []string, err error) {
	options := &metav1.DeleteOptions{Preconditions: &metav1.Preconditions{UID: &pod.UID}} // not a new pod with the same name
	if dryRun {
		options.DryRun = []string{metav1.DryRunAll}
	}
	// With this annotation, the webhook never allows the eviction without an answer of roll-fn.
	eviction := &policyv1.Eviction{ObjectMeta: metav1.ObjectMeta{
		Namespace: pod.Namespace, Name: pod.Name, Annotations: map[string]string{events.AnnotationOnlyReviewed: "true"},
	}, DeleteOptions: options}
	result := e.client.CoreV1().RESTClient().Post().Namespace(pod.Namespace).Resource("pods").Name(pod.Name).SubResource("eviction").
		MaxRetries(0). // return a refusal at once, so that the user sees the reason
		Body(eviction).Do(ctx)
	for _, w := range result.Warnings() {
		warnings = append(warnings, w.Text)
	}
	return warnings, result.Error()
}
