package diagnosis

import (
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/deletion"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored"
)

// Facts is the input. All but the Snapshot is optional, because it needs permissions that only a person has.
type Facts struct {
	snapshot.Snapshot
	Failures map[string]Failure // by the name of the pod
	Claims   map[string]Claim   // by the name of the pod
	Signs    map[string]Signs   // by the name of the pod
	Runs     map[string]Run     // by the name of the pod
	// LeaderMisses has the members that fail the probes of the leader.
	LeaderMisses []snapshot.ID
	// Newcomer says why no template would let a new member join in that pod, or else what a replacement risks there.
	Newcomer func(Row) (_ *Obstacle, caution string)
	// Hashes lacks the members that gave none. It is nil if none was asked.
	Hashes map[snapshot.ID]snapshot.Hash
	// Changed has the paths of the fields in which the new template differs from the last working one.
	Changed []string
	// Note is what an unfinished replacement has recorded. Anything may have happened since.
	Note       stored.Replacement
	Rollout    Rollout
	QuorumLost bool // on evidence, and not because no member answers
	// Deletion is for the remedies that delete a pod. Without it, none is offered.
	Deletion deletion.Facts
}

// Rollout is what the record and the owner of the StatefulSet add.
type Rollout struct {
	Base      string // the revision from which it has begun
	Replaces  string // the pod of the step or the eviction that is under way, and within its time
	Prepares  bool   // a Job runs, after which the next pod gets the new template
	Halted    bool
	Paused    bool
	Revert    advice.Advice // how to bring Base back
	ByKubectl bool          // no deployment tool would undo a change of the template

	// CameUp says that the new pod of the step has been Ready, so that its restart is over.
	CameUp bool
}

// Signs are what Events and the spec show of a pod.
type Signs struct {
	NotCreated  string // the error of the StatefulSet controller
	LostLabels  string // that the selector needs, as arguments of kubectl label
	SetUp       string // the warnings that keep it from getting an address, unfiltered
	ProbeFails  bool
	Unready     string // the names of its containers that are not ready, with spaces between them
	Edit        string // a field in which it differs from a Ready pod of its revision
	MemoryLimit int64  // of the container that has failed, if the latest template has the same

	// These are also read for a pod that is up.
	PeerURL       string // that it advertises
	PeerListeners string
	NewCA         NewCA
	Policy        Policy
	// Injected has the names of the containers that admission has added, with spaces between them.
	Injected string
	// HasValidPeerCertificate says that the CA for peers in its own files verifies it.
	HasValidPeerCertificate bool
}

// NewCA is a CA in the files of a member that was issued after the member started. The zero value is none.
type NewCA struct {
	Source     string
	Issued     time.Time
	IsForPeers bool
	// Refusal is why it does not verify the peer certificate beside it; "" if it does, or that is not known.
	Refusal string
}

// Policy says how NetworkPolicies separate a member from a peer, if they are enforced. The zero value: they do not.
type Policy struct{ Gap, Remedy string }

// HasCorruptAlarm says that etcd has noticed a difference between two members.
func (f Facts) HasCorruptAlarm() bool {
	return slices.ContainsFunc(f.Alarms, func(a snapshot.Alarm) bool { return a.Kind == snapshot.AlarmCorrupt })
}
