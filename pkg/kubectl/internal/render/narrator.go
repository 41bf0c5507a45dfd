package render

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/situation"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
)

const (
	// longWait is the time after which a reader wonders what the rollout waits for.
	longWait = 15 * time.Second
	// The StatefulSet, its pods and its members are read one after the other. If a step begins or ends in between, they
	// show a fault that never existed. So while members are being replaced, a fault must last to be believed.
	believedAfter = 4 * time.Second
)

// Narrator follows one StatefulSet, and says each thing once. The zero value is ready.
type Narrator struct {
	began, lastLine, faultSince time.Time

	// rollout names the one that is being told, and oldRollout the last one that had ended before it or the first look.
	rollout, oldRollout string
	told                map[string]bool

	// present is the gist of the stop or the fault that was told last, and openStop the id of the stop that lasts.
	present, openStop string
	toldAFault        bool
	// justTold is the problem in the latest lines. It is empty once another line has followed.
	justTold plugin.Problem

	awaited      string
	awaitedSince time.Time
}

// Told is one line of a Narrator.
type Told struct {
	At time.Time
	// Clock is the time since the rollout began, such as 1:05. A title has none.
	Clock string
	Text  string
}

// Believe returns the status without what only looks like a fault.
func (n *Narrator) Believe(s View) View {
	if s.Situation = s.Calm(); !s.Cause.Exists() {
		n.faultSince = time.Time{}
		return s
	}
	n.faultSince = cmp.Or(n.faultSince, s.Observed.Now)
	if s.Phase == rollout.PhaseRolling && s.Observed.Now.Sub(n.faultSince) < believedAfter {
		s.Situation = s.Undiagnosed()
	}
	return s
}

// story is about the present template. It is not found before etcdroll has seen that.
func (s View) story() (_ Story, found bool) {
	o := s.Observed
	if last := o.Record.Last(); s.Converged && last != nil {
		return StoryOf(*last, o), last.Target == o.Set.UpdateRevision && !last.Superseded
	}
	if !situation.IsRolling(o) || !s.RecordIsCurrent() {
		return Story{}, false
	}
	story := StoryOf(o.Record.Summary(), o)
	if o.Probed {
		story.watches = o.Limits.ReadyTime(o.Set.MinReady)
	}
	// The record learns that a pod is Ready only with its next write, which may come after the cool-down.
	story.Pods = maps.Clone(story.Pods)
	for i, times := range story.Pods {
		if pod := o.Pod(i); times.Ready.IsZero() && pod.Usable() && pod.Revision == story.Target {
			times.Ready = pod.ReadyChanged
			story.Pods[i] = times
		}
	}
	return story, true
}

// WhyUnrehearsed says why the rollout of the present template has gone on without a rehearsal; "" if it has not.
func (s View) WhyUnrehearsed() string {
	if story, found := s.story(); found {
		return terminal.OneLine(story.Jobs.Skipped)
	}
	return ""
}

func (s Story) name() string { return fmt.Sprint(s.Target, " ", s.Started.Unix()) }

// Past returns what has happened since the last call. It leaves a stop that lasts to Present or to the caller's error.
func (n *Narrator) Past(s View) (lines []Told) {
	story, found := s.story()
	if last := s.Observed.Record.Last(); last != nil && (n.told == nil || found && !s.Converged) {
		n.oldRollout = Story{Summary: *last}.name()
	}
	if n.told == nil {
		n.began, n.lastLine, n.told = s.Observed.Now, s.Observed.Now, map[string]bool{}
	}
	if !found || s.Converged && story.name() == n.oldRollout {
		return nil
	}
	if story.name() != n.rollout {
		n.rollout, n.told, n.present = story.name(), map[string]bool{}, ""
		n.toldAFault, n.justTold = false, plugin.Problem{}
		n.began, n.lastLine = story.Started, story.Started
		lines = append(lines, Told{At: story.Started, Text: s.purpose(story)})
	}
	for _, h := range story.Happenings() {
		if h.Stop != nil && h.Stop.Until.IsZero() {
			n.openStop = h.id
		} else if !n.told[h.id] {
			n.told[h.id] = true
			lines = append(lines, n.line(h.At, h.Text))
		}
	}
	return lines
}

