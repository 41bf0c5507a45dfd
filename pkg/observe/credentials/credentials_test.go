package credentials_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/settings"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/observe/credentials"
	"github.com/etcdroll/etcdroll/pkg/observe/observetest"
	"github.com/etcdroll/etcdroll/test/lib/golden"
	"github.com/etcdroll/etcdroll/test/lib/selfsigned"
)

func newTLSCluster(t *testing.T) *observetest.Cluster {
	t.Helper()
	cluster := observetest.New(3)
	cluster.StatefulSet = fixture.StatefulSetWithTLS()
	cert, key := selfsigned.New(t, "etcd", fixture.Noon.Add(time.Hour))
	cluster.Secrets["etcd-tls"] = &corev1.Secret{Data: map[string][]byte{"ca.crt": cert, "tls.crt": cert, "tls.key": key}}
	return cluster
}

// readConfigured reads the credentials as config.yaml says.
func readConfigured(t *testing.T, cluster *observetest.Cluster, config string) (credentials.Credentials, *rollout.ConfigProblem, error) {
	t.Helper()
	s, problem := settings.Configure(cluster.StatefulSet, config, podspec.NoConfigMaps)
	if problem != nil {
		t.Fatal(problem.Message)
	}
	return credentials.Read(t.Context(), cluster, cluster.StatefulSet, s, cluster.Now)
}

// The message must say what to correct, but contain no value from a Secret.
func TestInvalidCredentialsNameTheSecretAndTheKey(t *testing.T) {
	const password = "s3cr3t-value"
	expiredCert, expiredKey := selfsigned.New(t, "old-user", fixture.Noon.Add(-time.Minute)) // etcd can use the name of a certificate as the user name
	_, foreignKey := selfsigned.New(t, "other", fixture.Noon.Add(time.Hour))
	set := func(key string, value []byte) func(*observetest.Cluster) {
		return func(cluster *observetest.Cluster) { cluster.Secrets["etcd-tls"].Data[key] = value }
	}
	for name, c := range map[string]struct {
		change func(*observetest.Cluster)
		config string
	}{
		"no secret": {func(cluster *observetest.Cluster) { delete(cluster.Secrets, "etcd-tls") }, ""},
		"no right": {func(cluster *observetest.Cluster) {
			cluster.Fails["get secret etcd-tls"] = []error{fixture.Forbidden("secrets")}
		}, ""},
		"missing key":  {func(cluster *observetest.Cluster) { delete(cluster.Secrets["etcd-tls"].Data, "tls.key") }, ""},
		"empty key":    {set("tls.crt", nil), ""},
		"CA is no PEM": {set("ca.crt", []byte(password)), ""},
		"foreign key":  {set("tls.key", foreignKey), ""},
		"expired": {func(cluster *observetest.Cluster) {
			set("tls.crt", expiredCert)(cluster)
			set("tls.key", expiredKey)(cluster)
		}, ""},
		"path on no secret": {func(cluster *observetest.Cluster) {
			cluster.StatefulSet.Spec.Template.Spec.Volumes[0].VolumeSource = corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}
		}, ""},
		"path on no volume": {func(cluster *observetest.Cluster) {
			cluster.StatefulSet.Spec.Template.Spec.Containers[0].VolumeMounts = nil
		}, ""},
		"named secret": {func(cluster *observetest.Cluster) {}, "tls: {secretName: other}"},
		"bad name":     {func(cluster *observetest.Cluster) {}, "tls: {secretName: ../x}"},
		"no password": {func(cluster *observetest.Cluster) {
			cluster.Secrets["user"] = fixture.OwnSecret(map[string][]byte{"username": []byte("root"), "old-password": []byte(password), "new-password": []byte(password)})
		}, "auth: {secretName: user}"},
	} {
		cluster := newTLSCluster(t)
		c.change(cluster)
		_, problem, err := readConfigured(t, cluster, c.config)
		if problem == nil || err != nil || problem.Reason != rollout.ReasonCredentialsInvalid {
			t.Errorf("%s: %v, %v", name, problem, err)
			continue
		}
		if !golden.Matches(t, name, problem.Message) || problem.Expired != (name == "expired") {
			t.Errorf("%s: %s", name, problem.Message)
		}
		if strings.Contains(problem.Message, password) || strings.Contains(problem.Message, "BEGIN") || strings.Contains(problem.Message, "old-user") {
			t.Errorf("%s: the message contains a secret: %s", name, problem.Message)
		}
	}
}

