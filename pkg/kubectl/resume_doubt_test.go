package kubectl

import (
	"encoding/json"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

func TestResumeForgetsWhatHoldsTheDrainOfABlindFunction(t *testing.T) {
	doubts := func(s *appsv1.StatefulSet) {
		record, _ := json.Marshal(rollout.Record{UID: "uid-set", Seq: 7, Target: s.Status.UpdateRevision, Doubt: &rollout.Doubt{ID: "doubt-5"}})
		s.Annotations[keys.AnnotationRollout] = string(record)
	}
	for name, test := range map[string]struct {
		set         *appsv1.StatefulSet
		flags       []string
		token       string
		staysPaused bool
	}{
		"without a rollout":   {newStatefulSet(doubts), nil, "doubt-5", false},
		"paused":              {newStatefulSet(changeTemplateAndPause, doubts), nil, "doubt-5", false},
		"halted":              {newStatefulSet(markHalted, doubts), nil, newRevision + "-7", false},
		"paused, with its ID": {newStatefulSet(changeTemplateAndPause, doubts), []string{"--halt-id=doubt-5"}, "doubt-5", true},
		"halted, with its ID": {newStatefulSet(markHalted, doubts), []string{"--halt-id=doubt-5"}, "doubt-5", false},
		"with an older ID":    {newStatefulSet(doubts), []string{"--halt-id=doubt-4"}, "", false},
	} {
		c := newTestCluster(withPods(test.set, oldRevision)...)
		code, text := c.run(t, append([]string{"resume", "etcd"}, test.flags...)...)
		text += c.out.String()
		annotations, forgets := c.getStatefulSet(t).Annotations, test.token != ""
		if (code == plugin.ExitDone) != forgets || strings.Contains(text, "forgets the faults") != forgets {
			t.Errorf("%s: exit code %d:\n%s", name, code, text)
		}
		if annotations[keys.AnnotationResume] != test.token || keys.IsPaused(annotations) != test.staysPaused {
			t.Errorf("%s: %v", name, annotations)
		}
	}
}
