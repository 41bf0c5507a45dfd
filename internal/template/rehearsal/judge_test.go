package rehearsal

import (
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
)

const (
	// Only a container that cannot start shows whether this Secret exists.
	needsSecret = `envFrom: [{secretRef: {name: hidden}}]`

	direct   = `{containers: [{name: etcd, command: [etcd], ` + needsSecret + `}]}`
	byScript = `{containers: [{name: etcd, command: [sh, -c, etcd], ` + needsSecret + `}]}`
	withCaps = `{containers: [{name: etcd, command: [etcd], securityContext: {capabilities: {add: [IPC_LOCK]}}}]}`
	pulled   = `{terminated: {reason: StartError, exitCode: 128}}`
	creating = `{waiting: {reason: ContainerCreating}}`
)

func jobOf(f Facts) *batchv1.Job {
	job := &batchv1.Job{}
	job.UID = "job"
	job.Spec, _ = JobSpec(f)
	return job
}

func podWith(t *testing.T, node, status string) []corev1.Pod {
	return parse[[]corev1.Pod](t, `[{metadata: {uid: pod, ownerReferences: [{uid: job, controller: true}]},
		spec: {nodeName: "`+node+`"}, status: {`+status+`}}]`)
}

func statuses(pull, flags string) string {
	return `containerStatuses: [{name: injected, state: {running: {}}}, {name: etcd, state: ` + pull + `}, {name: etcd-flags, state: ` + flags + `}]`
}

func checkJudge(t *testing.T, job *batchv1.Job, pods []corev1.Pod, events string, want State, wantWords string) {
	t.Helper()
	result := Judge(Evidence{Job: job, Pods: pods, Events: parse[[]corev1.Event](t, "["+events+"]")})
	state, words := result.State, result.Words
	if state != want || !strings.HasSuffix(words, wantWords) || wantWords == "" && words != "" {
		t.Errorf("%s %q, want %s and the end %q", state, words, want, wantWords)
	}
}

// Case SS-45 in test/checks/cases.
func TestThePodShowsTheResult(t *testing.T) {
	const (
		accepted = `{terminated: {exitCode: 0}}`
		missing  = `{terminated: {exitCode: 128, reason: StartError, message: executable file not found}}`
		rejected = `{terminated: {exitCode: 2, message: "flag provided but not defined: -x\nUsage:\n"}}`
		lost     = `{terminated: {exitCode: 137, reason: ContainerStatusUnknown}}`
		noPull   = `{waiting: {reason: ImagePullBackOff, message: not found}}`
		noMount  = `{involvedObject: {uid: pod}, reason: FailedMount, message: no Secret}`
		thrice   = noMount + "," + noMount + "," + noMount
	)
	for name, c := range map[string]struct {
		template, status, events string
		want                     State
		words                    string
	}{
		"all is well":             {direct, "phase: Failed, " + statuses(pulled, accepted), thrice, Passed, ""},
		"CRI-O":                   {direct, statuses(`{waiting: {reason: CreateContainerError, message: "executable file x not found"}}`, accepted), "", Passed, ""},
		"no status yet":           {direct, "", "", Running, "own"},
		"one image is missing":    {direct, statuses(noPull, accepted), "", Stuck, "ImagePullBackOff: not found"},
		"etcd's image is missing": {direct, statuses(pulled, noPull), "", Stuck, "container etcd: ImagePullBackOff: not found"},
		"one image is on its way": {direct, statuses(creating, accepted), "", Running, "own"},
		"a bad flag":              {byScript, statuses(noPull, rejected), "", Failed, "not defined: -x"},
		"a wrong command":         {direct, statuses(pulled, missing), "", Failed, "executable file not found"},
		"etcd needs its script":   {byScript, statuses(pulled, missing), "", Passed, "(executable file not found)"},
		"etcd needs capabilities": {withCaps, statuses(pulled, missing), "", Passed, "(executable file not found)"},
		"evicted before the pull": {byScript, "phase: Failed, reason: Evicted, " + statuses(lost, lost), "", Undecided, "evicted"},
		"a missing Secret":        {direct, statuses(creating, creating), thrice, Stuck, "no Secret"},
		"one failed mount":        {direct, statuses(creating, creating), noMount, Running, "own"},
		"the Secret has come":     {direct, `conditions: [{type: PodReadyToStartContainers, status: "True"}]`, thrice, Running, "own"},
		"events of another pod":   {direct, "", strings.ReplaceAll(thrice, "pod", "other"), Running, "own"},
	} {
		t.Run(name, func(t *testing.T) {
			checkJudge(t, jobOf(factsOf(t, c.template)), podWith(t, "own", c.status), c.events, c.want, c.words)
		})
	}
}

