package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/test/checks/docs/blocks"
	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

// person types commands into a shell, in a temporary folder. kubectl uses the namespace of the test, and etcdctl
// the first member.
type person struct {
	*testbed
	home         string
	placeholders []string // pairs of a placeholder of the documents and its value
	lastOutput   string   // of the last command that was pasted
	helm         string   // the program, if it deploys the StatefulSet in place of kubectl
	images       []string // that the nodes have got for this test
}

func (s *testbed) newPerson() *person {
	s.Helper()
	p := &person{testbed: s, home: s.TempDir(), placeholders: []string{"NAMESPACE", s.namespace, "NAME", s.set.Name}}
	text, err := os.ReadFile(shared.Kubeconfig)
	s.must(err)
	s.must(os.WriteFile(filepath.Join(p.home, "kubeconfig"), text, 0o600))
	p.types("kubectl config set-context --current --namespace=" + s.namespace)
	return p
}

func etcdToolsDir() string { return filepath.Join(shared.Dir, "etcdtools") }

var buildEtcdTools sync.Once

// withEtcdTools gives the person etcdctl.
func (p *person) withEtcdTools() *person {
	p.Helper()
	buildEtcdTools.Do(func() { p.must(cluster.BuildEtcdTools(p.ctx, etcdToolsDir())) })
	return p
}

func (p *person) tries(commands string) (string, error) {
	built, err := programs()
	if err != nil {
		return "", err
	}
	profile := fmt.Sprintf("cd '%s'; export KUBECONFIG=$PWD/kubeconfig ETCDCTL_ENDPOINTS=http://%s.cluster.local:2379\n",
		p.home, p.set.HostNames()[0])
	return shared.Shell(p.ctx, profile+commands, filepath.Dir(built.Plugin), etcdToolsDir())
}

// types runs commands, which must succeed, and returns their output.
func (p *person) types(commands string) string {
	p.Helper()
	out, err := p.tries(commands)
	p.Logf("%s $ %s\n%s", time.Now().Format(time.TimeOnly), commands, out)
	p.must(err)
	return out
}

// follows runs a block of the manual. The pairs are more placeholders.
func (p *person) follows(name string, pairs ...string) string {
	p.Helper()
	block := blocks.Text(p, name)
	return p.types(strings.NewReplacer(slices.Concat(pairs, p.placeholders)...).Replace(block))
}

// edits changes the manifest in statefulset.yaml.
func (p *person) edits(change func(*appsv1.StatefulSet)) {
	p.Helper()
	text, err := p.set.Manifest(change)
	p.must(err)
	p.must(os.WriteFile(filepath.Join(p.home, "statefulset.yaml"), text, 0o600))
}

const clientSideApply = "kubectl apply -f statefulset.yaml"

// appliesAgainAndAgain applies statefulset.yaml as a pipeline does, until stop is called or the test ends.
func (p *person) appliesAgainAndAgain() (stop func()) {
	stopped := make(chan struct{})
	var running sync.WaitGroup
	running.Go(func() {
		for {
			if out, err := p.tries(clientSideApply); err != nil {
				p.Errorf("%s: %v\n%s", clientSideApply, err, out)
			}
			select {
			case <-stopped:
				return
			case <-time.After(time.Second):
			}
		}
	})
	stop = sync.OnceFunc(func() { close(stopped); running.Wait() })
	p.Cleanup(stop)
	return stop
}

// printedCommand returns the command at the end of etcdroll's message, if the rollout has stopped for one of
// these reasons.
func printedCommand(v observer.View, reasons ...rollout.Reason) string {
	if !slices.Contains(reasons, rollout.Reason(v.Set.Annotations[keys.AnnotationReason])) {
		return ""
	}
	parts := strings.Split(v.Set.Annotations[keys.AnnotationMessage], "run: ")
	if len(parts) == 1 {
		return ""
	}
	return parts[len(parts)-1]
}

// waitPrinted waits until etcdroll prints a command for one of these reasons, and returns it.
func (s *testbed) waitPrinted(reasons ...rollout.Reason) (command string) {
	s.Helper()
	s.waitFor(fmt.Sprintf("etcdroll prints no command for %v", reasons), func(v observer.View) bool {
		command = printedCommand(v, reasons...)
		return command != ""
	})
	return command
}

// onPrinted calls run each time that etcdroll prints a command for one of these reasons, until the rollout has
// converged. It returns how often.
func (s *testbed) onPrinted(run func(command string), reasons ...rollout.Reason) (times int) {
	s.Helper()
	const tooOften = 6
	for last := ""; times < tooOften; times++ {
		var command string
		s.waitFor("the rollout has not converged, and etcdroll prints no new command", func(v observer.View) bool {
			if command = printedCommand(v, reasons...); command == "" {
				last = ""
			}
			return v.Converged() || command != last
		})
		if command == "" {
			return times
		}
		s.Log(s.observer.View())
		run(command)
		last = command
	}
	s.Fatalf("%d commands have not helped: %s", times, s.observer.View())
	return times
}

func (s *testbed) waitFor(failure string, condition func(observer.View) bool) {
	s.Helper()
	s.must(s.observer.Until(s.ctx, rolloutTimeout, failure, condition))
}

// waitSafeEnd waits until the rollout has converged, and checks that it was safe and that etcd accepts writes.
func (s *testbed) waitSafeEnd() observer.Report {
	s.Helper()
	r := s.waitConverged()
	checkSafe(s.T, r)
	checkConverged(s.T, r)
	s.logRollout(r)
	s.waitWrites()
	return r
}

func (s *testbed) waitWrites() {
	s.Helper()
	acked := func() int { return s.writer.Stats(time.Now()).Acked }
	before := acked()
	s.waitUntil(startTimeout, "etcd accepts no writes", func() bool { return acked() > before })
}
