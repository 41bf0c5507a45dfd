package kubectl

import (
	"fmt"
	"maps"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// This file shows the truth as Kubernetes and etcd would.

const noNodeMatches = "0/3 nodes are available: 3 node(s) didn't match Pod's node affinity/selector."

func uidOf(serial int) types.UID { return types.UID(fmt.Sprint("uid-", serial)) }

func (b blueprint) version() string {
	if b.upgrades {
		return "3.7.3"
	}
	return "3.6.16"
}

// withBlueprint gives a StatefulSet of newStatefulSet the template.
func (s *truth) withBlueprint(b blueprint) func(*appsv1.StatefulSet) {
	return func(set *appsv1.StatefulSet) {
		spec := &set.Spec.Template.Spec
		spec.NodeName = ""
		if b.fitsNoNode {
			spec.NodeSelector = map[string]string{"pool": "none"}
		}
		c := &spec.Containers[0]
		c.Image = "registry.example/etcd:v" + b.version()
		c.Args = append(c.Args, "--name=$(POD)", "--initial-advertise-peer-urls=http://$(POD).etcd:2380",
			"--listen-peer-urls=http://0.0.0.0:2380", "--initial-cluster-state=existing",
			fmt.Sprintf("--initial-cluster=etcd-0=%s,etcd-1=%s,etcd-2=%s", peerURL(0), peerURL(1), peerURL(2)))
		field := func(path string) *corev1.EnvVarSource {
			return &corev1.EnvVarSource{FieldRef: &corev1.ObjectFieldSelector{FieldPath: path}}
		}
		c.Env = []corev1.EnvVar{
			{Name: "POD", ValueFrom: field("metadata.name")}, {Name: "POD_IP", ValueFrom: field("status.podIP")},
		}
		// No two blueprints may give the same template.
		if b.pool != "" {
			spec.NodeSelector = map[string]string{"pool": b.pool}
		} else {
			c.Env = append(c.Env, corev1.EnvVar{Name: "RELEASE", Value: b.name})
		}
		limit, port := resource.NewQuantity(int64(b.memory)<<20, resource.BinarySI), intstr.FromInt32(2379)
		c.Resources.Limits = corev1.ResourceList{corev1.ResourceMemory: *limit}
		c.ReadinessProbe.HTTPGet.Port = port
		if s.probesPort {
			c.ReadinessProbe.ProbeHandler = corev1.ProbeHandler{TCPSocket: &corev1.TCPSocketAction{Port: port}}
		}
		if s.hasWALClaim {
			c.Args = append(c.Args, "--wal-dir=/var/lib/wal/log")
			c.VolumeMounts = append(c.VolumeMounts, corev1.VolumeMount{Name: "wal", MountPath: "/var/lib/wal"})
			wal := corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Name: "wal"}}
			set.Spec.VolumeClaimTemplates = append(set.Spec.VolumeClaimTemplates, wal)
		}
		if s.leavesAtStop {
			leave := []string{"sh", "-c", "etcdctl member remove $ID; rm -rf /var/lib/etcd/data"}
			c.Lifecycle = &corev1.Lifecycle{PreStop: &corev1.LifecycleHandler{Exec: &corev1.ExecAction{Command: leave}}}
		}
	}
}

func (s *truth) setObject() *appsv1.StatefulSet {
	set := newStatefulSet(s.withBlueprint(s.blueprints[s.update]))
	set.Annotations = maps.Clone(s.annotations)
	*set.Spec.UpdateStrategy.RollingUpdate.Partition = int32(s.partition)
	if s.onDelete {
		set.Spec.UpdateStrategy = appsv1.StatefulSetUpdateStrategy{Type: appsv1.OnDeleteStatefulSetStrategyType}
	}
	if s.parallel {
		set.Spec.PodManagementPolicy = appsv1.ParallelPodManagement
	}
	if s.unmanaged {
		set.Labels = nil
	}
	if s.asleep {
		*set.Spec.Replicas = 0
	}
	if s.deletesWhenScaled {
		set.Spec.PersistentVolumeClaimRetentionPolicy = &appsv1.StatefulSetPersistentVolumeClaimRetentionPolicy{
			WhenScaled:  appsv1.DeletePersistentVolumeClaimRetentionPolicyType,
			WhenDeleted: appsv1.RetainPersistentVolumeClaimRetentionPolicyType,
		}
	}
	pods := func(is func(seat) bool) int32 {
		return int32(s.count(func(i int) bool { return s.seats[i].pod != 0 && is(s.seats[i]) }))
	}
	status := &set.Status
	status.CurrentRevision, status.UpdateRevision = s.revisionName(s.current), s.revisionName(s.update)
	status.Replicas = pods(func(seat) bool { return true })
	status.ReadyReplicas = pods(func(p seat) bool { return p.ready })
	status.AvailableReplicas = status.ReadyReplicas
	status.CurrentReplicas = pods(func(p seat) bool { return !p.ending && p.template == s.current })
	status.UpdatedReplicas = pods(func(p seat) bool { return !p.ending && p.template == s.update })
	return set
}

