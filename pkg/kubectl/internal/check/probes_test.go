package check

import (
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// In a probe with a shell, only the word after -c decides whether the probe needs a quorum.
func TestAShellRunsOnlyTheWordAfterItsFlag(t *testing.T) {
	for _, c := range []struct {
		command []string
		want    bool
	}{
		{[]string{"sh", "-ec", "ETCDCTL_API=3 etcdctl get foo"}, true},
		{[]string{"sh", "-ec", "ETCDCTL_API=3", "etcdctl", "get", "foo"}, false}, // this only sets the variable
		{[]string{"/opt/bitnami/scripts/etcd/healthcheck.sh"}, true},
		{[]string{"sh", "-c", "$CLIENT endpoint health | grep -q true"}, true},
		{[]string{"bash", "-c", `if [ -z "$(etcdctl endpoint health)" ]; then exit 1; fi`}, true},
		{[]string{"sh", "-c", "# not endpoint health\netcdctl endpoint status"}, false},
	} {
		probe := &corev1.Probe{ProbeHandler: corev1.ProbeHandler{Exec: &corev1.ExecAction{Command: c.command}}}
		var set appsv1.StatefulSet
		set.Spec.Template.Spec.Containers = []corev1.Container{{Name: "etcd", LivenessProbe: probe}}
		if got := needsQuorum(podspec.MemberOf(&set, 0, podspec.NoConfigMaps), probe); got != c.want {
			t.Errorf("%q needs a quorum: %t", c.command, got)
		}
	}
}

func TestAProbeAsksTheClientPortOnlyByItsNumberOrItsName(t *testing.T) {
	for _, c := range []struct {
		nameOfClientPort, probed string
		want                     bool
	}{
		{"", "2379", true},
		{"", "2381", false},
		{"client", "client", true},
		{"client", "metrics", false},
	} {
		container := &corev1.Container{Ports: []corev1.ContainerPort{{Name: c.nameOfClientPort, ContainerPort: 2379}}}
		probe := &corev1.Probe{ProbeHandler: corev1.ProbeHandler{HTTPGet: &corev1.HTTPGetAction{Port: intstr.Parse(c.probed)}}}
		if got := asksClientPort(container, probe, 2379); got != c.want {
			t.Errorf("%+v: %t", c, got)
		}
	}
}
