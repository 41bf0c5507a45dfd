package rehearsal

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// withTwoProbes describes a change of the image. Each probe needs a container.
func withTwoProbes(t *testing.T, resources, more string) Facts {
	t.Helper()
	f := firstFactsOf(t, `{containers: [{name: etcd, image: old.example/etcd:v3.6.1, resources: {`+resources+`},
		command: [etcd, "--listen-metrics-urls=http://0.0.0.0:2381"],
		readinessProbe: {httpGet: {path: /a, port: 2381}}, livenessProbe: {httpGet: {path: /b, port: 2381}}}], `+more+`}`)
	f.Set.Spec.Template.Spec.Containers[0].Image = "new.example/etcd:v3.6.2"
	return f
}

func namespaceOf(t *testing.T, limits, used, hard string) namespace {
	t.Helper()
	return namespace{parse[[]corev1.LimitRangeItem](t, "["+limits+"]"),
		parse[corev1.ResourceList](t, "{"+used+"}"), parse[corev1.ResourceList](t, "{"+hard+"}")}
}

func (n namespace) refusalOf(job batchv1.JobSpec) (string, error) {
	_, refusal := n.create(job.Template.Spec)
	return refusal, nil
}

// rehearsed is the end of a whole rehearsal.
type rehearsed struct {
	Result
	jobs int
	last *batchv1.Job
	said string
}

// rehearse runs Jobs until there is a verdict. happens is as for evidenceOf, for each pod that is admitted.
func rehearse(t *testing.T, f Facts, refusalOf func(batchv1.JobSpec) (string, error), happens func(*corev1.PodSpec) string) (r rehearsed) {
	t.Helper()
	const allowed = 6 // by package roll
	for r.State = Undecided; r.State == Undecided; r.jobs++ {
		if r.jobs == allowed {
			t.Fatalf("no verdict: %+v", r.Result)
		}
		var notChecked []string
		r.last = &batchv1.Job{ObjectMeta: metav1.ObjectMeta{UID: "job"}}
		r.last.Spec, notChecked = JobSpec(f)
		e := evidenceOf(t, r.last, happens(&r.last.Spec.Template.Spec))
		if refusal, _ := refusalOf(r.last.Spec); refusal != "" {
			e.Pods = nil
			e.Events = []corev1.Event{{Reason: "FailedCreate", Message: refusal, InvolvedObject: corev1.ObjectReference{UID: "job"}}}
		}
		e.Earlier = f.Earlier
		r.Result = Judge(e)
		f.Earlier, r.said = r.Trial, strings.Join(append(notChecked, r.Words), "; ")
	}
	return r
}

func allGoesWell(*corev1.PodSpec) string { return "ok" }

func TestRoomForOneMorePodIsEnough(t *testing.T) {
	f := withTwoProbes(t, `limits: {memory: 512Mi, cpu: 500m}`, "")
	for name, job := range map[string]*batchv1.Job{"trial": jobOf(f), "fallback": jobOf(f.WithoutTrial("x"))} {
		if l := sumsOf(&corev1.Pod{Spec: job.Spec.Template.Spec}).Limits; l.Memory().String() != "512Mi" || l.Cpu().String() != "500m" {
			t.Errorf("%s: limits of %s and %s CPU for a member with 512Mi and 500m", name, l.Memory(), l.Cpu())
		}
	}
}

