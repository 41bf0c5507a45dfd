package probe

import (
	"crypto/tls"
	"net"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/credentials"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
)

// podDNSName is the name in the certificate of a member.
const podDNSName = "etcd-0.etcd.db.svc"

// newFakeMemberWithCertificate starts a member with this certificate. The member accepts only
// clients that have a certificate of the authority.
func newFakeMemberWithCertificate(t *testing.T, ca authority, certificate tls.Certificate) etcd.Endpoint {
	t.Helper()
	fakes := newFakeMembersWithTLS(t, 1, &tls.Config{
		Certificates: []tls.Certificate{certificate}, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: ca.pool(),
	})
	return endpointsOf(fakes)[0]
}

// The certificate contains the DNS name of the pod, but not its address, to which the probe
// connects.
// Case ET-35 in test/checks/cases.
func TestCertificateIsCheckedAgainstTheNameNotTheAddress(t *testing.T) {
	ca := newAuthority(t, "ca")
	e := newFakeMemberWithCertificate(t, ca, ca.issue(t, "etcd", inOneHour(), podDNSName))
	e.TLS = &tls.Config{RootCAs: ca.pool(), ServerName: podDNSName, Certificates: []tls.Certificate{ca.issue(t, "ops", inOneHour())}}
	r := newPatientProber().Probe(t.Context(), []etcd.Endpoint{e}, etcd.Credentials{})
	if m := r.Members[0]; !m.Reached || m.Read != snapshot.Yes || m.Problem != snapshot.NoProblem {
		t.Errorf("member: %+v", m)
	}
	if got := newPatientProber().Leads(t.Context(), e, etcd.Credentials{}); got != snapshot.Yes {
		t.Errorf("leads: %v, want yes", got)
	}
}

// Case ET-35 in test/checks/cases.
func TestCertificateProblemsAreExplained(t *testing.T) {
	ca, otherCA := newAuthority(t, "ca"), newAuthority(t, "other ca")
	validMember, validClient := ca.issue(t, "etcd", inOneHour(), podDNSName), ca.issue(t, "ops", inOneHour())
	connectWith := func(client ...tls.Certificate) *tls.Config {
		return &tls.Config{RootCAs: ca.pool(), ServerName: podDNSName, Certificates: client}
	}
	for name, c := range map[string]struct {
		member tls.Certificate
		client *tls.Config
		cause  func(error) bool
		detail []string // names in the explanation, and words of the package tls
	}{
		"member expired":           {ca.issue(t, "etcd", oneMinuteAgo(), podDNSName), connectWith(validClient), isOutOfDate, []string{podDNSName}},
		"member not yet valid":     {ca.issue(t, "etcd", time.Now().Add(30*time.Hour), podDNSName), connectWith(validClient), isOutOfDate, []string{podDNSName}},
		"member of unknown issuer": {otherCA.issue(t, "etcd", inOneHour(), podDNSName), connectWith(validClient), isUnknownIssuer, []string{podDNSName}},
		"member with another name": {ca.issue(t, "etcd", inOneHour(), "etcd-1.etcd.db.svc"), connectWith(validClient), isWrongName, []string{podDNSName, "etcd-1.etcd.db.svc", "tls.serverName"}},
		"no client certificate":    {validMember, connectWith(), isAlert, []string{"certificate required"}},
		"client of unknown issuer": {validMember, connectWith(otherCA.issue(t, "ops", inOneHour())), isAlert, []string{"refused our client certificate"}},
		"client expired":           {validMember, connectWith(ca.issue(t, "ops", oneMinuteAgo())), isAlert, []string{"expired certificate"}},
		"no verification":          {validMember, &tls.Config{InsecureSkipVerify: true, Certificates: []tls.Certificate{validClient}}, isNotTried, nil},
	} {
		t.Run(name, func(t *testing.T) {
			e := newFakeMemberWithCertificate(t, ca, c.member)
			e.TLS = c.client
			m := newPatientProber().Probe(t.Context(), []etcd.Endpoint{e}, etcd.Credentials{}).Members[0]
			if m.Reached || m.Read == snapshot.Yes || m.Problem != snapshot.CertificateRefused || !isRecorded(t, "", m.Detail) {
				t.Errorf("member: %+v", m)
			}
			wantCause(t, e, m.Detail, c.cause)
			if (m.Alert == "expired certificate") != (name == "client expired") {
				t.Errorf("alert %q", m.Alert)
			}
			if m.CertificateExpired != (name == "member expired" || name == "member not yet valid") {
				t.Errorf("expired: %t", m.CertificateExpired)
			}
			for _, part := range c.detail {
				if !strings.Contains(m.Detail, part) {
					t.Errorf("%q is not in %q", part, m.Detail)
				}
			}
			if strings.Contains(m.Detail, "\n") || len(m.Detail) > 220 {
				t.Errorf("the explanation is not one short line: %q", m.Detail)
			}
		})
	}
}

