package observe_test

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/etcdroll/etcdroll/pkg/roll"
)

// outcome is what a change of members with this version must give: a finding, else a warning, else nothing.
type outcome struct {
	before, after  edit
	finding, words string
}

func expectOutcomes(t *testing.T, version string, tests map[string]outcome) {
	t.Helper()
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			c := fromVersion(t, version, test.before, test.after).withConfigMap("scripts", "run.sh", "#!/usr/bin/env bash\netcdctl version")
			if d := c.expect(strings.Fields(test.finding)...); test.finding != "" {
				if !strings.Contains(d.Message, test.words) {
					t.Errorf("%q lacks %q", d.Message, test.words)
				}
				return
			}
			var got string
			for _, warning := range c.remarks().Warnings {
				if !strings.Contains(warning, "lacks a fix") {
					got += warning
				}
			}
			if !strings.Contains(got, test.words) || test.words == "" && got != "" {
				t.Errorf("warnings %q, want %q", got, test.words)
			}
		})
	}
}

// fields merges YAML into etcd's container.
func fields(t *testing.T, text string) edit {
	return container(func(c *corev1.Container) {
		if err := yaml.UnmarshalStrict([]byte(text), c); err != nil {
			t.Fatal(err)
		}
	})
}

func sidecar(t *testing.T, text string) edit {
	return func(s *corev1.PodSpec) {
		s.Containers = append(s.Containers, parsed[corev1.Container](t, "name: side, "+text))
	}
}

// Case ET-45 in test/checks/cases.
func TestAChangeMustNotTakeTheShellAway(t *testing.T) {
	withShell, bare := image("quay.io/coreos/etcd:v3.5.6"), image("gcr.io/etcd-development/etcd:v3.5.7")
	scripted := all(withShell, inScript(""))
	scripts := mounted("/scripts", parsed[corev1.VolumeSource](t, "configMap: {name: scripts, defaultMode: 0555}"))
	tools := mounted("/tools", corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}})
	const lacks = "CommandCannotRun/program"
	expectOutcomes(t, "3.5.6", map[string]outcome{
		"the command":                {scripted, bare, lacks, "needs sh"},
		"the command and a probe":    {all(scripted, livenessCommand("/bin/sh", "-c", "true")), bare, lacks, "the command"},
		"the first line of a script": {all(withShell, scripts, livenessCommand("/scripts/run.sh")), bare, lacks, "/usr/bin/env"},
		"a new probe with a tool":    {bare, livenessCommand("curl", "localhost:2379/health"), lacks, "needs curl"},
		"behind one with a doubt": {
			bare, all(livenessCommand("/agent/check"), fields(t, "readinessProbe: {exec: {command: [curl]}}")), lacks, "needs curl",
		},
		"a new sidecar":          {nil, sidecar(t, "image: 'quay.io/coreos/etcd:v3.4.24', command: [/bin/bash]"), lacks, "container side"},
		"to Kubernetes' copy":    {scripted, image("registry.k8s.io/etcd:3.5.24-0"), lacks, "needs sh"},
		"from Kubernetes' image": {all(image("registry.k8s.io/etcd:3.5.9-0"), inScript("")), bare, lacks, ""},

		"to Kubernetes' image":   {scripted, image("registry.k8s.io/etcd:3.5.21-0"), "", "may lack"},
		"admission may mount it": {bare, livenessCommand("/agent/check"), "", "may lack"},
		"a tag of somebody else": {scripted, image("mirror.example/coreos/etcd:v3.5.7-tools"), "", "may lack"},
		"a hook at the stop":     {all(withShell, fields(t, "lifecycle: {preStop: {exec: {command: [sleep, '5']}}}")), bare, "", "no effect"},

		"an image that keeps it":     {all(image("quay.io/coreos/etcd:v3.5.5"), inScript("")), withShell, "", ""},
		"an unknown image":           {scripted, etcdOf("3.5.7"), "", ""},
		"it runs without one so far": {all(bare, inScript("")), image("quay.io/coreos/etcd:v3.5.8"), "", ""},
		"it starts through a shell":  {all(bare, inScript("")), livenessCommand("/bin/sh", "-c", "true"), "", ""},
		"only etcd's programs":       {all(withShell, livenessCommand("/usr/local/bin/etcdctl", "version")), bare, "", ""},
		"a shell on a volume":        {bare, all(tools, livenessCommand("/tools/sh", "-c", "true")), "", ""},
		"and in the PATH":            {bare, all(tools, variable("PATH", "/tools:/usr/local/bin"), livenessCommand("sh", "-c", "true")), "", ""},
	})
}