// podObject is nil if the pod does not exist.
func (s *truth) podObject(i int) *corev1.Pod {
	p := s.seats[i]
	if p.pod == 0 {
		return nil
	}
	pod := newPod(i, s.revisionName(p.template))
	pod.UID, pod.CreationTimestamp = uidOf(p.pod), metav1.NewTime(p.created)
	pod.Spec = newStatefulSet(s.withBlueprint(s.blueprints[p.template])).Spec.Template.Spec
	pod.Spec.Hostname, pod.Spec.Subdomain = pod.Name, "etcd"
	for n := range s.drivesOf(&p) {
		pod.Spec.Volumes = append(pod.Spec.Volumes, corev1.Volume{Name: driveNames[n], VolumeSource: corev1.VolumeSource{
			PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: driveNames[n] + "-" + pod.Name},
		}})
	}
	if p.ending {
		pod.DeletionTimestamp, pod.DeletionGracePeriodSeconds = new(metav1.NewTime(s.now.Add(30*time.Second))), new(int64(30))
	}
	if !p.placed {
		pod.Status = corev1.PodStatus{Phase: corev1.PodPending}
		if p.nodeAway || s.blueprints[p.template].fitsNoNode {
			pod.Status = unschedulableSince(p.created)
		}
		return pod
	}
	pod.Spec.NodeName = fmt.Sprint("node-", i)
	ready := &pod.Status.Conditions[0]
	if ready.LastTransitionTime = metav1.NewTime(p.readySince); !p.ready {
		ready.Status = corev1.ConditionFalse
	}
	container := &pod.Status.ContainerStatuses[0]
	*container = corev1.ContainerStatus{Name: "etcd", Ready: p.ready, RestartCount: p.restarts}
	if p.crash != "" {
		at := metav1.NewTime(p.readySince)
		end := &corev1.ContainerStateTerminated{ExitCode: 1, Reason: "Error", StartedAt: at, FinishedAt: at}
		if p.crash == outOfMemory {
			end.ExitCode, end.Reason = 137, outOfMemory
		}
		container.LastTerminationState.Terminated = end
	}
	switch {
	case s.runs(i):
		container.State.Running = &corev1.ContainerStateRunning{StartedAt: metav1.NewTime(p.started)}
	case p.crash != "":
		container.State.Waiting = &corev1.ContainerStateWaiting{Reason: "CrashLoopBackOff"}
	default:
		container.State.Terminated = &corev1.ContainerStateTerminated{Reason: "Completed"}
	}
	return pod
}

func unschedulableSince(at time.Time) corev1.PodStatus {
	return corev1.PodStatus{Phase: corev1.PodPending, Conditions: []corev1.PodCondition{{
		Type: corev1.PodScheduled, Status: corev1.ConditionFalse, LastTransitionTime: metav1.NewTime(at),
		Reason: corev1.PodReasonUnschedulable, Message: noNodeMatches,
	}}}
}

// driveNamed takes the name of a claim, such as wal-etcd-1, or of its volume, pv-wal-etcd-1. It is nil for any other.
func (s *truth) driveNamed(name string) *drive {
	for n, kind := range driveNames {
		i := seatNamed(kind+"-etcd-", strings.TrimPrefix(name, "pv-"))
		if i >= 0 && n < len(s.drivesOf(&s.seats[i])) {
			return &s.seats[i].drives[n]
		}
	}
	return nil
}

func (d drive) claimObject(name string) *corev1.PersistentVolumeClaim {
	claim := &corev1.PersistentVolumeClaim{
		ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: name, UID: uidOf(d.claim)},
		Spec:       corev1.PersistentVolumeClaimSpec{VolumeName: "pv-" + name},
		Status:     corev1.PersistentVolumeClaimStatus{Phase: corev1.ClaimBound},
	}
	if d.ending {
		claim.DeletionTimestamp, claim.Finalizers = new(metav1.NewTime(noon)), []string{"kubernetes.io/pvc-protection"}
	}
	return claim
}

