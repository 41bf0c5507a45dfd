package e2e

import (
	"crypto/tls"
	"encoding/pem"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/test/e2e/access"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

const (
	rootSecret   = "etcd-root"
	rootPassword = "right"
)

// createTLS creates a StatefulSet whose members require client certificates. Its
// config.yaml does not say so, because etcdroll must find this out from the arguments of
// etcd.
func (s *testbed) createTLS(o etcdset.Options) *access.Authority {
	s.Helper()
	authority, err := access.NewAuthority(o.Name + " CA")
	s.must(err)
	o.Namespace, o.TLSSecret = s.namespace, o.Name+"-tls"
	s.writeSecret(o.TLSSecret, s.newTLSSecretData(authority, o))

	// The test itself connects to the members too.
	clientPair, err := authority.Issue("tester")
	s.must(err)
	o.Access.TLS, err = authority.ClientConfig(clientPair, o.HostNames()[0])
	s.must(err)
	s.create(o)
	return authority
}

// newTLSSecretData returns the content of a TLS Secret, with a new certificate for the
// members.
func (s *testbed) newTLSSecretData(authority *access.Authority, o etcdset.Options) map[string][]byte {
	s.Helper()
	pair, err := authority.Issue(o.Name, o.HostNames()...)
	s.must(err)
	return map[string][]byte{"ca.crt": authority.PEM, "tls.crt": pair.Cert, "tls.key": pair.Key}
}

// createAuth creates a StatefulSet whose clients will need a password. The pod template
// does not use the Secret with the password. So an annotation of the Secret must say that
// it belongs to the StatefulSet.
func (s *testbed) createAuth(o etcdset.Options) {
	s.Helper()
	o.Config["auth"] = map[string]any{"secretName": rootSecret}
	o.Access.User, o.Access.Password = "root", rootPassword
	s.setPassword(rootPassword)
	s.allowSecretFor(rootSecret, o.Name)
	modify := o.Modify
	o.Modify = func(set *appsv1.StatefulSet) {
		if modify != nil {
			modify(set)
		}
		// Checking passwords must be fast. Otherwise it uses so much of the processor that members start elections.
		etcd := &set.Spec.Template.Spec.Containers[0]
		etcd.Args = append(etcd.Args, "--bcrypt-cost=4")
	}
	s.create(o)
}

// setPassword changes the password that etcdroll uses. The password in etcd stays as it is.
func (s *testbed) setPassword(text string) {
	s.Helper()
	s.writeSecret(rootSecret, map[string][]byte{"username": []byte("root"), "password": []byte(text)})
}

// enableAuth makes the members of etcd require the password from now on.
func (s *testbed) enableAuth() {
	s.Helper()
	s.must(s.set.EnableAuth(s.ctx, rootPassword))
}

// allowSecretFor adds an annotation to the Secret, so that etcdroll may use it for this StatefulSet.
func (s *testbed) allowSecretFor(secret, set string) {
	s.Helper()
	_, err := shared.Kubectl(s.ctx, nil, "-n", s.namespace, "annotate", "secret", secret, keys.AnnotationStatefulSet+"="+set)
	s.must(err)
}

// writeSecret creates the Secret or replaces its content. It also adds the name to s.secrets: if the
// test installs etcdroll later, etcdroll gets the right to read the Secret.
func (s *testbed) writeSecret(name string, data map[string][]byte) {
	s.Helper()
	if !slices.Contains(s.secrets, name) {
		s.secrets = append(s.secrets, name)
	}
	secrets := shared.Client.CoreV1().Secrets(s.namespace)
	_, err := secrets.Create(s.ctx, &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: s.namespace, Name: name}, Data: data}, metav1.CreateOptions{})
	if apierrors.IsAlreadyExists(err) {
		var secret *corev1.Secret
		secret, err = secrets.Get(s.ctx, name, getOptions)
		s.must(err)
		secret.Data = data
		_, err = secrets.Update(s.ctx, secret, metav1.UpdateOptions{})
	}
	s.must(err)
}

// waitBlocked waits until etcdroll blocks the rollout for this reason, with a message that has these
// names and values. It checks that etcdroll has not touched any pod.
func (s *testbed) waitBlocked(reason rollout.Reason, values ...string) {
	s.Helper()
	const anyGate = ""
	s.waitBlockedBy(reason, anyGate, values...)
}

// waitBlockedBy is like waitBlocked, and this gate must fail.
func (s *testbed) waitBlockedBy(reason rollout.Reason, gate snapshot.Gate, values ...string) {
	s.Helper()
	failure := fmt.Sprintf("the rollout is not blocked with reason %s, gate %q and values %q", reason, gate, values)
	s.must(s.observer.Until(s.ctx, rolloutTimeout, failure, func(v observer.View) bool {
		written := v.Set.Annotations
		isBlocked := written[keys.AnnotationPhase] == string(rollout.PhaseBlocked) && written[keys.AnnotationReason] == string(reason)
		gateFails := gate == "" || slices.Contains(v.Set.Record().BlockedBy, string(gate))
		missing := slices.ContainsFunc(values, func(value string) bool { return !strings.Contains(written[keys.AnnotationMessage], value) })
		return v.Set.ObservedGeneration == v.Set.Generation && isBlocked && gateFails && !missing
	}))
	s.Log(s.observer.Set().Annotations[keys.AnnotationMessage])
	r := s.report()
	checkSafe(s.T, r)
	checkDeletions(s.T, r, map[int]int{})
	checkMoves(s.T, r, 0)
	if len(r.Unlocks) != 0 || !r.Final.Set.Locked() {
		s.Errorf("the rollout is blocked, but the StatefulSet was unlocked: %+v", r.Unlocks)
	}
}

// waitServesCertificate waits until every member uses this certificate.
func (s *testbed) waitServesCertificate(certificate []byte) {
	s.Helper()
	leaf, _ := pem.Decode(certificate)
	for deadline := time.Now().Add(startTimeout); ; time.Sleep(200 * time.Millisecond) {
		pods := s.observer.View().Pods
		outdated := slices.IndexFunc(pods, func(p observer.PodState) bool {
			return !slices.Equal(s.servedCertificate(p.IP), leaf.Bytes)
		})
		if outdated < 0 {
			return
		}
		if time.Now().After(deadline) {
			s.Fatalf("pod %d does not serve the new certificate", pods[outdated].Index)
		}
	}
}

// servedCertificate connects to a member and returns its certificate, or nil if there is
// none.
func (s *testbed) servedCertificate(ip string) []byte {
	c, err := tls.DialWithDialer(&net.Dialer{Timeout: 2 * time.Second}, "tcp", net.JoinHostPort(ip, strconv.Itoa(etcdset.ClientPort)), s.set.Access.TLS)
	if err != nil {
		return nil
	}
	defer func() { _ = c.Close() }()
	return c.ConnectionState().PeerCertificates[0].Raw
}

// waitVersion waits until every member answers with this version of etcd. The observer asks
// each member again and again, so it can learn this a moment later than etcdroll.
func (s *testbed) waitVersion(version string) {
	s.Helper()
	for i := range s.set.Replicas {
		for deadline := time.Now().Add(startTimeout); ; time.Sleep(50 * time.Millisecond) {
			last, answers := s.observer.Member(i)
			if answers && last.Version == version {
				break
			}
			if time.Now().After(deadline) {
				s.Fatalf("member %d (answers: %v) runs %s, want %s", i, answers, last.Version, version)
			}
		}
	}
}
