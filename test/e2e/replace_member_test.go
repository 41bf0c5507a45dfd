package e2e

import (
	"bufio"
	"regexp"
	"strings"
	"testing"
	"time"
)

const canJoin = "--initial-cluster-state=existing"

func (p *person) claimUIDs() []string {
	return strings.Fields(p.types("kubectl get pvc -o jsonpath='{.items[*].metadata.uid}'"))
}

// replacesOneStep kills the command as soon as it has taken a step, and returns that step.
func (p *person) replacesOneStep(pod string, flags ...string) string {
	p.Helper()
	c := p.pluginCommand(append([]string{"replace-member", p.set.Name, pod, "--yes"}, flags...)...)
	out, err := c.StdoutPipe()
	p.must(err)
	c.Stderr = c.Stdout
	p.must(c.Start())
	stop := time.AfterFunc(rolloutTimeout, func() { _ = c.Process.Kill() })
	defer func() { stop.Reset(0); _ = c.Wait() }()
	for lines := bufio.NewScanner(out); lines.Scan(); {
		p.Log(lines.Text())
		if step, isDone := strings.CutPrefix(lines.Text(), "done: "); isDone {
			return step
		}
	}
	p.Fatal("the command has taken no step")
	return ""
}

// replacesStepByStep kills the command after each of its first steps. It must still take those that a dry run has
// announced, each once and in their order.
func (p *person) replacesStepByStep(pod string, count int, flags ...string) {
	p.Helper()
	dryRun := p.plugin(append([]string{"replace-member", p.set.Name, pod, "--dry-run"}, flags...)...)
	announced := regexp.MustCompile(`(?m)^ +\d+\. (.*)`).FindAllStringSubmatch(dryRun, count)
	if len(announced) < count {
		p.Fatalf("want %d steps:\n%s", count, dryRun)
	}
	for _, want := range announced {
		if step := p.replacesOneStep(pod, flags...); step != want[1] {
			p.Fatalf("step %q, want %q", step, want[1])
		}
		p.waitWrites()
	}
}

// The function tries the changed template on the old claim first, so the rollout halts.
func TestReplaceMemberCanBeKilledAfterEachStep(t *testing.T) {
	t.Parallel()
	s, o := emptyTestbed(t), optionsWith(withoutPartition)
	o.Config["readyTimeoutSeconds"] = 40
	s.createTLS(o)
	s.waitReady()
	s.startWriter(writesPerSecond)
	s.startPrograms(s.installRightsToRepair())
	s.waitConverged()
	s.moveLeaderTo(0)
	p := s.newPerson()
	p.checkContains(p.pluginExits(exitStop, "replace-member", "etcd", "etcd-1", "--yes"), "--healthy")
	p.losesData(1)
	before := p.claimUIDs()
	p.checkContains(p.pluginExits(exitStop, "replace-member", "etcd", "etcd-1", "--yes"), canJoin)
	p.startRollout(withFlags(canJoin))
	p.sees("none to spare", "Halted", "replace-member etcd -n "+p.namespace+" etcd-1")
	p.checkContains(p.plugin("replace-member", "etcd", "etcd-1", "--dry-run"), "data-etcd-1")
	p.checkContains(p.pluginExits(exitStop, "replace-member", "etcd", "etcd-1"), "--yes")
	const allSteps = 6
	p.replacesStepByStep("etcd-1", allSteps)
	p.pluginExits(exitStop, "replace-member", "etcd", "etcd-1", "--yes")
	if after := p.claimUIDs(); after[0] != before[0] || after[1] == before[1] || after[2] != before[2] {
		t.Errorf("claims %v, before %v", after, before)
	}
	p.plugin("resume", "etcd")
	p.waitSafeEnd()
}

func TestAMemberThatHasLostItsDataIsReplaced(t *testing.T) {
	t.Parallel()
	s := emptyTestbed(t)
	s.createAuth(optionsWith(withoutPartition))
	s.waitReady()
	s.enableAuth()
	s.startWriter(writesPerSecond)
	s.startPrograms(s.installRightsToRepair())
	s.waitConverged()
	s.moveLeaderTo(2)
	p := s.newPerson()
	p.losesData(0)
	p.startRollout(withFlags(canJoin))
	p.follows("replace-member", "POD", "etcd-0", "kubectl", "echo etcd-0 | kubectl")
	p.waitSafeEnd()
}

