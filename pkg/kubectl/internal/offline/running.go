package offline

import (
	"cmp"
	"encoding/json"
	"strconv"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/differences"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/internal/template/script"
	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/manifest"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

const (
	runningRevision           = "running"
	setUID          types.UID = "from-a-file"

	// emptyDatabase is the size in bytes of a database without keys. No member has less.
	emptyDatabase = 16 << 10
)

// Unstarted returns a cluster that has just accepted the StatefulSet, and has no pod yet.
func Unstarted(set *appsv1.StatefulSet, files manifest.Objects) *API {
	return &API{Set: asApplied(set), Objects: files}
}

// Running returns a cluster in which each pod has run the template of the StatefulSet for a day.
func Running(set *appsv1.StatefulSet, files manifest.Objects) *API {
	a := Unstarted(set, files)
	for i := range plugin.ReadSet(a.Set).PodCount() {
		a.Pods = append(a.Pods, readyPod(a.Set, i))
	}
	return a
}

// asApplied returns the StatefulSet as a cluster would have it. If the file comes from kubectl get, it drops the state
// of that moment, such as a halted rollout.
func asApplied(written *appsv1.StatefulSet) *appsv1.StatefulSet {
	set := written.DeepCopy()
	set.ObjectMeta = metav1.ObjectMeta{
		Namespace: set.Namespace, Name: set.Name, UID: setUID, Generation: 1,
		Labels: set.Labels, Annotations: map[string]string{}, ManagedFields: set.ManagedFields,
	}
	if isManifest := written.UID == ""; isManifest {
		text, _ := json.Marshal(written) // objects of Kubernetes always encode
		set.Annotations[corev1.LastAppliedConfigAnnotation] = string(text)
	}
	for _, key := range []string{corev1.LastAppliedConfigAnnotation, keys.AnnotationConfig} {
		if value, has := written.Annotations[key]; has {
			set.Annotations[key] = value
		}
	}
	replicas := int32(podspec.Replicas(set))
	set.Spec.Replicas = &replicas
	set.Status = appsv1.StatefulSetStatus{ObservedGeneration: 1, Replicas: replicas, CurrentRevision: runningRevision, UpdateRevision: runningRevision}
	spec := &set.Spec.Template.Spec
	differences.AddDerivedDefaults(spec, corev1.PodSpec{})
	for _, c := range podspec.ContainersOf(spec) {
		c.ImagePullPolicy = podspec.PullPolicyOf(c)
	}
	return set
}

func readyPod(set *appsv1.StatefulSet, index int) *corev1.Pod {
	template, read := set.Spec.Template.DeepCopy(), plugin.ReadSet(set)
	pod := &corev1.Pod{ObjectMeta: template.ObjectMeta, Spec: template.Spec}
	pod.Namespace, pod.Name = set.Namespace, read.PodName(index)
	pod.UID, pod.CreationTimestamp = types.UID(pod.Name), metav1.NewTime(time.Now().Add(-24*time.Hour))
	pod.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(set, appsv1.SchemeGroupVersion.WithKind("StatefulSet"))}
	pod.Labels = labels.Merge(pod.Labels, labels.Set{
		appsv1.StatefulSetRevisionLabel: runningRevision,
		appsv1.StatefulSetPodNameLabel:  pod.Name,
		appsv1.PodIndexLabel:            strconv.Itoa(read.FirstOrdinal + index),
	})
	pod.Spec.Hostname, pod.Spec.Subdomain = pod.Name, set.Spec.ServiceName
	pod.Status = corev1.PodStatus{Phase: corev1.PodRunning, Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}}
	return pod
}

// members returns what healthy members would answer if they had been created from the template. What only they know,
// such as their memory use and whether authentication is on, stays unknown.
func (a *API) members() etcd.Reading {
	const leader = 1
	reading, maps := etcd.Reading{AlarmsRead: snapshot.Yes}, a.Objects.ConfigMapsOf(a.Set)
	list := make([]snapshot.Peer, len(a.Pods))
	for i := range a.Pods {
		id := snapshot.ID(leader + i)
		member := snapshot.Member{Reached: true, Read: snapshot.Yes, ID: id, Cluster: 1, Leader: leader, Term: 1, Peers: list, DBSize: emptyDatabase}
		list[i].ID = id
		if m := podspec.MemberOf(a.Set, i, maps); m.Etcd.Container != nil {
			member.Version, list[i].Name, list[i].URLs = m.Version(), nameOf(m), peerURLsOf(m)
		}
		reading.Members = append(reading.Members, member)
	}
	return reading
}

// nameOf is "" if the template does not show the name.
func nameOf(m podspec.Member) string {
	if name := m.Value("name"); name.Known {
		return cmp.Or(name.Text, "default")
	}
	return ""
}

// peerURLsOf is "" if the template does not show the URLs. They may lack the address of the pod, because the scheme
// and the port can still be compared.
func peerURLsOf(m podspec.Member) string {
	urls := m.Value("initial-advertise-peer-urls").Text
	if script.IsUnknown(strings.ReplaceAll(urls, script.UnknownValue("status.podIP"), "")) {
		return ""
	}
	return urls
}
