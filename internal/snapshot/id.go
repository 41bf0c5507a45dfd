package snapshot

import "strconv"

// ID is an etcd member or cluster id. Its text form is lower-case hex, because many JSON
// readers lose the last digits of a 64-bit number.
type ID uint64

// String gives the id as etcdctl prints it.
func (id ID) String() string { return strconv.FormatUint(uint64(id), 16) }

// MarshalText makes the id a hex string in JSON.
func (id ID) MarshalText() ([]byte, error) { return []byte(id.String()), nil }

// UnmarshalText reads the hex form.
func (id *ID) UnmarshalText(b []byte) error {
	v, err := strconv.ParseUint(string(b), 16, 64)
	*id = ID(v)
	return err
}