func TestThePrintedOrderForTheFlagRestartsNoHealthyMember(t *testing.T) {
	t.Parallel()
	p := beforeDisaster(t)
	const healthyPods = "kubectl get pod etcd-0 etcd-2 -o jsonpath='{.items[*].metadata.uid}'"
	before := p.types(healthyPods)
	p.losesData(1)
	p.checkContains(p.pluginExits(exitStop, "replace-member", "etcd", "etcd-1", "--yes"), canJoin, "pause etcd", "#set-the-flags-for-a-new-member")
	p.plugin("pause", "etcd")
	p.startRollout(withFlags(canJoin))
	if out := p.plugin("replace-member", "etcd", "etcd-1", "--yes"); strings.Contains(out, "no hashes") {
		t.Error("the members were not compared under writes")
	}
	p.types("kubectl rollout undo statefulset etcd")
	p.plugin("resume", "etcd")
	p.types("kubectl etcdroll wait --timeout=3m")
	if after := p.types(healthyPods); after != before {
		t.Errorf("the healthy pods were %s, and are %s", before, after)
	}
	p.waitWrites()
}

// commandsIn returns the commands that end the lines of an output.
func commandsIn(output string) (commands []string) {
	for _, found := range regexp.MustCompile(`run:\s+(kubectl .*)`).FindAllStringSubmatch(output, -1) {
		commands = append(commands, found[1])
	}
	return commands
}

// No part of etcdroll runs, and the person only pastes what the command prints.
func TestAHealthyLeaderMovesWithoutAnInstallation(t *testing.T) {
	t.Parallel()
	p := newTestbed(t, optionsWith(withoutPartition)).newPerson()
	p.types("kubectl label statefulset etcd etcdroll.dev/managed-")
	p.moveLeaderTo(1)
	const (
		otherPods = "kubectl get pod etcd-0 etcd-2 -o jsonpath='{.items[*].metadata.uid}'"
		current   = "kubectl get statefulset etcd -o jsonpath='{.status.currentRevision}'"
	)
	pods, revision, claims := p.types(otherPods), p.types(current), p.claimUIDs()
	move := []string{"replace-member", "etcd", "etcd-1", "--yes", "--healthy"}
	for _, demand := range []string{"not locked", canJoin} {
		refusal := p.pluginExits(exitStop, move...)
		p.checkContains(refusal, demand)
		p.types(commandsIn(refusal)[0])
		p.types("kubectl wait statefulset etcd --for=jsonpath='{.status.observedGeneration}'=" +
			p.types("kubectl get statefulset etcd -o jsonpath='{.metadata.generation}'"))
	}
	p.checkContains(p.pluginExits(exitStop, "replace-member", "etcd", "etcd-1", "--yes"), "--healthy")
	const untilTheRevisionIsSet = 4
	p.replacesStepByStep("etcd-1", untilTheRevisionIsSet, "--healthy")
	if p.types(current) == revision {
		t.Fatal("the killed command has left no current revision to restore")
	}
	ending := p.plugin(move...)
	if now := p.types(current); now != revision {
		t.Errorf("the current revision was %s, and is %s", revision, now)
	}
	if now := p.claimUIDs(); now[0] != claims[0] || now[1] == claims[1] || now[2] != claims[2] {
		t.Errorf("claims %v, before %v", now, claims)
	}
	for _, command := range commandsIn(ending) {
		p.types(command)
	}
	p.checkContains(p.types("kubectl get statefulset etcd -o jsonpath={.spec.updateStrategy}"), `"partition":0`)
	// Without the revert of the flag, Kubernetes would now replace the other pods.
	p.types("kubectl rollout status statefulset etcd --timeout=3m")
	if now := p.types(otherPods); now != pods {
		t.Errorf("the other pods were %s, and are %s", pods, now)
	}
	p.waitWrites()
}
