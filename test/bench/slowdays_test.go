package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/kubernetes/fake"
	"k8s.io/client-go/rest"

	"github.com/etcdroll/etcdroll/test/e2e/dnscache"
)

func TestEachRowHasASavedRun(t *testing.T) {
	saved, err := readRuns("../../docs")
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range allRows(func(r row) bool { return len(saved.of(r)) == 0 }) {
		t.Errorf("no run is saved for %q: make bench CONTINUE=1", r)
	}
}

// pair returns the two runs of a slow day.
func pair(d day, native, ours float64) runs {
	s := scenario{d, dnscache.CoreDNS}
	return runs{{Row: s.rows()[0].String(), MemberDown: native + 21, PeerDown: native, Replaced: 3, Took: 200},
		{Row: s.rows()[1].String(), MemberDown: ours + 21, PeerDown: ours, Replaced: 3, Took: 180}}
}

func TestOnASlowDayAMemberMayBeDownForAQuarterOfTheNativeTime(t *testing.T) {
	for _, d := range []day{slowPull, lateNode} {
		if err := missedTargets(pair(d, 100, 25)); err != nil {
			t.Error(err)
		}
		checkContains(t, fmt.Sprint(missedTargets(pair(d, 100, 25.1))), string(d), "0.251 times the native seconds with a member down")
		if missedTargets(pair(d, 0, 0)) == nil {
			t.Error("a measurement that saw no restart meets the target")
		}
	}
}

func TestDurationsAreComparedInPlainSeconds(t *testing.T) {
	for d, allowed := range map[day]float64{healthyUpgrade: 220, slowPull: 180} {
		both := pair(d, 100, 10)
		both[1].Took = allowed
		if err := missedTargets(both); err != nil {
			t.Error(err)
		}
		both[1].Took++
		checkContains(t, fmt.Sprint(missedTargets(both)), string(d), "seconds from the apply")
	}
}

func TestANodeUpgradeMayTakeTwelvePercentLongerAndNoFurtherRound(t *testing.T) {
	for _, s := range drains {
		rows := s.rows()[len(s.rows())-2:]
		both := runs{{Row: rows[0].String(), LastEviction: 100, Rounds: 3}, {Row: rows[1].String(), LastEviction: 112, Rounds: 3}}
		if err := missedTargets(both); err != nil {
			t.Error(err)
		}
		both[1].LastEviction, both[1].Rounds = 113, 4
		checkContains(t, fmt.Sprint(missedTargets(both)), s.String())
	}
}

func TestThePausingDrainerAsksOnceAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began, requests := time.Now(), 0
		client, err := kubernetes.NewForConfig(&rest.Config{Host: "api", Transport: answering(func(w *httptest.ResponseRecorder, r *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			if r.Method == http.MethodGet {
				_, _ = w.WriteString(`{"items":[{"metadata":{"namespace":"db","name":"etcd-0","ownerReferences":[{"kind":"StatefulSet","controller":true}]}}]}`)
			} else if requests++; requests < 3 {
				w.Header().Set("Retry-After", "10")
				w.WriteHeader(http.StatusTooManyRequests)
			}
		})})
		if err != nil {
			t.Fatal(err)
		}
		d := pausingDrainer{client: client}
		if err := d.drain(t.Context(), "node"); err != nil || d.rounds != 3 || time.Since(began) != 2*time.Minute {
			t.Errorf("%d rounds in %s: %v", d.rounds, time.Since(began), err)
		}
	})
}

type answering func(*httptest.ResponseRecorder, *http.Request)

func (a answering) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	a(w, r)
	return w.Result(), nil
}

func TestTheTablesHideNoMachineNoMissingRunAndNoMissedTarget(t *testing.T) {
	all := pair(slowPull, 100, 30)
	all[0].Machine, all[1].Machine = "first", "second"
	checkContains(t, table(all), "to the end | 200 | 180 | 0.90 | 0.90 |", "graceful stop | 100 | 30 | 0.30 | 0.25 |",
		"| 200 / **180** |", "ran on: first; and second.",
		"No run is saved for: "+string(lateNode), "- missed target: "+string(slowPull))
}