func (s View) purpose(story Story) string {
	switch {
	case s.Rollout == situation.Evicting:
		return s.Message()
	case story.restarts == 0, len(story.Pods) == 0 && s.Updated == s.Observed.Set.Replicas:
		return "no pod needs a restart; checking the members"
	case s.Observed.Record.Base == story.Target:
		return "going back to revision " + story.Target
	case len(s.Changes) > 0:
		return "rolling out " + safetext.OneLine(strings.Join(s.Changes, ", "), 160)
	}
	return "rolling out revision " + story.Target
}

// line never goes back in time, although the times come from the clocks of several machines.
func (n *Narrator) line(at time.Time, text string) Told {
	n.justTold = plugin.Problem{}
	if at.After(n.lastLine) {
		n.lastLine = at
	}
	seconds := int(n.lastLine.Sub(n.began).Seconds())
	clock := fmt.Sprintf("%d:%02d", seconds/60, seconds%60)
	if seconds >= 3600 {
		clock = fmt.Sprintf("%d:%02d:%02d", seconds/3600, seconds/60%60, seconds%60)
	}
	return Told{n.lastLine, clock, text}
}

// Present says at once why the rollout stands still or what is wrong, and later what it waits for. It follows Past.
func (n *Narrator) Present(s View) (lines []Told) {
	gist, texts := s.standstill()
	if gist == "" && len(s.Down) == 0 {
		if n.toldAFault {
			lines = append(lines, n.line(s.Observed.Now, "the problem is gone"))
		}
		n.present, n.toldAFault = "", false
	}
	if gist == "" {
		return append(lines, n.longWait(s)...)
	}
	n.told[n.openStop], n.awaited = true, ""
	if gist == n.present {
		return nil
	}
	// The end of a stop has a line of its own in the story.
	n.present, n.toldAFault = gist, !s.IsStopped() && !s.Observed.Paused
	for _, text := range texts {
		lines = append(lines, n.line(s.Observed.Now, text))
	}
	if s.Kind.IsProblem() && s.Kind != situation.MayStillStart && s.Kind != situation.AboutToRepair {
		n.justTold = s.Problem(false)
	}
	return lines
}

// Untold leaves out the parts of a problem that stand unchanged in the latest lines.
func (n *Narrator) Untold(p plugin.Problem) plugin.Problem {
	told := n.justTold
	if told.What == "" || told.Code != p.Code {
		return p
	}
	if p.Etcd == told.Etcd {
		p.Etcd = ""
	}
	if plain := (terminal.Style{}); slices.Equal(p.WhatToDo(plain), told.WhatToDo(plain)) {
		p.Advice, p.LastResorts, p.Runbook = []advice.Advice{advice.Say("See above.")}, nil, ""
	}
	if slices.Equal(p.Evidence, told.Evidence) {
		p.Evidence, p.Witnesses = nil, nil
	}
	return p
}

// longWait does not wait with a Warning that repeats, which often names a mistake long before the halt.
func (n *Narrator) longWait(s View) (lines []Told) {
	awaited, detail := s.awaited()
	id := fmt.Sprint(awaited, len(s.Observed.Record.Pods), s.PodWarning())
	if id != n.awaited {
		n.awaited, n.awaitedSince = id, s.Observed.Now
	}
	isDue := s.Observed.Now.Sub(n.awaitedSince) >= longWait || s.PodWarning() != ""
	if awaited == "" || n.told[id] || !isDue {
		return nil
	}
	n.told[id] = true
	p := plugin.Problem{Evidence: []string{safetext.WithDetail(awaited, terminal.OneLine(detail))}, Witnesses: s.witnesses()}
	for _, text := range slices.Concat(p.Evidence, p.Quotes(terminal.Style{})) {
		lines = append(lines, n.line(s.Observed.Now, text))
	}
	return lines
}

