package roll

import (
	"maps"
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/pkg/guard"
)

// StepKind is what a step does.
type StepKind string

// The kinds of step.
const (
	NoStep StepKind = ""

	// These steps take longer than their write, so Record.Step holds them until they end.
	StepAwaitMissingPod StepKind = "await-missing-pod" // another tool has lowered the partition; etcdroll raises it when the missing pod exists
	StepReplace         StepKind = "replace"           // partition lowered, so that Kubernetes replaces one pod
	StepRecover         StepKind = "recover"           // partition lowered, and the broken pod deleted by etcdroll
	StepDelete          StepKind = "delete"            // pod deleted by etcdroll, partition unchanged
	StepMove            StepKind = "move"              // noted that the leader is asked to hand over now

	// These steps end with their write.
	StepLock                     StepKind = "lock"                 // partition raised, so that Kubernetes replaces no pod
	StepConverge                 StepKind = "converge"             // marked the rollout as finished
	StepGiveUpPartitionOwnership StepKind = "release-partition"    // removed etcdroll from the owners of the field partition
	StepResume                   StepKind = "resume"               // cleared a halt
	StepEvict                    StepKind = "evict"                // allowed the eviction of a pod
	StepSetCurrentRevision       StepKind = "set-current-revision" // chose the revision from which Kubernetes creates missing pods
	StepCreateJob                StepKind = "create-job"           // announced the Job of a rehearsal or a hook; Record.Jobs holds it
	StepNote                     StepKind = "note"                 // changed only annotations
)

// Step is what etcdroll has begun and not finished, such as the replacement of a pod. It is stored on the
// StatefulSet, so that the next event can continue it.
type Step struct {
	Kind             StepKind  `json:"kind"`
	Index            int       `json:"index"`               // of the pod to replace
	PodUID           string    `json:"podUID,omitempty"`    // of the old pod
	Target           string    `json:"target,omitempty"`    // update revision when the step began
	Partition        int       `json:"partition,omitempty"` // after the write of the step
	Started          time.Time `json:"started"`
	PartitionChanged bool      `json:"locked,omitempty"` // the partition has changed since the write, so Kubernetes may no longer replace the pod

	// If the new pod is slow to appear; see view.awaitCreation and Record.noteSlowStop.
	GoneAt   time.Time `json:"goneAt,omitzero"`   // since when the old pod is known to be gone
	LockedAt time.Time `json:"lockedAt,omitzero"` // when it locked, although Kubernetes was free to create the pod

	// For StepMove: the old leader, the new leader, and the index of the new leader.
	From    guard.ID `json:"from,omitempty"`
	To      guard.ID `json:"to,omitempty"`
	ToIndex int      `json:"toIndex,omitempty"`

	// A member that is unhealthy after HealthTimeout halts the rollout, unless it recovers or
	// catches up. These fields show whether it does; see view.unhealthy.
	ProblemAt     time.Time `json:"problemAt,omitzero"`      // when the problem was recorded; zero when all members are healthy
	LowestApplied uint64    `json:"lowestApplied,omitempty"` // applied index of the slowest member at ProblemAt; 0 when members are not just behind
}

// is says that a step is running (not nil), and is of one of these kinds.
func (s *Step) is(kinds ...StepKind) bool { return s != nil && slices.Contains(kinds, s.Kind) }

// replaces says that the step replaces a pod.
func (s *Step) replaces() bool { return s.is(StepReplace, StepRecover, StepDelete) }

// loweredPartition says that the step lowered the partition, so that Kubernetes replaces one pod.
func (s *Step) loweredPartition() bool { return s.is(StepReplace, StepRecover) }

// isOldPod says that p is still the pod that the step is to replace.
func (s Step) isOldPod(p guard.Pod) bool { return p.UID == s.PodUID }

