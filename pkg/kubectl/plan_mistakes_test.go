package kubectl

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd/members"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/manifest"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/observe/observetest"
	"github.com/etcdroll/etcdroll/pkg/roll"
	"github.com/etcdroll/etcdroll/test/e2e/access"
	"github.com/etcdroll/etcdroll/test/mistakes"
)

func newAuthority(t *testing.T, name string) *access.Authority {
	t.Helper()
	ca, err := access.NewAuthority(name)
	if err != nil {
		t.Fatal(err)
	}
	return ca
}

// peerSecret has a certificate for the members of the etcd in this namespace.
func peerSecret(t *testing.T, name string, ca *access.Authority, namespace string) *corev1.Secret {
	t.Helper()
	pair, err := ca.Issue("peer", "*.etcd."+namespace+".svc")
	if err != nil {
		t.Fatal(err)
	}
	return &corev1.Secret{
		TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "Secret"}, ObjectMeta: metav1.ObjectMeta{Name: name},
		Data: map[string][]byte{"tls.crt": pair.Cert, "tls.key": pair.Key, "ca.crt": ca.PEM},
	}
}

// These need a Secret in the files.
var refusedWithSecrets = []string{"env-secret-key-missing", "tls-file-name-typo", "tls-secret-of-other-ca", "tls-cert-for-other-names"}

var refusedWithoutSecrets = []string{
	"image-downgrade", "flag-and-value-in-one-arg", "quota-with-unit", "heartbeat-without-election", "force-new-cluster-left-in",
	"env-shadows-flag", "var-typo-in-advertise-url", "var-with-braces-in-listen-url", "data-subpath-added", "data-mount-read-only",
	"wal-dir-added", "other-user-without-fsgroup", "liveness-https-after-60s", "clients-on-localhost", "peer-port-typo",
	"metrics-flag-dropped", "port-renamed-under-service", "label-of-service-dropped",
	"shell-in-distroless", "readiness-exec-needs-shell", "memory-in-millibytes",
}

// Case ET-45 in test/checks/cases.
func TestFilesAloneShowMistakesThatTheFunctionRefusesToo(t *testing.T) {
	own, other := newAuthority(t, "own"), newAuthority(t, "other")
	secrets := []*corev1.Secret{
		peerSecret(t, "etcd-certs", own, "db"), peerSecret(t, "renewed", own, "db"),
		peerSecret(t, "other-ca", other, "db"), peerSecret(t, "other-names", own, "staging"),
	}
	old, others := mistakes.Manifests(t, "db")
	withSecrets := others
	for _, secret := range secrets {
		withSecrets += document(secret)
	}
	for _, input := range []struct {
		name, others string
		refused      []string
	}{
		{"with Secrets", withSecrets, slices.Concat(refusedWithoutSecrets, refusedWithSecrets)},
		{"without Secrets", others, refusedWithoutSecrets},
	} {
		refused := 0
		for _, c := range slices.Concat(mistakes.Harmful, mistakes.Harmless) {
			next := old.DeepCopy()
			c.Edit(t, &next.Spec.Template)
			keys := against(t, input.others+document(next), input.others+document(old), "-n", "db").keys()
			if len(keys) > 0 != slices.Contains(input.refused, c.Name) {
				t.Errorf("%s, %s: findings %v", c.Name, input.name, keys)
			}
			if len(keys) == 0 {
				continue
			}
			refused++
			live := refusalsOfFunction(t, old, next, others, secrets)
			if slices.ContainsFunc(keys, func(key string) bool { return !slices.Contains(live, key) }) {
				t.Errorf("%s, %s: the files show %v, and the function refuses %v", c.Name, input.name, keys, live)
			}
		}
		t.Logf("%s: %d of %d mistakes are refused", input.name, refused, len(mistakes.Harmful))
	}
}

func TestFilesAloneRefuseNoHarmlessChangeOfALoneStatefulSet(t *testing.T) {
	old, _ := mistakes.Manifests(t, "db")
	for _, c := range mistakes.Harmless {
		next := old.DeepCopy()
		c.Edit(t, &next.Spec.Template)
		if got := against(t, document(next), document(old), "-n", "db"); len(got.keys()) > 0 || len(got.proposals[0].PodsToReplace) != 3 {
			t.Errorf("%s: %s", c.Name, got.out)
		}
	}
}

// refusalsOfFunction applies next to a fake cluster that runs old, and returns why the function blocks the rollout.
func refusalsOfFunction(t *testing.T, old, next *appsv1.StatefulSet, others string, secrets []*corev1.Secret) (keys []string) {
	t.Helper()
	cluster := observetest.New(3).Outdated()
	cluster.Now = time.Now() // for the certificates
	set := cluster.StatefulSet
	set.Annotations, set.Spec.Template = next.Annotations, next.Spec.Template
	var list []snapshot.Peer
	for i := range 3 {
		name := fmt.Sprint("etcd-", i)
		pod := cluster.Pods[name]
		pod.Spec, pod.Labels["tier"] = old.Spec.Template.Spec, "store"
		list = append(list, snapshot.Peer{ID: fixture.MemberID(i), Name: name, URLs: "https://" + name + ".etcd.db.svc:2380"})
	}
	for _, m := range cluster.Members {
		m.Peers = list
	}
	for _, secret := range secrets {
		cluster.Secrets[secret.Name] = secret
	}
	objects, err := manifest.Source{Files: []string{"-"}}.Read(strings.NewReader(others), "db")
	if err != nil {
		t.Fatal(err)
	}
	if cluster.ConfigMaps["settings"], err = objects.ConfigMap("db", "settings"); err != nil {
		t.Fatal(err)
	}
	services, _ := objects.Services("db")
	for _, service := range services {
		cluster.Services = append(cluster.Services, *service)
	}
	observer := observe.Observer{
		API: cluster, NewEtcdAPI: func(snapshot.Limits) members.API { return cluster }, Clock: time.Now, Log: slog.New(slog.DiscardHandler),
	}
	observed, _, err := observer.Measure(t.Context(), events.Target{Namespace: "db", Name: "etcd"})
	if err != nil {
		t.Fatal(err)
	}
	if problem := observed.ConfigProblem; problem != nil {
		keys = append(keys, string(problem.Reason))
	}
	forecast := roll.Predict(observed.Observed)
	for _, f := range forecast.Verdict.Objections().ByCause(observed.Snapshot, forecast.Plan) {
		keys = append(keys, f.Key, string(f.Gate))
	}
	return keys
}
