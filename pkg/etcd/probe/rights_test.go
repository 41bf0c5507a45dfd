package probe

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"strconv"
	"strings"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

var (
	errDenied         = rpctypes.ErrGRPCPermissionDenied
	fakeUser          = etcd.Credentials{User: "ops", Password: "secret"}
	wrongFakePassword = etcd.Credentials{User: "ops", Password: "guess"}
)

// enableFakeAuth enables authentication on the members. fakeUser can then log in.
func enableFakeAuth(fakes []*fakeMember) {
	for _, f := range fakes {
		f.auth, f.users = true, map[string]string{fakeUser.User: fakeUser.Password}
	}
}

// Member 2 runs another patch version of etcd, in which Status needs a permission.
// Case ET-31 in test/checks/cases.
func TestAMemberThatDeniesStatusCountsAsUnreachable(t *testing.T) {
	fakes := newFakeMembers(t, 3)
	enableFakeAuth(fakes)
	fakes[2].errors["Status"] = errDenied
	r := probeFakesAs(t, fakes, fakeUser)
	m := r.Members[2]
	if m.Reached || m.Problem != snapshot.PermissionDenied || !strings.HasPrefix(m.Detail, "Status: ") || !isRecorded(t, "detail", m.Detail) {
		t.Errorf("member 2: %+v", m)
	}
	v := judge(r, snapshot.Plan{Pod: 1})
	wantOnlyFailed(t, v, guard.MembersReachable, guard.LinearizableRead, guard.MembershipMatches, guard.NoLearners,
		guard.LeaderAgreed, guard.CaughtUp, guard.QuorumRemains, guard.UpgradeSupported)
	wantFinding(t, v.Get(guard.MembersReachable), []int{2}, "etcd-2", m.Detail)
}

// Case ET-31 in test/checks/cases.
func TestDeniedCallIsNamed(t *testing.T) {
	for call, gate := range map[string]snapshot.Gate{"MemberList": guard.MembershipMatches, "AlarmGET": guard.NoAlarms} {
		fakes := newFakeMembers(t, 3)
		enableFakeAuth(fakes)
		for _, f := range fakes {
			f.errors[call] = errDenied
		}
		r := probeFakesAs(t, fakes, fakeUser)
		want := strings.TrimSuffix(call, "GET") + ": "
		if m := r.Members[0]; m.Problem != snapshot.PermissionDenied || !strings.HasPrefix(m.Detail, want) || !isRecorded(t, call, m.Detail) {
			t.Errorf("%s: problem %d, detail %q, want the prefix %q", call, m.Problem, m.Detail, want)
		}
		if judge(r, snapshot.Plan{Pod: 2}).Get(gate).Passed {
			t.Errorf("%s is denied, but the gate %s passes", call, gate)
		}
		if call == "AlarmGET" && r.AlarmsRead != snapshot.No {
			t.Errorf("alarms read: %v, want no", r.AlarmsRead)
		}
	}
}

// Members from 3.5.28 on answer Status only after a login, so the first call of Status fails.
// Case ET-31 in test/checks/cases.
func TestStatusIsRepeatedAfterTheLogin(t *testing.T) {
	fakes := newFakeMembers(t, 3)
	enableFakeAuth(fakes)
	for _, f := range fakes {
		f.statusNeedsUser = true
	}
	r := probeFakesAs(t, fakes, fakeUser)
	wantAllPass(t, judge(r, snapshot.Plan{Pod: 2}))
	if r.Auth != snapshot.Yes {
		t.Errorf("auth %v, want yes", r.Auth)
	}
	r = probeFakes(t, fakes)
	for i, m := range r.Members {
		if m.Reached || m.Problem != snapshot.Unauthenticated || !strings.HasPrefix(m.Detail, "Status: user name is empty") ||
			!isRecorded(t, strconv.Itoa(i), m.Detail) {
			t.Errorf("without a user, member %d: %+v", i, m)
		}
	}
	if r.Auth != snapshot.Yes {
		t.Errorf("auth %v, want yes, because Status needs a user", r.Auth)
	}
}

