package sim

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// unreachableBecause lists reasons and gates that no walk can reach, and why.
var unreachableBecause = map[string]string{
	"rule the StatefulSet is scaled to zero":           "the walks do not scale; package story does",
	"rule the next pod must not be deleted":            noClaims,
	"reason " + string(rollout.ReasonClaimDeleted):     noClaims,
	"reason " + string(rollout.ReasonClaimsUnreadable): noClaims,
	"reason " + string(rollout.ReasonMemberBusy):       "the members of the simulation have no metrics; pkg/roll tests it",
	"reason " + string(rollout.ReasonLeaderUnknown):    "the gate LeaderAgreed fails before this rule",
	"reason " + string(rollout.ReasonNoCandidate):      "the gates CaughtUp and LinearizableRead fail before this rule",
	"failed gate " + string(guard.ChangeSafe):          "the simulation has no pod specs to compare; pkg/observe tests it",
	"failed gate " + string(guard.StatusCurrent):       "etcdroll waits for a new status before it checks the gates",

	"rule another tool has dropped the annotations":       noMemory,
	"reason " + string(rollout.ReasonRecordLost):          noMemory,
	"reason " + string(rollout.ReasonWaitingForNamespace): "the simulation has one namespace; pkg/roll tests it",
}

const noMemory = "the trigger of the simulation remembers no annotations; pkg/trigger and pkg/roll test that"

const noClaims = "the simulation has no claims; pkg/roll and internal/deletion test them"

// tooRare is reached by about one walk in 20,000, because a member of the simulation reaches all others or none.
// test/e2e separates two.
const tooRare = "rule a follower has lost the new leader"

// unreachableText lists them for the report of the walks.
func unreachableText() string {
	var b strings.Builder
	b.WriteString("\nnever used:")
	for _, what := range slices.Sorted(maps.Keys(unreachableBecause)) {
		fmt.Fprintf(&b, "\n  %s: %s", what, unreachableBecause[what])
	}
	return b.String()
}

// forEach calls do for every rule, reason and gate, with the number of times that
// it was used.
func (c *coverage) forEach(do func(what string, times int)) {
	for _, name := range roll.Rules() {
		do("rule "+name, c.rules[name])
	}
	for _, text := range roll.Reasons {
		do("reason "+string(text.Reason), c.reasons[string(text.Reason)])
	}
	for _, about := range guard.Gates() {
		do("failed gate "+string(about.Gate), c.gates[string(about.Gate)])
	}
}

// gaps returns the rules, reasons and gates that the walks have not used, and those that
// they have used although unreachableBecause lists them.
func (c *coverage) gaps() []string {
	var gaps []string
	c.forEach(func(what string, times int) {
		why := unreachableBecause[what]
		switch {
		case what == tooRare:
		case times == 0 && why == "":
			gaps = append(gaps, what+" was never used")
		case times > 0 && why != "":
			gaps = append(gaps, fmt.Sprintf("%s was used %d times, although %s", what, times, why))
		}
	})
	return gaps
}
