package probe

import (
	"context"
	"net"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
)

// workTimeout is longer than metricsTimeout, because without an answer a busy member counts as dead.
const workTimeout = 2 * time.Second

func readWork(ctx context.Context, e etcd.Endpoint) metrics {
	ctx, cancel := context.WithTimeout(ctx, workTimeout)
	defer cancel()
	return readMetrics(ctx, e, 0)
}

// finish is the third step of Probe. It asks each member for its last Status, and the metrics why one does not answer.
// The metrics must have answered by the end of the probe.
func finish(ctx context.Context, sessions []*session, end time.Time) {
	forMetrics, cancel := context.WithDeadline(ctx, end)
	defer cancel()
	receivers := snapshotReceivers(forMetrics, sessions)
	askAll(sessions, func(s *session) {
		var own metrics
		var isReceiver bool
		var questions sync.WaitGroup
		askMetrics := sync.OnceFunc(func() {
			questions.Go(func() { own = s.ownWork(forMetrics) })
			questions.Go(func() { isReceiver = slices.Contains(receivers(), s.endpoint.Index) })
		})
		if s.mayBeBusy() {
			askMetrics()
		}
		s.readLastStatus(ctx)
		if s.mayBeBusy() { // the work may have begun during the probe
			askMetrics()
		}
		questions.Wait()
		s.member.Defragments, s.member.ReceivesSnapshot = own.defragments, own.receivesSnapshot || isReceiver
	})
}

// mayBeBusy says that a call has failed for another cause than our certificate or password.
func (s *session) mayBeBusy() bool {
	isUnexplained := func(f *Failure) bool {
		return f != nil && f.Problem != snapshot.CertificateRefused && !credentialsRefused(f)
	}
	failures := []*Failure{s.loginFailure, s.statusFailure, s.readFailure, s.lastStatusFailure}
	return s.client != nil && slices.ContainsFunc(failures, isUnexplained)
}

// ownWork does not wait a second time for an address that has accepted no connection, such as that of a dead node.
func (s *session) ownWork(ctx context.Context) metrics {
	if connected, _ := s.client.state.get(); !connected {
		return metrics{}
	}
	return readWork(ctx, s.endpoint)
}

// snapshotReceivers returns a function that lists the pods to which the leader sends a snapshot. Only its first call
// asks the leader. It works on copies, because the sessions go on meanwhile.
func snapshotReceivers(ctx context.Context, sessions []*session) func() []int {
	leader := lookup.First(sessions, (*session).leads)
	if leader == nil {
		return func() []int { return nil }
	}
	endpoint, podOf := leader.endpoint, podsOfMembers(sessions, leader.member.Peers)
	return sync.OnceValue(func() (pods []int) {
		for _, id := range readWork(ctx, endpoint).sendsSnapshotTo {
			if pod, isKnown := podOf[id]; isKnown {
				pods = append(pods, pod)
			}
		}
		return pods
	})
}

// podsOfMembers finds the index of each member's pod. A silent member has not said its ID, so the member list must show
// it: by the name or address of the pod, or because only one pod and one member are left.
func podsOfMembers(sessions []*session, peers []snapshot.Peer) map[snapshot.ID]int {
	podOf := map[snapshot.ID]int{}
	var silent []etcd.Endpoint
	for _, s := range sessions {
		if s.identified {
			podOf[s.member.ID] = s.endpoint.Index
		} else {
			silent = append(silent, s.endpoint)
		}
	}
	var left []snapshot.ID
	for _, peer := range peers {
		if _, hasAnswered := podOf[peer.ID]; hasAnswered {
			continue
		}
		if i := slices.IndexFunc(silent, func(e etcd.Endpoint) bool { return isListedAs(e, peer) }); i >= 0 {
			podOf[peer.ID] = silent[i].Index
			silent = slices.Delete(silent, i, i+1)
		} else {
			left = append(left, peer.ID)
		}
	}
	if len(left) == 1 && len(silent) == 1 {
		podOf[left[0]] = silent[0].Index
	}
	return podOf
}

// isListedAs also looks at the URL, because a new member has no name until it has applied its first snapshot.
func isListedAs(e etcd.Endpoint, peer snapshot.Peer) bool {
	if peer.Name != "" && peer.Name == e.PodName {
		return true
	}
	first, _, _ := strings.Cut(peer.URLs, ",")
	address, err := url.Parse(first)
	if err != nil || address.Hostname() == "" {
		return false
	}
	ip, _, _ := net.SplitHostPort(e.Address)
	label, _, _ := strings.Cut(address.Hostname(), ".")
	return label == e.PodName || address.Hostname() == ip
}
