package probe

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
)

// The Prober waits long for each answer, so that this test also passes on a busy machine.
// Case ET-01 in test/checks/cases.
func TestMoveLeaderAsksOnlyTheGivenMember(t *testing.T) {
	fakes := newFakeMembers(t, 3)
	e := endpointsOf(fakes)
	if err := newPatientProber().MoveLeader(t.Context(), e[0], etcd.Credentials{}, snapshot.ID(fakeMemberID(2))); err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(fakes[0].moveTargets, []uint64{fakeMemberID(2)}) {
		t.Errorf("the leader was asked to hand over to %x", fakes[0].moveTargets)
	}
	err := newPatientProber().MoveLeader(t.Context(), e[1], etcd.Credentials{}, snapshot.ID(fakeMemberID(2)))
	if !says(err, "not leader") {
		t.Errorf("asking a follower gives %v", err)
	}
	if fakes[0].countCalls("MoveLeader") != 1 || fakes[1].countCalls("MoveLeader") != 1 || fakes[2].acceptedConnections.Load() != 0 {
		t.Error("a call was repeated, or another member was asked")
	}
}

// The address, certificate and password of the leader may have changed since the last move.
// Case ET-02 in test/checks/cases.
func TestEachLeaderMoveUsesANewConnection(t *testing.T) {
	fakes := newFakeMembers(t, 1)
	e := endpointsOf(fakes)[0]
	for _, moves := range []int32{1, 2, 3} {
		if err := newPatientProber().MoveLeader(t.Context(), e, etcd.Credentials{}, newLeader); err != nil {
			t.Fatal(err)
		}
		if got := fakes[0].acceptedConnections.Load(); got != moves {
			t.Errorf("%d connections for %d moves", got, moves)
		}
		eventually(t, func() bool { return fakes[0].openConnections.Load() == 0 }, "the connection of move %d is still open", moves)
	}
}

// Case ET-03 in test/checks/cases.
func TestEachFailureOfAMoveHasItsOwnError(t *testing.T) {
	for name, c := range map[string]struct {
		change      func(*fakeMember)
		credentials etcd.Credentials
		problem     snapshot.Problem
		want        string // the call, and the words of etcd
	}{
		"the move takes too long":     {failMoveWith(status.Error(codes.Unknown, "etcdserver: request timed out, leader transfer took too long")), etcd.Credentials{}, snapshot.TimedOut, "MoveLeader: request timed out, leader transfer took too long"},
		"the member times out":        {failMoveWith(rpctypes.ErrGRPCTimeout), etcd.Credentials{}, snapshot.TimedOut, "MoveLeader: request timed out"},
		"the member does not answer":  {func(f *fakeMember) { f.hangs["MoveLeader"] = true }, etcd.Credentials{}, snapshot.TimedOut, "MoveLeader: "},
		"the new leader cannot vote":  {failMoveWith(rpctypes.ErrGRPCBadLeaderTransferee), etcd.Credentials{}, snapshot.OtherProblem, "MoveLeader: bad leader transferee"},
		"the member does not lead":    {failMoveWith(rpctypes.ErrGRPCNotLeader), etcd.Credentials{}, snapshot.OtherProblem, "MoveLeader: not leader"},
		"the user may not do it":      {failMoveWith(errDenied), etcd.Credentials{}, snapshot.PermissionDenied, "MoveLeader: "},
		"there is no user":            {failMoveWith(rpctypes.ErrGRPCUserEmpty), etcd.Credentials{}, snapshot.Unauthenticated, "MoveLeader: user name is empty"},
		"the password is wrong":       {func(f *fakeMember) { f.auth = true }, wrongFakePassword, snapshot.Unauthenticated, "Authenticate: authentication failed"},
		"the login is never answered": {func(f *fakeMember) { f.auth = true; f.hangs["Authenticate"] = true }, fakeUser, snapshot.TimedOut, "Authenticate: "}, // so the leader was certainly not asked to move
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			fakes := newFakeMembers(t, 1)
			c.change(fakes[0])
			p := newQuickProber()
			p.MoveTimeout = 4 * time.Second
			err := p.MoveLeader(t.Context(), endpointsOf(fakes)[0], c.credentials, newLeader)
			if !failedWith(err, c.problem) || !says(err, c.want) || !isRecorded(t, "", err.Error()) {
				t.Fatalf("error %v, want %v", err, c.want)
			}
			if n := fakes[0].countCalls("MoveLeader"); n > 1 {
				t.Errorf("MoveLeader was called %d times", n)
			}
		})
	}
}

// newLeader is the ID of a member that shall lead. The fake members accept any ID.
const newLeader = snapshot.ID(5)

// failMoveWith makes the member answer MoveLeader with this error.
func failMoveWith(err error) func(*fakeMember) {
	return func(f *fakeMember) { f.errors["MoveLeader"] = err }
}

