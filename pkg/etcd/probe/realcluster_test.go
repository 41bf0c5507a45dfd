package probe

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// binariesVariable is the environment variable with the etcd programs for these tests. Example:
// ETCDROLL_ETCD=v3.5.35=/path/to/etcd,v3.6.16=/path/to/another/etcd
const binariesVariable = "ETCDROLL_ETCD"

// etcdBinaries reads ETCDROLL_ETCD. It returns the versions in the order of the variable, and
// the path of each version. Without the variable, the test is skipped. make test-etcd sets
// it, and then a missing version is a failure.
func etcdBinaries(t *testing.T) (versions []string, paths map[string]string) {
	t.Helper()
	if !strings.HasPrefix(t.Name(), "TestReal") {
		t.Fatal("make test-etcd runs only the tests whose name begins with TestReal")
	}
	list, isSet := os.LookupEnv(binariesVariable)
	if !isSet {
		t.Skip("needs real etcd programs: run make test-etcd")
	}
	paths = map[string]string{}
	for entry := range strings.SplitSeq(list, ",") {
		if version, path, found := strings.Cut(entry, "="); found {
			versions, paths[version] = append(versions, version), path
		}
	}
	if len(versions) == 0 {
		t.Fatalf("%s names no etcd program (v3.6.16=/path,...)", binariesVariable)
	}
	return versions, paths
}

// etcdBinary returns the path of the first etcd program whose version starts with the text.
func etcdBinary(t *testing.T, version string) string {
	t.Helper()
	versions, paths := etcdBinaries(t)
	for _, v := range versions {
		if strings.HasPrefix(v, version) {
			return paths[v]
		}
	}
	t.Fatalf("%s names no etcd %s", binariesVariable, version)
	return ""
}

// realMember is one etcd process.
type realMember struct {
	name, host string
	binary     string
	flags      []string
	log        string
	cmd        *exec.Cmd
}

// realCluster has one etcd process per member, each with its own loopback address.
type realCluster struct {
	members   []*realMember
	endpoints []etcd.Endpoint
}

// startCluster starts one member for each binary. All members get the flags, and member i also
// gets moreFlags(i), unless moreFlags is nil.
func startCluster(t *testing.T, binaries []string, moreFlags func(i int) []string, flags ...string) *realCluster {
	t.Helper()
	scheme := "http"
	if strings.Contains(strings.Join(flags, " "), "--client-cert-auth") {
		scheme = "https"
	}
	subnet := freeSubnet(t)
	c := &realCluster{}
	var peerURLs []string
	for i := range binaries {
		host := fmt.Sprintf("%s.%d", subnet, i+1)
		peerURLs = append(peerURLs, fmt.Sprintf("etcd-%d=http://%s:2380", i, host))
		c.endpoints = append(c.endpoints, etcd.Endpoint{Index: i, Address: host + ":2379", PodName: fmt.Sprintf("etcd-%d", i)})
	}
	for i, binary := range binaries {
		m := newRealMember(t, i, binary, scheme, strings.TrimSuffix(c.endpoints[i].Address, ":2379"))
		m.flags = append(m.flags, "--initial-cluster", strings.Join(peerURLs, ","))
		m.flags = append(m.flags, flags...)
		if moreFlags != nil {
			m.flags = append(m.flags, moreFlags(i)...)
		}
		c.members = append(c.members, m)
		m.start(t)
	}
	return c
}

// newRealMember prepares a member. start starts it.
func newRealMember(t *testing.T, i int, binary, scheme, host string) *realMember {
	dir := t.TempDir()
	client, peer := fmt.Sprintf("%s://%s:2379", scheme, host), fmt.Sprintf("http://%s:2380", host)
	return &realMember{
		name: fmt.Sprintf("etcd-%d", i), host: host, binary: binary, log: filepath.Join(dir, "log"),
		flags: []string{
			"--name", fmt.Sprintf("etcd-%d", i), "--data-dir", filepath.Join(dir, "data"),
			"--listen-client-urls", client, "--advertise-client-urls", client,
			"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
			"--log-level", "warn",
		},
	}
}

// freeSubnet returns the beginning of local addresses that are not in use, such as "127.77.5".
func freeSubnet(t *testing.T) string {
	t.Helper()
	for range 50 {
		subnet := fmt.Sprintf("127.77.%d", 1+rand.IntN(250))
		listener, err := net.Listen("tcp", subnet+".1:2379")
		if err != nil {
			continue
		}
		_ = listener.Close()
		return subnet
	}
	t.Fatal("no free loopback subnet")
	return ""
}

