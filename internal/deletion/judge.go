package deletion

import "cmp"

// Answer is what the check says about a proposal.
type Answer uint8

// The answers, the worst first.
const (
	Forbidden Answer = iota
	Choice           // only a person may decide, who has read the losses
	Safe
)

// Ruling is the result of the check.
type Ruling struct {
	Answer  Answer
	Why     string   // it is forbidden
	Losses  []string // of a choice
	Command string   // for a person, unless it is forbidden

	unchecked string
}

// finding is what one part of the check has against a proposal.
type finding struct {
	forbids string
	loses   []string
}

func forbid(why string) finding { return finding{forbids: why} }
func lose(what string) finding  { return finding{loses: []string{what}} }

// subject is a proposal with the facts of its pod.
type subject struct {
	Facts
	action Action
	pod    Pod
	backTo string
}

// parts says which parts of the check apply to each action. What cannot be undone comes first.
//
//   - The gates have judged the data and the template of a Drain, with the revision that the pod will get. A drain does
//     not wait for a busy member, because its node may be gone soon.
//   - The webhook judges all but the claim of a Restart, at the moment of the eviction.
//   - Replace deletes the data on purpose. Package diagnosis has compared the copies that stay.
var parts = map[Action][]func(subject) finding{
	Step:        {subject.claim, subject.work, subject.gates},
	Drain:       {subject.claim, subject.gates},
	Restart:     {subject.claim},
	Replace:     {subject.work, subject.othersStay, subject.start, subject.template},
	Delete:      ofAPerson,
	Update:      ofAPerson,
	Rebind:      ofAPerson,
	Release:     {subject.claim, subject.creation, subject.refusal, subject.template},
	ScaleDown:   {subject.surplus},
	Unlock:      {subject.restarts},
	NewTemplate: {subject.restarts},
	Accept:      {subject.exchange},
}

var ofAPerson = []func(subject) finding{
	subject.claim, subject.data, subject.work, subject.vote, subject.creation,
	subject.start, subject.refusal, subject.template,
}

// Judge says whether the pod may be deleted.
func Judge(p Proposal, f Facts) Ruling {
	s := subject{f, p.Action, f.Pod(p.Pod), p.BackTo}
	isAboutOnePod := p.Action < ScaleDown
	if parts[p.Action] == nil || isAboutOnePod && s.pod.Name == "" {
		return Ruling{Why: "nothing is known about the pod"}
	}
	r := Ruling{Answer: Safe, unchecked: f.Unchecked}
	for _, part := range parts[p.Action] {
		found := part(s)
		if found.forbids != "" {
			return Ruling{Why: found.forbids}
		}
		if len(found.loses) > 0 {
			r.Answer, r.Losses = Choice, append(r.Losses, found.loses...)
		}
	}
	r.Command = s.command()
	return r
}

func (s subject) claim() finding {
	claims := s.ClaimsOf(s.pod.Name)
	switch {
	case s.pod.ClaimsUnread && len(claims) == 0 && s.action != Drain: // whoever drains cannot wait for a permission
		return forbid("etcdroll may not get persistentvolumeclaims in namespace " + s.Namespace +
			", so it cannot see whether " + s.pod.Name + " would lose its data when its pod ends")
	case s.action == Rebind && (len(claims) == 0 || !claims.Retained()):
		return forbid("a volume of " + s.pod.Name + " is not known to outlive its claim")
	case s.action == Rebind && !s.pod.Rebinds:
		return forbid("Kubernetes would not bind its volume again, which is being deleted too or no longer fits the claim template")
	case len(claims) == 0, s.action == Rebind:
		return finding{}
	}
	loss := claims.String() + " " + claims.Are() + " being deleted, so " + s.pod.Name + " loses its data when its pod ends"
	switch {
	case s.action != Drain:
		return forbid(loss)
	case !s.pod.OthersKeepClaims:
		return forbid(loss + ", and no healthy quorum would keep its claims")
	}
	return lose(loss) // whoever drains has no choice, and the member can be replaced afterwards
}

func (s subject) data() finding {
	if s.pod.Name != "" && !s.pod.Exists { // nothing stops
		return finding{}
	}
	if why := cmp.Or(s.Hazard, s.Doubt, s.pod.Fault); why != "" {
		return forbid(why)
	}
	if s.AcceptedHazard != "" {
		return lose("the member can lose its data: " + s.AcceptedHazard)
	}
	return finding{}
}

func (s subject) work() finding {
	if s.pod.Busy != "" {
		return forbid(s.pod.Name + " " + s.pod.Busy)
	}
	return finding{}
}

func (s subject) gates() finding {
	if !s.pod.GatesPass {
		return forbid(cmp.Or(s.pod.Objection, "the gates do not pass"))
	}
	return finding{}
}

func (s subject) othersStay() finding {
	if !s.pod.OthersAreQuorum {
		return forbid("the others are no quorum without " + s.pod.Name)
	}
	return finding{}
}

