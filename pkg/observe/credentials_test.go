package observe

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"log/slog"
	"math/big"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/credentials"
	"github.com/etcdroll/etcdroll/internal/golden"
	"github.com/etcdroll/etcdroll/internal/members"
	"github.com/etcdroll/etcdroll/internal/podspec"
	"github.com/etcdroll/etcdroll/internal/settings"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/observe/observetest"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// newCertificate makes a self-signed certificate that is valid from one hour before noon.
func newCertificate(t *testing.T, name string, until time.Time) (cert, key []byte) {
	t.Helper()
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name}, NotBefore: noon.Add(-time.Hour), NotAfter: until,
		IsCA: true, BasicConstraintsValid: true,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &private.PublicKey, private)
	if err != nil {
		t.Fatal(err)
	}
	keyDER, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		t.Fatal(err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER})
}

// newTLSCluster returns a healthy cluster whose members use TLS. Its StatefulSet has a new template.
func newTLSCluster(t *testing.T) *fakeCluster {
	t.Helper()
	cluster := newFakeCluster(3).withNewTemplate()
	status := cluster.StatefulSet.Status
	cluster.StatefulSet = observetest.StatefulSetWithTLS()
	cluster.StatefulSet.Status = status
	cluster.podsRunTheTemplate()
	cert, key := newCertificate(t, "etcd", noon.Add(time.Hour))
	cluster.Secrets["etcd-tls"] = &corev1.Secret{Data: map[string][]byte{"ca.crt": cert, "tls.crt": cert, "tls.key": key}}
	return cluster
}

// readConfigured reads the credentials as config.yaml says.
func readConfigured(t *testing.T, cluster *fakeCluster, config string) (credentials.Credentials, *roll.ConfigProblem, error) {
	t.Helper()
	s, problem := settings.Configure(cluster.StatefulSet, config, podspec.NoConfigMaps)
	if problem != nil {
		t.Fatal(problem.Message)
	}
	return credentials.Read(context.Background(), cluster, cluster.StatefulSet, s, cluster.Now)
}

// The message must say what to correct, but contain no value from a Secret.
func TestInvalidCredentialsNameTheSecretAndTheKey(t *testing.T) {
	const password = "s3cr3t-value"
	expiredCert, expiredKey := newCertificate(t, "old-user", noon.Add(-time.Minute)) // etcd can use the name of a certificate as the user name
	_, foreignKey := newCertificate(t, "other", noon.Add(time.Hour))
	set := func(key string, value []byte) func(*fakeCluster) {
		return func(cluster *fakeCluster) { cluster.Secrets["etcd-tls"].Data[key] = value }
	}
	for name, c := range map[string]struct {
		change func(*fakeCluster)
		config string
	}{
		"no secret":    {func(cluster *fakeCluster) { delete(cluster.Secrets, "etcd-tls") }, ""},
		"no right":     {func(cluster *fakeCluster) { cluster.Fails["get secret etcd-tls"] = []error{forbidden("secrets")} }, ""},
		"missing key":  {func(cluster *fakeCluster) { delete(cluster.Secrets["etcd-tls"].Data, "tls.key") }, ""},
		"empty key":    {set("tls.crt", nil), ""},
		"CA is no PEM": {set("ca.crt", []byte(password)), ""},
		"foreign key":  {set("tls.key", foreignKey), ""},
		"expired":      {func(cluster *fakeCluster) { set("tls.crt", expiredCert)(cluster); set("tls.key", expiredKey)(cluster) }, ""},
		"path on no secret": {func(cluster *fakeCluster) {
			cluster.StatefulSet.Spec.Template.Spec.Volumes[0].VolumeSource = corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}
		}, ""},
		"path on no volume": {func(cluster *fakeCluster) { cluster.StatefulSet.Spec.Template.Spec.Containers[0].VolumeMounts = nil }, ""},
		"named secret":      {func(cluster *fakeCluster) {}, "tls: {secretName: other}"},
		"bad name":          {func(cluster *fakeCluster) {}, "tls: {secretName: ../x}"},
		"no password": {func(cluster *fakeCluster) {
			cluster.Secrets["user"] = observetest.OwnSecret(map[string][]byte{"username": []byte("root"), "old-password": []byte(password), "new-password": []byte(password)})
		}, "auth: {secretName: user}"},
	} {
		cluster := newTLSCluster(t)
		c.change(cluster)
		_, problem, err := readConfigured(t, cluster, c.config)
		if problem == nil || err != nil || problem.Reason != roll.ReasonCredentialsInvalid {
			t.Errorf("%s: %v, %v", name, problem, err)
			continue
		}
		if !golden.Matches(t, name, problem.Message) {
			t.Errorf("%s: %s", name, problem.Message)
		}
		if strings.Contains(problem.Message, password) || strings.Contains(problem.Message, "BEGIN") || strings.Contains(problem.Message, "old-user") {
			t.Errorf("%s: the message contains a secret: %s", name, problem.Message)
		}
	}
}

