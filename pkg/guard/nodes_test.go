package guard

import (
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/internal/snapshot"
)

func TestANodeHoldsTheQuorumIfAMajorityOfTheMembersSharesIt(t *testing.T) {
	// A pod without a node is -, one that terminates has a ! and one of another owner a ?.
	for nodes, want := range map[string]string{
		"a a a": "a", "a b b": "b", "a b c": "", "a": "", "a a": "a", "a b": "", "a a b b": "", "a a a b": "a",
		"a a b b c": "", "a b a c a": "a", "a a -": "a", "a - -": "", "- - -": "", "a a - - -": "", "a a! b": "", "a a? b": "",
	} {
		var s snapshot.Snapshot
		for node := range strings.FieldsSeq(nodes) {
			s.Set.Replicas++
			s.Pods = append(s.Pods, snapshot.Pod{Exists: true, Node: strings.Trim(node, "-!?"),
				Terminating: strings.HasSuffix(node, "!"), Owned: !strings.HasSuffix(node, "?")})
		}
		if got := s.NodeWithQuorum(); got != want {
			t.Errorf("%s: %q, want %q", nodes, got, want)
		}
	}
}
