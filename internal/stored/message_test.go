package stored

import (
	"testing"

	"github.com/etcdroll/etcdroll/internal/deletion"
)

func TestTheWordsOfAPodBecomeNoAdvice(t *testing.T) {
	for command, isAdvice := range map[string]bool{
		"kubectl etcdroll resume etcd -n db":     true,
		"kubectl -n db logs job/snap":            true,
		"kubectl delete pvc --all":               false,
		"kubectl -n db logs job/snap && echo hi": false,
	} {
		text := "it has failed; to go on, run: " + command
		if m := ReadMessage(text); (m.Advice().Command == command) != isAdvice || m.String() != text {
			t.Errorf("%s: %+v", command, m)
		}
	}
}

func TestAStoredDeletionComesBackAsAProposalWithoutItsCommand(t *testing.T) {
	m := ReadMessage("etcd-1 is broken; to give etcd-1 the new template, run: kubectl -n db delete pod etcd-1")
	if m.String() != "etcd-1 is broken" || m.Proposal != (deletion.Proposal{Action: deletion.Delete, Pod: "etcd-1"}) {
		t.Errorf("%+v", m)
	}
}
