package story

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// story is the two worlds after some actions. An assignment copies it.
type story struct {
	ours, twin world
	words      string // the actions and waits so far, each after a space
	length     int    // the number of actions
	demanded   bool   // P1 has applied to its end
}

func newStory(c config) story {
	s := story{ours: newWorld(c, false), twin: newWorld(c, true)}
	s.twin.now = s.ours.now
	return s
}

// String is the line that replays the story.
func (s *story) String() string { return s.ours.config.String() + ":" + s.words }

func (s *story) do(a *action) {
	// The admission policy refuses a new template during the seconds in which a step has unlocked the StatefulSet.
	for tries := 0; a.applies && !s.ours.onDelete && s.ours.partition < s.ours.replicas && tries < 30; tries++ {
		s.ours.runUntil(s.ours.now + 1)
	}
	s.twin.runUntil(s.ours.now)
	s.ours.transcript.say(&s.ours, "> %s", a.name)
	a.do(&s.twin, &s.ours)
	a.do(&s.ours, &s.ours)
	s.twin.kubernetes()
	s.ours.kubernetes()
	s.words, s.length = s.words+" "+a.name, s.length+1
}

func (s *story) wait(d seconds) {
	s.ours.runUntil(s.ours.now + d)
	s.waited("+" + strconv.Itoa(int(d)) + "s")
}

// settle is world.settle for both worlds.
func (s *story) settle(goOn func() bool) (settled bool) {
	settled = s.ours.settle(func() bool {
		s.twin.runUntil(s.ours.now)
		return goOn == nil || goOn()
	})
	s.waited("settle")
	return settled
}

func (s *story) waited(word string) {
	s.twin.runUntil(s.ours.now)
	s.words += " " + word
}

// replay tells the story of a line to its end. t may be nil.
func replay(line string, t *transcript) (*story, error) {
	settings, words, _ := strings.Cut(line, ":")
	c, err := parseConfig(settings)
	if err != nil {
		return nil, err
	}
	s := newStory(c)
	t.follow(&s)
	if err := s.tell(words); err != nil {
		return nil, err
	}
	s.settle(nil)
	s.end(nil)
	return &s, nil
}

var knownActions = slices.Concat(actions, poolActions, outageActions, unseenFaults())

// tell goes on with these actions and waits.
func (s *story) tell(words string) error {
	for _, word := range strings.Fields(words) {
		n := slices.IndexFunc(knownActions, func(a action) bool { return a.name == word })
		d, notNumber := strconv.Atoi(strings.TrimSuffix(word, "s"))
		switch {
		case word == "settle":
			s.settle(nil)
		case notNumber == nil && d >= 0:
			s.wait(seconds(d))
		case n < 0:
			return fmt.Errorf("unknown action %q", word)
		case knownActions[n].possible(&s.ours):
			s.do(&knownActions[n])
		default: // the story was found with a product that behaved in another way
			s.ours.transcript.say(&s.ours, "> %s is not possible now", word)
		}
	}
	return nil
}
