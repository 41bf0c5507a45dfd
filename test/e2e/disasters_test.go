package e2e

import (
	"path/filepath"
	"testing"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

// beforeDisaster starts etcd, its clients and etcdroll. etcd-0 leads.
func beforeDisaster(t *testing.T, changes ...func(*appsv1.StatefulSet)) *person {
	t.Helper()
	s := newTestbed(t, optionsWith(append(changes, withoutPartition)...))
	s.startPrograms(s.installRightsToRepair())
	s.waitConverged()
	s.moveLeaderTo(0)
	return s.newPerson()
}

// volumeOf returns the directory of a claim on this machine.
func (p *person) volumeOf(claim string) string {
	p.Helper()
	if !shared.OnNodes() {
		p.Skip("a test cannot reach the volumes of this cluster")
	}
	p.types("kubectl wait pvc " + claim + " --for=jsonpath='{.status.phase}'=Bound --timeout=2m")
	dir := p.types("kubectl get pv $(kubectl get pvc " + claim + " -o jsonpath='{.spec.volumeName}') -o jsonpath='{.spec.local.path}'")
	if !filepath.IsAbs(dir) {
		p.Fatalf("%s has no directory: %q", claim, dir)
	}
	return dir
}

// losesData deletes the data of a member, which then crashes at each start.
func (p *person) losesData(index int) {
	p.Helper()
	pod, old := p.set.PodName(index), p.observer.Pod(index).UID
	p.types("rm -r '" + p.volumeOf("data-"+pod) + "/data' && kubectl delete pod " + pod)
	p.waitFor("the member does not crash", func(v observer.View) bool { return v.Pods[index].UID != old && v.Pods[index].Restarts > 0 })
}

// Two members run out of memory. The third one must not restart before the quorum is back.
func TestThePrintedCommandsBringBackALostQuorum(t *testing.T) {
	t.Parallel()
	p := beforeDisaster(t)
	p.runOutOfMemory(1, 2)
	p.startRollout(withMemory("512Mi"))
	p.waitPrinted(rollout.ReasonNoQuorum)
	p.checkContains(p.follows("quorum-status"), "delete pod")
	checkDeletions(t, p.report(), map[int]int{})
	p.onPrinted(func(command string) { p.types(command) }, rollout.ReasonNoQuorum)
	r := p.waitConverged()
	checkDeletions(t, r, map[int]int{0: 1, 1: 1, 2: 1})
	if last := r.Replaced[2]; last.Index != 0 || last.Deleted.Before(r.Replaced[0].Ready) || last.Deleted.Before(r.Replaced[1].Ready) {
		t.Errorf("etcd-0 was not replaced after the repair of the others: %+v", r.Replaced)
	}
	p.waitWrites()
}

func TestADeletedStatefulSetIsCreatedAgain(t *testing.T) {
	t.Parallel()
	for _, cascade := range []string{"orphan", "background"} {
		t.Run(cascade, func(t *testing.T) {
			t.Parallel()
			p := beforeDisaster(t)
			p.types("kubectl delete statefulset etcd --cascade=" + cascade)
			p.edits(etcdset.Template(etcdset.WithEnv("CHART", "v2")))
			p.createsTheStatefulSet()
			if cascade == "orphan" {
				p.waitSafeEnd()
			}
			checkDeletions(t, p.waitConverged(), map[int]int{0: 1, 1: 1, 2: 1})
			p.waitWrites()
		})
	}
}
