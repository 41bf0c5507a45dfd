package probe

import (
	"crypto/tls"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
)

// Case ET-35 in test/checks/cases.
func TestRealCertificateProblemsAreExplained(t *testing.T) {
	binary := etcdBinary(t, "v3.6")
	ca, otherCA := newAuthority(t, "ca"), newAuthority(t, "other ca")
	dir := t.TempDir()
	writeBlock(t, filepath.Join(dir, "ca.crt"), "CERTIFICATE", ca.cert.Raw)
	writeCertificate := func(i int, end time.Time, name string) []string {
		cert, key := writePEM(t, dir, serviceName(i), ca.issue(t, "etcd", end, name))
		return []string{"--cert-file", cert, "--key-file", key}
	}
	writeValidCertificate := func(i int) []string { return writeCertificate(i, inOneHour(), serviceName(i)) }
	c := startCluster(t, threeTimes(binary), writeValidCertificate, "--client-cert-auth", "--trusted-ca-file", filepath.Join(dir, "ca.crt"))
	connectWith := func(trusted authority, client tls.Certificate) {
		for i := range c.endpoints {
			c.endpoints[i].TLS = &tls.Config{RootCAs: trusted.pool(), ServerName: serviceName(i), Certificates: []tls.Certificate{client}}
		}
	}
	validClient := ca.issue(t, "root", inOneHour())
	connectWith(ca, validClient)
	c.waitUntilHealthy(t, etcd.Credentials{})

	connectWith(otherCA, validClient)
	wantRefusals(t, c, isUnknownIssuer, isUnknownIssuer, isUnknownIssuer)
	connectWith(ca, ca.issue(t, "root", oneMinuteAgo()))
	wantRefusals(t, c, isAlert, isAlert, isAlert)

	connectWith(ca, validClient)
	writeCertificate(1, oneMinuteAgo(), serviceName(1)) // etcd reads the file again for each connection
	writeCertificate(2, inOneHour(), "elsewhere.db.svc")
	wantRefusals(t, c, nil, isOutOfDate, isWrongName)
	writeValidCertificate(1)
	writeValidCertificate(2)
	c.waitUntilHealthy(t, etcd.Credentials{})

	checkCommonNameIsTheUser(t, c, func(name string) { connectWith(ca, ca.issue(t, name, inOneHour())) })
}

// checkCommonNameIsTheUser enables authentication in a cluster that checks client certificates. If the probe has
// no password, etcd takes the user name from the certificate. connectAs changes this name.
func checkCommonNameIsTheUser(t *testing.T, c *realCluster, connectAs func(name string)) {
	t.Helper()
	c.enableAuth(t)
	r := c.waitUntilHealthy(t, etcd.Credentials{})
	if r.Auth != snapshot.Yes {
		t.Errorf("auth %v, want yes", r.Auth)
	}
	leader := leaderOf(t, r)
	follower := (leader + 1) % 3
	p := newPatientProber()
	connectAs("ops")
	if r := c.waitUntilHealthy(t, etcd.Credentials{}); r.Auth != snapshot.Yes {
		t.Errorf("auth %v, want yes", r.Auth)
	}
	if err := p.MoveLeader(t.Context(), c.endpoints[leader], etcd.Credentials{}, r.Members[follower].ID); !failedWith(err, snapshot.PermissionDenied) {
		t.Errorf("a move by ops gives %v", err)
	}
	connectAs("root")
	if err := p.MoveLeader(t.Context(), c.endpoints[leader], etcd.Credentials{}, r.Members[follower].ID); err != nil {
		t.Error(err)
	}
	connectAs("unknown") // the certificate is valid, but etcd has no such user
	if m := c.probe(t, etcd.Credentials{}).Members[0]; m.Read != snapshot.No || m.Problem != snapshot.Unauthenticated || !strings.HasPrefix(m.Detail, "UserList: user name not found") {
		t.Errorf("with an unknown name, member 0: %+v", m)
	}
	if err := p.MoveLeader(t.Context(), c.endpoints[follower], etcd.Credentials{}, r.Members[leader].ID); !failedWith(err, snapshot.Unauthenticated) {
		t.Errorf("a move with an unknown name gives %v", err)
	}
	withPassword := c.probe(t, rootUser) // etcd then ignores the name in the certificate
	wantAllPass(t, judge(withPassword, snapshot.Plan{Pod: leader}, withoutUpgrade(withPassword)))
}

// serviceName returns the DNS name of the pod with this index.
func serviceName(i int) string { return "etcd-" + string(rune('0'+i)) + ".etcd.db.svc" }

// wantRefusals checks why a certificate is refused for each member. nil means that the member has
// no problem.
func wantRefusals(t *testing.T, c *realCluster, causes ...func(error) bool) {
	t.Helper()
	r := c.probe(t, etcd.Credentials{})
	for i, cause := range causes {
		m, want := r.Members[i], snapshot.NoProblem
		if cause != nil {
			want = snapshot.CertificateRefused
			wantCause(t, c.endpoints[i], m.Detail, cause)
		}
		if m.Problem != want || m.Reached != (cause == nil) {
			t.Errorf("member %d: problem %d, %q, want problem %d", i, m.Problem, m.Detail, want)
		}
	}
}
