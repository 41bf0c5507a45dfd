package settings

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// explained returns the explanation of one setting.
func explained(t *testing.T, s Settings, key string) ExplainedSetting {
	t.Helper()
	all := s.Explain()
	i := slices.IndexFunc(all, func(e ExplainedSetting) bool { return e.Key == key })
	if i < 0 {
		t.Fatalf("key %s is not explained", key)
	}
	return all[i]
}

func TestTheConfigurationOfTheOldShellScriptStillWorks(t *testing.T) {
	text, err := os.ReadFile("testdata/shell-rollout.yaml")
	if err != nil {
		t.Fatal(err)
	}
	set := setWithTLS()
	s, problem := Configure(set, string(text), podspec.NoConfigMaps)
	if problem != nil {
		t.Fatal(problem.Message)
	}
	if s.Port != 2379 || !s.TLS || s.CAFile != "/etc/etcd/tls/ca.crt" || s.CertFile != "/etc/etcd/tls/client.crt" || s.Limits.Cooldown != 45*time.Second ||
		s.Limits.ReadyTimeout != 400*time.Second || s.Limits.HealthTimeout != 90*time.Second {
		t.Errorf("got %+v", s)
	}
}

func TestWithoutConfigurationTheSettingsComeFromTheStatefulSet(t *testing.T) {
	s, problem := Configure(setWithTLS(), noConfigYAML, podspec.NoConfigMaps)
	if problem != nil {
		t.Fatal(problem.Message)
	}
	for key, want := range map[string]string{
		"serviceName":     "etcd",
		"clientPort":      "3379",
		"tls.enabled":     "true",
		"tls.caFile":      "/etc/etcd/tls/ca.crt",
		"tls.certFile":    "/etc/etcd/tls/tls.crt",
		"tls.keyFile":     "/etc/etcd/tls/tls.key",
		"tls.serverName":  "{pod}.{service}.{namespace}.svc",
		"cooldownSeconds": "30s",
	} {
		if got := explained(t, s, key); got.Value != want || !golden.Matches(t, key, string(got.Origin)) {
			t.Errorf("%s: %s from %s", key, got.Value, got.Origin)
		}
	}
	if s.Limits != snapshot.DefaultLimits() {
		t.Errorf("limits %+v", s.Limits)
	}
}

// port and tls are what etcdroll finds out about this container.
func TestPortAndTLSAreDerivedFromThePodTemplate(t *testing.T) {
	for name, c := range map[string]struct {
		container corev1.Container
		port      int
		tls       bool
	}{
		"nothing":            {corev1.Container{Name: "etcd"}, 2379, false},
		"advertised only":    {corev1.Container{Name: "etcd", Command: []string{"etcd", "--advertise-client-urls=http://$(N).etcd:4379"}}, 4379, false},
		"environment":        {corev1.Container{Name: "etcd", Env: []corev1.EnvVar{{Name: "P", Value: "5379"}, {Name: "ETCD_LISTEN_CLIENT_URLS", Value: "http://0.0.0.0:$(P)"}}}, 5379, false},
		"unknown port":       {corev1.Container{Name: "etcd", Command: []string{"etcd", "--listen-client-urls=http://[::]:$(P)"}, Ports: []corev1.ContainerPort{{Name: "client", ContainerPort: 6379}}}, 6379, false},
		"named port":         {corev1.Container{Name: "x", Ports: []corev1.ContainerPort{{Name: "peer", ContainerPort: 2380}, {Name: "client", ContainerPort: 7379}}}, 7379, false},
		"IPv6, not loopback": {corev1.Container{Name: "etcd", Command: []string{"etcd", "--listen-client-urls=http://[::1]:1,http://[fd00::1]:9379"}}, 9379, false},
		"TLS is preferred":   {corev1.Container{Name: "etcd", Command: []string{"etcd", "--listen-client-urls=http://0.0.0.0:1111,https://0.0.0.0:2222", "--cert-file=/a", "--key-file=/b"}}, 2222, true},
		"script":             {corev1.Container{Name: "etcd", Command: []string{"sh", "-c", "exec etcd --listen-client-urls http://${POD_IP}:3333 --name=$N"}}, 3333, false},
		"also a unix socket": {corev1.Container{Name: "etcd", Command: []string{"etcd", "--listen-client-urls=unix:///x,http://0.0.0.0:4444"}}, 4444, false},
	} {
		set := etcdSet(3)
		set.Spec.Template.Spec.Containers = []corev1.Container{c.container}
		s, problem := Configure(set, noConfigYAML, podspec.NoConfigMaps)
		if problem != nil || s.Port != c.port || s.TLS != c.tls {
			t.Errorf("%s: port %d, TLS %t, problem %v", name, s.Port, s.TLS, problem)
		}
	}
}

