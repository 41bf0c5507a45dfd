package report

import (
	"fmt"
	"time"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/deletion"
	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/findings"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// These phases are never in the annotations. The plugin shows them, or Pending, if the annotations say
// nothing about the present template.
const (
	phaseUnmanaged rollout.Phase = "Unmanaged"
	phaseNew       rollout.Phase = "New" // managed, and roll-fn has not written a phase yet
	phaseDeleting  rollout.Phase = "Deleting"
)

// Status is what the commands show of a StatefulSet. Unknown values are left out.
type Status struct {
	Namespace string        `json:"namespace"`
	Name      string        `json:"name"`
	Phase     rollout.Phase `json:"phase"`
	Paused    bool          `json:"paused,omitempty"`
	// Unauthenticated means that everyone who can reach roll-fn may send it events.
	Unauthenticated bool           `json:"unauthenticated,omitempty"`
	Converged       bool           `json:"converged"`
	Reason          rollout.Reason `json:"reason,omitempty"`
	Message         string         `json:"message,omitempty"`
	Remedy          string         `json:"remedy,omitempty"`
	HaltID          string         `json:"haltID,omitempty"`
	Refused         bool           `json:"refused,omitempty"`     // waiting cannot end the block
	CauseGone       bool           `json:"causeGone,omitempty"`   // of the halt, so only the resume is missing
	AutoResumes     bool           `json:"autoResumes,omitempty"` // the halt ends by itself when all gates pass
	WaitsFor        string         `json:"waitsFor,omitempty"`    // NAMESPACE/NAME of the StatefulSet that comes first
	WaitsUntil      time.Time      `json:"waitsUntil,omitzero"`   // the opening of a window, or the end of the last member's hold

	Accepted *Accepted `json:"accepted,omitempty"`
	Doubt    string    `json:"-"` // why Accepted is nil, although the function has let the template pass

	Health Health `json:"health"`
	Cause  string `json:"cause,omitempty"`  // the first thing to look at, if Message does not say it best
	Advice string `json:"advice,omitempty"` // for Cause
	// LastResort is a command with a risk, for when Advice does not help.
	LastResort string   `json:"lastResort,omitempty"`
	Changes    []string `json:"changes,omitempty"` // of the template
	Faults     []fault  `json:"faults,omitempty"`  // of the data, the pods and the membership

	Witnesses []diagnosis.Witnesses `json:"witnesses,omitempty"`

	Healthy bool     `json:"healthy,omitempty"` // all pods are Ready, all members have answered with a leader, and etcd has no alarm
	Down    []string `json:"down,omitempty"`    // each member that is down now, and why

	Restarts []restart `json:"restarts,omitempty"` // of containers, within the last hour

	DrainRefused *stored.Refusal `json:"drainRefused,omitempty"` // within the last five minutes

	Replicas  int    `json:"replicas"`
	Updated   int    `json:"updated"`
	Ready     int    `json:"ready"`
	Partition int    `json:"partition"`
	Lock      string `json:"lock"` // locked, open (Kubernetes may replace pods) or none (OnDelete)

	CurrentRevision string `json:"currentRevision,omitempty"`
	UpdateRevision  string `json:"updateRevision,omitempty"`
	Release         string `json:"release,omitempty"` // what the user calls the latest change, such as "v42"

	// DeletedPodGets names a template in words, while one is held back.
	DeletedPodGets string `json:"deletedPodGets,omitempty"`

	Sequence    int64      `json:"sequence"` // how often etcdroll has changed the StatefulSet
	Moves       int        `json:"leaderMoves"`
	MovesToCome *int       `json:"leaderMovesToCome,omitempty"`
	Unplanned   int        `json:"unplannedElections"` // leader elections that etcdroll has not caused
	Started     *time.Time `json:"started,omitempty"`
	Seconds     float64    `json:"secondsRolling,omitempty"`

	Step     *stepStatus        `json:"step,omitempty"`
	Job      *jobStatus         `json:"job,omitempty"`
	Members  []memberStatus     `json:"members,omitempty"`
	Gates    []failedGate       `json:"blockedBy,omitempty"`
	Findings []findings.Finding `json:"findings,omitempty"`
	Warnings []string           `json:"warnings,omitempty"` // about the template; they refuse nothing
	Notes    []string           `json:"notes,omitempty"`

	NotChecked []string `json:"notChecked,omitempty"` // by the rehearsals of this rollout

	SharedNode *check.Finding `json:"sharedNode,omitempty"` // one node holds the quorum

	// These are the parts of Cause, Remedy and Notes, from which the text is made.
	cause     cause
	remedy    advice.Advice
	revert    advice.Advice
	noteParts map[string]advice.Advice

	// open are the Findings that stop the rollout now. If findingsLead, they say it better than the function's message.
	open         []findings.Finding
	findingsLead bool

	// updatedNotReady is a part of Updated. It is 0 unless the pods were read.
	updatedNotReady int

	// restarting is the pod that may be down without a fault.
	restarting string
	// podWarning is the reason of a Warning that repeats for the pod of a planned restart. The witnesses quote it.
	podWarning string
	// operator is "" for a managed StatefulSet, whose user has chosen etcdroll.
	operator string
	runsEtcd bool

	set            *appsv1.StatefulSet
	observed       roll.Observed
	deadServices   []string
	now            time.Time
	templateNotes  []string              // a part of Notes
	mistakes       []check.Finding       // only in the list
	claims         *check.Finding        // that are being deleted
	offer          Offer                 // of the function
	objects        bool                  // the function has reported a block of the present template, maybe under a pause
	checked        string                // what has passed while the rollout waits
	showsMessage   bool                  // Message is that of the function
	deletionFacts  func() deletion.Facts // nil unless the pods were read
	awaitsEtcdroll bool                  // it has written nothing about the present template
	notRunning     bool                  // as the check of the installation has shown
	Flags          plugin.ClusterFlags   `json:"-"`
}

// failedGate is a gate that prevents the next step.
type failedGate struct {
	Name      string `json:"gate"`
	Measured  string `json:"measured,omitempty"`
	Threshold string `json:"threshold,omitempty"`

	CanBeOverridden bool `json:"canBeOverridden"` // by a person
}

const unauthenticated = "events are not authenticated, so everyone who can reach the function can start rollouts (--authentication=none)"

// New returns what the commands show of this StatefulSet. It leaves out the pods and
// members if the observation does not contain them.
func New(flags plugin.ClusterFlags, set *appsv1.StatefulSet, observed roll.Observed, notes ...string) Status {
	s := Status{
		Namespace: observed.Set.Namespace, Name: observed.Set.Name,
		Phase: phaseOf(observed), Paused: observed.Paused, Converged: IsConverged(observed),
		Replicas: observed.Set.Replicas, Partition: observed.Set.Partition, Lock: "locked",
		CurrentRevision: observed.Set.CurrentRevision, UpdateRevision: observed.Set.UpdateRevision, Release: observed.Release,
		Sequence: observed.Record.Seq, Notes: notes, noteParts: map[string]advice.Advice{},
		Updated: int(set.Status.UpdatedReplicas), Ready: int(set.Status.ReadyReplicas),
		set: set, observed: observed, now: observed.Now, Flags: flags, DrainRefused: plugin.RefusedDrain(set, observed.Now),
	}
	switch {
	case observed.Set.Strategy != snapshot.RollingUpdate:
		s.Lock = "none"
	case observed.Set.Unlocked():
		s.Lock = "open"
	}
	if observed.Status.Unauthenticated {
		s.Unauthenticated = true
		s.Notes = append(s.Notes, unauthenticated)
	}
	if observed.Record.Target == observed.Set.UpdateRevision { // otherwise the record is about an earlier rollout
		s.Moves, s.Unplanned = movesDone(observed), observed.Record.UnplannedElections
	}
	if s.runsEtcd = observed.Set.Managed || runsEtcd(set); !observed.Set.Managed {
		s.operator = plugin.OperatorOf(set)
	}
	s.DeletedPodGets = whatADeletedPodGets(observed, s.Phase)
	s.addVerdict(observed)
	s.addReason(observed)
	s.addOffer(observed)
	s.addRemarks(observed)
	if IsRolling(observed) {
		s.Started, s.Seconds = new(observed.Record.Started), max(0, observed.Now.Sub(observed.Record.Started).Seconds())
		s.Step = newStepStatus(observed)
		s.addJobs(observed)
	}
	if len(observed.Pods) > 0 {
		s.countPods(observed)
		for i := range observed.Set.PodCount() {
			s.Members = append(s.Members, newMemberStatus(observed, i))
		}
	}
	s.Health = healthOf(observed, s.Ready)
	if left := int(set.Status.Replicas); s.Replicas == 0 && left > 0 { // no pod above the replicas is observed
		s.Health = Health{healthUnknown, "the StatefulSet is scaled to 0, but still has " + safetext.Counted(left, "pod")}
	}
	s.addHealth(observed)
	if observed.Set.Managed {
		s.addPrediction(observed)
		s.addAccepted(observed)
	}
	return s
}

// Observed is the observation that the status shows.
func (s Status) Observed() roll.Observed { return s.observed }

// Command returns a command of the plugin for this StatefulSet.
func (s Status) Command(verb string) string {
	return s.Flags.PluginCommand(verb, s.Namespace, s.Name)
}

// IsRolling reports whether a rollout of this StatefulSet has begun and has not ended.
func IsRolling(observed roll.Observed) bool {
	r := observed.Record
	hasBegun := r.Seq > 0 && !r.Started.IsZero()
	return observed.Set.Managed && hasBegun && observed.RecordUnfinished()
}

// HasRollout is IsRolling without a drain, which opens the record too, although the last rollout stays finished.
func HasRollout(observed roll.Observed) bool {
	hasPodsToReplace := len(observed.Record.Pods)+len(observed.Outdated()) > 0
	return IsRolling(observed) && (!isUnchanged(observed) || hasPodsToReplace)
}

// isUnchanged says that the template is still that of the last finished rollout.
func isUnchanged(observed roll.Observed) bool {
	return observed.Set.StatusCurrent() && observed.Status.ConvergedRevision == observed.Set.UpdateRevision
}

// JobNeedsPerson says that etcdroll lacks a permission for a Job, or that a hook has failed again beside a stranded pod.
// Like a halt, both last until a person acts.
func (s Status) JobNeedsPerson() bool {
	jobs, isResumed := s.observed.Record.Jobs, s.observed.ResumeToken != ""
	switch {
	case s.Phase != rollout.PhaseBlocked, !s.recordIsCurrent():
		return false
	case s.Reason == rollout.ReasonJobRefused:
		return jobs.Denied
	}
	return s.Reason == rollout.ReasonHookFailed && !isResumed && jobs.Current != nil && !jobs.Current.Over
}

func IsConverged(observed roll.Observed) bool { return observed.Converged() && !observed.Set.Deleting }

// IsHalted returns false until the controller has seen the latest template, because a
// new template ends a halt.
func IsHalted(observed roll.Observed) bool { return observed.Halted() && observed.Set.StatusCurrent() }

// IsHeld reports whether the rollout waits for that of another StatefulSet.
func IsHeld(observed roll.Observed) bool {
	return observed.Held() && observed.Status.Phase == rollout.PhasePending
}

// phaseOf returns the phase in the annotation, unless it is out of date.
func phaseOf(observed roll.Observed) rollout.Phase {
	phase := observed.Status.Phase
	switch {
	case observed.Set.Deleting:
		return phaseDeleting
	case !observed.Set.Managed:
		return phaseUnmanaged
	case IsHalted(observed):
		return rollout.PhaseHalted
	case phase == "":
		return phaseNew
	case phase == rollout.PhaseConverged && !IsConverged(observed),
		phase == rollout.PhaseHalted: // but a new template has ended the halt
		return rollout.PhasePending
	case observed.Paused && phase != rollout.PhaseConverged:
		return rollout.PhasePaused
	case phase == rollout.PhaseBlocked && refusesAnotherTemplate(observed):
		return rollout.PhasePending
	default:
		return phase
	}
}

// refusesAnotherTemplate says that the message in the annotations would accuse the fix or the revert that has just arrived.
func refusesAnotherTemplate(observed roll.Observed) bool {
	isAnother := observed.Record.Target != observed.Set.UpdateRevision
	return observed.AtStake().Refusal != "" && (isAnother || !observed.Set.StatusCurrent())
}

// addReason adds why the StatefulSet is in its phase, and what to do about it. If etcdroll has not acted on a
// new template yet, the reason in the annotations is about the old one, so it is not shown.
func (s *Status) addReason(observed roll.Observed) {
	if s.Phase == rollout.PhaseHalted {
		observed.Probed = anyAnswers(observed) // otherwise rely on what the function has found
		s.HaltID, s.CauseGone = observed.Status.HaltID, observed.CauseGone()
		s.AutoResumes = s.CauseGone && observed.Record.Recovery.AutoResume
	}
	switch s.Phase {
	case phaseUnmanaged, phaseDeleting: // etcdroll does nothing, so there is no reason
	case rollout.PhasePending:
		if IsHeld(observed) {
			s.Reason, s.showsMessage, s.WaitsFor = observed.Status.Reason, true, observed.Record.Hold.WaitsFor
			s.setRemedy(observed.Advice(s.Reason))
		} else if observed.Status.WaitsForSchedule() && observed.Record.Target == observed.Set.UpdateRevision {
			s.Reason, s.showsMessage, s.WaitsUntil = observed.Status.Reason, true, observed.Record.WaitsUntil
		} else if e := observed.Record.Eviction; e != nil {
			s.Message = observed.Set.PodName(e.Index) + " is being evicted, for example because its node is drained"
		} else {
			s.Message, s.awaitsEtcdroll = "the StatefulSet has changed, and etcdroll has not reacted yet", true
		}
	case phaseNew:
		s.Message, s.awaitsEtcdroll = "etcdroll waits until all members are healthy and the cool-down is over", true
	default:
		s.Reason, s.showsMessage = observed.Status.Reason, true
		if s.Phase == rollout.PhasePaused && refusesAnotherTemplate(observed) {
			s.Message, s.showsMessage = "the StatefulSet has changed, and etcdroll has not judged it yet", false
		}
		if observed.Blocked() || s.HaltID != "" && !s.AutoResumes || s.Reason == rollout.ReasonNotApproved {
			s.setRemedy(observed.Advice(s.Reason))
		}
	}
	if s.awaitsEtcdroll {
		s.setRemedy(advice.Say("Wait.").Run("If this takes minutes", s.Flags.DoctorCommand(s.Namespace)))
	}
	if observed.SkipsWindows() && !s.Converged {
		s.Notes = append(s.Notes, "a person has let this revision pass its windows, with the annotation "+keys.AnnotationWindowWaived)
	}
	if count := evictionsInTheWay(observed); count > 0 {
		s.Notes = append(s.Notes, fmt.Sprintf("%d evictions have come since the rollout last restarted a pod, and each one goes first. "+
			"If no node is drained, slow down the tool that evicts", count))
	}
	if observed.Paused && s.Reason != rollout.ReasonPaused {
		s.addNote(advice.Say("the StatefulSet is paused, so the rollout restarts no further member.").Run("To continue", s.Command("resume")))
	}
}

// countPods counts the pods itself, because the counters in the status of the StatefulSet
// are updated late and include pods that are terminating.
func (s *Status) countPods(observed roll.Observed) {
	s.Updated, s.Ready = 0, 0
	for i := range observed.Set.Replicas {
		p := observed.Pod(i)
		if p.Usable() {
			s.Ready++
		}
		if !p.Missing() && !observed.OutdatedAt(i) {
			s.Updated++
			if !p.Usable() {
				s.updatedNotReady++
			}
		}
	}
}

// addPrediction adds how many leader moves are still to come and, if the rollout stands still, the gates that
// do not pass. If the members were not asked, it only adds the names of the gates that roll-fn has found.
func (s *Status) addPrediction(observed roll.Observed) {
	if !observed.Probed {
		if s.Phase == rollout.PhaseBlocked || s.objects {
			s.Gates = lookup.Map(observed.Record.BlockedBy, func(name string) failedGate { return failedGate{Name: name} })
		}
		return
	}
	prediction := Predict(observed)
	movesKnown := prediction.Moves >= 0
	if movesKnown && len(prediction.Order) > 0 {
		s.MovesToCome = &prediction.Moves
	}
	if s.Phase == rollout.PhaseBlocked || s.Phase == rollout.PhaseHalted || s.objects {
		for _, f := range prediction.Verdict.Objections() { // programs also get the gates that follow from another
			if f.BecauseUnreachable {
				continue
			}
			s.Gates = append(s.Gates, failedGate{Name: string(f.Gate), Measured: f.Measured, Threshold: f.Threshold, CanBeOverridden: f.Kind == guard.Soft})
		}
		s.addFindings(observed, prediction)
	}
}

// Of returns what the StatefulSet itself shows, without its pods and members.
func Of(c *plugin.Cluster, set *appsv1.StatefulSet) Status {
	s := New(c.Flags, set, observe.Read(set, nil, c.Clock()))
	s.Diagnose(Evidence{})
	return s
}
