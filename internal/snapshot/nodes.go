package snapshot

// PodsByNode has the names of the members' pods on each node. A terminating pod is left out, because its next one may
// get another node.
func (s Snapshot) PodsByNode() map[string][]string {
	pods := map[string][]string{}
	for i := range s.Set.PodCount() {
		if p := s.Pod(i); !p.Missing() && p.Owned && p.Node != "" {
			pods[p.Node] = append(pods[p.Node], s.Set.PodName(i))
		}
	}
	return pods
}

// NodeWithQuorum names the node that a majority of the members shares; "" if there is none. No gate asks this, because
// the cure is a rollout.
func (s Snapshot) NodeWithQuorum() string {
	for node, pods := range s.PodsByNode() {
		if len(pods) > 1 && 2*len(pods) > s.Set.Replicas {
			return node
		}
	}
	return ""
}
