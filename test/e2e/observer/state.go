package observer

import (
	"encoding/json"
	"strconv"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
)

// SetState is the StatefulSet at one resourceVersion.
type SetState struct {
	At                 time.Time // when the observer saw it
	ResourceVersion    uint64
	Generation         int64
	ObservedGeneration int64
	Replicas           int
	Partition          int
	OnDelete           bool // the update strategy; then Kubernetes ignores the partition
	UpdateRevision     string
	CurrentRevision    string
	Annotations        map[string]string
	PartitionManagers  []string // field managers that own the partition
	Deleted            bool
}

// Locked says whether Kubernetes replaces no pod by itself. With the strategy RollingUpdate, it
// replaces only pods whose index is not below the partition.
func (s SetState) Locked() bool { return s.OnDelete || s.Partition >= s.Replicas }

// Unlocked is the opposite of Locked: Kubernetes may replace at least one pod by itself.
func (s SetState) Unlocked() bool { return !s.Locked() }

// MarkedConverged says whether etcdroll has marked the current revision as converged.
func (s SetState) MarkedConverged() bool {
	return s.ObservedGeneration == s.Generation && s.Annotations[keys.AnnotationPhase] == string(rollout.PhaseConverged) &&
		s.Annotations[keys.AnnotationConvergedRevision] == s.UpdateRevision
}

// PodState is one pod at one resourceVersion.
type PodState struct {
	At              time.Time
	ResourceVersion uint64
	Index           int
	UID             string
	Revision        string
	Image           string
	Node            string
	IP              string
	Restarts        int
	Ready           bool
	Terminating     bool
	Deleted         bool
	Evicted         bool // through the eviction API
}

// Up says whether the pod is Ready and not being deleted.
func (p PodState) Up() bool { return p.UID != "" && p.Ready && !p.Terminating && !p.Deleted }

func newSetState(s *appsv1.StatefulSet) SetState {
	state := SetState{
		At: time.Now(), ResourceVersion: parseVersion(s.ResourceVersion), Generation: s.Generation, ObservedGeneration: s.Status.ObservedGeneration,
		UpdateRevision: s.Status.UpdateRevision, CurrentRevision: s.Status.CurrentRevision, Annotations: s.Annotations,
	}
	state.OnDelete = s.Spec.UpdateStrategy.Type == appsv1.OnDeleteStatefulSetStrategyType
	if s.Spec.Replicas != nil {
		state.Replicas = int(*s.Spec.Replicas)
	}
	if r := s.Spec.UpdateStrategy.RollingUpdate; r != nil && r.Partition != nil {
		state.Partition = int(*r.Partition)
	}
	for _, m := range s.ManagedFields {
		if m.FieldsV1 != nil && strings.Contains(string(m.FieldsV1.GetRawBytes()), `"f:partition"`) {
			state.PartitionManagers = append(state.PartitionManagers, m.Manager)
		}
	}
	return state
}

func newPodState(p *corev1.Pod) PodState {
	state := PodState{
		At: time.Now(), ResourceVersion: parseVersion(p.ResourceVersion), Index: ordinal(p.Name), UID: string(p.UID),
		Revision: p.Labels[keys.PodRevisionLabel], Node: p.Spec.NodeName, IP: p.Status.PodIP,
		Terminating: p.DeletionTimestamp != nil,
	}
	if len(p.Spec.Containers) > 0 {
		state.Image = p.Spec.Containers[0].Image
	}
	for _, c := range p.Status.Conditions {
		switch c.Type {
		case corev1.PodReady:
			state.Ready = c.Status == corev1.ConditionTrue
		case corev1.DisruptionTarget:
			state.Evicted = c.Reason == "EvictionByEvictionAPI"
		}
	}
	for _, c := range p.Status.ContainerStatuses {
		state.Restarts += int(c.RestartCount)
	}
	return state
}

// parseVersion reads a resourceVersion as a number. This works if the API server stores its
// objects in etcd. Then the numbers also give the order of different objects.
func parseVersion(text string) uint64 {
	n, _ := strconv.ParseUint(text, 10, 64)
	return n
}

// notOfStatefulSet is the index of a pod whose name does not end with a number.
const notOfStatefulSet = -1

// ordinal returns the number at the end of the pod's name.
func ordinal(name string) int {
	n, err := strconv.Atoi(name[strings.LastIndexByte(name, '-')+1:])
	if err != nil {
		return notOfStatefulSet
	}
	return n
}

// Announcement is a leader move that etcdroll writes to an annotation before it makes the move.
type Announcement struct {
	At       time.Time
	Seq      int64     // each write of etcdroll has its own number
	Began    time.Time // when the step began; later writes repeat the announcement of the same step
	From, To uint64    // ids of the members; From is 0 for a move back
}

// Record is the progress of a rollout, which etcdroll keeps in an annotation. It has only the parts
// that the tests read.
type Record struct {
	Seq  int64 `json:"seq"`
	Done bool  `json:"done"` // no rollout and no eviction is running
	Step *struct {
		Kind    string    `json:"kind"`
		Index   int       `json:"index"`
		Started time.Time `json:"started"`
		From    string    `json:"from"`
		To      string    `json:"to"`
	} `json:"step"`
	UnconfirmedMove struct {
		From    string    `json:"from"` // empty for a move back
		To      string    `json:"to"`
		Started time.Time `json:"started"`
	} `json:"unconfirmedMove"`
	Attempts  map[string]int `json:"attempts"`
	BlockedBy []string       `json:"blockedBy"` // names of the gates that fail
	About     []int          `json:"about"`     // indexes of the pods that the last block or halt names
	Eviction  struct {
		Index   int    `json:"index"`
		PodUID  string `json:"podUID"`
		Allowed string `json:"allowed"` // the request that may evict the pod
	} `json:"eviction"`
}

// Record returns the progress of the rollout, which etcdroll keeps in an annotation. It is empty if there is none.
func (s SetState) Record() Record {
	var r Record
	_ = json.Unmarshal([]byte(s.Annotations[keys.AnnotationRollout]), &r)
	return r
}

// Rollout has the part of etcdroll's history that the tests read.
type Rollout struct {
	Unplanned int `json:"unplannedElections"`
}

// History reads the annotation with the last rollouts, the oldest first.
func (s SetState) History() []Rollout {
	var h []Rollout
	_ = json.Unmarshal([]byte(s.Annotations[keys.AnnotationHistory]), &h)
	return h
}

// announcedMove returns false if etcdroll has not announced a leader move in this state.
func (s SetState) announcedMove() (Announcement, bool) {
	r := s.Record()
	if r.Step == nil || r.Step.Kind != "move" {
		back := r.UnconfirmedMove
		to, err := strconv.ParseUint(back.To, 16, 64)
		return Announcement{At: s.At, Seq: r.Seq, Began: back.Started, To: to}, err == nil && back.From == ""
	}
	from, errFrom := strconv.ParseUint(r.Step.From, 16, 64)
	to, errTo := strconv.ParseUint(r.Step.To, 16, 64)
	return Announcement{At: s.At, Seq: r.Seq, Began: r.Step.Started, From: from, To: to}, errFrom == nil && errTo == nil
}
