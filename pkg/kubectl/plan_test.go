package kubectl

import (
	"encoding/json"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/command/plan"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// runPlan returns the plan and the exit code. The command must only read.
func runPlan(t *testing.T, c *testCluster) (plan.Plan, int) {
	t.Helper()
	code, text := c.run(t, "plan", "etcd", "-o", "json")
	var p plan.Plan
	if err := json.Unmarshal(c.out.Bytes(), &p); err != nil {
		t.Fatalf("%v: %s: %s", err, text, c.out.String())
	}
	for _, a := range c.client.Actions() {
		if a.GetVerb() != "get" && a.GetVerb() != "list" {
			t.Errorf("plan does %s %s", a.GetVerb(), a.GetResource().Resource)
		}
	}
	return p, code
}

func clusterWithConfig(change func(*appsv1.StatefulSet), config string) *testCluster {
	return newTestCluster(append(withPods(newStatefulSet(change, withConfigMap), oldRevision), configMap(config))...)
}

// etcd-2 leads, and its pod is replaced first. So the leadership moves to etcd-0, and once more when the pod of
// etcd-0 is replaced.
func TestPlanShowsTheNextStepAndTheRestOfTheRollout(t *testing.T) {
	p, code := runPlan(t, clusterWithConfig(changeTemplate, "cooldownSeconds: 10\n")) // the plan shows the settings too
	if code != plugin.ExitDone {
		t.Errorf("exit code %d", code)
	}
	if p.Next.Step != "move" || p.GatesFor != "etcd-2" ||
		!strings.Contains(p.Next.Call, "a2") || !strings.Contains(p.Next.Call, "a0") || !golden.Matches(t, "", p.Next.Call) {
		t.Errorf("next %+v, gates for %s", p.Next, p.GatesFor)
	}
	if p.MovesToCome == nil || *p.MovesToCome != 2 || strings.Join(p.PodsToReplace, " ") != "etcd-2 etcd-1 etcd-0" {
		t.Errorf("leader moves to come %v, pods to replace %v", p.MovesToCome, p.PodsToReplace)
	}
	if len(p.Gates) != len(guard.Gates()) {
		t.Errorf("%d gates of %d", len(p.Gates), len(guard.Gates()))
	}
	wantOutput(t, "plan", planText(t, clusterWithConfig(changeTemplate, "cooldownSeconds: 10\n")))
	wantOutput(t, "plan-wide", planText(t, clusterWithConfig(changeTemplate, "cooldownSeconds: 10\n"), "-o", "wide"))
}

func planText(t *testing.T, c *testCluster, args ...string) string {
	t.Helper()
	c.run(t, append([]string{"plan", "etcd"}, args...)...)
	return c.out.String()
}

func TestPlanShowsEachFailureInOneShape(t *testing.T) {
	with := func(changes ...func(*appsv1.StatefulSet)) *testCluster {
		return newTestCluster(withPods(newStatefulSet(changes...), oldRevision)...)
	}
	silent := with(changeTemplate)
	silent.members[1] = snapshot.Member{Problem: snapshot.Unreachable, Detail: "connection refused"}
	for name, c := range map[string]*testCluster{
		"a halt":          with(markHalted),
		"a refusal":       with(changeTemplate, withArguments("--wal-dir=/var/lib/etcd/w")),
		"a silent member": silent,
		"wrong settings":  clusterWithConfig(changeTemplate, wrongConfig),
	} {
		if text := planText(t, c); !golden.Matches(t, name, text) || strings.Count(text, "what to do:") != 1 {
			t.Errorf("%s: %s", name, text)
		}
	}
}

func TestPlanExitsWith2IfAGateFails(t *testing.T) {
	cluster := clusterWithConfig(changeTemplate, "")
	cluster.members[0] = snapshot.Member{Detail: "Status: no connection to 10.0.0.1:2379: connection refused"}
	p, code := runPlan(t, cluster)
	if code != plugin.ExitStop {
		t.Errorf("exit code %d", code)
	}
	failed := map[string]bool{}
	for _, g := range p.Gates {
		failed[g.Name] = g.Verdict == "fail"
	}
	if !failed["MembersReachable"] || !failed["QuorumRemains"] || failed["ReadyLongEnough"] {
		t.Errorf("gates that failed: %v", failed)
	}
}

const wrongConfig = "cooldown: 10\n" // the right key is cooldownSeconds

func TestPlanReportsAWrongConfiguration(t *testing.T) {
	p, code := runPlan(t, clusterWithConfig(changeTemplate, wrongConfig))
	if code != plugin.ExitStop || p.Next.Reason != "ConfigInvalid" || !golden.Matches(t, "", p.Next.Message) {
		t.Errorf("exit code %d: %+v", code, p.Next)
	}
}

// There is nothing to do now, but the next rollout could not start.
func TestPlanReportsAWrongConfigurationOfAConvergedStatefulSet(t *testing.T) {
	p, code := runPlan(t, clusterWithConfig(markConverged, wrongConfig))
	if code != plugin.ExitStop || p.Next.Reason != "Converged" {
		t.Errorf("exit code %d: %+v", code, p.Next)
	}
	if p.Problem == nil || !golden.Matches(t, "problem", p.Problem.Message) || len(p.Gates) != 0 {
		t.Errorf("%+v, gates %v", p.Problem, p.Gates)
	}
	text := planText(t, clusterWithConfig(markConverged, wrongConfig))
	if !golden.Matches(t, "text", text) {
		t.Error(text)
	}
}

// clusterDuringRollout returns a cluster in the middle of a rollout. The new pods are those with
// the highest indexes.
func clusterDuringRollout(newPods, leader int) *testCluster {
	objects := []runtime.Object{newStatefulSet(changeTemplate)}
	for i := range 3 {
		revision := oldRevision
		if i >= 3-newPods {
			revision = newRevision
		}
		objects = append(objects, newPod(i, revision))
	}
	cluster := newTestCluster(objects...)
	for i := range cluster.members {
		cluster.members[i].Leader = memberID(leader)
	}
	return cluster
}

// Even if a member does not answer, the plan shows the leader moves to come.
func TestPlanCountsLeaderMovesWhileAMemberStarts(t *testing.T) {
	const newPods, leader = 1, 0
	cluster := clusterDuringRollout(newPods, leader)
	cluster.members[2] = snapshot.Member{Detail: "Status: no connection"}
	if p, _ := runPlan(t, cluster); p.MovesToCome == nil || *p.MovesToCome != 1 {
		t.Errorf("leader moves to come %v, want 1", p.MovesToCome)
	}
}

// A rollout needs one leader move, or two if the pod with the highest index leads, or none
// if the pod of the leader is new already.
func TestPlanCountsLeaderMoves(t *testing.T) {
	for _, c := range []struct{ newPods, leader, want int }{
		{0, 0, 1}, {0, 1, 1}, {0, 2, 2},
		{1, 0, 1}, {1, 1, 1}, {1, 2, 0},
		{2, 0, 1}, {2, 1, 0},
		{3, 0, 0},
	} {
		p, _ := runPlan(t, clusterDuringRollout(c.newPods, c.leader))
		if p.MovesToCome == nil || *p.MovesToCome != c.want || len(p.PodsToReplace) != 3-c.newPods {
			t.Errorf("%d new pods, leader %d: leader moves to come %v, want %d; pods to replace %v", c.newPods, c.leader, p.MovesToCome, c.want, p.PodsToReplace)
		}
	}
}

func TestPlanNamesARefusalAsStatusDoes(t *testing.T) {
	for _, phase := range []func(*appsv1.StatefulSet){changeTemplate, markRefused} {
		c := newTestCluster(withPods(newStatefulSet(phase, withArguments("--wal-dir=/var/lib/etcd/w")), oldRevision)...)
		_, failure := c.run(t, "plan", "etcd")
		if !strings.HasSuffix(failure, ": DataMoves") || !strings.Contains(c.out.String(), "(DataMoves)") {
			t.Error(c.out.String(), failure)
		}
	}
}

func markRefused(set *appsv1.StatefulSet) {
	changeTemplate(set)
	reportedAs("Blocked", "GatesFailed", "ChangeSafe: the template is wrong")(set)
	set.Annotations[keys.AnnotationRollout] = `{"uid":"uid-set","seq":7,"target":"` + newRevision + `","refused":"00000000"}`
}

func TestPlanDoesNotRepeatThePhase(t *testing.T) {
	set := newStatefulSet(changeTemplateAndPause, reportedAs("Paused", "Paused", "paused"))
	if text := planText(t, newTestCluster(withPods(set, oldRevision)...)); strings.Count(text, "Paused") != 1 {
		t.Error(text)
	}
}

func TestAMisspeltFlagGetsAnOverrideOnlyOnRequest(t *testing.T) {
	for line, want := range map[string]bool{
		"status": false, "plan": false, "wait --timeout=0": false, "status -o wide": true, "plan -o wide": true, "plan -o json": true,
	} {
		c := newTestCluster(withPods(newStatefulSet(markRefused, withArguments("--snapshot-cuont=5")), oldRevision)...)
		_, failure := c.run(t, append(strings.Fields(line), "etcd")...)
		text := c.out.String() + failure
		if !strings.Contains(text, "--snapshot-count") || strings.Contains(text, "etcdroll.dev/override=") != want {
			t.Errorf("%s: %s", line, text)
		}
	}
}
