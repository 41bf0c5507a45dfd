package rehearsal

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// This file reads what has become of a pod that fit.go has made.

func notAdmitted(refusal string) Result {
	return Result{State: Skipped, Words: "the namespace does not admit the extra pod (" + refusal + ")"}
}

// judgeLimitRange blocks if the member's new pod breaks one of the rules too.
func (r *reading) judgeLimitRange(refusal string) Result {
	pod, bounds := r.template(), amounts{}
	for _, b := range breachesIn(refusal) {
		if how := b.inSuccessor(pod); how != "" {
			return flaw(Stuck, "a LimitRange refuses the new pod: "+how)
		}
		// Until the pod is fitted, its limits are the member's, apart from the one that withRoomForData has raised.
		isRaised := pod.Annotations[annotationBounds] != "" || HasTrial(pod) && b.name == corev1.ResourceEphemeralStorage
		if b.kind == ruleMax && b.scope == corev1.LimitTypeContainer && !isRaised {
			return flaw(Stuck, refusal)
		}
		// Several LimitRanges can have the same kind of rule.
		other, has := bounds[b.key()]
		if isLower := b.bound.Cmp(other) < 0; !has || isLower != (b.kind == ruleMin) {
			bounds[b.key()] = b.bound
		}
	}
	return r.tryWithin(bounds, refusal)
}

// boundRefusedAgain is among the bounds once a pod that was made for a ratio has been refused too.
const boundRefusedAgain = "refusedAgain"

// tryWithin asks for another Job if the refusal has shown bounds that the pod was not made for.
func (r *reading) tryWithin(bounds amounts, refusal string) Result {
	madeFor := r.template().Annotations[annotationBounds]
	all, hadRatio := amountsIn(madeFor), strings.Contains(madeFor, ruleRatio)
	if hadRatio && len(bounds) > 0 {
		all[boundRefusedAgain] = resource.MustParse("1")
	}
	maps.Copy(all, bounds)
	if all.String() == madeFor {
		return notAdmitted(refusal)
	}
	r.Earlier.Bounds = all.String()
	return Result{State: Undecided, Words: "its pod is fitted to the namespace (" + refusal + ")"}
}

// unlessStarved keeps a limit that only this pod has from counting against the template. The next Job leaves out
// helpers instead of cutting limits. If even that is not enough, there is no verdict.
func (r *reading) unlessStarved(result Result) Result {
	cut := strings.Split(r.template().Annotations[annotationCut], ",")
	starved := slices.IndexFunc(cut, func(container string) bool { return r.mayHaveStarved(container, result.check) })
	isEvicted := result.State == Undecided && r.pod.Status.Reason == "Evicted"
	if starved < 0 || result.State != Failed && !isEvicted {
		return result
	}
	if r.Earlier.Roomy {
		return Result{State: Skipped, Words: "the namespace has no room for etcd's own limits, and less is not enough"}
	}
	r.Earlier.Roomy = true
	return Result{State: Undecided, Words: "container " + cut[starved] + " has failed with a lower limit than the member's"}
}

var (
	tooSlow          = regexp.MustCompile(`(?i)timeout|timed out|deadline exceeded`)
	overStorageLimit = regexp.MustCompile(`ephemeral local storage usage exceeds|exceeded its local ephemeral storage limit`)
)

// mayHaveStarved is false for a program that has named its error and ended.
func (r *reading) mayHaveStarved(container string, failed *check) bool {
	ended := podspec.StatusOf(r.pod, container).State.Terminated
	switch {
	case container == "":
		return false
	case overStorageLimit.MatchString(r.pod.Status.Message):
		return true
	case ended == nil:
		return failed != nil && failed.Kind == checkProbe && tooSlow.MatchString(r.probeError(failed.Container))
	case ended.Reason == "StartError": // the runtime itself needs memory
		return !noSuchProgram.MatchString(ended.Message)
	}
	return ended.Reason == "OOMKilled" || r.hasTimedOut(ended)
}
