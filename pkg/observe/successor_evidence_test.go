package observe_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// runs lets all pods and the template run this version, and finishes that rollout.
func (c change) runs(version string, snapshot snapshot.Answer, edits ...edit) {
	c.t.Helper()
	spec := &c.StatefulSet.Spec.Template.Spec
	all(append(edits, image("x/etcd:v"+version))...)(spec)
	for _, pod := range c.Pods {
		pod.Spec = *spec.DeepCopy()
	}
	for _, m := range c.Members {
		m.Version, m.MadeSnapshot = version, snapshot
	}
	c.converge()
}

func (c change) then(edits ...edit) change {
	all(edits...)(&c.StatefulSet.Spec.Template.Spec)
	return c
}

// Case ET-45 in test/checks/cases.
func TestAnUpgradeTo36WaitsUntilNoLogHasV2Requests(t *testing.T) {
	to36 := all(image("x/etcd:v3.6.16"), flags("--enable-v2="))
	c := newChange(t, nil, nil)
	c.runs("3.5.35", snapshot.No)
	c.then(to36).expect()
	c.runs("3.5.35", snapshot.Yes, flags("--enable-v2"))
	c.then(to36).expect("V2Entries")
	c.then(image("x/etcd:stable")).expect("VersionUnknown")
	c.runs("3.5.35", snapshot.No)
	c.then(to36).expect("V2Entries")
	c.runs("3.5.35", snapshot.Yes)
	c.runs("3.5.35", snapshot.No) // a restart resets the count
	c.then(to36).expect()
}

func TestAnUpgradeThatHasBegunDoesNotKeepAMemberWithTheV2API(t *testing.T) {
	c := newChange(t, nil, nil)
	c.runs("3.5.35", snapshot.No, flags("--enable-v2"))
	c.Members[2].Version = "3.6.16"
	c.then(image("x/etcd:v3.6.16"), flags("--enable-v2=")).expect()
}

func TestAnUpgradeTo37WaitsForASnapshotOfEachMemberThatHasRun35(t *testing.T) {
	to37 := image("x/etcd:v3.7.3")
	c := newChange(t, nil, nil)
	c.runs("3.6.16", snapshot.No)
	c.then(to37).expect()
	c.runs("3.5.35", snapshot.Yes)
	c.runs("3.6.16", snapshot.No)
	c.Members[1].MadeSnapshot, c.Members[2].MadeSnapshot = snapshot.Yes, snapshot.Yes
	c.then(image("x/etcd:v3.7.4")).expect()
	c.then(to37).expect("SnapshotNeeded")
	c.Members[0].MadeSnapshot = snapshot.Yes
	c.expect()
}

func TestOnlyAMemberThatHasShownItsSnapshotsIsAskedForOne(t *testing.T) {
	to36, to37 := all(image("x/etcd:v3.6.16"), flags("--enable-v2=")), image("x/etcd:v3.7.3")
	c := newChange(t, nil, nil)
	c.runs("3.5.35", snapshot.Unknown, flags("--enable-v2"))
	c.then(to36).expect("V2Entries")
	c.runs("3.5.35", snapshot.Unknown)
	c.then(to36).expect()
	c.runs("3.6.16", snapshot.Unknown)
	c.then(to37).expect()

	c.runs("3.5.35", snapshot.No)
	c.runs("3.6.16", snapshot.Unknown) // a lost answer
	c.then(to37).expect("SnapshotNeeded")
}

func TestANewSecretThatCannotBeReadHoldsTheRolloutAndNoDrain(t *testing.T) {
	ca := peerCA{}.sign(nil)
	secure := flags("--listen-client-urls=https://0.0.0.0:2379", "--cert-file=/tls/tls.crt", "--key-file=/tls/tls.key")
	c := newChange(t, all(secure, secretAt("/tls", "old")), secretAt("/tls", "new"))
	c.Secrets["old"] = ca.secret(nil, ca)
	c.forbid("get secret new")
	if _, d := c.decide(roll.Intent{}); d.Reason != rollout.ReasonCredentialsInvalid {
		t.Errorf("the rollout: %s", d)
	}
	c.expectEviction("")
	c.forbid("get secret old")
	c.expectEviction("")
}

func TestATemplateThatCannotBeUsedHoldsTheRolloutAndNoDrain(t *testing.T) {
	for name, after := range map[string]edit{
		"a forbidden ConfigMap": configMapAt("/conf", "hidden"),
		"no etcd":               container(func(c *corev1.Container) { *c = corev1.Container{Name: "web", Image: "nginx"} }),
	} {
		t.Run(name, func(t *testing.T) {
			c := newChange(t, nil, after)
			c.forbid("get configmap hidden")
			if _, d := c.decide(roll.Intent{}); d.Reason != rollout.ReasonConfigInvalid {
				t.Errorf("the rollout: %s", d)
			}
			c.expectEviction("")
		})
	}
}

