package snapshot

import (
	"strconv"
	"time"
)

// Strategy is the update strategy of the StatefulSet.
type Strategy uint8

// The values of updateStrategy in a StatefulSet. If it is unknown, no pod is replaced.
const (
	StrategyUnknown Strategy = iota
	RollingUpdate
	OnDelete
)

// Management is the pod management policy of the StatefulSet.
type Management uint8

// The values of podManagementPolicy in a StatefulSet. If it is unknown, no pod is replaced.
const (
	ManagementUnknown Management = iota
	OrderedReady
	Parallel
)

// Set has the fields of the StatefulSet that matter for decisions. The index of the first
// pod is always 0, even when the number in its name is higher (FirstOrdinal). Partition is
// such an index too.
type Set struct {
	Namespace, Name string
	UID             string
	Managed         bool // has the label etcdroll.dev/managed=true
	Deleting        bool

	Generation, ObservedGeneration int64 // the status is current only when both are equal

	Strategy       Strategy
	Management     Management
	MaxUnavailable int // resolved to a number; 1 when unset; 0 when it cannot be resolved
	Replicas       int // as the spec wants
	StatusReplicas int // pods that exist; more than Replicas while scaling down
	Partition      int // 0 when unset
	FirstOrdinal   int
	MinReady       time.Duration // minReadySeconds

	CurrentRevision, UpdateRevision string
}

// Outdated says that the pod exists and does not run the new revision.
func (s Set) Outdated(p Pod) bool { return p.Exists && p.Revision != s.UpdateRevision }

// LockedByPartition says that the partition prevents Kubernetes from replacing any pod. A StatefulSet with
// the strategy OnDelete has no partition.
func (s Set) LockedByPartition() bool {
	return s.Strategy == RollingUpdate && s.Partition > 0 && !s.Unlocked()
}

// Unlocked says that Kubernetes may replace outdated pods by itself. Otherwise the
// StatefulSet is locked.
func (s Set) Unlocked() bool { return s.Strategy == RollingUpdate && s.Partition < s.Replicas }

// StatusCurrent says that the controller has processed the latest spec, so that the
// status describes it.
func (s Set) StatusCurrent() bool {
	return s.Generation > 0 && s.ObservedGeneration == s.Generation && s.UpdateRevision != ""
}

// PodCount is the number of pods to read. MaxReplicas limits it, so that a typo such as
// 900000000 replicas causes no endless loop.
func (s Set) PodCount() int { return min(s.Replicas, MaxReplicas) }

// PodName is the name of the pod at index i.
func (s Set) PodName(i int) string { return s.Name + "-" + strconv.Itoa(i+s.FirstOrdinal) }

// MaxReplicas is the largest number of replicas that etcdroll supports. etcd recommends
// at most seven members. The limit also prevents 900 connections when a typo asks for 900
// replicas.
const MaxReplicas = 9
