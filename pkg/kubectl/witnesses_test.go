package kubectl

import (
	"encoding/json"
	"math/rand/v2"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/snapshot"
)

func runsUnready(p *corev1.Pod) {
	p.Status.Conditions[0].Status, p.Status.ContainerStatuses[0].Ready = corev1.ConditionFalse, false
}

func TestStatusShowsAnyWordOfAnyWitness(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	word := func() string {
		letters := make([]byte, 12)
		for i := range letters {
			letters[i] = byte('g' + random.IntN(20))
		}
		return string(letters)
	}
	waits := func(reason, message string) func(*corev1.Pod) {
		return func(p *corev1.Pod) {
			runsUnready(p)
			p.Status.ContainerStatuses[0].State = corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: reason, Message: message}}
		}
	}
	for range 20 {
		inEvent, inOtherEvent, inMessage, inLog := word(), word(), word(), word()
		log, want := []string{`{"level":"warn","msg":"` + inLog + `"}`}, []string{inEvent, inOtherEvent}
		for range random.IntN(50) {
			log = append(log, `{"level":"info","msg":"`+word()+`"}`, `{"level":"warn","msg":"slow request"}`)
		}
		pod := runsUnready
		switch random.IntN(4) {
		case 0:
			pod, want = waits(word(), inMessage), append(want, inMessage)
		case 1:
			log = append(log, `{"level":"fatal","msg":"discovery failed"}`)
			fallthrough
		case 2:
			pod, want = crashing(1, inMessage), append(want, inMessage, inLog)
		default:
			want = append(want, inLog)
		}
		c := clusterThatLogs(log, 1+random.IntN(3), pod)
		c.kubeletReports(t, random.IntN(30), word(), inEvent)
		c.kubeletReports(t, random.IntN(30), []string{"FailedPostStartHook", "NetworkNotReady", "BackOff"}[random.IntN(3)], inOtherEvent)
		out := outputOf(t, c, "status", "etcd")
		for _, w := range want {
			if !strings.Contains(out, w) {
				t.Fatalf("no %s in:\n%s", w, out)
			}
		}
	}
}

func TestAHaltAtANewPodBlamesNothingWithoutEvidence(t *testing.T) {
	const stack = `","stacktrace":"go.etcd.io/etcd/server/v3/storage/backend.newBackend"}`
	variable := func(name string) func(*appsv1.StatefulSet) {
		return withEtcd(func(c *corev1.Container) { c.Env = append(c.Env, corev1.EnvVar{Name: name, Value: "x"}) })
	}
	dropsGroup := func(s *appsv1.StatefulSet) { s.Spec.Template.Spec.SecurityContext = &corev1.PodSecurityContext{} }
	for name, test := range map[string]struct {
		change            func(*appsv1.StatefulSet)
		log, quote, cause string
	}{
		"a disk that is not mounted": {
			variable("TEAM"), `{"level":"panic","msg":"failed to open database","error":"open /data/db: no such file or directory` + stack,
			"no such file", "Crashes",
		},
		"an innocent variable": {
			variable("TEAM"), `{"level":"fatal","msg":"invalid datadir; both member and proxy directories exist"}`, "proxy directories", "Crashes",
		},
		"a variable that the error names": {variable("GOMEMLIMIT"), "fatal error: malformed GOMEMLIMIT", "malformed", "TemplateFails"},
		"a key that cannot be read": {
			dropsGroup, `{"level":"error","msg":"problem loading JWT options","error":"open /token/jwt-token.pem: permission denied"}` + "\n" +
				strings.Repeat(`{"level":"info","msg":"closing etcd server"}`+"\n", 3) +
				`{"level":"fatal","msg":"discovery failed","error":"auth: invalid auth options"}`,
			"open /token/jwt-token.pem: permission denied", "Crashes",
		},
	} {
		c := haltedAtFirstPod(test.change, func(*corev1.Pod) {}, crashing(1, test.log))
		c.members[2] = snapshot.Member{Problem: snapshot.Unreachable}
		c.statusSays(t, test.quote, "replace-member")
		var shown struct {
			Faults []struct{ Cause, Command string }
		}
		c.out.Reset()
		c.run(t, "status", "etcd", "-o", "json")
		if err := json.Unmarshal(c.out.Bytes(), &shown); err != nil {
			t.Fatal(err)
		}
		if f := shown.Faults[0]; f.Cause != test.cause || !strings.Contains(f.Command, "rollout undo") {
			t.Errorf("%s: %+v", name, f)
		}
	}
}