// The next request may succeed, so the user need not correct anything.
func TestAFailedRequestForASecretIsNoInvalidCredential(t *testing.T) {
	cluster := newTLSCluster(t)
	cluster.Fails["get secret etcd-tls"] = []error{errors.New("connection reset")}
	if _, problem, err := readConfigured(t, cluster, noConfigYAML); problem != nil || err == nil {
		t.Errorf("problem %v, error %v", problem, err)
	}
}

// Line breaks at the end are removed, because many editors add them.
func TestUserAndPasswordComeFromTheSecret(t *testing.T) {
	cluster := newFakeCluster(3)
	cluster.Secrets["user"] = observetest.OwnSecret(map[string][]byte{"username": []byte("root\n"), "password": []byte("pa ss\n")})
	c, problem, err := readConfigured(t, cluster, "auth: {secretName: user}")
	if problem != nil || err != nil || c.Login.User != "root" || c.Login.Password != "pa ss" || c.TLS != nil {
		t.Errorf("%+v, %v, %v", c, problem, err)
	}
}

// The Secret of the bitnami chart has only the password.
func TestThePasswordOfTheUserRootIsTakenFromTheSecretOfTheChart(t *testing.T) {
	secret := corev1.SecretKeySelector{LocalObjectReference: corev1.LocalObjectReference{Name: "chart"}, Key: "etcd-root-password"}
	mount := func(e *corev1.Container, s *corev1.PodSpec) {
		s.Volumes = append(s.Volumes, corev1.Volume{Name: "secrets", VolumeSource: corev1.VolumeSource{Secret: &corev1.SecretVolumeSource{SecretName: "chart"}}})
		e.VolumeMounts = append(e.VolumeMounts, corev1.VolumeMount{Name: "secrets", MountPath: "/secrets"})
	}
	for name, c := range map[string]struct {
		config string
		change func(*corev1.Container, *corev1.PodSpec)
	}{
		"variable": {"", func(e *corev1.Container, _ *corev1.PodSpec) {
			e.Env = []corev1.EnvVar{{Name: "ETCD_ROOT_PASSWORD", ValueFrom: &corev1.EnvVarSource{SecretKeyRef: &secret}}}
		}},
		"file": {"", func(e *corev1.Container, s *corev1.PodSpec) {
			mount(e, s)
			e.Env = []corev1.EnvVar{{Name: "ETCD_ROOT_PASSWORD_FILE", Value: "/secrets/etcd-root-password"}}
		}},
		"named in config.yaml": {"auth: {secretName: chart}", mount},
	} {
		cluster := newFakeCluster(3)
		spec := &cluster.StatefulSet.Spec.Template.Spec
		c.change(&spec.Containers[0], spec)
		cluster.Secrets["chart"] = &corev1.Secret{Data: map[string][]byte{"etcd-root-password": []byte("x"), "other": []byte("y")}}
		if got, problem, err := readConfigured(t, cluster, c.config); problem != nil || err != nil || got.Login.User != "root" || got.Login.Password != "x" {
			t.Errorf("%s: %v, %v, %v", name, got.Login, problem, err)
		}
	}
}