func TestTheGatesUseTheVersionThatARehearsalHasFound(t *testing.T) {
	c := newChange(t, nil, nil)
	found := func(target, version string) {
		record := stored.Read(c.StatefulSet.Annotations).Record
		record.Target, record.Done, record.Jobs.Version = target, false, version
		c.StatefulSet.Annotations[keys.AnnotationRollout], _ = stored.EncodeRecord(record)
	}
	c.runs("3.5.35", snapshot.No)
	c.then(image("x/etcd:stable")).expect()
	found(fixture.NewRevision, "3.7")
	if _, d := c.decide(roll.Intent{}); !strings.Contains(d.Message, "3.5.35 to 3.7 skips a minor version; a rehearsal has found") {
		t.Error(d)
	}
	c.expectEviction("")
	found("etcd-earlier", "3.7")
	c.expect()
	c.runs("3.6.16", snapshot.No)
	found(fixture.NewRevision, "3.7")
	c.then(image("x/etcd:stable")).expect("SnapshotNeeded")
}

func TestAnUnreadableSecretOfTheTemplateThatThePodGetsHoldsNoDrain(t *testing.T) {
	c := newChange(t, nil, variablesFrom("tracing"))
	c.forbid("get secret tracing")
	c.expect("ValueUnknown/tracing")
	c.StatefulSet.Spec.UpdateStrategy.Type, c.StatefulSet.Spec.UpdateStrategy.RollingUpdate = "OnDelete", nil
	c.expectEviction("")
}

func TestADrainWaitsForWhatThePodProvablyLacks(t *testing.T) {
	fromConfigMap := container(func(c *corev1.Container) {
		c.EnvFrom = []corev1.EnvFromSource{{ConfigMapRef: &corev1.ConfigMapEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: "tune"}}}}
	})
	c := newChange(t, all(secretAt("/extra", "extra"), fromConfigMap), nil)
	c.Secrets["extra"], c.ConfigMaps["tune"] = &corev1.Secret{}, &corev1.ConfigMap{Data: map[string]string{"ETCD_SNAPSHOT_COUNT": "5"}}
	c.converge()
	c.expectEviction("")
	c.ConfigMaps["tune"].Data["ETCD_SNAPSHOT_COUNT"] = "many"
	c.expectEviction("ConfigMap tune was edited")
	c.expect("FlagsInvalid/snapshot-count")
	c.ConfigMaps["tune"].Data["ETCD_SNAPSHOT_COUNT"] = "6"
	delete(c.Secrets, "extra")
	c.expectEviction("Secret extra, which does not exist")
	c.forbid("get secret extra")
	c.expectEviction("")
}

func TestWhatAWebhookInjectsHoldsNoDrain(t *testing.T) {
	const created = `{"f:spec":{"f:dnsPolicy":{},"f:containers":{"k:{\"name\":\"etcd\"}":{
		"f:env":{"k:{\"name\":\"POD\"}":{}},"f:volumeMounts":{"k:{\"mountPath\":\"/var/lib/etcd\"}":{}}}}}}`
	preStop := func(line ...string) edit {
		return container(func(c *corev1.Container) {
			c.Lifecycle = &corev1.Lifecycle{PreStop: &corev1.LifecycleHandler{Exec: &corev1.ExecAction{Command: line}}}
		})
	}
	sidecar := func(s *corev1.PodSpec) {
		s.Containers = append(s.Containers, corev1.Container{Name: "proxy"})
		variablesFrom("gone")(&corev1.PodSpec{Containers: s.Containers[1:]})
	}
	for name, test := range map[string]struct {
		inject   edit
		unmarked string // the refusal if the pod has no managedFields
		refusal  string
	}{
		"a Secret and a mirror": {all(secretAt("/mesh", "gone"), image("mirror.example/etcd@sha256:1")), "Secret gone", ""},
		"a sidecar":             {sidecar, "Secret gone", ""},
		"a hook":                {preStop("/mesh/drain"), "TemplateSafe", ""},
		"a hook that harms":     {preStop("rm", "-rf", "/var/lib/etcd/data"), "TemplateSafe", "TemplateSafe"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newChange(t, nil, nil)
			for _, pod := range c.Pods {
				test.inject(&pod.Spec)
			}
			c.expectEviction(test.unmarked)
			for _, pod := range c.Pods {
				pod.ManagedFields = []metav1.ManagedFieldsEntry{{FieldsV1: metav1.NewFieldsV1(created)}}
			}
			c.expectEviction(test.refusal)
		})
	}
}

