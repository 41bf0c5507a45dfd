package probe

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// rightsDocument contains a table of the calls that need the role root.
const rightsDocument = "../../../docs/reference/permissions.md"

// documentedCalls are the calls to etcd that etcdroll makes, except Range: a member that refuses to return the key has
// answered all the same. Only MoveLeader needs the ID of the new leader.
var documentedCalls = []struct {
	name string
	call func(ctx context.Context, client *memberClient, newLeader uint64) *Failure
}{
	{"Status", func(ctx context.Context, client *memberClient, _ uint64) *Failure {
		_, f := client.status(ctx)
		return f
	}},
	{"MemberList", func(ctx context.Context, client *memberClient, _ uint64) *Failure {
		_, f := client.peers(ctx)
		return f
	}},
	{"Alarm", func(ctx context.Context, client *memberClient, _ uint64) *Failure {
		_, f := client.alarms(ctx)
		return f
	}},
	{"MoveLeader", func(ctx context.Context, client *memberClient, newLeader uint64) *Failure {
		_, f := call(ctx, client, "MoveLeader", func(api etcdAPI, ctx context.Context) (*clientv3.MoveLeaderResponse, error) {
			return api.MoveLeader(ctx, newLeader)
		})
		return f
	}},
}

// Case ET-31 in test/checks/cases.
func TestRealPermissionsAreAsDocumented(t *testing.T) {
	versions, paths := etcdBinaries(t)
	text, err := os.ReadFile(rightsDocument)
	if err != nil {
		t.Fatal(err)
	}
	for _, version := range versions {
		t.Run(version, func(t *testing.T) {
			c := startCluster(t, threeTimes(paths[version]), nil, "--bcrypt-cost", "4")
			c.waitUntilHealthy(t, etcd.Credentials{})
			c.enableAuth(t)
			everyUser, refused := c.callsAllowed(t, opsUser)
			if _, refusedToRoot := c.callsAllowed(t, rootUser); len(refusedToRoot) > 0 {
				t.Errorf("the role root does not allow %v", refusedToRoot)
			}
			row := fmt.Sprintf("| %s | %s | %s |\n", strings.TrimPrefix(version, "v"), strings.Join(everyUser, ", "), strings.Join(refused, ", "))
			if !strings.Contains(string(text), strings.ReplaceAll(row, "|  |", "| |")) {
				t.Errorf("this row is not in the document: %s", row)
			}
		})
	}
}

// callsAllowed makes all calls as one user. It returns the names of the calls that etcd answered, and of those that it
// refused because the user lacks a permission.
func (c *realCluster) callsAllowed(t *testing.T, user etcd.Credentials) (allowed, refused []string) {
	t.Helper()
	r := c.waitUntilHealthy(t, rootUser)
	leader := leaderOf(t, r)
	client, failure := newClient(c.endpoints[leader], user, 5*time.Second)
	if failure != nil {
		t.Fatal(failure)
	}
	defer client.close()
	if _, failure := client.logIn(t.Context()); failure != nil {
		t.Fatal(failure)
	}
	for _, c := range documentedCalls {
		failure := c.call(t.Context(), client, uint64(r.Members[(leader+1)%3].ID))
		switch {
		case failure == nil:
			allowed = append(allowed, c.name)
		case failure.Problem == snapshot.PermissionDenied:
			refused = append(refused, c.name)
		default:
			t.Errorf("%s as %s: %v", c.name, user, failure)
		}
	}
	return allowed, refused
}

// onlyMovesNeedRoot says that this version of etcd demands the role root only for a leader move. Each user may make
// the other calls of a probe.
func onlyMovesNeedRoot(version string) bool {
	v := snapshot.ParseVersion(version)
	since := map[string]snapshot.Version{"3.5": {Major: 3, Minor: 5, Patch: 32}, "3.6": {Major: 3, Minor: 6, Patch: 12}}
	return v.AtLeast(since[v.MajorMinor()]) // other minor versions always do so
}

