package gitops

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

// fluxProgram applies manifests with Flux's own library, which only the module in engines has.
var fluxProgram = sync.OnceValues(func() (string, error) {
	path := filepath.Join(shared.Dir, "bin", "fluxapply")
	if out, err := exec.Command("go", "build", "-C", "engines", "-o", path, "./fluxapply").CombinedOutput(); err != nil { //nolint:noctx // outlives one test
		return "", fmt.Errorf("%w: %s", err, out)
	}
	return path, nil
})

// reconcile applies the manifest twice, because Flux may take a field over in one run, and remove it in the next.
func (s *documentTestbed) reconcile(manifest map[string]any) {
	s.Helper()
	program, err := fluxProgram()
	must(s.T, err)
	delete(manifest, "status")
	text, err := json.Marshal(manifest)
	must(s.T, err)
	s.run(fmt.Sprintf("cat > git.json <<'END'\n%s\nEND\n%s < git.json && %[2]s < git.json", text, program))
}

// wantKeys checks which of the label and the annotations that a person sets are on the StatefulSet.
func (s *documentTestbed) wantKeys(after, want string) {
	s.Helper()
	set := s.getSet()
	got := fmt.Sprintf("managed=%s paused=%s release=%s other=%s", set.Labels[keys.LabelManaged],
		set.Annotations[keys.AnnotationPaused], set.Annotations[keys.AnnotationRelease], set.Annotations["other"])
	if got != want {
		s.Errorf("after %s: %s, want %s", after, got, want)
	}
	if update := set.Spec.UpdateStrategy.RollingUpdate; keys.IsManaged(set.Labels) && (update == nil || *update.Partition != 3) {
		s.Errorf("after %s: the StatefulSet is not locked", after)
	}
}

// Git has neither the label nor a partition. The function does not run, so nothing repairs what Flux undoes.
func TestFluxDoesNotUndoPauseAndAdopt(t *testing.T) {
	t.Parallel()
	s := newTestbedToAdopt(t)
	git := toMap(t, s.manifestInGit(func(set *appsv1.StatefulSet) { set.Spec.UpdateStrategy.RollingUpdate = nil }))
	s.reconcile(git)
	// The creator gives up its fields, because a second owner would keep what Flux removes.
	must(t, s.forceApply(s.ctx, etcdset.Owner, map[string]any{"apiVersion": "apps/v1", "kind": "StatefulSet"}))

	s.run("kubectl etcdroll adopt etcd && kubectl etcdroll pause etcd")
	s.run("kubectl annotate statefulset etcd etcdroll.dev/release=v42 --overwrite --field-manager=etcdroll-plugin")
	s.reconcile(git)
	s.wantKeys("adopt and pause", "managed=true paused=true release=v42 other=")

	// setAsBefore leaves the entries of an earlier plugin, and of a person who typed kubectl annotate.
	setAsBefore := func(paused string) {
		s.run(`kubectl label statefulset etcd etcdroll.dev/managed-
			kubectl annotate statefulset etcd etcdroll.dev/paused- etcdroll.dev/release-
			kubectl label statefulset etcd etcdroll.dev/managed=true --field-manager=kubectl-etcdroll
			kubectl annotate statefulset etcd etcdroll.dev/paused=` + paused + ` --field-manager=kubectl-etcdroll
			kubectl annotate statefulset etcd etcdroll.dev/release=v43 other=x --overwrite`)
	}
	for _, c := range []struct{ paused, command, doctorSays, want string }{
		{"true", "pause", "pause", "managed=true paused=true release=v43 other="},
		{"true", "resume", "pause", "managed=true paused= release=v43 other="},
		{"false", "pause", "adopt", "managed=true paused=true release=v43 other="},
		{"false", "adopt", "adopt", "managed=true paused=false release=v43 other="},
	} {
		setAsBefore(c.paused)
		s.checkContains(s.run("kubectl etcdroll doctor || true"), "kubectl etcdroll "+c.doctorSays+" etcd -n "+s.namespace)
		s.run("kubectl etcdroll " + c.command + " etcd")
		s.reconcile(git)
		s.wantKeys(c.command+" on old entries", c.want)
	}

	setAsBefore("true")
	s.reconcile(git)
	s.wantKeys("the control, in which nothing moves the old entries", "managed= paused= release= other=")
}

func TestFluxDoesNotUndoThePrintedCommandForASecret(t *testing.T) {
	t.Parallel()
	s := newTestbedToAdopt(t)
	git := map[string]any{"apiVersion": "v1", "kind": "Secret", "metadata": map[string]any{"namespace": s.namespace, "name": "user"},
		"stringData": map[string]any{"username": "root", "password": "secret"}}
	s.reconcile(git)
	s.run(`echo 'auth: {secretName: user}' > config.yaml
		kubectl etcdroll adopt etcd --config-file=config.yaml | grep '^  kubectl .* annotate secret' | sh -e`)
	s.reconcile(git)
	secret, err := shared.Client.CoreV1().Secrets(s.namespace).Get(s.ctx, "user", metav1.GetOptions{})
	must(t, err)
	if got := secret.Annotations[keys.AnnotationStatefulSet]; got != "etcd" {
		t.Errorf("the Secret names %q", got)
	}
}

// newTestbedToAdopt has the objects that adopt takes for an installation. No program of etcdroll runs.
func newTestbedToAdopt(t *testing.T) *documentTestbed {
	t.Helper()
	s := newDocumentTestbed(t)
	built, err := programs()
	must(t, err)
	_, err = product.Install(s.ctx, shared, built, s.namespace, false)
	must(t, err)
	must(t, product.CreatePlaceholders(s.ctx, shared, s.namespace))
	return s
}