// This etcd takes the user name from the certificate of the client. The certificate of a member names no user, so
// config.yaml names another Secret with a certificate, but without the CA.
func TestAClientCertificateNeedsNoCAInItsSecret(t *testing.T) {
	cluster := newTLSCluster(t)
	cert, key := newCertificate(t, "root", noon.Add(time.Hour))
	for name, data := range map[string]map[string][]byte{
		"tls.crt":  {"tls.crt": cert, "tls.key": key},
		"root.pem": {"root.pem": cert, "root-key.pem": key},
	} {
		cluster.Secrets["client"] = observetest.OwnSecret(data)
		c, problem, err := readConfigured(t, cluster, "tls: {secretName: client}")
		if problem != nil || err != nil || !golden.Matches(t, name, strings.Join(c.Origins, "\n")) {
			t.Errorf("%s: %s, %v, %v", name, c.Origins, problem, err)
		}
	}
}

// This etcd does not check its clients, so its settings name no CA. etcdroll then looks in the Secret
// for the certificate that signed tls.crt.
func TestTheCAIsFoundInTheSecretOfTheCertificate(t *testing.T) {
	selfSigned, key := newCertificate(t, "etcd", noon.Add(time.Hour))
	unrelated, _ := newCertificate(t, "other", noon.Add(time.Hour))
	for name, c := range map[string]struct {
		data map[string][]byte
		ca   string // the key that has the CA
	}{
		"the CA has another name":                 {map[string][]byte{"a-ca.crt": unrelated, "server-ca.crt": selfSigned, "tls.crt": selfSigned, "tls.key": key}, "server-ca.crt"},
		"a self-signed certificate is its own CA": {map[string][]byte{"a-ca.crt": unrelated, "tls.crt": selfSigned, "tls.key": key}, "tls.crt"},
	} {
		cluster := newTLSCluster(t)
		cluster.StatefulSet.Spec.Template.Spec.Containers[0].Env = nil
		cluster.Secrets["etcd-tls"].Data = c.data
		if got, problem, err := readConfigured(t, cluster, noConfigYAML); problem != nil || err != nil || !strings.HasSuffix(got.Origins[0], " "+c.ca) || !golden.Matches(t, name, got.Origins[0]) {
			t.Errorf("%s: %s, %v, %v", name, got.Origins, problem, err)
		}
	}
}

// Kubernetes gives a pod no DNS name before it is Ready, so etcdroll connects to its IP address. The
// certificate has the DNS name, and etcdroll still checks that.
// Cases ET-35 and ET-36 in test/cases.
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

// Case ET-34 in test/cases.
func TestARenewedCertificateIsUsedForTheNextEvent(t *testing.T) {
	cluster := newTLSCluster(t)
	observer := newObserver(cluster)
	first, _, err := observer.Decide(t.Context(), target, roll.Intent{})
	if err != nil {
		t.Fatal(err)
	}
	cert, key := newCertificate(t, "renewed", noon.Add(time.Hour))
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
	return &Observer{API: cluster, NewEtcdAPI: func(guard.Limits) members.API { return cluster }, Clock: func() time.Time { return began }, Log: slog.New(slog.DiscardHandler)}
}

