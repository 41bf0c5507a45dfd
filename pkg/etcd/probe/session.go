package probe

import (
	"cmp"
	"context"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
)

// session has the connection to one member, and its answers during one probe.
type session struct {
	endpoint   etcd.Endpoint
	client     *memberClient // nil if the member cannot be asked
	identified bool          // the first Status was answered
	member     snapshot.Member
	commit     uint64          // the member's commit index in the first Status
	auth       snapshot.Answer // whether authentication is enabled, as far as the login has shown it

	// The failures of the different calls. If there are several, the first one in this list is the likely cause of the others.
	loginFailure, statusFailure, lastStatusFailure, readFailure, peersFailure, alarmFailure *Failure
}

// newSessions prepares a connection to each member. If a member cannot be asked, statusFailure says why.
func newSessions(endpoints []etcd.Endpoint, credentials etcd.Credentials, timeout time.Duration) []*session {
	var sessions []*session
	for _, e := range endpoints {
		if e.Index < 0 || e.Index >= snapshot.MaxReplicas {
			continue // etcdroll does not support StatefulSets with so many replicas
		}
		s := &session{endpoint: e}
		s.client, s.statusFailure = newClient(e, credentials, timeout)
		sessions = append(sessions, s)
	}
	return sessions
}

// closeSessions closes all connections.
func closeSessions(sessions []*session) {
	for _, s := range sessions {
		if s.client != nil {
			s.client.close()
		}
	}
}

// askAll asks all members at the same time and waits for all of them.
func askAll(sessions []*session, ask func(*session)) {
	var all sync.WaitGroup
	for _, s := range sessions {
		all.Go(func() { ask(s) })
	}
	all.Wait()
}

// identify asks the member for its Status, and logs in. Status comes first, because it works without a quorum,
// and a login does not. Some versions of etcd answer Status only after a login, so identify then asks again.
func (s *session) identify(ctx context.Context) {
	if s.client == nil {
		return
	}
	status, failure := s.client.status(ctx)
	if failure == nil || credentialsRefused(failure) {
		s.auth, s.loginFailure = s.client.logIn(ctx)
	}
	if credentialsRefused(failure) {
		s.auth = snapshot.Yes
	}
	if failure != nil && s.client.token != "" {
		status, failure = s.client.status(ctx)
	}
	if failure != nil {
		s.statusFailure = failure
		return
	}
	s.identified, s.commit = true, status.RaftIndex
	s.member.First = toSample(status)
	s.storeStatus(status)
}

// listPeers asks for the member list, because all members must list the same ones before a pod is replaced.
func (s *session) listPeers(ctx context.Context) {
	s.member.Peers, s.peersFailure = s.client.peers(ctx)
}

// credentialsRefused says that etcd does not accept the credentials, or that the user lacks a
// permission.
func credentialsRefused(f *Failure) bool {
	return f != nil && (f.Problem == snapshot.Unauthenticated || f.Problem == snapshot.PermissionDenied)
}

// checkRead makes a linearizable read, which succeeds only with a quorum. After a failed login, it reports No without
// a read. With a valid client certificate, the read could succeed and hide the wrong password.
func (s *session) checkRead(ctx context.Context) {
	s.member.Read = snapshot.No
	if s.loginFailure != nil {
		return
	}
	start := time.Now()
	if s.readFailure = s.client.read(ctx); s.readFailure == nil {
		s.member.Read = snapshot.Yes
	}
	s.member.ReadTook = time.Since(start)
}

// catchUp waits until the member has applied all entries up to the leader's commit index. It
// does not wait if the member is too far behind. It stores nothing: readLastStatus reads the
// progress afterwards.
func (s *session) catchUp(ctx context.Context, commit uint64, p Prober) {
	ctx, cancel := context.WithTimeout(ctx, p.CatchUpWindow)
	defer cancel()
	applied := s.member.First.Applied
	wait := p.PollEvery / 16 // begins short, because most followers need only some milliseconds
	for applied < commit && commit-applied <= p.MaxLag {
		select {
		case <-ctx.Done():
			return
		case <-time.After(wait):
		}
		status, failure := s.client.status(ctx)
		if failure != nil {
			return
		}
		applied = status.RaftAppliedIndex
		wait = min(2*wait, p.PollEvery)
	}
}

// readLastStatus reads progress, term and leader again at the end of the probe. Only a member
// that answers this time counts as reached.
func (s *session) readLastStatus(ctx context.Context) {
	firstID := s.member.ID
	s.member.Reached, s.member.Leader, s.member.Term = false, 0, 0
	if s.client == nil {
		return
	}
	status, failure := s.lastStatus(ctx)
	switch {
	case failure != nil:
		s.lastStatusFailure = failure
	case firstID != 0 && snapshot.ID(status.Header.GetMemberId()) != firstID:
		s.lastStatusFailure = &Failure{Problem: snapshot.OtherProblem, Call: "Status", Text: "another member answers now at the same address"}
	default:
		s.member.Last = toSample(status)
		s.storeStatus(status)
	}
}

// lastStatus asks for Status again at the end of the probe, because the leader may have changed meanwhile. If the
// member has never answered, lastStatus opens a new connection, because gRPC would only repeat the old error.
func (s *session) lastStatus(ctx context.Context) (*pb.StatusResponse, *Failure) {
	hasAnswered := s.identified || credentialsRefused(s.statusFailure)
	if hasAnswered {
		return s.client.status(ctx)
	}
	newConnection, failure := newClient(s.client.endpoint, s.client.credentials, min(s.client.timeout, lastStatusTimeout))
	if failure != nil {
		return nil, failure
	}
	defer newConnection.close()
	return newConnection.status(ctx)
}

// toSample returns the progress that Status reports.
func toSample(s *pb.StatusResponse) snapshot.Sample {
	return snapshot.Sample{Applied: s.RaftAppliedIndex, Revision: s.Header.GetRevision()}
}

// storeStatus stores what Status says about the member.
func (s *session) storeStatus(status *pb.StatusResponse) {
	m := &s.member
	m.Reached = true
	m.ID, m.Cluster = snapshot.ID(status.Header.GetMemberId()), snapshot.ID(status.Header.GetClusterId())
	m.Leader, m.Term = snapshot.ID(status.Leader), status.RaftTerm
	m.Learner, m.Version = status.IsLearner, status.Version
	m.DBSize, m.DBInUse, m.Quota = status.DbSize, status.DbSizeInUse, status.DbSizeQuota
	m.StorageFormat = minorVersion(status.StorageVersion)
	if status.DowngradeInfo.GetEnabled() {
		m.DowngradeTo = minorVersion(status.DowngradeInfo.TargetVersion)
	}
}

// minorVersion returns "3.5" for "3.5.0", and any other text unchanged.
func minorVersion(version string) string {
	if v := snapshot.ParseVersion(version); v.Known() {
		return v.MajorMinor()
	}
	return version
}

// result returns the member with the failure that is the likely cause of the others. For example, a failed login
// makes later calls fail too.
func (s *session) result() snapshot.Member {
	if f := cmp.Or(s.loginFailure, s.statusFailure, s.lastStatusFailure, s.readFailure, s.peersFailure, s.alarmFailure); f != nil {
		s.member.Problem, s.member.Detail, s.member.Setting = f.Problem, f.Error(), f.Setting
		s.member.Alert, s.member.CertificateExpired = f.alert, f.isAboutExpiry()
	}
	return s.member
}
