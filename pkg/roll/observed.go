package roll

import (
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// IntentKind says what an event asked for.
type IntentKind uint8

// The kinds of event that reach the decision.
const (
	Check    IntentKind = iota // check this StatefulSet
	Continue                   // take the step that follows this sequence number
	Resume                     // clear the halt with this id
	Evict                      // prepare the eviction of one pod, and allow it
	Hint                       // check this StatefulSet, but start no rollout
)

// Intent is what the event asked for. All facts that can allow a step are read from the cluster, never
// from the event.
type Intent struct {
	Kind   IntentKind
	Seq    int64         // for Continue
	HaltID string        // for Resume
	Hold   *rollout.Hold // for a Check by the trigger; nil leaves the recorded one
	Seen   Seen          // for a Check by the trigger

	Dropped rollout.Dropped // for a Check by the trigger, and for Evict

	// For Evict: the pod, and the request for its eviction.
	PodUID, Request string
	// CanWait says that no drain depends on the eviction. It then waits for more gates, and for a function that sees.
	CanWait bool
	// DryRun says that nobody may act on the decision. No rule reads it, so that it gets the answer of a real request.
	DryRun bool
	// WaitedSeconds is how long tools have asked for the pod. It is only for the history.
	WaitedSeconds int
}

func (i Intent) isDrain() bool { return i.Kind == Evict && !i.CanWait }

// Observed is everything that a decision depends on: one live reading of the StatefulSet,
// its pods and its members, and what the event asked for.
type Observed struct {
	snapshot.Snapshot

	Intent Intent
	Record rollout.Record // the zero Record when there is none or it is unreadable
	Status rollout.Status

	Paused         bool
	Approved       string // the annotation etcdroll.dev/approved: the only revision that may be rolled out; empty: every one may
	Release        string // the annotation etcdroll.dev/release: a tool names its change there, and waits until etcdroll confirms it
	ResumeToken    string // the user's resume annotation, a halt id
	ReplacesMember bool   // the command replace-member has not finished
	ConfigProblem  *rollout.ConfigProblem
	OverrideDigest string // of the annotation from which Overrides come, also if it is missing

	Schedule           rollout.Schedule
	LastMemberApproved string // the annotation etcdroll.dev/last-member-approved: a revision
	WindowWaived       string // the annotation etcdroll.dev/window-waived: a revision

	// SinceFullSecond is how much of the second in Now has already passed, by the clock of
	// this machine; 0 when Now is more precise than a second. The clocks may differ, so
	// SinceFullSecond only decides when to check again.
	SinceFullSecond time.Duration

	OnlyMetadata bool // of the pods was read, as in the trigger; so it is unknown whether they are Ready

	// withoutFunction says that the trigger judges an eviction (eviction_unaided.go). It has read the StatefulSet and its
	// pods, and no setting, ConfigMap, claim or member.
	withoutFunction bool

	Unauthenticated    bool            // the function accepts events without a token; an annotation shows this
	OwnsPartitionField bool            // etcdroll is a field manager that owns partition, or does not own the objects around it yet
	OtherManagers      []string        // other field managers that own partition
	MayDelete          snapshot.Answer // the right to delete pods
	MaySetRevision     snapshot.Answer // the right to patch the status of the StatefulSet; read together with MayDelete

	// DeleteRefusal has the words of the API server if RBAC allows the deletion, and a policy refuses it.
	DeleteRefusal string

	Returning *Returning            // nil unless a pod is evicted that would not get the new template
	Starts    map[int]rollout.Start // what the record should have; nil if the members were not asked

	OldEntries map[string][]snapshot.ID // what the record should have, if Starts is set

	// WhyNotCreated is Kubernetes' reason why it cannot create a pod, or says that the reason
	// is unknown. It is empty until the Events have been read.
	WhyNotCreated string

	Job   *JobStatus // of Record.Jobs.Current; nil until it has been read
	Draft *JobDraft  // nil until a rule has asked for it
}

// Returning is the pod that follows an evicted one, if Kubernetes creates it from the current revision.
type Returning struct {
	Index     int
	Template  snapshot.Template
	Successor snapshot.Successor
}

// MissingData is data that takes extra calls to read. The caller reads it only when Next asks for it.
type MissingData string

// The data that Next may ask for. The texts are for messages.
const (
	Members       MissingData = "the answers of the etcd members"
	RightToDelete MissingData = "whether etcdroll may delete pods"
	WhyNotCreated MissingData = "why Kubernetes does not create the pod"
	JobProgress   MissingData = "the state of the Job"
	JobAdmission  MissingData = "whether the Job can be created"
)
