package rehearsal

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// The pod leaves out fields that Pod Security forbids, such as hostPath. Only admission knows the level of the namespace.
// So a container that runs nothing gets a harmless stand-in, which the same level forbids.

const (
	annotationStandsFor = "etcdroll.dev/stands-for" // the fields that the stand-in replaces
	annotationOptional  = "etcdroll.dev/optional"   // nobody has asked for this rehearsal
)

var (
	standIn = regexp.MustCompile(`(seccompProfile|allowPrivilegeEscalation != false) \([^)]*\)`)
	// noRoomInNamespace matches the refusals of a ResourceQuota or LimitRange that this pod gets because it is one
	// more, or because of its lowered requests. They say nothing about the successor.
	noRoomInNamespace = regexp.MustCompile(`exceeded quota: |minimum \S+ usage per |max limit to request ratio per |maximum \S+ usage per Pod`)
	byPolicy          = regexp.MustCompile(`admission webhook |AdmissionPolicy `)
	// outOfOrder matches the answers that any pod would get at present, also one of the old template.
	outOfOrder = regexp.MustCompile(`failed calling webhook |Internal error|Timeout: |status unknown for quota`)
)

func (b *builder) addStandIn(pod *corev1.PodTemplateSpec) {
	baseline, restricted := b.forbiddenFields()
	if len(baseline)+len(restricted) == 0 || len(pod.Spec.Containers) == 0 {
		return
	}
	c := &pod.Spec.Containers[0]
	c.SecurityContext = cmp.Or(c.SecurityContext.DeepCopy(), &corev1.SecurityContext{})
	if len(baseline) > 0 {
		c.SecurityContext.SeccompProfile = &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeUnconfined}
		pod.Annotations[annotationStandsFor] = strings.Join(baseline, ", ")
	} else {
		c.SecurityContext.AllowPrivilegeEscalation = new(true)
		pod.Annotations[annotationStandsFor] = strings.Join(restricted, ", ")
	}
}

// forbiddenFields lists what the pod leaves out, by the lowest level of Pod Security that forbids it.
func (b *builder) forbiddenFields() (baseline, restricted []string) {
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
	return baseline, restricted
}

// PolicyMayRefuse says that the rollout goes on if a policy or a quota refuses the Job or its pod, because this may be due
// to what only they have. Whoever asks for rehearsals exempts them, but not the stand-in.
func PolicyMayRefuse(pod *corev1.PodTemplateSpec) bool {
	return pod.Annotations[annotationOptional]+pod.Annotations[annotationStandsFor] != ""
}

// judgeRefusal says whether the successor would be refused too.
func judgeRefusal(pod *corev1.PodTemplateSpec, refusal string) Result {
	namesImage := slices.ContainsFunc(pod.Spec.Containers, func(c corev1.Container) bool { return c.Image != "" && strings.Contains(refusal, c.Image) })
	mayBeOurs := (PolicyMayRefuse(pod) || HasTrial(pod)) && !namesImage
	switch fields := pod.Annotations[annotationStandsFor]; {
	case outOfOrder.MatchString(refusal):
		return Result{State: Stuck, Words: "no pod can be created: " + refusal}
	case beyondQuota(pod, refusal) != "":
		return Result{State: Stuck, Words: beyondQuota(pod, refusal)}
	case noRoomInNamespace.MatchString(refusal), byPolicy.MatchString(refusal) && mayBeOurs:
		return Result{State: Skipped, Words: "the namespace does not admit the extra pod (" + refusal + ")"}
	case HasTrial(pod) && strings.Contains(refusal, "maximum ephemeral-storage"): // withRoomForData has raised it
		return Result{State: Skipped, Words: "a LimitRange leaves no room for scratch data (" + refusal + ")"}
	case fields != "" && strings.Contains(refusal, "violates PodSecurity"):
		return flaw(Stuck, standIn.ReplaceAllLiteralString(refusal, fields))
	}
	return flaw(Stuck, refusal)
}
