package compat

import (
	"testing"

	"github.com/etcdroll/etcdroll/pkg/roll"
)

// These are the conclusions of the code of ce48ae04. The pods and members are made up from the status of each
// StatefulSet, so a conclusion can differ from the reason in the name of its file.
func TestTheStatesOfCe48ae04AreReadWhole(t *testing.T) {
	checkStates(t, "ce48ae04", map[string]meaning{
		"blocked-configinvalid-28":          always("Blocked", "", roll.Converged, "Converged"),
		"blocked-gatesfailed-25":            always("Blocked", "", roll.Blocked, "GatesFailed"),
		"blocked-jobrefused-24":             always("Blocked", "", roll.Blocked, "GatesFailed"),
		"blocked-memberunreachable-4":       always("Blocked", "", roll.Blocked, "GatesFailed"),
		"blocked-nomemberanswers-8":         always("Blocked", "", roll.Stepped, "Replacing"),
		"blocked-noquorum-22":               always("Blocked", "", roll.Blocked, "NoQuorum"),
		"blocked-rehearsalfailed-10":        always("Blocked", "", roll.Waiting, ""),
		"blocked-statefulsetunsupported-16": always("Blocked", "", roll.Blocked, "StatefulSetUnsupported"),
		"converged-at-rest-2":               always("Converged", "move", roll.Converged, "Converged"),
		"converged-at-rest-21":              atRest("Converged", "Converged", ""),
		"converged-at-rest-30":              atRest("Converged", "Converged", ""),
		"converged-at-rest-7":               atRest("Converged", "Converged", ""),
		"halted-hookfailed-19": {
			phase: "Halted", halted: true,
			next: decision{roll.Waiting, ""}, late: decision{roll.Waiting, ""},
		},
		"halted-notready-6": {
			phase: "Halted", halted: true,
			next: decision{roll.Stepped, "Resumed"}, late: decision{roll.Stepped, "Resumed"},
		},
		"new-at-rest-5": always("", "", roll.Blocked, "Forming"),
		"new-at-rest-9": always("", "", roll.Waiting, "StatusStale"),
		"paused-paused-3": {
			phase: "Paused", step: "delete",
			next: decision{roll.Waiting, "PodMissing"}, late: decision{roll.Done, "Paused"},
		},
		"pending-waitingforwave-17":     atRest("Pending", "WaitingForWave", ""),
		"rolling-currentrevisionset-31": always("Rolling", "", roll.Blocked, "Forming"),
		"rolling-evicting-27":           always("Rolling", "", roll.Stepped, "Replacing"),
		"rolling-forming-32":            always("Rolling", "", roll.Blocked, "Forming"),
		"rolling-foundunlocked-29": {
			phase: "Rolling", step: "await-missing-pod",
			next: decision{roll.Waiting, "PodMissing"}, late: decision{roll.Waiting, ""},
		},
		"rolling-memberbusy-11": always("Rolling", "replace", roll.Stepped, "Replacing"),
		"rolling-movingleader-18": {
			phase: "Rolling",
			next:  decision{roll.Waiting, "Evicting"}, late: decision{roll.Blocked, "GatesFailed"},
		},
		"rolling-podmissing-20": always("Rolling", "replace", roll.Waiting, "StatusStale"),
		"rolling-recordlost-15": always("Rolling", "", roll.Blocked, "NeverBootstrapped"),
		"rolling-recovered-26":  always("Rolling", "recover", roll.Stepped, "Relocked"),
		"rolling-rehearsing-1":  always("Rolling", "replace", roll.Waiting, ""),
		"rolling-rehearsing-12": always("Rolling", "replace", roll.Waiting, ""),
		"rolling-relocked-23":   always("Rolling", "replace", roll.Waiting, "StatusStale"),
		"rolling-replacing-14": {
			phase: "Rolling", step: "replace",
			next: decision{roll.Waiting, "Replacing"}, late: decision{roll.Stepped, "NotReplaced"},
		},
		"rolling-runninghook-13": always("Rolling", "", roll.Waiting, ""),
	}, func(*testing.T, map[string]string) {})
}
