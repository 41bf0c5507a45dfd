package snapshot

// Hash sums up the keys and values of one member. The zero value says that it gave none.
type Hash struct {
	Sum       uint32 // etcd's HashKV
	Revision  int64  // the last one in Sum
	Compacted int64  // the member's compact revision
	Keys      int64  // how many exist at Revision
}

// ComparableTo says that equal data would give equal sums.
func (h Hash) ComparableTo(other Hash) bool {
	return h.Revision > 0 && h.Revision == other.Revision && h.Compacted == other.Compacted
}