// It says nothing about the members, so it must hold no drain.
func TestAnExpiredCertificateThatOnlyEtcdrollUsesIsNoneOfThePods(t *testing.T) {
	cluster := newTLSCluster(t)
	cert, key := selfsigned.New(t, "ops", fixture.Noon.Add(-time.Minute))
	cluster.Secrets["own"] = fixture.OwnSecret(map[string][]byte{"tls.crt": cert, "tls.key": key, "ca.crt": cert})
	_, problem, _ := readConfigured(t, cluster, "tls: {secretName: own}")
	if problem == nil || !strings.Contains(problem.Message, "is valid from") || problem.Expired {
		t.Errorf("%#v", problem)
	}
}

// The next request may succeed, so the user need not correct anything.
func TestAFailedRequestForASecretIsNoInvalidCredential(t *testing.T) {
	cluster := newTLSCluster(t)
	cluster.Fails["get secret etcd-tls"] = []error{errors.New("connection reset")}
	if _, problem, err := readConfigured(t, cluster, ""); problem != nil || err == nil {
		t.Errorf("problem %v, error %v", problem, err)
	}
}

// Line breaks at the end are removed, because many editors add them.
func TestUserAndPasswordComeFromTheSecret(t *testing.T) {
	cluster := observetest.New(3)
	cluster.Secrets["user"] = fixture.OwnSecret(map[string][]byte{"username": []byte("root\n"), "password": []byte("pa ss\n")})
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
		cluster := observetest.New(3)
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
	cert, key := selfsigned.New(t, "root", fixture.Noon.Add(time.Hour))
	for name, data := range map[string]map[string][]byte{
		"tls.crt":  {"tls.crt": cert, "tls.key": key},
		"root.pem": {"root.pem": cert, "root-key.pem": key},
	} {
		cluster.Secrets["client"] = fixture.OwnSecret(data)
		c, problem, err := readConfigured(t, cluster, "tls: {secretName: client}")
		if problem != nil || err != nil || !golden.Matches(t, name, strings.Join(c.Origins, "\n")) {
			t.Errorf("%s: %s, %v, %v", name, c.Origins, problem, err)
		}
	}
}

// This etcd does not check its clients, so its settings name no CA. etcdroll then looks in the Secret
// for the certificate that signed tls.crt.
func TestTheCAIsFoundInTheSecretOfTheCertificate(t *testing.T) {
	selfSigned, key := selfsigned.New(t, "etcd", fixture.Noon.Add(time.Hour))
	unrelated, _ := selfsigned.New(t, "other", fixture.Noon.Add(time.Hour))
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
		if got, problem, err := readConfigured(t, cluster, ""); problem != nil || err != nil || !strings.HasSuffix(got.Origins[0], " "+c.ca) || !golden.Matches(t, name, got.Origins[0]) {
			t.Errorf("%s: %s, %v, %v", name, got.Origins, problem, err)
		}
	}
}

// The CA is in a ConfigMap. If a person who may only edit ConfigMaps could choose the CA that etcdroll trusts, a fake
// member could receive etcdroll's password. So the pod template itself must show that etcd trusts this CA too.
func TestACAInAConfigMapIsTrustedOnlyIfThePodTemplateNamesIt(t *testing.T) {
	files := &corev1.ConfigMapVolumeSource{LocalObjectReference: corev1.LocalObjectReference{Name: "files"}}
	key := &corev1.ConfigMapKeySelector{LocalObjectReference: corev1.LocalObjectReference{Name: "settings"}, Key: "ETCD_TRUSTED_CA_FILE"}
	trustedByEtcd := func(c *corev1.Container) { c.Args = append(c.Args, "--trusted-ca-file=/files/ca.crt") }
	for name, c := range map[string]struct {
		change  func(etcd *corev1.Container)
		config  string
		trusted bool
	}{
		"only config.yaml names it": {func(*corev1.Container) {}, "tls: {caFile: /files/ca.crt}", false},
		"a variable from a ConfigMap names it, and etcdroll sends a password": {
			func(c *corev1.Container) {
				c.Env = []corev1.EnvVar{{Name: key.Key, ValueFrom: &corev1.EnvVarSource{ConfigMapKeyRef: key}}}
			}, "auth: {secretName: user}", false},
		"the pod template names it":                {trustedByEtcd, "", true},
		"the pod template and config.yaml name it": {trustedByEtcd, "tls: {caFile: /files/ca.crt}", true},
	} {
		cluster := newTLSCluster(t)
		cluster.ConfigMaps["files"] = &corev1.ConfigMap{Data: map[string]string{"ca.crt": string(cluster.Secrets["etcd-tls"].Data["ca.crt"])}}
		spec := &cluster.StatefulSet.Spec.Template.Spec
		spec.Volumes = append(spec.Volumes, corev1.Volume{Name: "files", VolumeSource: corev1.VolumeSource{ConfigMap: files}})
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
