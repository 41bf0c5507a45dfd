package e2e

import (
	"fmt"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/test/checks/docs/blocks"
)

// withSettingsAndToken takes etcd's variables from the ConfigMap of the recipe, and mounts its Secret.
func withSettingsAndToken(set *appsv1.StatefulSet) {
	pod := &set.Spec.Template.Spec
	pod.Volumes = append(pod.Volumes, corev1.Volume{Name: "token",
		VolumeSource: corev1.VolumeSource{Secret: &corev1.SecretVolumeSource{SecretName: "etcd-token"}}})
	etcd := &pod.Containers[0]
	etcd.VolumeMounts = append(etcd.VolumeMounts, corev1.VolumeMount{Name: "token", MountPath: "/token"})
	etcd.EnvFrom = append(etcd.EnvFrom, corev1.EnvFromSource{ConfigMapRef: &corev1.ConfigMapEnvSource{
		LocalObjectReference: corev1.LocalObjectReference{Name: "etcd-settings"}}})
}

// The recipe of the manual restarts each member once for new data, and none otherwise.
func TestAChecksumRestartsTheMembersWhenTheirSettingsChange(t *testing.T) {
	t.Parallel()
	s := emptyTestbed(t)
	s.create(optionsWith(withoutPartition, withSettingsAndToken))
	p := s.newPerson()
	p.types("kubectl create configmap etcd-settings --from-literal=ETCD_SNAPSHOT_COUNT=11111")
	p.types("kubectl create secret generic etcd-token --from-literal=key=old")
	s.waitReady()
	s.startWriter(writesPerSecond)
	s.startEtcdroll()
	s.waitConverged()

	rollsOut := func(change string) {
		t.Helper()
		s.reportFrom = s.observer.Mark()
		p.types(change)
		p.follows("checksum")
		status := strings.Fields(p.follows("read-annotations"))
		if len(status) != 3 || status[0] != "Converged" || status[1] != status[2] {
			t.Errorf("the recipe has ended before the rollout: %q", status)
		}
		s.waitCleanRollout()
	}
	rollsOut(`kubectl patch configmap etcd-settings -p '{"data":{"ETCD_SNAPSHOT_COUNT":"22222"}}'`)
	for i := range 3 {
		p.types(fmt.Sprintf(`kubectl logs etcd-%d | grep -c '"snapshot-count":22222'`, i))
	}
	rollsOut(`kubectl patch secret etcd-token -p '{"stringData":{"key":"new"}}'`)

	const generation = "kubectl get statefulset etcd -o jsonpath='{.metadata.generation}'"
	before := p.types(generation)
	p.types("kubectl label configmap etcd-settings team=a")
	p.follows("checksum")
	block := blocks.Text(t, "checksum")
	if out, err := p.tries(strings.NewReplacer("NAME", "etcd", "etcd-token", "misspelt").Replace(block)); err == nil {
		t.Errorf("the recipe succeeds without its Secret: %s", out)
	}
	if after := p.types(generation); after != before {
		t.Errorf("the generation went from %s to %s without new data", before, after)
	}

	// For a single object, kubectl prints no list. The checksum must still be that of the data.
	firstLine, _, _ := strings.Cut(strings.Replace(block, " secret/etcd-token", "", 1), "\n")
	s.checkContains(p.types(firstLine+` echo "$data"`), "22222")
}