// Eviction is the eviction of one pod that etcdroll prepares or has allowed. Another
// program evicts the pod.
type Eviction struct {
	Index          int       `json:"index"`
	PodUID         string    `json:"podUID"`
	At             time.Time `json:"at"`                // when etcdroll allowed the eviction, or began to move the leader away from the pod
	AllowedRequest string    `json:"allowed,omitempty"` // UID of the request that may evict the pod; empty while the leadership moves
}

// hasBegun says that the pod was evicted: it is terminating, missing, or already replaced.
func (e Eviction) hasBegun(s guard.Snapshot) bool {
	pod := s.Pod(e.Index)
	return pod.Missing() || pod.UID != e.PodUID
}

// UnconfirmedMove is a leader move whose step has ended before the members showed its result.
type UnconfirmedMove struct {
	From    guard.ID  `json:"from,omitempty"`
	To      guard.ID  `json:"to"`
	Started time.Time `json:"started"`
}

// SeenRevision records when a new template appeared. Too many within an hour halt the rollout.
type SeenRevision struct {
	Target string    `json:"target"`
	At     time.Time `json:"at"`
}

// PodRecord has the times of one pod's replacement.
type PodRecord struct {
	Began    time.Time `json:"began"`
	Ready    time.Time `json:"ready,omitzero"`    // the new pod became Ready
	Finished time.Time `json:"finished,omitzero"` // all members were healthy, and all pods had been Ready long enough

	AfterEach time.Time `json:"afterEach,omitzero"` // hooks.afterEach has passed
}

// Start is what a member has read from a ConfigMap or a Secret at its start. These can be edited in place.
type Start struct {
	Member   guard.ID  `json:"member"`
	Revision string    `json:"revision"`
	At       time.Time `json:"at,omitzero"`
	Files    string    `json:"files,omitempty"`   // where its data is
	PeerCAs  string    `json:"peerCAs,omitempty"` // fingerprints

	// Settings has those that the member itself does not report. It is nil if no setting comes from a ConfigMap.
	Settings map[string]string `json:"settings,omitzero"`
}

// Stop is a time in which the rollout was blocked, halted, paused or held.
type Stop struct {
	Phase   Phase     `json:"phase"`
	Reason  Reason    `json:"reason"`
	Message string    `json:"message,omitempty"`
	From    time.Time `json:"from"`
	Until   time.Time `json:"until,omitzero"` // zero while it lasts, or if the rollout never went on
}

// Summary sums up a rollout for people. No decision depends on it.
type Summary struct {
	Target             string            `json:"target"`
	Started            time.Time         `json:"started"`
	Ended              time.Time         `json:"finished,omitzero"`    // zero while the rollout is running
	Superseded         bool              `json:"superseded,omitempty"` // not finished, but ended by a newer template
	Steps              int64             `json:"steps"`                // number of writes to the StatefulSet, including the last one
	LeaderMoves        int               `json:"moves"`                // made by etcdroll
	UnplannedElections int               `json:"unplannedElections"`
	FirstTerm          uint64            `json:"firstTerm,omitempty"`
	LastTerm           uint64            `json:"lastTerm,omitempty"`
	WorstLag           uint64            `json:"worstLag,omitempty"` // how many raft entries a member was behind the leader at worst
	Stops              []Stop            `json:"stops,omitempty"`
	Attempts           map[int]int       `json:"attempts,omitempty"` // to replace a pod, by its index
	Pods               map[int]PodRecord `json:"pods,omitempty"`     // by index
	Overrides          []string          `json:"overrides,omitempty"`

	Unguarded []UnguardedRestart `json:"unguarded,omitempty"`
	Jobs      Jobs               `json:"jobs,omitzero"`

	Elections []Election       `json:"elections,omitempty"`
	Replaced  []ReplacedMember `json:"replaced,omitempty"`

	// Restarted stands in for Pods in a history that has no room for them.
	Restarted bool `json:"restarted,omitempty"`

	QuorumOn string `json:"quorumOn,omitempty"` // the node on which this rollout has put a majority of the members
}

