package kubectl

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"strings"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/cli-runtime/pkg/genericiooptions"
	dynamicfake "k8s.io/client-go/dynamic/fake"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd/members"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/fn"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// pasteWorld runs the real function and the real plugin on the truth. Commands that wait need the clock of synctest.
type pasteWorld struct {
	truth
	job       *batchv1.Job // the rehearsal, or nil
	rehearsed int          // its template

	isTrial    bool // a copy in which a command is tried. The function rests, so that each harm is the command's
	checked    [seatCount]seat
	nextCheck  time.Time
	commandsAt time.Time // when the running command has last looked, by its own clock

	// answer is what the last pasted command of the plugin has printed, until the person has read it.
	answer string

	transcript []string
	lastTold   map[string]string
}

func newPasteWorld(at site) *pasteWorld {
	w := &pasteWorld{truth: newTruth(at), lastTold: map[string]string{}}
	if !at.unmanaged {
		w.annotations[keys.AnnotationConfig] = "roll"
	}
	w.tell("the site: %+v", at)
	w.check()
	return w
}

func (w *pasteWorld) trial() *pasteWorld {
	return &pasteWorld{truth: w.clone(), job: w.job, rehearsed: w.rehearsed, isTrial: true}
}

func (w *pasteWorld) tell(format string, args ...any) {
	if !w.isTrial {
		w.transcript = append(w.transcript, fmt.Sprintf("%6s  ", w.now.Sub(noon))+fmt.Sprintf(format, args...))
	}
}

// tellChange leaves out what has the same gist as the last time.
func (w *pasteWorld) tellChange(topic, gist, text string) {
	if !w.isTrial && w.lastTold[topic] != gist {
		w.lastTold[topic] = gist
		w.tell("  %s: %s", topic, text)
	}
}

// wait lets time pass. The function checks after each change of a pod, and otherwise rarely, which saves most of the
// test's time.
func (w *pasteWorld) wait(d time.Duration) {
	for end := w.now.Add(d); w.now.Before(end); {
		w.pass()
		if w.isTrial {
			continue
		}
		if w.job != nil {
			b := &w.blueprints[w.rehearsed]
			b.refused = b.refused || b.crashes || b.fitsNoNode && w.now.Sub(w.job.CreationTimestamp.Time) >= provenAfter
		}
		if w.seats != w.checked || !w.now.Before(w.nextCheck) {
			w.check()
		}
	}
}

// check lets the function act until it has to wait.
func (w *pasteWorld) check() {
	const stepsAtOnce, leastPause, longestPause = 6, 30 * time.Second, 2 * time.Minute
	api, ctx := pasteAPI{w, true}, context.Background()
	observer := observe.Observer{
		API: api, NewEtcdAPI: func(snapshot.Limits) members.API { return api },
		Clock: func() time.Time { return w.now }, Log: slog.New(slog.DiscardHandler),
	}
	w.tellChange("truth", w.String(), w.String())
	if w.unmanaged {
		return
	}
	for range stepsAtOnce {
		observed, d, err := observer.Decide(ctx, events.Target{Namespace: "db", Name: "etcd"}, roll.Intent{})
		acts := d.Write != nil || d.Effect.Kind != roll.NoEffect
		if err == nil && acts {
			w.tellChange("function", fmt.Sprint(d.Outcome, d.Reason, d.Step, d.Pod, d.Effect.Kind), d.String())
			w.as(byFunction, func() { _, err = (&fn.Actor{API: api}).Act(ctx, observed, d) })
			w.settle()
		}
		if err != nil {
			panic(err) // no request to this world fails
		}
		if w.nextCheck = w.now.Add(max(d.After, leastPause)); d.After == 0 {
			w.nextCheck = w.now.Add(longestPause)
		}
		if !acts || d.Outcome == roll.Blocked {
			break
		}
	}
	w.checked = w.seats
}

// keepUpWithCommand lets a moment pass for each time that a command has slept.
func (w *pasteWorld) keepUpWithCommand() {
	if time.Now().After(w.commandsAt) {
		w.commandsAt = time.Now()
		w.wait(moment)
	}
}

// plugin runs kubectl etcdroll, and returns all that it prints. The person interrupts a command that goes on waiting.
func (w *pasteWorld) plugin(answer string, args ...string) string {
	const patience = 20500 * time.Millisecond // between two looks of replace-member
	var out bytes.Buffer
	cli := plugin.New(genericiooptions.IOStreams{In: strings.NewReader(answer + "\n"), Out: &out, ErrOut: &out})
	cli.Getenv = func(string) string { return "" }
	api := pasteAPI{w: w}
	cli.Connect = func() (*plugin.Cluster, error) {
		return &plugin.Cluster{
			Namespace: "db", Flags: cli.ClusterFlags(), Client: api.client(), API: api,
			Dynamic: dynamicfake.NewSimpleDynamicClient(runtime.NewScheme()),
			Members: func(snapshot.Limits) members.API { return api }, Clock: func() time.Time { return w.now },
		}, nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	w.commandsAt = time.Now()
	_, failure := runCLI(ctx, cli, args...)
	return strings.TrimSpace(out.String() + failure)
}
