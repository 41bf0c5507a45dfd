package config

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/test/checks/docs/blocks"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
)

// A user follows config/README.md. The nodes pull the images that its commands push, and nothing else.
func TestTheKustomizeCommandsInstallFromARegistry(t *testing.T) {
	if !shared.OnNodes() {
		t.Skip("the nodes of this cluster cannot pull from a test's registry")
	}
	u, namespace, work := newUser(t), newNamespace(t), t.TempDir()
	registry, stop, err := shared.StartRegistry(t.Context())
	must(t, err)
	defer stop()
	_, err = etcdset.Create(t.Context(), shared.Client, etcdset.Options{Namespace: namespace})
	must(t, err)
	u.types("go build -o ~/bin/kubectl-etcdroll ./cmd/kubectl-etcdroll")

	push, apply, adopt := blocks.Text(t, "kustomize-push"), blocks.Text(t, "kustomize-apply"), blocks.Text(t, "kustomize-adopt")
	u.profile += fmt.Sprintf("REGISTRY=%s/etcdroll NAMESPACE=%s\nexport DIST='%s/dist' PLATFORMS=linux/%s\n", registry, namespace, work, runtime.GOARCH)
	defer u.tries("kubectl delete -k '" + work + "'") // some objects have no namespace
	// The second step writes a file, so it runs outside of the checkout.
	u.types(push + "\ncp -r config '" + work + "'\ncd '" + work + "'\n" + apply)

	const kubectl = `kubectl --namespace "$NAMESPACE" `
	u.types(kubectl + "wait statefulset/etcd --for=jsonpath='{.status.readyReplicas}'=3 --timeout=3m")
	u.types(strings.Replace(adopt, " NAME ", " etcd ", 1))
	u.types(`kubectl etcdroll wait etcd --namespace "$NAMESPACE" --timeout=3m`)
	version := strings.TrimSpace(u.types("git describe --tags --always"))
	u.reads(u.types(kubectl+"get pods --selector=app.kubernetes.io/part-of=etcdroll -o jsonpath='{..containerStatuses[*].image}'"),
		registry+"/etcdroll/trigger:"+version, registry+"/etcdroll/roll-fn:"+version)
	u.types(kubectl + `auth can-i delete pods --as="system:serviceaccount:$NAMESPACE:etcdroll-roll-fn"`)
	u.types(`kubectl get validatingadmissionpolicy "etcdroll-repair-pods-$NAMESPACE"`)
	eventually(t, "the webhook does not answer", func() bool { return reviewsEvictions(u, namespace) })
	if out := u.types(`kubectl etcdroll doctor --namespace "$NAMESPACE" -o json`); strings.Contains(out, "ProtectionsOff") {
		t.Errorf("config/default lacks a protection: %s", out)
	}
}
