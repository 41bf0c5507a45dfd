package rehearsal

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/safetext"
)

// The pod leaves out fields that Pod Security forbids, such as hostPath. Only admission knows the level of the namespace.
// So a container that runs nothing gets a harmless stand-in, which the same level forbids.

const (
	annotationStandsFor = "etcdroll.dev/stands-for" // the fields that the stand-in replaces
	annotationOptional  = "etcdroll.dev/optional"   // nobody has asked for this rehearsal
	// annotationComparable says that the old template gives a pod of the same kind, which can show what a policy objects to.
	annotationComparable  = "etcdroll.dev/comparable"
	annotationOldTemplate = "etcdroll.dev/old-template" // this is that pod
)

var (
	standIn  = regexp.MustCompile(`(seccompProfile|allowPrivilegeEscalation != false) \([^)]*\)`)
	byPolicy = regexp.MustCompile(`admission webhook |AdmissionPolicy `)
	// outOfOrder matches the answers that any pod would get at present, also one of the old template.
	outOfOrder = regexp.MustCompile(`failed calling webhook |Internal error|Timeout: |status unknown for quota`)
)

func (b *builder) addStandIn() {
	fields, level := b.forbiddenFields()
	if len(fields) == 0 || len(b.extra.Spec.Containers) == 0 {
		return
	}

	b.extra.Annotations[annotationStandsFor] = strings.Join(fields, ", ")
	c := &b.extra.Spec.Containers[0]
	c.SecurityContext = cmp.Or(c.SecurityContext.DeepCopy(), &corev1.SecurityContext{})
	if level == "baseline" {
		c.SecurityContext.SeccompProfile = &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeUnconfined}
	} else {
		c.SecurityContext.AllowPrivilegeEscalation = new(true)
	}
}

// forbiddenFields finds the lowest level of Pod Security that forbids fields which the pod leaves out, and lists them.
func (b *builder) forbiddenFields() (fields []string, level string) {
	var baseline, restricted []string
	t := b.template
	if t.HostNetwork || t.HostPID || t.HostIPC {
		baseline = append(baseline, "host namespaces")
	}
	for _, c := range slices.Concat(t.Containers, t.InitContainers) {
		if hasHostPort(c) {
			baseline = append(baseline, "hostPort of container "+c.Name)
		}
	}
	for _, v := range t.Volumes {
		switch {
		case showsObjects(v), v.VolumeSource == corev1.VolumeSource{}:
		case v.HostPath != nil:
			baseline = append(baseline, "hostPath volume "+v.Name)
		case v.EmptyDir == nil && v.PersistentVolumeClaim == nil && v.CSI == nil && v.Ephemeral == nil:
			restricted = append(restricted, "the type of volume "+v.Name)
		}
	}
	if len(baseline) > 0 {
		return baseline, "baseline"
	}
	return restricted, "restricted"
}

// PolicyMayRefuse says that the rollout goes on if a policy or a quota refuses the Job or its pod, because this may be due
// to what only they have. Whoever asks for rehearsals exempts them, but not the stand-in.
func PolicyMayRefuse(pod *corev1.PodTemplateSpec) bool {
	return pod.Annotations[annotationOptional]+pod.Annotations[annotationStandsFor] != ""
}

// ByPolicy says that a webhook or an admission policy has given this answer, and is not merely down.
func ByPolicy(refusal string) bool {
	return byPolicy.MatchString(refusal) && !outOfOrder.MatchString(refusal)
}

// judgeRefusal says whether the successor would be refused too, or which Job can tell. It notes what that Job must know.
func (r *reading) judgeRefusal(refusal string) Result {
	pod := r.template()
	namesImage := slices.ContainsFunc(pod.Spec.Containers, func(c corev1.Container) bool { return c.Image != "" && strings.Contains(refusal, c.Image) })
	byQuota, byLimitRange := strings.Contains(refusal, exceededQuota), len(breachesIn(refusal)) > 0
	mayBeOurs := (PolicyMayRefuse(pod) || HasTrial(pod)) && !namesImage || byQuota || byLimitRange
	switch fields := pod.Annotations[annotationStandsFor]; {
	case outOfOrder.MatchString(refusal):
		return Result{State: Stuck, Words: "no pod can be created: " + refusal}
	case beyondQuota(pod, refusal) != "":
		return Result{State: Stuck, Words: beyondQuota(pod, refusal)}
	case ByPolicy(refusal) && mayBeOurs && pod.Annotations[annotationComparable] != "":
		r.Earlier.Refusal = safetext.EachCause(safetext.Foreign(refusal), maxWords)
		return Result{State: Undecided, Words: "a policy refuses the pod, so it is tried for the old template (" + refusal + ")"}
	case ByPolicy(refusal) && mayBeOurs:
		return notAdmitted(refusal)
	case byQuota:
		return r.tryWithin(roomIn(refusal), refusal)
	case byLimitRange:
		return r.judgeLimitRange(refusal)
	case fields != "" && strings.Contains(refusal, "violates PodSecurity"):
		return flaw(Stuck, standIn.ReplaceAllLiteralString(refusal, fields))
	}
	return flaw(Stuck, refusal)
}

// isComparableWith is false if a policy could tell the two pods apart by more than their templates.
func (b *builder) isComparableWith(old *builder) bool {
	fields, level := b.forbiddenFields()
	oldFields, oldLevel := old.forbiddenFields()
	hasNewStandIn := len(fields) > 0 && (len(oldFields) == 0 || level != oldLevel)
	return len(old.extra.Spec.Containers) > 0 && b.startsEtcd() == old.startsEtcd() && !hasNewStandIn
}

// OnlyNewIsRefused is the verdict if a policy admits the same pod for the old template.
func OnlyNewIsRefused(refusal string) string {
	return "a policy admits the old template and refuses the new one: " + refusal
}

func (r *reading) triesOldTemplate() bool {
	return r.template().Annotations[annotationOldTemplate] != ""
}

// judgeAdmission takes an empty refusal for a result only if the Job has the old template.
func (r *reading) judgeAdmission(refusal string) Result {
	ofNew := r.Earlier.Refusal
	r.Earlier.Refusal = ""
	// Kubernetes asks the quota last, after all policies.
	switch reachedQuota := strings.Contains(refusal, exceededQuota) && !ByPolicy(refusal); {
	case !r.triesOldTemplate():
		return r.judgeRefusal(refusal)
	case refusal == "", reachedQuota:
		return flaw(Failed, OnlyNewIsRefused(ofNew))
	case outOfOrder.MatchString(refusal):
		return r.judgeRefusal(refusal)
	}
	return notAdmitted(ofNew)
}
