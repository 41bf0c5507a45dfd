package observe_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/settings"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

type peerCA struct {
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

// sign returns a new certificate. The zero peerCA makes a self-signed one.
func (ca peerCA) sign(edit func(*x509.Certificate)) peerCA {
	key, _ := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	cert := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "peer"}, DNSNames: []string{"*.etcd.db.svc"},
		NotBefore: fixture.Noon.Add(-time.Hour), NotAfter: fixture.Noon.Add(time.Hour),
	}
	if ca.cert == nil {
		cert.IsCA, cert.BasicConstraintsValid, cert.Subject.CommonName, ca = true, true, "ca", peerCA{cert, key}
	}
	if edit != nil {
		edit(cert)
	}
	der, _ := x509.CreateCertificate(rand.Reader, cert, ca.cert, &key.PublicKey, ca.key)
	cert, _ = x509.ParseCertificate(der)
	return peerCA{cert, key}
}

// secret has a certificate of this CA, and trusts these CAs.
func (ca peerCA) secret(edit func(*x509.Certificate), trusted ...peerCA) *corev1.Secret {
	encode := func(c peerCA) []byte { return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.cert.Raw}) }
	leaf := ca.sign(edit)
	key, _ := x509.MarshalECPrivateKey(leaf.key)
	data := map[string][]byte{"tls.crt": encode(leaf), "tls.key": pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: key})}
	for _, one := range trusted {
		data["ca.crt"] = append(data["ca.crt"], encode(one)...)
	}
	return &corev1.Secret{Data: data}
}

// withPeerTLS is a cluster whose members use the Secret "old".
func withPeerTLS(t *testing.T, old *corev1.Secret, after edit) change {
	c := newChange(t, all(secretAt("/tls", "old"), flags(
		"--listen-peer-urls=https://0.0.0.0:2380", "--initial-advertise-peer-urls="+peerURL("https", "$(POD)"),
		"--peer-cert-file=/tls/tls.crt", "--peer-key-file=/tls/tls.key", "--peer-trusted-ca-file=/tls/ca.crt")), after)
	c.listPeersAs("https")
	c.Secrets["old"] = old
	return c
}

// Case ET-45 in test/checks/cases.
func TestTheNewPodAndTheOthersMustAcceptEachOther(t *testing.T) {
	a, b := peerCA{}.sign(nil), peerCA{}.sign(nil)
	expired := func(c *x509.Certificate) { c.NotAfter = fixture.Noon.Add(-time.Minute) }
	good, wrongKey, noKey := a.secret(nil, a), a.secret(nil, a), a.secret(nil, a)
	wrongKey.Data["tls.key"] = good.Data["tls.key"]
	delete(noKey.Data, "tls.key")
	onlyThePair := mounted("/tls", corev1.VolumeSource{Secret: &corev1.SecretVolumeSource{
		SecretName: "old", Items: []corev1.KeyToPath{{Key: "tls.crt", Path: "tls.crt"}, {Key: "tls.key", Path: "tls.key"}},
	}})
	before := peerCA{new(*a.cert), a.key} // a is its renewal, with the same key
	expired(before.cert)
	before.cert.Raw, _ = x509.CreateCertificate(rand.Reader, before.cert, before.cert, &a.key.PublicKey, a.key)
	outdated := good.DeepCopy()
	outdated.Data["ca.crt"] = a.secret(nil, before).Data["ca.crt"]
	const invalid, untrusted = "PeerCertificateInvalid", "PeerNotTrusted"
	for name, test := range map[string]struct {
		old, next *corev1.Secret
		after     edit
		want      string
	}{
		"the same Secret":              {old: good},
		"a renewed certificate":        {old: good, next: a.secret(nil, a)},
		"rotation, step 1":             {old: good, next: a.secret(nil, a, b)},
		"rotation, step 2":             {old: a.secret(nil, a, b), next: b.secret(nil, a, b)},
		"rotation, step 3":             {old: b.secret(nil, a, b), next: b.secret(nil, b)},
		"an allowed name":              {old: good, after: flags("--peer-cert-allowed-cn=x,peer")},
		"it has expired":               {old: a.secret(expired, a), want: invalid},
		"the new one has expired":      {old: good, next: a.secret(expired, a), want: invalid},
		"it is not valid yet":          {old: good, next: a.secret(func(c *x509.Certificate) { c.NotBefore = fixture.Noon.Add(time.Minute) }, a), want: invalid},
		"the last name is missing":     {old: good, next: a.secret(func(c *x509.Certificate) { c.DNSNames = []string{"etcd-1.etcd.db.svc", "etcd-2.etcd.db.svc"} }, a), want: invalid},
		"it is only for servers":       {old: good, next: a.secret(func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth} }, a), want: invalid},
		"another private key":          {old: good, next: wrongKey, want: invalid},
		"no private key":               {old: good, next: noKey, want: invalid},
		"its Secret is deleted":        {want: invalid},
		"the volume leaves out the CA": {old: good, after: onlyThePair, want: invalid},
		"the others distrust it":       {old: good, next: b.secret(nil, a, b), want: untrusted},
		"it distrusts the others":      {old: a.secret(nil, a, b), next: b.secret(nil, b), want: untrusted},
		"an expired copy of the CA":    {old: good, next: outdated, want: untrusted},
		"another allowed name":         {old: good, after: flags("--peer-cert-allowed-cn=x"), want: untrusted},
		"another allowed host":         {old: good, after: flags("--peer-cert-allowed-hostname=x"), want: untrusted},
		"a certificate of its own":     {old: good, after: flags("--peer-cert-file=", "--peer-key-file=", "--peer-auto-tls"), want: untrusted},
		"a file that is in no view":    {old: good, after: flags("--peer-trusted-ca-file=/etc/ca.crt"), want: "PeerCertificateUnknown"},
	} {
		t.Run(name, func(t *testing.T) {
			if test.next != nil {
				test.after = secretAt("/tls", "next")
			}
			c := withPeerTLS(t, test.old, test.after)
			c.Secrets["next"] = test.next
			c.expect(strings.Fields(test.want)...)
		})
	}
	t.Run("an expired certificate also refuses an eviction", func(t *testing.T) {
		c := withPeerTLS(t, a.secret(expired, a), nil)
		c.expectEviction("--peer-cert-file")
		c.Pods["etcd-1"].Status.Conditions[0].Status, *c.Members[1] = corev1.ConditionFalse, fixture.Unreachable()
		c.expectEviction("") // it is down already
	})
	t.Run("without the permission", func(t *testing.T) {
		c := withPeerTLS(t, good, nil)
		c.forbid("get secret old")
		if note := c.expect().Verdict.Get(guard.ChangeSafe).Note; !strings.Contains(note, "Secret old") {
			t.Errorf("note %q", note)
		}
		c = withPeerTLS(t, good, secretAt("/tls", "next"))
		c.forbid("get secret next")
		c.expect("PeerCertificateUnknown")
	})
	t.Run("the CA is replaced in place", func(t *testing.T) {
		c := withPeerTLS(t, good, nil)
		c.converge()
		c.Secrets["old"] = a.secret(nil, a, b)
		c.expect()
		c.Secrets["old"] = b.secret(nil, b)
		c.expect(untrusted)
	})
}

