package compat

import (
	"testing"

	"github.com/etcdroll/etcdroll/pkg/roll"
)

// These are the conclusions of the code of 8a63095a. The pods and members are made up from the status of each
// StatefulSet, so a conclusion can differ from the reason in the name of its file.
func TestTheStatesOf8a63095aAreReadWhole(t *testing.T) {
	checkStates(t, "8a63095a", map[string]meaning{
		"blocked-gatesfailed-15":        always("Blocked", "", roll.Blocked, "GatesFailed"),
		"blocked-memberneverstarted-22": always("Blocked", "", roll.Blocked, "GatesFailed"),
		"blocked-memberunreachable-5": {
			phase: "Blocked",
			next:  decision{roll.Blocked, "GatesFailed"}, late: decision{roll.Stepped, "MovingLeader"},
		},
		"blocked-nomemberanswers-27": always("Blocked", "", roll.Blocked, "GatesFailed"),
		"blocked-noquorum-10":        always("Blocked", "", roll.Blocked, "GatesFailed"),
		"blocked-rehearsalfailed-4":  always("Blocked", "", roll.Stepped, "Resumed"),
		"converged-at-rest-19":       atRest("Converged", "Converged", ""),
		"converged-at-rest-6":        always("Converged", "move", roll.Converged, "Converged"),
		"halted-podbroken-30":        atRest("Halted", "PodBroken", ""),
		"halted-podnotrecreated-32":  atRest("Halted", "PodNotRecreated", ""),
		"halted-unschedulable-3": {
			phase: "Halted", halted: true,
			next: decision{roll.Stepped, "Resumed"}, late: decision{roll.Stepped, "Resumed"},
		},
		"new-at-rest-7":                 always("", "", roll.Waiting, "StatusStale"),
		"paused-paused-2":               always("Paused", "delete", roll.Converged, "Converged"),
		"pending-waitingforwave-14":     atRest("Pending", "WaitingForWave", ""),
		"pending-waitingforwindow-11":   always("Pending", "", roll.Waiting, ""),
		"pending-waitingforwindow-24":   always("Pending", "", roll.Stepped, "Resumed"),
		"rolling-coolingdown-29":        always("Rolling", "replace", roll.Converged, "Converged"),
		"rolling-currentrevisionset-16": always("Rolling", "", roll.Blocked, "Forming"),
		"rolling-foundunlocked-17": {
			phase: "Rolling", step: "await-missing-pod",
			next: decision{roll.Waiting, "PodMissing"}, late: decision{roll.Waiting, ""},
		},
		"rolling-memberbusy-9": always("Rolling", "replace", roll.Stepped, "Replacing"),
		"rolling-movingleader-26": {
			phase: "Rolling", step: "move",
			next: decision{roll.Waiting, "MovingLeader"}, late: decision{roll.Blocked, "GatesFailed"},
		},
		"rolling-nothealthy-23": always("Rolling", "replace", roll.Stepped, "Replacing"),
		"rolling-podmissing-31": always("Rolling", "replace", roll.Waiting, "StatusStale"),
		"rolling-podmissing-8": {
			phase: "Rolling", step: "replace",
			next: decision{roll.Waiting, "Replacing"}, late: decision{roll.Stepped, "NotReplaced"},
		},
		"rolling-reconnecting-28": always("Rolling", "", roll.Waiting, ""),
		"rolling-recordlost-13":   always("Rolling", "", roll.Blocked, "Forming"),
		"rolling-recovered-25": {
			phase: "Rolling", step: "delete",
			next: decision{roll.Waiting, "PodMissing"}, late: decision{roll.Blocked, "GatesFailed"},
		},
		"rolling-rehearsing-1": always("Rolling", "replace", roll.Waiting, ""),
		"rolling-relocked-20":  always("Rolling", "replace", roll.Waiting, "StatusStale"),
		"rolling-replacing-18": {
			phase: "Rolling", step: "replace",
			next: decision{roll.Waiting, "Replacing"}, late: decision{roll.Stepped, "NotReplaced"},
		},
		"rolling-resumed-21":     always("Rolling", "", roll.Blocked, "GatesFailed"),
		"rolling-runninghook-12": always("Rolling", "", roll.Waiting, ""),
	}, func(*testing.T, map[string]string) {})
}