func TestLaterNoiseHidesNoCause(t *testing.T) {
	const health = `{"level":"warn","msg":"/health error"}
{"level":"warn","msg":"serving /health false"}
{"level":"warn","msg":"waiting for ReadIndex"}`
	for cause, log := range map[string]string{
		"no such host": `{"level":"warn","msg":"prober","error":"lookup etcd-1: no such host"}` + "\n" + health,
		"no domain":    "etcd 11:59 ERROR ==> no domain\n" + strings.Repeat("etcd INFO  ==> a\n", 9) + "etcd INFO  ==> b\netcd INFO  ==> c",
		"no such user": "Error: no such user\nTraceback:\n  File a\n  File b\n  File c\nCalledProcessError",
		"AccessDenied": `{"level":"ERROR","msg":"upload failed","err":"AccessDenied"}`,
		"could not":    "",
	} {
		clusterThatLogs([]string{log}, 1, crashing(1, "")).statusSays(t, cause, "replace-member")
	}
	c := clusterThatLogs(nil, 1, imageMissing)
	for minutesAgo, message := range []string{"Error: ImagePullBackOff", "Error: ErrImagePull", "Failed to pull image: 429"} {
		c.kubeletReports(t, minutesAgo, "Failed", message)
	}
	c.statusSays(t, "Failed to pull image: 429", "replace-member")
}

func TestTheSameLongFaultIsToldOnce(t *testing.T) {
	c := clusterThatLogs(nil, 3, crashing(1, "panic: "+strings.Repeat("a long error ", 8)))
	c.statusSays(t, "also: etcd-2 has the same fault as etcd-0", "etcd-1 crashes")
}

func TestAChangedVolumeIsBlamedOnlyIfAnEventNamesIt(t *testing.T) {
	addsVolume := func(s *appsv1.StatefulSet) {
		s.Spec.Template.Spec.Volumes = []corev1.Volume{{Name: "tmp", VolumeSource: corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}}}
	}
	for message, isBlamed := range map[string]bool{`SetUp failed for volume "tmp"`: true, "failed to assign an IP address": false} {
		c := haltedAtFirstPod(addsVolume, func(*corev1.Pod) {}, func(p *corev1.Pod) { p.Status = corev1.PodStatus{Phase: corev1.PodPending} })
		c.members[2] = snapshot.Member{Problem: snapshot.Unreachable}
		c.kubeletReports(t, 1, "Failed", message)
		if out := outputOf(t, c, "status", "etcd", "-o", "json"); strings.Contains(out, "TemplateFails") != isBlamed {
			t.Errorf("%s:\n%s", message, out)
		}
	}
}

func TestNoChangeOfAnUnlockedTemplateRestartsTheLastMemberThatRuns(t *testing.T) {
	c := clusterThatLogs(nil, 2, func(p *corev1.Pod) {
		crashing(137, "")(p)
		p.Status.ContainerStatuses[0].LastTerminationState.Terminated.Reason = "OOMKilled"
	})
	c.members[2].Leader, c.members[2].Read = 0, snapshot.No
	c.updateStatefulSet(t, newStatefulSet(rolledByKubernetes))
	c.statusSays(t, "First set the update strategy OnDelete", "delete pod")
}

func TestTheTraceOfAProbeReachesNoPipeline(t *testing.T) {
	c := newTestCluster(newStatefulSet(markConverged), newPod(0, oldRevision), newPod(1, oldRevision, runsUnready), newPod(2, oldRevision))
	c.kubeletReports(t, 1, "Unhealthy", "Readiness probe failed: + etcdctl --user root:hunter2 endpoint health\nError: unhealthy cluster")
	if out := outputOf(t, c, "wait", "etcd", "--timeout=0"); strings.Contains(out, "hunter2") || !strings.Contains(out, "unhealthy cluster") {
		t.Error(out)
	}
}
