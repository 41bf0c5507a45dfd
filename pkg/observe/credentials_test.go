package observe

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd/members"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/roll"
	"github.com/etcdroll/etcdroll/test/lib/golden"
	"github.com/etcdroll/etcdroll/test/lib/selfsigned"
)

// newTLSCluster returns a healthy cluster whose members use TLS. Its StatefulSet has a new template.
func newTLSCluster(t *testing.T) *fakeCluster {
	t.Helper()
	cluster := newFakeCluster(3).withNewTemplate()
	status := cluster.StatefulSet.Status
	cluster.StatefulSet = fixture.StatefulSetWithTLS()
	cluster.StatefulSet.Status = status
	cluster.podsRunTheTemplate()
	cert, key := selfsigned.New(t, "etcd", noon.Add(time.Hour))
	cluster.Secrets["etcd-tls"] = &corev1.Secret{Data: map[string][]byte{"ca.crt": cert, "tls.crt": cert, "tls.key": key}}
	return cluster
}

// Kubernetes gives a pod no DNS name before it is Ready, so etcdroll connects to its IP address. The
// certificate has the DNS name, and etcdroll still checks that.
// Cases ET-35 and ET-36 in test/checks/cases.
func TestMembersAreContactedByIPAndVerifiedByName(t *testing.T) {
	cluster := newTLSCluster(t)
	cluster.Pods["etcd-1"].Status.PodIP = "fd00::7"
	cluster.Pods["etcd-2"].Status.PodIP = ""
	s, _, err := newObserver(cluster).Decide(context.Background(), events.Target{Namespace: "db", Name: "etcd"}, roll.Intent{})
	if err != nil {
		t.Fatal(err)
	}
	e := s.connection.Endpoints
	if e[0].Address != "10.0.0.6:3379" || e[1].Address != "[fd00::7]:3379" || !e[2].Absent || e[0].Absent {
		t.Errorf("endpoints %+v", e)
	}
	if got := e[1].TLS.ServerName; got != "etcd-1.etcd.db.svc" || e[0].TLS.ServerName == got {
		t.Errorf("server names %q and %q", e[0].TLS.ServerName, got)
	}
}

// Case ET-34 in test/checks/cases.
func TestARenewedCertificateIsUsedForTheNextEvent(t *testing.T) {
	cluster := newTLSCluster(t)
	observer := newObserver(cluster)
	first, _, err := observer.Decide(t.Context(), target, roll.Intent{})
	if err != nil {
		t.Fatal(err)
	}
	cert, key := selfsigned.New(t, "renewed", noon.Add(time.Hour))
	cluster.Secrets["etcd-tls"].Data["tls.crt"], cluster.Secrets["etcd-tls"].Data["tls.key"] = cert, key
	second, _, err := observer.Decide(t.Context(), target, roll.Intent{})
	if err != nil {
		t.Fatal(err)
	}
	name := func(s *Observation) string {
		return s.connection.Endpoints[0].TLS.Certificates[0].Leaf.Subject.CommonName
	}
	if name(first) != "etcd" || name(second) != "renewed" {
		t.Errorf("presented %s, then %s", name(first), name(second))
	}
}

// newObserver returns an observer of the fake cluster. Its clock stands still.
func newObserver(cluster *fakeCluster) *Observer {
	began := time.Now()
	return &Observer{API: cluster, NewEtcdAPI: func(snapshot.Limits) members.API { return cluster }, Clock: func() time.Time { return began }, Log: slog.New(slog.DiscardHandler)}
}

// If only one member refuses the credentials, the fault is in this member.
func TestCredentialsAreInvalidOnlyIfAllMembersRefuseThem(t *testing.T) {
	for name, refusing := range map[string]int{"all": 3, "one": 1} {
		cluster := newTLSCluster(t)
		for i := range refusing {
			*cluster.Members[i] = snapshot.Member{Problem: snapshot.CertificateRefused, Detail: "Status: certificate of etcd-" + string(rune('0'+i)) + ".etcd.db.svc refused: expired"}
		}
		s, d, err := newObserver(cluster).Decide(context.Background(), events.Target{Namespace: "db", Name: "etcd"}, roll.Intent{})
		if err != nil {
			t.Fatal(err)
		}
		if refusing == 3 && (d.Reason != rollout.ReasonCredentialsInvalid || !golden.Matches(t, name, d.Message) || !strings.Contains(d.Message, "etcd-0.etcd.db.svc")) {
			t.Errorf("%s: %s: %s", name, d.Reason, d.Message)
		}
		if refusing == 1 && (d.Outcome != roll.Blocked || d.Reason == rollout.ReasonCredentialsInvalid || s.ConfigProblem != nil || !strings.Contains(d.Message, "etcd-0.etcd.db.svc")) {
			t.Errorf("%s: %s: %s", name, d.Reason, d.Message)
		}
	}
}

// The message must not name the user, so it names the Secret.
func TestAMissingRightInEtcdNamesTheSecretOfTheUser(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	cluster.Secrets["user"] = fixture.OwnSecret(map[string][]byte{"username": []byte("ops"), "password": []byte("x")})
	cluster.configure("auth: {secretName: user}")
	*cluster.Members[1] = snapshot.Member{Problem: snapshot.PermissionDenied, Detail: "Status: permission denied"}
	if _, d := decide(t, cluster); !golden.Matches(t, "", d.Message) {
		t.Errorf("%s: %s", d.Reason, d.Message)
	}
}
