package e2e

import (
	"flag"
	"maps"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/writer"
)

var advicePatience = flag.Duration("advice-patience", rolloutTimeout, "how long a person waits for the next advice, or for health")

// mishap is one case of advice_cases_test.go. etcd-0 leads when it strikes.
type mishap struct {
	replicas int
	ordered  bool // OrderedReady in place of Parallel, which starts faster
	founds   bool // the template has --initial-cluster-state=new; otherwise a ConfigMap says existing once etcd runs
	alone    bool // it touches a node, which other tests share
	// unmanaged takes the StatefulSet away from etcdroll before the mishap strikes.
	unmanaged bool
	prepare   func(*testbed) func(*appsv1.StatefulSet)
	strike    func(*person)
	needs     []need

	cause   string   // of a fault that the person acts on
	words   []string // on the screens
	actions []string // that the person follows
	deletes []int    // the only claims that may go
	after   func(*person)

	inRollout bool // it is tried again during a harmless rollout
}

// Each case ends healthy, with every acknowledged write.
func TestFollowingTheAdviceHeals(t *testing.T) {
	if !shared.OnNodes() {
		t.Skip("a test cannot reach the volumes and processes of this cluster")
	}
	for _, name := range slices.Sorted(maps.Keys(mishaps)) {
		m := mishaps[name]
		t.Run(name, func(t *testing.T) { m.run(t, false) })
		if m.inRollout {
			t.Run(name+" in a rollout", func(t *testing.T) { m.run(t, true) })
		}
	}
}

func (m mishap) run(t *testing.T, inRollout bool) {
	if !m.alone {
		t.Parallel()
	}
	// Go prints the results of parallel cases only after the last one.
	t.Cleanup(func() { t.Logf("passed: %t", !t.Failed()) })
	p := m.setUp(t)
	if inRollout { // the pause only makes sure that the rollout is not over before the mishap
		p.startRollout(etcdset.WithEnv("CHART", "v2"))
		p.waitFor("the rollout does not begin", func(v observer.View) bool { return isUpdated(v, len(v.Pods)-1) })
		p.plugin("pause", "etcd")
		p.waitReady()
	}
	if m.unmanaged {
		p.plugin("remove", "etcd")
	}
	claims := p.claimUIDs()
	m.strike(p)
	if inRollout {
		p.plugin("resume", "etcd")
	}
	f := follower{person: p, needs: m.needs}
	f.followsUntilWell()

	for _, want := range append(strings.Fields(m.cause), m.actions...) {
		if !slices.Contains(f.acted, want) {
			t.Errorf("the person has acted on %v, want %s", f.acted, want)
		}
	}
	if !hasAll(strings.Join(f.screens, "\n"), m.words) {
		t.Errorf("the screens lack one of %q", m.words)
	}
	left := p.claimUIDs()
	for i, claim := range claims {
		if !slices.Contains(left, claim) && !slices.Contains(m.deletes, i) {
			t.Errorf("the claim of etcd-%d is gone", i)
		}
	}
	p.waitWrites()
	if m.after != nil {
		m.after(p)
	}
}

func (m mishap) setUp(t *testing.T) *person {
	s := emptyTestbed(t)
	changes := []func(*appsv1.StatefulSet){withoutPartition}
	if !m.ordered {
		changes = append(changes, parallelPods)
	}
	if !m.founds {
		changes = append(changes, etcdset.Template(withStateFromConfigMap))
	}
	if m.prepare != nil {
		changes = append(changes, m.prepare(s))
	}
	o := optionsWith(changes...)
	o.Replicas = m.replicas
	s.kubectl("create", "configmap", "state", "--from-literal=ETCD_INITIAL_CLUSTER_STATE=new")
	s.create(o)
	s.waitReady()
	s.startWriter(5)
	s.startPrograms(s.installRightsToRepair())
	s.waitConverged()
	s.kubectl("patch", "configmap", "state", "-p", `{"data":{"ETCD_INITIAL_CLUSTER_STATE":"existing"}}`)
	s.moveLeaderTo(0)
	return s.newPerson().withEtcdTools()
}

// This etcd has never run, so it has no writes to keep.
func TestFollowingTheAdviceStartsANewClusterThatWantsToJoin(t *testing.T) {
	t.Parallel()
	s := emptyTestbed(t)
	s.create(optionsWith(withoutPartition, etcdset.Template(withFlags(canJoin))))
	s.startPrograms(s.installRightsToRepair())
	const founds = "--initial-cluster-state=new"
	f := follower{person: s.newPerson(), needs: []need{{"#found-a-new-cluster", changes(withFlags(founds))}}}
	f.followsUntilWell()
}

// Two emptied members found a cluster with the old IDs. Its log grows longer than that of the survivor, or does not.
func TestFollowingTheAdviceKeepsAnOutvotedSurvivor(t *testing.T) {
	t.Parallel()
	for name, megabytes := range map[string]int{"ahead": 0, "behind": 2} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := emptyTestbed(t)
			s.create(optionsWith(withoutPartition, parallelPods))
			s.waitReady()
			p := s.newPerson()
			p.must(writer.Fill(p.ctx, []string{p.endpoint(0)}, 1, 8<<10))
			p.types("kubectl scale statefulset etcd --replicas=0 && kubectl wait pod --all --for=delete --timeout=2m")
			p.onVolume(0, "rm -r data")
			p.onVolume(1, "rm -r data")
			p.types("kubectl scale statefulset etcd --replicas=2")
			p.withEtcdTools().administers("put other history")
			for range 2 { // the new history gets the higher term
				for i := range 2 {
					p.types("ETCDCTL_ENDPOINTS=" + p.endpoint(0) + "," + p.endpoint(1) + " etcdctl move-leader " + p.idOf(i))
				}
			}
			p.must(writer.Fill(p.ctx, []string{p.endpoint(0)}, megabytes, 8<<10))
			p.types("kubectl scale statefulset etcd --replicas=3")
			p.sees("", append(strings.Split(hintFor(diagnosis.Diverged), ". "), "cause: etcd-2")...)
			if command := firstChange(p.screen()); command != "" {
				t.Errorf("status offers %s", command)
			}
		})
	}
}

// Only its claim keeps a PersistentVolume that is being deleted, so a rebind would make it vanish.
func TestFollowingTheAdviceKeepsAVolumeThatIsBeingDeleted(t *testing.T) {
	t.Parallel()
	s := emptyTestbed(t)
	s.create(optionsWith(withoutPartition, parallelPods))
	s.waitReady()
	p := s.newPerson()
	volume := p.types("kubectl get pvc data-etcd-1 -o jsonpath={.spec.volumeName}")
	p.types("kubectl delete pvc data-etcd-1 --wait=false && kubectl delete pv --wait=false " + volume)
	p.sees("", "Retain the volume")
	p.pastes(firstChange(p.screen()))
	p.sees("", "would not bind")
	if command := firstChange(p.screen()); command != "" {
		t.Errorf("status offers %s", command)
	}
	p.checkContains(p.types("kubectl get pv -o jsonpath={.status.phase} "+volume), "Bound")
}

func TestEachProcedureIsPasted(t *testing.T) {
	var followed []string
	for _, m := range mishaps {
		followed = append(followed, m.actions...)
	}
	for action := range diagnosis.Procedures {
		if !slices.Contains(followed, string(action)) {
			t.Errorf("no mishap follows %s", action)
		}
	}
}
