package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/advice/runbook"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// Finding is one fault.
type Finding struct {
	Subject  string // a pod, a member without one, or etcd as a whole
	Cause    Cause
	Evidence string
	Remedy   Remedy
}

// String is the finding without its remedy.
func (f Finding) String() string {
	if predicate := predicates[f.Cause]; predicate != "" {
		return f.Subject + " " + predicate + ": " + f.Evidence
	}
	return f.Subject + " " + f.Evidence
}

// Findings lists the faults of the data and the membership, in the order in which to deal with them. Without a leader no
// copy is judged, because no member list counts then, and no member can be replaced.
func (c Cluster) Findings() (list []Finding) {
	if found := c.outrunLeader(); found != nil {
		return []Finding{*found}
	}
	if c.Leader < 0 {
		if found := c.awaitedVoter(); found != nil {
			return []Finding{*found}
		}
		return c.tooFewPods()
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

// Notes warn of what is no fault yet, and may become one. Their commands have real names.
func (c Cluster) Notes() []advice.Advice {
	notes := []advice.Advice{c.newCANote().For(advice.Subject{Set: c.Set}), c.policyNote()}
	return lookup.Where(notes, func(note advice.Advice) bool { return note.Text != "" })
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
	if found := c.wronglyAdded(r); found != nil && cause == "" {
		return *found
	}
	if cause == "" && r.Name == c.Note.Pod {
		cause, evidence = c.judgeNote(r)
	}
	f := Finding{Subject: r.Name, Cause: cause, Evidence: evidence}
	switch {
	case cause == "" && c.mayPromote(r):
		f.Cause, f.Evidence = Learner, "its member is a learner"
		f.Remedy = promotion(r)
	case cause == "":
	case cause == StaleNote:
		f.Remedy = dropNote()
	case len(c.rowsWith(Diverged)) > 0:
		f.Remedy = Diverged.hint()
	case cause == Unfinished && r.Claim.State == Unbound:
		f.Evidence, f.Remedy = r.Claim.String(), SupplyVolume.With(advice.Say("Supply an empty PersistentVolume, or repair the provisioner."))
	case cause == Unfinished && r.Serves() && r.Votes(): // what is left needs nothing of the others
		f.Remedy = replacing(r, cause)
	default:
		f.Remedy = replacing(r, cause)
		o, caution := c.Replacing(r.Index).Obstacle, ""
		if o == nil && c.Newcomer != nil && f.Remedy.Action == ReplaceMember {
			o, caution = c.Newcomer(r)
		}
		f.Remedy.Text = strings.TrimSpace(f.Remedy.Text + " " + caution)
		if o != nil {
			f.Evidence, f.Remedy = strings.TrimRight(evidence, ".?")+". It cannot be replaced yet: "+o.Why, o.Remedy
		}
	}
	return f
}

// mayPromote is false while the data is in doubt: with the copy of a damaged leader, the two would outvote a good one.
func (c Cluster) mayPromote(r Row) bool {
	inDoubt := c.HasCorruptAlarm() || len(c.Differing()) > 0
	return r.Entry.Learner && r.Answers() && !inDoubt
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

func (c Cluster) unexplainedAlarm() Finding {
	advice := advice.Say(Alarm.entry().Hint)
	switch {
	case c.Hashes == nil:
		advice = advice.Run("To compare them", "kubectl etcdroll status NAME")
	case len(c.majority(c.Rows)) == len(c.Member(c.Leader).Peers):
		return Finding{"etcd", Alarm, "all members have the same hash now", disarm()}
	default:
		advice = advice.Run("When all of them run, to compare them as etcd's user root", "etcdctl endpoint hashkv --cluster")
	}
	return Finding{"etcd", Alarm, "not all members were compared", Investigate.With(advice)}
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
		remedy := Stray.hint()
		if c.wasOfThisSet(p) {
			remedy = c.removal(p, wayBack(p, name), "If it is gone for good")
		}
		list = append(list, Finding{name, Stray, "its ID is " + p.ID.String(), remedy})
	}
	return list
}

// wayBack is for a member that should run after all. More replicas alone would start it on the latest template, unchecked.
func wayBack(p snapshot.Peer, name string) string {
	if isUnstarted(p) {
		return "If " + name + " should run, see " + runbook.Address + "add-members first."
	}
	return "If " + name + " should run, check that it still has its claim, and undo the whole change that lowered the replicas."
}

// wasOfThisSet says that the member has the address of a pod, as the leader has. Any other may serve somewhere else.
func (c Cluster) wasOfThisSet(p snapshot.Peer) bool {
	domain := func(p snapshot.Peer) string { return strings.Replace(p.URLs, "//"+hostOf(p), "", 1) }
	return isUnstarted(p) || !c.mayBeOfAnyPod(p) && domain(p) == domain(c.Rows[c.Leader].Entry)
}

// outrunLeader finds a survivor whose log is longer than that of a new cluster with the old IDs. Each leader crashes when
// it meets the survivor, so the members that crash are not the ones to keep.
func (c Cluster) outrunLeader() *Finding {
	crashed := lookup.Where(c.Rows, func(r Row) bool { return r.Failure.Kind == Outrun })
	if len(crashed) == 0 {
		return nil
	}
	subject := "another member"
	furthest := slices.MaxFunc(c.Rows, func(a, b Row) int { return cmp.Compare(a.revision(), b.revision()) })
	if furthest.Failure.Kind != Outrun && furthest.revision() > crashed[0].revision() {
		subject = furthest.Name
	}
	evidence := crashed[0].Name + " crashes as a leader does whose follower has a longer log: " + crashed[0].Failure.Error
	return &Finding{subject, Diverged, evidence, Diverged.hint()}
}

// tooFewPods finds a StatefulSet that was scaled down further than its members can bear.
func (c Cluster) tooFewPods() []Finding {
	for _, r := range c.Rows {
		voters := len(lookup.Where(r.Member.Peers, func(p snapshot.Peer) bool { return !p.Learner && !c.mayBeOfAnyPod(p) }))
		// After a restart without a quorum, a member answers nobody. Its log has the voters, and names a pod that it misses.
		missesPods := !r.Member.Reached && r.isCutOff() && strings.Contains(r.Run.PeerError, "lookup "+c.Set.Name+"-")
		if missesPods {
			voters = r.Run.Voters
		}
		if (c.QuorumLost || missesPods) && voters >= 2*c.Set.Replicas {
			evidence := fmt.Sprintf("it lists %d voters, and replicas is %d", voters, c.Set.Replicas)
			return []Finding{{"etcd", TooFewPods, evidence, TooFewPods.hint()}}
		}
	}
	return nil
}
