package rehearsal

import (
	"slices"
	"strings"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

var noon = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)

// changed describes a change of the image from old to new.
func changed(t *testing.T, more string) Facts {
	t.Helper()
	f := firstFactsOf(t, `{containers: [{name: etcd, image: old, readinessProbe: {httpGet: {path: /a, port: 2381}},
		command: [etcd, "--listen-metrics-urls=http://0.0.0.0:2381"], `+more+`}]}`)
	f.Set.Spec.Template.Spec.Containers[0].Image = "new"
	return f
}

// evidenceOf plays the kubelet. All goes well, except for what happens.
func evidenceOf(t *testing.T, job *batchv1.Job, happens string) Evidence {
	t.Helper()
	e := Evidence{Job: job, Pods: podWith(t, "own", ""), Now: noon.Add(10 * time.Second)}
	pod := &e.Pods[0]
	for _, c := range job.Spec.Template.Spec.Containers {
		s := corev1.ContainerStatus{Name: c.Name, Started: new(true), Ready: true}
		ends := func(after time.Duration, code int32, reason, log string) {
			s.State = corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: code, Reason: reason,
				Message: log, StartedAt: metav1.NewTime(noon), FinishedAt: metav1.NewTime(noon.Add(after))}}
		}
		s.State.Running = &corev1.ContainerStateRunning{StartedAt: metav1.NewTime(noon)}
		switch {
		case happens == "no image":
			s.State = corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "ErrImagePull"}}
		case happens == "no shell" && c.Name == "shell":
			ends(0, 128, "StartError", "stat /bin/sh: no such file or directory")
		case !strings.HasPrefix(c.Name, "scratch-"):
			ends(0, 0, "Completed", "")
		case happens == "crash", happens == "evicted":
			ends(0, 1, "Error", `{"level":"fatal","msg":"failed","error":"bad hunter2 at :21371"}`)
		case happens == "hang":
			ends(time.Minute, 143, "Error", `{"level":"warn","msg":"no publish","error":"too large"}`)
		case happens == "killed":
			ends(time.Second, 137, "Error", "")
		case happens == "oom":
			ends(time.Second, 137, "OOMKilled", "")
		case happens == "starting":
			s.Started = new(false)
		case strings.HasPrefix(happens, "statuscode"):
			s.Ready = false
			e.Events = append(e.Events, corev1.Event{Reason: "Unhealthy", Message: "Readiness probe failed: " + happens,
				InvolvedObject: corev1.ObjectReference{UID: "pod", FieldPath: "spec.containers{" + c.Name + "}"}})
		}
		pod.Status.ContainerStatuses = append(pod.Status.ContainerStatuses, s)
	}
	switch happens {
	case "evicted":
		pod.Status.Reason = "Evicted"
	case "statuscode: 503 for long":
		e.Now = noon.Add(2 * time.Minute)
	case "quota":
		e.Pods = nil
		e.Events = parse[[]corev1.Event](t, `[{involvedObject: {uid: job}, reason: FailedCreate, message: "exceeded quota: q"}]`)
	}
	return e
}

// Each story names the Jobs by their image, or as "flags" if etcd does not start in them, and says what happens there.
// Case SS-45 in test/checks/cases.
func TestTheOldTemplateIsTheControl(t *testing.T) {
	plain := changed(t, `env: [{name: PASSWORD, value: hunter2}]`)
	fromMap := changed(t, `envFrom: [{configMapRef: {name: env}}]`)
	fromMap.ConfigMaps, fromMap.ConfigMapEdited = podspec.ConfigMaps{"env": {"GOGC": "x"}}, true
	withShell := changed(t, `livenessProbe: {exec: {command: [/bin/sh, -c, check]}}`)
	const crashes = "etcd does not start: failed: bad $(PASSWORD) at :2381"
	for story, c := range map[string]struct {
		Facts
		want  State
		final bool
		words string
	}{
		"new ok":                               {plain, Passed, false, ""},
		"new starting":                         {plain, Running, false, "scratch data"},
		"new crash, old ok":                    {plain, Failed, true, crashes},
		"new crash, old crash, flags ok":       {plain, Passed, false, "the old template fails this trial too"},
		"new crash, old statuscode: 404":       {plain, Failed, true, crashes},
		"new crash, old no image":              {plain, Failed, false, "the old template could not be tried"},
		"new crash, old evicted, old ok":       {plain, Failed, true, crashes},
		"new crash, old ok, new ok":            {plain, Passed, false, ""},
		"new oom, old ok, new quota, flags ok": {plain, Failed, false, "cannot be repeated"},
		"new hang, old ok":                     {plain, Failed, false, "does not serve within 1m0s: no publish: too large"},
		"new evicted, new killed, new ok":      {plain, Passed, false, ""},
		"new quota, flags ok":                  {plain, Passed, false, "the start of etcd, because the namespace"},
		"new quota, flags quota":               {plain, Skipped, false, "exceeded quota"},
		"new statuscode: 404, old ok":          {plain, Failed, true, "readinessProbe (GET /a on port 2381) fails: statuscode: 404"},
		"new statuscode: 503":                  {plain, Running, false, "has not passed yet"},
		"new statuscode: 503 for long, old ok": {plain, Failed, false, "503"},
		"new crash":                            {fromMap, Failed, false, "etcd does not start"},
		"new no shell, old ok":                 {withShell, Failed, true, "the image new lacks the shell /bin/sh of container etcd"},
		"new no shell, old no shell, flags ok": {withShell, Passed, false, "fails this trial too"},
	} {
		t.Run(story, func(t *testing.T) {
			var result Result
			var notChecked []string
			for step := range strings.SplitSeq(story, ", ") {
				job := &batchv1.Job{ObjectMeta: metav1.ObjectMeta{UID: "job"}}
				job.Spec, notChecked = JobSpec(c.Facts)
				wanted, happens, _ := strings.Cut(step, " ")
				runs, containers := "flags", job.Spec.Template.Spec.Containers
				if i := slices.IndexFunc(containers, func(c corev1.Container) bool { return c.StartupProbe != nil }); i >= 0 {
					runs = containers[i].Image
				}
				if runs != wanted || result.State == Passed {
					t.Fatalf("at %q, the Job runs %s, after %+v", step, runs, result)
				}
				e := evidenceOf(t, job, happens)
				e.Earlier = c.Earlier
				result = Judge(e)
				c.Earlier = result.Trial
			}
			said := strings.Join(append(notChecked, result.Words), "; ")
			if result.State != c.want || result.Final != c.final || !strings.Contains(said, c.words) {
				t.Errorf("%s, final: %t: %s", result.State, result.Final, said)
			}
		})
	}
}

