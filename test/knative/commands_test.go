package knative

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/test/checks/docs/blocks"
	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

// This test installs etcdroll from a registry with the commands of docs/knative.md, first without a broker and then
// with one. Then it starts the first rollout. It is not parallel, because its builds would slow other rollouts down.
func TestTheDocumentedCommandsInstallTheBroker(t *testing.T) {
	needsEventing(t)
	s := &testbed{T: t, ctx: context.Background(), namespace: "etcd", since: time.Now()} // the commands contain this namespace
	if _, err := shared.Client.CoreV1().Namespaces().Get(s.ctx, s.namespace, metav1.GetOptions{}); !apierrors.IsNotFound(err) {
		t.Fatalf("namespace %s is there already: %v", s.namespace, err)
	}
	t.Cleanup(func() { _ = shared.Client.CoreV1().Namespaces().Delete(s.ctx, s.namespace, metav1.DeleteOptions{}) })
	registry, stop, err := shared.StartRegistry(s.ctx)
	must(t, err)
	t.Cleanup(stop)
	helm, err := cluster.BuildProgram(s.ctx, "helm")
	must(t, err)
	bin := t.TempDir()
	must(t, os.Symlink(helm, filepath.Join(bin, "helm")))
	variables := fmt.Sprintf("REGISTRY=%s/etcdroll\nexport BINDIR='%s' PLATFORMS=linux/%s\n", registry, bin, runtime.GOARCH)
	for _, command := range []string{
		"kubectl apply -k config/etcd",
		blocks.Text(t, "knative-install"),
		"kubectl -n etcd rollout status statefulset/etcd --timeout=3m",
		"kubectl etcdroll adopt etcd --namespace etcd",
		blocks.Text(t, "knative-enable-oidc"),
		blocks.Text(t, "knative-install-broker"),
		"kubectl -n etcd set image statefulset/etcd etcd=quay.io/coreos/etcd:v3.7.3",
	} {
		out, err := shared.Shell(s.ctx, variables+command, bin)
		t.Logf("$ %s\n%s", command, out)
		must(t, err)
	}
	s.observer, err = observer.Start(s.ctx, shared.Client, s.namespace, "etcd")
	must(t, err)
	t.Cleanup(s.observer.Stop)
	// This StatefulSet has the default cooldown of 30 s.
	must(t, s.observer.Until(s.ctx, 5*time.Minute, "the first rollout has not converged", func(v observer.View) bool {
		return v.Converged() && strings.HasSuffix(v.Pods[0].Image, ":v3.7.3")
	}))
	t.Logf("converged %s after the first command", time.Since(s.since).Round(time.Second))
	if n := len(ofType(s.requests(), events.TypeContinue)); n < 3 {
		t.Errorf("the broker delivered only %d events of the function", n)
	}
	if log := s.triggerLog(); strings.Contains(log, deadLetter) {
		t.Errorf("there are dead letters:\n%s", log)
	}
	s.waitReady("broker")
	s.checkNoRestarts()
}

func (s *testbed) checkNoRestarts() {
	s.Helper()
	pods, err := shared.Client.CoreV1().Pods(s.namespace).List(s.ctx, metav1.ListOptions{})
	must(s.T, err)
	for _, pod := range pods.Items {
		for _, c := range pod.Status.ContainerStatuses {
			if c.RestartCount > 0 {
				s.Errorf("%s of %s restarted %d times: %+v", c.Name, pod.Name, c.RestartCount, c.LastTerminationState)
			}
		}
	}
}
