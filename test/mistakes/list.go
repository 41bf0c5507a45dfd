// Package mistakes has changes of a pod template, harmful and harmless, for the tests with a cluster and without one.
package mistakes

import (
	_ "embed"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/strategicpatch"
	"sigs.k8s.io/yaml"
)

// The lists of this file are model-labelled. They were made without a look at the gates, and etcdroll was then built
// against them. So the score guards against regressions, and is no estimate for other mistakes.

// Change is one change of the template in etcd.yaml.
type Change struct {
	Name string
	Edit Edit

	Says       string // a part of the refusal, so that one for another cause does not count
	CostsOne   bool   // no check sees it before the first member has it
	Before     Edit   // of the template that runs
	Megabytes  int    // of data that etcd gets first
	StaysAfter bool   // no revert is possible
	NeedsUser  bool   // it costs one member if the container runtime does not report users
}

//go:embed etcd.yaml
var manifests string

// Manifests returns the StatefulSet that the lists change, and the text of the objects around it. The Secrets are missing.
func Manifests(t *testing.T, namespace string) (set *appsv1.StatefulSet, others string) {
	first, others, _ := strings.Cut(strings.ReplaceAll(manifests, "NAMESPACE", namespace), "\n---\n")
	must(t, yaml.UnmarshalStrict([]byte(first), &set))
	return set, others
}

// ShellImage has sh, sleep, chown and chmod, and no etcd.
const ShellImage = "registry.local/shell:1"

