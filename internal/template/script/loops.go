package script

import (
	"slices"
	"strconv"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"
)

// maxTurns limits a loop that counts or waits. Scripts loop over the members, and a cluster has fewer.
const maxTurns = 16

// loop simulates a loop of a container's script: it runs the body as long as condition succeeds.
func (sim *simulation) loop(s *shell, body []*syntax.Stmt, turns int, condition func() exitStatus) {
	maySkipBefore := s.maySkip
	for range turns {
		sim.handle(itemCost)
		before := s.vars
		result := condition()
		if result == failure || s.skips != nothing {
			break
		}
		sim.branch(s, result, func(s *shell) exitStatus { return sim.statements(s, body) }, func(*shell) exitStatus { return success })
		if s.skips == restOfTurn {
			s.skips = nothing
		}
		// One turn shows all programs that the loop starts, if etcdroll cannot know the number of turns, or if the loop
		// changes no variable and only waits.
		if s.skips != nothing || result == uncertain || turns == maxTurns && unchanged(before, s.vars) {
			break
		}
	}
	s.continueAfter(restOfLoop, maySkipBefore)
}

// forClause simulates a for loop of a container's script, over words or with a counter: for ((i=0; i<3; i++)).
func (sim *simulation) forClause(s *shell, c *syntax.ForClause) {
	switch l := c.Loop.(type) {
	case *syntax.WordIter:
		if l.Name == nil {
			return
		}
		items := sim.fields(s, l.Items)
		if !l.InPos.IsValid() { // for NAME; do
			items = variables{s, sim}.Get("@").List
		}
		items = withoutLateNumbers(items)
		sim.handle(len(items) * itemCost)
		sim.loop(s, c.Do, maxTurns+len(items), func() exitStatus {
			if len(items) == 0 {
				return failure
			}
			s.set(l.Name.Value, items[0])
			items = items[1:]
			return success
		})
	case *syntax.CStyleLoop:
		if l.Init != nil {
			sim.arithmetic(s, l.Init)
		}
		first := true
		sim.loop(s, c.Do, maxTurns, func() exitStatus {
			if !first && l.Post != nil {
				sim.arithmetic(s, l.Post)
			}
			first = false
			if l.Cond == nil {
				return success
			}
			return sim.arithmetic(s, l.Cond)
		})
	}
}

// withoutLateNumbers shortens a list such as {1..600}, with which a loop only counts its attempts. Any other word
// stays, because it may be the data directory.
func withoutLateNumbers(items []string) []string {
	kept := min(len(items), maxTurns)
	return slices.Concat(items[:kept], slices.DeleteFunc(slices.Clone(items[kept:]), func(item string) bool {
		_, err := strconv.Atoi(item)
		return err == nil
	}))
}

func unchanged(before, after table[expand.Variable]) bool {
	return len(differences(before, after, sameVariable)) == 0
}

// runningFunction is a call of a function, with the state at its beginning.
type runningFunction struct {
	body      *syntax.Stmt
	arguments []string
	vars      table[expand.Variable]
	sleeps    int
}

// waitsByRecursion reports whether a function calls itself after a sleep, to try again. As in a loop, one turn then
// shows all programs that it starts.
func (sim *simulation) waitsByRecursion(s *shell, call runningFunction) bool {
	for _, outer := range slices.Backward(sim.running) {
		if outer.body == call.body {
			turnsNotKnown := s.conditional || s.maySkip != nothing || unchanged(outer.vars, call.vars)
			return turnsNotKnown && outer.sleeps < call.sleeps && slices.Equal(outer.arguments, call.arguments)
		}
	}
	return false
}
