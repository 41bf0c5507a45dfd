package etcdflags

import (
	"maps"
	"slices"
	"strings"
)

// Successor is the setting that does the work of a removed flag.
type Successor struct {
	Flag string

	// Value is what Flag must contain, if the removed flag was a switch and its successor is none. Turning a switch the
	// other way is etcd's default, and needs no successor.
	Value    string
	ForFalse bool // Value stands for the switch turned off
}

// String gives "--corrupt-check-time" or "--feature-gates=InitialCorruptCheck=true".
func (s Successor) String() string { return strings.TrimSuffix("--"+s.Flag+"="+s.Value, "=") }

// FeatureGates is the flag that has replaced the experimental switches.
const FeatureGates = "feature-gates"

const experimental = "experimental-"

// irregular has the successors that are not simply the name without its prefix. The feature gates are those of etcd's
// package server/features.
var irregular = map[string]Successor{
	"debug":      {Flag: "log-level", Value: "debug"},
	"log-output": {Flag: "log-outputs"},
	"discovery":  {Flag: "discovery-endpoints"},

	"experimental-compact-hash-check-enabled":        {Flag: FeatureGates, Value: "CompactHashCheck=true"},
	"experimental-enable-lease-checkpoint":           {Flag: FeatureGates, Value: "LeaseCheckpoint=true"},
	"experimental-enable-lease-checkpoint-persist":   {Flag: FeatureGates, Value: "LeaseCheckpointPersist=true"},
	"experimental-initial-corrupt-check":             {Flag: FeatureGates, Value: "InitialCorruptCheck=true"},
	"experimental-stop-grpc-service-on-defrag":       {Flag: FeatureGates, Value: "StopGRPCServiceOnDefrag=true"},
	"experimental-txn-mode-write-with-shared-buffer": {Flag: FeatureGates, Value: "TxnModeWriteWithSharedBuffer=false", ForFalse: true},

	// The key in a configuration file is spelt unlike its flag.
	"experimental-snapshot-catch-up-entries": {Flag: "snapshot-catchup-entries"},
}

// SuccessorOf returns what replaces a flag that this version lacks, if anything does. For a flag of a later version,
// that is its experimental form.
func (t Table) SuccessorOf(flag string) (s Successor, exists bool) {
	for _, s := range []Successor{irregular[flag], {Flag: strings.TrimPrefix(flag, experimental)}, {Flag: experimental + flag}} {
		if t.Has(s.Flag) {
			return s, true
		}
	}
	return Successor{}, false
}

// Flags lists the flags of this version in alphabetical order.
func (t Table) Flags() []string { return slices.Sorted(maps.Keys(t.types)) }

// AnyHas says that at least one version of etcd knows the flag.
func AnyHas(flag string) bool {
	return slices.ContainsFunc(tables(), func(t Table) bool { return t.Has(flag) })
}
