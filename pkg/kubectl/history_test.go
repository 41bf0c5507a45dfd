package kubectl

import (
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// twoRollouts is an annotation with two rollouts. The first one ended early, because the template
// changed again. The second one finished.
const twoRollouts = `[{"target":"` + newRevision + `","started":"2026-11-28T23:10:00Z","finished":"2026-11-29T07:00:00Z","superseded":true,"steps":4,"moves":1,` +
	`"unplannedElections":0,"firstTerm":2,"lastTerm":3,"worstLag":0,"attempts":{"2":1},"pods":{"2":{"began":"2026-11-28T23:10:10Z"}},` +
	`"stops":[{"phase":"Blocked","reason":"GatesFailed","message":"NoAlarms: etcd-1 reports NOSPACE (needed: none)","from":"2026-11-28T23:10:02Z","until":"2026-11-28T23:10:08Z"},` +
	`{"phase":"Halted","reason":"NotReady","message":"etcd-2 is not Ready 5m0s after its replacement began: exit code 2","from":"2026-11-28T23:15:10Z"}]},` +
	`{"target":"` + oldRevision + `",` +
	`"started":"2026-11-30T11:00:00Z","finished":"2026-11-30T11:03:10Z","steps":11,"moves":2,"unplannedElections":0,"firstTerm":3,"lastTerm":5,"worstLag":4,` +
	`"attempts":{"0":1,"1":2,"2":1},"pods":{"2":{"began":"2026-11-30T11:00:10Z","ready":"2026-11-30T11:00:21Z","finished":"2026-11-30T11:00:55Z"},` +
	`"1":{"began":"2026-11-30T11:01:00Z","ready":"2026-11-30T11:01:12Z","finished":"2026-11-30T11:01:50Z"}},"overrides":["DatabaseBelowQuota: defragmented by hand on Tuesday"]}]`

// testEvent returns an Event about the StatefulSet etcd with this UID.
func testEvent(name, message, controller string, statefulSet types.UID, eventType string) *corev1.Event {
	reason, message, _ := strings.Cut(message, ": ")
	return &corev1.Event{
		ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: name}, Reason: reason, Message: message, Type: eventType, ReportingController: controller,
		InvolvedObject: corev1.ObjectReference{Kind: "StatefulSet", Name: "etcd", UID: statefulSet},
		EventTime:      metav1.NewMicroTime(noon.Add(-time.Minute)),
	}
}

func showHistory(t *testing.T, objects ...runtime.Object) string {
	t.Helper()
	cluster := newTestCluster(objects...)
	if code, text := cluster.run(t, "history", "etcd"); code != plugin.ExitDone {
		t.Fatal(text)
	}
	return cluster.out.String()
}

func TestHistoryShowsTheRolloutsAndTheLatestEvents(t *testing.T) {
	set := newStatefulSet(func(s *appsv1.StatefulSet) {
		markConverged(s)
		s.Annotations[keys.AnnotationHistory] = twoRollouts
	})
	out := showHistory(t, set,
		testEvent("a", "Replacing: Kubernetes may now replace etcd-0", keys.ReportingController, uid, "Normal"),
		testEvent("b", "NotReady: etcd-0 is not Ready 5m0s after its replacement began", keys.ReportingController, uid, "Warning"),
		testEvent("c", "SuccessfulDelete: delete Pod etcd-0", "statefulset-controller", uid, "Normal"),
		testEvent("d", "Converged: every pod runs the new revision", keys.ReportingController, "uid-of-an-earlier-set", "Normal"))
	wantOutput(t, "history", out)
	for _, other := range []string{"SuccessfulDelete", "Converged"} {
		if strings.Contains(out, other) {
			t.Errorf("%s is an event of another controller or of an earlier StatefulSet", other)
		}
	}
}