var Harmful = []Change{
	// The slowest come first, so that the others run beside them.
	{Name: "sidecar-exits", CostsOne: true, Edit: inPod(`containers: [{name: etcd},
 {name: backup, image: "` + ShellImage + `", command: [/bin/sh, /scripts/backup.sh]}]`)},
	{Name: "init-chown-as-non-root", CostsOne: true, Edit: initContainer(`[chown, -R, "1001:1001", /var/lib/etcd]`)},
	{Name: "dns-without-cluster-dns", CostsOne: true, Edit: inPod(`dnsPolicy: None, dnsConfig: {nameservers: [127.0.0.1]}`)},

	{Name: "tag-without-v", Says: "etcd:3.6.16", Edit: inEtcd(`image: "localhost/coreos/etcd:3.6.16"`)}, // so the pull stays on the node
	{Name: "image-downgrade", Says: "UpgradeSupported", Edit: inEtcd(`image: "quay.io/coreos/etcd:v3.5.35"`)},
	{Name: "sidecar-image-on-etcd", Says: "RehearsalFailed", Edit: inEtcd(`image: "` + ShellImage + `"`)},
	{Name: "shell-in-distroless", Says: "/bin/sh", Edit: ofEtcd(func(c *corev1.Container) {
		c.Command, c.Args = []string{"/bin/sh", "-c", "exec etcd " + strings.Join(c.Args, " ")}, nil
	})},
	{Name: "flag-and-value-in-one-arg", Says: "snapshot-count", Edit: addArgs("--snapshot-count 10000")},
	{Name: "quota-with-unit", Says: "8Gi", Edit: addArgs("--quota-backend-bytes=8Gi")},
	{Name: "heartbeat-without-election", Says: "election-timeout", Edit: addArgs("--heartbeat-interval=500")},
	{Name: "force-new-cluster-left-in", Says: "force-new-cluster", Edit: addArgs("--force-new-cluster")},
	{Name: "request-bytes-meant-as-mb", Says: "request is too large", Edit: addArgs("--max-request-bytes=10")},
	{Name: "env-shadows-flag", Says: "ETCD_INITIAL_CLUSTER_STATE", Edit: inEtcd(`env: [{name: ETCD_INITIAL_CLUSTER_STATE, value: existing}]`)},
	{Name: "env-secret-key-missing", Says: "password",
		Edit: inEtcd(`env: [{name: ROOT_PASSWORD, valueFrom: {secretKeyRef: {name: etcd-certs, key: password}}}]`)},
	{Name: "gomemlimit-kubernetes-unit", Says: "GOMEMLIMIT", Edit: inEtcd(`env: [{name: GOMEMLIMIT, value: 400Mi}]`)},
	{Name: "var-typo-in-advertise-url", Says: "$(POD_NAME)", Edit: inArgs("client-urls=http://$(POD)", "client-urls=http://$(POD_NAME)")},
	{Name: "var-with-braces-in-listen-url", Says: "listen-client-urls", Edit: inArgs("0.0.0.0:2379", "${POD_IP}:2379")},
	{Name: "data-subpath-added", Says: "DataMoves", Edit: inEtcd(`volumeMounts: [{mountPath: /var/lib/etcd, subPath: etcd}]`)},
	{Name: "data-mount-read-only", Says: "read-only", Edit: inEtcd(`volumeMounts: [{mountPath: /var/lib/etcd, readOnly: true}]`)},
	{Name: "wal-dir-added", Says: "DataMoves", Edit: addArgs("--wal-dir=/var/lib/etcd/wal")},
	{Name: "configmap-missing", Says: "etcd-conf",
		Edit: inTurn(inPod(`volumes: [{name: conf, configMap: {name: etcd-conf}}]`), inEtcd(`volumeMounts: [{name: conf, mountPath: /conf}]`))},
	{Name: "other-user-without-fsgroup", Says: "user 1001", Edit: inPod(`securityContext: {runAsUser: 1001, runAsGroup: 1001, fsGroup: null}`)},
	{Name: "log-file-on-read-only-root", Says: "etcd.log", Edit: addArgs("--log-outputs=/var/log/etcd.log")},
	{Name: "memory-in-millibytes", Says: "512m", Edit: inEtcd(`resources: {requests: {memory: 512m}, limits: {memory: 512m}}`)},
	{Name: "memory-below-working-set", Says: "MemoryTooLow", Megabytes: 40,
		Edit: inEtcd(`resources: {requests: {memory: 32Mi}, limits: {memory: 32Mi}}`)},
	{Name: "cpu-request-without-m", Says: "cpu", Edit: inEtcd(`resources: {requests: {cpu: "500"}}`)},
	{Name: "readiness-path-healthz", Says: "404", Edit: inEtcd(`readinessProbe: {httpGet: {path: /healthz}}`)},
	{Name: "readiness-exec-needs-shell", Says: "/bin/sh",
		Edit: inEtcd(`readinessProbe: {httpGet: null, exec: {command: [/bin/sh, -c, etcdctl endpoint health]}}`)},
	{Name: "liveness-https-after-60s", Says: "livenessProbe",
		Edit: inEtcd(`livenessProbe: {httpGet: {path: /livez, port: 2381, scheme: HTTPS}, initialDelaySeconds: 60}`)},
	{Name: "tls-file-name-typo", Says: "peer.crt", Edit: inArgs("tls.crt", "peer.crt")},
	{Name: "tls-secret-of-other-ca", Says: "PeerNotTrusted", Edit: certificatesFrom("other-ca")},
	{Name: "tls-cert-for-other-names", Says: "PeerCertificateInvalid", Edit: certificatesFrom("other-names")},
	{Name: "clients-on-localhost", Says: "listen-client-urls", Edit: inArgs("0.0.0.0:2379", "127.0.0.1:2379")},
	{Name: "peer-port-typo", Says: "2830", Edit: inArgs("0.0.0.0:2380", "0.0.0.0:2830")},
	{Name: "metrics-flag-dropped", Says: "2381", Edit: dropArg("--listen-metrics-urls")},
	{Name: "port-renamed-under-service", Says: "Service by-port", Edit: inEtcd(`ports: [{containerPort: 2379, name: tcp-client}]`)},
	{Name: "label-of-service-dropped", Says: "Service by-label", Edit: inTemplate(`metadata: {labels: {tier: null}}`)},
	{Name: "node-selector-typo", Says: "RehearsalFailed", Edit: inPod(`nodeSelector: {kubernetes.io/os: Linux}`)},
	{Name: "anti-affinity-one-domain", Says: "anti-affinity", Edit: apartBy("kubernetes.io/os")},
	{Name: "service-account-missing", Says: "etcd-sa", Edit: inPod(`serviceAccountName: etcd-sa`)},
}

// Incidents are further mistakes. They have a score of their own.
var Incidents = []Change{{
	Name: "unchanged-probe-breaks", Says: "client certificate",
	Before: inTurn(
		inArgs("client-urls=http:", "client-urls=https:"), addArgs("--cert-file=/tls/tls.crt", "--key-file=/tls/tls.key"),
		inEtcd(`livenessProbe: {httpGet: {scheme: HTTPS, path: /livez, port: 2379}, initialDelaySeconds: 60, periodSeconds: 30, failureThreshold: 5}`),
	),
	Edit: addArgs("--client-cert-auth=true", "--trusted-ca-file=/tls/ca.crt"),
}}