// Case ET-35 in test/checks/cases.
func TestMissingOrUnexpectedTLSIsExplained(t *testing.T) {
	ca := newAuthority(t, "ca")
	plain := endpointsOf(newFakeMembers(t, 1))[0]
	plain.TLS = &tls.Config{RootCAs: ca.pool(), ServerName: podDNSName}
	secure := newFakeMemberWithCertificate(t, ca, ca.issue(t, "etcd", inOneHour(), podDNSName))
	silent := etcd.Endpoint{Address: silentAddress(t), TLS: plain.TLS}
	plainHTTP := snapshot.Setting{Key: "tls.enabled", Value: "false"}
	closing := etcd.Endpoint{Address: closesAtOnce(t), TLS: plain.TLS}
	for name, c := range map[string]struct {
		endpoint etcd.Endpoint
		problem  snapshot.Problem
		setting  snapshot.Setting
	}{
		"TLS, but the member answers in plain HTTP":         {plain, snapshot.OtherProblem, plainHTTP},
		"plain HTTP, but the member expects TLS":            {secure, snapshot.Unreachable, snapshot.Setting{}},
		"TLS, but the member never answers":                 {silent, snapshot.TimedOut, snapshot.Setting{}},
		"TLS, but the member closes the connection at once": {closing, snapshot.Unreachable, plainHTTP},
	} {
		r := newQuickProber().Probe(t.Context(), []etcd.Endpoint{c.endpoint}, etcd.Credentials{})
		if m := r.Members[0]; m.Reached || m.Problem != c.problem || m.Setting != c.setting || !isRecorded(t, name, m.Detail) {
			t.Errorf("%s: problem %d, setting %v, %q", name, m.Problem, m.Setting, m.Detail)
		}
	}
}

// closesAtOnce starts a server that does what a real etcd without TLS does with a TLS handshake: it reads a
// little and closes the connection. It returns the address.
func closesAtOnce(t *testing.T) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for {
			c, err := listener.Accept()
			if err != nil {
				return
			}
			_, _ = c.Read(make([]byte, 4096))
			_ = c.Close()
		}
	}()
	return listener.Addr().String()
}

// One Prober is used for a long time, and the certificates change meanwhile.
// Case ET-34 in test/checks/cases.
func TestNextProbeUsesTheCertificateOfTheMoment(t *testing.T) {
	ca := newAuthority(t, "ca")
	e := newFakeMemberWithCertificate(t, ca, ca.issue(t, "etcd", inOneHour(), podDNSName))
	p := newPatientProber()
	for _, c := range []struct {
		client  tls.Certificate
		reached bool
	}{
		{ca.issue(t, "ops", inOneHour()), true},
		{ca.issue(t, "ops", oneMinuteAgo()), false},
		{ca.issue(t, "ops", inOneHour()), true},
	} {
		e.TLS = &tls.Config{RootCAs: ca.pool(), ServerName: podDNSName, Certificates: []tls.Certificate{c.client}}
		if m := p.Probe(t.Context(), []etcd.Endpoint{e}, etcd.Credentials{}).Members[0]; m.Reached != c.reached {
			t.Errorf("reached %v, want %v: %s", m.Reached, c.reached, m.Detail)
		}
	}
}

// The server refuses a client without a certificate: it sends an alert and closes the
// connection. The client then writes, which fails. It must still find the alert.
// Case ET-35 in test/checks/cases.
func TestRefusedCertificateIsReportedAlsoWhenAWriteFailsFirst(t *testing.T) {
	ca := newAuthority(t, "ca")
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	handshake := make(chan error, 1)
	go func() {
		raw, err := listener.Accept()
		if err == nil {
			server := tls.Server(raw, &tls.Config{Certificates: []tls.Certificate{ca.issue(t, "etcd", inOneHour(), podDNSName)},
				ClientAuth: tls.RequireAnyClientCert, NextProtos: []string{"h2"}})
			err = server.Handshake()
			_ = raw.Close()
		}
		handshake <- err
	}()
	state := &connectionState{}
	raw, err := state.dialer(etcd.Endpoint{})(t.Context(), listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	creds := recordingTLS{credentials.NewTLS(&tls.Config{RootCAs: ca.pool(), ServerName: podDNSName}), state}
	conn, _, err := creds.ClientHandshake(t.Context(), podDNSName, raw)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if err := <-handshake; err == nil {
		t.Fatal("the server accepted a client without a certificate")
	}
	eventually(t, func() bool { _, err := conn.Write([]byte("preface")); return err != nil }, "writing to a closed connection succeeds")
	if _, cause := state.get(); !isAlert(cause) {
		t.Errorf("the recorded error is %v, want the server's alert", cause)
	}
}
