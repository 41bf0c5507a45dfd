package restart

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/deletion"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/situation"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/volumes"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

func Command(c *plugin.CLI) *cobra.Command {
	return &cobra.Command{
		Use: "restart NAME [POD...]", Short: "Restart members one after the other, for example for a new CA",
		Long: `Restarts all members, or only the named pods. Before each restart, etcdroll moves the leader
away and waits until all other members are healthy. You can stop the command at any time.
It is no rollout, so neither a pause nor a maintenance window holds it back.

The command needs an installation with evictions=true. Without it, the command restarts nothing.
You need RBAC permission to create pods/eviction.

Exit codes: 0 restarted, 1 error.`,
		Example: "  kubectl etcdroll restart etcd etcd-2 -n prod",
		Args:    plugin.NameFirst, ValidArgsFunction: c.CompleteStatefulSet(keys.ManagedSelector),
		RunE: func(command *cobra.Command, args []string) error {
			return restart(command.Context(), c, args[0], args[1:])
		},
	}
}

// restart restarts the named pods, or all pods of the StatefulSet if none is named.
func restart(ctx context.Context, c *plugin.CLI, name string, pods []string) error {
	cluster, set, err := c.ConnectTo(ctx, name)
	if err != nil {
		return err
	}
	var all []string
	s := plugin.ReadSet(set)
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
	if keys.IsPaused(set.Annotations) {
		c.Printf("note: %s/%s is paused. That holds back rollouts only, so this command restarts members all the same.", s.Namespace, name)
	}
	for _, pod := range pods {
		if err := restartPod(ctx, c, cluster, set, pod); err != nil {
			return err
		}
	}
	return nil
}

// restartPod evicts the pod, and waits until the new one is Ready. It prints each new reason why the
// new pod is not Ready yet.
func restartPod(ctx context.Context, c *plugin.CLI, cluster *plugin.Cluster, set *appsv1.StatefulSet, name string) error {
	pods := cluster.Client.CoreV1().Pods(set.Namespace)
	pod, err := pods.Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return plugin.WithRemedy("get pod "+name, err)
	}
	if err := requireEvictionWebhook(ctx, cluster, pod); err != nil {
		return err
	}
	said := ""
	say := func(progress string) {
		if progress != said {
			c.Printf("%s: %s", name, terminal.OneLine(progress))
			said = progress
		}
	}
	if err := evictOnceAllowed(ctx, cluster, set, pod, say); err != nil {
		return err
	}
	say("stopping")
	const immediate = false
	return wait.PollUntilContextCancel(ctx, RestartRetry, immediate, func(ctx context.Context) (done bool, err error) {
		switch current, err := pods.Get(ctx, name, metav1.GetOptions{}); {
		case apierrors.IsNotFound(err):
			say(situation.WhyNotReady("pod", snapshot.Pod{}))
		case plugin.IsPermanent(err):
			return false, plugin.WithRemedy("get pod "+name, err)
		case err != nil:
			say(plugin.WithRemedy("get pod "+name, err).Error())
		case current.UID != pod.UID && observe.Pod(current, set.UID).Usable():
			say("restarted")
			return true, nil
		default:
			say(situation.WhyNotReady("pod", observe.Pod(current, set.UID)))
		}
		return false, nil
	})
}

// requireEvictionWebhook returns an error if etcdroll's webhook does not review the eviction of this pod.
// The API server would then evict the pod at once, without any check by etcdroll.
func requireEvictionWebhook(ctx context.Context, c *plugin.Cluster, pod *corev1.Pod) error {
	if reviewed, err := c.ReviewsEviction(ctx, pod); reviewed || err != nil {
		return plugin.WithRemedy("evict pod "+pod.Name, err)
	}
	return refuse(c, pod, "etcdroll does not review evictions here",
		advice.Say("Its installation needs the chart value evictions=true, or the component evictions.").
			Run("If it has this", "kubectl etcdroll doctor -n "+pod.Namespace))
}

func refuse(c *plugin.Cluster, pod *corev1.Pod, why string, advised advice.Advice) error {
	return plugin.Problem{
		What: pod.Namespace + "/" + pod.Name + " is not restarted", Evidence: []string{why}, Advice: []advice.Advice{advised}, Flags: c.Flags,
	}.Fail(plugin.ExitError)
}

// requireSoundClaim is stricter than the webhook, which lets a drain cost one copy of the data.
func requireSoundClaim(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet, pod *corev1.Pod) error {
	observed := observe.Read(set, func(string) *corev1.Pod { return nil }, c.Clock())
	observed.Claims = volumes.Deleted(ctx, c, set, []*corev1.Pod{pod})
	ruling := deletion.Judge(deletion.Proposal{Action: deletion.Restart, Pod: pod.Name}, observed.DeletionFacts())
	if ruling.Answer == deletion.Safe {
		return nil
	}
	advised := advice.Say("").Run("For the way out", "kubectl etcdroll status NAME")
	return refuse(c, pod, ruling.Why, advised.For(advice.Subject{Set: observed.Set}))
}

// evictOnceAllowed asks the API server again and again to evict the pod, until neither etcdroll
// nor a PodDisruptionBudget refuses it. It says the reason for each refusal.
func evictOnceAllowed(ctx context.Context, cluster *plugin.Cluster, set *appsv1.StatefulSet, pod *corev1.Pod, say func(string)) error {
	const immediate, dryRun = true, false
	return wait.PollUntilContextCancel(ctx, RestartRetry, immediate, func(ctx context.Context) (done bool, err error) {
		if err := requireSoundClaim(ctx, cluster, set, pod); err != nil {
			return false, err
		}
		_, err = cluster.Evict(ctx, pod, dryRun)
		if err == nil || apierrors.IsNotFound(err) {
			return true, nil
		}
		if !apierrors.IsTooManyRequests(err) {
			return false, plugin.WithRemedy("evict pod "+pod.Name, err)
		}
		_, reason, byWebhook := strings.Cut(err.Error(), "denied the request: ")
		if !byWebhook {
			reason = err.Error()
		}
		say("not stopped yet: " + reason)
		return false, nil
	})
}

// RestartRetry is the time from one request to the next. Tests shorten it.
var RestartRetry = 2 * time.Second