// configuredByFile is a cluster with peer TLS, whose pods have their settings from the ConfigMap etcd-aaa.
func configuredByFile(t *testing.T, after edit) change {
	fromFile := container(func(c *corev1.Container) { c.Args = []string{"--config-file=/conf/etcd.yaml"} })
	c := newChange(t, all(fromFile, configMapAt("/conf", "etcd-aaa"), secretAt("/tls", "peers")), after)
	c.listPeersAs("https")
	c.forbid("get secret peers")
	c.ConfigMaps["etcd-aaa"] = configFile("/var/lib/etcd/data", "tls.crt")
	return c
}

func configFile(dir, certificate string) *corev1.ConfigMap {
	return &corev1.ConfigMap{Data: map[string]string{"etcd.yaml": "name: {etcd-0: etcd-0, etcd-1: etcd-1, etcd-2: etcd-2}\n" +
		"listen-client-urls: http://0.0.0.0:2379\nlisten-peer-urls: https://0.0.0.0:2380\ndata-dir: " + dir +
		"\npeer-transport-security: {key-file: /tls/tls.key, cert-file: /tls/" + certificate + "}"}}
}

func TestAfterAConfigMapIsPrunedTheRecordDecidesOrTheRefusalNamesIt(t *testing.T) {
	for _, test := range []struct {
		isRecorded         bool
		certificate, words string
	}{
		{false, "tls.crt", "ConfigMap etcd-aaa, from which"},
		{true, "tls.crt", "may now replace"},
		{true, "other.crt", "PeerCertificateUnknown"},
	} {
		c := configuredByFile(t, nil)
		if test.isRecorded {
			c.converge()
		}
		c.ConfigMaps["etcd-bbb"] = configFile("/var/lib/etcd/data", test.certificate)
		delete(c.ConfigMaps, "etcd-aaa")
		_, d := c.then(configMapAt("/conf", "etcd-bbb")).decide(roll.Intent{})
		if got := fmt.Sprint(d.Message, d.Write.Record.Findings); !strings.Contains(got, test.words) {
			t.Errorf("%+v: %s", test, got)
		}
	}
}

func TestARefusalNamesTheEditedConfigMap(t *testing.T) {
	const edited = "ConfigMap etcd-aaa was edited after etcd-2 had first read it"
	c := configuredByFile(t, nil)
	c.converge()
	c.ConfigMaps["etcd-aaa"] = configFile("/var/lib/etcd/other", "tls.crt")
	if d := c.expect("DataMoves"); !strings.Contains(d.Message, edited) {
		t.Error(d)
	}
	*c.Members[2] = fixture.Unreachable()
	if s, _ := c.decide(roll.Intent{}); !strings.Contains(s.Members[2].Detail, edited) {
		t.Error(s.Members[2].Detail)
	}
}