func TestRealProbeWithAuthentication(t *testing.T) {
	versions, paths := etcdBinaries(t)
	for _, version := range versions {
		if !onlyMovesNeedRoot(version) { // TestRealPermissionsAreAsDocumented has the other versions
			continue
		}
		t.Run(version, func(t *testing.T) {
			c := startCluster(t, threeTimes(paths[version]), nil)
			c.waitUntilHealthy(t, etcd.Credentials{})
			c.enableAuth(t)
			r := c.waitUntilHealthy(t, rootUser)
			checkProbeTime(t, c, rootUser, time.Second) // etcd needs long to check the password
			c.checkProbesByUser(t)
			c.checkMovesByUser(t, r)
		})
	}
}

// The credentials for a cluster after enableAuth.
var (
	rootUser      = etcd.Credentials{User: "root", Password: "rootpw"}
	opsUser       = etcd.Credentials{User: "ops", Password: "opspw"}
	wrongPassword = etcd.Credentials{User: "root", Password: "guess"}
)

// checkProbesByUser checks that a probe succeeds as ops, and fails without valid credentials.
func (c *realCluster) checkProbesByUser(t *testing.T) {
	t.Helper()
	if r := c.waitUntilHealthy(t, opsUser); r.Auth != snapshot.Yes || r.AlarmsRead != snapshot.Yes {
		t.Errorf("as ops: auth %v, alarms read %v", r.Auth, r.AlarmsRead)
	}
	for credentials, detail := range map[etcd.Credentials]string{
		wrongPassword: "Authenticate: authentication failed, invalid user ID or password",
		{}:            "Status: user name is empty",
	} {
		r := c.probe(t, credentials)
		for i, m := range r.Members {
			if m.Reached || m.Read == snapshot.Yes || m.Problem != snapshot.Unauthenticated || !strings.HasPrefix(m.Detail, detail) {
				t.Errorf("%s: member %d: %+v", credentials, i, m)
			}
		}
		if r.Auth != snapshot.Yes {
			t.Errorf("%s: auth %v, want yes", credentials, r.Auth)
		}
	}
}

// checkMovesByUser checks that only root may move the leader.
func (c *realCluster) checkMovesByUser(t *testing.T, r etcd.Reading) {
	t.Helper()
	p := newPatientProber()
	from := leaderOf(t, r)
	to := (from + 1) % 3
	if err := p.MoveLeader(t.Context(), c.endpoints[from], opsUser, r.Members[to].ID); !failedWith(err, snapshot.PermissionDenied) {
		t.Errorf("a move by ops gives %v", err)
	}
	if err := p.MoveLeader(t.Context(), c.endpoints[from], wrongPassword, r.Members[to].ID); !failedWith(err, snapshot.Unauthenticated) {
		t.Errorf("a move with a wrong password gives %v", err)
	}
	if err := p.MoveLeader(t.Context(), c.endpoints[from], rootUser, r.Members[to].ID); err != nil {
		t.Errorf("a move by root gives %v", err)
	}
	if got := leaderOf(t, c.waitUntilHealthy(t, rootUser)); got != to {
		t.Errorf("member %d leads, want member %d", got, to)
	}
	if got := p.Leads(t.Context(), c.endpoints[to], opsUser); got != snapshot.Yes {
		t.Errorf("asked by ops, the new leader says that it leads: %v", got)
	}
}

// During an upgrade from 3.5.24 to 3.5.35, the old members still answer Status without a login, and the new one
// does not. All of them refuse the other calls.
// Case ET-31 in test/checks/cases.
func TestRealPatchVersionsNeedDifferentPermissions(t *testing.T) {
	old, new := etcdBinary(t, "v3.5.24"), etcdBinary(t, "v3.5.35")
	c := startCluster(t, []string{old, old, new}, nil, "--bcrypt-cost", "4")
	c.waitUntilHealthy(t, etcd.Credentials{})
	c.enableAuth(t)
	c.waitUntilHealthy(t, rootUser)
	r := c.probe(t, etcd.Credentials{})
	for i, m := range r.Members {
		isOld := i < 2
		if m.Reached != isOld || m.Problem != snapshot.Unauthenticated {
			t.Errorf("member %d: %+v", i, m)
		}
	}
	f := judge(r, snapshot.Plan{Pod: 1}, withoutUpgrade(r)).Get(guard.MembersReachable)
	if f.Passed || !slices.Equal(f.Pods.Indexes(), []int{2}) || !strings.Contains(f.Measured, "etcd-2") ||
		!strings.Contains(f.Measured, "Status: user name is empty") {
		t.Errorf("gate %+v", f)
	}
	t.Log(f.Measured)
}
