package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// handled is what the function logs about one CloudEvent.
type handled struct {
	Time    time.Time
	Event   string
	Step    rollout.StepKind
	Seq     int64
	Outcome string
	Result  string
	Pod     string
	Message string
}

func (h handled) ends(outcome roll.Outcome) bool { return h.Outcome == outcome.String() }

// isStep leaves out the events after which the function only waits, or notes what it waits for.
func (h handled) isStep() bool {
	stops := h.ends(roll.Blocked) || h.ends(roll.Halted)
	return h.Result == "written" && (h.Step != rollout.StepNote || stops)
}

// stepName is "blocked" or "halted" for a note of that.
func (h handled) stepName() string {
	if h.Step == rollout.StepNote {
		return strings.ToLower(h.Outcome)
	}
	return string(h.Step)
}

// eventLog prints a line for each CloudEvent that takes a step. It reads them from the logs of the function's pods.
type eventLog struct {
	api kubernetes.Interface
	out io.Writer
	// showsScale adds a line when the number of the function's pods changes.
	showsScale bool

	// began is the time 0:00. Earlier events are not shown.
	began time.Time
	shown []handled
	pods  int
}

const eventLine = "  %5s  %-10s  %-10s  "

func (l *eventLog) restart(now time.Time) { l.began, l.shown = now, nil }

func (l *eventLog) printHead() {
	fmt.Fprintf(l.out, eventLine+"%s\n", "TIME", "CLOUDEVENT", "STEP", "WHAT HAPPENS")
}

// silently skips the events that follow meets.
func (l *eventLog) silently(follow func()) {
	out := l.out
	l.out = io.Discard
	follow()
	l.out = out
}

// catchUp prints what has happened since the last call.
func (l *eventLog) catchUp(ctx context.Context) error {
	pods := l.api.CoreV1().Pods(guarded)
	list, err := pods.List(ctx, metav1.ListOptions{LabelSelector: "app.kubernetes.io/name=etcdroll-roll-fn"})
	if err != nil {
		return err
	}
	var logs [][]byte
	wanted := 0
	for _, pod := range list.Items {
		if pod.DeletionTimestamp == nil {
			wanted++
		}
		options := &corev1.PodLogOptions{Container: pod.Spec.Containers[0].Name, SinceTime: new(metav1.NewTime(l.began))}
		// A pod that starts or ends has no log.
		if log, err := pods.GetLogs(pod.Name, options).DoRaw(ctx); err == nil {
			logs = append(logs, log)
		}
	}
	if l.showsScale && wanted != l.pods {
		l.print(time.Now(), "", "", fmt.Sprintf("Knative scales the function from %d to %d", l.pods, wanted))
	}
	l.pods = wanted
	l.show(bytes.Join(logs, []byte("\n")))
	return nil
}

// show prints the steps in a log that it has not printed yet. Each write of the function has its own number.
func (l *eventLog) show(log []byte) {
	var steps []handled
	for line := range bytes.Lines(log) {
		var h handled
		if json.Unmarshal(line, &h) != nil || h.Time.Before(l.began) {
			continue
		}
		if h.isStep() && !slices.ContainsFunc(l.shown, func(other handled) bool { return other.Seq == h.Seq }) {
			steps = append(steps, h)
		}
	}
	slices.SortFunc(steps, func(a, b handled) int { return cmp.Compare(a.Seq, b.Seq) })
	for _, h := range steps {
		l.print(h.Time, h.Event, h.stepName(), h.Message)
	}
	l.shown = append(l.shown, steps...)
}

func (l *eventLog) print(at time.Time, event, step, text string) {
	elapsed := int(max(0, at.Sub(l.began)).Seconds())
	fmt.Fprintln(l.out, hang(fmt.Sprintf(eventLine, fmt.Sprintf("%d:%02d", elapsed/60, elapsed%60), event, step), text))
}
