package fn

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd/members"
)

// seesMembers lets the function reach the healthy members of the fake cluster.
func seesMembers(w *blindWorld) {
	w.handler.Observer.NewEtcdAPI = func(snapshot.Limits) members.API { return w.fakeCluster }
}

func dropsPackets(w *blindWorld) { w.checkTime = 3500 * time.Millisecond }

// hasSettings changes the settings of an idle StatefulSet whose members the function can reach.
func hasSettings(text string) func(*blindWorld) {
	return func(w *blindWorld) {
		seesMembers(w)
		w.StatefulSet = w.StatefulSet.DeepCopy()
		w.StatefulSet.Annotations[keys.AnnotationConfig] = "settings"
		if text != "" {
			w.ConfigMaps["settings"] = &corev1.ConfigMap{Data: map[string]string{"config.yaml": text}}
		}
	}
}

// asks repeats the request with this pause until it is allowed, or the time is over. It returns the last refusal.
func (w *blindWorld) asks(pod string, pause, limit time.Duration) (allowed bool, why string) {
	for end := time.Now().Add(limit); time.Now().Before(end); time.Sleep(pause) {
		answer := w.review(pod, "{}")
		if answer.Allowed {
			return true, ""
		}
		why = answer.Result.Message
	}
	return false, why
}

// Case SS-52 in test/checks/cases.
func TestAMistakeInOurOwnSettingsHoldsNoDrain(t *testing.T) {
	for name, change := range map[string]func(*blindWorld){
		"valid settings":           hasSettings("cooldownSeconds: 30"),
		"a misspelt key":           hasSettings("cooldownSecond: 30"),
		"a misspelt time zone":     hasSettings(`windows: [{from: "22:00", to: "04:00", timeZone: Europe/Berln}]`),
		"the ConfigMap is pruned":  hasSettings(""),
		"no YAML":                  hasSettings("cooldownSeconds: [30"),
		"another StatefulSet":      hasSettings("stsName: other\nnamespace: other"),
		"a scheme that etcd lacks": hasSettings("tls: {enabled: true}"),
		"a limit above another":    hasSettings("gates: {databaseBelowQuota: {note: 0.99}}"),
		"the ConfigMap may not be read": func(w *blindWorld) {
			hasSettings("cooldownSeconds: 30")(w)
			w.Fails["get configmap settings"] = slices.Repeat([]error{forbidden("configmaps")}, 10000)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newBlindWorld(t, false)
				change(w)
				healthy := w.Members[2]
				w.Members[2] = new(unreachable())
				if allowed, why := w.asks("etcd-1", time.Minute, 5*time.Minute); allowed || !strings.Contains(why, "etcd-2") {
					t.Fatalf("beside a member that hangs: allowed %t; %s", allowed, why)
				}
				w.Members[2] = healthy
				if got := w.review("etcd-1", "{}"); !got.Allowed {
					t.Errorf("beside healthy members: %s", got.Result.Message)
				}
			})
		})
	}
}

func TestADrainKeepsToTheValidKeysBesideAMistake(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newBlindWorld(t, false)
		hasSettings("cooldownSeconds: 86400\nwindow: never")(w)
		w.Pods["etcd-2"].Status.ContainerStatuses[0].RestartCount = 1 // so it needs its cool-down
		if got := w.review("etcd-1", "{}"); got.Allowed || !strings.Contains(got.Result.Message, "24h") {
			t.Errorf("%+v", got)
		}
	})
}

// A new chart has changed the labels in both the template and the budget. That budget has no pod yet, so it allows nothing.
func TestOnlyABudgetThatSelectsThePodHoldsItsDrain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, selects := newBlindWorld(t, false), map[string]string{"chart": "new"}
		seesMembers(w)
		w.PodDisruptionBudgets = []policyv1.PodDisruptionBudget{{Spec: policyv1.PodDisruptionBudgetSpec{Selector: &metav1.LabelSelector{MatchLabels: selects}}}}
		w.StatefulSet.Spec.Template.Labels, w.Pods["etcd-2"].Labels["chart"] = selects, "new"
		if w.review("etcd-2", "{}").Allowed {
			t.Error("the budget selects etcd-2")
		}
		if got := w.review("etcd-1", "{}"); !got.Allowed {
			t.Error(got.Result.Message)
		}
	})
}

// By its source, Cluster Autoscaler pauses 10 s between requests and gives up after 2 minutes.
func TestClusterAutoscalerGetsItsNodeFromABlindFunction(t *testing.T) {
	for name, checkTime := range map[string]time.Duration{"resets": 10 * time.Millisecond, "timeouts": 3500 * time.Millisecond} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newBlindWorld(t, false)
				w.checkTime = checkTime
				w.handler.Started = time.Now()
				if allowed, why := w.asks("etcd-1", 10*time.Second, 2*time.Minute); !allowed {
					t.Errorf("it has given up; the last refusal: %s", why)
				}
			})
		})
	}
}

