package kubectl

import (
	"fmt"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"
	clienttesting "k8s.io/client-go/testing"
	"sigs.k8s.io/yaml"

	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// ingressPolicy lets the pods with the label reach each other on this port.
func ingressPolicy(name, label string, port int) string {
	return fmt.Sprintf(`apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: %s, namespace: db}
spec:
  podSelector: {matchLabels: {%s}}
  ingress: [{ports: [{port: %d}], from: [{podSelector: {matchLabels: {%[2]s}}}]}]
---
`, name, label, port)
}

func TestFilesWarnOfAPolicyThatSeparatesMembers(t *testing.T) {
	chart := func(v string) string {
		return exampleWith(t, "labels: {app: etcd}", "labels: {app: etcd, chart: "+v+"}")
	}
	peers := func(label string) string { return ingressPolicy("peers", label, 2380) }
	clients := ingressPolicy("clients", "app: etcd", 2379)
	older := chart("v1") + clients + peers("chart: v1")
	for name, c := range map[string]struct{ newer, older, warning string }{
		"no change":               {older, older, ""},
		"label and policy change": {chart("v2") + clients + peers("chart: v2"), older, "the new etcd-2 reach port 2380"},
		"only the set is passed":  {chart("v2"), older, "clients, peers"},
		"only the policy changes": {chart("v1") + peers("chart: v2"), older, "let etcd-2 reach"},
		"a policy for both":       {chart("v2") + clients + peers("app: etcd"), older, ""},
		"a dropped policy":        {chart("v1") + clients, older, "prunes"},
		"a new StatefulSet":       {chart("v1") + clients, "", "NetworkPolicy clients"},
		"a faulty policy":         {chart("v2") + clients + peers("app: [a]"), older, "not checked"},
		"a policy of Calico":      {chart("v1") + strings.Replace(clients, "networking.k8s.io", "projectcalico.org", 1), "", ""},
	} {
		got := against(t, c.newer, c.older)
		if got.code != plugin.ExitDone || got.errOut != "" {
			t.Fatalf("%s: %+v", name, got)
		}
		warnings := strings.Join(got.proposals[0].Warnings, "\n")
		if (warnings == "") != (c.warning == "") || !strings.Contains(warnings, c.warning) {
			t.Errorf("%s: %s", name, got.out)
		}
	}
}

// An upgrade of a chart changes the label by which its policy selects the peers.
func TestPlanWarnsOfAPolicyInTheCluster(t *testing.T) {
	const listens = "--listen-peer-urls=http://0.0.0.0:2380"
	chart := func(version string) func(*appsv1.StatefulSet) {
		return func(set *appsv1.StatefulSet) {
			withArguments(listens)(set)
			set.Spec.Template.Labels = map[string]string{"app": "etcd", "chart": version}
		}
	}
	var policy networkingv1.NetworkPolicy
	if err := yaml.Unmarshal([]byte(ingressPolicy("peers", "chart: v1", 2380)), &policy); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		files, says string
		mayList     bool
	}{
		"the policy stays":     {"", "NetworkPolicy peers does not let the new etcd-2", true},
		"the files correct it": {ingressPolicy("peers", "app: etcd", 2380), "would roll this out", true},
		"no permission":        {"", "could not be listed", false},
		"only the files tell":  {ingressPolicy("peers", "chart: v2", 2380), "no other policy", false},
	} {
		objects := []runtime.Object{newStatefulSet(markConverged, chart("v1")), &policy}
		for i := range 3 {
			objects = append(objects, newPod(i, oldRevision, func(p *corev1.Pod) {
				p.Labels["chart"], p.Spec.Containers[0].Args = "v1", append(p.Spec.Containers[0].Args, listens)
			}))
		}
		cluster := newTestCluster(objects...)
		cluster.client.PrependReactor("list", "networkpolicies", func(clienttesting.Action) (bool, runtime.Object, error) {
			return !c.mayList, nil, apierrors.NewForbidden(networkingv1.Resource("networkpolicies"), "", nil)
		})
		cluster.in.WriteString(asManifest(chart("v2")) + c.files)
		if code, _ := cluster.run(t, "plan", "-f", "-"); code != plugin.ExitDone || !strings.Contains(cluster.out.String(), c.says) {
			t.Errorf("%s: exit code %d: %s", name, code, cluster.out.String())
		}
	}
}
