package e2e

import (
	"testing"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

// etcd-0 needs the new template, and etcdroll may neither patch the status nor delete pods.
func TestAPersonGivesABrokenPodTheNewTemplate(t *testing.T) {
	t.Parallel()
	for name, repair := range map[string]func(p *person, printed string){
		"printed command": func(p *person, printed string) { p.types(printed) },
		"runbook":         func(p *person, _ string) { p.follows("set-current-revision", "POD", "etcd-0") },
		"namespace admin": func(p *person, _ string) {
			p.types("kubectl create rolebinding owner --clusterrole=admin --user=owner")
			p.follows("switch-to-ondelete", "POD", "etcd-0", "kubectl ", "kubectl --as=owner ")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newTestbed(t, optionsWith(withoutPartition))
			s.startEtcdroll()
			s.waitConverged()
			s.moveLeaderTo(2)
			s.runOutOfMemory(0)
			s.startRollout(withMemory("512Mi"))
			repair(s.newPerson(), s.waitPrinted(rollout.ReasonOtherPodBroken))
			checkDeletions(t, s.waitSafeEnd(), map[int]int{0: 1, 1: 1, 2: 1})
		})
	}
}

// While etcdroll is down, a person locks an open StatefulSet. Its next rollout halts. The person brings the
// member back, and resumes the rollout.
func TestTheRunbooksLockAStatefulSetAndResumeAHalt(t *testing.T) {
	t.Parallel()
	for name, resume := range map[string]func(*person){
		"with the plugin": func(p *person) { p.follows("resume") },
		"without":         func(p *person) { p.follows("resume-by-annotation") },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newTestbed(t, optionsWith(withoutPartition))
			p := s.newPerson()
			p.follows("lock-by-hand")
			s.waitFor("the StatefulSet is not locked", func(v observer.View) bool { return v.Set.Locked() })
			s.moveLeaderTo(0)
			s.must(s.set.Edit(s.ctx, needsRoom))
			s.waitNewRevision()
			s.checkContains(p.follows("plan-next-step"), "etcd-2")
			checkDeletions(t, s.report(), map[int]int{})

			s.startEtcdroll()
			s.waitFor("the rollout is not halted", isHalted)
			s.checkContains(p.follows("quorum-status"), string(rollout.ReasonUnschedulable))
			s.checkContains(p.follows("describe-statefulset"), string(rollout.ReasonUnschedulable))
			p.types("kubectl delete pod etcd-2")
			s.waitFor("etcd-2 does not run the old template again", func(v observer.View) bool { return v.AllUp() && !isUpdated(v, 2) })
			p.types("kubectl label pods --all room=yes")
			resume(p)
			s.waitFor("etcd-2 is not replaced again", func(v observer.View) bool { return isUpdated(v, 2) })
			p.types("kubectl label pod etcd-2 room=yes") // for the last pod
			s.waitSafeEnd()
			s.checkContains(p.follows("election-log"), "elected leader")
		})
	}
}
