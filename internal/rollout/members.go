package rollout

import (
	"strconv"
	"time"

	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// Blindness says that the function was blind at its last check. The plugin shows this to people.
type Blindness struct {
	Checked time.Time `json:"checked"`
}

// BusySpell is a time in which the metrics have shown a member at such work.
type BusySpell struct {
	What  string    `json:"what"`
	Since time.Time `json:"since"`
	Seen  time.Time `json:"seen"`
}

func (s BusySpell) Equal(t BusySpell) bool {
	return s.What == t.What && s.Since.Equal(t.Since) && s.Seen.Equal(t.Seen)
}

// Mismatch says that the revisions of two members have contradicted each other. Under load, many probes cannot compare
// them, and one such probe would be enough to restart a member. So the gate RevisionsConsistent fails while the record
// has a Mismatch.
type Mismatch struct {
	Pods    [2]int         `json:"pods"`
	Members [2]snapshot.ID `json:"members"`
	Applied uint64         `json:"applied"` // an index that both had applied
	Seq     int64          `json:"seq"`     // of the record that the first probe has found
	Since   time.Time      `json:"since"`

	// Confirmed says that a second probe has shown it too. One can be wrong, because etcd reads its revision and its
	// applied index without a common lock.
	Confirmed bool `json:"confirmed,omitempty"`
}

// Token names this Mismatch in the annotation etcdroll.dev/resume, so that a late request cannot end a newer one.
func (m Mismatch) Token() string { return "mismatch-" + strconv.FormatInt(m.Seq, 10) }

// pods is nil without a Mismatch.
func (m Mismatch) pods() []int {
	if m == (Mismatch{}) {
		return nil
	}
	return m.Pods[:]
}

// Doubt is what the readings of the members have shown against a drain. It is replaced as a whole, and never edited.
type Doubt struct {
	// ID is what a resume must name. It changes with the rest, so that a late request cannot end a newer Doubt.
	ID string `json:"id"`

	// Sick has the UIDs of the pods whose members were not healthy. So a new pod ends an entry.
	Sick []string `json:"sick,omitempty"`

	// Silent has those of Sick against which there is nothing but a missing answer. Any answer ends such an entry, while
	// the others last until the member is seen healthy.
	Silent []string `json:"silent,omitempty"`

	// Faults are about etcd as a whole. They hold every voter, and no new pod ends one.
	Faults []ClusterFault `json:"faults,omitempty"`
}

// ClusterFault is a fault that no single member is known to have.
type ClusterFault string

const (
	DataAlarm      ClusterFault = "alarm"
	DifferentData  ClusterFault = "revisions"
	WrongMembers   ClusterFault = "members"
	OldCertificate ClusterFault = "certificate"
)
