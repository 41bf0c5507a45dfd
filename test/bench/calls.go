package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/product"
	"github.com/etcdroll/etcdroll/test/lib/upgrade"
)

// call is one interface, as a shell command.
type call struct {
	name, line string
	// target is in seconds.
	target float64
}

const ofTimedSet = " " + timedSet + " -n " + namespace

var calls = []call{
	{"`status NAME`", "kubectl-etcdroll status" + ofTimedSet, 1},
	{"`doctor NAME`", "kubectl-etcdroll doctor" + ofTimedSet, 1},
	{"`plan NAME`", "kubectl-etcdroll plan" + ofTimedSet, 1},
	{"`plan -f`", "kubectl-etcdroll plan -f $MANIFEST -n " + namespace, 1},
	{"`adopt NAME`", "kubectl-etcdroll adopt --dry-run=server" + ofTimedSet, 1},
	{"`history NAME`", "kubectl-etcdroll history" + ofTimedSet, 1},
	{"the first line of `wait NAME`", "read -r line < <(exec kubectl-etcdroll wait" + ofTimedSet + " 2>&1) && kill $! && [[ $line == *'rolling out'* ]]", 1},
	{"`status` of all", "kubectl-etcdroll status -n " + namespace, 5},
	{"`doctor` of all", "kubectl-etcdroll doctor -n " + namespace, 5},
}

// postResume is the command of docs/events.md. It fails unless it ends a halt.
const postResume = `curl -sS --noproxy '*' http://etcdroll-roll-fn.` + namespace + `.svc.cluster.local -H "Authorization: Bearer $TOKEN" \
  -H 'Content-Type: application/json' -H 'Ce-Specversion: 1.0' -H 'Ce-Type: dev.etcdroll.rollout.resume.v1' -H "Ce-Id: $HALT" \
  -H 'Ce-Source: /bench' -H 'Ce-Subject: ` + namespace + "/" + timedSet + `' -d "{\"haltId\":\"$HALT\"}" | tee /dev/stderr | grep -q ^resumed:`

// laptopGroup is the Unix group of the timed commands.
const laptopGroup = 4242

// hidePods drops the commands' packets to the members, as the network of a laptop or a pipeline does. The plugin then has
// to find that out, and to use port-forwards.
func (b *bench) hidePods(ctx context.Context) error {
	rules := fmt.Sprintf("add table inet laptop; add chain inet laptop out { type filter hook output priority 0; }; "+
		"add rule inet laptop out meta skgid %d tcp dport %d drop", laptopGroup, etcdset.ClientPort)
	if out, err := exec.CommandContext(ctx, "nft", rules).CombinedOutput(); err != nil {
		return fmt.Errorf("nft: %w: %s", err, out)
	}
	return nil
}

func (b *bench) timeAll(ctx context.Context, c *upgrade.Cluster) (list timings, err error) {
	manifest, err := b.writeUpgrade(ctx)
	if err != nil {
		return nil, err
	}
	for _, call := range calls {
		t := timing{Call: call.name, Target: call.target}
		for range b.perRow {
			took, err := b.timeShell(ctx, call.line, "MANIFEST="+manifest)
			if err != nil {
				return nil, err
			}
			t.Took = append(t.Took, took)
		}
		list = append(list, t)
	}
	ofFunction, err := b.timeFunction(ctx, c, 1, func(context.Context) error { return nil })
	return append(list, ofFunction...), err
}

// timeFromZero has no target, because most of the time goes to Knative and the kubelet.
func (b *bench) timeFromZero(ctx context.Context, c *upgrade.Cluster) (timings, error) {
	return b.timeFunction(ctx, c, 0, func(ctx context.Context) error {
		return wait.PollUntilContextTimeout(ctx, time.Second, 3*time.Minute, true, func(ctx context.Context) (bool, error) {
			pods, err := b.Client.CoreV1().Pods(namespace).List(ctx, metav1.ListOptions{LabelSelector: "serving.knative.dev/service"})
			return err == nil && len(pods.Items) == 0, err
		})
	})
}