func TestTheHaltedRolloutIsTheLastOneInTheHistory(t *testing.T) {
	out := showHistory(t, newStatefulSet(markHalted, func(s *appsv1.StatefulSet) {
		s.Annotations[keys.AnnotationHistory] = twoRollouts
		s.Annotations[keys.AnnotationRollout] = `{"uid":"uid-set","seq":7,"target":"etcd-c","started":"2026-11-30T11:54:00Z",` +
			`"stops":[{"phase":"Halted","reason":"PodBroken","message":"etcd-2 is broken","from":"2026-11-30T11:55:00Z"}]}`
	}))
	if !golden.Matches(t, "", out) {
		t.Error(out)
	}
}

// A person has edited the annotation, so it is no longer valid JSON.
func TestHistoryTellsThatItCannotReadTheAnnotation(t *testing.T) {
	out := showHistory(t, newStatefulSet(func(s *appsv1.StatefulSet) { s.Annotations = map[string]string{keys.AnnotationHistory: "{"} }))
	if !golden.Matches(t, "", out) || !strings.Contains(out, keys.AnnotationHistory) {
		t.Error(out)
	}
}

func TestHistoryWithoutARollout(t *testing.T) {
	forming := newStatefulSet(func(s *appsv1.StatefulSet) {
		s.Annotations[keys.AnnotationRollout] = `{"uid":"uid-set","seq":1}` // etcdroll has written this, but started no rollout
	})
	if out := showHistory(t, forming); !golden.Matches(t, "forming", out) {
		t.Errorf("a StatefulSet whose first pods start has no rollout: %s", out)
	}
	if out := showHistory(t, newStatefulSet()); !golden.Matches(t, "no rollout", out) {
		t.Error(out)
	}
}

func TestHistoryHasTheTimesOfAnElectionAndOfAReplacedMember(t *testing.T) {
	out := showHistory(t, newStatefulSet(markConverged, func(s *appsv1.StatefulSet) {
		s.Annotations[keys.AnnotationHistory] = `[{"target":"etcd-a","started":"2026-11-30T11:00:00Z","finished":"2026-11-30T11:03:00Z",` +
			`"pods":{"2":{"began":"2026-11-30T11:00:10Z"}},"unplannedElections":1,"elections":[{"at":"2026-11-30T11:01:07Z","from":-1,"to":0}],` +
			`"replaced":[{"index":1,"at":"2026-11-30T11:40:00Z"}]}]`
	}))
	if !strings.Contains(out, "11:01:07  unplanned election") || !strings.Contains(out, "etcd-1 was replaced at 2026-11-30T11:40:00Z") {
		t.Error(out)
	}
}

func TestHistoryLeavesOutTheEventsThatItHasTold(t *testing.T) {
	set := newStatefulSet(markConverged, func(s *appsv1.StatefulSet) { s.Annotations[keys.AnnotationHistory] = twoRollouts })
	inFirst, inSecond := noon.Add(-36*time.Hour), noon.Add(-59*time.Minute)
	for _, test := range []struct {
		text, kind string
		at         time.Time
		isShown    bool
	}{
		{"Replacing: restarting etcd-1 (2 of 2)", "Normal", inSecond, false},
		{"Blocked: GatesFailed: NoAlarms: etcd-1 reports NOSPACE (needed: none)", "Warning", inFirst, false},
		{"Blocked: GatesFailed: CaughtUp: etcd-1 is behind", "Warning", inFirst, true},
		{"Relocked: FoundUnlocked: the StatefulSet was unlocked", "Warning", inSecond, true},
		{"Evicting: etcd-2 may be evicted now", "Normal", inSecond, true},
		{"LeaderMoved: leadership moved", "Normal", noon, true},
	} {
		event := testEvent("a", test.text, keys.ReportingController, uid, test.kind)
		event.EventTime.Time = test.at
		if out := showHistory(t, set, event); strings.Contains(out, test.text) != test.isShown {
			t.Errorf("%s:\n%s", test.text, out)
		}
		for _, flag := range []string{"--events=5", "-o=json"} {
			c := newTestCluster(set, event)
			if c.run(t, "history", "etcd", flag); !strings.Contains(c.out.String(), event.Reason) {
				t.Errorf("%s lacks %s", flag, test.text)
			}
		}
	}
}