func TestTheWayBackToARevisionThatRanWithoutItsShellIsOpen(t *testing.T) {
	c := newChange(t, image(official), livenessCommand("sh", "-c", "true"))
	c.expect("CommandCannotRun/program")
	c.StatefulSet.Status.CurrentRevision = c.StatefulSet.Status.UpdateRevision
	if s, _ := c.decide(roll.Intent{}); len(s.Successors[2].Conflicts) > 0 {
		t.Error(s.Successors[2].Conflicts)
	}
}

func TestAdviceToUpgradeSaysWhenItTakesTheShellAway(t *testing.T) {
	old, next := image("quay.io/coreos/etcd:v3.5.3"), image("quay.io/coreos/etcd:v3.5.4")
	fromVersion(t, "3.5.3", all(old, inScript("")), next).expectWarning("3.5.23 or later, but first do without sh")
	if warnings := fromVersion(t, "3.5.3", old, next).remarks().Warnings; !strings.HasSuffix(strings.Join(warnings, ""), "or later") {
		t.Errorf("without a script: %q", warnings)
	}
}

// Case ET-45 in test/checks/cases.
func TestAProbeMustAskThePodInAWayThatEtcdUnderstands(t *testing.T) {
	const refused = "ProbeCannotPass/livenessProbe"
	get := func(text string) edit { return fields(t, "livenessProbe: {httpGet: {"+text+"}}") }
	metrics := flags("--listen-metrics-urls=http://0.0.0.0:2381")
	local := get("host: 127.0.0.1, port: 2381, path: /health")
	onNode := func(isOn bool) edit { return func(s *corev1.PodSpec) { s.HostNetwork = isOn } }
	expectOutcomes(t, "3.5.10", map[string]outcome{
		"a loopback host":     {metrics, local, refused, "is the node"},
		"by name, and by TCP": {nil, fields(t, "livenessProbe: {tcpSocket: {host: localhost, port: 2379}}"), refused, "is the node"},
		"in two probes": {metrics, all(local, fields(t, "startupProbe: {httpGet: {host: 127.0.0.1, port: 2381}}")),
			refused, "the livenessProbe and the startupProbe have the same mistake"},
		"hostNetwork ends":       {all(metrics, local, onNode(true)), onNode(false), refused, "is the node"},
		"/livez too early":       {metrics, get("port: 2381, path: /livez"), refused, "3.4.29 and 3.5.11"},
		"/readyz with a query":   {metrics, get("port: 2381, path: '/readyz?verbose'"), refused, "/readyz"},
		"two flags in one word":  {nil, livenessCommand("/usr/local/bin/etcdctl", "version", "--debug=true --insecure-transport=false"), refused, "--debug"},
		"a flag with its value":  {nil, livenessCommand("etcdctl", "version", "--dial-timeout 2s"), refused, "several words"},
		"a command of two words": {nil, livenessCommand("etcdctl", "endpoint health"), refused, "several words"},
		"the whole line":         {nil, livenessCommand("etcdctl endpoint health"), refused, "several words"},

		"with hostNetwork":          {all(metrics, onNode(true)), local, "", ""},
		"with a hostPort":           {metrics, all(local, fields(t, "ports: [{containerPort: 2381, hostPort: 2381}]")), "", ""},
		"another host":              {nil, get("host: proxy.example, port: 80"), "", ""},
		"the running pod has it":    {all(metrics, local), flags("--log-level=warn"), "", ""},
		"/livez with its version":   {metrics, all(get("port: 2381, path: /livez"), etcdOf("3.5.11")), "", ""},
		"/livez of a sidecar":       {sidecar(t, "image: agent"), get("port: 8080, path: /livez"), "", ""},
		"a shell splits the words":  {nil, livenessCommand("sh", "-c", "etcdctl endpoint health --debug=true --dial-timeout=2s"), "", ""},
		"a password with two words": {nil, livenessCommand("etcdctl", "--user=root:a --b", "get", "a key"), "", ""},
	})
	expectOutcomes(t, "3.5.11", map[string]outcome{
		"an older patch release": {all(metrics, get("port: 2381, path: /livez")), etcdOf("3.5.10"), refused, "/livez"},
	})
}

