package compat

import (
	"testing"

	"github.com/etcdroll/etcdroll/pkg/roll"
)

// These are the conclusions of the code of e249b329. The pods and members are made up from the status of each
// StatefulSet, so a conclusion can differ from the reason in the name of its file.
func TestTheStatesOfE249b329AreReadWhole(t *testing.T) {
	checkStates(t, "e249b329", map[string]meaning{
		"blocked-claimdeleted-32":           always("Blocked", "", roll.Blocked, "GatesFailed"),
		"blocked-forming-11":                always("Blocked", "", roll.Blocked, "Forming"),
		"blocked-gatesfailed-20":            always("Blocked", "", roll.Blocked, "GatesFailed"),
		"blocked-gatesfailed-5":             always("Blocked", "", roll.Blocked, "GatesFailed"),
		"blocked-nomemberanswers-8":         always("Blocked", "", roll.Blocked, "Forming"),
		"blocked-rehearsalfailed-6":         always("Blocked", "", roll.Blocked, "GatesFailed"),
		"blocked-statefulsetunsupported-18": always("Blocked", "", roll.Blocked, "StatefulSetUnsupported"),
		"converged-at-rest-12":              atRest("Converged", "Converged", ""),
		"converged-at-rest-25":              atRest("Converged", "Converged", ""),
		"converged-at-rest-3":               atRest("Converged", "Converged", ""),
		"converged-at-rest-30":              always("Converged", "", roll.Converged, "Converged"),
		"halted-hookfailed-27": {
			phase: "Halted", halted: true,
			next: decision{roll.Waiting, ""}, late: decision{roll.Waiting, ""},
		},
		"halted-notready-16": {
			phase: "Halted", halted: true,
			next: decision{roll.Stepped, "Resumed"}, late: decision{roll.Stepped, "Resumed"},
		},
		"halted-podbroken-31":    atRest("Halted", "PodBroken", ""),
		"halted-unschedulable-2": atRest("Halted", "Unschedulable", ""),
		"paused-paused-17":       atRest("Paused", "Paused", ""),
		"rolling-coolingdown-7":  always("Rolling", "delete", roll.Waiting, ""),
		"rolling-currentrevisionset-19": {
			phase: "Rolling", step: "delete",
			next: decision{roll.Waiting, "PodMissing"}, late: decision{roll.Blocked, "Forming"},
		},
		"rolling-evicting-21":      always("Rolling", "", roll.Stepped, "MovingLeader"),
		"rolling-forming-29":       always("Rolling", "", roll.Blocked, "Forming"),
		"rolling-foundunlocked-15": always("Rolling", "", roll.Waiting, "StatusStale"),
		"rolling-memberbusy-10":    always("Rolling", "replace", roll.Stepped, "Replacing"),
		"rolling-movingleader-9": {
			phase: "Rolling", step: "move",
			next: decision{roll.Waiting, "MovingLeader"}, late: decision{roll.Stepped, "MovingLeader"},
		},
		"rolling-podmissing-24":   always("Rolling", "replace", roll.Waiting, "StatusStale"),
		"rolling-reconnecting-22": always("Rolling", "", roll.Waiting, ""),
		"rolling-recordlost-13":   always("Rolling", "", roll.Blocked, "NeverBootstrapped"),
		"rolling-recovered-4": {
			phase: "Rolling", step: "delete",
			next: decision{roll.Waiting, "PodMissing"}, late: decision{roll.Blocked, "GatesFailed"},
		},
		"rolling-rehearsing-1": always("Rolling", "replace", roll.Waiting, ""),
		"rolling-relocked-26":  always("Rolling", "replace", roll.Waiting, "StatusStale"),
		"rolling-replacing-23": {
			phase: "Rolling", step: "replace",
			next: decision{roll.Waiting, "Replacing"}, late: decision{roll.Stepped, "NotReplaced"},
		},
		"rolling-resumed-28":     always("Rolling", "", roll.Blocked, "GatesFailed"),
		"rolling-runninghook-14": always("Rolling", "", roll.Waiting, ""),
	}, func(*testing.T, map[string]string) {})
}
