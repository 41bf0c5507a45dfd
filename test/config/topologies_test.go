package config

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/test/config/overlay"
	"github.com/etcdroll/etcdroll/test/e2e/cluster"
)

// noReplicas makes the Deployments start no pods, because these tests only need the API server.
var noReplicas = overlay.Patch{Target: overlay.Target{Kind: "Deployment"}, Patch: "- {op: replace, path: /spec/replicas, value: 0}"}

// directOverlay installs etcdroll without Knative, and with these folders of config/components.
func directOverlay(namespace string, components ...string) overlay.Overlay {
	return overlay.Overlay{Namespace: namespace, Resources: []string{"direct"}, Components: components, Patches: []overlay.Patch{noReplicas}}
}

// The API server accepts an installation without components, with each one, and with all of them.
func TestEveryComponentIsAccepted(t *testing.T) {
	all := directComponents(t)
	together := slices.DeleteFunc(slices.Clone(all), func(name string) bool { return name == "set-current-revision" }) // repair-pods contains it
	for _, components := range append([][]string{nil, together}, eachAlone(all)...) {
		t.Run("direct+"+strings.Join(components, "+"), func(t *testing.T) {
			o := directOverlay(newNamespace(t), components...)
			o.Literals = map[string][]string{"etcdroll-namespaces": {"list=" + o.Namespace}}
			must(t, overlay.Apply(t.Context(), shared, o))
		})
	}
}

// eachAlone returns a list for each name, which contains only that name.
func eachAlone(names []string) (lists [][]string) {
	for _, name := range names {
		lists = append(lists, []string{name})
	}
	return lists
}

// directComponents are all components that can be added to config/direct in one namespace.
func directComponents(t *testing.T) []string {
	t.Helper()
	root, err := cluster.RepoRoot(t.Context())
	must(t, err)
	folders, err := os.ReadDir(filepath.Join(root, "config", "components"))
	must(t, err)
	var names []string
	for _, folder := range folders {
		if !slices.Contains([]string{"admission", "lock-policy", "function-changes", "evictions", "protections", "token-review", "kafka-ordering", "elsewhere", "all-namespaces"}, folder.Name()) {
			names = append(names, folder.Name())
		}
	}
	if len(names) < 5 {
		t.Fatalf("components: %v", names)
	}
	return names
}

// Knative does not run on this cluster. So the API server checks only the built-in kinds.
func TestKnativeTopologiesRender(t *testing.T) {
	for _, topology := range []string{"knative", "broker"} {
		t.Run(topology, func(t *testing.T) {
			ns := newNamespace(t)
			objects, err := overlay.Render(t.Context(), shared, overlay.Overlay{
				Namespace: ns, Resources: []string{topology}, Patches: []overlay.Patch{noReplicas}})
			must(t, err)
			builtIn := slices.DeleteFunc(slices.Clone(objects), isKnative)
			if len(builtIn) == len(objects) || len(builtIn) == 0 {
				t.Fatalf("%d objects, %d of them of built-in kinds", len(objects), len(builtIn))
			}
			for _, object := range objects {
				if object.GetNamespace() != ns {
					t.Errorf("%s %s is in namespace %q", object.GetKind(), object.GetName(), object.GetNamespace())
				}
			}
			must(t, overlay.ApplyObjects(t.Context(), shared, builtIn))
		})
	}
}

// To install etcdroll with the broker in another namespace, it is enough to set
// `namespace:`. The names that contain the namespace change too.
func TestNamesThatContainTheNamespaceChangeToo(t *testing.T) {
	objects, err := overlay.Render(t.Context(), shared, overlay.Overlay{Namespace: "elsewhere", Resources: []string{"broker"}})
	must(t, err)
	var all strings.Builder
	for _, object := range objects {
		text, err := object.MarshalJSON()
		must(t, err)
		all.Write(text)
	}
	for _, name := range []string{"system:serviceaccount:elsewhere:etcdroll-trigger", "system:serviceaccount:elsewhere:etcdroll-resumer",
		"svc.cluster.local/elsewhere/etcdroll", "eventing.knative.dev/broker/elsewhere/etcdroll"} {
		if !strings.Contains(all.String(), name+`"`) {
			t.Errorf("%s is missing", name)
		}
	}
	for _, old := range []string{":etcd:", "/etcd/", "$(BROKER_NAMESPACE)"} {
		if strings.Contains(all.String(), old) {
			t.Errorf("%s is still there", old)
		}
	}
}

// With Knative's broker for Kafka, each Trigger must get its events in order. A Trigger is an object of
// Knative, and not etcdroll's program of that name.
func TestKafkaOrderingIsOnEveryTrigger(t *testing.T) {
	objects, err := overlay.Render(t.Context(), shared, overlay.Overlay{Resources: []string{"broker"}, Components: []string{"kafka-ordering"}})
	must(t, err)
	triggers := 0
	for _, object := range objects {
		if object.GetKind() != "Trigger" {
			continue
		}
		triggers++
		if object.GetAnnotations()["kafka.eventing.knative.dev/delivery.order"] != "ordered" {
			t.Errorf("Trigger %s: %v", object.GetName(), object.GetAnnotations())
		}
	}
	if triggers == 0 {
		t.Error("no Trigger at all")
	}
}

// Without a registry in their names, the images would come from Docker Hub, where anybody
// could register the account.
func TestImagesComeFromOurRegistry(t *testing.T) {
	for _, folder := range []string{"direct", "knative", "broker"} {
		objects, err := overlay.Render(t.Context(), shared, overlay.Overlay{Resources: []string{folder}})
		must(t, err)
		var images []string
		for _, object := range objects {
			if pod := podSpecOf(t, object); pod != nil {
				images = append(images, pod.Containers[0].Image)
			}
		}
		slices.Sort(images)
		if want := []string{"ghcr.io/etcdroll/roll-fn", "ghcr.io/etcdroll/trigger"}; !slices.Equal(images, want) {
			t.Errorf("%s: images %v, want %v", folder, images, want)
		}
	}
}

// The component no-authentication must turn authentication off in both of etcdroll's programs, for
// each topology.
func TestNoAuthenticationChangesBothPrograms(t *testing.T) {
	for _, folder := range []string{"direct", "knative", "broker"} {
		objects, err := overlay.Render(t.Context(), shared, overlay.Overlay{Resources: []string{folder}, Components: []string{"no-authentication"}})
		must(t, err)
		for _, object := range objects {
			if pod := podSpecOf(t, object); pod != nil && !slices.Contains(pod.Containers[0].Args, "--authentication=none") {
				t.Errorf("%s: %s %s has the arguments %v", folder, object.GetKind(), object.GetName(), pod.Containers[0].Args)
			}
			if object.GetKind() == "EventPolicy" {
				t.Errorf("%s: EventPolicy %s is still there, but Knative refuses it without authentication", folder, object.GetName())
			}
		}
	}
}