// If only one member refuses the credentials, the fault is in this member.
func TestCredentialsAreInvalidOnlyIfAllMembersRefuseThem(t *testing.T) {
	for name, refusing := range map[string]int{"all": 3, "one": 1} {
		cluster := newTLSCluster(t)
		for i := range refusing {
			*cluster.Members[i] = guard.Member{Problem: guard.CertificateRefused, Detail: "Status: certificate of etcd-" + string(rune('0'+i)) + ".etcd.db.svc refused: expired"}
		}
		s, d, err := newObserver(cluster).Decide(context.Background(), events.Target{Namespace: "db", Name: "etcd"}, roll.Intent{})
		if err != nil {
			t.Fatal(err)
		}
		if refusing == 3 && (d.Reason != roll.ReasonCredentialsInvalid || !golden.Matches(t, name, d.Message) || !strings.Contains(d.Message, "etcd-0.etcd.db.svc")) {
			t.Errorf("%s: %s: %s", name, d.Reason, d.Message)
		}
		if refusing == 1 && (d.Outcome != roll.Blocked || d.Reason == roll.ReasonCredentialsInvalid || s.ConfigProblem != nil || !strings.Contains(d.Message, "etcd-0.etcd.db.svc")) {
			t.Errorf("%s: %s: %s", name, d.Reason, d.Message)
		}
	}
}

// The message must not name the user, so it names the Secret.
func TestAMissingRightInEtcdNamesTheSecretOfTheUser(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	cluster.Secrets["user"] = observetest.OwnSecret(map[string][]byte{"username": []byte("ops"), "password": []byte("x")})
	cluster.configure("auth: {secretName: user}")
	*cluster.Members[1] = guard.Member{Problem: guard.PermissionDenied, Detail: "Status: permission denied"}
	if _, d := decide(t, cluster); !golden.Matches(t, "", d.Message) {
		t.Errorf("%s: %s", d.Reason, d.Message)
	}
}

// The CA is in a ConfigMap. If a person who may only edit ConfigMaps could choose the CA that etcdroll trusts, a fake
// member could receive etcdroll's password. So the pod template itself must show that etcd trusts this CA too.
func TestACAInAConfigMapIsTrustedOnlyIfThePodTemplateNamesIt(t *testing.T) {
	trustedByEtcd := func(c *corev1.Container) { c.Args = append(c.Args, "--trusted-ca-file=/files/ca.crt") }
	for name, c := range map[string]struct {
		change  func(etcd *corev1.Container)
		config  string
		trusted bool
	}{
		"only config.yaml names it": {func(*corev1.Container) {}, "tls: {caFile: /files/ca.crt}", false},
		"a variable from a ConfigMap names it, and etcdroll sends a password": {
			func(c *corev1.Container) { c.Env = []corev1.EnvVar{fromConfigMap("ETCD_TRUSTED_CA_FILE")} }, "auth: {secretName: user}", false},
		"the pod template names it":                {trustedByEtcd, noConfigYAML, true},
		"the pod template and config.yaml name it": {trustedByEtcd, "tls: {caFile: /files/ca.crt}", true},
	} {
		cluster := newTLSCluster(t)
		cluster.ConfigMaps["files"] = &corev1.ConfigMap{Data: map[string]string{"ca.crt": string(cluster.Secrets["etcd-tls"].Data["ca.crt"])}}
		spec := &cluster.StatefulSet.Spec.Template.Spec
		spec.Volumes = append(spec.Volumes, volumeOf("files"))
		etcd := &spec.Containers[0]
		etcd.VolumeMounts = append(etcd.VolumeMounts, corev1.VolumeMount{Name: "files", MountPath: "/files"})
		c.change(etcd)
		s, _ := settings.Configure(cluster.StatefulSet, c.config, podspec.ConfigMaps{"settings": {"ETCD_TRUSTED_CA_FILE": "/files/ca.crt"}})
		_, problem, err := credentials.Read(t.Context(), cluster, cluster.StatefulSet, s, cluster.Now)
		if err != nil || (problem == nil) != c.trusted || problem != nil && !strings.Contains(problem.Message, "tls.caFile") {
			t.Errorf("%s: %v, %v", name, problem, err)
		}
	}
}