func (d drive) volumeObject(name string) *corev1.PersistentVolume {
	volume := &corev1.PersistentVolume{ObjectMeta: metav1.ObjectMeta{Name: name}}
	if volume.Spec.PersistentVolumeReclaimPolicy = corev1.PersistentVolumeReclaimDelete; d.retained {
		volume.Spec.PersistentVolumeReclaimPolicy = corev1.PersistentVolumeReclaimRetain
	}
	return volume
}

// rehearsalPod is the pod of a Job that tries the template. It has no data, so every memory limit is enough.
func rehearsalPod(job *batchv1.Job, b blueprint) corev1.Pod {
	pod := corev1.Pod{Spec: job.Spec.Template.Spec, ObjectMeta: metav1.ObjectMeta{
		Namespace: "db", Name: job.Name + "-x", UID: job.UID + "-x", CreationTimestamp: job.CreationTimestamp,
		OwnerReferences: []metav1.OwnerReference{{Kind: "Job", UID: job.UID, Controller: new(true)}},
	}}
	if b.fitsNoNode {
		pod.Status = unschedulableSince(job.CreationTimestamp.Time)
		return pod
	}
	pod.Spec.NodeName, pod.Status.Phase = "node-0", corev1.PodRunning
	for _, c := range pod.Spec.Containers {
		status := corev1.ContainerStatus{Name: c.Name}
		switch {
		case b.crashes:
			status.State.Terminated = &corev1.ContainerStateTerminated{ExitCode: 2, Reason: "Error", Message: oddFlag}
		case c.StartupProbe != nil || c.ReadinessProbe != nil:
			status.Ready, status.Started = true, new(true)
			status.State.Running = &corev1.ContainerStateRunning{StartedAt: job.CreationTimestamp}
		default:
			status.State.Terminated = &corev1.ContainerStateTerminated{Reason: "Completed"}
		}
		pod.Status.ContainerStatuses = append(pod.Status.ContainerStatuses, status)
	}
	return pod
}

func (s *truth) logOf(i int, previous bool) string {
	p := s.seats[i]
	if previous || !s.runs(i) {
		return strings.TrimPrefix(p.crash, outOfMemory) // the kernel leaves no line
	}
	if !p.joined {
		return `{"level":"warn","msg":"failed to publish local member to cluster through raft"}`
	}
	log := `{"level":"info","msg":"ready to serve client requests"}`
	for other, peer := range s.seats {
		if other != i && peer.member != 0 && (p.cutOff || !s.isConnected(other)) {
			const missed = `{"level":"warn","msg":"prober detected unhealthy status","remote-peer-id":"%s","error":"i/o timeout"}`
			log += "\n" + fmt.Sprintf(missed, peer.member)
		}
	}
	return log
}

// answerOf is what the member tells someone who can reach its pod.
func (s *truth) answerOf(i int) snapshot.Member {
	p := s.seats[i]
	switch {
	case !s.runs(i):
		return snapshot.Member{Problem: snapshot.Unreachable, Detail: "connection refused"}
	case p.hangs, !p.joined:
		return timedOutMember
	}
	at := snapshot.Sample{Applied: 100, Revision: 90}
	m := snapshot.Member{
		Reached: true, ID: p.member, Cluster: 77, Term: s.term, Version: s.blueprints[p.template].version(),
		StorageFormat: "3.6", Learner: p.learner, First: at, Last: at, DBSize: 1 << 20, Quota: 2 << 30,
		Read: snapshot.No, ActivePeers: []snapshot.ID{},
	}
	if s.isConnected(i) && s.leader >= 0 {
		m.Leader = s.seats[s.leader].member
	}
	if s.serves(i) {
		m.Read = snapshot.Yes
	}
	for other, peer := range s.seats {
		if other != i && s.isConnected(i) && s.isConnected(other) {
			m.ActivePeers = append(m.ActivePeers, peer.member)
		}
		if peer.member == 0 || p.learner { // a learner refuses to list the members
			continue
		}
		entry := snapshot.Peer{ID: peer.member, URLs: peerURL(other), Learner: peer.learner}
		if !peer.unborn {
			entry.Name = fmt.Sprint("etcd-", other)
		}
		m.Peers = append(m.Peers, entry)
	}
	return m
}

var timedOutMember = snapshot.Member{Problem: snapshot.TimedOut, Detail: "no answer"}
