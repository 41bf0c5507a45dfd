package snapshot

import (
	"slices"
	"time"
)

// Pod is one pod of the StatefulSet, as the API server shows it. The zero value is a pod
// that does not exist.
type Pod struct {
	Exists      bool
	UID         string
	Owned       bool   // its owner is this StatefulSet, compared by UID
	Revision    string // label controller-revision-hash
	Terminating bool
	Disruption  string // why Kubernetes stops it, as its condition DisruptionTarget says
	HeldBy      string // the finalizers that keep it, once its node has stopped it
	Ready       bool   // Running, and condition Ready is true

	ReadyChanged time.Time // last transition of condition Ready
	Started      time.Time // when the running etcd container started
	CouldStart   time.Time // of an unready pod: when it got its node, the node came back, or a container ended
	Created      time.Time
	StopsBy      time.Time // the end of its grace period, if it is terminating
	Node         string
	NodeDrained  bool // a tool drains the node now, or will soon; read only for evictions
	NodeSilent   bool // not Ready only because its node does not report

	Grace time.Duration // its terminationGracePeriodSeconds, which includes the preStop hook

	SidecarFails bool // something else keeps the pod unready, and the etcd container has no trouble of its own
	FirstRun     bool // the running etcd container has never been restarted
	Restarts     int  // the most of any container that has a liveness probe

	// NeverStarted says that the pod is Pending, and that its status shows no run of the etcd container, past or present.
	NeverStarted bool

	Trouble Trouble
	Detail  string // what Kubernetes says about the trouble
}

// Usable says that the pod is up. A terminating pod may still have the condition Ready,
// but it is not usable.
func (p Pod) Usable() bool { return p.Exists && p.Owned && !p.Terminating && p.Ready }

// Missing says that the pod does not exist or is terminating.
func (p Pod) Missing() bool { return !p.Exists || p.Terminating }

// StuckAt is from when a terminating pod counts as stuck. Before that, neither a halt nor a diagnosis blames it or its node.
func (p Pod) StuckAt() time.Time {
	if p.HeldBy != "" {
		return p.StopsBy
	}
	return p.StopsBy.Add(stopSlack)
}

// UpSince is when the pod became Ready, or when its container last restarted if that was
// later. Both times come from the clock of the node, which may be slow. So the result is
// never before the creation of the pod, a time that the API server sets.
func (p Pod) UpSince() time.Time {
	return slices.MaxFunc([]time.Time{p.ReadyChanged, p.Started, p.Created}, time.Time.Compare)
}

// stopSlack is how long a kubelet may need after the grace period to report that a pod has stopped.
const stopSlack = 30 * time.Second

// Trouble is why a pod will not become Ready by waiting.
type Trouble uint8

// What can keep a pod from becoming Ready until a person corrects it. Without such trouble, etcdroll waits.
const (
	NoTrouble     Trouble = iota
	CrashLoop             // CrashLoopBackOff, or terminated and restarting
	ImageTrouble          // ErrImagePull, ImagePullBackOff, InvalidImageName
	Unschedulable         // PodScheduled is False
	ConfigTrouble         // CreateContainerConfigError and similar errors
)
