package observe_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd/members"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

func parsed[T any](t *testing.T, fields string) (value T) {
	t.Helper()
	if err := yaml.UnmarshalStrict([]byte("{"+fields+"}"), &value); err != nil {
		t.Fatal(err)
	}
	return value
}

// withService also gives the pods the label tier=store, which the template lacks.
func (c change) withService(name, spec string) change {
	c.Services = []corev1.Service{{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: parsed[corev1.ServiceSpec](c.t, spec)}}
	for _, pod := range c.Pods {
		pod.Labels["tier"], pod.Labels[appsv1.StatefulSetPodNameLabel] = "store", pod.Name
	}
	return c
}

// expectNote checks that the change passes, with these words in the note of the gate or in a warning; "" means without a note.
func (c change) expectNote(words string) {
	c.t.Helper()
	d := c.expect()
	note := d.Verdict.Get(guard.ChangeSafe).Note
	if d.Write != nil && len(d.Write.Record.Remarks.Warnings) > 0 {
		note += "warning: " + strings.Join(d.Write.Record.Remarks.Warnings, "; ")
	}
	if !strings.Contains(note, words) || words == "" && note != "" {
		c.t.Errorf("note %q, want %q", note, words)
	}
}

const (
	byLabel  = `selector: {tier: store}, ports: [{port: 2379}]`
	byName   = `selector: {app: etcd}, ports: [{port: 2379, targetPort: client}]`
	byNumber = `selector: {app: etcd}, ports: [{port: 80, targetPort: 2379}]`
	headless = `clusterIP: None, `
)

// Case ET-45 in test/checks/cases.
func TestWhoeverReachedTheOldPodThroughAServiceReachesTheNewOne(t *testing.T) {
	renamed := container(func(c *corev1.Container) { c.Ports[0].Name = "tcp-client" })
	renumbered := container(func(c *corev1.Container) { c.Ports[0].ContainerPort = 2479 })
	moved := all(flags("--listen-client-urls=http://0.0.0.0:2479"), renumbered)
	sidecar := func(port string) edit {
		return func(s *corev1.PodSpec) {
			s.Containers = append(s.Containers[:1], parsed[corev1.Container](t, "name: proxy, ports: [{"+port+"}]"))
		}
	}
	const toProxy = `selector: {app: etcd}, ports: [{port: 2379, targetPort: proxy}]`
	const onePod = `selector: {statefulset.kubernetes.io/pod-name: etcd-0}, ports: [{port: 2379, targetPort: client}]`
	for name, test := range map[string]struct {
		service       string
		before, after edit
		refused       bool
	}{
		"a dropped label":                {byLabel, nil, nil, true},
		"also without a cluster address": {headless + `selector: {tier: store}`, nil, nil, true},
		"a renamed port":                 {byName, nil, renamed, true},
		"also for the last pod alone":    {onePod, nil, renamed, true},
		"also for SRV discovery":         {headless + strings.Replace(byName, "{port", "{name: etcd-client, port", 1), nil, renamed, true},
		"a name for another number":      {byName, nil, renumbered, true},
		"a port for UDP":                 {byName, nil, container(func(c *corev1.Container) { c.Ports[0].Protocol = "UDP" }), true},
		"a moved listener":               {byNumber, nil, moved, true},
		"or one that names the old port": {byNumber, sidecar("containerPort: 2379"), moved, true},
		"also beside a sidecar":          {byNumber, sidecar("containerPort: 9000"), moved, true},
		"also if nothing translates":     {headless + byName, nil, moved, true},
		"a proxy that loses its port":    {toProxy, sidecar("name: proxy, containerPort: 9000"), sidecar("containerPort: 9000"), true},

		"a label that nothing selects":      {byName, nil, nil, false},
		"the label of one pod":              {onePod, nil, nil, false},
		"a Service for metrics":             {`selector: {tier: store}, ports: [{port: 2381}]`, nil, nil, false},
		"a Service of other pods":           {`selector: {app: other}, ports: [{port: 2379}]`, nil, moved, false},
		"a Service without selector":        {`ports: [{port: 2379}]`, nil, moved, false},
		"an external name":                  {`type: ExternalName, ` + byLabel, nil, nil, false},
		"a Service that never worked":       {`selector: {tier: store}, ports: [{port: 2379, targetPort: typo}]`, nil, nil, false},
		"a Service that has changed too":    {strings.Replace(byName, "client", "tcp-client", 1), nil, renamed, false},
		"a headless one that has":           {headless + strings.Replace(byName, "2379", "2479", 1), nil, moved, false},
		"a name that no Service uses":       {byNumber, nil, renamed, false},
		"a name that DNS does not need":     {headless + byName, nil, renamed, false},
		"a name that follows its listener":  {byName, nil, moved, false},
		"a second listener":                 {byNumber, nil, flags("--listen-client-urls=http://0.0.0.0:2479,http://0.0.0.0:2379"), false},
		"a proxy that takes the port":       {byNumber, nil, all(moved, sidecar("containerPort: 2379")), false},
		"a proxy that stays as the pod has": {toProxy, sidecar("name: proxy, containerPort: 9000"), renamed, false},
	} {
		t.Run(name, func(t *testing.T) {
			if c := newChange(t, test.before, test.after).withService("clients", test.service); test.refused {
				c.expect("ServiceLosesPod/clients")
				c.expectBlock(false)
				c.expectEviction("")
			} else {
				c.expect()
			}
		})
	}
	newChange(t, nil, nil).withService("etcd", headless+`selector: {tier: store}, ports: [{port: 2380}]`).expect("ServiceLosesPod/etcd")
}

