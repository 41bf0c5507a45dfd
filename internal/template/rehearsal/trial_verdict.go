package rehearsal

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// judgeTrial reads the checks, once the rest of the pod has passed. A failure has the name of its check.
func (r *reading) judgeTrial() Result {
	worst := Result{State: Passed}
	for _, c := range r.trial.Checks {
		if r.trial.IsControl && c.Name != r.Earlier.Check {
			continue
		}
		switch result := r.judgeCheck(c); result.State {
		case Passed:
			worst.Words = cmp.Or(worst.Words, result.Words)
		case Failed:
			result.check = &c
			return result
		default:
			return result // the probes come last, and need the start
		}
	}
	return worst
}

func (r *reading) judgeCheck(c check) Result {
	switch c.Kind {
	case checkShell:
		return r.judgeShell(c)
	case checkStart:
		return r.judgeStart(c)
	default:
		return r.judgeProbe(c)
	}
}

func (r *reading) judgeShell(c check) Result {
	switch end := r.endOf(c.Container); {
	case end.State != Failed:
		return end
	case noSuchProgram.MatchString(end.Words):
		return flaw(Failed, "the image "+c.Detail+" lacks the shell "+c.Name).finalIf(true)
	default:
		return Result{State: Passed, Words: "the shell " + c.Name + " (" + end.Words + ")"}
	}
}

func (r *reading) patience() time.Duration { return time.Duration(r.trial.Patience) * time.Second }

func hasStarted(ended *corev1.ContainerStateTerminated) bool {
	return ended.StartedAt.Unix() > 0 && ended.Reason != "StartError"
}

func (r *reading) hasTimedOut(ended *corev1.ContainerStateTerminated) bool {
	const rounding = 2 * time.Second
	return len(r.trial.Checks) > 0 && hasStarted(ended) && ended.FinishedAt.Sub(ended.StartedAt.Time) >= r.patience()-rounding
}

func (r *reading) judgeStart(c check) Result {
	status := podspec.StatusOf(r.pod, c.Container)
	ended := ptr.Deref(status.State.Terminated, corev1.ContainerStateTerminated{})
	hasRun, timedOut := hasStarted(&ended), r.hasTimedOut(&ended)
	outOfMemory := ended.Reason == "OOMKilled"
	switch end := r.endOf(c.Container); {
	case status.State.Running != nil && ptr.Deref(status.Started, false):
		return Result{State: Passed}
	case outOfMemory:
		return flaw(Failed, "etcd runs out of memory even without data (OOMKilled)")
	case timedOut:
		why := cmp.Or(r.etcdError(ended.Message), "its log has no error")
		return flaw(Failed, fmt.Sprintf("etcd does not serve within %s: %s", r.patience(), why))
	case end.State == Running:
		return Result{State: Running, Words: "etcd starts on scratch data"}
	case end.State == Passed: // it has been asked to stop
		return Result{State: Undecided, Words: "etcd has ended without an error"}
	case end.State != Failed:
		return end
	case !hasRun && r.template().Annotations[annotationMustStart] == "":
		return Result{State: Skipped, Words: "etcd does not run without its script or privileges (" + end.Words + ")"}
	default:
		return flaw(Failed, doesNotStart+end.Words).finalIf(hasRun && c.HasControl && r.Origins.blamesTemplate(end.Words, true))
	}
}

// hopeless matches the answers that a probe would get from this etcd for ever.
var hopeless = regexp.MustCompile(`statuscode: 404|HTTP response to HTTPS client`)

func (r *reading) judgeProbe(c check) Result {
	start := *r.trial.named(string(checkStart))
	if result := r.judgeStart(start); result.State != Passed {
		return result
	}
	const lastProbe = 5 * time.Second
	late := r.Now.Sub(podspec.StatusOf(r.pod, start.Container).State.Running.StartedAt.Time) >= r.patience()+lastProbe
	probe, answer := "the "+c.Name+" ("+c.Detail+")", r.probeError(c.Container)
	switch status := podspec.StatusOf(r.pod, c.Container); {
	case status.Ready:
		return Result{State: Passed}
	case status.State.Terminated != nil:
		return Result{State: Undecided, Words: "the container for " + probe + " has ended"}
	case status.State.Running == nil:
		return r.endOf(c.Container)
	case hopeless.MatchString(answer):
		return flaw(Failed, "etcd serves, but "+probe+" fails: "+answer).finalIf(!r.Editable)
	case late:
		return flaw(Failed, "etcd serves, but "+probe+" fails: "+cmp.Or(answer, "the kubelet gives no reason"))
	}
	return Result{State: Running, Words: "etcd serves, and " + probe + " has not passed yet"}
}