func TestAContinuedBenchmarkRepeatsBothRunsOfASlowDay(t *testing.T) {
	whole := append(pair(slowPull, 100, 12), run{Row: tunedRow})
	if got := append(pair(lateNode, 200, 12)[:1], whole...).withoutHalfPairs(); !reflect.DeepEqual(got, whole) {
		t.Errorf("%v, want %v", got, whole)
	}
}

func TestOnlyTheLayerIsSlowAndNoOtherImageHasIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		registry := http.NewServeMux()
		get := func(path string, takes time.Duration) []byte {
			began, w := time.Now(), httptest.NewRecorder()
			registry.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil))
			if w.Code != http.StatusOK || time.Since(began) != takes {
				t.Fatalf("%s: status %d after %s, want 200 after %s", path, w.Code, time.Since(began), takes)
			}
			return w.Body.Bytes()
		}
		var layers []string
		for _, name := range []string{"a", "b"} {
			image, err := newSlowImage(name, []byte("program"), pullTakes)
			if err != nil {
				t.Fatal(err)
			}
			image.publish(registry)
			var manifest struct{ Layers []struct{ Digest string } }
			if err := json.Unmarshal(get("/v2/"+name+"/etcd/manifests/v"+etcdVersion, 0), &manifest); err != nil {
				t.Fatal(err)
			}
			if image.checkPulls(1) == nil {
				t.Error("a request for the manifest counts as a pull")
			}
			want := manifest.Layers[0].Digest
			if got := digest(get("/v2/"+name+"/etcd/blobs/"+want, pullTakes)); got != want || slices.Contains(layers, got) {
				t.Errorf("layer %s, want %s and none of %v", got, want, layers)
			}
			if err := image.checkPulls(1); err != nil {
				t.Error(err)
			}
			layers = append(layers, want)
		}
	})
}

func pendingPod(name, pool, reason string) *corev1.Pod {
	return &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name, UID: types.UID(name)},
		Spec:   corev1.PodSpec{NodeSelector: map[string]string{poolLabel: pool}},
		Status: corev1.PodStatus{Conditions: []corev1.PodCondition{{Type: corev1.PodScheduled, Reason: reason}}}}
}

func TestOneNodeArrivesAfterTheDelayForAnUnschedulablePodOfThePool(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client := fake.NewClientset(pendingPod("any", "new", corev1.PodReasonUnschedulable),
			pendingPod("other-pool", "other", corev1.PodReasonUnschedulable), pendingPod("just-created", "new", ""))
		started := 0
		scaler := autoscaler{client: client, pool: "new", delay: nodeTakes, poll: time.Second,
			startNode: func(ctx context.Context) (string, error) {
				started++
				node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprint("node-", started)}}
				_, err := client.CoreV1().Nodes().Create(ctx, node, metav1.CreateOptions{})
				return node.Name, err
			}}
		go func() {
			if err := scaler.run(t.Context()); err != nil {
				t.Error(err)
			}
		}()
		for _, step := range []struct {
			wait  time.Duration
			nodes int
		}{{nodeTakes, 0}, {2 * time.Second, 1}, {3 * nodeTakes, 1}} {
			time.Sleep(step.wait)
			pool, err := client.CoreV1().Nodes().List(t.Context(), metav1.ListOptions{LabelSelector: poolLabel + "=new"})
			if err != nil || len(pool.Items) != step.nodes {
				t.Fatalf("after %s more: %v, %v; want %d nodes", step.wait, pool, err, step.nodes)
			}
		}
	})
}

func TestANodeThatIsNotReadyInTimeEndsTheMeasurement(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client := fake.NewClientset(pendingPod("any", "new", corev1.PodReasonUnschedulable), &corev1.Node{
			ObjectMeta: metav1.ObjectMeta{Name: "late"},
			Spec:       corev1.NodeSpec{Taints: []corev1.Taint{{Key: corev1.TaintNodeNotReady}}}})
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		err := autoscaler{client: client, pool: "new", delay: nodeTakes, poll: time.Second,
			startNode: func(context.Context) (string, error) { return "late", nil }}.run(ctx)
		if err == nil || !strings.Contains(err.Error(), "late is not Ready within 1m0s") {
			t.Errorf("%v, want an error about the node", err)
		}
	})
}