func TestALabelThatAnotherProgramHasSetIsNotLost(t *testing.T) {
	for created, want := range map[string]string{`"f:app":{}`: "", `"f:app":{},"f:tier":{}`: "ServiceLosesPod/clients"} {
		c := newChange(t, nil, nil).withService("clients", byLabel)
		for _, pod := range c.Pods {
			fields := metav1.NewFieldsV1(`{"f:metadata":{"f:labels":{` + created + `}},"f:spec":{"f:dnsPolicy":{}}}`)
			pod.ManagedFields = []metav1.ManagedFieldsEntry{{FieldsV1: fields}}
		}
		c.expect(strings.Fields(want)...)
	}
}

func TestServicesAreListedOnceAndOnlyIfThePodLosesSomething(t *testing.T) {
	c := newChange(t, nil, image("registry.example/etcd:v3.6.17"))
	c.StatefulSet.Spec.Template.Labels["team"] = "platform"
	c.expectNote("")
	c.withService("clients", byLabel).expect("ServiceLosesPod/clients")
	if n := c.Count("list services"); n != 1 {
		t.Errorf("%d requests", n)
	}
	c.forbid("list services")
	c.expectNote("chart value services")

	c.Fails["list services"] = []error{errors.New("timeout")}
	observer := observe.Observer{API: c.Cluster, NewEtcdAPI: func(snapshot.Limits) members.API { return c.Cluster }, Clock: time.Now}
	if _, d, err := observer.Decide(t.Context(), events.Target{Namespace: "db", Name: "etcd"}, roll.Intent{}); err == nil {
		t.Errorf("after a timeout: %s", d)
	}
}

func TestAServiceHoldsNeitherARepairNorAnOverriddenChange(t *testing.T) {
	c := newChange(t, nil, nil).withService("clients", byLabel)
	c.StatefulSet.Annotations[keys.AnnotationOverride] = "gate=ChangeSafe,finding=ServiceLosesPod/clients,revision=etcd-b,until=2030-01-01T00:00:00Z,reason=unused"
	c.expect()

	c = newChange(t, nil, nil).withService("clients", byLabel)
	broken := &c.Pods["etcd-2"].Status
	broken.Conditions[0].Status = corev1.ConditionFalse
	broken.ContainerStatuses[0].State = corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "CrashLoopBackOff"}}
	*c.Members[2], c.MayDelete = fixture.Unreachable(), true
	c.StatefulSet.Status.CurrentRevision = fixture.NewRevision
	c.expect()
}