func TestTheConfigurationOverridesThePodTemplate(t *testing.T) {
	s, problem := Configure(setWithTLS(), "clientPort: 2379\ntls: {enabled: false}\n", podspec.NoConfigMaps)
	if problem != nil || s.Port != 2379 || s.TLS {
		t.Errorf("plain port: %+v, %v", s, problem)
	}
	if got := explained(t, s, "clientPort").Origin; !golden.Matches(t, "", string(got)) {
		t.Errorf("origin %s", got)
	}
}

// The author of this script meant = and not -eq, which is only for numbers. Most shells report an error and start etcd
// without TLS, but some accept it. etcdroll does not know the shell, so it assumes what the author meant, unless
// config.yaml says otherwise.
func TestTheConfigurationChoosesIfAScriptStartsEtcdWithAndWithoutTLS(t *testing.T) {
	set := setWithTLS()
	set.Spec.Template.Spec.Containers[0].Command = []string{"sh", "-c", `if [ "$TLS" -eq "true" ]; then
		exec etcd --listen-client-urls https://0.0.0.0:2379 --cert-file=/etc/etcd/tls/tls.crt --key-file=/etc/etcd/tls/tls.key
	else exec etcd --listen-client-urls http://0.0.0.0:2379; fi`}
	set.Spec.Template.Spec.Containers[0].Env = []corev1.EnvVar{{Name: "TLS", Value: "true"}}
	if s, problem := Configure(set, noConfigYAML, podspec.NoConfigMaps); problem != nil || !s.TLS {
		t.Errorf("what the author meant: TLS %t, %v", s.TLS, problem)
	}
	if s, problem := Configure(set, "tls: {enabled: false}", podspec.NoConfigMaps); problem != nil || s.TLS || s.Port != 2379 {
		t.Errorf("what the shell does: TLS %t, port %d, %v", s.TLS, s.Port, problem)
	}
}

// The server name is the name that must be in the certificate of a member. {pod} stands for
// the name of its pod.
func TestTheServerNameIsTheAdvertisedHostName(t *testing.T) {
	for url, want := range map[string]string{
		"https://$(POD).etcd.db.svc.cluster.local:2379": "{pod}.etcd.db.svc.cluster.local",
		"https://$(HOSTNAME):2379":                      "{pod}",
		"https://etcd:2379":                             "etcd",
		"https://127.0.0.1:2379,https://etcd.db:2379":   "etcd.db",
		"https://0.0.0.0:2379":                          defaultServerName,
		"https://$(POD_IP):2379":                        defaultServerName,
	} {
		set := setWithTLS()
		etcd := &set.Spec.Template.Spec.Containers[0]
		etcd.Env = append(etcd.Env, corev1.EnvVar{Name: "POD", ValueFrom: &corev1.EnvVarSource{FieldRef: &corev1.ObjectFieldSelector{FieldPath: "metadata.name"}}})
		etcd.Args = append(etcd.Args, "--advertise-client-urls="+url)
		if s, problem := Configure(set, noConfigYAML, podspec.NoConfigMaps); problem != nil || s.ServerName != want {
			t.Errorf("%s: %s, %v", url, s.ServerName, problem)
		}
	}
}

