package diagnosis

import (
	"regexp"
	"strings"

	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// Run is what the log says of an etcd that runs and does not serve. Until it has joined its peers, etcd answers no
// client, so nothing else shows whose data it has.
type Run struct {
	Cluster   snapshot.ID // 0 if the log does not say
	Member    snapshot.ID
	Revision  int64 // at its start
	Joining   bool  // it still tries to announce itself to its cluster
	HasServed bool
	Voters    int    // in its last configuration
	HasLeader bool   // as far as the log goes
	PeerError string // the last one
}

const stillJoining = "failed to publish local member"

var (
	clusterField = regexp.MustCompile(`"(?:local-member-)?cluster-id": ?"([0-9a-f]+)"`)
	memberField  = regexp.MustCompile(`"local-member-id": ?"([0-9a-f]+)"`)
	peerField    = regexp.MustCompile(`"remote-(?:peer|member)-id": ?"([0-9a-f]+)"`)
	peerLine     = regexp.MustCompile(`prober detected unhealthy status|failed to reach the peer URL`)
	votersLine   = regexp.MustCompile(`switched to configuration voters=\(([\d ]*)\)`)
)

// ReadRun takes the beginning of the log, and its end. They may overlap.
func ReadRun(start, end string) Run {
	log := start + "\n" + end
	run := Run{Cluster: firstID(clusterField, log), Member: firstID(memberField, log), Revision: restoredRevision(log)}
	for line := range strings.Lines(log) {
		switch {
		case strings.Contains(line, stillJoining):
			run.Joining = true
		case strings.Contains(line, "ready to serve client requests"):
			run.Joining, run.HasServed = false, true
		case strings.Contains(line, " elected leader "):
			run.HasLeader = true
		case strings.Contains(line, " lost leader "):
			run.HasLeader = false
		case votersLine.MatchString(line):
			run.Voters = len(strings.Fields(votersLine.FindStringSubmatch(line)[1]))
		case peerLine.MatchString(line):
			if entry := parseLine(line); entry.Error != "" {
				run.PeerError = safetext.EachCause(safetext.Foreign(entry.Error), ErrorWidth)
			}
		}
	}
	run.Joining = run.Joining && strings.Contains(end, stillJoining) // it may have succeeded between the two parts
	return run
}

// MissedPeers returns the members that the writer of the log cannot reach.
func MissedPeers(log string) (missed []snapshot.ID) {
	for line := range strings.Lines(log) {
		if id := firstID(peerField, line); id != 0 && peerLine.MatchString(line) {
			missed = append(missed, id)
		}
	}
	return missed
}

func firstID(field *regexp.Regexp, log string) (id snapshot.ID) {
	if found := field.FindStringSubmatch(log); found != nil {
		_ = id.UnmarshalText([]byte(found[1])) // too long an ID matches none
	}
	return id
}
