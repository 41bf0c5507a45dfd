package fn

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/stored/ownership"
	"github.com/etcdroll/etcdroll/pkg/fn/lastcheck"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// kubeEventsTimeout limits the writing of all Kubernetes Events of one step.
const kubeEventsTimeout = time.Second

// maxNoteLength is a little less than the API server accepts (1 KiB).
const maxNoteLength = 1000

// kubeEventText has the texts of one Kubernetes Event.
type kubeEventText struct {
	reason, action, note string
	warning              bool
}

const normal, warning = false, true

// kubeEvents describes what was written, for people who use kubectl describe.
func (v *Reconciliation) kubeEvents() []kubeEventText {
	if !v.hasWritten() {
		return nil
	}
	decision := v.Decision
	texts := v.progressEvents()
	add := func(reason, action string, isWarning bool) {
		texts = append(texts, kubeEventText{reason, action, decision.Message, isWarning})
	}
	if decision.Reason == rollout.ReasonLeaderMoveFailed && decision.Effect.Kind == roll.MoveLeader {
		add("LeaderMovedBack", "MoveLeader", warning)
	}
	if restarts := decision.Write.Record.UnguardedSince(v.Observation.Record); len(restarts) > 0 {
		pods := lookup.Map(restarts, func(r rollout.UnguardedRestart) string { return v.Observation.Set.PodName(r.Index) })
		note := "Kubernetes has replaced " + strings.Join(pods, ", ") + " without the gates of etcdroll; the chart value lockPolicy prevents this"
		texts = append(texts, kubeEventText{"UnguardedRestart", "Observe", note, warning})
	}
	for _, p := range decision.Write.Record.ProblemsSince(v.Observation.Record) {
		note := v.Observation.Set.PodName(p.Index) + " is not Ready, because " + p.Cause()
		texts = append(texts, kubeEventText{"PodProblem", "Observe", safetext.WithDetail(note, v.Observation.Pod(p.Index).Detail), warning})
	}
	if note := newlySkipped(v.Observation.Record, decision.Write.Record); note != "" {
		texts = append(texts, kubeEventText{"RehearsalSkipped", "CreateJob", note, warning})
	}
	if text, isNew := newRemarks(v.Observation.Record, decision.Write.Record); isNew {
		texts = append(texts, text)
	}
	if status := decision.Write.Status; v.endedHalt() && status.Reason == rollout.ReasonResumed {
		texts = append(texts, kubeEventText{"Resumed", "Resume", status.Message, normal})
	}
	if v.Observation.ResumesDoubt() {
		texts = append(texts, kubeEventText{"Resumed", "Resume", "etcdroll forgets what it has seen against a drain", normal})
	}
	if decision.Reason == rollout.ReasonRecordLost && decision.Outcome == roll.Stepped {
		add(string(rollout.ReasonRecordLost), "Observe", warning)
	}
	texts = append(texts, v.waitEvents()...)
	if loop := decision.NewLoop; loop != nil {
		texts = append(texts, kubeEventText{string(rollout.ReasonWriteUndone), "Observe", loop.String(), warning})
	}
	deletesBrokenPod := decision.Step == rollout.StepRecover || decision.Step == rollout.StepDelete && decision.Reason == rollout.ReasonRecovered
	switch {
	case decision.InLoop:
	case deletesBrokenPod:
		add("Recovered", "Delete", warning)
	case decision.Reason == rollout.ReasonReplacing && decision.Outcome == roll.Stepped:
		texts = append(texts, kubeEventText{"Replacing", "Replace", decision.Write.Status.Message, normal})
	case decision.Step == rollout.StepReplace:
		add("Replacing", "Replace", normal)
	case decision.Step == rollout.StepSetCurrentRevision:
		add("CurrentRevisionSet", "SetCurrentRevision", normal)
	case decision.Step == rollout.StepCreateJob:
		add(string(decision.Reason), "CreateJob", normal)
	case decision.Step == rollout.StepEvict:
		add("Evicting", "Evict", lastcheck.EvictsBlindly(decision))
	case decision.Step == rollout.StepLock:
		add("Relocked", "Lock", !v.isRoutineLock())
	}
	switch decision.Outcome {
	case roll.Blocked:
		if !v.onlyNotesADrain() {
			add("Blocked", "Wait", warning)
		}
	case roll.Halted:
		add("Halted", "Halt", warning)
	case roll.Converged:
		texts = append(texts, kubeEventText{"Converged", "Converge", v.result(), normal})
		if v.hasGatheredQuorum() {
			what, remedy := diagnosis.SharedNode(v.Observation.Snapshot)
			texts = append(texts, kubeEventText{diagnosis.QuorumOnOneNode, "Converge", what + ". What to do: " + remedy, warning})
		}
	}
	return texts
}