func TestOnlyWhatEachPodOfTheTemplateWouldMeetCountsAgainstIt(t *testing.T) {
	for _, c := range []struct {
		reason, words string
		flaw          bool
	}{
		{"FailedMount", `MountVolume.SetUp failed for volume "tls" : secret "tls" not found`, true},
		{"FailedCreatePodSandBox", `no runtime for "gvisor" is configured`, true},
		{"FailedCreatePodSandBox", `failed to setup network for sandbox: cni plugin not initialized`, false},
		{"FailedCreate", `pods "a" is forbidden: violates PodSecurity "baseline:latest": host namespaces`, true},
		{"FailedCreate", `pods "a" is forbidden: error looking up service account db/x: not found`, true},
		{"FailedCreate", `pods "a" is forbidden: words that nobody has seen`, true},
		{"FailedCreate", `Internal error occurred: failed calling webhook "inject": service "istiod" not found`, false},
	} {
		f := factsOf(t, direct)
		f.Optional = true
		e := Evidence{Job: jobOf(f), Events: []corev1.Event{{Reason: c.reason, Message: c.words, Count: 3}}}
		if e.Events[0].InvolvedObject.UID = "job"; c.reason != "FailedCreate" {
			e.Pods, e.Events[0].InvolvedObject.UID = podWith(t, "own", ""), "pod"
		}
		if result := Judge(e); result.State != Stuck || result.Flaw != c.flaw {
			t.Errorf("%s: %+v", c.words, result)
		}
	}
}

func TestAJobWithoutItsPodShowsWhy(t *testing.T) {
	refused := func(at, why string) string {
		return `{involvedObject: {uid: job}, reason: FailedCreate, lastTimestamp: "2026-01-01T00:00:0` + at + `Z", message: "` + why + `"},`
	}
	job := jobOf(factsOf(t, direct))
	foreign := podWith(t, "own", statuses(pulled, `{terminated: {exitCode: 0}}`))
	foreign[0].OwnerReferences[0].UID = "earlier"
	checkJudge(t, job, foreign, "", Running, "not created yet")
	checkJudge(t, job, nil, refused("2", "violates PodSecurity")+refused("1", "no account"), Stuck, "violates PodSecurity")
	checkJudge(t, job, nil, refused("1", "failed quota: q: must specify cpu"), Stuck, "must specify cpu")
	checkJudge(t, job, nil, refused("1", "exceeded quota: q"), Skipped, "(exceeded quota: q)")
	checkJudge(t, job, nil, refused("1", "minimum cpu usage per Container is 1"), Undecided, "is 1)")
	checkJudge(t, job, nil, refused("1", "maximum cpu usage per Container is 1"), Stuck, "is 1")
	job.Status.Conditions = []batchv1.JobCondition{{Type: batchv1.JobFailed, Status: corev1.ConditionTrue}}
	checkJudge(t, job, nil, "", Undecided, "before its result was read")
}

// ETCDROLL_ETCD lists the programs, as in v3.5.35=/path/to/etcd,v3.6.16=/path/to/another/etcd.
func TestRealEtcdRejectsFlagsInItsOwnWords(t *testing.T) {
	list, isSet := os.LookupEnv("ETCDROLL_ETCD")
	if !isSet {
		t.Skip("needs real etcd programs: run make test-etcd")
	}
	const keptByKubelet = 2048 // bytes at the end of the log
	for entry := range strings.SplitSeq(strings.Trim(list, ","), ",") {
		version, program, _ := strings.Cut(entry, "=")
		for flags, words := range map[string]string{
			"--name=a --version=false":      "",
			"--log-level=loud":              "", // only the trial finds this
			"--bogus":                       "flag provided but not defined: -bogus",
			"--heartbeat-interval=x":        `invalid value "x" for flag -heartbeat-interval: parse error`,
			"--enable-pprof=x":              "for -enable-pprof: parse error",
			"--listen-peer-urls=tcp://a:80": "tcp://a:80",
			"--enable-pprof true":           "is not a valid flag",
			"--name":                        "flag needs an argument: -name",
		} {
			t.Run(version+" "+flags, func(t *testing.T) {
				job := jobOf(factsOf(t, `{containers: [{name: etcd, command: [sh, -c, "etcd `+flags+`"]}]}`))
				etcd := exec.CommandContext(t.Context(), program, job.Spec.Template.Spec.Containers[0].Args...)
				etcd.Dir = t.TempDir()
				log, err := etcd.CombinedOutput()
				if _, exited := errors.AsType[*exec.ExitError](err); err != nil && !exited {
					t.Fatal(err)
				}
				pods := podWith(t, "own", statuses(pulled, pulled))
				pods[0].Status.ContainerStatuses[2].State.Terminated = &corev1.ContainerStateTerminated{
					ExitCode: int32(etcd.ProcessState.ExitCode()), Message: string(log[max(0, len(log)-keptByKubelet):])}
				checkJudge(t, job, pods, "", map[bool]State{true: Passed, false: Failed}[words == ""], words)
				if got, want := Version(job, pods), map[bool]string{true: version[1:4]}[words == ""]; got != want {
					t.Errorf("version %q, want %q", got, want)
				}
			})
		}
	}
}

func TestOnlyWhatNoRetryCanCureIsFinal(t *testing.T) {
	waits := func(reason string) corev1.ContainerState {
		return corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: reason, Message: "not found"}}
	}
	ends := func(message string) corev1.ContainerState {
		return corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 2, Message: message}}
	}
	for state, final := range map[corev1.ContainerState]bool{
		waits("InvalidImageName"): true, ends("flag provided but not defined: -x"): true, ends("executable file not found in $PATH"): true,
		waits("ErrImagePull"): false, waits("CreateContainerConfigError"): false, ends("failed to create shim task"): false,
	} {
		pods := podWith(t, "own", statuses(pulled, pulled))
		pods[0].Status.ContainerStatuses[2].State = state
		if result := Judge(Evidence{Job: jobOf(factsOf(t, direct)), Pods: pods}); result.Final != final || !result.Flaw {
			t.Errorf("%+v: want a flaw with final=%t", result, final)
		}
	}
}
