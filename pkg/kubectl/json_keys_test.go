package kubectl

import (
	"encoding/json"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
)

func jsonOf(t *testing.T, set *appsv1.StatefulSet, args ...string) (fields map[string]any) {
	t.Helper()
	cluster := newTestCluster(withPods(set, oldRevision)...)
	_, text := cluster.run(t, append(args, "-o", "json")...)
	if err := json.Unmarshal(cluster.out.Bytes(), &fields); err != nil {
		t.Fatalf("%v: %s", err, text)
	}
	return fields
}

func TestTheJSONHasThePhaseTheNameAndTheRollouts(t *testing.T) {
	halted := newStatefulSet(markConverged, changeTemplate, markHalted)
	halted.Annotations[keys.AnnotationHistory] = twoRollouts
	for _, command := range []string{"status", "plan"} {
		if got := jsonOf(t, halted, command, "etcd")["phase"]; got != "Halted" {
			t.Errorf("%s: the phase is %v", command, got)
		}
	}
	if got := jsonOf(t, newStatefulSet(), "status", "etcd")["phase"]; got != "New" {
		t.Errorf("the phase before the first write is %v", got)
	}
	if got := jsonOf(t, halted, "explain", "NoQuorum")["items"].([]any)[0].(map[string]any)["name"]; got != "NoQuorum" {
		t.Errorf("the name is %v", got)
	}
	rollouts := jsonOf(t, halted, "history", "etcd")["rollouts"].([]any)
	if len(rollouts) != 3 || rollouts[2].(map[string]any)["target"] != newRevision {
		t.Errorf("want two earlier rollouts, and then the one to %s: %v", newRevision, rollouts)
	}
}

// A key in upper case is a Go field without a tag.
func TestTheJSONHasNoInternalField(t *testing.T) {
	for _, command := range []string{"status", "plan", "history", "adopt"} {
		for key := range jsonOf(t, newStatefulSet(markConverged), command, "etcd") {
			if key[:1] != strings.ToLower(key[:1]) {
				t.Errorf("%s has the key %s", command, key)
			}
		}
	}
}

func TestThePlanOfAHaltedRolloutHasTheCauseOfTheHalt(t *testing.T) {
	halted := newStatefulSet(markConverged, changeTemplate, markHalted)
	want := halted.Annotations[keys.AnnotationMessage]
	if got := jsonOf(t, halted, "plan", "etcd")["next"].(map[string]any)["message"]; want == "" || got != want {
		t.Errorf("the message is %q, want %q", got, want)
	}
}
