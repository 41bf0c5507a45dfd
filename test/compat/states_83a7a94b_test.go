package compat

import (
	"testing"

	"github.com/etcdroll/etcdroll/pkg/roll"
)

// These are the conclusions of the code of 83a7a94b, with the same limits as for 93d91fcb.
func TestTheStatesOf83a7a94bAreReadWhole(t *testing.T) {
	checkStates(t, "83a7a94b", map[string]meaning{
		"blocked-refused-template":       always("Blocked", "", roll.Blocked, "GatesFailed"),
		"blocked-rehearsal-failed":       always("Blocked", "", roll.Waiting, ""),
		"converged-after-wake":           atRest("Converged", "Converged", ""),
		"converged-history-after-revert": atRest("Converged", "Converged", ""),
		"converged-history":              atRest("Converged", "Converged", ""),
		"halted-eviction-refused":        atRest("Halted", "PodBroken", ""),
		"halted":                         atRest("Halted", "PodBroken", ""),
		"paused":                         atRest("Paused", "Paused", "replace"),
		"pending-window":                 always("Pending", "", roll.Stepped, "Resumed"),
		"rolling-after-wake":             always("Rolling", "", roll.Waiting, "StatusStale"),
		"rolling-midstep": {
			phase: "Rolling", step: "replace", next: decision{roll.Waiting, "Replacing"}, late: decision{roll.Stepped, "NotReplaced"},
		},
		"rolling-moving-leader": {
			phase: "Rolling", step: "move", next: decision{roll.Waiting, "MovingLeader"}, late: decision{roll.Stepped, "MovingLeader"},
		},
		"rolling-rehearsal-running":   always("Rolling", "", roll.Waiting, ""),
		"rolling-repair-after-revert": always("Rolling", "recover", roll.Stepped, "Relocked"),
		"zero-replicas":               atRest("Converged", "Converged", ""),
	}, func(*testing.T, map[string]string) {})
}