func TestEtcdStartsWhereverOneMoreMemberWouldFit(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	oneOf := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	for tried := 0; tried < 150; {
		resources := func() string {
			return oneOf(``, `limits: {memory: 512Mi, cpu: 300m}`, `limits: {memory: 64Mi}`, `requests: {memory: 128Mi, cpu: 100m}`,
				`requests: {memory: 128Mi, cpu: 100m}, limits: {memory: 512Mi, cpu: 300m}`,
				`requests: {memory: 1G, cpu: 1}, limits: {memory: 1100M, ephemeral-storage: 1Gi}`)
		}
		other := fmt.Sprintf(`[{name: other, image: other, command: [sh], resources: {%s}, restartPolicy: %s}]`, resources(), oneOf("Always", "null"))
		template, more := resources(), oneOf(``, `initContainers: `+other)
		limits := fmt.Sprintf(`{type: Container, min: {%s}, max: {%s}, maxLimitRequestRatio: {%s}, %s}, {type: Pod, %s}`,
			oneOf(``, `memory: 4Mi`, `memory: 64Mi, cpu: 100m`, `memory: 512Mi`), oneOf(``, ``, `memory: 512Mi`, `ephemeral-storage: 1Gi`),
			oneOf(``, ``, `memory: 4`, `cpu: 3`, `memory: 1.1`),
			oneOf(``, `default: {memory: 512Mi, cpu: 300m}`, `default: {memory: 256Mi}, defaultRequest: {memory: 128Mi}`),
			oneOf(``, ``, `max: {memory: 512Mi}`, `min: {memory: 128Mi}`, `maxLimitRequestRatio: {memory: 4}`))
		n, f := namespaceOf(t, limits, "", ""), withTwoProbes(t, template, more)
		member, refusal := n.create(f.Pod.Spec)
		if refusal != "" {
			continue
		}
		isOlder := random.IntN(4) == 0 // than the LimitRange, so that the pod lacks its defaults
		if !isOlder {
			f.Pod = member
		}
		f.Node.Spec.Unschedulable = random.IntN(2) == 0
		n.used, n.hard = counted(member, 3), counted(member, 4)
		for _, key := range []corev1.ResourceName{"limits.cpu", "limits.memory", "requests.cpu", "requests.memory"} {
			if random.IntN(3) == 0 {
				delete(n.hard, key)
			}
		}
		if _, refusal := n.create(member.Spec); refusal != "" {
			continue
		}
		tried++
		if r := rehearse(t, f, n.refusalOf, allGoesWell); r.State != Passed || r.Trial.Stage != StageServed {
			t.Errorf("%s | %s\n%s\nquota on %v, older: %t\n%s: %s",
				template, more, limits, slices.Sorted(maps.Keys(n.hard)), isOlder, r.State, r.said)
		}
	}
}

func TestHelpersGoFirstAndAreNamed(t *testing.T) {
	f := withTwoProbes(t, `limits: {memory: 512Mi}`, "")
	for minimum, lost := range map[string][]string{
		"4Mi":   nil,
		"512Mi": {"the livenessProbe", "etcd's version"},
	} {
		n := namespaceOf(t, `{type: Container, min: {memory: `+minimum+`}}`, `limits.memory: 1536Mi`, `limits.memory: 2Gi`)
		outlook, err := Forecast(f, n.refusalOf)
		if err != nil || outlook.Dropped+outlook.Skipped+outlook.Blocked != "" {
			t.Errorf("%s: %+v, %v", minimum, outlook, err)
		}
		checkNotChecked(t, outlook.Lost[:min(len(outlook.Lost), 2)], lost...)
		for happens, want := range map[string]State{"no image": Stuck, "statuscode: 503": Running} {
			if r := rehearse(t, f, n.refusalOf, func(*corev1.PodSpec) string { return happens }); r.State != want {
				t.Errorf("%s, %s: %s", minimum, happens, r.State)
			}
		}
	}
}

func TestALimitThatOnlyTheRehearsalHasRefusesNothing(t *testing.T) {
	const minimum = `{type: Container, min: {memory: 4Mi}}`
	for name, c := range map[string]struct {
		room, needs, happens string // of the quota, of the new etcd, and what happens with less
		want                 State
		says                 string
	}{
		"helpers make room":      {"512Mi", "500Mi", "oom", Passed, "the livenessProbe (the namespace has no room"},
		"a slow start":           {"512Mi", "500Mi", "hang", Passed, "the livenessProbe (the namespace has no room"},
		"too little is left":     {"256Mi", "500Mi", "oom", Passed, "the start of etcd, because the namespace has no room"},
		"the member's own limit": {"512Mi", "600Mi", "oom", Failed, "out of memory"},
		"an error of etcd":       {"256Mi", "500Mi", "crash", Failed, "etcd does not start"},
	} {
		t.Run(name, func(t *testing.T) {
			needs := parse[corev1.ResourceList](t, "memory: "+c.needs)
			n := namespaceOf(t, minimum, `limits.memory: 0`, `limits.memory: `+c.room)
			r := rehearse(t, withTwoProbes(t, `limits: {memory: 512Mi}`, ""), n.refusalOf, func(pod *corev1.PodSpec) string {
				lacks := func(c corev1.Container) bool {
					return c.StartupProbe != nil && strings.HasPrefix(c.Image, "new") && c.Resources.Limits.Memory().Cmp(*needs.Memory()) < 0
				}
				if slices.ContainsFunc(pod.Containers, lacks) {
					return c.happens
				}
				return "ok"
			})
			if r.State != c.want || !strings.Contains(r.said, c.says) {
				t.Errorf("%s: %s", r.State, r.said)
			}
		})
	}
}

