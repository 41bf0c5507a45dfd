package situation

import (
	"cmp"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/lookup"
)

// Cause is what a person should look at first. Its zero value is none.
type Cause struct {
	// Predicate and Code make the headline, unless a halt or a block has its own.
	Predicate, Code string
	Evidence        []string
	// Names has the keys of the findings that Evidence tells.
	Names      []string
	Advice     advice.Advice
	LastResort advice.Advice

	// Key names the finding of a gate, if the cause is one. Advice is then its remedy and Revert in one.
	Key    string
	Revert advice.Advice

	// IsObstacle says that the cause is in the installation, so that what the rollout waits for still counts.
	IsObstacle   bool
	endsByRepair bool
}

// The predicates, which follow the name of the StatefulSet.
const (
	losesData      = "is about to lose data"
	IsNotHealthy   = "is not healthy"
	needsAttention = "needs attention"
	cannotRollOut  = "cannot be rolled out"
)

// Exists is false if there is no better cause than etcdroll's message.
func (c Cause) Exists() bool { return cmp.Or(c.Evidence...) != "" }

// describe names every finding, and advises on the first.
func describe(predicate string, list []diagnosis.Finding) Cause {
	if len(list) == 0 {
		return Cause{}
	}
	evidence := lookup.Map(list, diagnosis.Finding.String)
	return Cause{Predicate: predicate, Code: string(list[0].Cause), Evidence: evidence, Advice: list[0].Remedy.Advice}
}

func (s *Situation) setCause(c Cause) {
	subject := advice.Subject{Set: s.Observed.Set}
	c.Advice, c.LastResort, c.Revert = c.Advice.For(subject), c.LastResort.For(subject), c.Revert.For(subject)
	s.Cause = c
	s.name()
}