// aNight has a crash that a revert ends, two drains, and a refused template with its revert.
func aNight(s *appsv1.StatefulSet) {
	markConverged(s)
	at := func(clock string) string { return `"2026-11-30T` + clock + `Z"` }
	s.Annotations[keys.AnnotationHistory] = `[{"target":"etcd-a","started":` + at("00:00:00") + `,"finished":` + at("00:00:05") + `},` +
		`{"target":"etcd-b","started":` + at("01:00:00") + `,"finished":` + at("01:01:40") + `,"superseded":true,` +
		`"jobs":{"before":` + at("01:00:08") + `,"beforeJob":"etcd-before-1f2e"},"pods":{"2":{"began":` + at("01:00:10") + `}}},` +
		`{"target":"etcd-a","started":` + at("01:01:40") + `,"finished":` + at("01:02:20") + `,` +
		`"pods":{"2":{"began":` + at("01:01:41") + `,"ready":` + at("01:01:46") + `}}},` +
		`{"target":"etcd-c","started":` + at("05:00:00") + `,"finished":` + at("05:10:00") + `,"superseded":true,` +
		`"stops":[{"phase":"Blocked","reason":"GatesFailed","message":"UpgradeSupported: a downgrade","from":` + at("05:00:01") + `}]},` +
		`{"target":"etcd-a","started":` + at("05:10:00") + `,"finished":` + at("05:10:00") + `}]`
	s.Annotations[keys.AnnotationRollout] = strings.TrimSuffix(s.Annotations[keys.AnnotationRollout], "}") +
		`,"problems":[{"index":2,"code":"ContainerCrashes","from":` + at("01:00:12") + `,"until":` + at("01:01:46") + `}],` +
		`"evicted":[{"index":1,"node":"node-1","at":` + at("03:00:00") + `},` +
		`{"index":0,"node":"node-0","at":` + at("03:00:42") + `,"waitedSeconds":42,"blind":true}]}`
}

func TestHistoryTellsTheCrashAndTheDrainsOfANight(t *testing.T) {
	wantOutput(t, "history-of-a-night", showHistory(t, newStatefulSet(aNight)))
}

func TestRemovePrintsTheHistoryThatItErases(t *testing.T) {
	cluster := clusterWithEtcdroll(newStatefulSet(aNight))
	_, story, _ := strings.Cut(showHistory(t, newStatefulSet(aNight)), "\n")
	if code, text := cluster.run(t, "remove", "etcd"); code != plugin.ExitDone || !strings.Contains(cluster.out.String(), story) {
		t.Errorf("exit code %d: %s%s", code, cluster.out.String(), text)
	}
}

func TestStatusNamesEvictionsThatKeepARolloutFromItsTurn(t *testing.T) {
	for count, isNamed := range map[int]bool{3: false, 4: true} {
		evicted := strings.Repeat(`,{"index":0,"at":"2026-11-30T11:58:00Z"}`, count)[1:]
		cluster := clusterWithEtcdroll(newStatefulSet(changeTemplate, func(s *appsv1.StatefulSet) {
			s.Annotations[keys.AnnotationPhase], s.Annotations[keys.AnnotationReason] = "Rolling", "CoolingDown"
			s.Annotations[keys.AnnotationRollout] = `{"uid":"uid-set","seq":7,"target":"` + newRevision +
				`","started":"2026-11-30T11:54:00Z","evicted":[` + evicted + `]}`
		}))
		cluster.run(t, "status", "etcd")
		if out := cluster.out.String(); strings.Contains(out, "evictions have come") != isNamed || strings.Contains(out, "no action needed") == isNamed {
			t.Errorf("%d evictions: %s", count, out)
		}
	}
}