// standstill describes a stop or a fault. The gist leaves out the measurements, which differ at each look.
func (s View) standstill() (gist string, texts []string) {
	if s.IsOutdated() {
		return "", nil
	}
	p, record, stop := s.Problem(false), s.Observed.Record, stopWords(s.Phase, s.Reason)
	facts := terminal.OneLine(strings.Join(p.Evidence, "; "))
	switch s.Kind {
	case situation.AboutToRepair:
		return "repair", []string{strings.TrimSuffix(facts, ".") + "; etcdroll is about to replace it, so no action is needed"}
	case situation.MayStillStart: // if it does not, the halt has the advice
		texts = []string{strings.TrimSuffix(facts, ".") + "; if this lasts, the rollout halts"}
	case situation.Paused:
		return "paused", []string{"paused; to continue, run: " + s.Command("resume")}
	case situation.NeedsApproval:
		texts = []string{stop + "; to approve, run: " + s.Command("approve")}
	case situation.Waits, situation.Resumes:
		texts = []string{safetext.WithDetail(stop, s.Message())}
	default:
		if !s.Kind.IsProblem() {
			return "", nil
		}
		if !s.IsStopped() {
			stop = "problem"
		}
		texts = []string{safetext.WithDetail(stop, s.Flags.InMessage(facts))}
		texts = slices.Concat(texts, p.Quotes(terminal.Style{}), []string{"  etcd: " + s.Health.String()}, p.WhatToDo(terminal.Style{}))
	}
	gist = fmt.Sprint(s.Phase, s.Reason, s.WaitsFor, s.WaitsUntil, s.CauseGone, s.Cause.Exists(), s.Health.State == situation.NoQuorum)
	for _, f := range s.Faults {
		gist += fmt.Sprint(f.Subject, f.Cause)
	}
	return gist + fmt.Sprint(record.BlockedBy, record.Findings), texts
}

// awaited is what a rollout without a fault waits for. It is empty during a cool-down that a line has announced.
func (s View) awaited() (text, detail string) {
	o := s.Observed
	index, restarts := situation.PlannedRestart(o, 0)
	pod, name := o.Pod(index), o.Set.PodName(index)
	switch {
	case s.Converged:
		return "", ""
	case restarts && len(o.Pods) == 0:
		return "waiting until " + name + " is Ready and its cool-down is over", ""
	case restarts && pod.Missing():
		return situation.WhyNotReady(name, pod), ""
	case restarts && !pod.Ready:
		return "waiting until " + name + " is Ready", pod.Detail
	case s.Phase == situation.PhaseNew:
		return "waiting until etcdroll has found all members healthy", ""
	case !s.RecordIsCurrent() && s.Updated == s.Observed.Set.Replicas:
		// After a revert that restarts no pod, the function writes nothing before the end.
	case !s.RecordIsCurrent(), s.Rollout == situation.Unseen:
		return "waiting until etcdroll has seen the change", ""
	case len(s.Down) > 0:
		return "waiting until all members are healthy", ""
	case restarts && o.Probed && guard.ReadyFor(o.Snapshot, index) <= o.Limits.ReadyTime(o.Set.MinReady)+believedAfter:
		return "", ""
	case s.Reason == rollout.ReasonRehearsing, s.Reason == rollout.ReasonRunningHook, s.Reason == rollout.ReasonEvicting:
		// Only the function's message says why the pod of a Job does not start, or which drain goes first.
		return "waiting: " + terminal.OneLine(s.Message()), ""
	case s.Reason == rollout.ReasonMovingLeader:
		return "waiting until the leadership has moved, and clients have followed", ""
	case s.Reason == rollout.ReasonReconnecting:
		return "waiting until clients and peers have found the restarted member", ""
	case s.Reason == rollout.ReasonNotHealthy, s.Reason == rollout.ReasonMemberBusy:
		return "waiting until all members are healthy", s.Flags.InMessage(s.Report.Fact)
	}
	return "waiting until all members are healthy and the cool-down is over", ""
}

// Awaited says what a rollout waits for that has neither stopped nor met a fault.
func (s View) Awaited() string {
	text, detail := s.awaited()
	return safetext.WithDetail(cmp.Or(text, situation.CoolingDown), terminal.OneLine(detail))
}

// Result ends the story of a StatefulSet that has converged. It is empty if no restart was told.
func (n *Narrator) Result(s View) string {
	story, found := s.story()
	if isTold := found && story.name() == n.rollout; isTold && s.Converged && len(story.Pods)+len(story.Unguarded) > 0 {
		return story.Result()
	}
	return ""
}