// The readiness probe calls etcdctl with a client certificate. etcdroll uses it too, because the
// certificate of the member itself may be valid for servers only.
func TestTheClientCertificateOfTheProbesIsUsed(t *testing.T) {
	set := setWithTLS()
	spec := &set.Spec.Template.Spec
	spec.Volumes = append(spec.Volumes, corev1.Volume{Name: "client", VolumeSource: corev1.VolumeSource{Secret: &corev1.SecretVolumeSource{SecretName: "client"}}})
	etcd := &spec.Containers[0]
	etcd.VolumeMounts = append(etcd.VolumeMounts, corev1.VolumeMount{Name: "client", MountPath: "/client"})
	etcd.ReadinessProbe = &corev1.Probe{ProbeHandler: corev1.ProbeHandler{Exec: &corev1.ExecAction{Command: []string{
		"/bin/sh", "-c", "etcdctl --cert=/client/tls.crt --key /client/tls.key --cacert=/not/mounted endpoint health"}}}}
	s, problem := Configure(set, noConfigYAML, podspec.NoConfigMaps)
	if problem != nil || s.CertFile != "/client/tls.crt" || s.KeyFile != "/client/tls.key" || s.CAFile != "/etc/etcd/tls/ca.crt" {
		t.Errorf("%s, %s, %s, %v", s.CertFile, s.KeyFile, s.CAFile, problem)
	}
	etcd.Command, etcd.Args = []string{"/launcher"}, nil // hides the flags of etcd
	if s, _ := Configure(set, noConfigYAML, podspec.NoConfigMaps); !s.TLS {
		t.Error("the probe uses a certificate, but etcdroll would use plain HTTP")
	}
}

func TestEveryLimitCanBeConfigured(t *testing.T) {
	s, problem := Configure(etcdSet(3), `
cooldownSeconds: 5
readyTimeoutSeconds: "120"
healthTimeoutSeconds: 20
allowDowntime: true
gates:
  noRecentElection: {quietSeconds: 7}
  caughtUp: {maxLag: 9}
  databaseBelowQuota: {note: 0.5, stop: 0.6}
  templateSafe: {minGraceSeconds: 3, allowEphemeral: "true"}
steps: {replaceWindowSeconds: 4, candidateUpSeconds: 8, slowReadMilliseconds: 250, attempts: 2, moveTries: 4, revisionsPerHour: 6}
`, nil)
	if problem != nil {
		t.Fatal(problem.Message)
	}
	want := snapshot.DefaultLimits()
	want.Cooldown, want.ReadyTimeout, want.HealthTimeout = 5*time.Second, 2*time.Minute, 20*time.Second
	want.AllowDowntime, want.AllowEphemeral = true, true
	want.NoElectionFor, want.MaxLag = 7*time.Second, 9
	want.QuotaNote, want.QuotaStop, want.MinGrace = 0.5, 0.6, 3*time.Second
	want.ReplaceWindow, want.CandidateUp, want.SlowRead = 4*time.Second, 8*time.Second, 250*time.Millisecond
	want.Attempts, want.MoveTries, want.RevisionsPerHour = 2, 4, 6
	if s.Limits != want {
		t.Errorf("got  %+v\nwant %+v", s.Limits, want)
	}
}