func TestAMemoryLimitThatNoProgramCanMeetIsRefusedWithoutMetrics(t *testing.T) {
	resources := func(text string) edit { return fields(t, "resources: "+text) }
	expectOutcomes(t, "3.6.16", map[string]outcome{
		"half a byte":               {nil, resources("{limits: {memory: 512m}}"), "MemoryTooLow", "Mi is mebibytes"},
		"no unit":                   {nil, resources("{limits: {memory: '512'}}"), "MemoryTooLow", "limit of 512"},
		"in a sidecar":              {nil, sidecar(t, "image: agent, resources: {limits: {memory: 64m}}"), "MemoryTooLow", "container side"},
		"a request above the limit": {nil, resources("{limits: {memory: 1Gi}, requests: {memory: 2Gi}}"), "MemoryTooLow/request", "above the limit"},

		"megabytes":       {nil, resources("{limits: {memory: 512M}, requests: {memory: 512M}}"), "", ""},
		"a small sidecar": {nil, sidecar(t, "image: agent, resources: {limits: {memory: 2Mi}}"), "", ""},
	})
}

func TestRunAsNonRootNeedsAnotherUser(t *testing.T) {
	security := func(text string) edit {
		return func(s *corev1.PodSpec) { s.SecurityContext = new(parsed[corev1.PodSecurityContext](t, text)) }
	}
	hardened := security("runAsNonRoot: true")
	expectOutcomes(t, "3.6.16", map[string]outcome{
		"a container names root": {sidecar(t, "image: agent, securityContext: {runAsUser: 0}"), hardened, "CommandCannotRun/runAsNonRoot", "container side"},
		"the image runs as root": {image(official), hardened, "", "its image runs as root"},

		"the container is exempt": {sidecar(t, "image: agent, securityContext: {runAsUser: 0, runAsNonRoot: false}"), hardened, "", ""},
		"an unknown image":        {nil, hardened, "", ""},
		"the pod names a user":    {all(image(official), security("runAsUser: 1")), security("runAsUser: 1, runAsNonRoot: true"), "", ""},
		"it runs like this":       {all(image(official), hardened), flags("--log-level=warn"), "", ""},
	})
}

func TestAnotherUserOnAnUnknownVolumeGetsAdviceThatThenPasses(t *testing.T) {
	user := fields(t, "securityContext: {runAsUser: 1000}")
	group := func(s *corev1.PodSpec) { s.SecurityContext = &corev1.PodSecurityContext{FSGroup: new(int64(1000))} }
	expectOutcomes(t, "3.6.16", map[string]outcome{
		"the user alone": {image(official), user, "DataNotWritable/runAsUser", "set securityContext.fsGroup"},
		"as advised":     {image(official), all(user, group), "", ""},
	})
}

func TestAFlagOfAnotherProgramNeedNotNameAFile(t *testing.T) {
	scripts := configMapAt("/scripts", "scripts")
	expectOutcomes(t, "3.6.16", map[string]outcome{
		"an unknown program": {scripts, livenessCommand("elector", "--lock-key=/scripts/leader"), "", "may do without"},
		"etcdctl":            {scripts, livenessCommand("timeout", "5", "etcdctl", "--key=/scripts/leader"), "FileMissing/livenessProbe", ""},
		"curl":               {scripts, livenessCommand("timeout", "5", "curl", "--cacert", "/scripts/ca"), "FileMissing/livenessProbe", ""},
	})
}

func TestAMountThatLeavesAllCertificatesBehindIsOneFinding(t *testing.T) {
	tls := flags("--listen-peer-urls=https://0.0.0.0:2380", "--initial-advertise-peer-urls="+peerURL("https", "$(POD)"),
		"--peer-cert-file=/tls/tls.crt", "--peer-key-file=/tls/tls.key", "--peer-trusted-ca-file=/tls/ca.crt")
	c := changeWithFiles(t, all(secretAt("/tls", "certs"), tls, livenessCommand("etcdctl", "--cacert=/tls/ca.crt")), moved("/tls", "/certs"))
	c.listPeersAs("https")
	if d := c.expect("FileMissing/peer-cert-file"); !strings.Contains(d.Message, "is mounted at /certs") {
		t.Error(d.Message)
	}
}
