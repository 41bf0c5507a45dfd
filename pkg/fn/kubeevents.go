package fn

import (
	"context"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/ownership"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// kubeEventsTimeout limits the writing of all Kubernetes Events of one step.
const kubeEventsTimeout = time.Second

// ReportingController is the name of etcdroll in its Kubernetes Events.
const ReportingController = events.ReportingController

// maxNoteLength is a little less than the API server accepts (1 KiB).
const maxNoteLength = 1000

// kubeEventText has the texts of one Kubernetes Event.
type kubeEventText struct {
	reason, action, note string
	warning              bool
}

// kubeEvents describes what was written, for people who use kubectl describe.
func (v *Reconciliation) kubeEvents() []kubeEventText {
	if !v.hasWritten() {
		return nil
	}
	decision := v.Decision
	var texts []kubeEventText
	const normal, warning = false, true
	add := func(reason, action string, isWarning bool) {
		texts = append(texts, kubeEventText{reason, action, decision.Message, isWarning})
	}
	// The members confirm a leader move only after the step that made it. So it is reported
	// together with the next step.
	undoesMove := decision.Reason == roll.ReasonLeaderMoveFailed && decision.Effect.Kind == roll.MoveLeader
	if undoesMove {
		add("LeaderMovedBack", "MoveLeader", warning)
	} else if decision.Write.Record.LeaderMoves > v.Observation.Record.LeaderMoves {
		leader, term := leaderAndTerm(v.Observation.Snapshot)
		if i := v.Observation.LeaderIndex(); i >= 0 {
			leader = fmt.Sprintf("%s (member %s)", v.Observation.Set.PodName(i), leader)
		}
		texts = append(texts, kubeEventText{"LeaderMoved", "MoveLeader", fmt.Sprintf("%s leads in term %s", leader, term), normal})
	}
	if restarts := decision.Write.Record.UnguardedSince(v.Observation.Record); len(restarts) > 0 {
		var pods []string
		for _, restart := range restarts {
			pods = append(pods, v.Observation.Set.PodName(restart.Index))
		}
		note := "Kubernetes has replaced " + strings.Join(pods, ", ") + " without the gates of etcdroll; the chart value lockPolicy prevents this"
		texts = append(texts, kubeEventText{"UnguardedRestart", "Observe", note, warning})
	}
	if why := newlySkipped(v.Observation.Record, decision.Write.Record); why != "" {
		note := "the rollout goes on without a rehearsal, so a bad template can stop a member: " + why
		texts = append(texts, kubeEventText{"RehearsalSkipped", "CreateJob", note, warning})
	} else if why := newlyDropped(v.Observation.Record, decision.Write.Record); why != "" {
		note := "the rehearsal does not start etcd, so a bad setting can stop a member: " + why
		texts = append(texts, kubeEventText{"RehearsalSkipped", "CreateJob", note, warning})
	}
	if text, isNew := newRemarks(v.Observation.Record, decision.Write.Record); isNew {
		texts = append(texts, text)
	}
	if status := decision.Write.Status; v.endedHalt() && status.Reason == roll.ReasonResumed {
		texts = append(texts, kubeEventText{"Resumed", "Resume", status.Message, normal})
	}
	if decision.Reason == roll.ReasonRecordLost && decision.Outcome == roll.Stepped {
		add(string(roll.ReasonRecordLost), "Observe", warning)
	}
	deletesBrokenPod := decision.Step == roll.StepRecover || decision.Step == roll.StepDelete && decision.Reason == roll.ReasonRecovered
	switch {
	case deletesBrokenPod:
		add("Recovered", "Delete", warning)
	case decision.Step == roll.StepReplace, decision.Step == roll.StepDelete:
		add("Replacing", "Replace", normal)
	case decision.Step == roll.StepSetCurrentRevision:
		add("CurrentRevisionSet", "SetCurrentRevision", normal)
	case decision.Step == roll.StepCreateJob:
		add(string(decision.Reason), "CreateJob", normal)
	case decision.Step == roll.StepEvict:
		add("Evicting", "Evict", normal)
	case decision.Step == roll.StepLock:
		// Two locks are normal: the one after each replaced pod, and the first one of a new StatefulSet.
		isUnexpected := decision.Reason != roll.ReasonRelocked && v.Observation.HasFormed()
		add("Relocked", "Lock", isUnexpected)
	}
	switch decision.Outcome {
	case roll.Blocked:
		add("Blocked", "Wait", warning)
	case roll.Halted:
		add("Halted", "Halt", warning)
	case roll.Converged:
		add("Converged", "Converge", normal)
		if v.hasGatheredQuorum() {
			what, remedy := diagnosis.SharedNode(v.Observation.Snapshot)
			texts = append(texts, kubeEventText{diagnosis.QuorumOnOneNode, "Converge", what + ". What to do: " + remedy, warning})
		}
	}
	return texts
}

// hasGatheredQuorum is true only for the write that ends the rollout. The history keeps its entry for later ones.
func (v *Reconciliation) hasGatheredQuorum() bool {
	last := v.Decision.Write.Record.Last()
	return v.Observation.Record.Spread && last != nil && last.QuorumOn != ""
}

// newlySkipped says why a rehearsal was skipped, once for each rollout.
func newlySkipped(before, after roll.Record) string {
	if before.Target == after.Target && before.Jobs.Skipped != "" {
		return ""
	}
	return after.Jobs.Skipped
}

// newRemarks has the warnings and notes about a template, once for each rollout.
func newRemarks(before, after roll.Record) (text kubeEventText, isNew bool) {
	isSameRollout := before.UID == after.UID && before.Target == after.Target && before.FirstSeq == after.FirstSeq
	remarks := after.Remarks
	text = kubeEventText{reason: "TemplateNote", action: "Observe", note: strings.Join(slices.Concat(remarks.Warnings, remarks.Notes), "; ")}
	if len(remarks.Warnings) > 0 {
		text.reason, text.warning = "TemplateWarning", true
	}
	return text, after.Remarked && !(isSameRollout && before.Remarked)
}

// newlyDropped does the same for a rehearsal without its trial.
func newlyDropped(before, after roll.Record) string {
	if before.Target == after.Target && before.Jobs.Dropped != "" {
		return ""
	}
	return after.Jobs.Dropped
}

// nameOfWrite is part of the name of an Event, so that the same change is not reported twice. The sequence number alone
// would hide new Events behind old ones, because it begins again when a tool drops the record.
func (v *Reconciliation) nameOfWrite() string {
	if !v.hasWritten() {
		return fmt.Sprint(v.seq())
	}
	return fmt.Sprintf("%d-%x", v.seq(), crc32.ChecksumIEEE([]byte(v.Observation.Object.ResourceVersion)))
}

// kubeEvent makes the Kubernetes Event.
func (v *Reconciliation) kubeEvent(text kubeEventText, at time.Time, instance string) *eventsv1.Event {
	set, uid := v.Observation.Target, types.UID(v.Observation.Set.UID)
	eventType := corev1.EventTypeNormal
	if text.warning {
		eventType = corev1.EventTypeWarning
	}
	e := &eventsv1.Event{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: set.Namespace,
			Name:      fmt.Sprintf("%s.%.8s.%s.%s", set.Name, uid, v.nameOfWrite(), strings.ToLower(text.reason)),
		},
		EventTime:           metav1.NewMicroTime(at),
		ReportingController: ReportingController,
		ReportingInstance:   instance,
		Action:              text.action,
		Reason:              text.reason,
		Type:                eventType,
		Note:                safetext.OneLine(v.noteWithReason(text), maxNoteLength),
		Regarding: corev1.ObjectReference{
			APIVersion: "apps/v1", Kind: "StatefulSet", Namespace: set.Namespace, Name: set.Name, UID: uid,
		},
	}
	if pod := v.podName(); pod != "" {
		e.Related = &corev1.ObjectReference{
			APIVersion: "v1", Kind: "Pod", Namespace: set.Namespace, Name: pod, UID: types.UID(v.Observation.Pod(v.Decision.Pod).UID),
		}
	}
	return e
}

