package e2e

import (
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"testing"
	"time"

	admissionv1 "k8s.io/api/admission/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/cert"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/test/chaos/fault"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

// The tests of this file are about what may delay a drain.

// startWithReviews starts etcdroll with its webhook for evictions, and waits until the API server asks it.
func (s *testbed) startWithReviews() {
	s.Helper()
	if !shared.OnNodes() {
		s.Skip("the API server of this cluster cannot reach a webhook of the test")
	}
	installation := s.installRights()
	address, err := installation.InstallReviews(s.ctx, s.Cleanup)
	s.must(err)
	function := s.mustStart(installation.StartFunction())
	s.mustStart(installation.StartTrigger(function.URL, "--leader-elect=false", "--listen-evictions="+address))
	s.waitConverged()
	s.waitUntil(startTimeout, "the API server does not ask the webhook", func() bool {
		reviewed, _ := s.tryEviction(1, metav1.DryRunAll)
		return reviewed
	})
	s.moveLeaderTo(0)
}

func (s *testbed) tryEviction(index int, dryRun ...string) (reviewed bool, err error) {
	name := s.set.PodName(index)
	result := shared.Client.CoreV1().RESTClient().Post().Namespace(s.namespace).Resource("pods").Name(name).SubResource("eviction").MaxRetries(0).
		Body(&policyv1.Eviction{ObjectMeta: metav1.ObjectMeta{Name: name}, DeleteOptions: &metav1.DeleteOptions{DryRun: dryRun}}).Do(s.ctx)
	for _, warning := range result.Warnings() {
		reviewed = reviewed || warning.Text == keys.EvictionReviewed
	}
	return reviewed, result.Error()
}

// drain asks for the eviction until etcdroll allows it, and returns the new pod.
func (s *testbed) drain(index int) observer.PodState {
	s.Helper()
	old := s.observer.Pod(index)
	s.waitUntil(time.Minute, "the eviction is refused", func() bool {
		reviewed, err := s.tryEviction(index)
		s.Logf("eviction of pod %d: reviewed %t, %v", index, reviewed, err)
		return reviewed && err == nil
	})
	return s.waitSuccessor(old)
}

func TestAMemberWithoutPeersMayLeaveItsNodeAndTheOthersMayNot(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, optionsWith(parallelPods, func(set *appsv1.StatefulSet) {
		set.Spec.Template.Spec.Containers[0].ReadinessProbe.HTTPGet.Path = "/readyz"
	}))
	s.startWithReviews()
	for _, peer := range []int{0, 1} {
		s.must(fault.Separate(s.ctx, s.observer.Pod(2), s.observer.Pod(peer)))
	}
	s.waitFor("etcd-2 stays Ready", func(v observer.View) bool { return !v.Pods[2].Up() })
	if _, err := s.tryEviction(1); err == nil {
		t.Fatal("a member that the quorum needs was evicted")
	}
	var shown struct{ DrainRefused struct{ Why string } }
	s.pluginJSON(&shown, exitDone, "status", "etcd")
	s.checkContains(shown.DrainRefused.Why, "etcd-1")
	s.drain(2)
	s.waitReady()
	s.waitWrites()
}

func TestAClientCertificateThatEtcdrollMayNotReadYetHoldsNoDrain(t *testing.T) {
	t.Parallel()
	s, o := emptyTestbed(t), quickOptions()
	s.createTLS(o)
	s.waitReady()
	s.startWithReviews()
	s.writeSecret("next", nil)
	s.startRollout(func(t *corev1.PodTemplateSpec) { t.Spec.Volumes[0].Secret.SecretName = "next" })
	s.waitBlocked(rollout.ReasonCredentialsInvalid, "Secret next")
	if old := s.observer.Pod(1); s.drain(1).Revision != old.Revision {
		t.Errorf("the drain has brought in the new template: %s", s.observer.View())
	}
	s.waitReady()
}

