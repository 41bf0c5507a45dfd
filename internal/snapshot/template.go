package snapshot

import (
	"slices"
	"time"
)

// Storage says where the data directory is stored.
type Storage uint8

// Whether the data directory of etcd survives when its pod is replaced.
const (
	StorageUnknown Storage = iota
	Persistent
	Ephemeral
)

// Template is what etcdroll reads from the pod template before it replaces any pod.
type Template struct {
	Data       Storage
	DataDetail string        // where the data directory is, or why that is not known, for messages
	Grace      time.Duration // terminationGracePeriodSeconds
	Risks      []Risk
	Flags      []string // names of etcd flags, without dashes
	Version    string   // parsed from the image tag; "" when it does not parse
	Rehearsed  Version  // without its patch; zero unless a rehearsal has found it, because the tag names none
	QuotaBytes int64    // 0 when not set
	Placement  string   // digest of the fields that say on which nodes the pod can run
	Parts      Parts
	Editable   bool     // a fault may lie in a ConfigMap, where it can be corrected without a new revision
	OwnFlags   []string // if Editable: those of Flags that are in the template itself

	DataWasPersistent bool // pods of an earlier revision have their data on a volume; only set if the template has a flaw
}

// Parts are the digests of the two halves of a template. The zero value is unknown.
type Parts struct {
	Nodes string `json:"nodes"` // the selector, the affinity, the tolerations and the spread
	Rest  string `json:"rest"`  // all else, with the labels and annotations
}

// SetRisk adds a risk, unless the template has one of this kind already.
func (t *Template) SetRisk(r Risk) {
	isSame := func(other Risk) bool { return other.Kind == r.Kind && other.Script == r.Script }
	if r.What == "" || slices.ContainsFunc(t.Risks, isSame) {
		return
	}
	t.Risks = append(slices.Clone(t.Risks), r)
}

// Risk is why a member may lose its data or leave the cluster when its pod restarts. The zero value is no risk.
type Risk struct {
	What, Remedy string
	Code         Code    // "" means CodeRestartRisk
	Kind         string  // tells risks apart, so that an override waives only one
	Script       string  // the digest of a script that cannot be read, if that is the whole risk
	ChartValue   Setting // see Finding
}