// vote takes a member that does not answer for one that may vote, because the others may serve only thanks to it.
func (s subject) vote() finding {
	switch pod := s.pod; {
	case pod.OnlyLacksPeers:
		return forbid(pod.Name + " still runs, and only lacks its peers")
	case pod.HasNoVote:
	case pod.OutdatedCA && !pod.OthersAreQuorum && s.othersOnlyAwaitRestarts():
		return lose("writes over connections that are still open can fail until most members have restarted")
	case pod.Serves && !pod.GatesPass:
		return s.gates()
	case pod.GatesPass, pod.OthersAreQuorum:
		if pod.Leads && s.Replicas > 1 {
			return lose(pod.Name + " leads, so writes pause for an election")
		}
	case s.QuorumIsLost:
	case s.NobodyAnswers:
		return lose("no member answers, so the restart can cost a quorum that still works")
	default:
		return forbid("the quorum may need the vote of " + pod.Name)
	}
	return finding{}
}

// othersOnlyAwaitRestarts says that the others would be a quorum but for an outdated CA. Waiting cannot bring one about.
func (s subject) othersOnlyAwaitRestarts() bool {
	sound := 0
	for _, other := range s.Pods {
		isSound := other.Serves || other.OutdatedCA || other.KeptOut
		if isSound && other.Name != s.pod.Name {
			sound++
		}
	}
	// One of two members has no quorum to leave behind.
	return s.Quorum > 0 && sound >= min(s.Quorum, s.Replicas-1)
}

func (s subject) creation() finding {
	switch {
	case s.pod.HeldBackBy != "":
		return forbid("Kubernetes would not create " + s.pod.Name + " again while " + s.pod.HeldBackBy + " is not Ready")
	case s.action == Update && !s.pod.NeedsNew:
		return forbid(s.pod.Name + " has the new template already")
	case s.action == Update && !s.pod.GetsNew && s.NewRevision == "":
		return forbid("the name of the new revision is not valid")
	case s.action != Update && !s.pod.GetsNew && s.CurrentIsOutgrown:
		return forbid(s.pod.Name + " would come back with an older etcd, which can no longer join")
	}
	return finding{}
}

// start lets a pod go whose member has no vote to lose. The gates judge the template of an Update.
func (s subject) start() finding {
	if s.action == Update || s.action != Replace && s.pod.HasNoVote {
		return finding{}
	}
	if s.pod.Lacks != "" {
		return forbid("the new " + s.pod.Name + " would need " + s.pod.Lacks + ", which does not exist")
	}
	return finding{}
}

// changesTemplate says that the pod gets the new template, which it lacks now.
func (s subject) changesTemplate() bool {
	return s.pod.NeedsNew && (s.pod.GetsNew || s.action == Update)
}

// refusal has what not even a person can choose.
func (s subject) refusal() finding {
	switch pod := s.pod; {
	case !s.changesTemplate():
	case pod.Refusal != "":
		return forbid(pod.Name + " would get a template that is refused: " + pod.Refusal)
	case pod.Runs && s.TooFewRun && pod.DownOnNew != "":
		return forbid(pod.Name + " still runs, and would get the template on which " + pod.DownOnNew + " is down")
	case pod.Serves && s.action != Rebind && !pod.isDue():
		return forbid(pod.Name + " serves, and its turn has not come")
	}
	return finding{}
}

func (s subject) template() (found finding) {
	pod := s.pod
	switch {
	case s.changesTemplate():
	case pod.DownOnCurrent != "" && s.action != Update:
		return lose(pod.DownOnCurrent + " is down on the template that " + pod.Name + " would get, so " + pod.Name + " may not start on it")
	default:
		return found
	}
	switch {
	case pod.Flaw != "":
		found.loses = append(found.loses, pod.Flaw+", so "+pod.Name+" may not start on it")
	case pod.DownOnNew != "":
		found.loses = append(found.loses, pod.DownOnNew+" is down on the new template, so "+pod.Name+" may not start on it")
	}
	if pod.Hold != "" {
		found.loses = append(found.loses, pod.Name+" would get the new template ahead of "+pod.Hold)
	}
	if pod.RaisesVersion && !pod.isDue() {
		found.loses = append(found.loses, "the new template may raise the minor version of etcd for good")
	}
	return found
}

func (s subject) surplus() finding {
	if len(s.Surplus) == 0 {
		return forbid("the quorum may need the pods above the replicas")
	}
	if s.SurplusMembers > 1 {
		return forbid("etcd still lists several members above the replicas, which would all stop at once")
	}
	return finding{}
}

func (s subject) exchange() finding {
	switch {
	case !s.Exchanged:
		return forbid("the members are not known to have been exchanged")
	case s.NewMember.Name != "" && !s.NewMember.Serves:
		return forbid("the command would plan another replacement of " + s.NewMember.Name)
	}
	return finding{}
}
