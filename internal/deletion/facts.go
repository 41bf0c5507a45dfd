// Package deletion is the one check before a pod of etcd is deleted, by etcdroll or on its advice. Whoever wants a pod
// gone makes a Proposal. Judge answers from facts that were just read: safe, forbidden, or a person's choice with its
// loss. Only a Ruling has a command, so no text offers a deletion that was not judged.
//
// The check does not ask whether a deletion would help. That is up to whoever proposes it: package roll for the
// rollout, and package diagnosis for a fault.
package deletion

import (
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/lookup"
)

// Action is who wants a pod gone, and how.
type Action uint8

// The actions.
const (
	// etcdroll and other programs take these.
	Step    Action = iota + 1 // etcdroll gives the pod the new template, as a routine or as a repair
	Drain                     // another program evicts it
	Restart                   // the plugin evicts it. The webhook then takes that for a Drain
	Replace                   // the plugin deletes it with its claim, and replaces its member

	// A person takes these, with the command of the Ruling.
	Delete    // the pod gets whichever template Kubernetes gives it
	Update    // the new template becomes the current one first
	Rebind    // as Delete, and its next claims get the volumes of those that are being deleted
	Release   // the finalizers of a pod that has stopped are removed
	ScaleDown // the pods above the replicas, which Kubernetes keeps while one is not Ready

	// A person changes the StatefulSet, and Kubernetes then restarts pods without asking etcd. The Ruling has no command,
	// and is never a Choice: a lock avoids each loss.
	Unlock      // the partition becomes 0
	NewTemplate // the template changes, and the lock stays as it is

	// Accept makes the record of a rollout take members that a person has replaced or restored. It deletes no pod, but
	// its command for a member that does not serve would.
	Accept
)

// Proposal is a wish to delete a pod.
type Proposal struct {
	Action Action
	Pod    string // "" for ScaleDown and the actions after it

	// BackTo is the revision to which the template returns, for Unlock and NewTemplate. Its pods do not restart.
	BackTo string
}

// Facts is what was read about one StatefulSet. The zero value forbids everything.
type Facts struct {
	Namespace, Name string
	Replicas        int
	Quorum          int      // of the voters; 0 if it is not known
	Pods            []Pod    // at least the one of the proposal
	Surplus         []string // the pods that may exist above the replicas, if the others are a quorum without them

	QuorumIsLost  bool // on evidence
	TooFewRun     bool // for a quorum, even if all of them reached each other
	NobodyAnswers bool // so the fault may lie with whoever has asked

	Doubt          string // why it is not known which member has the best data
	Hazard         string // how a member loses its data or its membership when its pod ends, as by a stop hook
	AcceptedHazard string // the same, if the owner has waived it
	Unchecked      string // a sentence for people, about what could not be read

	// SurplusMembers is by how many the longest member list exceeds the replicas.
	SurplusMembers int

	// FurtherClaims has, by the name of a pod, its deleted claims after the first. Pod must stay comparable, because
	// package roll exports these facts.
	FurtherClaims map[string]Claims

	// Exchanged says that the members agree with each other, and differ from the record. NewMember is the pod whose
	// member has joined the known cluster; the zero value after a restore.
	Exchanged bool
	NewMember Pod

	// Unpaced says why Kubernetes would not wait for one member before it restarts the next.
	Unpaced string

	NewRevision       string // "" if a shell could interpret its name
	CurrentIsOutgrown bool   // all members run a higher minor version of etcd than the current revision has
}

// Pod is what was read about one pod and its member. Its texts follow its name, or stand alone.
type Pod struct {
	Name     string
	State    string // such as "keeps crashing"
	Exists   bool
	Revision string
	// Unlocked says that Kubernetes restarts it by itself when the template changes.
	Unlocked bool

	// The vote.
	Runs            bool // etcd may run in it
	Serves          bool
	HasNoVote       bool // as Kubernetes or the member says, and never because an answer is missing
	Leads           bool
	OthersAreQuorum bool
	Objection       string // of the gates about health
	GatesPass       bool
	Busy            string // such as "defragments its database"

	// OnlyLacksPeers says that too few others run. While its member answers, its data can be saved. After a restart without
	// a quorum, it answers nobody.
	OnlyLacksPeers bool
	// OutdatedCA says that it refuses valid certificates until it restarts. It still votes, over its open connections.
	OutdatedCA bool
	// KeptOut says that it runs, and cannot join its peers because of their outdated CA.
	KeptOut bool

	// The data.
	ClaimsUnread     bool   // it has a node, so it may be all that keeps a claim, and the function may not read them
	Claim            Claim  // the first that is being deleted. Facts.ClaimsOf has all
	Rebinds          bool   // its next claims would get the volumes of those that are being deleted
	OthersKeepClaims bool   // a healthy quorum without it has claims that are not being deleted
	Fault            string // of its copy, which no new pod cures

	// The pod that follows it.
	HeldBackBy    string // the pod for which Kubernetes would wait before it creates this one again
	NeedsNew      bool   // it lacks the new template
	Stranded      bool   // it has no node, and the new template may give it one
	GetsNew       bool   // without a change of the current revision
	WasDown       bool   // it got the new template because it was down on that of the last finished rollout
	IsNext        bool   // in the rollout
	Refusal       string // of the new template, by a gate
	Flaw          string // how that has shown that it does not work
	DownOnNew     string // another pod that has it, and is down
	DownOnCurrent string // another pod that is down on the current revision, if this one would change to that
	Hold          string // what the rollout would make this pod wait for
	RaisesVersion bool   // the new template may raise the minor version of etcd for good

	// Lacks is an object that the revision which it gets needs, and that does not exist, such as "ConfigMap extra".
	Lacks string
}

// Claim is a claim with the data of a member that is being deleted. Only its pod keeps it from going.
type Claim struct {
	Deleted  string // its name; "" for no claim
	Volume   string // "" if a shell could interpret its name
	Retained bool   // the volume outlives the claim
}

// Claims are those of one pod. A member needs all of them, such as one for its database and one for its WAL.
type Claims []Claim

// Retained says that each of their volumes is known to outlive its claim.
func (list Claims) Retained() bool {
	return !slices.ContainsFunc(list, func(c Claim) bool { return !c.Retained || c.Volume == "" })
}

// String names them, as in "claim data-etcd-0 and claim wal-etcd-0".
func (list Claims) String() string {
	return strings.Join(lookup.Map(list, func(c Claim) string { return "claim " + c.Deleted }), " and ")
}

// Are is the verb that follows String.
func (list Claims) Are() string {
	if len(list) > 1 {
		return "are"
	}
	return "is"
}

// Pod returns the facts of the pod with this name; the zero value if there are none.
func (f Facts) Pod(name string) Pod {
	return lookup.First(f.Pods, func(p Pod) bool { return p.Name == name })
}

// ClaimsOf lists the claims of the pod that are being deleted.
func (f Facts) ClaimsOf(pod string) Claims {
	first := f.Pod(pod).Claim
	if first.Deleted == "" {
		return nil
	}
	return append(Claims{first}, f.FurtherClaims[pod]...)
}

// isDue says that etcdroll would replace the pod now, if it had the permissions.
func (p Pod) isDue() bool { return p.IsNext && p.GatesPass && p.Hold == "" }