// Record is what etcdroll must remember because it cannot be read from the cluster. It is
// stored in one annotation of the StatefulSet. It is valid only for the StatefulSet with
// this UID and the rollout to Target. record_lifetimes.go says what resets each field.
type Record struct {
	UID        string    `json:"uid,omitempty"`
	Seq        int64     `json:"seq"`                  // sequence number; every write of etcdroll to the StatefulSet raises it by one
	FirstSeq   int64     `json:"firstSeq,omitempty"`   // Seq before the first write of this rollout
	Target     string    `json:"target,omitempty"`     // the update revision that is rolled out
	Base       string    `json:"base,omitempty"`       // the revision of the last finished rollout, or the current one at the first
	Generation int64     `json:"generation,omitempty"` // of the StatefulSet, after the last write of etcdroll
	Started    time.Time `json:"started,omitzero"`
	Done       bool      `json:"done,omitempty"`     // the rollout is finished
	Step       *Step     `json:"step,omitempty"`     // nil between two steps
	Eviction   *Eviction `json:"eviction,omitempty"` // the pod that another tool may evict; until the new pod is Ready, etcdroll takes no other pod down

	// Cluster id and member ids when the rollout began. MembershipMatches compares with
	// them.
	Cluster            guard.ID         `json:"cluster,omitempty"`
	Members            map[int]guard.ID `json:"members,omitempty"`
	FirstTerm          uint64           `json:"firstTerm,omitempty"`
	Term               uint64           `json:"term,omitempty"`   // expected raft term: FirstTerm plus the leader moves and the unplanned elections so far
	LeaderMoves        int              `json:"moves,omitempty"`  // only those that succeeded; MoveTries counts the others
	MovedAt            time.Time        `json:"movedAt,omitzero"` // when the last of them began
	UnplannedElections int              `json:"unplannedElections,omitempty"`
	UnplannedAt        time.Time        `json:"unplannedAt,omitzero"`
	WorstLag           uint64           `json:"worstLag,omitempty"` // how many raft entries a member was behind the leader at worst
	UnconfirmedMove    *UnconfirmedMove `json:"unconfirmedMove,omitempty"`
	BrokenLink         *BrokenLink      `json:"brokenLink,omitempty"`
	UnwatchedSince     time.Time        `json:"unwatchedSince,omitzero"`   // when a halt or a pause ended the questions to the members; zero after their next answer
	DNSCacheSeconds    int              `json:"dnsCacheSeconds,omitempty"` // as last measured; kubectl etcdroll cannot ask the cluster's DNS itself

	Attempts        map[int]int       `json:"attempts,omitempty"`   // to replace a pod, by index
	MoveTries       map[string]int    `json:"moveTries,omitempty"`  // failed leader moves, by id of the member that should lead
	Contention      int               `json:"contention,omitempty"` // how often another tool changed partition during a step
	RecentRevisions []SeenRevision    `json:"recent,omitempty"`     // templates of the last hour; each was replaced before it was rolled out
	BlockedBy       []string          `json:"blockedBy,omitempty"`  // names of the gates that the block reports
	Findings        []string          `json:"findings,omitempty"`   // keys of the causes, of those gates that have several
	Refused         string            `json:"refused,omitempty"`    // if waiting cannot end the block: the OverrideDigest with which this was found
	Starts          map[int]Start     `json:"starts,omitempty"`     // by index
	About           []int             `json:"about,omitempty"`      // indexes of the pods that the last block or halt names; advice is about the first
	Hold            Hold              `json:"hold,omitzero"`        // as the trigger has last said
	Overrides       []string          `json:"overrides,omitempty"`  // gates that were ignored, with the user's reason
	Pods            map[int]PodRecord `json:"pods,omitempty"`
	Stops           []Stop            `json:"stops,omitempty"`  // times in which the rollout was blocked, halted, paused or held
	EverConverged   bool              `json:"formed,omitempty"` // an earlier rollout has finished, so the cluster has been healthy before

	// PromotedForNode says that the latest promotion was for a stranded pod that needed no repair yet.
	PromotedForNode bool `json:"promotedForNode,omitempty"`

	Promotion   *Promotion         `json:"promotion,omitempty"`
	Command     string             `json:"command,omitempty"`     // with which the message of a block ends
	Purpose     string             `json:"purpose,omitempty"`     // the words before Command, up to the colon
	Losses      int                `json:"losses,omitempty"`      // that Purpose names
	PassingHalt bool               `json:"passingHalt,omitempty"` // the setting autoResume may end the present halt
	Recovery    *Recovery          `json:"recovery,omitempty"`
	Revisions   map[int]string     `json:"revisions,omitempty"` // that the pods ran last, by index; "" if the next pod is no unguarded restart
	Unguarded   []UnguardedRestart `json:"unguarded,omitempty"`

	WaitsUntil time.Time `json:"waitsUntil,omitzero"` // the opening of a window, or the end of the last member's hold
	Jobs       Jobs      `json:"jobs,omitzero"`

	FoundUnlockedAt time.Time `json:"foundUnlockedAt,omitzero"` // when etcdroll last saw a partition that another tool had lowered

	MissingSince time.Time `json:"missingSince,omitzero"` // of a pod that Kubernetes should create from the old template
	OldVersion   string    `json:"oldVersion,omitempty"`  // minor version of etcd in the current revision, while that is outdated
	Asleep       bool      `json:"asleep,omitempty"`      // etcdroll has seen the StatefulSet without replicas and pods
	Woke         bool      `json:"woke,omitempty"`        // this rollout has begun with the return from there

	SilentSince map[string]time.Time `json:"silentSince,omitempty"` // by the UID of a pod whose member has not served since
	Placements  map[string]string    `json:"placements,omitempty"`  // guard.Template.Placement, by revision
	Busy        map[string]busySpell `json:"busy,omitempty"`        // by the UID of a pod

	SilenceChecked time.Time `json:"silenceChecked,omitzero"` // a late check that has confirmed SilentSince

	AlsoWaits  Reason    `json:"alsoWaits,omitempty"`  // the wait that the message of a block names beside the gates
	InsistedAt time.Time `json:"insistedAt,omitzero"`  // see view.insistedAt
	BeforeBase string    `json:"beforeBase,omitempty"` // the revision that the last finished rollout has replaced

	OldEntries map[string][]guard.ID `json:"oldEntries,omitempty"` // members whose log a later etcd may crash on, by the kind of entry

	// RehearsalSays is what keeps the new template from a pod that is down. The message of such a block begins with the pod.
	RehearsalSays string `json:"rehearsalSays,omitempty"`

	NeedsTurn bool `json:"needsTurn,omitempty"` // see view.skipsTheTurn

	GatesPassed  bool   `json:"gatesPassed,omitempty"`  // those about the template, when etcdroll last asked the members
	BlockedWhile Reason `json:"blockedWhile,omitempty"` // the window or the hold that lasts behind a block of the template

	// VerdictIsDue says that the wait in the status is not about Target yet. wait_state.go reads it, with the two above.
	VerdictIsDue bool `json:"verdictIsDue,omitempty"`

	Spread   bool     `json:"spread,omitempty"` // see beginsSpread
	Mismatch Mismatch `json:"mismatch,omitzero"`

	Blind  Blindness  `json:"blind,omitzero"`
	Drains heldDrains `json:"drains,omitzero"`

	// Doubt holds a drain while the function cannot read the members. It is nil unless a reading has shown a fault.
	Doubt *Doubt `json:"doubt,omitempty"`

	Remarks  guard.Remarks `json:"remarks,omitzero"`   // about Target
	Remarked bool          `json:"remarked,omitempty"` // this rollout has had remarks, so their one Event is written

	Dropped        Dropped         `json:"dropped,omitzero"`
	StartedRefused *StartedRefused `json:"startedRefused,omitempty"`

	// Repeats has the latest write of each kind; see repeats.go.
	Repeats []repetition `json:"repeats,omitempty"`
	// ScaledFrom is the number of members before a scale-up, until the new ones have been healthy.
	ScaledFrom int `json:"scaledFrom,omitempty"`

	// These lists are only for people.
	Elections []Election       `json:"elections,omitempty"`
	Replaced  []ReplacedMember `json:"replaced,omitempty"`

	// History has the summaries of earlier rollouts, the oldest first. It is stored in an
	// annotation of its own, because the trigger does not need it.
	History []Summary `json:"-"`
}