// Each config.yaml has a mistake. The message names it.
func TestAnInvalidConfigurationNamesKeyValueAndRemedy(t *testing.T) {
	for _, text := range []string{
		"cooldownSecond: 3",
		"tls: {cafile: /x}",
		"gates: {caughtUp: {lag: 3}}",
		"gates: {unheardOf: {x: 1}}",
		"cooldownSeconds: soon",
		"cooldownSeconds: -1",
		"cooldownSeconds: 1.5",
		"clientPort: 70000",
		"clientPort: .nan",
		"tls: {enabled: maybe}",
		"tls: yes",
		"gates: {databaseBelowQuota: {stop: 2}}",
		"gates: {databaseBelowQuota: {note: 0.9, stop: 0.5}}",
		"stsName: other",
		"namespace: elsewhere",
		"serviceName: [a]",
		"auth: {secretName: 3}",
		"tls: {enabled: false, secretName: s}",
		"tls: {enabled: true}",
		"clientPort: 2379\nclientPort: 2380",
		"cooldownSeconds: 5\n---\nclientPort: 9",
		"  cooldownSeconds: 5\nclientPort: 9",
		"- a",
		"just text",
		"tls: {serverName: '{host}.x'}",
		"a: 1\nb: 2",
		"tls: {enabled: true, secretName: s, caFile: /x}\nclientPort: 9",
		"tls: {enabled: true, certFile: /x}\nclientPort: 9",
		"tls: {enabled: true}\nclientPort: 9",
		"clientPort: 9",
		"auth: root:password",
	} {
		s, problem := Configure(etcdSet(3), text, podspec.NoConfigMaps)
		if problem == nil || problem.Reason != rollout.ReasonConfigInvalid {
			t.Errorf("%q is accepted: %+v", text, s)
			continue
		}
		if !golden.Matches(t, text, problem.Message) {
			t.Errorf("%q: %s", text, problem.Message)
		}
	}
}

func TestAMisplacedPasswordIsNotInTheMessage(t *testing.T) {
	if _, problem := Configure(etcdSet(3), "auth: root:tops3cret", podspec.NoConfigMaps); problem == nil || strings.Contains(problem.Message, "tops3cret") {
		t.Errorf("%v", problem)
	}
}

func TestEmptyGroupsAndKeysAreIgnored(t *testing.T) {
	s, problem := Configure(etcdSet(3), "tls:\ngates:\ncooldownSeconds:\n", podspec.NoConfigMaps)
	if problem != nil || s.Limits != snapshot.DefaultLimits() {
		t.Errorf("%+v, %v", s, problem)
	}
}

// etcdroll still needs limits to finish a replacement that is under way. It cannot know which values of an invalid
// configuration are meant, so it uses none of them.
func TestAnInvalidConfigurationLeavesTheDefaultLimits(t *testing.T) {
	s, problem := Configure(etcdSet(3), "readyTimeoutSeconds: 1\nnonsense: true\n", podspec.NoConfigMaps)
	if problem == nil || s.Limits != snapshot.DefaultLimits() {
		t.Errorf("%+v, %v", s.Limits, problem)
	}
}

// No CA has signed such a certificate, so etcdroll cannot check that it belongs to a member.
func TestCertificatesThatEtcdMakesItselfAreRefused(t *testing.T) {
	set := etcdSet(3)
	set.Spec.Template.Spec.Containers[0].Args = []string{"--auto-tls", "--listen-client-urls=https://0.0.0.0:2379"}
	if _, problem := Configure(set, noConfigYAML, podspec.NoConfigMaps); problem == nil || !strings.Contains(problem.Message, "--auto-tls") {
		t.Errorf("got %v", problem)
	}
}

// By default, the name in a member's certificate contains the name of the service.
func TestTLSWithoutAServiceNeedsAServerName(t *testing.T) {
	set := setWithTLS()
	set.Spec.ServiceName = ""
	if _, problem := Configure(set, noConfigYAML, podspec.NoConfigMaps); problem == nil || !strings.Contains(problem.Message, "tls.serverName") {
		t.Errorf("got %v", problem)
	}
	if _, problem := Configure(set, "tls: {serverName: etcd.example}", podspec.NoConfigMaps); problem != nil {
		t.Errorf("with a fixed name: %v", problem.Message)
	}
}

func TestATemplateWithoutEtcdNeedsPortAndTLSInTheConfiguration(t *testing.T) {
	set := etcdSet(3)
	set.Spec.Template.Spec.Containers = []corev1.Container{{Name: "a"}, {Name: "b"}}
	if _, problem := Configure(set, noConfigYAML, podspec.NoConfigMaps); problem == nil || !strings.Contains(problem.Message, "clientPort") {
		t.Errorf("got %v", problem)
	}
	if _, problem := Configure(set, "clientPort: 2379\ntls: {enabled: false}", podspec.NoConfigMaps); problem != nil {
		t.Errorf("with port and TLS in the configuration: %v", problem.Message)
	}
}

