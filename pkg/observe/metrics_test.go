package observe

import (
	"context"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/etcd/members"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// metricsOnDemand holds the metrics of a cluster back until they are asked for.
type metricsOnDemand struct {
	*fakeCluster
	reads int
}

func (m *metricsOnDemand) Probe(ctx context.Context, endpoints []etcd.Endpoint, login etcd.Credentials) etcd.Reading {
	r := m.fakeCluster.Probe(ctx, endpoints, login)
	whole := slices.Clone(r.Members)
	for i := range r.Members {
		r.Members[i].ActivePeers, r.Members[i].MadeSnapshot = nil, snapshot.Unknown
	}
	r.ReadMetrics = func(context.Context) {
		m.reads++
		copy(r.Members, whole)
	}
	return r
}

func decideThrough(t *testing.T, api members.API, cluster *fakeCluster, intent roll.Intent) roll.Decision {
	t.Helper()
	o := newObserver(cluster)
	o.NewEtcdAPI = func(snapshot.Limits) members.API { return api }
	_, d, err := o.Decide(t.Context(), target, intent)
	if err != nil {
		t.Fatal(err)
	}
	d.After = 0 // depends on the clock
	return d
}

func TestMetricsOnDemandChangeNoDecision(t *testing.T) {
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 0))
		replicas := 3 + 2*random.IntN(2)
		cluster := newFakeCluster(replicas).withNewTemplate()
		cluster.Leader = random.IntN(replicas)
		version := []string{"3.5.35", "3.6.16"}[random.IntN(2)]
		for i := range replicas {
			m := cluster.Members[i]
			m.Version, m.MadeSnapshot, m.ActivePeers = version, snapshot.No, []snapshot.ID{}
			for peer := range replicas {
				if random.IntN(3) > 0 {
					m.ActivePeers = append(m.ActivePeers, fixture.MemberID(peer))
				}
			}
		}
		intent := []roll.Intent{{}, {Kind: roll.Evict, PodUID: "uid-etcd-1"}}[random.IntN(2)]
		want, got := decideThrough(t, cluster, cluster, intent), decideThrough(t, &metricsOnDemand{fakeCluster: cluster}, cluster, intent)
		if !reflect.DeepEqual(got, want) {
			t.Fatalf("seed %d: %s, want %s", seed, got, want)
		}
	}
}

func TestOfThreeMembersOnlyALeaderMoveCostsMetrics(t *testing.T) {
	for leader, want := range []int{0, 0, 1} {
		api := &metricsOnDemand{fakeCluster: newFakeCluster(3).withNewTemplate()}
		api.Leader = leader
		if d := decideThrough(t, api, api.fakeCluster, roll.Intent{}); api.reads != want || d.Outcome != roll.Stepped {
			t.Errorf("leader %d: %d reads, want %d: %s", leader, api.reads, want, d)
		}
	}
}

func TestTheVolumeOfTheServiceAccountCostsNoRequest(t *testing.T) {
	cluster := newFakeCluster(3)
	token := volumeOf("kube-root-ca.crt")
	token.Name = "kube-api-access-x7k2p"
	cluster.Pods["etcd-0"].Spec.Volumes = []corev1.Volume{token, volumeOf("scripts")}
	if _, err := newObserver(cluster).readSetAndPods(t.Context(), target, roll.Intent{}); err != nil {
		t.Fatal(err)
	}
	if calls := strings.Join(cluster.Calls, ", "); strings.Contains(calls, "kube-root-ca") || !strings.Contains(calls, "scripts") {
		t.Error(calls)
	}
}
