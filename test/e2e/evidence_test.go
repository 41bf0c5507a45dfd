package e2e

import (
	"fmt"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

// The tests of this file are about changes that the gates must stop on evidence, and must not stop without.

func (s *testbed) loadEtcdAs(image, version string) {
	s.Helper()
	if !shared.OnNodes() {
		s.Skip("a test cannot load images into the nodes of this cluster")
	}
	program, err := cluster.BuildProgram(s.ctx, "etcd-v"+version)
	s.must(err)
	s.must(shared.NodesCommand(s.ctx, "load", image+"=etcd:"+program))
}

func TestPlanSaysWhatTheFunctionDoesWithEverydayChanges(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, quickOptions())
	s.startEtcdroll()
	s.must(product.CreatePlaceholders(s.ctx, shared, s.namespace))
	s.waitConverged()
	s.moveLeaderTo(0)
	s.kubectl("create", "secret", "generic", "tracing", "--from-literal=TOKEN=a")
	withTracing := func(t *corev1.PodTemplateSpec) {
		t.Spec.Containers[0].EnvFrom = []corev1.EnvFromSource{{SecretRef: &corev1.SecretEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: "tracing"}}}}
	}
	liveness := func(scheme corev1.URIScheme, port int32) func(*corev1.PodTemplateSpec) {
		return func(t *corev1.PodTemplateSpec) {
			get := &corev1.HTTPGetAction{Scheme: scheme, Path: "/health", Port: intstr.FromInt32(port)}
			t.Spec.Containers[0].LivenessProbe = &corev1.Probe{ProbeHandler: corev1.ProbeHandler{HTTPGet: get}}
		}
	}
	p := s.newPerson()
	for _, c := range []struct {
		change  func(*corev1.PodTemplateSpec)
		refusal string
	}{
		{withFlags("--log-level=warn"), ""},
		{etcdset.ToImage(fmt.Sprintf("quay.io/coreos/etcd@sha256:%064d", 1)), ""},
		{etcdset.ToImage("mirror.example/platform-etcd:2.4.1"), ""},
		{liveness("HTTP", 2379), ""},
		{withFlags("--auto-compaction-retension=1h"), "FlagsInvalid"},
		{withFlags("--snapshot-count=1e+06"), "FlagsInvalid"},
		{liveness("HTTP", 2382), "ProbeCannotPass"},
		{liveness("HTTPS", 2379), "ProbeCannotPass"},
		{withTracing, "Secret tracing"},
	} {
		var sound *corev1.PodTemplateSpec
		p.edits(etcdset.Template(func(t *corev1.PodTemplateSpec) { sound = t.DeepCopy(); c.change(t) }))
		out, err := p.tries("kubectl etcdroll plan -f statefulset.yaml -o json")
		if (err == nil) != (c.refusal == "") || !strings.Contains(fmt.Sprint(out, err), c.refusal) {
			t.Errorf("want the refusal %q: %v\n%s", c.refusal, err, out)
		}
		p.edits(etcdset.Template(func(t *corev1.PodTemplateSpec) { *t = *sound }))
	}
	s.startRollout(withTracing)
	s.waitBlockedBy(rollout.ReasonGatesFailed, guard.ChangeSafe, "Secret tracing")
	s.checkContains(s.pluginExits(exitStop, "plan", "etcd"), "tracing")
	s.checkContains(s.plugin("status", "etcd"), "tracing")
}

