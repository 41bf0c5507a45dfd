package situation

import (
	"slices"

	"github.com/etcdroll/etcdroll/internal/deletion"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/stored"
)

// A message of the function can end with a command. The function may have written it long ago, and knows less than the
// plugin. So the plugin takes it only as a proposal, and shows the command that its own ruling has.

// Report is a message of the function, as it may be shown now.
type Report struct {
	stored.Report
	// pod is the one that the command deletes, and isRisky says that this can cost something.
	pod     string
	isRisky bool
}

func (s *Situation) addReport() {
	o := s.Observed
	if s.Says != "" || !o.Set.Managed || o.Set.Deleting {
		return
	}
	isForAnother := o.Record.Target != "" && o.Record.Target != o.Set.UpdateRevision
	if s.Report = s.Rejudge(o.Status, o.Record); isForAnother {
		s.Report = Report{Report: stored.ReadReport(o.Status, rollout.Record{})}
	}
}

// Rejudge takes a status that the function has written, or would write.
func (s Situation) Rejudge(status rollout.Status, record rollout.Record) Report {
	r := Report{Report: stored.ReadReport(status, record)}
	proposal := r.Proposal
	switch {
	case proposal.Action == 0:
		return r
	case s.deletionFacts == nil, proposal.Action == deletion.Accept && s.deletionFacts().NobodyAnswers:
		r.Fact, r.Words, r.Command = r.String(), "for the next step, run", s.run("", "", "status NAME").Command
		return r
	}
	facts := s.deletionFacts()
	isMissing := func(p deletion.Pod) bool { return !p.Exists }
	if i := slices.IndexFunc(facts.Pods, isMissing); i >= 0 && proposal == (deletion.Proposal{Action: deletion.Update}) {
		proposal.Pod = facts.Pods[i].Name
	}
	// Only for want of a permission does the function ask to delete a pod whose member serves.
	pod, isAboutOnePod := facts.Pod(proposal.Pod), proposal.Action == deletion.Delete || proposal.Action == deletion.Update
	hasRecovered := pod.Serves && status.Reason != rollout.ReasonDeleteNeeded
	isGone := proposal.Action == deletion.Delete && !pod.Exists
	ruling := deletion.Judge(proposal, facts)
	switch isForbidden := ruling.Answer == deletion.Forbidden; {
	case isAboutOnePod && (hasRecovered || isGone || !pod.NeedsNew), isForbidden && proposal.Action == deletion.Accept:
	case isForbidden:
		r.Fact += "; a deletion is not safe, because " + ruling.Why
	default:
		r.Words, r.Command, r.Cures = deletion.Offer(proposal, facts, ruling), ruling.Command, true
		r.pod, r.isRisky = proposal.Pod, ruling.Answer == deletion.Choice
	}
	return r
}
