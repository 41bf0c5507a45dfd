package rehearsal

import (
	"slices"
	"testing"

	"k8s.io/utils/ptr"
)

func TestPodSecuritySeesWhatThePodLeavesOut(t *testing.T) {
	const etcd = `containers: [{name: etcd, command: [etcd], securityContext: {allowPrivilegeEscalation: false}}]`
	for template, want := range map[string]struct{ level, standsFor string }{
		etcd + `, hostPID: true`:                                             {"baseline", "host namespaces"},
		etcd + `, volumes: [{name: a, hostPath: {path: /}}]`:                 {"baseline", "hostPath volume a"},
		etcd + `, initContainers: [{name: a, ports: [{hostPort: 1}]}]`:       {"baseline", "hostPort of container a"},
		etcd + `, volumes: [{name: a, nfs: {server: s, path: /}}]`:           {"restricted", "the type of volume a"},
		etcd + `, volumes: [{name: data, hostPath: {path: /}}]`:              {}, // the claim replaces it
		etcd + `, volumes: [{name: a, csi: {driver: d}}, {name: b}]`:         {},
		etcd + `, volumes: [{name: a, secret: {}}, {name: b, emptyDir: {}}]`: {},
	} {
		f := factsOf(t, "{"+template+"}")
		pod, level := jobOf(f).Spec.Template, ""
		if s := pod.Spec.Containers[0].SecurityContext; s.SeccompProfile != nil {
			level = "baseline"
		} else if ptr.Deref(s.AllowPrivilegeEscalation, false) {
			level = "restricted"
		}
		if got := pod.Annotations[annotationStandsFor]; level != want.level || got != want.standsFor {
			t.Errorf("%s: %q for %q, want %+v", template, level, got, want)
		}
		if runs := pod.Spec.Containers[len(pod.Spec.Containers)-1].SecurityContext; runs.SeccompProfile != nil || *runs.AllowPrivilegeEscalation {
			t.Errorf("%s: the container that runs has the stand-in", template)
		}
	}
}

func TestARefusalOfThePodIsAVerdictOnlyIfTheSuccessorWouldGetItToo(t *testing.T) {
	const (
		plain    = `{containers: [{name: etcd, image: "a.example/etcd:v3.6.16", command: [etcd]}]}`
		hostPath = `{containers: [{name: etcd, command: [etcd]}], volumes: [{name: logs, hostPath: {path: /}}]}`
		webhook  = `admission webhook p.example denied the request: a label is missing`
	)
	for name, c := range map[string]struct {
		template string
		optional bool
		refusal  string
		want     State
		words    string
	}{
		"a policy, on request":    {plain, false, webhook, Stuck, "a label is missing"},
		"a webhook, by default":   {plain, true, webhook, Undecided, "a label is missing)"},
		"a policy, by default":    {plain, true, `ValidatingAdmissionPolicy 'p' with binding 'b' denied request: no probe`, Undecided, "no probe)"},
		"the image, by default":   {plain, true, `admission webhook p.example denied the request: a.example/etcd:v3.6.16 is foreign`, Stuck, "is foreign"},
		"the account, by default": {plain, true, `serviceaccount nobody not found`, Stuck, "not found"},
		"a policy, the stand-in":  {hostPath, false, webhook, Undecided, "a label is missing)"},
		"Pod Security":            {hostPath, true, `violates PodSecurity baseline: seccompProfile (container etcd must not)`, Stuck, "baseline: hostPath volume logs"},
	} {
		t.Run(name, func(t *testing.T) {
			f := factsOf(t, c.template)
			f.Optional = c.optional
			checkJudge(t, jobOf(f), nil, `{involvedObject: {uid: job}, reason: FailedCreate, message: "`+c.refusal+`"}`, c.want, c.words)
		})
	}
}

func TestKubernetesCreatesOnlyTheClaimsOfTheStatefulSet(t *testing.T) {
	f := factsOf(t, `{volumes: [{name: data, persistentVolumeClaim: {claimName: replaced}}, {name: b, persistentVolumeClaim: {claimName: backups}}]}`)
	if got := f.Claims(); !slices.Equal(got, []string{"backups"}) {
		t.Error(got)
	}
}

func TestAQuotaBlocksIfTheNewPodWouldNotFitInPlaceOfTheOldOne(t *testing.T) {
	const refusal = `{involvedObject: {uid: job}, reason: FailedCreate, message:
		"exceeded quota: q, requested: limits.memory=9Gi,pods=1, used: limits.memory=3Gi,pods=3, limited: limits.memory=4Gi,pods=3"}`
	withLimit := func(limit string) Facts {
		return factsOf(t, `{containers: [{name: etcd, command: [etcd], resources: {limits: {memory: `+limit+`}}}]}`)
	}
	fits, tooLarge := withLimit("2Gi"), withLimit("3Gi")
	fits.Pod, tooLarge.Pod = withLimit("1Gi").Pod, withLimit("1Gi").Pod
	checkJudge(t, jobOf(fits), nil, refusal, Skipped, "pods=3)")
	checkJudge(t, jobOf(tooLarge), nil, refusal, Stuck, "needs 2Gi more of limits.memory, and ResourceQuota q has 1Gi left")
}