// The deployment tool gives the ConfigMap a new name, and deletes the old one at once. etcdroll may not read the Secret.
func TestARolloutGoesOnAfterTheOldConfigMapIsPruned(t *testing.T) {
	t.Parallel()
	s, o := emptyTestbed(t), quickOptions()
	s.mountCertificates(&o)
	s.secrets = nil
	use := func(name string) func(*corev1.PodTemplateSpec) {
		s.kubectl("create", "configmap", name, "--from-literal=ETCD_PEER_CERT_FILE=/tls/tls.crt", "--from-literal=ETCD_PEER_KEY_FILE=/tls/tls.key",
			"--from-literal=ETCD_PEER_TRUSTED_CA_FILE=/tls/ca.crt", "--from-literal=ETCD_PEER_SKIP_CLIENT_SAN_VERIFICATION=true")
		return func(t *corev1.PodTemplateSpec) {
			t.Spec.Containers[0].EnvFrom = []corev1.EnvFromSource{{ConfigMapRef: &corev1.ConfigMapEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: name}}}}
		}
	}
	mount, first := o.Modify, use("etcd-aaa")
	o.Modify = func(set *appsv1.StatefulSet) {
		mount(set)
		first(&set.Spec.Template)
		for i, flag := range set.Spec.Template.Spec.Containers[0].Args {
			if strings.HasSuffix(flag, ":2380") {
				set.Spec.Template.Spec.Containers[0].Args[i] = strings.ReplaceAll(flag, "http:", "https:")
			}
		}
	}
	s.create(o)
	s.waitReady()
	s.startWriter(writesPerSecond)
	s.startEtcdroll()
	s.waitConverged()
	s.moveLeaderTo(0)
	second := use("etcd-bbb")
	s.kubectl("delete", "configmap", "etcd-aaa")
	s.startRollout(second)
	s.waitCleanRollout()
}

// Each refusal names a rollout that avoids the crash, and the test follows it. No client writes, so no member makes a
// snapshot by itself.
func TestTheWayFrom35WithTheV2APITo37CrashesNoMember(t *testing.T) {
	t.Parallel()
	s, o := emptyTestbed(t), fromVersion("3.5.35")
	o.Modify = etcdset.Template(func(t *corev1.PodTemplateSpec) {
		withFlags("--enable-v2=true")(t)
		t.Spec.Containers[0].ReadinessProbe.HTTPGet.Path = "/metrics" // with the v2 API, /health needs a quorum
	})
	s.create(o)
	s.waitReady()
	s.startEtcdroll()
	s.waitConverged()
	apply := func(version, lastFlag string) {
		s.moveLeaderTo(0)
		s.startRollout(func(t *corev1.PodTemplateSpec) {
			etcd := &t.Spec.Containers[0]
			etcd.Image, etcd.Args[len(etcd.Args)-1] = etcdset.Image(version), lastFlag
		})
	}
	const usual = "--snapshot-count=10000"
	apply("3.6.16", usual)
	s.waitBlockedBy(rollout.ReasonGatesFailed, guard.ChangeSafe, "--enable-v2", "--snapshot-count=1")
	apply("3.5.35", "--snapshot-count=1")
	checkEachPodReplacedOnce(t, s.waitConverged())
	apply("3.6.16", usual)
	checkEachPodReplacedOnce(t, s.waitConverged())
	apply("3.7.3", usual)
	s.waitBlockedBy(rollout.ReasonGatesFailed, guard.ChangeSafe, "--snapshot-count=1")
	apply("3.6.16", "--snapshot-count=1")
	checkEachPodReplacedOnce(t, s.waitConverged())
	apply("3.7.3", usual)
	checkEachPodReplacedOnce(t, s.waitConverged())
	s.waitVersion("3.7.3")
}

func TestARehearsalFindsTheVersionThatATagHides(t *testing.T) {
	t.Parallel()
	o := fromVersion("3.5.35")
	o.Config["rehearse"] = true
	s := newTestbed(t, o)
	s.loadEtcdAs("mirror.example/etcd:edge", "3.7.3")
	s.loadEtcdAs("mirror.example/etcd:stable", "3.6.16")
	s.startPrograms(s.installRightsToRehearse())
	s.waitConverged()
	s.moveLeaderTo(0)
	s.startRollout(etcdset.ToImage("mirror.example/etcd:edge"))
	s.waitBlockedBy(rollout.ReasonGatesFailed, guard.UpgradeSupported, "3.5.35", "3.7")
	s.startRollout(etcdset.ToImage("mirror.example/etcd:stable"))
	s.waitCleanRollout()
	s.waitVersion("3.6.16")
}