// Case ET-45 in test/checks/cases.
func TestAnAdvertisedURLMustStayAnAddress(t *testing.T) {
	url := func(text string) edit { return flags("--advertise-client-urls=" + text) }
	inVariable := func(text string) edit { return all(url(""), variable("ETCD_ADVERTISE_CLIENT_URLS", text)) }
	podIP := container(func(c *corev1.Container) {
		c.Env = append(c.Env, parsed[corev1.EnvVar](t, "name: IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}"))
	})
	good := url("http://$(POD).etcd.db.svc:2379")
	for name, test := range map[string]struct {
		after   edit
		refused bool
	}{
		"a misspelt variable":       {url("http://$(POD_NAME).etcd:2379"), true},
		"a variable of the runtime": {url("http://$(HOSTNAME).etcd:2379"), true},
		"a variable that follows":   {all(inVariable("http://$(IP):2379"), podIP), true},
		"the syntax of a shell":     {url("http://$POD.etcd:2379"), true},
		"a typo in a script":        {all(url("http://${POD_NAME}.etcd:2379"), inScript("")), true},
		"any address":               {url("http://0.0.0.0:2379"), true},
		"localhost":                 {url("http://localhost:2379"), true},
		"another namespace":         {url("http://$(POD).etcd.staging.svc:2379"), true},
		"the port of the peers":     {url("http://$(POD).etcd.db.svc:2380"), true},
		"another Service, in short": {url("http://$(POD).etcd-headless:2379"), true},
		"and with the namespace":    {url("http://$(POD).peers.db:2379"), true},
		"another port, in short":    {url("http://$(POD).etcd:2397"), true},
		"another scheme":            {all(podIP, url("https://$(IP):2379")), true},

		"the full name":           {url("http://$(POD).etcd.db.svc.cluster.local.:2379"), false},
		"the address of the pod":  {all(podIP, inVariable("http://$(IP):2379")), false},
		"also in IPv6":            {all(podIP, url("http://[$(IP)]:2379")), false},
		"a private domain":        {url("http://$(POD).etcd.internal:80"), false},
		"a load balancer":         {url("https://etcd.example.com:443"), false},
		"a Service for each pod":  {url("http://$(POD).db.svc.cluster.local:80"), false},
		"localhost in addition":   {url("http://$(POD).etcd:2379,http://127.0.0.1:2379"), false},
		"a variable of a Service": {url("http://$(CLIENTS_SERVICE_HOST):2379"), false},
		"a variable of a Secret":  {all(variablesFrom("names"), url("http://$(HOST):2379")), false},
		"a command in a script":   {all(url("http://$(hostname).etcd:2379"), inScript("")), false},
		"HOSTNAME in a script":    {all(url("http://${HOSTNAME}.etcd:2379"), inScript("")), false},
		"a Secret in a script":    {all(variablesFrom("names"), url("http://${HOST}.etcd:2379"), inScript("")), false},
		"a file in a script":      {all(url("http://${HOST}.etcd:2379"), inScript(". /etc/names")), false},
	} {
		t.Run(name, func(t *testing.T) {
			c := newChange(t, good, test.after)
			c.Secrets["names"] = &corev1.Secret{}
			if test.refused {
				c.expect("ClientURLInvalid")
			} else {
				c.expect()
			}
		})
	}
	t.Run("a flaw that runs already", func(t *testing.T) {
		newChange(t, url("http://0.0.0.0:2379"), url("http://localhost:2379")).expect()
	})
	t.Run("the way back to such a flaw", func(t *testing.T) {
		c := newChange(t, url("http://0.0.0.0:2379"), nil)
		c.StatefulSet.Status.UpdateRevision, c.Pods["etcd-2"].Labels[keys.PodRevisionLabel] = fixture.OldRevision, fixture.NewRevision
		good(&c.Pods["etcd-2"].Spec)
		c.expect()
	})
}
