package gitops

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/yaml"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

// loadImages runs once, because parallel tests would write the same files.
var loadImages = sync.OnceValue(func() error { return product.LoadImages(context.Background(), shared) })

// helmRelease is the release db of a chart that has the recipe and one StatefulSet.
type helmRelease struct {
	t                         *testing.T
	program, chart, namespace string
}

func newHelmRelease(t *testing.T, namespace string) helmRelease {
	t.Helper()
	program, err := cluster.BuildProgram(t.Context(), "helm")
	must(t, err)
	chart := t.TempDir()
	must(t, os.CopyFS(chart, os.DirFS("../../config/gitops/helm")))
	return helmRelease{t, program, chart, namespace}
}

func (r helmRelease) run(arguments string) (string, error) {
	return shared.Shell(r.t.Context(), r.program+" "+arguments+" --namespace="+r.namespace+" 2>&1")
}

func (r helmRelease) upgrade(manifest []byte, flags string) (string, error) {
	must(r.t, os.WriteFile(filepath.Join(r.chart, "templates", "etcd.yaml"), manifest, 0o600))
	return r.run("upgrade db " + r.chart + " --install " + flags)
}

func (r helmRelease) succeeds(out string, err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatalf("%v\n%s", err, out)
	}
}

// A rollback is a rollout too. The command ends when the old template has converged.
func TestHelmRollbackWaitsForTheRollout(t *testing.T) {
	t.Parallel()
	if !shared.OnNodes() {
		t.Skip("a test cannot load images into the nodes of this cluster")
	}
	must(t, loadImages())
	s := newTestbed(t, quickOptions())
	s.startEtcdrollAndWait()
	r := newHelmRelease(t, s.namespace)
	manifest := func(annotations map[string]string) []byte {
		text, err := yaml.Marshal(s.manifestInGit(func(set *appsv1.StatefulSet) {
			set.Spec.UpdateStrategy.RollingUpdate = nil
			set.Spec.Template.Annotations = annotations
		}))
		must(t, err)
		return text
	}
	r.succeeds(r.upgrade(manifest(nil), "--take-ownership --force-conflicts"))
	first := s.getSet().Status.UpdateRevision
	r.succeeds(r.upgrade(manifest(map[string]string{"changed": "true"}), ""))
	s.waitCleanRollout()
	s.reportFrom = s.observer.Mark()
	r.succeeds(r.run("rollback db"))
	if set := s.getSet(); set.Annotations[keys.AnnotationConvergedRevision] != first || set.Status.UpdatedReplicas != 3 {
		t.Errorf("helm rollback ended too early: %+v", set.Status)
	}
	s.waitCleanRollout()
}

// setWithoutPods has pods that no node runs.
const setWithoutPods = `apiVersion: apps/v1
kind: StatefulSet
metadata: {name: etcd}
spec:
  replicas: 3
  selector: {matchLabels: {app: etcd}}
  template:
    metadata: {labels: {app: etcd}}
    spec: {nodeSelector: {none: none}, containers: [{name: etcd, image: registry.local/pause:dev}]}
`

// What docs/gitops.md says about an upgrade while etcdroll has lowered the partition.
func TestHelmInTheMiddleOfAStep(t *testing.T) {
	t.Parallel()
	const withPartition = setWithoutPods + "  updateStrategy: {rollingUpdate: {partition: 3}}\n"
	for name, c := range map[string]struct {
		manifest, install, upgrade string
		failure                    string
		partition                  int32
	}{
		"server-side":         {withPartition, "", "", `conflict with "etcdroll"`, 2},
		"rollback on failure": {withPartition, "", "--rollback-on-failure", "an error occurred while rolling back", 2},
		"forced":              {withPartition, "", "--force-conflicts", "", 3},
		"client-side":         {withPartition, "--server-side=false", "", "", 3},
		"without partition":   {setWithoutPods, "", "", "", 2},
	} {
		t.Run(name, func(t *testing.T) {
			namespace, remove, err := shared.Namespace(t.Context(), "helm")
			must(t, err)
			t.Cleanup(remove)
			r, sets := newHelmRelease(t, namespace), shared.Client.AppsV1().StatefulSets(namespace)
			r.succeeds(r.upgrade([]byte(c.manifest), c.install))
			_, err = sets.Patch(t.Context(), "etcd", types.MergePatchType,
				[]byte(`{"spec":{"updateStrategy":{"rollingUpdate":{"partition":2}}}}`), metav1.PatchOptions{FieldManager: keys.FieldManager})
			must(t, err)
			out, err := r.upgrade([]byte(c.manifest), "--no-hooks "+c.upgrade)
			if (err != nil) != (c.failure != "") || !strings.Contains(out, c.failure) {
				t.Errorf("error %v, want %q in:\n%s", err, c.failure, out)
			}
			set, err := sets.Get(t.Context(), "etcd", metav1.GetOptions{})
			must(t, err)
			if got := *set.Spec.UpdateStrategy.RollingUpdate.Partition; got != c.partition {
				t.Errorf("partition %d, want %d", got, c.partition)
			}
		})
	}
}
