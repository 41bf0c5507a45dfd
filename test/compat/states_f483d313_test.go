package compat

import (
	"regexp"
	"testing"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// These are the conclusions of the code of f483d313. The pods and members are made up from the status of each
// StatefulSet, so a conclusion can differ from the reason in the name of its file.
func TestTheStatesOfF483d313AreReadWhole(t *testing.T) {
	checkStates(t, "f483d313", map[string]meaning{
		"blocked-gatesfailed-3":      always("Blocked", "", roll.Stepped, "Replacing"),
		"blocked-gatesfailed-8":      always("Blocked", "", roll.Blocked, "GatesFailed"),
		"blocked-membersdisagree-13": always("Blocked", "", roll.Blocked, "GatesFailed"),
		"blocked-memberunreachable-29": {
			phase: "Blocked",
			next:  decision{roll.Blocked, "GatesFailed"}, late: decision{roll.Stepped, "Replacing"},
		},
		"blocked-noquorum-32":        always("Blocked", "", roll.Blocked, "NoQuorum"),
		"blocked-rehearsalfailed-26": always("Blocked", "", roll.Stepped, "Resumed"),
		"converged-at-rest-24":       atRest("Converged", "Converged", ""),
		"converged-at-rest-4":        atRest("Converged", "Converged", ""),
		"converged-at-rest-9":        atRest("Converged", "Converged", ""),
		"halted-nothealthy-7": {
			phase: "Halted", halted: true,
			next: decision{roll.Stepped, "Resumed"}, late: decision{roll.Stepped, "Resumed"},
		},
		"halted-notready-17":            atRest("Halted", "NotReady", ""),
		"halted-podnotrecreated-31":     atRest("Halted", "PodNotRecreated", ""),
		"new-at-rest-10":                always("", "", roll.Waiting, "StatusStale"),
		"paused-paused-2":               atRest("Paused", "Paused", ""),
		"pending-lastmemberheld-30":     always("Pending", "", roll.Stepped, "Resumed"),
		"pending-waitingforwave-14":     atRest("Pending", "WaitingForWave", ""),
		"pending-waitingforwindow-25":   always("Pending", "", roll.Stepped, "Resumed"),
		"pending-waitingforwindow-5":    always("Pending", "", roll.Waiting, ""),
		"rolling-coolingdown-27":        always("Rolling", "delete", roll.Waiting, ""),
		"rolling-currentrevisionset-23": always("Rolling", "", roll.Blocked, "Forming"),
		"rolling-foundunlocked-18":      always("Rolling", "", roll.Waiting, "StatusStale"),
		"rolling-memberbusy-11":         always("Rolling", "replace", roll.Stepped, "Replacing"),
		"rolling-movingleader-6": {
			phase: "Rolling", step: "move",
			next: decision{roll.Waiting, "MovingLeader"}, late: decision{roll.Blocked, "GatesFailed"},
		},
		"rolling-nothealthy-20":   always("Rolling", "replace", roll.Stepped, "Replacing"),
		"rolling-podmissing-15":   always("Rolling", "replace", roll.Waiting, "StatusStale"),
		"rolling-reconnecting-19": always("Rolling", "", roll.Waiting, ""),
		"rolling-recovered-22":    always("Rolling", "recover", roll.Stepped, "Relocked"),
		"rolling-rehearsing-1":    always("Rolling", "replace", roll.Waiting, ""),
		"rolling-relocked-21": {
			phase: "Rolling", step: "replace",
			next: decision{roll.Blocked, "GatesFailed"}, late: decision{roll.Stepped, "MovingLeader"},
		},
		"rolling-replacing-16": {
			phase: "Rolling", step: "replace",
			next: decision{roll.Waiting, "Replacing"}, late: decision{roll.Stepped, "NotReplaced"},
		},
		"rolling-resumed-28":     always("Rolling", "", roll.Blocked, "GatesFailed"),
		"rolling-runninghook-12": always("Rolling", "", roll.Waiting, ""),
	}, dropBlindSeconds)
}

// dropBlindSeconds removes the only field that is not read. No later release has used it.
func dropBlindSeconds(_ *testing.T, annotations map[string]string) {
	if record, found := annotations[keys.AnnotationRollout]; found {
		annotations[keys.AnnotationRollout] = blindSeconds.ReplaceAllString(record, "$1")
	}
}

var blindSeconds = regexp.MustCompile(`("blind":\{)"seconds":\d+,`)
