package config

import (
	"context"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

// The etcd has no readiness probe and no PodDisruptionBudget, so only etcdroll protects it.
// TestTheReadmesInstallationMakesFourBadDaysHarmless also tries kubectl replace.
func TestNoEverydayMistakeStopsAMember(t *testing.T) {
	if !shared.OnNodes() {
		t.Skip("a test cannot load images into the nodes of this cluster")
	}
	must(t, product.LoadImages(t.Context(), shared))
	const chart = " etcdroll deploy/charts/etcdroll --wait"
	t.Run("defaults", func(t *testing.T) {
		t.Parallel()
		e := newBareEtcd(t)
		helm := "helm --namespace " + e.set.Namespace
		e.types(helm + " install" + chart)
		e.types(helm + " upgrade" + chart + " --set logLevel=info") // Helm forgets each value that the command does not name
		e.awaitConverged()
		e.evictTwoAtOnce()
		e.makeMistakes()
	})
	t.Run("owner", func(t *testing.T) {
		t.Parallel()
		e := newBareEtcd(t)
		install := helmOfOwner(e.user, e.set.Namespace) + " install" + chart
		failsWithoutAChange(e.user, e.set.Namespace, install)
		e.types(install + " --set recommended=false")
		checkEventsAreWritten(t, e.set.Namespace)
		e.awaitConverged()
		e.makeMistakes()
	})
}

// bareEtcd is an etcd in a namespace of its own. The Service of its clients selects the label tier.
type bareEtcd struct {
	*user
	set   *etcdset.Set
	watch *observer.Observer
}

func withTier(template *corev1.PodTemplateSpec) { template.Labels["tier"] = "db" }

func newBareEtcd(t *testing.T) bareEtcd {
	u, ns := newUser(t), newNamespace(t)
	t.Cleanup(func() {
		u.ctx = context.WithoutCancel(u.ctx)
		if t.Failed() {
			shared.SavePodLogs(u.ctx, ns)
		}
		u.tries("helm uninstall etcdroll --namespace " + ns)
	})
	set, err := etcdset.Create(u.ctx, shared.Client, etcdset.Options{
		Namespace: ns, ClusterIP: true, Config: etcdset.ShortTimeouts(), MoreArgs: []string{etcdset.LongElectionTimeout},
		Modify: func(set *appsv1.StatefulSet) {
			withTier(&set.Spec.Template)
			set.Spec.Template.Spec.Containers[0].ReadinessProbe = nil
		},
	})
	must(t, err)
	u.types("kubectl set selector service etcd-client app=etcd,tier=db --namespace " + ns)
	watch, err := observer.Start(u.ctx, shared.Client, ns, set.Name)
	must(t, err)
	t.Cleanup(watch.Stop)
	return bareEtcd{u, set, watch}
}

func (e bareEtcd) awaitConverged() {
	e.Helper()
	must(e.T, e.watch.Until(e.ctx, rolloutTimeout, "the StatefulSet has not converged", observer.View.Converged))
}

// reviewsEvictions says whether the webhook answers a dry run. The API server allows an eviction also if it does not.
func reviewsEvictions(u *user, ns string) bool {
	out, _ := u.tries(`echo '{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "etcd-0"}}' | ` +
		"kubectl create --raw '/api/v1/namespaces/" + ns + "/pods/etcd-0/eviction?dryRun=All' -f - 2>&1")
	return strings.Contains(out, keys.EvictionReviewed)
}

// evictTwoAtOnce is what the drains of two nodes do.
func (e bareEtcd) evictTwoAtOnce() {
	evict := func(pod string) error {
		return shared.Client.CoreV1().Pods(e.set.Namespace).EvictV1(e.ctx, &policyv1.Eviction{ObjectMeta: metav1.ObjectMeta{Name: pod}})
	}
	eventually(e.T, "the webhook does not answer", func() bool { return reviewsEvictions(e.user, e.set.Namespace) })
	evicted := e.watch.Pod(2).UID
	// Otherwise the member can be back while the webhook still waits, and the second eviction rightly passes.
	holdPod := "kubectl patch pod etcd-2 --type=merge --namespace " + e.set.Namespace
	e.types(holdPod + ` -p '{"metadata": {"finalizers": ["example.com/slow"]}}'`)
	eventually(e.T, "the first eviction does not pass", func() bool { return evict("etcd-2") == nil })
	err := evict("etcd-1")
	e.types(holdPod + ` -p '{"metadata": {"finalizers": null}}'`)
	if !apierrors.IsTooManyRequests(err) {
		e.Fatalf("the second eviction does not wait: %v", err)
	}
	must(e.T, e.watch.Until(e.ctx, rolloutTimeout, "etcd-2 does not come back", func(v observer.View) bool {
		return v.Pods[2].UID != evicted && v.AllUp()
	}))
	e.awaitConverged()
}

func (e bareEtcd) makeMistakes() {
	begin := e.watch.Mark()
	isRefusedFor := func(cause string, edit func(*corev1.PodTemplateSpec)) {
		e.Helper()
		must(e.T, e.set.Edit(e.ctx, edit))
		must(e.T, e.watch.Until(e.ctx, rolloutTimeout, "the rollout is not blocked by "+cause, func(observer.View) bool {
			written := e.watch.Set().Annotations
			return written[keys.AnnotationPhase] == string(rollout.PhaseBlocked) && strings.Contains(written[keys.AnnotationMessage], cause)
		}))
	}
	isRefusedFor("v3.6.61", etcdset.ToVersion("3.6.61"))
	isRefusedFor("etcd-client", func(template *corev1.PodTemplateSpec) {
		etcdset.ToVersion(e.set.Version)(template)
		template.Labels["tier"] = "storage"
	})
	e.types("kubectl delete persistentvolumeclaims --all --wait=false --namespace " + e.set.Namespace)
	isRefusedFor("data-etcd-", func(template *corev1.PodTemplateSpec) {
		withTier(template)
		etcdset.WithEnv("RESTART", "1")(template)
	})
	if report, err := e.watch.Report(begin); err != nil || len(report.Deletions) > 0 {
		e.Errorf("the mistakes have cost a restart: %v, %v", report.Deletions, err)
	}
}