// says reports whether the message of the error contains the text.
func says(err error, text string) bool { return err != nil && strings.Contains(err.Error(), text) }

// failedWith reports whether the error is a Failure with this problem.
func failedWith(err error, problem snapshot.Problem) bool {
	var failure *Failure
	return errors.As(err, &failure) && failure.Problem == problem
}

// Without a connection, the leader was certainly not asked to move, and the message names the address. If the
// connection breaks during the call, the leader may have been asked, so the message is only that of gRPC.
// Case ET-03 in test/checks/cases.
func TestAfterABrokenConnectionTheMoveMayHaveHappened(t *testing.T) {
	fakes := newFakeMembers(t, 1)
	e := endpointsOf(fakes)[0]
	fakes[0].hangs["MoveLeader"] = true
	ended := make(chan error)
	go func() {
		ended <- newPatientProber().MoveLeader(context.WithoutCancel(t.Context()), e, etcd.Credentials{}, newLeader)
	}()
	eventually(t, func() bool { return fakes[0].countCalls("MoveLeader") == 1 }, "MoveLeader was not called")
	fakes[0].stop() // breaks the connection, and refuses new ones
	if err := <-ended; !failedWith(err, snapshot.Unreachable) || isDialError(err) || err.Error() != "MoveLeader: "+etcdMessage(errors.Unwrap(err)) {
		t.Errorf("a broken connection gives %v", err)
	}
	if err := newPatientProber().MoveLeader(t.Context(), e, etcd.Credentials{}, newLeader); !isDialError(err) || !isRecorded(t, "refused", err.Error()) {
		t.Errorf("a refused connection gives %v", err)
	}
	p := newPatientProber()
	p.MoveTimeout = 200 * time.Millisecond
	silent := silentAddress(t)
	if err := p.MoveLeader(t.Context(), etcd.Endpoint{Address: silent}, etcd.Credentials{}, newLeader); !failedWith(err, snapshot.TimedOut) || !says(err, silent) {
		t.Errorf("a silent address gives %v", err)
	}
	if err := p.MoveLeader(t.Context(), etcd.Endpoint{Absent: true}, etcd.Credentials{}, newLeader); !failedWith(err, snapshot.Unreachable) || !isRecorded(t, "absent", err.Error()) {
		t.Errorf("a pod without an address gives %v", err)
	}
}

// MoveLeader returns an error, but the members then report the new leader.
// Case ET-03 in test/checks/cases.
func TestLeaderMayHaveMovedDespiteAnError(t *testing.T) {
	fakes := newFakeMembers(t, 3)
	e := endpointsOf(fakes)
	fakes[0].errors["MoveLeader"] = rpctypes.ErrGRPCTimeout
	if err := newPatientProber().MoveLeader(t.Context(), e[0], etcd.Credentials{}, snapshot.ID(fakeMemberID(1))); !failedWith(err, snapshot.TimedOut) {
		t.Fatalf("error %v", err)
	}
	for _, f := range fakes {
		f.change(func(m *fakeMember) { m.status.Leader, m.status.RaftTerm = fakeMemberID(1), 8 })
	}
	r := newPatientProber().Probe(t.Context(), e, etcd.Credentials{})
	s := snapshot.Snapshot{Members: r.Members}
	if s.LeaderIndex() != 1 || s.AgreedTerm() != 8 {
		t.Errorf("leader index %d in term %d", s.LeaderIndex(), s.AgreedTerm())
	}
}

func TestLeadsAsksOnlyTheGivenMember(t *testing.T) {
	fakes := newFakeMembers(t, 3)
	e := endpointsOf(fakes)
	fakes[2].status.Leader = 0 // it knows no leader
	for i, want := range []snapshot.Answer{snapshot.Yes, snapshot.No, snapshot.No} {
		if got := newPatientProber().Leads(t.Context(), e[i], etcd.Credentials{}); got != want {
			t.Errorf("member %d leads: %v, want %v", i, got, want)
		}
		if n := fakes[i].countCalls("Status"); n != 1 {
			t.Errorf("member %d was asked %d times", i, n)
		}
	}
	for name, unreachable := range map[string]etcd.Endpoint{"silent": {Address: silentAddress(t)}, "refusing": {Address: closedAddress(t)}, "missing": {Absent: true}} {
		if got := newQuickProber().Leads(t.Context(), unreachable, etcd.Credentials{}); got != snapshot.Unknown {
			t.Errorf("%s member leads: %v, want unknown", name, got)
		}
	}
	enableFakeAuth(fakes)
	fakes[0].statusNeedsUser = true
	if got := newPatientProber().Leads(t.Context(), e[0], fakeUser); got != snapshot.Yes {
		t.Errorf("with a login: %v, want yes", got)
	}
	if got := newPatientProber().Leads(t.Context(), e[0], wrongFakePassword); got != snapshot.Unknown {
		t.Errorf("with a failed login: %v, want unknown", got)
	}
}
