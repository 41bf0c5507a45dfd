// Package judge checks whether etcdroll kept its invariants in a round. It uses only the
// plan and the records of the observer, the writer, the proxies and the faults. It shares
// no code with etcdroll's decisions. The invariants I1 to I10 are explained in
// pkg/roll/doc.go.
package judge

import (
	"time"

	"github.com/etcdroll/etcdroll/test/chaos/plan"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

// Incident is a fault that had an effect.
type Incident struct {
	Fault  plan.Fault
	Member int // index of the disturbed member, or None
	From   time.Time
	To     time.Time // when it was undone; zero if it was not
	UID    string    // of the member's pod
	Node   string    // that has crashed
	Note   string    // what it did

	TimedOut bool // kubectl drain gave up
}

// Cordon is a time in which a node was being drained.
type Cordon struct {
	Node     string
	From, To time.Time // To is zero while it lasts
}

// None means that the fault concerns no single member.
const None = -1

// Record is everything that is known about a round.
type Record struct {
	Plan      plan.Round
	Incidents []Incident // the faults that had an effect
	Cordons   []Cordon   // of all rounds

	OldRevision string // of the template before the round

	Report  observer.Report
	History observer.History

	Started     time.Time     // when the template was changed
	FaultsOver  time.Time     // when the last fault was over
	Converged   time.Time     // when the rollout converged; zero if it did not
	MaxDuration time.Duration // of the rollout after the last fault

	Halts   []Halt
	Resumed int // how often the rollout was resumed

	Window    Window
	Approvals []Approval

	AfterEnd Aftermath

	Alarmed bool // etcd has an alarm at the end; asked only in rounds with a full database

	Acked       int
	WriterError string // says which acknowledged writes are lost; "" if there are none
}

// Halt is a halt of the rollout.
type Halt struct {
	At                  time.Time
	ID, Reason, Message string
}

// Aftermath is what happened after the end of the rollout. It should be nothing.
type Aftermath struct {
	From, To           time.Time
	StatefulSetChanges []string
	FunctionWrites     []string
	TriggerEvents      []string
}

// Finding is a broken invariant.
type Finding struct {
	Invariant string // I1 to I10, Evictions, Elections, Repairs, Windows, Holds, Jobs or Writes
	At        time.Time
	Text      string
}

// Explanation is an unplanned election, and the fault that explains it.
type Explanation struct {
	Election observer.Election
	Reason   string
}

// Verdict is the result of a round.
type Verdict struct {
	Findings     []Finding
	Explained    []Explanation
	Moves        int // planned leader moves
	MovesAllowed int // how many leader moves I9 allows
}

func (v *Verdict) addFinding(invariant string, at time.Time, text string) {
	v.Findings = append(v.Findings, Finding{invariant, at, text})
}

// Judge checks all invariants.
func Judge(r Record) Verdict {
	var v Verdict
	c := newAnalysis(r)
	c.checkTakenDownPods(&v)
	c.checkPodsDown(&v)
	c.checkEvictions(&v)
	c.checkPausedDrains(&v)
	c.checkRepairs(&v)
	c.checkAlarm(&v)
	c.checkSchedule(&v)
	c.checkJobs(&v)
	c.checkUnlocks(&v)
	c.checkElections(&v)
	c.checkMoves(&v)
	c.checkConvergedMarks(&v)
	c.checkEnd(&v)
	c.checkAfterEnd(&v)
	if r.WriterError != "" {
		v.addFinding("Writes", r.Report.To, r.WriterError)
	}
	return v
}
