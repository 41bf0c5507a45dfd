package compat

import (
	"testing"

	"github.com/etcdroll/etcdroll/pkg/roll"
)

// The code of 93d91fcb comes to the same conclusions. Neither version gets the ConfigMap with the settings, and the pods
// are made up from the status, so a window is open, and a cluster whose record names no members is still forming.
func TestTheStatesOf93d91fcbAreReadWhole(t *testing.T) {
	converged, readsItsJob := atRest("Converged", "Converged", ""), always("Rolling", "", roll.Waiting, "")
	checkStates(t, "93d91fcb", map[string]meaning{
		"blocked-version-unknown":                 always("Blocked", "", roll.Blocked, "GatesFailed"),
		"converged-after-revert":                  converged,
		"converged-history-after-repair":          converged,
		"converged-history-rehearsals-hooks":      converged,
		"converged-template-changed-not-yet-seen": always("Converged", "", roll.Stepped, "Replacing"),
		"halted-podbroken":                        atRest("Halted", "PodBroken", ""),
		"paused":                                  atRest("Paused", "Paused", ""),
		"pending-last-member-held":                always("Pending", "", roll.Converged, "Converged"),
		"pending-window":                          always("Pending", "", roll.Stepped, "Resumed"),
		"rolling-hook-aftereach-running":          readsItsJob,
		"rolling-hook-before-running":             readsItsJob,
		"rolling-rehearsal-running":               readsItsJob,
		"rolling-reconnecting":                    always("Rolling", "", roll.Blocked, "Forming"),
		"rolling-relocked-pod-starting":           always("Rolling", "replace", roll.Waiting, "StatusStale"),
		"rolling-repair-after-revert":             always("Rolling", "recover", roll.Stepped, "Relocked"),
		"rolling-repair-current-revision-set":     always("Rolling", "", roll.Blocked, "Forming"),
		"rolling-after-repair": {
			phase: "Rolling", step: "delete", next: decision{roll.Waiting, "PodMissing"}, late: decision{roll.Blocked, "Forming"},
		},
		"rolling-midstep": statesOfC3e97f3["rolling-midstep"],
		"rolling-moving-leader": {
			phase: "Rolling", step: "move", next: decision{roll.Waiting, "MovingLeader"}, late: decision{roll.Stepped, "MovingLeader"},
		},
	}, func(*testing.T, map[string]string) {})
}
