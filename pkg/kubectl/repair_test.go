package kubectl

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// addToRecord adds JSON fields to the record of the rollout.
func addToRecord(set *appsv1.StatefulSet, fields string) {
	set.Annotations[keys.AnnotationRollout] = strings.TrimSuffix(set.Annotations[keys.AnnotationRollout], "}") + "," + fields + "}"
}

// recoveredCluster is halted because of etcd-2, which has started since.
func recoveredCluster(autoResume bool) *testCluster {
	set := newStatefulSet(markHalted, func(s *appsv1.StatefulSet) {
		s.Annotations[keys.AnnotationMessage] = "the cause is gone, and all members are healthy"
		addToRecord(s, fmt.Sprintf(`"recovery":{"haltMessage":"etcd-2 is not Ready","healthy":true,"causeGone":true,"autoResume":%t}`, autoResume))
	})
	return newTestCluster(set, newPod(0, oldRevision), newPod(1, oldRevision), newPod(2, newRevision))
}

func TestAHaltWhoseCauseIsGoneAdvisesOnlyToResume(t *testing.T) {
	for _, reachable := range []bool{true, false} {
		cluster := recoveredCluster(false)
		if !reachable {
			cluster.members = slices.Repeat([]snapshot.Member{{}}, 3)
		}
		code, says := runWait(t, cluster)
		if code != plugin.ExitStop || !golden.Matches(t, fmt.Sprint("wait, reachable ", reachable), says) {
			t.Errorf("exit code %d: %s", code, says)
		}
		cluster.run(t, "status", "etcd")
		if advice, _, _ := strings.Cut(cluster.out.String(), "  leader moves"); !golden.Matches(t, fmt.Sprint("status, reachable ", reachable), advice) || !strings.Contains(advice, "cause is gone. To") {
			t.Errorf("reachable %t: %s", reachable, advice)
		}
	}
	cluster := recoveredCluster(false)
	if code, says := cluster.run(t, "resume", "etcd"); code != plugin.ExitDone || !golden.Matches(t, "resume", cluster.out.String()) {
		t.Errorf("exit code %d: %s%s", code, says, cluster.out.String())
	}
}

func TestWaitGoesOnIfEtcdrollIsAboutToResume(t *testing.T) {
	if code, says := runWait(t, recoveredCluster(true), "--timeout=0"); code != plugin.ExitError {
		t.Errorf("exit code %d: %s", code, says)
	}
}

func TestHistoryShowsUnguardedRestarts(t *testing.T) {
	const unguarded = `"unguarded":[{"index":2,"at":"2026-11-30T11:01:00Z"}]`
	set := newStatefulSet(rolling(replaceStep), func(s *appsv1.StatefulSet) {
		addToRecord(s, unguarded)
		s.Annotations[keys.AnnotationHistory] = `[{"target":"etcd-a","started":"2026-11-30T11:00:00Z","finished":"2026-11-30T11:03:10Z",` + unguarded + `}]`
	})
	if out := showHistory(t, set); strings.Count(out, "unguarded") != 2 || !golden.Matches(t, "", out) {
		t.Error(out)
	}
	for _, rollout := range jsonOf(t, set, "history", "etcd")["rollouts"].([]any) {
		if rollout.(map[string]any)["unguarded"] == nil {
			t.Errorf("%v", rollout)
		}
	}
}

// In the test cluster, the user has neither of the two rights.
func TestPlanUsesTheRightsOfTheFunctionForARepair(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*testCluster)
		reason rollout.Reason
		notes  int
	}{
		"the function has them": {func(*testCluster) {}, rollout.ReasonCurrentRevisionSet, 0},
		"it lacks one":          {func(c *testCluster) { denyRollFn(c, "patch statefulsets/status") }, rollout.ReasonOtherPodBroken, 0},
		"the user may not ask":  {func(c *testCluster) { c.forbid("create", "localsubjectaccessreviews") }, rollout.ReasonOtherPodBroken, 1},
	} {
		cluster := clusterWithEtcdroll(newStatefulSet(markConverged, changeTemplate))
		cluster.updatePod(t, newPod(0, oldRevision, imageMissing))
		cluster.members[0] = snapshot.Member{}
		c.change(cluster)
		cluster.run(t, "plan", "etcd", "-o", "json")
		var plan struct {
			Next  struct{ Reason, CurrentRevision string }
			Notes []string
		}
		err := json.Unmarshal(cluster.out.Bytes(), &plan)
		promotes := plan.Next.CurrentRevision == newRevision
		if err != nil || plan.Next.Reason != string(c.reason) || len(plan.Notes) != c.notes || promotes != (c.reason == rollout.ReasonCurrentRevisionSet) {
			t.Errorf("%s: %+v, %v", name, plan, err)
		}
	}
}

func TestOutOfSpaceAdvisesOnlyToDisarm(t *testing.T) {
	set := newStatefulSet(markConverged, changeTemplate, func(s *appsv1.StatefulSet) {
		s.Annotations[keys.AnnotationPhase], s.Annotations[keys.AnnotationReason] = string(rollout.PhaseBlocked), string(rollout.ReasonOutOfSpace)
		s.Annotations[keys.AnnotationMessage] = "every database has room"
		s.Annotations[keys.AnnotationRollout] = `{"uid":"uid-set","seq":3,"target":"` + newRevision + `","started":"2026-11-30T10:40:00Z","blockedBy":["NoAlarms"]}`
	})
	for _, command := range []string{"status", "plan"} {
		cluster := newTestCluster(withPods(set, oldRevision)...)
		cluster.alarms = []snapshot.Alarm{noSpace(memberID(0))}
		cluster.run(t, command, "etcd")
		out := cluster.out.String()
		if !strings.Contains(out, "kubectl etcdroll disarm etcd -n db\n") || strings.Contains(out, keys.AnnotationOverride) || !golden.Matches(t, command, out) {
			t.Error(out)
		}
	}
}