func TestEachMemberIsAskedAsItsOwnPodSays(t *testing.T) {
	a, b := peerCA{}.sign(nil), peerCA{}.sign(nil)
	secure := func(secret string) edit {
		return all(secretAt("/tls", secret), flags("--listen-client-urls=https://0.0.0.0:2379", "--cert-file=/tls/tls.crt", "--key-file=/tls/tls.key"))
	}
	plain := flags("--listen-client-urls=http://0.0.0.0:2379", "--cert-file=", "--key-file=")
	unknownURL := all(secretVariable("URL", "password"), flags("--listen-client-urls=$(URL)"))
	for name, test := range map[string]struct {
		before, after edit
		config        string
		old, next     string // port and Secret for a pod of each revision
	}{
		"TLS is switched on":                   {nil, secure("b"), "", "2379", "2379 b"},
		"also if config.yaml says so":          {nil, secure("b"), "tls: {enabled: true, certFile: /tls/tls.crt, keyFile: /tls/tls.key}", "2379", "2379 b"},
		"TLS is switched off":                  {secure("a"), plain, "", "2379 a", "2379"},
		"another CA":                           {secure("a"), secure("b"), "", "2379 a", "2379 b"},
		"the old Secret is gone":               {secure("gone"), secure("b"), "", "2379 b", "2379 b"},
		"the old pod shows no address":         {flags("--listen-client-urls="), secure("b"), "", "2379 b", "2379 b"},
		"another port":                         {nil, flags("--listen-client-urls=http://0.0.0.0:2479"), "clientPort: 2479", "2379", "2479"},
		"a password where the pod shows HTTP":  {nil, secure("b"), "auth: {secretName: password}", "2379", "2379 b"},
		"no password in plain text by a guess": {unknownURL, secure("b"), "auth: {secretName: password}", "2379 b", "2379 b"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newChange(t, test.before, test.after)
			c.Secrets["a"], c.Secrets["b"] = a.secret(nil, a), b.secret(nil, b)
			c.Secrets["password"] = fixture.OwnSecret(map[string][]byte{"password": []byte("x")})
			c.StatefulSet.Annotations[keys.AnnotationConfig], c.ConfigMaps["roll"] = "roll", &corev1.ConfigMap{Data: map[string]string{settings.ConfigKey: test.config}}
			c.Pods["etcd-2"].Spec, c.Pods["etcd-2"].Labels[keys.PodRevisionLabel] = c.StatefulSet.Spec.Template.Spec, fixture.NewRevision
			s, d := c.decide(roll.Intent{})
			var got []string
			for _, e := range s.Connection().Endpoints {
				_, route, _ := strings.Cut(e.Address, ":")
				for name, ca := range map[string]peerCA{"a": a, "b": b} {
					if e.TLS != nil && e.TLS.Certificates[0].Leaf.CheckSignatureFrom(ca.cert) == nil {
						route += " " + name
					}
				}
				got = append(got, route)
			}
			if want := []string{test.old, test.old, test.next}; !slices.Equal(got, want) || d.Step != rollout.StepReplace {
				t.Errorf("routes %q, want %q: %s", got, want, d)
			}
		})
	}
}
