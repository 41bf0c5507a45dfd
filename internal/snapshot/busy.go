package snapshot

// Busy says what keeps the member of pod i from answering, in words that follow the name of the pod. It is "" unless
// etcd's metrics show such work. The work ends by itself, and a restart would only make it begin again.
func (s Snapshot) Busy(i int) string {
	switch m := s.Member(i); {
	case m.Defragments:
		return "defragments its database"
	case m.ReceivesSnapshot:
		return "receives a snapshot from the leader"
	}
	return ""
}
