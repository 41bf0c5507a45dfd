package diagnosis

import (
	"fmt"
	"strings"

	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// QuorumOnOneNode is the code of the finding, and the reason of the Event.
const QuorumOnOneNode = "QuorumOnOneNode"

// SharedNode puts snapshot.Snapshot.NodeWithQuorum into words; both are empty if no node holds the quorum. The order of the
// remedy matters: with the anti-affinity first, a member would find no node.
func SharedNode(s snapshot.Snapshot) (what, remedy string) {
	node := s.NodeWithQuorum()
	if node == "" {
		return "", ""
	}
	what = fmt.Sprintf("one node holds the quorum of %s/%s: if node %s fails, etcd loses %s, and writes stop",
		s.Set.Namespace, s.Set.Name, node, strings.Join(s.PodsByNode()[node], ", "))
	remedy = fmt.Sprintf("first provide %d nodes that the pods may use, one for each member, in the zone of its volume. "+
		"Then add a required pod anti-affinity with the topologyKey kubernetes.io/hostname to the template. "+
		"Its rollout moves the members apart", s.Set.Replicas)
	return what, remedy
}
