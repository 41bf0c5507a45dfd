package report

import (
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/deletion"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// A message of the function can end with a command. The function may have written it long ago, and knows less than the
// plugin. So the plugin takes it only as a proposal, and shows the command that its own ruling has.

const offerWidth = 2000 // as that of a message

// Offer is the command with which a message of the function ends.
type Offer struct {
	Message string // the whole message, as it may be shown now
	Text    string // the command with its purpose; "" if there is none

	// fact and advice are the parts of Message. Unlike Text, advice also has a command that repairs nothing.
	fact    string
	advice  advice.Advice
	pod     string
	isRisky bool
}

// Parts returns what the message says, and its command.
func (o Offer) Parts() (fact string, command advice.Advice) { return o.fact, o.advice }

// Rejudge takes a status that the function has written, or would write.
func (s Status) Rejudge(status rollout.Status, record rollout.Record) Offer {
	message := stored.ReadMessage(status.Message)
	rest, proposal := message.String(), message.Proposal
	switch {
	case proposal.Action == 0:
		return withoutDeletion(message, record.Command)
	case s.deletionFacts == nil, proposal.Action == deletion.Accept && s.deletionFacts().NobodyAnswers:
		next := advice.Say("").Run("For the next step", "kubectl etcdroll status "+s.Name+" -n "+s.Namespace)
		return Offer{Message: rest + "; for the next step, run: " + next.Command, fact: rest, advice: next}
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
	offer, ruling := withoutDeletion(message, ""), deletion.Judge(proposal, facts)
	switch isForbidden := ruling.Answer == deletion.Forbidden; {
	case isAboutOnePod && (hasRecovered || isGone || !pod.NeedsNew), isForbidden && proposal.Action == deletion.Accept:
		return offer
	case isForbidden:
		why := "; a deletion is not safe, because " + ruling.Why
		offer.Message, offer.fact = rest+why, offer.fact+why
		return offer
	}
	words := deletion.Offer(proposal, facts, ruling)
	offer.Text, offer.advice = safetext.OneLine(words+": "+ruling.Command, offerWidth), advice.Message{Words: words, Command: ruling.Command}.Advice()
	offer.Message, offer.pod, offer.isRisky = rest+"; "+offer.Text, proposal.Pod, ruling.Answer == deletion.Choice
	return offer
}

// withoutDeletion keeps only a command that reads, or checks everything itself, such as disarm. The record names any other.
func withoutDeletion(m advice.Message, recorded string) Offer {
	offer := Offer{Message: m.String(), fact: m.Fact, advice: m.Advice()}
	switch {
	case recorded == "":
	case m.Command == recorded:
		offer.Text = m.Words + ": " + m.Command
	case strings.HasSuffix(m.Fact, ": "+recorded):
		offer.fact = m.Fact[:max(0, strings.LastIndex(strings.TrimSuffix(m.Fact, recorded), "; "))]
		offer.Message = offer.fact
	}
	return offer
}

// addOffer puts the function's offer into the message, as far as the facts allow it.
func (s *Status) addOffer(o roll.Observed) {
	if !s.showsMessage {
		return
	}
	status, record := o.Status, o.Record
	if record.Target != "" && record.Target != o.Set.UpdateRevision { // it was made for another template
		status.Message = stored.ReadMessage(status.Message).String()
		record.Command = ""
	}
	s.offer = s.Rejudge(status, record)
	s.Message = s.Flags.InMessage(s.offer.Message)
}
