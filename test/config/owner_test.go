package config

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/fn/apiserver"
	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

const adviceForOwner = "If you own only a namespace, set recommended=false"

// createAccount creates a ServiceAccount with one role, which may list Secrets, and waits until the role has effect.
func createAccount(u *user, ns, name, roleFlag string) {
	u.Helper()
	u.types("kubectl create serviceaccount " + name + " --namespace " + ns)
	u.types("kubectl create rolebinding " + name + " " + roleFlag + " --serviceaccount=" + ns + ":" + name + " --namespace " + ns)
	eventually(u.T, name+" has no rights", func() bool { return isAllowed(u.T, cluster.ServiceAccountUser(ns, name), "list", "", "secrets", ns) })
}

// helmOfOwner returns the beginning of a command of somebody who has only the ClusterRole admin, in the namespace.
func helmOfOwner(u *user, ns string) string {
	u.Helper()
	createAccount(u, ns, "owner", "--clusterrole=admin")
	return "helm --namespace " + ns + " --kube-as-user=" + cluster.ServiceAccountUser(ns, "owner")
}

// failsWithoutAChange runs an owner's command for Helm, which must name the way out. Helm keeps each revision in a Secret.
func failsWithoutAChange(u *user, ns, command string) {
	u.Helper()
	list := "kubectl get secrets,serviceaccounts,roles,deployments --no-headers --namespace " + ns +
		" -o custom-columns=:.kind,:.metadata.name,:.metadata.generation,:.metadata.labels.status"
	before := u.types(list)
	u.reads(u.typesAndGets(1, command), adviceForOwner)
	if after := u.types(list); after != before {
		u.Errorf("the refused command has changed the namespace from\n%s\nto\n%s", before, after)
	}
}

func TestMakeInstallTellsTheOwnerOfANamespaceWhatToDo(t *testing.T) {
	if !shared.OnNodes() {
		t.Skip("this cluster has no registry for tests")
	}
	u, ns := newUser(t), newNamespace(t)
	registry, stop, err := shared.StartRegistry(t.Context())
	must(t, err)
	defer stop()
	as := func(account string) string {
		kubeconfig, err := shared.ServiceAccountKubeconfig(t.Context(), ns, account)
		must(t, err)
		return "export KUBECONFIG='" + kubeconfig + "'; "
	}
	createAccount(u, ns, "owner", "--clusterrole=admin")
	// Like an owner under AmazonEKSAdminPolicy, this user may create Roles, but RBAC gives them nothing to pass on.
	u.types("kubectl create role author --verb=get,list --resource='*.*' --namespace " + ns)
	u.types("kubectl patch role author --type=json --namespace " + ns +
		` -p '[{"op": "add", "path": "/rules/-", "value": {"apiGroups": ["rbac.authorization.k8s.io"], "resources": ["roles"], "verbs": ["create"]}}]'`)
	createAccount(u, ns, "author", "--role=author")

	// The directory of the plugin is the last check before the build, so a wrong one ends each attempt there.
	const passed = "cannot write the plugin"
	install := "make install BINDIR=go.mod/bin REGISTRY=" + registry + "/etcdroll NAMESPACE=" + ns
	for command, want := range map[string]string{
		install:               passed,
		install + "-new":      passed,
		as("owner") + install: adviceForOwner,
		as("owner") + install + " SET=recommended=false":  passed,
		as("author") + install + " SET=recommended=false": "ClusterRole admin",
	} {
		if out, code := u.tries(command); code == 0 || !strings.Contains(out, want) {
			t.Errorf("$ %s\nwant an error with %q:\n%s", command, want, out)
		}
	}
}

// checkEventsAreWritten matters before Kubernetes 1.35, where the owner cannot grant the group events.k8s.io.
func checkEventsAreWritten(t *testing.T, ns string) {
	t.Helper()
	config := rest.CopyConfig(shared.Config)
	config.Impersonate.UserName = cluster.ServiceAccountUser(ns, product.FunctionAccount)
	function, err := apiserver.New(config)
	must(t, err)
	eventually(t, "the function cannot write an Event", func() bool {
		return function.RecordEvent(t.Context(), &eventsv1.Event{
			ObjectMeta: metav1.ObjectMeta{Namespace: ns, Name: "etcd.1"}, EventTime: metav1.NowMicro(), Type: "Normal", Action: "Wait", Reason: "Blocked",
			ReportingController: keys.ReportingController, ReportingInstance: "test", Regarding: corev1.ObjectReference{Namespace: ns, Name: "etcd"},
		}) == nil
	})
}