// noteWithReason puts the reason of the decision before its message, unless the Event already shows this reason
// in its own field. The note about an earlier leader move stays as it is.
func (v *Reconciliation) noteWithReason(text kubeEventText) string {
	reason := string(v.Decision.Reason)
	isAboutDecision := text.note == v.Decision.Message
	if isAboutDecision && reason != text.reason {
		return reason + ": " + text.note
	}
	return text.note
}

// recordEvents writes the Kubernetes Events of a reconciliation. Errors are only logged, because
// nothing depends on these Events. answered says that the response tells the sender what came of a resume.
func (h *Handler) recordEvents(ctx context.Context, result *Reconciliation, intent roll.Intent, answered bool) {
	at := h.Clock()
	var list []*eventsv1.Event
	for _, text := range result.kubeEvents() {
		list = append(list, result.kubeEvent(text, at, h.Instance))
	}
	if e := result.ignoredResumeEvent(intent, at, h.Instance); e != nil && !answered {
		list = append(list, e)
	}
	if o := result.Observation; o != nil && o.Object != nil && ownership.LostLabel(o.Object) {
		note := "the label " + events.LabelManaged + " is gone, so etcdroll no longer guards this StatefulSet. Put it into the manifest, " +
			"and run: kubectl etcdroll adopt " + o.Target.Name + " -n " + o.Target.Namespace
		e := result.kubeEvent(kubeEventText{reason: "LabelLost", action: "Observe", note: note, warning: true}, at, h.Instance)
		e.Name += fmt.Sprintf(".%d", at.Truncate(time.Minute).Unix()) // several events may be under way
		list = append(list, e)
	}
	ctx, cancel := context.WithTimeout(ctx, kubeEventsTimeout)
	defer cancel()
	for _, e := range list {
		err := h.Actor.API.RecordEvent(ctx, e)
		if err != nil && !apierrors.IsAlreadyExists(err) {
			h.Log.Warn("an Event was not written", "set", result.Observation.Target.String(), "event", e.Reason, "error", safetext.OneLine(err.Error(), 300))
		}
	}
}