func (r *reading) probeError(container string) string {
	ofProbe := slices.DeleteFunc(slices.Clone(r.Events), func(e corev1.Event) bool {
		return e.InvolvedObject.FieldPath != "spec.containers{"+container+"}" || !strings.HasPrefix(e.Message, "Readiness")
	})
	message, _ := latest(ofProbe, r.pod.UID, "Unhealthy")
	_, answer, _ := strings.Cut(message, ": ") // after "Readiness probe failed", whichever probe it stands for
	return r.withTemplatesPorts(answer)
}

// conclude says what the result of this Job means for the rehearsal, and what the next Job must know.
func (r *reading) conclude(result Result) Result {
	result.Trial = r.Earlier
	switch {
	case r.trial.IsControl:
		result = r.concludeControl(result)
	case len(r.trial.Checks) > 0:
		result = r.concludeTrial(result)
	case result.State == Passed && r.Earlier.Failure != "":
		result = refusal(r.Earlier, " (this trial cannot be repeated at present)")
	}
	switch next := &result.Trial; {
	case result.place != "":
		next.Place, next.PodUID = result.place, r.template().Annotations[annotationPlacedFor]
	case result.State == Failed && next.Stage == stageLeftOut: // what has kept the trial out may be repaired too
		next.Stage, next.Place, next.PodUID = stageDue, "", ""
	case result.State != Undecided:
		next.Place, next.PodUID = "", ""
	}
	if result.State == Failed || result.State == Skipped { // the namespace may have more room by the next attempt
		result.Trial.Bounds, result.Trial.Roomy = "", false
	}
	result.Trial.Admitted = result.Trial.Admitted && result.State == Undecided
	return result
}

func (r *reading) concludeTrial(result Result) Result {
	switch next := &result.Trial; {
	case result.State == Passed:
		*next = rollout.Trial{Stage: stagePassed, Bounds: next.Bounds}
		if r.trial.named(string(checkStart)) != nil {
			next.Stage = StageServed
		}
	case result.State == Skipped: // a pod that only runs etcd --version asks for less
		return withoutTrial(*next, result.Words)
	case result.check != nil:
		next.Stage, next.Check, next.Failure, next.Final = stageDue, result.check.Name, result.Words, result.Final
		if result.check.HasControl {
			result.State, result.Final, next.Stage = Undecided, false, stageControl
		}
	}
	return result
}

// concludeControl excuses the new template only on evidence: the same check fails for the one that runs.
func (r *reading) concludeControl(result Result) Result {
	// The old template must not be judged on a node of the new one, and an early trial has only the member's node.
	hasNoPlace := result.place == placeMoves || result.place != "" && r.isEarly()
	switch earlier := r.Earlier; {
	case result.State == Running:
		result.Words = earlier.Failure + "; the old template is now tried in the same way"
		return result
	case result.State == Undecided && !hasNoPlace:
		return result
	case result.State == Passed:
		return refusal(earlier, "")
	case result.check != nil:
		earlier.Check, earlier.Failure, earlier.Final = "", "", false
		return withoutTrial(earlier, "the old template fails this trial too ("+result.Words+")"+r.doubtAboutTag(result.check))
	default:
		earlier.Final = false
		return refusal(earlier, " (the old template could not be tried: "+result.Words+")")
	}
}

// refusal makes a verdict of the failure. It stays in the Trial until another trial has passed.
func refusal(t rollout.Trial, remark string) Result {
	t.Stage = stageDue
	return Result{State: Failed, Words: t.Failure + remark, Final: t.Final, Flaw: true, Trial: t}
}

func withoutTrial(t rollout.Trial, why string) Result {
	t.Stage, t.LeftOut = stageLeftOut, why
	return Result{State: Undecided, Words: why, Trial: t}
}
