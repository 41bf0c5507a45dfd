package probe

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
)

// The times that a Prober uses if its fields are zero.
const (
	DefaultCallTimeout   = 2500 * time.Millisecond
	DefaultCatchUpWindow = 2 * time.Second       // a member that is behind the leader may catch up for this long
	DefaultPollEvery     = 50 * time.Millisecond // how often the member is asked for its progress meanwhile
	DefaultMoveTimeout   = 5 * time.Second

	// lastStatusTimeout limits the last call to a member that could not be reached at the
	// beginning of the probe.
	lastStatusTimeout = time.Second
)

// Prober makes calls to etcd members. It keeps no connection, and several goroutines may use
// it at the same time.
type Prober struct {
	CallTimeout   time.Duration // for each call; a whole Probe takes at most three times as long
	CatchUpWindow time.Duration // how long Probe waits until a member has reached the leader's commit index
	PollEvery     time.Duration // the longest pause between two questions during this wait
	MaxLag        uint64        // Probe does not wait for a member that is more log entries behind
	MoveTimeout   time.Duration // for a whole leader move

	// MetricsOnDemand leaves the metrics to Reading.ReadMetrics. They cost a member more than all other calls together.
	MetricsOnDemand bool
}

// New returns a Prober with the default times.
func New(limits snapshot.Limits) Prober { return Prober{MaxLag: limits.MaxLag} }

// withDefaults replaces times that are zero by the defaults.
func (p Prober) withDefaults() Prober {
	p.CallTimeout = cmp.Or(p.CallTimeout, DefaultCallTimeout)
	p.CatchUpWindow = cmp.Or(p.CatchUpWindow, DefaultCatchUpWindow)
	p.PollEvery = cmp.Or(p.PollEvery, DefaultPollEvery)
	p.MoveTimeout = cmp.Or(p.MoveTimeout, DefaultMoveTimeout)
	return p
}

// Probe asks all members for their state, each over its own connection. It returns no error:
// the result has a failure for each member. Probe takes at most three call timeouts (7.5 s by
// default). It has three steps:
//
//  1. Each member reports its ID, its progress and who leads. This gives the leader's commit
//     index.
//  2. Each member returns its member list and its active peers, and makes a linearizable read.
//     One member returns the alarms. Meanwhile, the members may catch up with the commit index of step 1.
//  3. Each member reports its progress, term and leader again, so that the result is recent.
//     If one gives no Status or no read, its metrics and the leader's say whether it is busy.
func (p Prober) Probe(ctx context.Context, endpoints []etcd.Endpoint, credentials etcd.Credentials) etcd.Reading {
	p = p.withDefaults()
	sessions := newSessions(endpoints, credentials, p.CallTimeout)
	defer closeSessions(sessions)

	end := time.Now().Add(3 * p.CallTimeout)
	firstTwoSteps, cancel := context.WithTimeout(ctx, 2*p.CallTimeout) // leaves one timeout for the third step
	defer cancel()
	askAll(sessions, func(s *session) { s.identify(firstTwoSteps) })
	r := etcd.Reading{Commit: leaderCommit(sessions)}
	p.askInParallel(firstTwoSteps, sessions, &r)
	finish(ctx, sessions, end)

	r.Members = membersOf(sessions)
	if p.MetricsOnDemand {
		r.ReadMetrics = func(ctx context.Context) {
			askAll(leaderFirst(sessions), func(s *session) { addMetrics(ctx, s.endpoint, &r.Members[s.endpoint.Index]) })
		}
	}
	return r
}

// askInParallel runs the second step of Probe: the calls that need the answers of the first step, such as
// who leads. All calls run at the same time, and store their results in different fields.
func (p Prober) askInParallel(ctx context.Context, sessions []*session, r *etcd.Reading) {
	answering := leaderFirst(sessions) // a member that did not even answer Status is not asked
	var clusterCalls sync.WaitGroup    // their answers are the same for all members, so one member is asked
	clusterCalls.Go(func() { r.AlarmsRead, r.Alarms = readAlarms(ctx, answering) })
	clusterCalls.Go(func() { r.Auth = readAuth(ctx, sessions, answering) })
	askAll(answering, func(s *session) {
		var memberCalls sync.WaitGroup
		memberCalls.Go(func() { s.catchUp(ctx, r.Commit, p) })
		memberCalls.Go(func() { s.listPeers(ctx) })
		memberCalls.Go(func() { s.checkRead(ctx) })
		if !p.MetricsOnDemand {
			memberCalls.Go(func() { addMetrics(ctx, s.endpoint, &s.member) })
		}
		memberCalls.Wait()
	})
	clusterCalls.Wait()
}

// leaderCommit returns the commit index that the leader itself reports. A member that has applied less is behind.
// The result is 0 if the members name different leaders.
func leaderCommit(sessions []*session) uint64 {
	leader := lookup.First(sessions, (*session).leads)
	namesAnother := func(s *session) bool {
		// A member that names none has not answered, or has lost its peers. The gates decide whether that matters.
		return s.member.Leader != 0 && s.member.Leader != leader.member.ID
	}
	if leader == nil || slices.ContainsFunc(sessions, namesAnother) {
		return 0
	}
	return leader.commit
}

func (s *session) leads() bool { return s.member.Leader != 0 && s.member.Leader == s.member.ID }

// leaderFirst returns the members that have answered, the leader first. Questions about the
// whole cluster go to the first one, because a follower often has to ask the leader itself.
func leaderFirst(sessions []*session) []*session {
	answering := lookup.Where(sessions, func(s *session) bool { return s.identified })
	return lookup.Preferring(answering, (*session).leads)
}

// readAlarms asks one member for the alarms of the whole cluster. If this fails, it asks the
// next member. The answer is Yes if the alarms are known, and No if etcd refuses to return
// them. If all calls fail, each session stores its failure.
func readAlarms(ctx context.Context, answering []*session) (snapshot.Answer, []snapshot.Alarm) {
	failures := make([]*Failure, len(answering))
	for i, s := range answering {
		alarms, failure := s.client.alarms(ctx)
		if failure == nil {
			return snapshot.Yes, alarms
		}
		failures[i] = failure
	}
	for i, s := range answering {
		s.alarmFailure = failures[i]
	}
	otherFailure := slices.ContainsFunc(failures, func(f *Failure) bool { return !credentialsRefused(f) })
	if len(answering) > 0 && !otherFailure {
		return snapshot.No, nil
	}
	return snapshot.Unknown, nil
}

// readAuth says whether authentication is enabled in etcd. It asks only if the logins have not shown it. Among these,
// one Yes counts more than any No, because a member that is behind may not know yet that authentication was enabled.
func readAuth(ctx context.Context, sessions, answering []*session) snapshot.Answer {
	enabled := snapshot.Unknown
	for _, s := range sessions {
		enabled = max(enabled, s.auth) // Yes is greater than No, and No than Unknown
	}
	for _, s := range answering {
		if enabled == snapshot.Unknown {
			enabled = s.client.authEnabled(ctx)
		}
	}
	return enabled
}

// membersOf returns the results, each at the index of its endpoint.
func membersOf(sessions []*session) []snapshot.Member {
	count := 0
	for _, s := range sessions {
		count = max(count, s.endpoint.Index+1)
	}
	members := make([]snapshot.Member, count)
	for _, s := range sessions {
		members[s.endpoint.Index] = s.result()
	}
	return members
}
