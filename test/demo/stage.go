package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/etcdroll/etcdroll/pkg/roll"
)

// The namespaces of the two etcd clusters, as in the folder manifests.
const (
	guarded = "etcdroll-demo"
	native  = "native-demo"
)

// patience limits each wait for a rollout. It is longer than etcdroll's own, which has more to say.
const patience = 7 * time.Minute

// stage does what the story says, and checks it. Whatever goes differently ends the story, so that it never tells of
// something that has not happened.
type stage struct {
	ctx     context.Context
	api     kubernetes.Interface
	events  *eventLog
	knative bool
}

func newStage(ctx context.Context, knative bool) (*stage, error) {
	config, err := clientcmd.BuildConfigFromKubeconfigGetter("", clientcmd.NewDefaultClientConfigLoadingRules().Load)
	if err != nil {
		return nil, fmt.Errorf("start it with make demo: %w", err)
	}
	config.QPS = -1
	api, err := kubernetes.NewForConfig(config)
	return &stage{ctx: ctx, api: api, knative: knative, events: &eventLog{api: api, out: os.Stdout}}, err
}

// failure is the panic with which must ends the story.
type failure struct{ error }

func must(err error) {
	if err != nil {
		panic(failure{err})
	}
}

// perform returns the failure of a story.
func perform(story func()) (err error) {
	defer func() {
		switch p := recover().(type) {
		case nil:
		case failure:
			err = p.error
		default:
			panic(p)
		}
	}()
	story()
	return nil
}

func (s *stage) shell(line string) *exec.Cmd {
	c := exec.CommandContext(s.ctx, "sh", "-ec", line)
	c.WaitDelay = time.Second
	return c
}

// output runs a command without showing it. It must end with this exit code.
func (s *stage) output(code int, line string) string {
	c := s.shell(line)
	out, err := c.CombinedOutput()
	if got := c.ProcessState.ExitCode(); got != code {
		must(s.ctx.Err())
		if c.ProcessState == nil {
			must(err)
		}
		must(fmt.Errorf("%s\n%sThis command has exited with %d instead of %d", line, out, got, code))
	}
	return strings.TrimRight(string(out), "\n")
}

// run shows a command, but its output only if it fails.
func (s *stage) run(line string) {
	fmt.Println("$", line)
	s.output(0, line)
}

// show shows a command and its output.
func (s *stage) show(code int, line string) {
	fmt.Println("$", line)
	fmt.Println(fit(s.output(code, line)))
}

// until waits for a condition.
func (s *stage) until(timeout time.Duration, what string, done func() bool) {
	check := func(context.Context) (bool, error) { return done(), nil }
	if err := wait.PollUntilContextTimeout(s.ctx, time.Second, timeout, true, check); err != nil {
		must(fmt.Errorf("wait until %s: %w", what, err))
	}
}

// follow prints the CloudEvents until the wanted one. A halt on the way is a failure, as only a person would end it.
func (s *stage) follow(what string, wanted func(handled) bool) {
	before := len(s.events.shown)
	s.until(patience, what, func() bool {
		must(s.events.catchUp(s.ctx))
		for _, h := range s.events.shown[before:] {
			if wanted(h) {
				return true
			}
			if h.ends(roll.Halted) {
				must(fmt.Errorf("wait until %s: the rollout has halted: %s", what, h.Message))
			}
		}
		return false
	})
}

func (s *stage) followUntil(outcome roll.Outcome) {
	s.follow("the rollout is "+outcome.String(), func(h handled) bool { return h.ends(outcome) })
}

// ask asks the clients of one etcd, through the API server.
func (s *stage) ask(namespace, question string) (m measurement) {
	answer, err := s.api.CoreV1().Pods(namespace).ProxyGet("http", "clients", clientsPort, question, nil).DoRaw(s.ctx)
	if err != nil {
		must(fmt.Errorf("ask the clients in %s: %w", namespace, err))
	}
	must(json.Unmarshal(answer, &m))
	return m
}

func (s *stage) askBoth(question string) twins {
	return twins{native: s.ask(native, question), guarded: s.ask(guarded, question)}
}

// awaitClients waits until they write.
func (s *stage) awaitClients(namespace string) {
	s.until(startTimeout, "the clients in "+namespace+" write", func() bool {
		pod, err := s.api.CoreV1().Pods(namespace).Get(s.ctx, "clients", metav1.GetOptions{})
		must(err)
		if len(pod.Status.ContainerStatuses) == 0 {
			return false
		}
		status := pod.Status.ContainerStatuses[0]
		if end := status.State.Terminated; end != nil {
			must(fmt.Errorf("the clients in %s have ended: %s", namespace, end.Message))
		}
		return status.Ready
	})
}
