package sim

import (
	"strconv"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/test/sim/statefulset"
)

const (
	maxMembers = statefulset.MaxPods
	never      = 1 << 30 // a tick that is never reached
	noPod      = -1      // instead of the index of a pod or member
)

// set is the StatefulSet, as the API server has it. Revisions are numbers.
type set struct {
	resourceVersion int64
	generation      int64
	replicas        int
	partition       int
	maxUnavailable  int
	template        int  // the revision of the current template
	managed         bool // has the label with which a person lets etcdroll manage it
	deleting        bool

	// The status. Before the first sync of the controller, its revisions are noRevision.
	observedGeneration              int64
	currentRevision, updateRevision int
	statusReplicas                  int
	readyReplicas                   int
	availableReplicas               int
	updatedReplicas                 int
	currentReplicas                 int

	// Annotations, except for claimsPartition.
	paused          bool
	approved        string // the only revision that may be rolled out; empty if every one may
	release         string // the name that a person gave to this template
	resume          string // the id of the halt that a person wants to end
	claimsPartition bool   // whether etcdroll is the field manager of the partition
	status          rollout.Status
	record          *rollout.Record // etcdroll's notes about the rollout; never changed after it was stored

	lastMemberApproved string // a revision
	skipsRehearsal     string // the revision for which a person has overridden the rehearsal

	currentUnlock *unlock // nil while the StatefulSet is locked
}

const noRevision = statefulset.Unset

// controllerStatus is the status that the controller has written last.
func (s *set) controllerStatus() statefulset.Status {
	return statefulset.Status{
		ObservedGeneration: s.observedGeneration, CurrentRevision: s.currentRevision, UpdateRevision: s.updateRevision,
		Replicas: s.statusReplicas, ReadyReplicas: s.readyReplicas, AvailableReplicas: s.availableReplicas, CurrentReplicas: s.currentReplicas, UpdatedReplicas: s.updatedReplicas,
	}
}

// setControllerStatus stores a new status, except for the generation.
func (s *set) setControllerStatus(st statefulset.Status) {
	s.currentRevision, s.updateRevision = st.CurrentRevision, st.UpdateRevision
	s.statusReplicas, s.readyReplicas, s.availableReplicas = st.Replicas, st.ReadyReplicas, st.AvailableReplicas
	s.updatedReplicas, s.currentReplicas = st.UpdatedReplicas, st.CurrentReplicas
}

// unlocked says whether Kubernetes may replace pods by itself.
func (s *set) unlocked() bool { return s.partition < s.replicas }

// unlock describes a change of the partition that lets Kubernetes replace pods, and what has
// happened since then. The checks of the invariants need it.
type unlock struct {
	byEtcdroll      bool
	partition       int // also the index of the pod that etcdroll wants to replace
	at              int // tick
	templateChanged bool
	replaced        []int // the pods that Kubernetes has deleted to update them
}

// pod is a pod, with the ticks at which it will change.
type pod struct {
	exists, terminating, running, ready, failed bool

	alarmed bool // runs, and its probe fails because etcd is out of space; only its member shows whether it is up

	onlySidecarFails bool // it would be Ready otherwise
	nodeAt           int  // when it gets a node; 0 if it waits for none

	uid, resourceVersion          int
	revision                      int
	created, started, readyChange int // ticks
	trouble                       snapshot.Trouble

	runAt, joinAt, readyAt int // when the container starts, the member joins, and the pod is Ready
	stopAt, deletedAt      int // when the member ends, and the object is deleted
}

func (p *pod) usable() bool {
	return p.exists && !p.terminating && (p.ready || p.alarmed || p.onlySidecarFails && p.running)
}

// neverStarted says that the pod is Pending. A container that crashes or restarts counts as running.
func (p *pod) neverStarted() bool { return p.exists && !p.running && !p.failed }

// cause says why a member is down.
type cause uint8

const (
	notDown cause = iota
	byOthers
	byEtcdroll
)

// member is an etcd member. It keeps its data when its pod is replaced.
type member struct {
	running     bool   // etcd runs and has joined the cluster
	unreachable bool   // its node is lost
	lag         uint64 // entries behind the leader's commit index
	leader      int    // the leader that it knows, or noPod
	term        uint64 // the term that it knows
	downBecause cause
	corrupt     bool // has other data than the other members
}

func (m *member) up() bool { return m.running && !m.unreachable }

// behavior says what happens to the pods of a revision.
type behavior uint8

const (
	works      behavior = iota
	crashes             // the container exits again and again
	noImage             // the image cannot be pulled
	fitsNoNode          // no node fits
	neverJoins          // Ready, but the member never joins
	startsLate          // may need longer than the timeout
	isRefused           // the API server does not accept the pod
)

const clusterID snapshot.ID = 0xc1

func memberID(i int) snapshot.ID { return snapshot.ID(0xe7cd0000 + 17*uint64(i+1)) }

// indexOf returns the index of the member with this id, or noPod.
func indexOf(id snapshot.ID) int {
	for i := range maxMembers {
		if memberID(i) == id {
			return i
		}
	}
	return noPod
}

// revisionName returns the name that the StatefulSet and its pods show. Before the first sync, it is empty.
func revisionName(r int) string {
	if r == noRevision {
		return ""
	}
	return "rev-" + strconv.Itoa(r)
}

func uidName(uid int) string { return "uid-" + strconv.Itoa(uid) }
