package rollout

import (
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// Record is what etcdroll must remember because it cannot be read from the cluster. It is
// stored in one annotation of the StatefulSet. It is valid only for the StatefulSet with
// this UID and the rollout to Target. lifetimes.go says what resets each field.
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
	Cluster            snapshot.ID         `json:"cluster,omitempty"`
	Members            map[int]snapshot.ID `json:"members,omitempty"`
	FirstTerm          uint64              `json:"firstTerm,omitempty"`
	Term               uint64              `json:"term,omitempty"`   // expected raft term: FirstTerm plus the leader moves and the unplanned elections so far
	LeaderMoves        int                 `json:"moves,omitempty"`  // only those that succeeded; MoveTries counts the others
	MovedAt            time.Time           `json:"movedAt,omitzero"` // when the last of them began
	UnplannedElections int                 `json:"unplannedElections,omitempty"`
	UnplannedAt        time.Time           `json:"unplannedAt,omitzero"`
	WorstLag           uint64              `json:"worstLag,omitempty"` // how many raft entries a member was behind the leader at worst
	UnconfirmedMove    *UnconfirmedMove    `json:"unconfirmedMove,omitempty"`
	BrokenLink         *BrokenLink         `json:"brokenLink,omitempty"`
	UnwatchedSince     time.Time           `json:"unwatchedSince,omitzero"`   // when a halt or a pause ended the questions to the members; zero after their next answer
	DNSCacheSeconds    int                 `json:"dnsCacheSeconds,omitempty"` // as last measured; kubectl etcdroll cannot ask the cluster's DNS itself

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

	MissingSince time.Time `json:"missingSince,omitzero"` // of a pod that Kubernetes should have created
	OldVersion   string    `json:"oldVersion,omitempty"`  // minor version of etcd in the current revision, while that is outdated
	Asleep       bool      `json:"asleep,omitempty"`      // etcdroll has seen the StatefulSet without replicas and pods
	Woke         bool      `json:"woke,omitempty"`        // this rollout has begun with the return from there

	SilentSince map[string]time.Time `json:"silentSince,omitempty"` // by the UID of a pod whose member has not served since
	Placements  map[string]string    `json:"placements,omitempty"`  // snapshot.Template.Placement, by revision
	Busy        map[string]BusySpell `json:"busy,omitempty"`        // by the UID of a pod

	Parts map[string]snapshot.Parts `json:"parts,omitempty"` // by revision
	// HeldMove is nil unless a pod without a node gets a template for which the rollout itself waits for a person.
	HeldMove *HeldMove `json:"heldMove,omitempty"`
	// Probation has, by the UID of each new pod on probation, its restarts when it was first seen Ready.
	Probation map[string]int `json:"probation,omitempty"`

	SilenceChecked time.Time `json:"silenceChecked,omitzero"` // a late check that has confirmed SilentSince

	AlsoWaits  Reason    `json:"alsoWaits,omitempty"`  // the wait that the message of a block names beside the gates
	InsistedAt time.Time `json:"insistedAt,omitzero"`  // see view.insistedAt
	BeforeBase string    `json:"beforeBase,omitempty"` // the revision that the last finished rollout has replaced

	OldEntries map[string][]snapshot.ID `json:"oldEntries,omitempty"` // members whose log a later etcd may crash on, by the kind of entry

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
	Drains HeldDrains `json:"drains,omitzero"`

	// Doubt holds a drain while the function cannot read the members. It is nil unless a reading has shown a fault.
	Doubt *Doubt `json:"doubt,omitempty"`

	Remarks  snapshot.Remarks `json:"remarks,omitzero"`   // about Target
	Remarked bool             `json:"remarked,omitempty"` // this rollout has had remarks, so their one Event is written

	Dropped        Dropped         `json:"dropped,omitzero"`
	StartedRefused *StartedRefused `json:"startedRefused,omitempty"`

	// Repeats has the latest write of each kind; see repeats.go.
	Repeats []Repetition `json:"repeats,omitempty"`
	// ScaledFrom is the number of members before a scale-up, until the new ones have been healthy.
	ScaledFrom int `json:"scaledFrom,omitempty"`

	// These lists are only for people.
	Elections []Election        `json:"elections,omitempty"`
	Replaced  []ReplacedMember  `json:"replaced,omitempty"`
	Problems  []PodProblem      `json:"problems,omitempty"`
	Evicted   []AllowedEviction `json:"evicted,omitempty"`

	// History has the summaries of earlier rollouts, the oldest first. It is stored in an
	// annotation of its own, because the trigger does not need it.
	History []Summary `json:"-"`
}

// LastFinished is the revision of the last rollout that has finished; "" if it is unknown.
func (r Record) LastFinished() string {
	if r.Done {
		return r.Target
	}
	return r.Base
}

// OpenMove is the leader move whose result is not known yet; the zero value when there is none.
func (r Record) OpenMove() UnconfirmedMove {
	switch step := r.Step; {
	case step.Is(StepMove):
		return UnconfirmedMove{From: step.From, To: step.To, Started: step.Started}
	case r.UnconfirmedMove != nil:
		return *r.UnconfirmedMove
	}
	return UnconfirmedMove{}
}

// NoteOverride keeps an override that was used for the history. Without a reason there is none.
func (r *Record) NoteOverride(gate snapshot.Gate, reason string) {
	if line := string(gate) + ": " + reason; reason != "" && !slices.Contains(r.Overrides, line) {
		r.Overrides = append(r.Overrides, line)
	}
}

// Baseline is what the gates compare the members with.
func (r Record) Baseline() snapshot.Baseline {
	return snapshot.Baseline{
		Cluster: r.Cluster, Members: r.Members, UnplannedAt: r.UnplannedAt,
		DNSCache: time.Duration(r.DNSCacheSeconds) * time.Second, Differed: r.Mismatch.pods(),
	}
}

// OutgrewLock says that the partition is below the replicas only because these were raised, so no member was exposed.
func (r Record) OutgrewLock(set snapshot.Set) bool {
	wakes := (r.Asleep || r.Woke) && len(r.Members) == 0
	return wakes || r.ScaledFrom > 0 && set.Partition >= r.ScaledFrom
}

// HeldMove says what the pod at Index still waits for. Without a Reason, it waits only for a moment, or for its rehearsal.
type HeldMove struct {
	Index  int    `json:"index"`
	Reason Reason `json:"reason,omitempty"`
	Why    string `json:"why,omitempty"`
}

// SeenRevision records when a new template appeared. Too many within an hour halt the rollout.
type SeenRevision struct {
	Target string    `json:"target"`
	At     time.Time `json:"at"`
}

// Start is what a member has read from a ConfigMap or a Secret at its start. These can be edited in place.
type Start struct {
	Member   snapshot.ID `json:"member"`
	Revision string      `json:"revision"`
	At       time.Time   `json:"at,omitzero"`
	Files    string      `json:"files,omitempty"`   // where its data is
	PeerCAs  string      `json:"peerCAs,omitempty"` // fingerprints

	// Settings has those that the member itself does not report. It is nil if no setting comes from a ConfigMap.
	Settings map[string]string `json:"settings,omitzero"`
}