// Case ET-45 in test/checks/cases.
func TestWhatProvablyCannotStartIsRefused(t *testing.T) {
	get := func(scheme corev1.URIScheme, port int32) *corev1.Probe {
		return &corev1.Probe{ProbeHandler: corev1.ProbeHandler{HTTPGet: &corev1.HTTPGetAction{Scheme: scheme, Port: intstr.FromInt32(port)}}}
	}
	named := &corev1.Probe{ProbeHandler: corev1.ProbeHandler{TCPSocket: &corev1.TCPSocketAction{Port: intstr.FromString("absent")}}}
	liveness := func(p *corev1.Probe) edit { return container(func(c *corev1.Container) { c.LivenessProbe = p }) }
	sidecar := func(s *corev1.PodSpec) { s.Containers = append(s.Containers, corev1.Container{Name: "proxy"}) }
	words := func(words ...string) edit {
		return container(func(c *corev1.Container) { c.Args = append(c.Args, words...) })
	}
	for name, test := range map[string]struct {
		before, after edit
		want          string
	}{
		"a misspelt flag":           {nil, flags("--auto-compaction-retension=1h"), "FlagsInvalid/auto-compaction-retension"},
		"also in a script":          {nil, all(flags("--bogus"), inScript("")), "FlagsInvalid/bogus"},
		"a number as Helm has it":   {nil, flags("--snapshot-count=1e+06"), "FlagsInvalid/snapshot-count"},
		"also in a variable":        {nil, variable("ETCD_SNAPSHOT_COUNT", "1e+06"), "FlagsInvalid/snapshot-count"},
		"a bool in two words":       {nil, words("--enable-pprof", "true"), "FlagsInvalid/enable-pprof"},
		"an unknown log level":      {nil, flags("--log-level=loud"), "FlagsInvalid/log-level"},
		"a log level of 3.7":        {nil, flags("--log-level=warning"), "FlagsInvalid/log-level"},
		"no heartbeat":              {nil, flags("--heartbeat-interval=0"), "FlagsInvalid/heartbeat-interval"},
		"a flag without dashes":     {nil, words("log-level=warn"), "FlagsInvalid/log-level"},
		"an empty argument":         {nil, words(""), "FlagsInvalid"},
		"no advertised URL":         {flags("--advertise-client-urls=http://etcd:2379"), flags("--advertise-client-urls="), "FlagsInvalid/advertise-client-urls"},
		"two listeners on one port": {nil, flags("--listen-metrics-urls=http://127.0.0.1:2380"), "FlagsInvalid/listen-metrics-urls"},
		"a probe with HTTPS":        {nil, liveness(get("HTTPS", 2379)), "ProbeCannotPass/livenessProbe"},
		"a probe without listener":  {nil, liveness(get("", 2382)), "ProbeCannotPass/livenessProbe"},
		"a flag without its value":  {nil, words("--snapshot-count"), "FlagsInvalid/snapshot-count"},
		"a name to listen on":       {nil, flags("--listen-metrics-urls=http://etcd:2381"), "FlagsInvalid/listen-metrics-urls"},
		"no version of TLS":         {nil, flags("--tls-min-version=TLS1.3", "--tls-max-version=TLS1.2"), "FlagsInvalid/tls-min-version"},
		"HTTP has moved":            {liveness(get("", 2379)), flags("--listen-client-http-urls=http://0.0.0.0:2390"), "ProbeCannotPass/livenessProbe"},
		"gRPC on the peer port":     {nil, liveness(&corev1.Probe{ProbeHandler: corev1.ProbeHandler{GRPC: &corev1.GRPCAction{Port: 2380}}}), "ProbeCannotPass/livenessProbe"},
		"a port without its name":   {nil, container(func(c *corev1.Container) { c.StartupProbe = named }), "ProbeCannotPass/startupProbe"},

		"gRPC on the client port":   {nil, liveness(&corev1.Probe{ProbeHandler: corev1.ProbeHandler{GRPC: &corev1.GRPCAction{Port: 2379}}}), ""},
		"that log level in 3.7":     {nil, all(flags("--log-level=warning"), image("x/etcd:v3.7.3")), ""},
		"a value in two words":      {nil, words("--snapshot-count", "5"), ""},
		"an unknown variable":       {nil, variable("ETCD_BOGUS", "1"), ""},
		"a flag that runs already":  {flags("--of-a-fork"), flags("--log-level=warn"), ""},
		"a flag of a newer release": {nil, all(flags("--bogus"), image("x/etcd:v3.6.99")), ""},
		"a flag of any release":     {nil, all(flags("--bogus"), image("x/etcd:stable")), ""},
		"a port that may be reused": {nil, flags("--listen-metrics-urls=http://0.0.0.0:2380", "--socket-reuse-port"), ""},
		"a probe for a sidecar":     {nil, all(liveness(get("", 2382)), sidecar), ""},
		"a probe for a helper":      {nil, all(liveness(get("", 2382)), inScript("helper &")), ""},
	} {
		t.Run(name, func(t *testing.T) { newChange(t, test.before, test.after).expect(strings.Fields(test.want)...) })
	}
}

func TestASecondMemberWaitsUntilANewLivenessProbeCouldHaveKilledTheFirst(t *testing.T) {
	probe := &corev1.Probe{ProbeHandler: corev1.ProbeHandler{Exec: &corev1.ExecAction{Command: []string{"check"}}}, InitialDelaySeconds: 7200}
	for _, isProven := range []bool{false, true} {
		c := newChange(t, nil, container(func(c *corev1.Container) {
			if c.LivenessProbe = probe; isProven {
				c.ReadinessProbe = probe
			}
		}))
		c.expect()
		c.Pods["etcd-2"].Spec, c.Pods["etcd-2"].Labels[keys.PodRevisionLabel] = c.StatefulSet.Spec.Template.Spec, fixture.NewRevision
		if _, d := c.decide(roll.Intent{}); (d.Reason == rollout.ReasonCoolingDown) == isProven {
			t.Errorf("proven %t: %s", isProven, d)
		}
		c.Now = c.Now.Add(2 * time.Hour)
		c.expect()
	}
}
