package snapshot

import (
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/release"
)

// Peer is one entry of the member list, in which etcd keeps the members of the cluster.
type Peer struct {
	ID      ID
	Name    string // empty until the member has started once
	Learner bool
	URLs    string // at which the other members dial it, separated by commas
}

// Sample is a reading of a member's progress at one moment.
type Sample struct {
	Applied  uint64 // index of the last raft entry that the member has applied
	Revision int64  // revision of its key-value store
}

// Problem is the kind of failure of a call to a member.
type Problem uint8

// The problems that a probe distinguishes.
const (
	NoProblem Problem = iota
	Unreachable
	TimedOut
	CertificateRefused
	Unauthenticated // wrong or missing user, password or certificate name
	PermissionDenied
	OtherProblem
)

// Member is what one etcd member answered over its own connection. The zero value is a
// member that did not answer.
type Member struct {
	Reached bool
	Problem Problem
	Detail  string  // which call failed and how, in the words of etcd
	Setting Setting // that may solve the problem

	// Alert is the TLS alert with which the member has refused the client certificate, such as "expired certificate".
	Alert string
	// OutdatedCA says that the CA file of the member accepts that certificate by now. etcd reads it only at its start.
	OutdatedCA bool
	// CertificateExpired says that the member has shown a certificate that is out of date, or whose CA is.
	CertificateExpired bool

	ID      ID
	Cluster ID
	Leader  ID // as this member sees it; 0 when it sees none
	Term    uint64
	Learner bool
	Version string

	First, Last Sample        // progress when the member was asked first, and when it was asked last
	Read        Answer        // Yes: it answered a linearizable read
	ReadTook    time.Duration // how long that read took

	// What etcd's metrics show the member doing. They are asked only if it gives no Status or no linearizable read.
	Defragments      bool
	ReceivesSnapshot bool // or applies one

	Peers []Peer // the member list that this member gives; nil when it could not be read

	ActivePeers []ID // the members that this one is connected to; nil when its metrics do not say it

	MadeSnapshot Answer // since its start; Unknown when its metrics do not say it

	Memory Memory

	DBSize  int64 // bytes
	DBInUse int64 // of these, what a defragmentation would leave; 0 when unknown
	Quota   int64 // bytes; 0 when unknown, because members before 3.6 do not report it

	DowngradeTo   string // target minor version if a downgrade is enabled; "" otherwise
	StorageFormat string // minor version whose format the data on disk has; "" before etcd 3.6
}

// Memory is what the metrics of a member say about its process. A value that they lack is 0.
type Memory struct {
	Heap      int64 // bytes, with garbage
	HeapGoal  int64 // bytes of heap at which Go collects the garbage next
	GCPercent int64 // GOGC; negative if it is off
	Resident  int64 // bytes, with the mapped pages of the database
}

// CannotMoveLeadership says that the member runs etcd before 3.3, which has no call to move
// the leadership. When such a leader stops, it hands over by itself.
func (m Member) CannotMoveLeadership() bool {
	return release.Lacks(ParseVersion(m.Version), release.MovesLeader)
}

// Lacks says that the member is still below a revision that another copy had before this member's linearizable read.
// Within one history that is impossible, also under load.
func (m Member) Lacks(revision int64) bool {
	return m.Reached && m.Read == Yes && m.Last.Revision < revision
}

func (m Member) IsConnectedTo(peer ID) Answer {
	switch {
	case m.ActivePeers == nil:
		return Unknown
	case slices.Contains(m.ActivePeers, peer):
		return Yes
	}
	return No
}

// AlarmKind is the type of an etcd alarm.
type AlarmKind uint8

// The alarm kinds. AlarmOther is any type that etcdroll does not know.
const (
	AlarmOther AlarmKind = iota
	AlarmNoSpace
	AlarmCorrupt
)

// Alarm is one raised alarm.
type Alarm struct {
	Member ID
	Kind   AlarmKind
	Text   string // the type in the words of etcd, such as "NOSPACE"
}