// Case SS-45 in test/checks/cases.
func TestEvidenceThatTheMemberWouldGetNoPodBlocks(t *testing.T) {
	const sidecar = `initContainers: [{name: side, image: side, resources: {requests: {memory: 8Mi}}}]`
	for says, n := range map[string]namespace{
		"container etcd has a request of 64Mi":   namespaceOf(t, `{type: Container, min: {memory: 65Mi}}`, "", ""),
		"container side has a request of 8Mi":    namespaceOf(t, `{type: Container, min: {memory: 16Mi}}`, "", ""),
		"container etcd has a limit of 512Mi":    namespaceOf(t, `{type: Container, max: {memory: 511Mi}, default: {memory: 64Mi}}`, "", ""),
		"a limit of 512Mi for a request of 64Mi": namespaceOf(t, `{type: Container, maxLimitRequestRatio: {memory: 7}}`, "", ""),
		"container side has no limit":            namespaceOf(t, `{type: Container, maxLimitRequestRatio: {memory: 8}}`, "", ""),
		"the new pod has a limit of 512Mi":       namespaceOf(t, `{type: Pod, max: {memory: 500Mi}}`, "", ""),
		"the new pod has a request of 64Mi":      namespaceOf(t, `{type: Pod, min: {memory: 65Mi}}`, "", ""),
		"the new pod has no limit":               namespaceOf(t, `{type: Pod, max: {cpu: 1}}`, "", ""),
		"must specify limits.memory":             namespaceOf(t, "", "", `limits.memory: 8Gi`),
		"is exceeded by 1 of pods":               namespaceOf(t, "", `pods: 4`, `pods: 3`),
	} {
		f := withTwoProbes(t, `requests: {memory: 64Mi}, limits: {memory: 512Mi}`, sidecar)
		if r := rehearse(t, f, n.refusalOf, allGoesWell); r.State != Stuck || !strings.Contains(r.Words, says) {
			t.Errorf("%s: %s, want a block with %q", r.State, r.Words, says)
		}
	}
}

func TestAQuotaMayStillCountThePodOfTheJobBefore(t *testing.T) {
	e := evidenceOf(t, jobOf(factsOf(t, direct)), "quota")
	for age, want := range map[time.Duration]State{10 * time.Second: Running, time.Minute: Skipped} {
		e.Job.CreationTimestamp = metav1.NewTime(e.Now.Add(-age))
		if result := Judge(e); result.State != want {
			t.Errorf("after %s: %s", age, result.State)
		}
	}
}

// Case SS-45 in test/checks/cases.
func TestAPolicyAgainstTheNewTemplateBlocks(t *testing.T) {
	const hostPath = `volumes: [{name: logs, hostPath: {path: /}}]`
	hasNewImage := func(c corev1.Container) bool { return strings.HasPrefix(c.Image, "new") }
	isUnconfined := func(c corev1.Container) bool { return c.SecurityContext != nil }
	hasProbe := func(c corev1.Container) bool { return c.StartupProbe != nil }
	plain, served := withTwoProbes(t, "", ""), withTwoProbes(t, "", "")
	served.Earlier.Stage = StageServed
	getsHostPath := withTwoProbes(t, "", hostPath)
	getsHostPath.Pod = plain.Pod
	for name, c := range map[string]struct {
		Facts
		refuses func(corev1.Container) bool
		want    State
		says    string
	}{
		"the image":                   {plain, hasNewImage, Failed, "refuses the new one: ValidatingAdmissionPolicy"},
		"the image, for the second":   {served, hasNewImage, Failed, "our registry"},
		"the image, with host access": {withTwoProbes(t, "", hostPath), hasNewImage, Failed, "our registry"},
		"each pod":                    {plain, func(corev1.Container) bool { return true }, Skipped, "our registry"},
		"each trial":                  {plain, hasProbe, Passed, "the start of etcd, because"},
		"a new stand-in":              {getsHostPath, isUnconfined, Skipped, "our registry"},
	} {
		t.Run(name, func(t *testing.T) {
			c.Optional = true
			r := rehearse(t, c.Facts, func(job batchv1.JobSpec) (string, error) {
				if !slices.ContainsFunc(job.Template.Spec.Containers, c.refuses) {
					return "", nil
				}
				return `ValidatingAdmissionPolicy 'registries' with binding 'registries' denied request: images must come from our registry`, nil
			}, allGoesWell)
			if r.State != c.want || r.Flaw != (c.want == Failed) || !strings.Contains(r.said, c.says) {
				t.Errorf("%+v: %s", r.Result, r.said)
			}
		})
	}
}
