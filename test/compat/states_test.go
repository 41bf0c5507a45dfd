package compat

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// meaning is what etcdroll must conclude from a stored state.
type meaning struct {
	phase  rollout.Phase
	halted bool
	step   rollout.StepKind
	next   decision
	late   decision // if nothing has changed after an hour; it shows that a step still has its deadline
}

type decision struct {
	Outcome roll.Outcome
	Reason  rollout.Reason
}

// atRest is the meaning of a state in which etcdroll does nothing, however long it lasts.
func atRest(phase rollout.Phase, reason rollout.Reason, step rollout.StepKind) meaning {
	nothing := decision{roll.Done, reason}
	return meaning{phase: phase, halted: phase == "Halted", step: step, next: nothing, late: nothing}
}

// always is the meaning of a state whose decision does not depend on the time.
func always(phase rollout.Phase, step rollout.StepKind, outcome roll.Outcome, reason rollout.Reason) meaning {
	return meaning{phase: phase, step: step, next: decision{outcome, reason}, late: decision{outcome, reason}}
}

// podIsStarting is the meaning of a state whose new pod is not Ready yet.
var podIsStarting = meaning{
	phase: "Rolling", step: "replace", next: decision{roll.Waiting, "NotReady"}, late: decision{roll.Halted, "NotReady"},
}

// The code of c3e97f3 comes to the same conclusions.
var statesOfC3e97f3 = map[string]meaning{
	"converged-after-restart": atRest("Converged", "Converged", ""),
	"converged-history-long":  atRest("Converged", "Converged", ""),
	"halted":                  atRest("Halted", "Unschedulable", ""),
	"halted-deleteneeded":     atRest("Halted", "DeleteNeeded", ""),
	"halted-podbroken":        atRest("Halted", "PodBroken", ""),
	"paused":                  atRest("Paused", "Paused", "replace"),
	"paused-notapproved":      atRest("Paused", "NotApproved", ""),
	"rolling-cooldown":        podIsStarting,
	"rolling-midstep": {
		phase: "Rolling", step: "replace", next: decision{roll.Waiting, "Replacing"}, late: decision{roll.Stepped, "NotReplaced"},
	},
}

func TestTheStatesOfC3e97f3AreReadWhole(t *testing.T) {
	checkStates(t, "c3e97f3", statesOfC3e97f3, func(*testing.T, map[string]string) {})
}

// checkStates reads each state of a version, and encodes it again. translate changes the stored annotations to those
// that the present version must write.
func checkStates(t *testing.T, version string, states map[string]meaning, translate func(*testing.T, map[string]string)) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join("testdata", version, "states", "*.yaml"))
	must(t, err)
	if len(files) != len(states) {
		t.Errorf("%d files, but %d meanings", len(files), len(states))
	}
	for name, want := range states {
		t.Run(name, func(t *testing.T) {
			set, observed := readState(t, version, name)
			if observed.Converged() && observed.OwnsPartitionField {
				observed = afterAnchoring(t, observed)
			}
			if got := meaningOf(observed); got != want {
				t.Errorf("understood as %+v, want %+v", got, want)
			}
			translate(t, set.Annotations)
			checkNothingIsLost(t, set.Annotations, observed)
		})
	}
}

// afterAnchoring takes the one step that a converged StatefulSet of an earlier version needs, so that no other tool
// prunes its lock. The step must change only the field managers.
func afterAnchoring(t *testing.T, o roll.Observed) roll.Observed {
	t.Helper()
	d := roll.Next(o)
	if d.Reason != rollout.ReasonPartitionHandedBack || d.Write.SetPartition || d.Write.Status != o.Status || d.Effect != (roll.Effect{}) {
		t.Fatalf("the first step is %+v with %+v", d, d.Write)
	}
	if !reflect.DeepEqual(d.Write.Record.History, o.Record.History) {
		t.Errorf("the history becomes %+v, was %+v", d.Write.Record.History, o.Record.History)
	}
	o.OwnsPartitionField = false
	return o
}

func meaningOf(o roll.Observed) meaning {
	m := meaning{phase: o.Status.Phase, halted: o.Halted(), next: decide(o)}
	if o.Record.Step != nil {
		m.step = o.Record.Step.Kind
	}
	if m.step == rollout.StepAwaitMissingPod { // within the hour, the function notes since when the pod is gone
		step := *o.Record.Step
		step.GoneAt, o.Record.Step = o.Now, &step
	}
	o.Now = o.Now.Add(time.Hour)
	m.late = decide(o)
	return m
}

func decide(o roll.Observed) decision {
	d := roll.Next(o)
	return decision{d.Outcome, d.Reason}
}

func checkNothingIsLost(t *testing.T, annotations map[string]string, o roll.Observed) {
	t.Helper()
	for key, value := range stored.StatusAnnotations(o.Status) {
		if value != annotations[key] {
			t.Errorf("%s is %q, want %q", key, value, annotations[key])
		}
	}
	record, err := stored.EncodeRecord(o.Record)
	must(t, err)
	checkContains(t, "rollout", decode[any](t, record), decode[any](t, annotations[keys.AnnotationRollout]))
	checkContains(t, "history", decode[any](t, stored.EncodeHistory(o.Record.History)), decode[any](t, annotations[keys.AnnotationHistory]))
}

// checkContains compares two JSON values. An object may have gained fields.
func checkContains(t *testing.T, path string, got, want any) {
	t.Helper()
	gotObject, _ := got.(map[string]any)
	gotList, _ := got.([]any)
	if object, ok := want.(map[string]any); ok && gotObject != nil {
		for key, value := range object {
			checkContains(t, path+"."+key, gotObject[key], value)
		}
	} else if list, ok := want.([]any); ok && len(list) == len(gotList) {
		for i, value := range list {
			checkContains(t, fmt.Sprintf("%s[%d]", path, i), gotList[i], value)
		}
	} else if !reflect.DeepEqual(got, want) {
		t.Errorf("%s is %v, want %v", path, got, want)
	}
}

func decode[T any](t *testing.T, text string) (value T) {
	t.Helper()
	if text == "" {
		return value
	}
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	must(t, decoder.Decode(&value))
	return value
}
