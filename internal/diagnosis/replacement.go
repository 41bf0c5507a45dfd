package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/advice/runbook"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/release"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// Replacement says whether the rest of the cluster allows the replacement of one member.
type Replacement struct {
	Obstacle *Obstacle // nil if there is none
	// Keepers are the healthy voters that stay. One of them must lead, because the new member gets the leader's data.
	Keepers  []Row
	Compared bool // the keepers have one hash
	// Doubt says why the keepers may have the worse data, so that a person must choose; "" if nothing suggests it.
	Doubt string
	// Settled are the alarms CORRUPT whose cause leaves with the member.
	Settled []snapshot.Alarm
}

// Obstacle is why a member cannot be replaced now, with the way out.
type Obstacle struct {
	Why    string
	Remedy Remedy
}

func obstacle(remedy Remedy, format string, args ...any) *Obstacle {
	return &Obstacle{fmt.Sprintf(format, args...), remedy}
}

// Keeps says that the member is one of the keepers.
func (p Replacement) Keeps(id snapshot.ID) bool {
	return slices.ContainsFunc(p.Keepers, func(r Row) bool { return r.Entry.ID == id })
}

// Replacing judges the replacement of the member at this index. It does not ask whether that member needs one.
func (c Cluster) Replacing(index int) (p Replacement) {
	isOther := func(r Row) bool { return r.Index != index }
	others := lookup.Where(c.Rows, isOther)
	p.Keepers = lookup.Where(others, func(r Row) bool { return c.whyNoKeeper(r) == "" })
	if majority := c.majority(p.Keepers); majority != nil {
		p.Keepers, p.Compared = majority, true
	}
	p.Obstacle = cmp.Or(c.tooFewStay(others, p.Keepers), c.cannotJoin(index, others))
	if diverged := c.rowsWith(Diverged); len(diverged) > 0 {
		_, evidence := c.Judge(diverged[0])
		p.Doubt = Finding{Subject: diverged[0].Name, Cause: Diverged, Evidence: evidence}.String()
	} else if found := c.outrunLeader(); found != nil {
		p.Doubt = found.String()
	} else if c.HasCorruptAlarm() && !p.Compared {
		p.Doubt = "etcd has the alarm CORRUPT, and the damaged member may be one that stays"
	}
	if !slices.ContainsFunc(c.Differing(), isOther) {
		p.Settled = lookup.Where(c.Alarms, func(a snapshot.Alarm) bool {
			namesOther := slices.ContainsFunc(others, func(r Row) bool { return r.Votes() && r.Entry.ID == a.Member })
			return a.Kind == snapshot.AlarmCorrupt && (!namesOther || p.Keeps(a.Member))
		})
	}
	return p
}

// AgainstMove says what else speaks against the replacement of a member without a fault, or returns nil. A quorum that
// stays is not enough to give up a good copy.
func (c Cluster) AgainstMove(index int) *Obstacle {
	for _, r := range lookup.Where(c.Rows, func(r Row) bool { return r.Index != index }) {
		fault := cmp.Or(c.whyNoKeeper(r), WhyDown(c.Snapshot, r.Index))
		if claim := c.Snapshot.Claims.Of(r.Index).Name; claim != "" {
			fault = "is losing its claim " + claim
		}
		if fault != "" {
			return obstacle(c.repairFirst(r), "all other members must be healthy, but %s %s", r.Name, fault)
		}
	}
	if len(c.Alarms) > 0 {
		advice := advice.Say("Deal with that first.").Run("To see how", "kubectl etcdroll status NAME")
		return obstacle(Investigate.With(advice), "etcd has the alarm %s", c.Alarms[0].Text)
	}
	return nil
}

func (c Cluster) whyNoKeeper(r Row) string {
	cause, evidence := c.Judge(r)
	switch lag := snapshot.Lag(c.Snapshot, r.Member); {
	case cause != "":
		return predicates[cause] + ": " + evidence
	case r.Pod.Missing():
		return "is terminating or does not exist"
	case c.Busy(r.Index) != "":
		return c.Busy(r.Index)
	case !r.Member.Reached:
		return "did not answer"
	case !r.Votes():
		return "is no voter"
	case !r.Serves():
		return "gave no linearizable read"
	case r.Member.Leader != c.Member(c.Leader).ID:
		return "names another leader"
	case lag > 0:
		return fmt.Sprintf("is %d entries behind", lag)
	}
	return ""
}

