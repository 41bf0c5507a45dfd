package kubectl

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"math/big"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/yaml"

	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

const etcdManifest = `
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: etcd, namespace: db}
spec:
  replicas: 3
  serviceName: etcd
  selector: {matchLabels: {app: etcd}}
  template:
    metadata: {labels: {app: etcd}}
    spec:
      containers:
      - name: etcd
        image: registry.example/etcd:v3.6.16
        command: [etcd, --data-dir=/data, "--listen-client-urls=http://0.0.0.0:2379"]
        env: [{name: ETCD_LISTEN_PEER_URLS, value: "http://0.0.0.0:2380"}, {name: ETCD_DISCOVERY_SRV, value: etcd.db.svc}]
        volumeMounts: [{name: data, mountPath: /data}, {name: tls, mountPath: /tls}, {name: other, mountPath: /other}]
      volumes: [{name: tls, secret: {secretName: tls}}, {name: other, secret: {secretName: other}}]
  volumeClaimTemplates: [{metadata: {name: data}}]
`

const redisManifest = `
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: redis, namespace: db}
spec:
  selector: {matchLabels: {app: redis}}
  template: {metadata: {labels: {app: redis}}, spec: {containers: [{name: redis, image: "redis:7"}]}}
`

// certificateManifest returns a Secret with a certificate for the DNS name.
func certificateManifest(t *testing.T, dnsName string, usage x509.ExtKeyUsage, edits ...func(*x509.Certificate)) string {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	c := &x509.Certificate{SerialNumber: big.NewInt(1), DNSNames: []string{dnsName}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, usage},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour), IsCA: true, BasicConstraintsValid: true}
	for _, edit := range edits {
		edit(c)
	}
	der, err := x509.CreateCertificate(rand.Reader, c, c, &key.PublicKey, key)
	if err != nil {
		t.Fatal(err)
	}
	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	cert := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	text, err := yaml.Marshal(map[string]any{"apiVersion": "v1", "kind": "Secret", "metadata": map[string]string{"name": "tls", "namespace": "db"},
		"stringData": map[string]string{"ca.crt": cert, "tls.crt": cert, "tls.key": string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER}))}})
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// `kubectl etcdroll adopt -f` says whether etcdroll can manage the StatefulSets in manifests. Each case
// changes the manifest of a healthy etcd in one point.
func TestAdoptChecksManifests(t *testing.T) {
	budget := func(spec string) string {
		return "{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: etcd, namespace: db}, spec: {selector: {matchLabels: {app: etcd}}, " + spec + "}}"
	}
	secret := func(data string) string {
		return "{apiVersion: v1, kind: Secret, metadata: {name: tls, namespace: db}, " + data + "}"
	}
	change := func(old, changed string) string { return strings.Replace(etcdManifest, old, changed, 1) }
	withTLS := change(`"--listen-client-urls=http://0.0.0.0:2379"`,
		`"--listen-client-urls=https://0.0.0.0:2379", --cert-file=/tls/tls.crt, --key-file=/tls/tls.key, --trusted-ca-file=/tls/ca.crt, --client-cert-auth`)
	withHook := func(program string) string {
		return change("env: [", "lifecycle: {preStop: {exec: {command: ["+program+"]}}}\n        env: [")
	}
	certificate := certificateManifest(t, "*.etcd.db.svc", x509.ExtKeyUsageClientAuth)
	ofAnotherCA := strings.Replace(certificateManifest(t, "other", x509.ExtKeyUsageClientAuth), "name: tls", "name: other", 1)
	oneMember := change("replicas: 3", "replicas: 1")
	const variablesFromMissingConfigMap = "envFrom: [{configMapRef: {name: missing}}]\n        "
	for name, c := range map[string]struct {
		manifests []string
		code      int
	}{
		"other kinds may have other names": {[]string{etcdManifest, "{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: 'etcd:reader'}}",
			"{apiVersion: batch/v1, kind: Job, metadata: {generateName: backup-}}"}, plugin.ExitDone},
		"redis next to etcd":               {[]string{etcdManifest, redisManifest}, plugin.ExitDone},
		"only redis":                       {[]string{redisManifest}, plugin.ExitStop},
		"all pods must be available":       {[]string{etcdManifest, budget("minAvailable: 3")}, plugin.ExitCommands},
		"67 percent must be available":     {[]string{etcdManifest, budget("minAvailable: 67%")}, plugin.ExitCommands},
		"no pod may be unavailable":        {[]string{etcdManifest, budget("maxUnavailable: 0")}, plugin.ExitCommands},
		"two pods must be available":       {[]string{etcdManifest, budget("minAvailable: 2")}, plugin.ExitDone},
		"1 percent may be unavailable":     {[]string{etcdManifest, budget("maxUnavailable: 1%")}, plugin.ExitDone},
		"one member":                       {[]string{oneMember}, plugin.ExitCommands},
		"etcd 2":                           {[]string{change("etcd:v3.6.16", "etcd:2.2.5")}, plugin.ExitStop},
		"etcd 3.2":                         {[]string{change("v3.6.16", "v3.2.9")}, plugin.ExitDone},
		"one member and its configuration": {[]string{oneMember, "{apiVersion: v1, kind: ConfigMap, metadata: {name: etcd-etcdroll, namespace: db}, data: {config.yaml: 'cooldownSeconds: 60'}}"}, plugin.ExitCommands},
		"encrypted by sops":                {[]string{withTLS, secret("data: {tls.crt: 'ENC[AES256_GCM,data:x]'}")}, plugin.ExitDone},
		"a reference to Vault":             {[]string{withTLS, secret("stringData: {ca.crt: '<path:etcd#ca>', tls.crt: '<path:etcd#cert>', tls.key: '<path:etcd#key>'}")}, plugin.ExitDone},
		"the configuration is elsewhere":   {[]string{change("name: etcd,", "name: etcd, annotations: {etcdroll.dev/config: tuned},")}, plugin.ExitStop},
		"codes for the terminal":           {[]string{change("- name: etcd", `- name: "etcd\e[2J"`)}, plugin.ExitDone},
		"a selector that is invalid":       {[]string{change("matchLabels: {app: etcd}", "matchLabels: {app: 'a b'}")}, plugin.ExitDone},
		"the data does not last":           {[]string{change("--data-dir=/data", "--data-dir=/tmp")}, plugin.ExitStop},
		"a missing ConfigMap may help":     {[]string{change("command: [etcd, --data-dir=/data", variablesFromMissingConfigMap+"command: [etcd")}, plugin.ExitCommands},
		"a missing ConfigMap cannot help":  {[]string{change("command: [etcd, --data-dir=/data", variablesFromMissingConfigMap+"command: [etcd, --data-dir=/tmp")}, plugin.ExitStop},
		"the certificate fits":             {[]string{withTLS, certificate}, plugin.ExitDone},
		"a certificate for another name":   {[]string{withTLS, certificateManifest(t, "etcd.example", x509.ExtKeyUsageClientAuth)}, plugin.ExitStop},
		"a certificate without the advertised name": {[]string{strings.Replace(withTLS, "--client-cert-auth", `--client-cert-auth, "--advertise-client-urls=https://etcd.db.svc:2379"`, 1),
			certificate}, plugin.ExitStop},
		"a certificate for servers only": {[]string{withTLS, certificateManifest(t, "*.etcd.db.svc", x509.ExtKeyUsageServerAuth)}, plugin.ExitStop},
		"etcd trusts another CA": {[]string{strings.Replace(withTLS, "/tls/ca.crt", "/other/ca.crt", 1), certificate, ofAnotherCA},
			plugin.ExitStop},
		"etcdroll trusts another CA": {[]string{withTLS, certificate, ofAnotherCA, "{apiVersion: v1, kind: ConfigMap, metadata: {name: etcd-etcdroll, namespace: db}, data: {config.yaml: 'tls: {caFile: /other/ca.crt}'}}"},
			plugin.ExitStop},
		"the members do not trust each other": {[]string{change("[etcd,", `[etcd, "--listen-peer-urls=https://0.0.0.0:2380", --peer-cert-file=/tls/tls.crt, --peer-key-file=/tls/tls.key, --peer-trusted-ca-file=/other/ca.crt,`), certificate, ofAnotherCA},
			plugin.ExitStop},
		"only the default address":        {[]string{change(`, "--listen-client-urls=http://0.0.0.0:2379"`, "")}, plugin.ExitStop},
		"a new image would lose the data": {[]string{strings.NewReplacer("registry.example", "bitnami", "=/data", "=/tmp").Replace(etcdManifest)}, plugin.ExitStop},
		"a probe for etcd 3.4":            {[]string{change("v3.6.16", "v3.4.13")}, plugin.ExitDone},
		"three pods without peers":        {[]string{change("env: [", "# env: [")}, plugin.ExitStop},
		"three pods of bitnami without peers": {[]string{strings.NewReplacer("registry.example", "bitnami", "command:", "#", "env:", "#").Replace(etcdManifest)},
			plugin.ExitStop},
		"peers that were added by hand": {[]string{change("ETCD_DISCOVERY_SRV", "UNUSED")}, plugin.ExitDone},
		"a restore at each start": {[]string{change("command: [etcd,", `command: [sh, -c, 'if [ -f /data/snapshot.db ]; then rm -rf /data/member; fi; exec etcd "$@"', sh,`)},
			plugin.ExitDone},
		"the hook of bitnami": {[]string{withHook("/opt/bitnami/scripts/etcd/prestop.sh")}, plugin.ExitStop},
		"a hook in a missing ConfigMap": {[]string{strings.Replace(withHook("/other/stop.sh"), "secret: {secretName: other}", "configMap: {name: hooks}", 1)},
			plugin.ExitStop},
	} {
		t.Run(name, func(t *testing.T) {
			cluster := newTestCluster()
			cluster.in.WriteString(strings.Join(c.manifests, "\n---\n"))
			code, failure := cluster.run(t, "adopt", "-f", "-")
			text := cluster.out.String() + cluster.errOut.String() + failure
			if code != c.code || strings.Contains(text, "\x1b") || strings.Contains(text, "%!") || strings.Contains(text, "<error>") || !golden.Matches(t, "", text) {
				t.Errorf("exit code %d, want %d:\n%s", code, c.code, text)
			}
		})
	}
}

// etcd can take the common name for a user name, and the output of adopt ends up in pull requests.
func TestAdoptDoesNotShowTheSubjectOfACertificate(t *testing.T) {
	named := func(c *x509.Certificate) { c.Subject.CommonName = "alice" }
	set := strings.Replace(etcdManifest, `"--listen-client-urls=http://0.0.0.0:2379"`, `"--listen-client-urls=https://0.0.0.0:2379", `+
		`--cert-file=/tls/tls.crt, --key-file=/tls/tls.key, --trusted-ca-file=/tls/ca.crt`, 1)
	const settings = "{apiVersion: v1, kind: ConfigMap, metadata: {name: etcd-etcdroll, namespace: db}, " +
		"data: {config.yaml: 'tls: {caFile: /other/ca.crt}'}}"
	secret := func() string { return certificateManifest(t, "*.etcd.db.svc", x509.ExtKeyUsageClientAuth, named) }
	files := []string{set, settings, secret(), strings.Replace(secret(), "name: tls", "name: other", 1)}
	out := withoutCluster(t, strings.Join(files, "\n---\n"), "adopt", "-f", "-").out
	if !strings.Contains(out, "MemberCertificateInvalid") || strings.Contains(out, "alice") {
		t.Error(out)
	}
}
