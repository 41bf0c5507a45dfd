package e2e

import (
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

func TestARolloutWaitsForItsWindowAndForTheApprovalOfItsLastMember(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, quickOptions())
	s.startEtcdroll()
	s.waitConverged()
	schedule := func(opens time.Time) {
		s.writeConfig(`cooldownSeconds: 1
gates: {othersReachable: {dnsCacheSeconds: 1, reconnectSeconds: 1}}
holdBeforeLastMember: approval
windows: [{from: %q, to: %q, timeZone: Asia/Kolkata}]`, opens.Format("15:04"), opens.Add(time.Hour).Format("15:04"))
	}
	waitsFor := func(reason rollout.Reason, text string) {
		t.Helper()
		s.waitFor("it does not wait with "+string(reason), func(v observer.View) bool {
			return v.Set.Annotations[keys.AnnotationReason] == string(reason) && strings.Contains(v.Set.Annotations[keys.AnnotationMessage], text)
		})
	}
	india := time.FixedZone("IST", 5*3600+1800)
	far := time.Now().In(india).Add(5 * time.Hour)
	schedule(far)
	s.startRollout(etcdset.WithEnv("NOTE", "scheduled"))
	opening := far.Format("15:04 -07:00")
	waitsFor(rollout.ReasonWaitingForWindow, opening)
	s.checkContains(s.plugin("status", "etcd"), "Pending", far.Format("15:04"))
	s.checkContains(s.plugin("plan", "etcd"), "WaitingForWindow", far.Format("15:04"))

	t.Log("resume reads the changed window, which then opens by itself")
	opens := time.Now().In(india).Add(75 * time.Second).Truncate(time.Minute)
	schedule(opens)
	s.plugin("resume", "etcd")
	waitsFor(rollout.ReasonLastMemberHeld, "kubectl etcdroll approve etcd")
	if r := s.report(); len(r.Replaced) != 2 || r.Replaced[0].Deleted.Before(opens) {
		t.Fatalf("the window opened at %s; replaced: %+v", opens, r.Replaced)
	}

	s.plugin("approve", "etcd")
	s.waitCleanRollout()
	s.checkContains(s.plugin("history", "etcd"), string(rollout.ReasonWaitingForWindow), string(rollout.ReasonLastMemberHeld))

	s.startRollout(etcdset.WithEnv("NOTE", "next"))
	s.waitFor("the approval outlives its template", func(v observer.View) bool { return v.Set.Annotations[keys.AnnotationLastMemberApproved] == "" })
}