// blockedByTemplate says that a gate about the template is among those that fail.
func (r Record) blockedByTemplate() bool {
	return slices.ContainsFunc(templateGates, func(g guard.Gate) bool { return slices.Contains(r.BlockedBy, string(g)) })
}

// begin records a step that replaces a pod.
func (r *Record) begin(step *Step) {
	r.Step, r.Drains = step, heldDrains{}
	r.Attempts[step.Index]++
	r.Pods[step.Index] = PodRecord{Began: step.Started}
}

// copied is a copy of the map. It is never nil, so that entries can be added.
func copied[K comparable, V any](m map[K]V) map[K]V { return maps.Collect(maps.All(m)) }

// Summary is what the history shows to people about this rollout.
func (r Record) Summary() Summary {
	return Summary{
		Target: r.Target, Started: r.Started, Steps: r.Seq - r.FirstSeq, LeaderMoves: r.LeaderMoves, UnplannedElections: r.UnplannedElections,
		FirstTerm: r.FirstTerm, LastTerm: r.Term, WorstLag: r.WorstLag,
		Stops: r.Stops, Attempts: r.Attempts, Pods: r.Pods, Overrides: r.Overrides, Unguarded: r.Unguarded, Jobs: r.Jobs.summary(),
		Elections: r.Elections, Replaced: r.Replaced,
	}
}

