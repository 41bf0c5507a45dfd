package podspec

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strconv"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/etcdroll/etcdroll/internal/release"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// Template returns what the gates, the checks before each step, need to know about the pod
// template.
func Template(set *appsv1.StatefulSet, configMaps ConfigMaps) snapshot.Template {
	pods := typicalPods(set, configMaps)
	firstPod := pods[0]
	grace := ptr.Deref(firstPod.spec.TerminationGracePeriodSeconds, corev1.DefaultTerminationGracePeriodSeconds)
	t := snapshot.Template{Grace: time.Duration(grace) * time.Second}
	processes := firstPod.etcdProcesses()
	etcd := firstPod.mainEtcd(processes)
	var atStop, atStart []scriptRisk
	for _, pod := range pods {
		atStop, atStart = append(atStop, pod.risksAtStop()...), append(atStart, pod.risksAtStart()...)
	}
	for _, risk := range sumUpRisks(slices.Concat(atStop, firstPod.membershipRisks(set, etcd), atStart)) {
		t.SetRisk(risk)
	}
	if etcd.Container == nil {
		t.DataDetail = "no container runs etcd"
		return t
	}
	t.Flags = etcd.flags
	if len(UsedObjects("ConfigMap", firstPod.spec)) > 0 {
		alone := MemberOf(set, 0, NoConfigMaps).Etcd
		if len(t.Risks) > 0 || !maps.Equal(alone.Values(), etcd.Values()) {
			t.Editable, t.OwnFlags = true, alone.flags
		}
	}
	t.Version = imageVersion(etcd.Container.Image)
	t.QuotaBytes, _ = ParseQuota(etcd.settings["quota-backend-bytes"].value)
	t.Data, t.DataDetail = dataStorage(set, etcd)
	// A second member in another container has data of its own, which must be persistent too. An etcd that
	// listens on loopback only is a helper and not a member.
	for _, other := range processes {
		if other.Container != etcd.Container && !other.ListensOnLoopbackOnly() && t.Data == snapshot.Persistent {
			t.Data, t.DataDetail = dataStorage(set, other)
			t.DataDetail = "container " + other.Container.Name + " also runs etcd: " + t.DataDetail
		}
	}
	t.DataDetail = safetext.OneLine(t.DataDetail, 300) // it may come from a ConfigMap
	return t
}

// imageVersion is "" if the image names no version of etcd.
func imageVersion(image string) string {
	if v := snapshot.Version(release.ImageOf(image).Version); v.Known() {
		return v.String()
	}
	return ""
}

// ParseQuota reads the value of --quota-backend-bytes as etcd does. 0 means the default, and a negative value no limit.
func ParseQuota(text string) (int64, error) {
	n, err := strconv.ParseInt(cmp.Or(text, "0"), 0, 64)
	switch {
	case err != nil:
		return 0, err
	case n < 0:
		return math.MaxInt64, nil
	}
	return n, nil
}

// Replicas is the wanted number of pods. Kubernetes uses 1 if it is not set.
func Replicas(set *appsv1.StatefulSet) int { return int(ptr.Deref(set.Spec.Replicas, 1)) }