// The user may not read the key. But etcd checks this only after the read has reached a quorum.
// Case ET-32 in test/checks/cases.
func TestDeniedReadAfterLoginProvesAQuorum(t *testing.T) {
	fakes := newFakeMembers(t, 3)
	enableFakeAuth(fakes)
	for _, f := range fakes {
		f.errors["Range"] = errDenied
	}
	r := probeFakesAs(t, fakes, fakeUser)
	wantAllPass(t, judge(r, snapshot.Plan{Pod: 2}))
	for i, m := range r.Members {
		if m.Read != snapshot.Yes || m.Problem != snapshot.NoProblem {
			t.Errorf("member %d: %+v", i, m)
		}
		if fakes[i].countCalls("Range") != 1 || fakes[i].countCalls("RangeSerializable") > 0 {
			t.Errorf("member %d: want exactly one read, and one that needs a quorum", i)
		}
	}
}

// Case ET-32 in test/checks/cases.
func TestFailedLoginFailsTheRead(t *testing.T) {
	for name, credentials := range map[string]etcd.Credentials{
		"wrong password": wrongFakePassword,
		"unknown user":   {User: "nobody", Password: "secret"},
		"no user":        {User: "", Password: "secret"},
	} {
		fakes := newFakeMembers(t, 3)
		enableFakeAuth(fakes)
		r := probeFakesAs(t, fakes, credentials)
		for i, m := range r.Members {
			const want = "Authenticate: authentication failed, invalid user ID or password" // the words of etcd
			if m.Read != snapshot.No || m.Problem != snapshot.Unauthenticated || !strings.HasPrefix(m.Detail, want) || !isRecorded(t, "", m.Detail) {
				t.Errorf("%s: member %d: %+v", name, i, m)
			}
		}
		v := judge(r, snapshot.Plan{Pod: 2})
		if v.Get(guard.LinearizableRead).Passed || !v.Get(guard.MembersReachable).Passed {
			t.Errorf("%s: gates %+v", name, v)
		}
	}
}

// The client certificate belongs to a valid user, but the password is wrong. All calls except
// the login succeed.
// Case ET-32 in test/checks/cases.
func TestWrongPasswordIsReportedDespiteAValidCertificate(t *testing.T) {
	fakes := newFakeMembers(t, 3)
	enableFakeAuth(fakes)
	for _, f := range fakes {
		f.certificateIsUser = true
	}
	r := probeFakesAs(t, fakes, wrongFakePassword)
	for i, m := range r.Members {
		if m.Read != snapshot.No || m.Problem != snapshot.Unauthenticated || !strings.HasPrefix(m.Detail, "Authenticate: ") {
			t.Errorf("member %d: %+v", i, m)
		}
	}
	wantOnlyFailed(t, judge(r, snapshot.Plan{Pod: 2}), guard.LinearizableRead, guard.QuorumRemains)
}

// Case ET-32 in test/checks/cases.
func TestRefusedCredentialsFailTheRead(t *testing.T) {
	for name, err := range map[string]error{
		"no user":                     rpctypes.ErrGRPCUserEmpty,
		"invalid token":               rpctypes.ErrGRPCInvalidAuthToken,
		"unknown name in certificate": rpctypes.ErrGRPCUserNotFound,
		"no user, only as text":       status.Error(codes.Unknown, "auth: user name is empty"),
		"error of a proxy":            status.Error(codes.Unauthenticated, "no entry"),
	} {
		fakes := newFakeMembers(t, 3)
		fakes[1].errors["Range"] = err
		r := probeFakes(t, fakes)
		if m := r.Members[1]; m.Read != snapshot.No || m.Problem != snapshot.Unauthenticated || !strings.HasPrefix(m.Detail, "Range: ") {
			t.Errorf("%s: %+v", name, m)
		}
		wantOnlyFailed(t, judge(r, snapshot.Plan{Pod: 2}), guard.LinearizableRead, guard.QuorumRemains)
	}
}

// If a user may not read the key, the error "permission denied" still proves that the member reaches a quorum.
// But without a login, it can also mean that the name in the client certificate is not a user. The error of
// UserList shows which case it is.
// Case ET-32 in test/checks/cases.
func TestAfterADeniedReadUserListShowsWhetherTheUserExists(t *testing.T) {
	for name, c := range map[string]struct {
		userList error
		read     snapshot.Answer
		problem  snapshot.Problem
		detail   string
	}{
		"a user without permission": {errDenied, snapshot.Yes, snapshot.NoProblem, ""},
		"not a user":                {rpctypes.ErrGRPCUserNotFound, snapshot.No, snapshot.Unauthenticated, "UserList: user name not found"},
		"no answer":                 {rpctypes.ErrGRPCTimeout, snapshot.No, snapshot.TimedOut, "UserList: request timed out"},
	} {
		fakes := newFakeMembers(t, 3)
		for _, f := range fakes {
			f.errors["Range"], f.errors["UserList"] = errDenied, c.userList
		}
		r := probeFakesAs(t, fakes, etcd.Credentials{User: "ops"})
		if m := r.Members[1]; m.Read != c.read || m.Problem != c.problem || !strings.HasPrefix(m.Detail, c.detail) {
			t.Errorf("%s: %+v", name, m)
		}
		if passed := judge(r, snapshot.Plan{Pod: 2}).Get(guard.LinearizableRead).Passed; passed != (c.read == snapshot.Yes) {
			t.Errorf("%s: the gate LinearizableRead passes: %v", name, passed)
		}
	}
}