func (c Cluster) tooFewStay(others, keepers []Row) *Obstacle {
	listed := len(c.Member(c.Leader).Peers)
	allListedAreHealthy := listed > 0 && len(keepers) == listed
	hasTooFewMembers := allListedAreHealthy && listed < c.quorum()
	switch {
	case hasTooFewMembers && len(c.rowsWith(Diverged)) > 0:
		return obstacle(Diverged.hint(), "the pods have different data, and no quorum of them is one cluster")
	case hasTooFewMembers:
		advice := advice.Say("Add no voter now: one that does not start can cost the quorum. See " + runbook.Address + "add-members")
		return obstacle(ReplaceByHand.With(advice), "etcd lists members for only %d of the %d pods, and more replicas add none",
			listed, c.Set.Replicas)
	case c.Set.Replicas < 3:
		advice := advice.Say("Keep a member whose data is sound. Otherwise see " + runbook.Address + "restore-a-snapshot")
		return obstacle(RestoreSnapshot.With(advice), "with fewer than three members, the others are no quorum")
	case c.Leader < 0:
		advice := advice.Say("").Run("To see why", "kubectl etcdroll status NAME")
		return obstacle(Investigate.With(advice), "no member answers as the leader of a quorum")
	case len(keepers) >= c.quorum():
		return nil
	}
	why := fmt.Sprintf("%d healthy voters with the same data must stay", c.quorum())
	for _, r := range others {
		if fault := c.whyNoKeeper(r); fault != "" {
			remedy := c.repairFirst(r)
			if len(c.Differing()) > 0 {
				remedy = Diverged.hint()
			}
			return obstacle(remedy, "%s, but %s %s", why, r.Name, fault)
		}
	}
	return obstacle(Stray.hint(), "%s, but there are more members than pods", why)
}

func (c Cluster) repairFirst(r Row) Remedy {
	remedy := Investigate.With(advice.Say("").Run("To see all members", "kubectl etcdroll status NAME -o wide"))
	if cause, _ := c.Judge(r); cause == "" {
		for _, f := range lookup.Where(c.Troubles(), func(f Finding) bool { return f.Subject == r.Name }) {
			remedy = f.Remedy
		}
	}
	remedy.Text = strings.TrimSpace("Repair " + r.Name + " first. " + remedy.Text)
	return remedy
}

// cannotJoin finds what would stop the new member only after the old one is gone.
func (c Cluster) cannotJoin(index int, others []Row) *Obstacle {
	if found := c.wronglyAdded(c.Rows[index]); found != nil {
		return &Obstacle{found.String(), found.Remedy}
	}
	if strays := c.strayFindings(); len(strays) > 0 {
		return &Obstacle{strays[0].String(), strays[0].Remedy}
	}
	if len(c.Strays) > 0 {
		return obstacle(Stray.hint(), "it is not known which pod has member %s", c.Strays[0].ID)
	}
	oldPatch := lookup.Where(c.Rows, func(r Row) bool { return r.Serves() && needsAllVoters(r.Member.Version) })
	for _, r := range others {
		isWaitedFor := c.Set.Management == snapshot.OrderedReady && r.Index < index
		switch {
		case r.Entry.Learner:
			return obstacle(c.settleLearner(r), "%s is a learner, and etcd allows only one by default", r.Name)
		case r.Serves():
		case isWaitedFor && !r.Pod.Usable():
			return obstacle(c.repairFirst(r), "Kubernetes would not create the pod again while %s is not Ready", r.Name)
		case r.Votes() && len(oldPatch) > 0:
			remedy := c.repairFirst(r)
			if cause, _ := c.Judge(r); cause != "" && !r.Member.Reached {
				remedy = c.removal(r.Entry, r.Name+" "+predicates[cause]+".", "To remove its member first")
			}
			return obstacle(remedy, "etcd %s adds no member while %s is down", snapshot.ParseVersion(oldPatch[0].Member.Version), r.Name)
		}
	}
	return nil
}

func (c Cluster) settleLearner(r Row) Remedy {
	if c.mayPromote(r) {
		return promotion(r)
	}
	return c.removal(r.Entry, "Do not promote it while it is silent or the data is in doubt.", "To remove it, which costs no vote")
}

// needsAllVoters says that this etcd adds a member, even a learner, only while it is connected to every voter.
func needsAllVoters(version string) bool {
	return !release.Has(release.Parse(version), release.AddsWithoutAllVoters)
}