// Only programs in the same pod can reach such an etcd. If one of them is a proxy that makes etcd reachable, the user
// sets clientPort to its port.
func TestAnEtcdThatListensOnLoopbackOnlyIsRefused(t *testing.T) {
	set := etcdSet(3)
	set.Spec.Template.Spec.Containers[0].Args = []string{"--data-dir=/d", "--listen-client-urls=http://localhost:8379,http://[::1]:8379"}
	if _, problem := Configure(set, noConfigYAML, podspec.NoConfigMaps); problem == nil || !strings.Contains(problem.Message, "http://0.0.0.0:8379") {
		t.Errorf("got %v", problem)
	}
	if _, problem := Configure(set, "clientPort: 8379", podspec.NoConfigMaps); problem != nil {
		t.Errorf("behind a proxy: %v", problem.Message)
	}
}

// The start script of the bitnami image enables authentication in etcd if it finds a
// password.
func TestThePasswordIsFoundIfTheImageEnablesAuthentication(t *testing.T) {
	fromSecret := []corev1.EnvFromSource{{SecretRef: &corev1.SecretEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: "root-password"}}}}
	for name, c := range map[string]struct {
		container corev1.Container
		secret    string
		refused   bool
	}{
		"a Secret has it": {
			corev1.Container{Image: "bitnami/etcd:3.6.4", EnvFrom: fromSecret}, "root-password", false},
		"authentication is switched off": {
			corev1.Container{Image: "bitnami/etcd:3.6.4", EnvFrom: fromSecret, Env: []corev1.EnvVar{{Name: "ALLOW_NONE_AUTHENTICATION", Value: "yes"}}}, "", false},
		"it is in no Secret": {
			corev1.Container{Image: "bitnami/etcd:3.6.4", Env: []corev1.EnvVar{{Name: "ETCD_ROOT_PASSWORD", Value: "x"}}}, "", true},
		"the image ignores it": {
			corev1.Container{Image: "quay.io/coreos/etcd:v3.6.4", Env: []corev1.EnvVar{{Name: "ETCD_ROOT_PASSWORD", Value: "x"}}}, "", false},
	} {
		set := etcdSet(3)
		c.container.Name = "etcd"
		c.container.Env = append(c.container.Env, corev1.EnvVar{Name: "ETCD_LISTEN_CLIENT_URLS", Value: "http://0.0.0.0:2379"})
		set.Spec.Template.Spec.Containers = []corev1.Container{c.container}
		s, problem := Configure(set, noConfigYAML, podspec.NoConfigMaps)
		if s.AuthSecret != c.secret || (problem != nil) != c.refused || problem != nil && !golden.Matches(t, name, problem.Message) {
			t.Errorf("%s: Secret %q, problem %v", name, s.AuthSecret, problem)
		}
	}
}

func TestEveryKeyIsExplained(t *testing.T) {
	s := Defaults()
	for _, l := range s.Explain() {
		if l.About == "" || l.Origin == "" {
			t.Errorf("%s: %+v", l.Key, l)
		}
	}
}

// etcdroll sends a password without TLS only if etcd certainly serves plain HTTP on the port, here 2380. It does not know
// the value of $(PORT). But if this is etcd's only address, etcd does not use TLS at all.
func TestAnUnknownHTTPPortCountsOnlyIfItIsTheOnlyOne(t *testing.T) {
	for urls, want := range map[string]bool{"http://$(POD_IP):$(PORT)": true, "https://0.0.0.0:2379,http://$(POD_IP):$(PORT)": false} {
		set := etcdSet(3)
		set.Spec.Template.Spec.Containers[0].Args = []string{"--listen-client-urls=" + urls}
		if got := podspec.OfTemplate(set, 0, podspec.NoConfigMaps).Etcd().ServesPlainHTTP(2380); got != want {
			t.Errorf("%s shows plain HTTP on port 2380: %t, want %t", urls, got, want)
		}
	}
}
