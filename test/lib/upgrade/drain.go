package upgrade

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

// drainTimeout is twice what EKS allows, so that a miss still gets its figure.
const drainTimeout = 10 * time.Minute

func (c *Cluster) createBudget(ctx context.Context) error {
	_, err := c.Client.PolicyV1().PodDisruptionBudgets(c.Namespace).Create(ctx, &policyv1.PodDisruptionBudget{
		ObjectMeta: metav1.ObjectMeta{Name: c.Name},
		Spec: policyv1.PodDisruptionBudgetSpec{
			MaxUnavailable: new(intstr.FromInt32(1)), Selector: &metav1.LabelSelector{MatchLabels: map[string]string{"app": c.Name}},
		},
	}, metav1.CreateOptions{})
	return err
}

// drain returns when each member serves again, because a pod without a probe is Ready long before that.
func (c *Cluster) drain(ctx context.Context, drain func(context.Context, []string) error) (lastEviction time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, drainTimeout)
	defer cancel()
	var nodes, old []string
	for _, pod := range c.Observer.View().Pods {
		nodes, old = append(nodes, pod.Node), append(old, pod.UID)
	}
	began, drained := time.Now(), make(chan error, 1)
	go func() { drained <- drain(ctx, nodes) }()
	stays := func(p observer.PodState) bool { return slices.Contains(old, p.UID) && !p.Terminating && !p.Deleted }
	err = c.Observer.Until(ctx, drainTimeout, "a member is not evicted", func(v observer.View) bool { return !slices.ContainsFunc(v.Pods, stays) })
	lastEviction = time.Since(began)
	if err = errors.Join(err, <-drained); err != nil {
		return 0, err
	}
	return lastEviction, poll(ctx, drainTimeout, func() bool { return !slices.ContainsFunc(c.endpoints(), isDown) })
}

// direct ignores the proxy of this machine.
var direct = &http.Client{Timeout: time.Second, Transport: &http.Transport{DisableKeepAlives: true}}

func isDown(endpoint string) bool {
	answer, err := direct.Get(endpoint + "/health")
	if err != nil {
		return true
	}
	defer answer.Body.Close()
	return answer.StatusCode != http.StatusOK
}
