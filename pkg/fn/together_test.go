package fn

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/etcd/members"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/test/lib/reviews"
)

// slowMembers answers only after the read of a member without peers has timed out.
type slowMembers struct{ *fakeCluster }

func (m slowMembers) Probe(ctx context.Context, endpoints []etcd.Endpoint, who etcd.Credentials) etcd.Reading {
	select {
	case <-time.After(3 * time.Second):
	case <-ctx.Done():
	}
	return m.fakeCluster.Probe(ctx, endpoints, who)
}

// newWorldWithSickMember has a last member that has lost its peers. Its pod has no probe, and stays Ready.
func newWorldWithSickMember(t *testing.T, replicas int, broker bool) *blindWorld {
	t.Helper()
	w := newBlindWorldOf(t, replicas, broker)
	w.handler.Observer.NewEtcdAPI = func(snapshot.Limits) members.API { return slowMembers{w.fakeCluster} }
	w.Members[replicas-1].Read = snapshot.No
	return w
}

// A node group is deleted, so all pods are asked for, again and again. Only the eviction of the sick member can pass.
// Case SS-52 in test/checks/cases.
func TestRequestsThatComeTogetherDoNotStarveTheOneThatHelps(t *testing.T) {
	for _, replicas := range []int{3, 5, 9} {
		for _, broker := range []bool{false, true} {
			for _, apart := range []time.Duration{0, 1500 * time.Millisecond} {
				for _, sickAfter := range []time.Duration{0, time.Second, 4 * time.Second, 20 * time.Second} {
					t.Run(fmt.Sprintf("%d pods, broker %t, %s apart, the sick one after %s", replicas, broker, apart, sickAfter), func(t *testing.T) {
						synctest.Test(t, func(t *testing.T) {
							newWorldWithSickMember(t, replicas, broker).checkSickMemberGoesAtOnce(apart, sickAfter)
						})
					})
				}
			}
		}
	}
}

func (w *blindWorld) checkSickMemberGoesAtOnce(apart, sickAfter time.Duration) {
	sick := len(w.Members) - 1
	var drains sync.WaitGroup
	for i := range sick {
		drains.Go(func() {
			time.Sleep(time.Duration(i) * apart)
			if allowed, _ := w.asks(fmt.Sprint("etcd-", i), 5*time.Second, sickAfter+reviews.Hold); allowed {
				w.t.Errorf("etcd-%d is healthy, and is evicted beside the sick member", i)
			}
		})
	}
	time.Sleep(sickAfter)
	if got := w.review(fmt.Sprint("etcd-", sick), "{}"); !got.Allowed {
		w.t.Error(got.Result.Message)
	}
	drains.Wait()
	w.underWay.Wait()
}

// The checks run side by side, and each finds all members healthy.
// Case SS-52 in test/checks/cases.
func TestOfEvictionsThatAreCheckedTogetherOnlyOnePasses(t *testing.T) {
	for _, broker := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorldWithSickMember(t, 5, broker)
			w.Members[4].Read = snapshot.Yes
			allowed := make([]bool, 4)
			var drains sync.WaitGroup
			for i := range allowed {
				drains.Go(func() { allowed[i] = w.review(fmt.Sprint("etcd-", i+1), "{}").Allowed })
			}
			drains.Wait()
			w.underWay.Wait()
			if passed := slices.DeleteFunc(allowed, func(a bool) bool { return !a }); len(passed) != 1 {
				t.Errorf("broker %t: %d evictions pass", broker, len(passed))
			}
		})
	}
}

// Case SS-52 in test/checks/cases.
func TestADecisionOutlastsARefusalButNoOtherChange(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*appsv1.StatefulSet)
		checks int
	}{
		"only a refusal": {func(*appsv1.StatefulSet) {}, 1},
		"and a pause":    {func(set *appsv1.StatefulSet) { set.Annotations[keys.AnnotationPaused] = "true" }, 2},
		"and the status": {func(set *appsv1.StatefulSet) { set.Status.ReadyReplicas-- }, 2},
		"and the spec":   {func(set *appsv1.StatefulSet) { set.Spec.MinReadySeconds++ }, 2},
	} {
		t.Run(name, func(t *testing.T) {
			cluster := newFakeCluster(3)
			h := newHandler(cluster)
			sendEvent(t, h, divergedEvent())
			before := cluster.Probes
			cluster.changeBefore("patch statefulset", sync.OnceFunc(func() {
				cluster.StatefulSet = cluster.StatefulSet.DeepCopy()
				cluster.StatefulSet.Annotations[keys.AnnotationEvictionRefused] = "another: etcd-2 cannot be evicted yet"
				c.change(cluster.StatefulSet)
				cluster.Touch()
			}))
			eviction := &events.Eviction{PodUID: string(cluster.Pods["etcd-1"].UID), Request: "r"}
			got := sendEvent(t, h, events.NewDiverged(target, events.Diverged{Eviction: eviction}, noon))
			if checks := cluster.Probes - before; checks != c.checks || got.status != http.StatusAccepted {
				t.Errorf("status %d after %d checks of the members, want %d", got.status, checks, c.checks)
			}
		})
	}
}