// If the probe has no password, it tries to log in without a user name. The error of etcd then shows whether
// authentication is on.
func TestHowTheProbeLearnsWhetherAuthenticationIsOn(t *testing.T) {
	for name, c := range map[string]struct {
		change      func(*fakeMember)
		credentials etcd.Credentials
		want        snapshot.Answer
	}{
		"authentication is off":   {func(*fakeMember) {}, etcd.Credentials{}, snapshot.No},
		"authentication is on":    {func(f *fakeMember) { f.auth = true }, etcd.Credentials{}, snapshot.Yes},
		"no answer":               {func(f *fakeMember) { f.hangs["Authenticate"] = true }, etcd.Credentials{}, snapshot.Unknown},
		"the login succeeds":      {func(f *fakeMember) { enableFakeAuth([]*fakeMember{f}) }, fakeUser, snapshot.Yes},
		"the login is not needed": {func(*fakeMember) {}, fakeUser, snapshot.No},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			fakes := newFakeMembers(t, 1)
			c.change(fakes[0])
			if r := newQuickProber().Probe(t.Context(), endpointsOf(fakes), c.credentials); r.Auth != c.want {
				t.Errorf("auth %v, want %v", r.Auth, c.want)
			}
			if fakes[0].countCalls("AuthStatus") > 0 {
				t.Error("the probe called AuthStatus, which ends members before 3.5 in the same cluster")
			}
		})
	}
}

func TestUserNameAndPasswordAreNeverPrinted(t *testing.T) {
	c := etcd.Credentials{User: "ops", Password: "tops3cret"}
	if c.String() == (etcd.Credentials{}).String() || !isRecorded(t, "", c.String()) {
		t.Errorf("%q does not say that there is a password", c)
	}
	var log strings.Builder
	slog.New(slog.NewTextHandler(&log, nil)).Info("x", "credentials", c)
	text, err := json.Marshal(struct{ Credentials etcd.Credentials }{c})
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range []string{fmt.Sprint(c), fmt.Sprintf("%+v %#v %s %q", c, c, c, c), log.String(), string(text)} {
		if strings.Contains(s, c.Password) || strings.Contains(s, c.User) {
			t.Errorf("printed: %s", s)
		}
		if !strings.Contains(s, c.String()) {
			t.Errorf("the kind of credentials is missing: %s", s)
		}
	}
}

// Another program may answer instead of etcd, and repeat our password in its error. So only
// the texts of etcd are shown.
func TestLoginErrorsOfOtherProgramsAreNotShown(t *testing.T) {
	for name, c := range map[string]struct {
		answer  error
		problem snapshot.Problem
		shown   string // the gRPC code, or the words of etcd
	}{
		"error with the password":   {status.Error(codes.Unknown, "no such user: ops, tops3cret"), snapshot.OtherProblem, "Unknown"},
		"refusal with the password": {status.Error(codes.Unauthenticated, "ops:tops3cret"), snapshot.Unauthenticated, "Unauthenticated"},
		"error of etcd":             {rpctypes.ErrGRPCAuthFailed, snapshot.Unauthenticated, "authentication failed, invalid user ID or password"},
	} {
		fakes := newFakeMembers(t, 1)
		enableFakeAuth(fakes)
		fakes[0].errors["Authenticate"] = c.answer
		m := probeFakesAs(t, fakes, etcd.Credentials{User: "ops", Password: "tops3cret"}).Members[0]
		if strings.Contains(m.Detail, "ops") { // also a part of the password
			t.Errorf("%s: the credentials are in %q", name, m.Detail)
		}
		if m.Problem != c.problem || !strings.Contains(m.Detail, c.shown) || !isRecorded(t, name, m.Detail) {
			t.Errorf("%s: problem %d, %q, want %d and %q", name, m.Problem, m.Detail, c.problem, c.shown)
		}
	}
}
