package story

import (
	"math/rand/v2"
	"strings"
)

var heal = named("heal")[0]

// walk tells one long random story, with any mix of features.
func walk(seed uint64, r *report) {
	random := rand.New(rand.NewPCG(seed, 0))
	s := newStory(randomConfig(random))
	s.wander(random, 4+random.IntN(7))
	s.settle(nil)
	if !s.twin.healthy() && hasRoom(&s.ours) && random.IntN(4) > 0 { // the others show P4 and P9 with their faults
		s.do(&heal)
	}
	line := s.String()
	s.settle(nil)
	s.end(nil)
	r.add(line, &s)
}

// randomConfig has the default installation two times in three.
func randomConfig(random *rand.Rand) config {
	c := config{onDelete: random.IntN(4) == 0, parallel: random.IntN(2) == 0, five: random.IntN(4) == 0}
	c.rights = rights(max(0, random.IntN(5)-2))
	for bit := range featureNames {
		c.features |= pick[feature](random.IntN(5) == 0, 1<<bit, 0)
	}
	return pick(random.IntN(3) > 0, c.byDefault(), c)
}

// wander takes random actions until the story has this length.
func (s *story) wander(random *rand.Rand, length int) {
	for s.length < length {
		a := &actions[random.IntN(len(actions))]
		if s.length == length-1 && hasRoom(&s.ours) && random.IntN(2) == 0 {
			a = &actions[0]
		} else if !s.picks(random, a) {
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

// picks says whether a random story takes the action that it has drawn.
func (s *story) picks(random *rand.Rand, a *action) bool {
	return a.possible(&s.ours) && a.name != heal.name && random.IntN(a.rarity()) == 0
}

// rarity keeps the faults of one pod, which exist for each index and duration, from crowding out all other actions.
func (a *action) rarity() int {
	switch {
	case a.passes:
		return 8
	case a.name[len(a.name)-1] <= '9' && !strings.HasPrefix(a.name, "scale"), strings.Contains(a.name, "-after-"):
		return 3
	}
	return 1
}
