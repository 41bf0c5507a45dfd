package observe

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/observe/observetest"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// runs lets all pods and the template run this version, and finishes that rollout.
func (c change) runs(version string, snapshot guard.Answer, edits ...edit) {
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

// Case ET-45 in test/cases.
func TestAnUpgradeTo36WaitsUntilNoLogHasV2Requests(t *testing.T) {
	to36 := all(image("x/etcd:v3.6.16"), flags("--enable-v2="))
	c := newChange(t, nil, nil)
	c.runs("3.5.35", guard.No)
	c.then(to36).expect()
	c.runs("3.5.35", guard.Yes, flags("--enable-v2"))
	c.then(to36).expect("V2Entries")
	c.then(image("x/etcd:stable")).expect("VersionUnknown")
	c.runs("3.5.35", guard.No)
	c.then(to36).expect("V2Entries")
	c.runs("3.5.35", guard.Yes)
	c.runs("3.5.35", guard.No) // a restart resets the count
	c.then(to36).expect()
}

func TestAnUpgradeThatHasBegunDoesNotKeepAMemberWithTheV2API(t *testing.T) {
	c := newChange(t, nil, nil)
	c.runs("3.5.35", guard.No, flags("--enable-v2"))
	c.Members[2].Version = "3.6.16"
	c.then(image("x/etcd:v3.6.16"), flags("--enable-v2=")).expect()
}

func TestAnUpgradeTo37WaitsForASnapshotOfEachMemberThatHasRun35(t *testing.T) {
	to37 := image("x/etcd:v3.7.3")
	c := newChange(t, nil, nil)
	c.runs("3.6.16", guard.No)
	c.then(to37).expect()
	c.runs("3.5.35", guard.Yes)
	c.runs("3.6.16", guard.No)
	c.Members[1].MadeSnapshot, c.Members[2].MadeSnapshot = guard.Yes, guard.Yes
	c.then(to37).expect("SnapshotNeeded")
	c.Members[0].MadeSnapshot = guard.Yes
	c.expect()
}

func TestOnlyAMemberThatHasShownItsSnapshotsIsAskedForOne(t *testing.T) {
	to36, to37 := all(image("x/etcd:v3.6.16"), flags("--enable-v2=")), image("x/etcd:v3.7.3")
	c := newChange(t, nil, nil)
	c.runs("3.5.35", guard.Unknown, flags("--enable-v2"))
	c.then(to36).expect("V2Entries")
	c.runs("3.5.35", guard.Unknown)
	c.then(to36).expect()
	c.runs("3.6.16", guard.Unknown)
	c.then(to37).expect()

	c.runs("3.5.35", guard.No)
	c.runs("3.6.16", guard.Unknown) // a lost answer
	c.then(to37).expect("SnapshotNeeded")
}

func TestANewSecretThatCannotBeReadHoldsTheRolloutAndNoDrain(t *testing.T) {
	ca := peerCA{}.sign(nil)
	secure := flags("--listen-client-urls=https://0.0.0.0:2379", "--cert-file=/tls/tls.crt", "--key-file=/tls/tls.key")
	c := newChange(t, all(secure, secretAt("/tls", "old")), secretAt("/tls", "new"))
	c.Secrets["old"] = ca.secret(nil, ca)
	c.forbid("get secret new")
	if _, d := c.decide(roll.Intent{}); d.Reason != roll.ReasonCredentialsInvalid {
		t.Errorf("the rollout: %s", d)
	}
	c.expectEviction("")
	c.forbid("get secret old")
	c.expectEviction("no right to get Secret")
}

func TestAnUnreadableSecretOfTheTemplateThatThePodGetsHoldsNoDrain(t *testing.T) {
	c := newChange(t, nil, variablesFrom("tracing"))
	c.forbid("get secret tracing")
	c.expect("ValueUnknown/tracing")
	c.StatefulSet.Spec.UpdateStrategy.Type, c.StatefulSet.Spec.UpdateStrategy.RollingUpdate = "OnDelete", nil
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

func TestARefusalNamesThePrunedConfigMap(t *testing.T) {
	fromFile := container(func(c *corev1.Container) { c.Args = []string{"--config-file=/conf/etcd.yaml"} })
	c := newChange(t, all(fromFile, configMapAt("/conf", "etcd-aaa")), configMapAt("/conf", "etcd-bbb"))
	c.ConfigMaps["etcd-bbb"] = &corev1.ConfigMap{Data: map[string]string{"etcd.yaml": "name: {etcd-0: etcd-0, etcd-1: etcd-1, etcd-2: etcd-2}\n" +
		"data-dir: /var/lib/etcd/data\nlisten-client-urls: http://0.0.0.0:2379\nlisten-peer-urls: http://0.0.0.0:2380"}}
	if _, d := c.decide(roll.Intent{}); d.Outcome != roll.Blocked || !strings.Contains(d.Message, "ConfigMap etcd-aaa, from which") {
		t.Error(d)
	}
}

// Case ET-45 in test/cases.
func TestWhatProvablyCannotStartIsRefused(t *testing.T) {
	get := func(scheme corev1.URIScheme, port int32) *corev1.Probe {
		return &corev1.Probe{ProbeHandler: corev1.ProbeHandler{HTTPGet: &corev1.HTTPGetAction{Scheme: scheme, Port: intstr.FromInt32(port)}}}
	}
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
		"two listeners on one port": {nil, flags("--listen-metrics-urls=http://127.0.0.1:2380"), "FlagsInvalid/listen-metrics-urls"},
		"a probe with HTTPS":        {nil, liveness(get("HTTPS", 2379)), "ProbeCannotPass/livenessProbe"},
		"a probe without listener":  {nil, liveness(get("", 2382)), "ProbeCannotPass/livenessProbe"},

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
		c.Pods["etcd-2"].Spec, c.Pods["etcd-2"].Labels[events.PodRevisionLabel] = c.StatefulSet.Spec.Template.Spec, observetest.NewRevision
		if _, d := c.decide(roll.Intent{}); (d.Reason == roll.ReasonCoolingDown) == isProven {
			t.Errorf("proven %t: %s", isProven, d)
		}
		c.Now = c.Now.Add(2 * time.Hour)
		c.expect()
	}
}