// onlyNotesADrain is true for the write with which a refused eviction notes its request, or what the function has seen.
func (v *Reconciliation) onlyNotesADrain() bool {
	o, w := v.Observation, v.Decision.Write
	return o.Intent.Kind == roll.Evict && w.Status == o.Status && w.Record.Mismatch == o.Record.Mismatch
}

// isRoutineLock is true after each replaced pod, for a new StatefulSet, and after scaling.
func (v *Reconciliation) isRoutineLock() bool {
	d, o := v.Decision, v.Observation
	followsScaling := o.Set.Replicas == 0 || d.Reason == rollout.ReasonFoundUnlocked && d.Write.Record.OutgrewLock(o.Set)
	return d.Reason == rollout.ReasonRelocked || !o.HasFormed() || followsScaling
}

// hasGatheredQuorum is true only for the write that ends the rollout. The history keeps its entry for later ones.
func (v *Reconciliation) hasGatheredQuorum() bool {
	last := v.Decision.Write.Record.Last()
	return v.Observation.Record.Spread && last != nil && last.QuorumOn != ""
}

// newlySkipped says why a rehearsal or its trial was skipped, each once for each rollout.
func newlySkipped(before, after rollout.Record) string {
	isNew := func(was, is string) bool { return is != "" && (was == "" || before.Target != after.Target) }
	switch {
	case isNew(before.Jobs.Skipped, after.Jobs.Skipped):
		return "the rollout goes on without a rehearsal, so a bad template can stop a member: " + after.Jobs.Skipped
	case isNew(before.Jobs.Dropped, after.Jobs.Dropped):
		return "the rehearsal does not start etcd, so a bad setting can stop a member: " + after.Jobs.Dropped
	}
	return ""
}

// newRemarks has the warnings and notes about a template, once for each rollout.
func newRemarks(before, after rollout.Record) (text kubeEventText, isNew bool) {
	isSameRollout := before.UID == after.UID && before.Target == after.Target && before.FirstSeq == after.FirstSeq
	remarks := after.Remarks
	text = kubeEventText{reason: "TemplateNote", action: "Observe", note: strings.Join(slices.Concat(remarks.Warnings, remarks.Notes), "; ")}
	if len(remarks.Warnings) > 0 {
		text.reason, text.warning = "TemplateWarning", true
	}
	return text, after.Remarked && !(isSameRollout && before.Remarked)
}

// eventName begins like the names of Kubernetes' own Events, so that all of them sort by time. kubectl describe sorts by
// lastTimestamp, which the API events.k8s.io cannot set, and otherwise has only the order of the names.
func (v *Reconciliation) eventName(reason string, at time.Time) string {
	return fmt.Sprintf("%s.%016x.%d.%s", v.Observation.Target.Name, at.UnixNano(), v.seq(), strings.ToLower(reason))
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
			Name:      v.eventName(text.reason, at),
		},
		EventTime:           metav1.NewMicroTime(at),
		ReportingController: keys.ReportingController,
		ReportingInstance:   instance,
		Action:              text.action,
		Reason:              text.reason,
		Type:                eventType,
		Note:                safetext.EachCause(v.noteWithReason(text), maxNoteLength),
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

// noteWithReason puts the reason of the decision before its message if the Event stands for many reasons.
func (v *Reconciliation) noteWithReason(text kubeEventText) string {
	reason := string(v.Decision.Reason)
	if slices.Contains([]string{"Blocked", "Halted", "Relocked"}, text.reason) && reason != text.reason {
		return reason + ": " + text.note
	}
	return text.note
}

// recordEvents writes the Kubernetes Events of a reconciliation. Errors are only logged, because
// nothing depends on these Events. answered says that the response tells the sender what came of a resume.
func (h *Handler) recordEvents(ctx context.Context, result *Reconciliation, intent roll.Intent, answered bool) {
	at := cmp.Or(result.at, h.Clock())
	var list []*eventsv1.Event
	for _, text := range result.kubeEvents() {
		list = append(list, result.kubeEvent(text, at, h.Instance))
		// kubectl events sorts by this time, and does not keep the order of equal ones.
		at = at.Add(time.Microsecond)
	}
	if e := result.ignoredResumeEvent(intent, at, h.Instance); e != nil && !answered {
		list = append(list, e)
	}
	if o := result.Observation; o != nil && o.Object != nil && ownership.LostLabel(o.Object) {
		note := "the label " + keys.LabelManaged + " is gone, so etcdroll no longer guards this StatefulSet. Put it into the manifest, " +
			"and run: kubectl etcdroll adopt " + o.Target.Name + " -n " + o.Target.Namespace
		e := result.kubeEvent(kubeEventText{reason: "LabelLost", action: "Observe", note: note, warning: true}, at, h.Instance)
		e.Name = result.eventName(e.Reason, at.Truncate(time.Minute)) // several events may be under way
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
