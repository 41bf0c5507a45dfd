package guard

import (
	"slices"
	"strconv"
	"time"
)

// Answer is Yes, No, or Unknown when the value could not be read. Unknown never counts as
// Yes.
type Answer uint8

// The three values of an Answer.
const (
	Unknown Answer = iota
	No
	Yes
)

// ID is an etcd member or cluster id. Its text form is lower-case hex, because many JSON
// readers lose the last digits of a 64-bit number.
type ID uint64

// String gives the id as etcdctl prints it.
func (id ID) String() string { return strconv.FormatUint(uint64(id), 16) }

// MarshalText makes the id a hex string in JSON.
func (id ID) MarshalText() ([]byte, error) { return []byte(id.String()), nil }

// UnmarshalText reads the hex form.
func (id *ID) UnmarshalText(b []byte) error {
	v, err := strconv.ParseUint(string(b), 16, 64)
	*id = ID(v)
	return err
}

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

	// HasReadinessProbe says that the etcd container has one. Otherwise the pod is Ready before its member has joined.
	HasReadinessProbe bool

	Trouble Trouble
	Detail  string // what Kubernetes says about the trouble
}

// Usable says that the pod is up. A terminating pod may still have the condition Ready,
// but it is not usable.
func (p Pod) Usable() bool { return p.Exists && p.Owned && !p.Terminating && p.Ready }

// Missing says that the pod does not exist or is terminating.
func (p Pod) Missing() bool { return !p.Exists || p.Terminating }

// stopSlack is how long a kubelet may need after the grace period to report that a pod has stopped.
const stopSlack = 30 * time.Second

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

// Budget is what the PodDisruptionBudgets say about a rollout, or about the eviction of one pod.
type Budget struct {
	Read  Answer // No: the right to list them is missing
	Found bool
	Name  string // of one that selects the pods; if some forbid a rollout, the first of those

	// Overlap has the names of the budgets that select the same pod, if there are several.
	Overlap []string

	// For a rollout: Forbids is the part of the spec that never lets a pod stop, such as "maxUnavailable: 0"; "" if there
	// is none. AnotherBlocks says that a second budget has such a spec too.
	Forbids       string
	AnotherBlocks bool

	// For an eviction: Allowed is the number of disruptions as Kubernetes has counted it, and Detail says why that is 0.
	// HoldsUnready says that this number also decides about a pod that is not Ready.
	Allowed      int
	Detail       string
	HoldsUnready bool
}

// Storage says where the data directory is stored.
type Storage uint8

// Whether the data directory of etcd survives when its pod is replaced.
const (
	StorageUnknown Storage = iota
	Persistent
	Ephemeral
)

// Template is what etcdroll reads from the pod template before it replaces any pod.
type Template struct {
	Data       Storage
	DataDetail string        // where the data directory is, or why that is not known, for messages
	Grace      time.Duration // terminationGracePeriodSeconds
	Risks      []Risk
	Flags      []string // names of etcd flags, without dashes
	Version    string   // parsed from the image tag; "" when it does not parse
	Rehearsed  Version  // without its patch; zero unless a rehearsal has found it, because the tag names none
	QuotaBytes int64    // 0 when not set
	Placement  string   // digest of the fields that say on which nodes the pod can run
	Editable   bool     // a fault may lie in a ConfigMap, where it can be corrected without a new revision
	OwnFlags   []string // if Editable: those of Flags that are in the template itself

	DataWasPersistent bool // pods of an earlier revision have their data on a volume; only set if the template has a flaw
}

// Baseline is what etcdroll remembers about the cluster from the beginning of the rollout. No pod is replaced if
// a member has another ID now, or shortly after an unplanned election.
type Baseline struct {
	Cluster     ID
	Members     map[int]ID    // member id by index
	UnplannedAt time.Time     // when the last unplanned election was noticed
	DNSCache    time.Duration // the last DNS.CacheTime that was known; 0 when there was none
	Differed    []int         // two pods whose members have contradicted each other, and have not agreed since
}

// Override is the user's wish to replace pods although one safety check (a soft gate) fails. It is valid only for
// the rollout to one revision.
type Override struct {
	Gate     Gate
	Finding  string // the Key of one finding; "" for all findings of the gate
	Doubt    string // a second Key that it covers, which says that the fault in Finding cannot be ruled out; mostly ""
	Revision string
	Until    time.Time
	Reason   string
}

// Snapshot is everything that the gates, the checks before a pod is replaced, look at. It is read from
// the live cluster for every decision.
type Snapshot struct {
	Now     time.Time // by the clock of the API server
	Set     Set
	Pods    []Pod    // by index
	Probed  bool     // the members were asked
	Members []Member // by index
	Commit  uint64   // the leader's commit index, read before Member.Last; 0 when unknown
	DNS     DNS
	Serving []int // pods that are not Ready, and count as up because their members serve

	AlarmsRead Answer
	Alarms     []Alarm
	Auth       Answer // authentication is enabled in etcd
	Budget     Budget
	Claims     Claims
	Template   Template
	Successors []Successor // by index; nil if no pod was compared with its successor
	Baseline   Baseline    // the cluster as it was when the rollout began
	Limits     Limits
	Overrides  []Override // failed gates that the user accepts
}

// Pod gives the pod at index i, or the zero Pod when it was not read.
func (s Snapshot) Pod(i int) Pod { return at(s.Pods, i) }

// at gives the element at index i, or the zero value if there is none.
func at[T any](list []T, i int) (none T) {
	if i < 0 || i >= len(list) {
		return none
	}
	return list[i]
}

// Up says that clients and peers can count on pod i: it is usable, or among Serving.
func (s Snapshot) Up(i int) bool { return s.Pod(i).Usable() || slices.Contains(s.Serving, i) }

// Member gives the member at index i, or the zero Member when it was not read.
func (s Snapshot) Member(i int) Member { return at(s.Members, i) }

// LeaderIndex is the index of the pod whose member leads; -1 when it is not known. Every
// member that answered must name the same leader, and exactly one pod must answer as that
// leader.
func (s Snapshot) LeaderIndex() int { return s.LeaderDespite(HealthOnly) }

// LeaderDespite is LeaderIndex without the members that have lost their peers, if the plan lets them be down. Such a
// member cannot know who leads, and does not lead.
func (s Snapshot) LeaderDespite(p Plan) int {
	leader, found := ID(0), -1
	for i, m := range s.Members {
		if !m.Reached || p.mayBeDown(i) && m.Leader == 0 && m.Read != Yes {
			continue
		}
		if m.Leader == 0 || (leader != 0 && m.Leader != leader) {
			return -1
		}
		leader = m.Leader
		if m.ID == m.Leader {
			if found >= 0 {
				return -1 // two pods answer as the leader
			}
			found = i
		}
	}
	return found
}

// AgreedTerm is the raft term if all members that answered report the same one; 0
// otherwise.
func (s Snapshot) AgreedTerm() uint64 {
	term := uint64(0)
	for _, m := range s.Members {
		if !m.Reached {
			continue
		}
		if term != 0 && m.Term != term {
			return 0
		}
		term = m.Term
	}
	return term
}

// MaxReplicas is the largest number of replicas that etcdroll supports. etcd recommends
// at most seven members. The limit also prevents 900 connections when a typo asks for 900
// replicas.
const MaxReplicas = 9