func TestWhatTheTrialCannotTryIsListed(t *testing.T) {
	for more, want := range map[string]string{
		`livenessProbe: {exec: {command: [etcdctl]}}`:                                      "livenessProbe (it runs a command)",
		`livenessProbe: {httpGet: {port: 8080}}`:                                           "not known to be etcd's",
		`startupProbe: {tcpSocket: {port: 2381, host: localhost}}`:                         "names a host",
		`args: [--cert-file=/a, --key-file=/b]`:                                            "certificates",
		`args: ["--auth-token=jwt,priv-key=/a"]`:                                           "--auth-token",
		`args: [--log-outputs=/data/a/b], volumeMounts: [{name: data, mountPath: /data}]`:  "--log-outputs",
		`envFrom: [{secretRef: {name: more}}]`:                                             "Secret more",
		`env: [{name: GOGC, valueFrom: {secretKeyRef: {name: s, key: k}}}]`:                "variable GOGC",
		`env: [{name: ETCD_ROOT_PASSWORD, valueFrom: {secretKeyRef: {name: s, key: k}}}]`:  "",
		`env: [{name: GOMAXPROCS, valueFrom: {resourceFieldRef: {resource: limits.cpu}}}]`: "",
	} {
		_, notChecked := JobSpec(changed(t, more))
		checkNotChecked(t, notChecked, want)
	}
}

// Case SS-46 in test/checks/cases.
func TestTheScratchEtcdKnowsNoPeerAndNoPortOfTheMember(t *testing.T) {
	const file = `{Initial-Cluster: "a=http://real:2380", discovery-config: {discovery-endpoints: [real]}, data-dir: /real,
		listen-client-urls: "http://0.0.0.0:2379", snapshot-count: 8589934592}`
	for _, container := range []string{
		`command: [etcd, --config-file=/c/file], volumeMounts: [{name: c, mountPath: /c}]`,
		`command: [etcd, --initial-cluster, "a=http://real:2380", "--listen-client-urls=http://0.0.0.0:2379"],
			env: [{name: ETCD_DISCOVERY_SRV, value: real}, {name: ETCD_SNAPSHOT_COUNT, value: "8589934592"}]`,
	} {
		f := firstFactsOf(t, `{containers: [{name: etcd, `+container+`}], volumes: [{name: c, configMap: {name: c}}]}`)
		f.ConfigMaps = podspec.ConfigMaps{"c": {"file": strings.ReplaceAll(file, "\t", " ")}}
		pod := jobOf(f).Spec.Template
		gets := pod.Spec.Containers[len(pod.Spec.Containers)-1].String() + pod.Annotations[annotationConfig]
		if strings.Contains(gets, "real") || strings.Contains(gets, ":2379") || !strings.Contains(gets, "8589934592") {
			t.Errorf("the scratch etcd gets %s", gets)
		}
	}
}

func TestALogIsTriedOnAnEmptyDirThatNoOtherContainerFills(t *testing.T) {
	const logs = `volumeMounts: [{name: logs, mountPath: /logs}]`
	for init, want := range map[string]bool{``: true, `{name: init, ` + logs + `}`: false} {
		pod := jobOf(firstFactsOf(t, `{containers: [{name: etcd, command: [etcd, --log-outputs=/logs/a/b], `+logs+`}],
			initContainers: [`+init+`], volumes: [{name: logs, emptyDir: {}}]}`)).Spec.Template.Spec
		c := pod.Containers[len(pod.Containers)-1]
		mounted := slices.ContainsFunc(c.VolumeMounts, func(m corev1.VolumeMount) bool { return m.MountPath == "/logs" })
		if tried := slices.Contains(c.Args, "--log-outputs=/logs/a/b"); tried != want || mounted != want {
			t.Errorf("with %q: %q, %v", init, c.Args, c.VolumeMounts)
		}
	}
}

func TestARelativeLogIsLeftOutIfTheImageWorksOnTheDataVolume(t *testing.T) {
	for mountPath, want := range map[string]string{"/var/lib/etcd": "--log-outputs", "/data": ""} {
		_, notChecked := JobSpec(firstFactsOf(t, `{containers: [{name: etcd, image: "quay.io/coreos/etcd:v3.6.16",
			command: [etcd, --log-outputs=etcd.log], volumeMounts: [{name: data, mountPath: `+mountPath+`}]}]}`))
		checkNotChecked(t, notChecked, want)
	}
}

func TestAShortHealthTimeoutStillLetsEtcdStart(t *testing.T) {
	f := changed(t, "")
	f.Patience = time.Second
	if p := jobOf(f).Spec.Template.Spec.Containers[1].StartupProbe; p.FailureThreshold*p.PeriodSeconds != 20 {
		t.Error(p)
	}
}