// Last is the summary of the last rollout in the history; nil when there is none.
func (r Record) Last() *Summary {
	if len(r.History) == 0 {
		return nil
	}
	return &r.History[len(r.History)-1]
}

// addToHistory adds the summary of a rollout that has ended. A template that changes all
// the time can cause the same halt again and again. Only the last of these rollouts stays,
// so that they do not push all others out of the history.
func (r *Record) addToHistory(ended Summary) {
	earlier := slices.Clone(r.History)
	sameStop := func(a, b Stop) bool { return a.Phase == b.Phase && a.Reason == b.Reason }
	last := r.Last()
	repeated := last != nil && last.replacedNothing() && ended.replacedNothing() && slices.EqualFunc(last.Stops, ended.Stops, sameStop)
	if repeated {
		earlier = earlier[:len(earlier)-1]
	}
	r.History = append(earlier, ended)
}

// replacedNothing says that a newer template came before the first pod was replaced.
func (r Summary) replacedNothing() bool {
	return r.Superseded && len(r.Pods)+len(r.Unguarded)+len(r.Replaced) == 0
}

// noteStop records when the rollout stops, and when it goes on. s is the new status.
func (r *Record) noteStop(now time.Time, s Status) {
	open := r.openStop()
	// Only the whole seconds of a time are the API server's, so within one, a later request can have the earlier time.
	now = latestOf(now, open.From)
	switch {
	case open.Phase == s.Phase && open.Reason == s.Reason:
		return // the same stop still lasts
	case open.Phase != "":
		r.Stops[len(r.Stops)-1].Until = now
	}
	if s.Phase == PhaseBlocked || s.Phase == PhaseHalted || s.Phase == PhasePaused || s.Phase == PhasePending {
		r.Stops = append(r.Stops, Stop{Phase: s.Phase, Reason: s.Reason, Message: s.Message, From: now})
	}
}

// openStop is the stop that still lasts; the zero value if there is none.
func (r Record) openStop() Stop {
	if n := len(r.Stops); n > 0 && r.Stops[n-1].Until.IsZero() {
		return r.Stops[n-1]
	}
	return Stop{}
}
