package main

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/test/checks/docs/blocks"
	"github.com/etcdroll/etcdroll/test/e2e/writer"
)

func words(text string) string {
	return strings.Join(strings.Fields(strings.ReplaceAll(text, "\\\n", "")), " ")
}

func TestEachEventThatTakesAStepGetsOneLineInTheOrderOfTheSteps(t *testing.T) {
	logged := func(at string, seq int, event, step, outcome, result string) string {
		return fmt.Sprintf(`{"time":"2030-01-01T%sZ","seq":%d,"event":%q,"step":%q,"outcome":%q,"result":%q,"message":"m%[2]d"}`+"\n",
			at, seq, event, step, outcome, result)
	}
	log := logged("09:59:59", 1, "diverged", "converge", "Converged", "written") +
		"a line of another kind\n" +
		logged("10:01:05", 5, "diverged", "note", "Blocked", "written") +
		logged("10:00:02", 2, "diverged", "create-job", "Stepped", "written") +
		logged("10:00:03", 3, "continue", "note", "Waiting", "written") +
		logged("10:00:04", 3, "continue", "replace", "Stepped", "conflict")
	var out strings.Builder
	events := &eventLog{out: &out, began: time.Date(2030, 1, 1, 10, 0, 0, 0, time.UTC)}
	events.show([]byte(log))
	events.show([]byte(log + logged("10:00:09", 4, "continue", "replace", "Stepped", "written")))
	if want := "0:02 diverged create-job m2 1:05 diverged blocked m5 0:09 continue replace m4"; words(out.String()) != want {
		t.Errorf("%s\nwant %s", &out, want)
	}
}

func TestASkippedEventIsNotPrintedLater(t *testing.T) {
	const refusal = `{"seq":1,"step":"note","outcome":"Blocked","result":"written","message":"refused"}` + "\n"
	const revert = `{"seq":2,"step":"converge","outcome":"Converged","result":"written","message":"reverted"}` + "\n"
	var out strings.Builder
	events := &eventLog{out: &out}
	events.silently(func() { events.show([]byte(refusal)) })
	events.show([]byte(refusal + revert))
	if got := words(out.String()); got != "0:00 converge reverted" {
		t.Error(got)
	}
}

func TestAnUnexpectedExitCodeEndsTheStoryWithTheCommandsOutput(t *testing.T) {
	s := &stage{ctx: t.Context()}
	err := perform(func() {
		s.output(2, "exit 2")
		s.output(2, "echo $((6 * 7))")
		t.Error("the story goes on")
	})
	if err == nil || !strings.Contains(err.Error(), "42\nThis command has exited with 0 instead of 2") {
		t.Error(err)
	}
}

func TestTheDemoResumesWithTheCommandsOfTheManual(t *testing.T) {
	if documented := blocks.Text(t, "resume-by-event"); words(documented) != words(resumeCommands) {
		t.Errorf("the manual has\n%s\nand the demo runs\n%s", documented, resumeCommands)
	}
}

func TestTheTableAndThePictureHaveARowForEachTwin(t *testing.T) {
	began := time.Now()
	seen := twins{
		guarded: measurement{From: began, To: began.Add(time.Minute), Restarts: 3, Planned: 2},
		native: measurement{From: began, To: began.Add(time.Minute), Restarts: 3, Unplanned: 1, FailedWrites: 7,
			LongestPause: 4 * time.Second, Pauses: []writer.Pause{{From: began.Add(time.Second), Took: 4 * time.Second}}},
	}
	if got := words(seen.table()); !strings.HasSuffix(got, "native update 3 1 0 4.0 s 7 etcdroll 3 0 2 under 0.1 s 0") {
		t.Error(got)
	}
	picture := draw(seen, seen)
	for _, want := range []string{">native update<", ">etcdroll<", "unplanned elections: 1, longest pause: 4.0 s", `class="pause"`} {
		if got := strings.Count(picture, want); got != 2 {
			t.Errorf("the picture has %q %d times, want once for each day", want, got)
		}
	}
}

func TestAnOutageThatLastsDoesNotReadLikeAShortPause(t *testing.T) {
	seen := twins{native: measurement{LongestPause: 5 * time.Second, stillPaused: true}}
	if got := words(seen.table()); !strings.Contains(got, "5.0 s so far") {
		t.Error(got)
	}
}
