package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	appsclient "k8s.io/client-go/kubernetes/typed/apps/v1"

	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

// verdict is a mistake that must fail a pipeline while its author is still looking.
type verdict struct {
	name   string
	change func(*corev1.PodTemplateSpec)
	target float64 // seconds from the apply to the failed wait
}

var verdicts = []verdict{
	{"a misspelt flag, refused by a gate", mistakes[misspeltFlag], 5},
	{"`GOMEMLIMIT=400Mi`, with which etcd does not start", etcdset.WithEnv("GOMEMLIMIT", "400Mi"), 30},
}

// windowState says whether a restart may begin when the mistake is applied. It is also the name of the StatefulSet.
type windowState string

const (
	windowOpen   windowState = "open"
	windowClosed windowState = "closed"
)

var windowStates = []windowState{windowOpen, windowClosed}

// config has a window of two whole days, so that it neither opens nor closes during the runs.
func (w windowState) config(now time.Time) map[string]any {
	first := now.UTC()
	if w == windowClosed {
		first = first.AddDate(0, 0, 3)
	}
	days := []string{first.Weekday().String(), first.AddDate(0, 0, 1).Weekday().String()}
	return map[string]any{"windows": []any{map[string]any{"days": days, "from": "00:00", "to": "24:00"}}}
}

// The exit codes of kubectl etcdroll wait.
const (
	waitSucceeds = 0
	waitTimesOut = 1
	waitFails    = 2
)

// verdictTimeout is far beyond each target. A run that reaches it is saved without a verdict.
const verdictTimeout = 90 * time.Second

// measureVerdicts applies one mistake at a time, so that no run delays another one.
func (b *bench) measureVerdicts(ctx context.Context) error {
	if err := b.prepare(ctx); err != nil {
		return err
	}
	plugin := filepath.Join(product.ShippedDir(b.Cluster), "kubectl-etcdroll")
	var err error
	sets := map[windowState]*etcdset.Set{}
	for _, window := range windowStates {
		o := etcdset.Options{Namespace: namespace, Name: string(window), Version: etcdVersion, Config: window.config(time.Now())}
		if sets[window], err = etcdset.Create(ctx, b.Client, o); err != nil {
			return err
		}
	}
	var made verdictRuns
	for number := range b.perRow {
		for _, v := range verdicts {
			for _, window := range windowStates {
				r := verdictRun{Mistake: v.name, Window: window, Machine: b.machine}
				if r.Took, r.TimedOut, err = b.timeToVerdict(ctx, plugin, sets[window], v, number); err != nil {
					b.SavePodLogs(ctx, namespace)
					return fmt.Errorf("%s, window %s: %w", v.name, window, err)
				}
				made = append(made, r)
			}
		}
		if err := made.publish(b.docs); err != nil {
			return err
		}
	}
	return nil
}

// timeToVerdict begins with a converged StatefulSet, and reverts the mistake afterwards.
func (b *bench) timeToVerdict(ctx context.Context, plugin string, set *etcdset.Set, v verdict, number int) (took float64, timedOut bool, _ error) {
	if code, out := b.wait(ctx, plugin, set, 4*time.Minute); code != waitSucceeds {
		return 0, false, fmt.Errorf("before the mistake, wait exits with %d: %s", code, out)
	}
	sets := b.Client.AppsV1().StatefulSets(namespace)
	live, err := sets.Get(ctx, set.Name, metav1.GetOptions{})
	if err != nil {
		return 0, false, err
	}
	good, bad := &live.Spec.Template, live.Spec.Template.DeepCopy()
	etcdset.WithEnv("RUN", strconv.Itoa(number))(bad) // a revision that no earlier run has had
	v.change(bad)
	began := time.Now()
	if err := replaceTemplate(ctx, sets, set.Name, bad); err != nil {
		return 0, false, err
	}
	code, out := b.wait(ctx, plugin, set, verdictTimeout)
	took = seconds(time.Since(began))
	fmt.Printf("%s, window %s, run %d: exit code %d after %.1f s\n%s", v.name, set.Name, number, code, took, out)
	if code != waitFails && code != waitTimesOut {
		return 0, false, fmt.Errorf("wait exits with %d", code)
	}
	return took, code == waitTimesOut, replaceTemplate(ctx, sets, set.Name, good)
}

// replaceTemplate is no merge. A merge would keep the variables of the mistake, and the revert would be a rollout.
func replaceTemplate(ctx context.Context, sets appsclient.StatefulSetInterface, name string, template *corev1.PodTemplateSpec) error {
	patch, err := json.Marshal([]map[string]any{{"op": "replace", "path": "/spec/template", "value": template}})
	if err != nil {
		return err
	}
	_, err = sets.Patch(ctx, name, types.JSONPatchType, patch, metav1.PatchOptions{FieldManager: "editor"})
	return err
}

// wait returns -1 if the plugin does not run at all.
func (b *bench) wait(ctx context.Context, plugin string, set *etcdset.Set, timeout time.Duration) (exitCode int, output string) {
	command := exec.CommandContext(ctx, plugin, "wait", set.Name, "--namespace", namespace, "--timeout", timeout.String())
	command.Env = b.KubectlEnv()
	out, err := command.CombinedOutput()
	if _, hasRun := errors.AsType[*exec.ExitError](err); err != nil && !hasRun {
		return -1, err.Error()
	}
	return command.ProcessState.ExitCode(), string(out)
}
