package observe

import (
	"errors"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/settings"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/roll"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// decide makes an observation of the fake cluster, and the decision for it.
func decide(t *testing.T, cluster *fakeCluster) (*Observation, roll.Decision) {
	t.Helper()
	s, d, err := newObserver(cluster).Decide(t.Context(), target, roll.Intent{})
	if err != nil {
		t.Fatal(err)
	}
	return s, d
}

func TestAnInvalidConfigurationBlocksWithAMessage(t *testing.T) {
	for name, c := range map[string]struct {
		annotation, value string            // of the StatefulSet
		configMap         *corev1.ConfigMap // with the name roll; nil if there is none
		err               error             // when etcdroll reads this ConfigMap
	}{
		"no ConfigMap": {keys.AnnotationConfig, "roll", nil, nil},
		"no key":       {keys.AnnotationConfig, "roll", &corev1.ConfigMap{}, nil},
		"no right":     {keys.AnnotationConfig, "roll", nil, forbidden("configmaps")},
		"no name":      {keys.AnnotationConfig, "../x", nil, nil},
		"unknown key":  {keys.AnnotationConfig, "roll", &corev1.ConfigMap{Data: map[string]string{settings.ConfigKey: "x: 1"}}, nil},
		"bad override": {keys.AnnotationOverride, "yes please", nil, nil},
		"bad release":  {keys.AnnotationRelease, "a=b", nil, nil},
	} {
		cluster := newFakeCluster(3).withNewTemplate()
		cluster.StatefulSet.Annotations[c.annotation] = c.value
		cluster.ConfigMaps["roll"] = c.configMap
		cluster.Fails["get configmap roll"] = []error{c.err}
		_, d := decide(t, cluster)
		if d.Outcome != roll.Blocked || d.Reason != rollout.ReasonConfigInvalid || !golden.Matches(t, name, d.Message) || d.Disruption() > 0 {
			t.Errorf("%s: %s %s: %s", name, d.Outcome, d.Reason, d.Message)
		}
	}
}

// Decide reports an invalid configuration as a decision, because the user must correct it. A failed
// request is an error instead, because the next one may succeed.
func TestAFailedRequestIsNoInvalidConfiguration(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	cluster.StatefulSet.Annotations[keys.AnnotationConfig] = "roll"
	cluster.Fails["get configmap roll"] = []error{errors.New("connection reset")}
	if _, _, err := newObserver(cluster).Decide(t.Context(), target, roll.Intent{}); err == nil {
		t.Error("Decide returned no error for the failed request")
	}
}

func TestMembersAreNotAskedIfTheConfigurationIsInvalid(t *testing.T) {
	cluster := newFakeCluster(3) // up to date; with a valid configuration, etcdroll would ask the members and mark it as converged
	cluster.StatefulSet.Annotations[keys.AnnotationConfig] = "missing"
	if _, d := decide(t, cluster); d.Outcome != roll.Blocked || d.Reason != rollout.ReasonConfigInvalid || cluster.Probes > 0 {
		t.Errorf("%s %s, %d probes", d.Outcome, d.Reason, cluster.Probes)
	}
}

// With partition 0, Kubernetes would replace all pods without etcdroll.
func TestAnUnlockedStatefulSetIsLockedEvenIfTheConfigurationIsInvalid(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	cluster.StatefulSet.Spec.UpdateStrategy.RollingUpdate.Partition = new(int32(0))
	cluster.StatefulSet.Annotations[keys.AnnotationConfig] = "missing"
	if _, d := decide(t, cluster); d.Step != rollout.StepLock {
		t.Errorf("%s %s", d.Outcome, d.Reason)
	}
}

// The local clock may be wrong. It only measures how much time has passed. In this test, each look
// at the local clock moves it forward by two seconds.
func TestNowIsTheTimeOfTheAPIServerPlusTheTimeThatPassed(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	local := time.Date(2031, 1, 1, 0, 0, 0, 300_000_000, time.UTC) // the local clock is years ahead
	o := newObserver(cluster)
	o.Clock = func() time.Time { local = local.Add(2 * time.Second); return local }
	s, d, err := o.Decide(t.Context(), target, roll.Intent{})
	if err != nil {
		t.Fatal(err)
	}
	if !s.Now.Equal(noon.Add(2*time.Second)) || !d.Write.Record.Started.Equal(s.Now) {
		t.Errorf("now %v, and the rollout began at %v", s.Now, d.Write.Record.Started)
	}
	if s.SinceFullSecond != 300*time.Millisecond { // the API server's time has whole seconds; the local clock adds the fraction
		t.Errorf("SinceFullSecond is %v", s.SinceFullSecond)
	}
	cluster.Now = time.Time{} // the API server or a proxy sends no Date header
	s, _, err = o.Decide(t.Context(), target, roll.Intent{})
	if err != nil || s.Now.Year() != 2031 || s.SinceFullSecond != 0 { // Now is the local time, which has its fraction already
		t.Errorf("without a Date: %v, %v", s.Now, err)
	}
}

// If etcdroll has no right to list the PodDisruptionBudgets, it ignores them.
// Case SS-27 in test/checks/cases.
func TestBudgetThatAllowsNothingHoldsTheStep(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	cluster.PodDisruptionBudgets = []policyv1.PodDisruptionBudget{{ObjectMeta: metav1.ObjectMeta{Name: "etcd"}, Spec: policyv1.PodDisruptionBudgetSpec{Selector: &metav1.LabelSelector{}}}}
	if _, d := decide(t, cluster); d.Outcome != roll.Blocked || !strings.Contains(d.Message, "DisruptionAllowed") {
		t.Errorf("%s: %s", d.Outcome, d.Message)
	}
	cluster.PodDisruptionBudgets = nil
	cluster.Fails["list budgets"] = []error{forbidden("poddisruptionbudgets")}
	if s, d := decide(t, cluster); d.Step != rollout.StepReplace || s.Budget.Read != snapshot.No {
		t.Errorf("without the right to list: %s: %s", d.Outcome, d.Message)
	}
}

// A typo must not cause 900 requests.
func TestTooManyReplicasCauseFewRequests(t *testing.T) {
	cluster := newFakeCluster(3)
	cluster.StatefulSet.Spec.Replicas = new(int32(900))
	_, d := decide(t, cluster)
	if d.Reason != rollout.ReasonStatefulSetUnsupported || len(cluster.Calls) > 1+snapshot.MaxReplicas {
		t.Errorf("%s after %d calls", d.Reason, len(cluster.Calls))
	}
}

// The record of the rollout is in one annotation, and the halt in others. So etcdroll still sees that
// it has nothing to do (roll.Done) until a person resumes the rollout.
func TestAHaltCountsEvenIfTheRecordIsUnreadable(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	cluster.StatefulSet.Annotations = map[string]string{
		keys.AnnotationRollout: "{", keys.AnnotationPhase: "Halted",
		keys.AnnotationHaltID: "etcd-b-7", keys.AnnotationHaltedRevision: fixture.NewRevision, keys.AnnotationReason: "NotReady",
	}
	if _, d := decide(t, cluster); d.Outcome != roll.Done || d.Reason != rollout.ReasonNotReady || d.Write != nil && d.Write.Status.HaltID != "etcd-b-7" {
		t.Errorf("%s %s, %d probes", d.Outcome, d.Reason, cluster.Probes)
	}
}

// A halted rollout waits for a person. So etcdroll needs neither the state of the members
// nor a password.
func TestMembersOfAHaltedSetAreNotAsked(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	cluster.StatefulSet.Annotations[keys.AnnotationHaltID], cluster.StatefulSet.Annotations[keys.AnnotationHaltedRevision] = "etcd-b-7", fixture.NewRevision
	cluster.StatefulSet.Annotations[keys.AnnotationConfig] = "roll"
	cluster.ConfigMaps["roll"] = &corev1.ConfigMap{Data: map[string]string{settings.ConfigKey: "auth: {secretName: s}"}}
	decide(t, cluster)
	if cluster.Probes > 0 || cluster.Count("get secret s") > 0 {
		t.Errorf("%d probes, calls %v", cluster.Probes, cluster.Calls)
	}
}

// A pod of another owner would receive the credentials.
func TestOnlyPodsOfTheSetAreContacted(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	cluster.Pods["etcd-2"].OwnerReferences = nil
	cluster.Pods["etcd-2"].Status.PodIP = "10.9.9.9"
	s, _ := decide(t, cluster)
	if len(s.connection.Endpoints) == 3 && !s.connection.Endpoints[2].Absent {
		t.Errorf("etcdroll connects to a pod without an owner at %s", s.connection.Endpoints[2].Address)
	}
}

// A person who sets this annotation wants a pause. A typing error must not let the rollout continue.
func TestEveryValueExceptFalseAndEmptyPauses(t *testing.T) {
	for value, want := range map[string]bool{"true": true, "false": false, "": false, "True": true, "yes": true, "0": true} {
		if got := keys.IsPaused(map[string]string{keys.AnnotationPaused: value}); got != want {
			t.Errorf("paused: %q gives %t", value, got)
		}
	}
	if keys.IsPaused(nil) {
		t.Error("a StatefulSet without the annotation is paused")
	}
}

func TestAnUnreadableRecordIsEmptyAndAnError(t *testing.T) {
	for _, text := range []string{"{", `{"seq":"x"}`, `[]`, `{"seq":-1}`, `{"cluster":"zz"}`} {
		got, err := readRecord(text)
		if err == nil || got.Seq != 0 || got.Step != nil {
			t.Errorf("%s: record %+v, error %v", text, got, err)
		}
	}
	if _, err := readRecord(""); err != nil {
		t.Errorf("no record at all: %v", err)
	}
}

// The running pod still has a preStop hook that removes its member. The new template has none,
// but Kubernetes runs the hook of the running pod.
func TestAPodWithARiskyOldHookIsNotReplaced(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	cluster.Pods["etcd-1"].Spec.Containers[0].Lifecycle = &corev1.Lifecycle{PreStop: &corev1.LifecycleHandler{Exec: &corev1.ExecAction{Command: []string{"etcdctl", "member", "remove", "1"}}}}
	if _, d := decide(t, cluster); d.Disruption() > 0 || !golden.Matches(t, "", d.Message) {
		t.Errorf("%s: %s", d.Outcome, d.Message)
	}
}

func readRecord(text string) (rollout.Record, error) {
	state := stored.Read(map[string]string{keys.AnnotationRollout: text})
	return state.Record, state.RecordErr
}