// The webhook acts like a service mesh and a registry mirror. Later it gives new pods another Secret, and deletes the old.
func TestWhatAMutatingWebhookInjectsHoldsNeitherADrainNorARollout(t *testing.T) {
	t.Parallel()
	s := emptyTestbed(t)
	s.loadEtcdAs("mirror.example/etcd:v3.6.16", "3.6.16")
	s.kubectl("create", "secret", "generic", "mesh-1")
	s.injectIntoPods("mesh-1")
	s.create(quickOptions())
	s.waitReady()
	s.startWriter(writesPerSecond)
	s.startWithReviews()
	s.kubectl("create", "secret", "generic", "mesh-2")
	s.injectIntoPods("mesh-2")
	s.kubectl("delete", "secret", "mesh-1")
	s.drain(1)
	s.waitReady()
	s.moveLeaderTo(0)
	s.startRollout(etcdset.WithEnv("RESTART", "1"))
	s.waitCleanRollout()
}

const injection = `[
	{"op": "replace", "path": "/spec/containers/0/image", "value": "mirror.example/etcd:v3.6.16"},
	{"op": "add", "path": "/spec/volumes/-", "value": {"name": "mesh", "secret": {"secretName": "%s"}}},
	{"op": "add", "path": "/spec/containers/-", "value": {"name": "proxy", "image": "mirror.example/etcd:v3.6.16",
		"command": ["etcd", "gateway", "start"], "volumeMounts": [{"name": "mesh", "mountPath": "/mesh"}],
		"lifecycle": {"preStop": {"exec": {"command": ["/mesh/drain"]}}}}}]`

const injectorConfiguration = `{apiVersion: admissionregistration.k8s.io/v1, kind: MutatingWebhookConfiguration, metadata: {name: %[1]s},
 webhooks: [{name: mesh.example.com, admissionReviewVersions: [v1], sideEffects: None, clientConfig: {url: "%[2]s", caBundle: "%[3]s"},
  namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: %[1]s}},
  rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]}]}`

// injectIntoPods serves a mutating webhook for the namespace, and waits until new pods get this Secret.
func (s *testbed) injectIntoPods(secret string) {
	s.Helper()
	apiServer, err := url.Parse(shared.Config.Host)
	s.must(err)
	certificate, key, err := cert.GenerateSelfSignedCertKey(apiServer.Hostname(), nil, nil)
	s.must(err)
	pair, err := tls.X509KeyPair(certificate, key)
	s.must(err)
	listener, err := new(net.ListenConfig).Listen(s.ctx, "tcp", net.JoinHostPort(apiServer.Hostname(), "0"))
	s.must(err)
	inject := func(w http.ResponseWriter, r *http.Request) {
		var review admissionv1.AdmissionReview
		if json.NewDecoder(r.Body).Decode(&review) == nil {
			review.Response = &admissionv1.AdmissionResponse{UID: review.Request.UID, Allowed: true,
				PatchType: new(admissionv1.PatchTypeJSONPatch), Patch: fmt.Appendf(nil, injection, secret)}
			_ = json.NewEncoder(w).Encode(review)
		}
	}
	server := &httptest.Server{Listener: listener, TLS: &tls.Config{Certificates: []tls.Certificate{pair}},
		Config: &http.Server{Handler: http.HandlerFunc(inject), ReadHeaderTimeout: time.Minute}}
	server.StartTLS()
	s.Cleanup(server.Close)
	manifest := fmt.Appendf(nil, "---\n"+injectorConfiguration, s.namespace, server.URL, base64.StdEncoding.EncodeToString(certificate))
	_, err = shared.Kubectl(s.ctx, manifest, "apply", "-f", "-")
	s.must(err)
	s.Cleanup(func() { s.kubectl("delete", "mutatingwebhookconfiguration", s.namespace, "--ignore-not-found") })
	s.waitUntil(startTimeout, "the webhook injects nothing", func() bool {
		pod, err := shared.Client.CoreV1().Pods(s.namespace).Create(s.ctx, &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "test"}, Spec: corev1.PodSpec{
			Containers: []corev1.Container{{Name: "any", Image: "any"}}, Volumes: []corev1.Volume{{Name: "any"}}}}, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
		return err == nil && slices.ContainsFunc(pod.Spec.Volumes, func(v corev1.Volume) bool { return v.Secret != nil && v.Secret.SecretName == secret })
	})
}