// poolWorld drains all nodes at once, and kills what is left at the deadline, as the deletion of an EKS node group does.
// The pods have a readiness probe and a budget with maxUnavailable 1.
type poolWorld struct {
	*blindWorld
	restart time.Duration // from the eviction until the new pod is Ready
	mu      sync.Mutex
	down    map[int]bool
	most    int
	log     []string
}

func (p *poolWorld) setReady(i int, ready bool) {
	p.Mu.Lock()
	defer p.Mu.Unlock()
	name, now := fmt.Sprint("etcd-", i), metav1.NewTime(time.Now().Truncate(time.Second))
	pod := p.Pods[name].DeepCopy()
	if ready {
		pod.Status = newPod(name, "").Status
		pod.Status.Conditions[0].LastTransitionTime, pod.Status.ContainerStatuses[0].State.Running.StartedAt = now, now
	} else {
		pod.UID, pod.CreationTimestamp, pod.Status = pod.UID+"-again", now, corev1.PodStatus{Phase: corev1.PodPending}
	}
	p.Pods[name], p.cachedSet = pod, (*appsv1.StatefulSet)(nil)
}

// stop reports false if the budget refuses.
func (p *poolWorld) stop(i int, force bool, began time.Time, pods *sync.WaitGroup) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.down) > 0 && !force {
		return false
	}
	p.down[i] = true
	p.most = max(p.most, len(p.down))
	p.log = append(p.log, fmt.Sprintf("%.0f s%s", time.Since(began).Seconds(), map[bool]string{true: " killed"}[force]))
	p.setReady(i, false)
	pods.Go(func() {
		time.Sleep(p.restart)
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.down, i)
		p.setReady(i, true)
	})
	return true
}

// deletePool returns how many members were down at once, and when each pod stopped.
func deletePool(t *testing.T, function func(*blindWorld), pause, restart time.Duration) (most int, stops string) {
	synctest.Test(t, func(t *testing.T) {
		p := &poolWorld{blindWorld: newBlindWorld(t, false), restart: restart, down: map[int]bool{}}
		probe := &corev1.Probe{ProbeHandler: corev1.ProbeHandler{Exec: &corev1.ExecAction{Command: []string{"etcdctl", "version"}}}}
		p.StatefulSet = p.StatefulSet.DeepCopy()
		p.StatefulSet.Spec.Template.Spec.Containers[0].ReadinessProbe = probe
		for _, pod := range p.Pods {
			pod.Spec.Containers[0].ReadinessProbe = probe
		}
		if function != nil {
			function(p.blindWorld)
		}
		began := time.Now()
		deadline, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
		defer cancel()
		var all sync.WaitGroup
		for i := range 3 {
			all.Go(func() {
				time.Sleep(time.Duration(2-i) * 100 * time.Millisecond)
				for deadline.Err() == nil {
					passes := function == nil || p.review(fmt.Sprint("etcd-", i), "{}").Allowed
					if passes && p.stop(i, false, began, &all) {
						return
					}
					select {
					case <-time.After(pause):
					case <-deadline.Done():
					}
				}
				p.stop(i, true, began, &all)
			})
		}
		all.Wait()
		most, stops = p.most, strings.Join(p.log, ", ")
	})
	return most, stops
}

// Case SS-52 in test/checks/cases.
func TestADeletedPoolKeepsItsQuorumWheneverABudgetAloneWould(t *testing.T) {
	for _, c := range []struct {
		name     string
		function func(*blindWorld)
	}{{"sees", seesMembers}, {"blind", dropsPackets}, {"a misspelt key", hasSettings("cooldownSecond: 30")}} {
		for _, pause := range []time.Duration{5 * time.Second, time.Minute} {
			for _, restart := range []time.Duration{25 * time.Second, 45 * time.Second, 70 * time.Second, 90 * time.Second} {
				plain, plainStops := deletePool(t, nil, pause, restart)
				ours, stops := deletePool(t, c.function, pause, restart)
				report := t.Logf
				if ours > plain {
					report = t.Errorf
				}
				report("%s, asked every %s, a restart takes %s: %d down at once (%s); the budget alone: %d (%s)", c.name, pause, restart, ours, stops, plain, plainStops)
			}
		}
	}
}

// Case SS-51 in test/checks/cases.
func TestAMistakeInOurOwnSettingsLeavesNoPodWithoutANode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newBlindWorld(t, false)
		hasSettings("cooldownSecond: 30")(w)
		w.Outdated()
		w.MayDelete = true
		w.StatefulSet.Spec.Template.Spec.NodeSelector = map[string]string{"pool": "green"}
		w.Members[2], w.Pods["etcd-2"].Spec.NodeName = new(unreachable()), ""
		w.Pods["etcd-2"].Status = corev1.PodStatus{
			Phase:      corev1.PodPending,
			Conditions: []corev1.PodCondition{{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Reason: "Unschedulable"}},
		}
		w.Pods["etcd-2"].CreationTimestamp = metav1.Now()
		sendEvent(t, w.handler, divergedEvent())
		if got := partition(w.StatefulSet); got != 2 {
			t.Errorf("partition %d: %s", got, w.StatefulSet.Annotations[keys.AnnotationMessage])
		}
	})
}