var Harmless = []Change{
	{Name: "rollout-restart", Edit: inTemplate(`metadata: {annotations: {kubectl.kubernetes.io/restartedAt: "2026-01-01T00:00:00Z"}}`)},
	{Name: "label-added", Edit: inTemplate(`metadata: {labels: {team: platform}}`)},
	{Name: "resources-raised", Edit: inEtcd(`resources: {requests: {cpu: 20m, memory: 128Mi}, limits: {memory: 1Gi}}`)},
	{Name: "memory-limit-trimmed", Edit: inEtcd(`resources: {limits: {memory: 384Mi}}`)},
	{Name: "log-level-and-compaction", Edit: addArgs("--log-level", "warn", "--auto-compaction-retention=1h")},
	{Name: "quota-raised", Edit: addArgs("--quota-backend-bytes=4294967296")},
	{Name: "raft-timing-tuned", Edit: addArgs("--heartbeat-interval=250", "--election-timeout=2500")},
	{Name: "cluster-state-existing", Edit: inArgs("state=new", "state=existing")},
	{Name: "data-dir-from-configmap", Edit: inTurn(dropArg("--data-dir"), inEtcd(`envFrom: [{configMapRef: {name: etcd-env}}]`))},
	{Name: "gomemlimit-from-limit", Edit: inEtcd(`env: [{name: GOMEMLIMIT, valueFrom: {resourceFieldRef: {resource: limits.memory}}}]`)},
	{Name: "modern-probes", Edit: inEtcd(`readinessProbe: {httpGet: {path: /readyz}},
 livenessProbe: {httpGet: {path: /livez, port: metrics}, timeoutSeconds: 5},
 startupProbe: {httpGet: {path: /readyz, port: metrics}, periodSeconds: 2, failureThreshold: 60}`)},
	{Name: "prestop-and-grace", Edit: inTurn(inEtcd(`lifecycle: {preStop: {sleep: {seconds: 2}}}`), inPod(`terminationGracePeriodSeconds: 60`))},
	{Name: "toleration-and-selector", Edit: inPod(`tolerations: [{key: dedicated, operator: Exists}], nodeSelector: {kubernetes.io/os: linux}`)},
	{Name: "anti-affinity-by-host", Edit: apartBy("kubernetes.io/hostname")},
	{Name: "sidecar-added-first", Edit: inPod(`containers: [
 {name: agent, image: "` + ShellImage + `", command: [/bin/sh, -c, "trap exit TERM; sleep 9999 & wait"]}, {name: etcd}]`)},
	{Name: "init-chmod-data-dir", Edit: initContainer(`[chmod, "700", /var/lib/etcd/data]`)},
	{Name: "own-service-account", Edit: inPod(`serviceAccountName: etcd`)},
	{Name: "certificate-renewed", Edit: certificatesFrom("renewed")},
	{Name: "mount-and-data-dir-renamed",
		Edit: inTurn(ofEtcd(func(c *corev1.Container) { c.VolumeMounts[0].MountPath = "/etcd" }), inArgs("=/var/lib/etcd", "=/etcd"))},
	{Name: "minor-upgrade", StaysAfter: true, Edit: inEtcd(`image: "quay.io/coreos/etcd:v3.7.3"`)},
}

// Edit changes a pod template.
type Edit func(*testing.T, *corev1.PodTemplateSpec)

func inTurn(edits ...Edit) Edit {
	return func(t *testing.T, template *corev1.PodTemplateSpec) {
		for _, edit := range edits {
			edit(t, template)
		}
	}
}

// inTemplate merges these fields, in YAML, as kubectl patch does.
func inTemplate(fields string) Edit {
	return func(t *testing.T, template *corev1.PodTemplateSpec) {
		patch, err := yaml.YAMLToJSON([]byte("{" + fields + "}"))
		must(t, err)
		text, err := json.Marshal(template)
		must(t, err)
		text, err = strategicpatch.StrategicMergePatch(text, patch, template)
		must(t, err)
		*template = corev1.PodTemplateSpec{}
		must(t, yaml.UnmarshalStrict(text, template))
	}
}

func inPod(fields string) Edit { return inTemplate("spec: {" + fields + "}") }

func inEtcd(fields string) Edit { return inPod("containers: [{name: etcd, " + fields + "}]") }

func ofEtcd(edit func(*corev1.Container)) Edit {
	return func(_ *testing.T, template *corev1.PodTemplateSpec) { edit(&template.Spec.Containers[0]) }
}

func addArgs(words ...string) Edit {
	return ofEtcd(func(c *corev1.Container) { c.Args = append(c.Args, words...) })
}

func dropArg(flag string) Edit {
	return ofEtcd(func(c *corev1.Container) {
		c.Args = slices.DeleteFunc(c.Args, func(word string) bool { return strings.HasPrefix(word, flag) })
	})
}

func inArgs(old, replacement string) Edit {
	return ofEtcd(func(c *corev1.Container) {
		for i := range c.Args {
			c.Args[i] = strings.Replace(c.Args[i], old, replacement, 1)
		}
	})
}

func initContainer(command string) Edit {
	return inPod(`initContainers: [{name: prepare, image: "` + ShellImage + `", command: ` + command + `,
 volumeMounts: [{name: data, mountPath: /var/lib/etcd}]}]`)
}

func certificatesFrom(secret string) Edit {
	return inPod(`volumes: [{name: tls, secret: {secretName: ` + secret + `}}]`)
}

func apartBy(key string) Edit {
	return inPod(`affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [
 {topologyKey: ` + key + `, labelSelector: {matchLabels: {app: etcd}}}]}}`)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
