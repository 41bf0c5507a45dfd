package compat

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

func TestTheStatesOf55076a8AreReadWhole(t *testing.T) {
	gatesFail := decision{roll.Blocked, "GatesFailed"}
	checkStates(t, "55076a8", map[string]meaning{
		"blocked":         {phase: "Blocked", next: gatesFail, late: gatesFail},
		"converged":       atRest("Converged", "Converged", ""),
		"converged-again": atRest("Converged", "Converged", ""),
		"halted":          atRest("Halted", "PodBroken", ""),
		// The template of this state names no data directory, and a pause does not hide that.
		"paused":  always("Paused", "", roll.Blocked, "GatesFailed"),
		"rolling": podIsStarting,
	}, translate55076a8)
}

// renamedSince55076a8 has the old names that occur in the states. It is not the product's table, which is under test.
var renamedSince55076a8 = strings.NewReplacer(
	`"kind":"release"`, `"kind":"replace"`,
	`"settled":`, `"finished":`,
	`"VersionPath"`, `"UpgradeSupported"`,
	"GatesClosed", "GatesFailed",
)

// translate55076a8 also moves the field last to the history. A finished rollout shows that the cluster has formed.
func translate55076a8(t *testing.T, annotations map[string]string) {
	t.Helper()
	annotations[keys.AnnotationReason] = renamedSince55076a8.Replace(annotations[keys.AnnotationReason])
	record := decode[map[string]json.RawMessage](t, renamedSince55076a8.Replace(annotations[keys.AnnotationRollout]))
	annotations[keys.AnnotationHistory] = "[" + string(record["last"]) + "]"
	delete(record, "last")
	record["formed"] = json.RawMessage("true")
	text, err := json.Marshal(record)
	must(t, err)
	annotations[keys.AnnotationRollout] = string(text)
}