// timeFunction times the calls that the function answers, each once it is idle. The eviction comes last, and only once,
// because the member then restarts.
func (b *bench) timeFunction(ctx context.Context, c *upgrade.Cluster, target float64, idle func(context.Context) error) (timings, error) {
	resume := timing{Call: "a posted resume", Target: target}
	for range b.perRow {
		took, err := b.timeResume(ctx, c, idle)
		if err != nil {
			return nil, err
		}
		resume.Took = append(resume.Took, took)
	}
	if err := idle(ctx); err != nil {
		return nil, err
	}
	took, err := b.timeEviction(ctx, c)
	return timings{resume, {Call: "an eviction's answer", Target: target, Took: []float64{took}}}, err
}

// timeShell fails unless the command succeeds, because a refusal may be quicker than an answer.
func (b *bench) timeShell(ctx context.Context, line string, variables ...string) (float64, error) {
	shell := exec.CommandContext(ctx, "bash", "-c", line)
	shell.Env = slices.Concat(b.KubectlEnv(), variables, []string{"PATH=" + product.ShippedDir(b.Cluster) + ":" + os.Getenv("PATH")})
	shell.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Gid: laptopGroup}}
	began := time.Now()
	out, err := shell.CombinedOutput()
	if err != nil {
		return 0, fmt.Errorf("%s: %w\n%s", line, err, out)
	}
	return seconds(time.Since(began)), nil
}

// writeUpgrade saves the StatefulSet with the next version of etcd.
func (b *bench) writeUpgrade(ctx context.Context) (file string, err error) {
	live, err := b.Kubectl(ctx, nil, "get", "statefulset", timedSet, "-n", namespace, "-o", "yaml")
	if err != nil {
		return "", err
	}
	file = filepath.Join(b.Dir, "upgrade.yaml")
	return file, os.WriteFile(file, []byte(strings.ReplaceAll(string(live), ":v"+etcdVersion, ":v"+nextVersion)), 0o644)
}

// timeResume writes the annotations of a halt itself, which takes no faulty member.
func (b *bench) timeResume(ctx context.Context, c *upgrade.Cluster, idle func(context.Context) error) (float64, error) {
	token, err := b.Kubectl(ctx, nil, "create", "token", "etcdroll-resumer", "--audience=etcdroll-roll-fn", "-n", namespace)
	if err != nil {
		return 0, err
	}
	halt := fmt.Sprint("halt-", time.Now().UnixMilli())
	if _, err := b.Kubectl(ctx, nil, "annotate", "statefulset", timedSet, "-n", namespace, "--overwrite", keys.AnnotationPhase+"=Halted",
		keys.AnnotationHaltID+"="+halt, keys.AnnotationHaltedRevision+"="+c.Observer.Set().UpdateRevision); err != nil {
		return 0, err
	}
	if err := idle(ctx); err != nil {
		return 0, err
	}
	return b.timeShell(ctx, postResume, "HALT="+halt, "TOKEN="+strings.TrimSpace(string(token)))
}

// timeEviction takes a follower, whose eviction waits for no leader move. The webhook fails open, so an answer counts
// only if the function has recorded the drain.
func (b *bench) timeEviction(ctx context.Context, c *upgrade.Cluster) (float64, error) {
	record := func(v observer.View) string { return v.Set.Annotations[keys.AnnotationRollout] }
	before, began := record(c.Observer.View()), time.Now()
	if err := b.Client.PolicyV1().Evictions(namespace).Evict(ctx, &policyv1.Eviction{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: timedSet + "-2"}}); err != nil {
		return 0, err
	}
	took := seconds(time.Since(began))
	return took, c.Observer.Until(ctx, 10*time.Second, "the eviction has passed without a review", func(v observer.View) bool {
		return record(v) != before && !v.AllUp()
	})
}
