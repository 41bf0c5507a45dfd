package story

import (
	"math/rand/v2"
	"strings"
)

// walk tells one long random story, with any mix of features.
func walk(seed uint64, r *report) {
	random := rand.New(rand.NewPCG(seed, 0))
	s := newStory(randomConfig(random))
	s.wander(random, 4+random.IntN(7))
	line := s.String()
	s.settle(nil)
	s.end(nil)
	r.add(line, &s)
}

func randomConfig(random *rand.Rand) config {
	c := config{onDelete: random.IntN(4) == 0, parallel: random.IntN(2) == 0, five: random.IntN(4) == 0}
	c.rights = rights(max(0, random.IntN(5)-2))
	for bit := range featureNames {
		c.features |= pick[feature](random.IntN(5) == 0, 1<<bit, 0)
	}
	return c
}

// wander takes random actions until the story has this length.
func (s *story) wander(random *rand.Rand, length int) {
	for s.length < length {
		a := &actions[random.IntN(len(actions))]
		// Most actions are faults of one pod. With all of them, few twins would survive, and P1 would demand nothing.
		aboutAPod := a.name[len(a.name)-1] <= '9' && !strings.HasPrefix(a.name, "scale")
		if s.length == length-1 && hasRoom(&s.ours) && random.IntN(2) == 0 {
			a = &actions[0]
		} else if !a.possible(&s.ours) || aboutAPod && random.IntN(3) > 0 {
			continue
		}
		s.do(a)
		switch random.IntN(4) {
		case 0:
			s.wait(seconds(random.IntN(15)))
		case 1:
			s.wait(seconds(random.IntN(400)))
		case 2:
			s.settle(nil)
		}
	}
}
