package kubectl

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

func (w *dataWorld) expectsHashes(after string, want [5]int) {
	w.t.Helper()
	if w.hashesOf != want {
		w.t.Errorf("after %s, the members have hashed %v times, want %v", after, w.hashesOf, want)
	}
}

// Case ET-16 in test/checks/cases.
func TestALostMemberCostsTheOthersTwoHashes(t *testing.T) {
	inWorld(t, 3, []int{1}, func(w *dataWorld) {
		w.places[1].disk = disk{}
		w.expects("status etcd", 0, "etcd-1 has lost or damaged its data")
		w.types("wait etcd --timeout=0")
		w.expectsHashes("status and wait", [5]int{})
		w.expects(replaceSecond, 0)
		w.expectsHashes("replace-member", [5]int{2, 0, 2})
	})
}

func TestTheStepsOfAReplacementCauseNoFurtherHash(t *testing.T) {
	inWorld(t, 3, []int{1}, func(w *dataWorld) {
		w.places[1].rot, w.leader = 1, 1
		w.raiseAlarm(memberID(0))
		w.expects(replaceSecond, 0, "done: move the leadership", "done: disarm")
		w.expectsHashes("replace-member", [5]int{2, 1, 2})
	})
}

// Case ET-16 in test/checks/cases.
func TestAReplacementComparesAgainAfterAChange(t *testing.T) {
	for name, change := range map[string]func(w *dataWorld){
		"an election":   func(w *dataWorld) { w.leader = 2 },
		"an alarm":      func(w *dataWorld) { w.raiseAlarm(0) },
		"another pod":   func(w *dataWorld) { w.places[2].pod = 1 },
		"no comparison": func(w *dataWorld) { w.hashesFail = false; time.Sleep(11 * time.Second) },
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, 3, nil, func(w *dataWorld) {
				w.places[1].disk, w.hashesFail = disk{}, name == "no comparison"
				w.afterChange = func() {
					w.places[0].rot = 1
					change(w)
				}
				w.expects(replaceSecond, 1, "done: note", "no quorum agrees")
				w.expectsHashes(name, [5]int{2, 0, 2})
			})
		})
	}
}

func TestStatusHashesIfRevisionsContradict(t *testing.T) {
	inWorld(t, 3, nil, func(w *dataWorld) {
		w.places[1].revision--
		w.expects("status etcd", 0, "members differ")
		w.expectsHashes("status", [5]int{1, 1, 1})
	})
}

// Case ET-16 in test/checks/cases.
func TestResumeForgetsOnlyADifferenceThatTheStatusShows(t *testing.T) {
	remembers := func(s *appsv1.StatefulSet) {
		record, _ := json.Marshal(rollout.Record{
			UID: "uid-set", Seq: 7, Target: newRevision, BlockedBy: []string{"RevisionsConsistent"},
			Mismatch: rollout.Mismatch{Pods: [2]int{0, 2}, Members: [2]snapshot.ID{memberID(0), memberID(2)}, Seq: 5, Confirmed: true},
		})
		s.Annotations[keys.AnnotationRollout] = string(record)
	}
	isBlocked := func(s *appsv1.StatefulSet) {
		changeTemplate(s)
		s.Annotations[keys.AnnotationPhase], s.Annotations[keys.AnnotationReason] = "Blocked", "DataMismatch"
	}
	isHeld := func(s *appsv1.StatefulSet) {
		changeTemplate(s)
		s.Annotations[keys.AnnotationPhase], s.Annotations[keys.AnnotationReason] = "Pending", "WaitingForWindow"
	}
	for name, test := range map[string]struct {
		set   *appsv1.StatefulSet
		token string
	}{
		"blocked by it": {newStatefulSet(isBlocked, remembers), "mismatch-5"},
		"halted":        {newStatefulSet(markHalted, remembers), newRevision + "-7"},
		"waiting":       {newStatefulSet(isHeld, remembers), "settings-"},
		"paused":        {newStatefulSet(isBlocked, changeTemplateAndPause, remembers), ""},
	} {
		c := newTestCluster(withPods(test.set, oldRevision)...)
		for i := range c.members { // under load, no two are read at the same index
			c.members[i].Last.Applied += uint64(i)
		}
		code, text := c.run(t, "resume", "etcd")
		text += c.out.String()
		token, forgets := c.getStatefulSet(t).Annotations[keys.AnnotationResume], name == "blocked by it"
		saysSo := strings.Contains(text, "forgets that etcd-0 and etcd-2 had different data")
		writesToken := strings.HasPrefix(token, test.token) && strings.HasPrefix(token, "mismatch") == forgets
		if code != plugin.ExitDone || !writesToken || saysSo != forgets {
			t.Errorf("%s: exit code %d, annotation %q:\n%s", name, code, token, text)
		}
		if predictsBlock := strings.Contains(text, "RevisionsConsistent"); predictsBlock == forgets {
			t.Errorf("%s: the prediction is wrong:\n%s", name, text)
		}
	}
}
