package diagnosis

import (
	"cmp"
	"slices"

	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// Cause is a kind of fault.
type Cause string

// The causes. Their meanings are in predicates.
const (
	Diverged   Cause = "HistoriesDiverge"
	Damaged    Cause = "DataDamaged"
	RolledBack Cause = "DataRolledBack"
	Removed    Cause = "MemberRemoved"
	Unlisted   Cause = "PodWithoutMember"
	Stray      Cause = "MemberWithoutPod"
	VolumeLost Cause = "VolumeLost"
	Unfinished Cause = "ReplacementUnfinished"
	StaleNote  Cause = "ReplacementNotNeeded"
	Alarm      Cause = "CorruptAlarm"
)

var predicates = map[Cause]string{
	Diverged:   "has other data, which may be the better copy",
	Damaged:    "has lost or damaged its data",
	RolledBack: "has lost writes that it had confirmed",
	Removed:    "has the data of a removed member",
	Unlisted:   "is not in etcd's member list",
	Stray:      "is in etcd's member list, and has no pod",
	VolumeLost: "cannot get its volume",
	Unfinished: "is in a replacement that has not finished",
	StaleNote:  "is noted for a replacement",
	Alarm:      "has the alarm CORRUPT",
}

// Risk is the worst that a remedy can do.
type Risk string

// The risks.
const (
	Harmless           Risk = "None"
	RemovesMember      Risk = "RemovesMember"
	DeletesDamagedCopy Risk = "DeletesDamagedCopy"
	DeletesUnseenCopy  Risk = "DeletesUnseenCopy" // the advice names what a person must check first
)

// Remedy is what a person can do. Its command has the placeholders of guard.Advice.
type Remedy struct {
	guard.Advice
	Risk Risk
}

// Finding is one fault.
type Finding struct {
	Subject  string // a pod, a member without one, or etcd as a whole
	Cause    Cause
	Evidence string
	Remedy   Remedy
}

// String is the finding without its remedy.
func (f Finding) String() string { return f.Subject + " " + predicates[f.Cause] + ": " + f.Evidence }

// SaveBoth is the advice for copies between which only a person can choose.
const SaveBoth = "Restart and delete nothing. Save each copy, and then choose one: " +
	"https://github.com/etcdroll/etcdroll/blob/main/docs/runbooks.md#the-members-have-different-data"

// Findings lists the faults in the order in which to deal with them. Without a leader there are none, because no member
// list counts then, and no member can be replaced.
func (c Cluster) Findings() (list []Finding) {
	if c.Leader < 0 {
		return nil
	}
	for _, r := range c.Rows {
		if f := c.findingOf(r); f.Cause != "" {
			list = append(list, f)
		}
	}
	slices.SortStableFunc(list, func(a, b Finding) int { return c.rank(a) - c.rank(b) })
	if len(list) == 0 && c.HasCorruptAlarm() {
		list = append(list, c.unexplainedAlarm())
	}
	return append(list, c.strayFindings()...)
}

func (c Cluster) rank(f Finding) int {
	switch {
	case f.Cause == Diverged:
		return 0
	case f.Subject == c.Note.Pod: // no other replacement can begin
		return 1
	}
	return 2
}

func (c Cluster) findingOf(r Row) Finding {
	cause, evidence := c.Judge(r)
	if cause == "" && r.Name == c.Note.Pod {
		cause, evidence = c.judgeNote(r)
	}
	f := Finding{Subject: r.Name, Cause: cause, Evidence: evidence}
	switch {
	case cause == "":
	case cause == StaleNote:
		drop := "kubectl annotate statefulset NAME " + events.AnnotationReplacing + "-"
		f.Remedy = Remedy{guard.Say("").Run("To drop the note", drop), Harmless}
	case len(c.rowsWith(Diverged)) > 0:
		f.Remedy = Remedy{guard.Say(SaveBoth), Harmless}
	default:
		f.Remedy = replacing(r, cause)
		if o := c.Replacing(r.Index).Obstacle; o != nil {
			f.Evidence, f.Remedy = evidence+". It cannot be replaced yet: "+o.Why, o.Remedy
		}
	}
	return f
}

// judgeNote says how far the noted replacement has come. It is for a pod without a fault.
func (c Cluster) judgeNote(r Row) (Cause, string) {
	switch {
	case r.Entry.ID == 0:
		return Unfinished, "it has no member"
	case r.Entry.ID == c.Note.Member:
		return StaleNote, "its member is still listed, and nothing shows that its data is damaged"
	case r.Entry.Learner || r.Entry.Name == "":
		return Unfinished, "its new member does not vote yet"
	case r.Serves():
		return Unfinished, "its new member is healthy, and etcdroll has yet to accept it"
	}
	return StaleNote, "it has a new voter, and nothing shows that its data is damaged"
}

func replacing(r Row, cause Cause) Remedy {
	const unseen = "A replacement deletes its copy unseen, so check that the other members have your data."
	const purpose = "To replace the member and its volume, after a prompt"
	command := "kubectl etcdroll replace-member NAME " + r.Name
	switch {
	case cause == Damaged:
		return Remedy{guard.Say("").Run(purpose, command), DeletesDamagedCopy}
	case cause == Unfinished && r.Answers():
		return Remedy{guard.Say("").Run("To finish it, which deletes nothing", command), Harmless}
	case cause == VolumeLost:
		advice := guard.Say("Bring the volume or its node back if you can. " + unseen)
		return Remedy{advice.Run("If it is gone for good", command), DeletesUnseenCopy}
	}
	return Remedy{guard.Say(unseen).Run(purpose, command), DeletesUnseenCopy}
}

func (c Cluster) unexplainedAlarm() Finding {
	evidence, advice := "not all members were compared", guard.Say("The alarm may name a healthy member, so replace none yet.")
	switch {
	case c.Hashes == nil:
		advice = advice.Run("To compare them", "kubectl etcdroll status NAME")
	case len(c.majority(c.Rows)) == len(c.Member(c.Leader).Peers):
		evidence, advice = "all members have the same hash now", guard.Say("").Run("To allow writes again", "etcdctl alarm disarm")
	default:
		advice = advice.Run("When all of them run, to compare them as etcd's user root", "etcdctl endpoint hashkv --cluster")
	}
	for _, r := range where(c.Rows, func(r Row) bool { return !r.Member.Reached }) {
		evidence += "; " + r.Name + ": " + safetext.BothEnds(cmp.Or(r.Failure.Error, r.Pod.Detail, "no answer"), ErrorWidth)
	}
	return Finding{"etcd", Alarm, evidence, Remedy{advice, Harmless}}
}

func (c Cluster) strayFindings() (list []Finding) {
	if c.Set.StatusReplicas > c.Set.Replicas { // their pods still exist
		return nil
	}
	hasPodWithoutEntry := slices.ContainsFunc(c.Rows, func(r Row) bool { return r.Entry.ID == 0 })
	for _, p := range c.Strays {
		if hasPodWithoutEntry && c.mayBeOfAnyPod(p) {
			continue
		}
		name := safetext.OneLine(cmp.Or(p.Name, p.URLs), 80)
		advice := guard.Say("If "+name+" should run, raise the replicas.").Run("If it is gone for good", removal(p))
		list = append(list, Finding{name, Stray, "its ID is " + p.ID.String(), Remedy{advice, RemovesMember}})
	}
	return list
}

func removal(p guard.Peer) string { return "etcdctl member remove " + p.ID.String() }
