package trigger

import (
	"slices"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// startCache returns a cache of the API server's objects, and a channel with the changes that it reports.
func startCache(t *testing.T, api *fakeAPIServer) (*Cache, chan string) {
	t.Helper()
	clients, err := connect(Options{Kubeconfig: api.kubeconfig(t)}, NewMetrics())
	if err != nil {
		t.Fatal(err)
	}
	c := newCache(t.Context(), clients, Scope{Namespaces: []string{"prod", "test"}})
	changes := make(chan string, 100)
	err = c.Sync(t.Context(), 30*time.Second, func(key string, byRollFn bool) {
		if byRollFn {
			key += " by roll-fn"
		}
		changes <- key
	})
	if err != nil {
		t.Fatal(err)
	}
	for len(changes) > 0 { // drop the reports about the initial objects
		<-changes
	}
	return c, changes
}

func TestTheCacheKeepsOnlyWhatADecisionNeeds(t *testing.T) {
	api := newAPIServer(t)
	api.put("statefulsets", newStatefulSet("etcd", func(set *appsv1.StatefulSet) { set.Annotations[keys.AnnotationHistory] = "[]" }))
	for i := range 3 {
		api.put("pods", newPod("etcd", i, "new"))
	}
	cache, _ := startCache(t, api)
	set, observed, found := cache.Observe("prod/etcd", time.Now())
	if !found || !observed.Converged() || !roll.Next(observed).NothingToDo() {
		t.Errorf("found %t, decision %+v, want nothing to do", found, roll.Next(observed))
	}
	if len(set.Spec.Template.Labels) > 0 || set.Annotations["other"]+set.Annotations[keys.AnnotationHistory] != "" || set.Labels["app"] != "" || set.ManagedFields != nil {
		t.Errorf("the cache keeps too much: %v", set)
	}
	if _, _, found := cache.Observe("prod/other", time.Now()); found {
		t.Error("found a StatefulSet that does not exist")
	}
}

// After a rollout, roll-fn still owns the partition field. The trigger must send an event, so that roll-fn gives the field up.
// Otherwise the owner of the StatefulSet would get a conflict when they apply the manifest again.
// Case PU-07 in test/checks/cases.
func TestTheCacheKeepsWhoOwnsThePartitionField(t *testing.T) {
	api := newAPIServer(t)
	api.put("statefulsets", newStatefulSet("etcd", func(set *appsv1.StatefulSet) {
		set.ManagedFields = []metav1.ManagedFieldsEntry{fixture.PartitionSetBy(keys.FieldManager)}
	}))
	cache, _ := startCache(t, api)
	if _, observed, _ := cache.Observe("prod/etcd", time.Now()); !observed.OwnsPartitionField || roll.Next(observed).NothingToDo() {
		t.Errorf("the cache says that roll-fn owns the field: %t; the trigger sees nothing to do", observed.OwnsPartitionField)
	}
}

func TestEachUpdateOfAPodIsReportedWhileItsRolloutIsHalted(t *testing.T) {
	api := newAPIServer(t)
	api.put("statefulsets", newStatefulSet("etcd"))
	api.put("statefulsets", newStatefulSet("halted", func(set *appsv1.StatefulSet) { set.Annotations[keys.AnnotationHaltID] = "h" }))
	putPods := func() { api.put("pods", newPod("etcd", 0, "new")); api.put("pods", newPod("halted", 0, "new")) }
	putPods()
	_, changes := startCache(t, api)
	putPods()
	if got := <-changes; got != "prod/halted" {
		t.Errorf("reported %s", got)
	}
}

// After a change by roll-fn, the trigger waits for roll-fn's response, which contains the next event. After any other change, it
// sends an event itself.
func TestEachChangeIsReportedAndSaysWhetherRollFnMadeIt(t *testing.T) {
	api := newAPIServer(t)
	api.put("statefulsets", newStatefulSet("etcd"))
	api.put("pods", newPod("etcd", 0, "new"))
	_, changes := startCache(t, api)
	for _, c := range []struct {
		name, want string
		change     func()
	}{
		{"a new template", "prod/etcd", func() {
			api.put("statefulsets", newStatefulSet("etcd", func(set *appsv1.StatefulSet) { set.Generation++ }))
		}},
		{"a step of roll-fn", "prod/etcd by roll-fn", func() {
			api.put("statefulsets", newStatefulSet("etcd", func(set *appsv1.StatefulSet) {
				set.Annotations[keys.AnnotationRollout] = strings.Replace(set.Annotations[keys.AnnotationRollout], `"seq":4`, `"seq":5`, 1)
			}))
		}},
		{"a refused eviction", "prod/etcd by roll-fn", func() {
			api.put("statefulsets", newStatefulSet("etcd", func(set *appsv1.StatefulSet) {
				set.Annotations[keys.AnnotationRollout] = strings.Replace(set.Annotations[keys.AnnotationRollout], `"seq":4`, `"seq":5`, 1)
				set.Annotations[keys.AnnotationEvictionRefused] = "review-1: etcd-1 is starting"
			}))
		}},
		{"a pod on another revision", "prod/etcd", func() { api.put("pods", newPod("etcd", 0, "old")) }},
		{"a deleted pod", "prod/etcd", func() { api.remove("pods", "prod/etcd-0") }},
		{"a deleted StatefulSet", "prod/etcd", func() { api.remove("statefulsets", "prod/etcd") }},
	} {
		c.change()
		select {
		case got := <-changes:
			if got != c.want {
				t.Errorf("%s is reported as %q, want %q", c.name, got, c.want)
			}
		case <-time.After(30 * time.Second):
			t.Errorf("%s is not reported", c.name)
		}
	}
}

// Case CG-08 in test/checks/cases.
func TestAfterANewListOnlyChangedObjectsAreReported(t *testing.T) {
	api := newAPIServer(t)
	api.put("statefulsets", newStatefulSet("etcd"))
	api.put("statefulsets", newStatefulSet("other"))
	_, changes := startCache(t, api)
	api.expireWatches()
	api.put("statefulsets", newStatefulSet("other", func(set *appsv1.StatefulSet) { set.Generation++ }))
	eventually(t, "the expired watches are refused, so the informers list all objects again", api.watchesRefused)
	if got := <-changes; got != "prod/other" || len(changes) > 0 {
		t.Errorf("reported %s and %d more", got, len(changes))
	}
}

// A watch can stop reporting changes although its connection is open. So the informers ask the API server to end each watch
// after some minutes, and start a new one.
// Cases KN-19 and CG-06 in test/checks/cases.
func TestNoWatchLastsLongerThanTenMinutes(t *testing.T) {
	api := newAPIServer(t)
	startCache(t, api)
	api.mu.Lock()
	defer api.mu.Unlock()
	if len(api.timeouts) == 0 || slices.Max(api.timeouts) > 600 || slices.Min(api.timeouts) == 0 {
		t.Errorf("the watches last for %v seconds", api.timeouts)
	}
}
