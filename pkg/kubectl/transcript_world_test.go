package kubectl

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/cli-runtime/pkg/genericiooptions"
	dynamicfake "k8s.io/client-go/dynamic/fake"
	clienttesting "k8s.io/client-go/testing"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/etcd/members"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/fn"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// A shell is where a person runs commands while the real function works on a pasteWorld. A command sees each state that
// the function writes. It needs the clock of synctest, and changes the world only while the command sleeps.
type shell struct {
	*pasteWorld
	t        *testing.T
	settings string
	screen   strings.Builder
	clock    atomic.Pointer[time.Time]
	changes  *watch.RaceFreeFakeWatcher
}

func newShell(t *testing.T, settings string) *shell {
	s := &shell{pasteWorld: newPasteWorld(site{mayRepair: true, mayReadClaims: true}), t: t, settings: settings}
	// Time passes in run, and not when a command reads.
	s.commandsAt = time.Now().AddDate(1, 0, 0)
	s.leader, s.now = 1, s.now.Add(time.Hour)
	return s
}

// withSettings is a pasteAPI with another config.yaml.
type withSettings struct {
	pasteAPI
	text string
}

func (a withSettings) ConfigMap(_ context.Context, _, name string) (*corev1.ConfigMap, error) {
	if name != a.w.annotations[keys.AnnotationConfig] {
		return nil, noSuch("configmaps", name)
	}
	return configMap(a.text), nil
}

// shownMembers are the members as a command asks them.
type shownMembers struct {
	withSettings
	clock *atomic.Pointer[time.Time]
}

// Probe reads the clock that show has set, because a timer does not tell the race detector that the world stands still.
func (m shownMembers) Probe(ctx context.Context, endpoints []etcd.Endpoint, credentials etcd.Credentials) etcd.Reading {
	m.clock.Load()
	return m.withSettings.Probe(ctx, endpoints, credentials)
}

func (s *shell) comment(text string) { fmt.Fprintf(&s.screen, "# %s\n", text) }

// show lets the command look, and waits until it sleeps again.
func (s *shell) show() {
	s.clock.Store(new(s.now))
	set := s.setObject()
	set.ResourceVersion = fmt.Sprint(s.next())
	s.changes.Modify(set)
	synctest.Wait()
}

// act lets the function decide until it has to wait.
func (s *shell) act() {
	api := withSettings{pasteAPI{s.pasteWorld, true}, s.settings}
	observer := observe.Observer{
		API: api, NewEtcdAPI: func(snapshot.Limits) members.API { return api },
		Clock: func() time.Time { return s.now }, Log: slog.New(slog.DiscardHandler),
	}
	for range 10 {
		observed, d, err := observer.Decide(s.t.Context(), events.Target{Namespace: "db", Name: "etcd"}, roll.Intent{})
		if err != nil {
			s.t.Fatal(err)
		}
		if d.Write == nil && d.Effect.Kind == roll.NoEffect {
			return
		}
		if _, err := (&fn.Actor{API: api}).Act(s.t.Context(), observed, d); err != nil {
			s.t.Fatal(err)
		}
		s.settle()
		s.show()
	}
}

func (s *shell) cli() *plugin.CLI {
	cli := plugin.New(genericiooptions.IOStreams{Out: &s.screen, ErrOut: &s.screen})
	cli.Getenv = func(string) string { return "" }
	api := withSettings{pasteAPI{w: s.pasteWorld}, s.settings}
	client := api.client().(clientWithLogs)
	for _, object := range installationIn("db") {
		if err := client.Tracker().Add(object); err != nil {
			s.t.Fatal(err)
		}
	}
	s.changes = watch.NewRaceFreeFake()
	client.PrependWatchReactor("statefulsets", clienttesting.DefaultWatchReactor(s.changes, nil))
	cli.Connect = func() (*plugin.Cluster, error) {
		return &plugin.Cluster{
			Namespace: "db", Client: client, API: api, Dynamic: dynamicfake.NewSimpleDynamicClient(runtime.NewScheme()),
			Members: func(snapshot.Limits) members.API { return shownMembers{api, &s.clock} },
			Clock:   func() time.Time { return *s.clock.Load() },
		}, nil
	}
	return cli
}

// run returns what the command prints. The person interrupts it after four minutes.
func (s *shell) run(wantCode int, line string) string {
	s.t.Helper()
	fmt.Fprintf(&s.screen, "$ kubectl etcdroll %s\n", line)
	ctx, cancel := context.WithTimeout(s.t.Context(), 4*time.Minute)
	defer cancel()
	s.clock.Store(new(s.now))
	cli, before := s.cli(), s.screen.Len()
	var hasEnded atomic.Bool
	go func() {
		defer hasEnded.Store(true)
		code, failure := runCLI(ctx, cli, strings.Fields(line)...)
		if failure != "" {
			fmt.Fprintf(&s.screen, "error: %s\n(exit code %d)\n", failure, code)
		}
		if code != wantCode {
			s.t.Errorf("%s: exit code %d, want %d: %s", line, code, wantCode, failure)
		}
	}()
	for synctest.Wait(); !hasEnded.Load(); synctest.Wait() {
		s.pass()
		s.show()
		s.act()
		time.Sleep(moment)
	}
	s.screen.WriteString("\n")
	return s.screen.String()[before:]
}
