package render

import (
	"fmt"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/situation"
)

// Journal is the Narrator of status --watch, which goes on between rollouts. The zero value is ready.
type Journal struct {
	Narrator
	// last has the latest state of each topic.
	last   map[string]string
	screen []string
}

func (j *Journal) isNew(topic, state string) bool {
	if j.last == nil {
		j.last = map[string]string{}
	}
	before := j.last[topic]
	j.last[topic] = state
	return state != before
}

// HasChanged says that more than a duration is different from the last call.
func (j *Journal) HasChanged(s View) bool {
	set := s.Observed.Set
	state := fmt.Sprint(s.Health.State, s.Phase, s.Reason, s.Updated, lockOf(set), set.Partition, s.HaltID, s.Converged,
		s.IsDegraded(), s.NotRunning(), s.Cause.Advice, s.Cause.LastResort)
	return j.isNew("everything", fmt.Sprint(state, lookup.Map(membersOf(s.Observed), logLine)))
}

func logLine(m memberStatus) string {
	return fmt.Sprintf("%s: template %s, ready %s, %s", m.Pod, m.Revision, m.Ready, m.Shown)
}

func (j *Journal) pastWithResult(s View) []Told {
	lines := j.Past(s)
	if result := j.Result(s); result != "" && j.isNew("result", j.rollout) {
		lines = append(lines, Told{At: s.Observed.Now, Text: result})
	}
	return lines
}

// News returns the next lines of a log. During a rollout, its story says what happens to the members.
func (j *Journal) News(s View) []Told {
	s = j.Believe(s)
	lines := j.pastWithResult(s)
	if _, isTold := s.story(); !isTold || s.Converged {
		state := s.phaseText().Text + ", " + s.Progress()
		if s.Health.State != situation.HealthUnknown {
			state += "; " + s.Health.String()
		}
		if j.isNew("state", state) && !s.Cause.Exists() {
			lines = append(lines, Told{At: s.Observed.Now, Text: state})
		}
	} else {
		delete(j.last, "state") // after the story, even the same state is news
	}
	lines = append(lines, j.Present(s)...)
	nothingIsKnown := !s.Observed.Probed && s.Ready == s.Observed.Set.Replicas
	if nothingIsKnown || s.Phase == rollout.PhaseRolling || s.RestartsAsPlanned() {
		return lines
	}
	for _, m := range membersOf(s.Observed) {
		if j.isNew(m.Pod, logLine(m)) {
			lines = append(lines, Told{At: s.Observed.Now, Text: logLine(m)})
		}
	}
	return lines
}

// Latest returns the end of the story, as much as a small screen has room for below the members.
func (j *Journal) Latest(s View) []string {
	const room = 5
	before := j.rollout
	lines := j.pastWithResult(s)
	if j.rollout != before {
		// The screen shows the change already, so the title is left out.
		j.screen, lines = nil, lines[1:]
	}
	for _, line := range lines {
		j.screen = append(j.screen, fmt.Sprintf(" %5s  %s", line.Clock, line.Text))
	}
	j.screen = j.screen[max(0, len(j.screen)-room):]
	return j.screen
}