// start runs the process until the test ends.
func (m *realMember) start(t *testing.T) {
	t.Helper()
	log, err := os.OpenFile(m.log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	m.cmd = exec.Command(m.binary, m.flags...)
	m.cmd.Stdout, m.cmd.Stderr = log, log
	m.cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := m.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	cmd := m.cmd
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		if t.Failed() {
			text, _ := os.ReadFile(m.log)
			t.Logf("log of %s ends with:\n%s", m.name, text[max(0, len(text)-2000):])
		}
	})
}

// signal sends a signal to the process. SIGSTOP pauses it, and SIGCONT continues it.
func (m *realMember) signal(t *testing.T, s syscall.Signal) {
	t.Helper()
	if err := m.cmd.Process.Signal(s); err != nil {
		t.Fatal(err)
	}
	if s == syscall.SIGSTOP { // on a busy machine, the process still runs for a moment
		eventually(t, func() bool {
			state, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", m.cmd.Process.Pid))
			return strings.Contains(string(state), ") T ")
		}, "%s does not stop", m.name)
	}
}

// probe asks all members for their state.
func (c *realCluster) probe(t *testing.T, credentials etcd.Credentials) etcd.Reading {
	t.Helper()
	return newPatientProber().Probe(t.Context(), c.endpoints, credentials)
}

// waitUntilHealthy probes until every gate passes, and returns the result of the last probe.
func (c *realCluster) waitUntilHealthy(t *testing.T, credentials etcd.Credentials) etcd.Reading {
	t.Helper()
	var verdict guard.Verdict
	for deadline := time.Now().Add(60 * time.Second); time.Now().Before(deadline); time.Sleep(100 * time.Millisecond) {
		r := New(snapshot.DefaultLimits()).Probe(t.Context(), c.endpoints, credentials)
		verdict = judge(r, snapshot.HealthOnly, withoutUpgrade(r))
		if verdict.Allows() {
			return r
		}
	}
	t.Fatalf("these gates do not pass: %+v", verdict.Objections())
	return etcd.Reading{}
}

// withoutUpgrade gives the new pod template the version of etcd that the members run. So the gate
// UpgradeSupported passes.
func withoutUpgrade(r etcd.Reading) func(*snapshot.Snapshot) {
	return func(s *snapshot.Snapshot) {
		s.Template.Version = ""
		for _, m := range r.Members {
			s.Template.Version = cmp.Or(s.Template.Version, m.Version)
		}
	}
}

// leaderOf returns the index of the leader.
func leaderOf(t *testing.T, r etcd.Reading) int {
	t.Helper()
	i := snapshot.Snapshot{Members: r.Members}.LeaderIndex()
	if i < 0 {
		t.Fatalf("the members do not agree on a leader: %+v", r.Members)
	}
	return i
}

type adminClient struct {
	conn    *grpc.ClientConn
	cluster clientv3.Cluster
	kv      clientv3.KV
	auth    clientv3.Auth
}

// newAdminClient returns a client with which the test can change the cluster.
func (c *realCluster) newAdminClient(t *testing.T, credentials etcd.Credentials) adminClient {
	t.Helper()
	client, failure := newClient(c.endpoints[0], credentials, 10*time.Second)
	if failure != nil {
		t.Fatal(failure)
	}
	t.Cleanup(client.close)
	if _, failure := client.logIn(t.Context()); failure != nil {
		t.Fatal(failure)
	}
	return adminClient{
		conn:    client.conn,
		cluster: clientv3.NewClusterFromClusterClient(pb.NewClusterClient(client.conn), nil),
		kv:      clientv3.NewKVFromKVClient(pb.NewKVClient(client.conn), nil),
		auth:    clientv3.NewAuthFromAuthClient(pb.NewAuthClient(client.conn), nil),
	}
}

func mustSucceed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// enableAuth enables authentication. The users are root and ops. ops may only read keys that
// begin with /ops/.
func (c *realCluster) enableAuth(t *testing.T) {
	t.Helper()
	client := c.newAdminClient(t, etcd.Credentials{})
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	step := func(_ any, err error) { mustSucceed(t, err) }
	step(client.auth.UserAdd(ctx, "root", "rootpw"))
	step(client.auth.UserGrantRole(ctx, "root", "root"))
	step(client.auth.RoleAdd(ctx, "reader"))
	step(client.auth.RoleGrantPermission(ctx, "reader", "/ops/", "/ops0", 0))
	step(client.auth.UserAdd(ctx, "ops", "opspw"))
	step(client.auth.UserGrantRole(ctx, "ops", "reader"))
	step(client.auth.AuthEnable(ctx))
}

func threeTimes(binary string) []string { return []string{binary, binary, binary} }
