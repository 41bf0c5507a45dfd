package kubectl

import (
	"fmt"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// These tests are about what only the function sees, or may not see.

func needsTracing(set *appsv1.StatefulSet) {
	set.Spec.Template.Spec.Containers[0].EnvFrom = []corev1.EnvFromSource{{SecretRef: &corev1.SecretEnvSource{
		LocalObjectReference: corev1.LocalObjectReference{Name: "tracing"}}}}
}

func tracingSecret() *corev1.Secret {
	return &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: "tracing"}}
}

func words(c *testCluster) string { return strings.Join(strings.Fields(c.out.String()), " ") }

func TestAdoptJudgesOutdatedPodsWithWhatTheFunctionMayRead(t *testing.T) {
	for _, mayRead := range []bool{granted, denied} {
		set := unmanagedStatefulSet()
		objects := append(withPods(set, oldRevision), tracingSecret())
		changeTemplate(set)
		needsTracing(set)
		cluster := newTestCluster(append(objects, installationIn("db")...)...)
		setRollFnRights(cluster, mayRead)
		code, _ := cluster.run(t, "adopt", "etcd", "--dry-run=client")
		if (code == plugin.ExitDone) != mayRead || strings.Contains(words(cluster), "add it to secrets") == mayRead {
			t.Errorf("may read %t: exit code %d: %s", mayRead, code, cluster.out.String())
		}
	}
}

func TestAdoptSaysThatATagNamesNoVersion(t *testing.T) {
	for image, want := range map[string]bool{"x/etcd:v3.6.16": false, "x/etcd:stable": true, "x/platform-etcd:2.4.1": true} {
		cluster := clusterWithEtcdroll(unmanagedStatefulSet(withEtcd(func(c *corev1.Container) { c.Image = image })))
		code, findings := findingsOf(t, cluster, "adopt", "etcd", "--dry-run=client")
		if code != plugin.ExitDone || strings.Contains(fmt.Sprint(findings), "VersionNotInTag") != want {
			t.Errorf("%s: exit code %d: %+v", image, code, findings)
		}
	}
}

func TestStatusShowsAFindingThatOnlyTheFunctionHas(t *testing.T) {
	set := newStatefulSet(changeTemplate)
	record, _ := stored.EncodeRecord(rollout.Record{UID: string(set.UID), Seq: 1, Target: set.Status.UpdateRevision,
		BlockedBy: []string{"ChangeSafe"}, Findings: []string{"ValueUnknown/tracing"}})
	set.Spec.Template.Spec.TerminationGracePeriodSeconds = new(int64(1)) // the command has a finding of its own
	set.Annotations = map[string]string{keys.AnnotationRollout: record, keys.AnnotationPhase: "Blocked",
		keys.AnnotationReason: "GatesFailed", keys.AnnotationMessage: "etcdroll cannot check Secret tracing"}
	cluster := newTestCluster(withPods(set, oldRevision)...)
	if cluster.run(t, "status", "etcd"); !strings.Contains(words(cluster), "cannot check Secret tracing") {
		t.Error(cluster.out.String())
	}
}

func TestStatusAndDoctorShowARecentRefusalOfADrain(t *testing.T) {
	const why = "etcd-1 cannot be evicted yet: etcd-2 is not Ready (needed: all)"
	for age, isShown := range map[time.Duration]bool{time.Minute: true, time.Hour: false} {
		cluster := doctorCluster(func(o *installedObjects) {
			o.set.Annotations[keys.AnnotationEvictionRefused] = stored.FormatRefusal(stored.Refusal{At: noon.Add(-age), Why: why})
		})
		for _, command := range []string{"status etcd", "status -o wide", "status etcd -o json", "doctor"} {
			cluster.out.Reset()
			if code, _ := cluster.run(t, strings.Fields(command)...); code != plugin.ExitDone || strings.Contains(words(cluster), why) != isShown {
				t.Errorf("%s after %s: exit code %d: %s", command, age, code, cluster.out.String())
			}
		}
	}
}
