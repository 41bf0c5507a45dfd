package diagnosis

import (
	"slices"

	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// Facts is the input. All but the Snapshot is optional, because it needs permissions that only a person has.
type Facts struct {
	guard.Snapshot
	Failures map[string]Failure // by the name of the pod
	Claims   map[string]Claim   // by the name of the pod
	// Hashes lacks the members that gave none. It is nil if none was asked.
	Hashes map[guard.ID]etcd.Hash
	// Changed has the paths of the fields in which the new template differs from the last working one.
	Changed []string
	Note    Note
}

// Claim is a PersistentVolumeClaim with the data of a member.
type Claim struct {
	Name     string
	Lost     bool // its PersistentVolume no longer exists
	Stranded bool // no node that is Ready can use its volume
}

// Note is what an unfinished replacement has recorded. Anything may have happened since.
type Note struct {
	Pod      string
	Member   guard.ID // that was to be removed
	PeerURLs string
}

// HasCorruptAlarm says that etcd has noticed a difference between two members.
func (f Facts) HasCorruptAlarm() bool {
	return slices.ContainsFunc(f.Alarms, func(a guard.Alarm) bool { return a.Kind == guard.AlarmCorrupt })
}
