package situation

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// Unauthenticated is a note.
const Unauthenticated = "events are not authenticated, so everyone who can reach the function can start rollouts (--authentication=none)"

func (s *Situation) addNote(notes ...advice.Advice) { s.Notes = append(s.Notes, notes...) }

func (s *Situation) addWarning(key, what string, a advice.Advice) {
	s.Warnings = append(s.Warnings, check.Finding{Severity: check.Warn, Key: key, What: terminal.OneLine(what)}.Advising(a))
}

// addRemarks adds the notes and the warnings, which refuse nothing.
func (s *Situation) addRemarks() {
	o := s.Observed
	if o.Status.Unauthenticated {
		s.addNote(advice.Say(Unauthenticated))
	}
	if o.SkipsWindows() && !s.Converged {
		s.addNote(advice.Say("a person has let this revision pass its windows, with the annotation " + keys.AnnotationWindowWaived))
	}
	if count := EvictionsInTheWay(o); count > 0 {
		s.addNote(advice.Say(fmt.Sprintf("%d evictions have come since the rollout last restarted a pod, and each one goes first. "+
			"If no node is drained, slow down the tool that evicts", count)))
	}
	if o.Paused && s.Reason != rollout.ReasonPaused {
		s.addNote(s.run("the StatefulSet is paused, so the rollout restarts no further member.", "To continue", "resume NAME"))
	}
	s.addHoldRemarks(o)
	s.addTemplateRemarks(o)
	for _, loop := range o.Loops() {
		s.addWarning(string(loop.Kind), loop.What, loop.Advice)
	}
	// If etcd has no quorum, its silence says nothing about the function's connection.
	if blind := plugin.BlindFunction(o); blind != "" && o.Set.Managed && HealthOf(s.Set, o).State != NoQuorum {
		s.addWarning("blind", blind, s.run("", "To find the cause", "doctor -n NAMESPACE"))
	}
}

// addHoldRemarks says what a held template for other nodes means for a drain.
func (s *Situation) addHoldRemarks(o roll.Observed) {
	if o.MayStrand() {
		s.addWarning("may-strand", "an evicted member could stay down: the held template chooses other nodes, and may change more than that",
			advice.Say("Before you drain the old nodes, let the rollout finish, or apply a template that changes only the selector, affinity, tolerations or spread."))
	}
	switch move := o.HeldMove(); {
	case move == nil:
	case move.Why == "":
		s.addNote(advice.Say(o.Set.PodName(move.Index) + " has no node, so it gets the held template, which only chooses other nodes"))
	default:
		s.addWarning("held-move", o.Set.PodName(move.Index)+" has no node, and cannot get the held template yet: "+move.Why, advice.Advice{})
	}
}

// addTemplateRemarks prefers those of the function, which may read what the user cannot. But it may not have seen the
// template yet, or be of a version that records none.
func (s *Situation) addTemplateRemarks(o roll.Observed) {
	record := o.Record
	remarks, _ := o.Remarks()
	isAboutThisTemplate := record.UID == o.Set.UID && record.Target == o.Set.UpdateRevision && o.Set.StatusCurrent()
	if isAboutThisTemplate && len(record.Remarks.Warnings)+len(record.Remarks.Notes) > 0 {
		remarks = record.Remarks
	}
	if isAboutThisTemplate && record.StartedRefused != nil {
		remarks.Warnings = append([]string{record.StartedRefused.Warning()}, remarks.Warnings...)
	}
	for _, text := range remarks.Warnings { // they are stored without a code, and have no measurement
		s.addWarning(text, text, advice.Advice{})
	}
	if !s.Converged {
		s.TemplateNotes = lookup.Map(remarks.Notes, terminal.OneLine)
		s.addNote(lookup.Map(s.TemplateNotes, advice.Say)...)
	}
}

// Cautions are what harms the clients or the next rollout, although this one may succeed.
func (s Situation) Cautions() (list []advice.Advice) {
	more := func(fact string) advice.Advice { return s.run(fact+".", "For what to do", "status NAME") }
	switch {
	case s.Health.State == WritesRefused:
		list = append(list, more(s.Health.Detail+", and refuses writes"))
	case s.Cause.Exists() && len(s.Claims) == 0 && s.Observed.ConfigProblem == nil:
		list = append(list, more(strings.Join(s.Cause.Evidence, "; ")))
	}
	return append(list, s.DeadServices...)
}

// AfterRollout warns of a claim that is being deleted, and if the last rollout has put the quorum on one node.
func (s Situation) AfterRollout() []check.Finding {
	if rolloutHasGathered(s.Observed) {
		return slices.Concat(s.Claims, s.SharedNode)
	}
	return s.Claims
}

// SharedNode is silent on a cluster with a single node, where nothing can be done. If that cannot be ruled out, the
// finding is a note. Silence would hide it from all who have permissions only in their namespace.
func SharedNode(o roll.Observed, listsSeveralNodes func() snapshot.Answer) []check.Finding {
	what, remedy := diagnosis.SharedNode(o.Snapshot)
	if what == "" || listsSeveralNodes == nil {
		return nil
	}
	found := []check.Finding{{Severity: check.Warn, Code: diagnosis.QuorumOnOneNode, What: what, Remedy: remedy}}
	if len(o.PodsByNode()) > 1 {
		return found
	}
	switch several := listsSeveralNodes(); {
	case several == snapshot.No:
		return nil
	case several == snapshot.Unknown && !rolloutHasGathered(o):
		found[0].Severity = check.Note
		found[0].What += ". This command cannot list the nodes, so it does not know whether the cluster has another one"
	}
	return found
}

// rolloutHasGathered says that the last rollout has moved the quorum from several nodes to the one that holds it now.
func rolloutHasGathered(o roll.Observed) bool {
	last := o.Record.Last()
	return last != nil && last.QuorumOn != "" && last.QuorumOn == o.NodeWithQuorum()
}
