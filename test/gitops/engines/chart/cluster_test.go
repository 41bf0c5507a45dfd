package chart

import (
	"errors"
	"strings"
	"testing"

	"helm.sh/helm/v3/pkg/chartutil"
	"helm.sh/helm/v3/pkg/engine"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/dynamic/fake"
	clienttesting "k8s.io/client-go/testing"
)

// fakeCluster answers the lookups of the chart. The tests in test/config ask a real API server.
type fakeCluster struct {
	version      string
	owner        bool // may read only the objects of a namespace
	newNamespace bool // Helm has yet to create it
}

func (c fakeCluster) GetClientFor(_, kind string) (dynamic.NamespaceableResourceInterface, bool, error) {
	namespaced := kind == "ServiceAccount"
	resource := schema.GroupVersionResource{Version: "v1", Resource: strings.ToLower(kind)}
	client := fake.NewSimpleDynamicClient(runtime.NewScheme())
	client.PrependReactor("get", "*", func(action clienttesting.Action) (bool, runtime.Object, error) {
		var name string
		if get, ok := action.(clienttesting.GetAction); ok {
			name = get.GetName()
		}
		switch {
		case c.owner && !namespaced:
			return true, nil, apierrors.NewForbidden(resource.GroupResource(), name, errors.New("at the cluster scope"))
		case name == "kube-system", name == "default" && !c.newNamespace:
			return true, &unstructured.Unstructured{Object: map[string]any{"kind": kind}}, nil
		}
		return true, nil, apierrors.NewNotFound(resource.GroupResource(), name)
	})
	return client.Resource(resource), namespaced, nil
}

// Each other test renders without a cluster, and with the old version that Helm then assumes.
func TestWhatTheClusterWouldRefuseFailsBeforeHelmCreatesAnything(t *testing.T) {
	const present, old = "v1.30.0-eks-036c24b", "v1.29.9"
	admin, owner := fakeCluster{version: present}, fakeCluster{version: present, owner: true}
	for _, test := range []struct {
		cluster        fakeCluster
		values, advice string
	}{
		{admin, ``, ""},
		{fakeCluster{version: present, newNamespace: true}, ``, ""},
		{owner, ``, `If you own only a namespace, set recommended=false"`},
		{owner, `{deletePods: true, setCurrentRevision: false}`, `set recommended=false"`},
		{owner, `deletePods: true`, `set recommended=false,setCurrentRevision=false"`},
		{owner, `recommended: false`, ""},
		{owner, noProtections, ""},
		{fakeCluster{version: old}, ``, "need Kubernetes 1.30 or later, and this cluster has " + old},
		{fakeCluster{version: old, newNamespace: true}, ``, "need Kubernetes 1.30"},
		{fakeCluster{version: old, owner: true}, ``, "set recommended=false"},
		{fakeCluster{version: old}, `recommended: false`, ""},
	} {
		c := load(t, chartDir)
		given, err := chartutil.ReadValues([]byte(test.values))
		must(t, err)
		values, err := chartutil.ToRenderValues(c, given, chartutil.ReleaseOptions{Namespace: "db", IsInstall: true},
			&chartutil.Capabilities{KubeVersion: chartutil.KubeVersion{Version: test.cluster.version}})
		must(t, err)
		_, err = engine.RenderWithClientProvider(c, values, test.cluster)
		if (err != nil) != (test.advice != "") || err != nil && !strings.Contains(err.Error(), test.advice) {
			t.Errorf("%+v: %v", test, err)
		}
	}
}
