package observe_test

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// Case ET-45 in test/checks/cases.
func TestALoweredMemoryLimitMustHoldTheLiveHeap(t *testing.T) {
	resources := func(size string) corev1.ResourceRequirements {
		return parsed[corev1.ResourceRequirements](t, "limits: {memory: "+size+"}")
	}
	limit := func(size string) edit { return container(func(c *corev1.Container) { c.Resources = resources(size) }) }
	using := func(before, after edit) change { // etcd-0 has 100Mi of live heap, with the default GOGC
		c := newChange(t, before, after)
		for _, m := range c.Members {
			m.Memory = snapshot.Memory{Heap: 15 << 20, HeapGoal: 20 << 20, Resident: 40 << 20}
		}
		c.Members[0].Memory = snapshot.Memory{Heap: 180 << 20, HeapGoal: 200 << 20, Resident: 400 << 20}
		return c
	}
	using(nil, limit("90Mi")).expect("MemoryTooLow")
	using(nil, func(s *corev1.PodSpec) { s.Resources = new(resources("90Mi")) }).expect("MemoryTooLow")
	using(limit("1Gi"), limit("110Mi")).expectNote("warning")
	using(limit("1Gi"), limit("300Mi")).expectNote("warning")
	using(limit("1Gi"), limit("500Mi")).expectNote("")
	using(limit("80Mi"), limit("90Mi")).expectNote("")
	using(variable("GOGC", "300"), limit("90Mi")).expectNote("warning")
	using(variable("GOGC", "off"), limit("90Mi")).expectNote("not checked")
	newChange(t, nil, limit("90Mi")).expectNote("not checked")

	c := using(limit("1Gi"), limit("90Mi"))
	c.Pods["etcd-0"].Annotations = map[string]string{"vpaUpdates": "Pod resources updated by etcd: container 0: memory limit"}
	c.expectNote("Autoscaler")
	c.Pods["etcd-0"].Annotations = map[string]string{"vpaInPlaceUpdated": "true"}
	c.expectNote("Autoscaler")
	c.expectEviction("")

	for want, before := range map[string]edit{"90Mi instead of 1Gi": limit("1Gi"), "90Mi instead of none": nil} {
		if message := using(before, limit("90Mi")).expect("MemoryTooLow").Message; !strings.Contains(message, want) {
			t.Errorf("the refusal lacks %q: %s", want, message)
		}
	}

	c = using(limit("1Gi"), limit("90Mi"))
	c.expectBlock(false)
	c.expectEviction("")
	record, err := stored.EncodeRecord(c.expect("MemoryTooLow").Write.Record)
	if err != nil {
		t.Fatal(err)
	}
	c.StatefulSet.Annotations[keys.AnnotationRollout], c.Members[0].Memory = record, snapshot.Memory{}
	c.expect("MemoryTooLow") // a lost answer
	c.Members[0].Memory = c.Members[1].Memory
	c.expect()
}

// Case ET-45 in test/checks/cases.
func TestARemedyForAnotherUserCountsOnlyWhereItWorks(t *testing.T) {
	security := func(fields string) edit {
		return func(s *corev1.PodSpec) { s.SecurityContext = new(parsed[corev1.PodSecurityContext](t, fields)) }
	}
	chown := func(fields string) edit {
		return func(s *corev1.PodSpec) {
			s.InitContainers = []corev1.Container{parsed[corev1.Container](t, `name: own, command: [chown, -R, "2", /d], `+fields)}
		}
	}
	powerless := container(func(c *corev1.Container) {
		c.SecurityContext = new(parsed[corev1.SecurityContext](t, "capabilities: {drop: [ALL]}"))
	})
	const hostPath, local, disk = "hostPath: {path: /d}", "local: {path: /d}", "csi: {fsType: ext4}, accessModes: [ReadWriteOnce]"
	first, second, withGroup := security("runAsUser: 1, fsGroup: 1"), security("runAsUser: 2"), security("runAsUser: 2, fsGroup: 2")
	for name, test := range map[string]struct {
		volume        string
		before, after edit
		refused       bool
		words         string // of the refusal or the note
	}{
		"fsGroup on hostPath":        {hostPath, first, withGroup, true, "ignores fsGroup on hostPath"},
		"fsGroup on NFS":             {"nfs: {path: /d}", first, withGroup, true, "ignores fsGroup on NFS"},
		"the image ran as root":      {hostPath, image("quay.io/coreos/etcd:v3.6.16"), withGroup, true, "hostPath"},
		"an image that is not known": {hostPath, nil, withGroup, true, "ignores fsGroup on hostPath"},
		"no fsGroup on hostPath":     {hostPath, first, second, true, "chown"},
		"no fsGroup on a disk":       {disk, first, second, true, "set securityContext.fsGroup"},
		"a policy that skips files":  {local, first, security("runAsUser: 2, fsGroup: 1, fsGroupChangePolicy: OnRootMismatch"), true, "OnRootMismatch"},
		"chown without root":         {hostPath, first, all(second, chown("")), true, "as root"},
		"chown to another user":      {hostPath, first, all(security("runAsUser: 3"), chown("securityContext: {runAsUser: 0}")), true, "to user 3"},
		"root without capabilities":  {hostPath, first, all(security("runAsUser: 0"), powerless), true, "user 0"},

		"fsGroup on a local volume":    {local, first, withGroup, false, ""},
		"fsGroup on an unknown volume": {"", first, withGroup, false, "applies fsGroup"},
		"that policy with a new group": {disk, first, security("runAsUser: 2, fsGroup: 2, fsGroupChangePolicy: OnRootMismatch"), false, ""},
		"chown as root":                {hostPath, first, all(second, chown("securityContext: {runAsUser: 0}")), false, ""},
		"root":                         {hostPath, first, security("runAsUser: 0"), false, ""},
		"the user of Bitnami's image":  {hostPath, image(bitnami), security("runAsUser: 1001"), false, ""},
		"maybe the user of the image":  {local, nil, withGroup, false, "user of the running image"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newChange(t, test.before, test.after)
			c.Volumes = map[string]corev1.PersistentVolumeSpec{}
			for pod := range c.Pods {
				c.Volumes["data-"+pod] = parsed[corev1.PersistentVolumeSpec](t, test.volume)
			}
			if !test.refused {
				c.expectNote(test.words)
				return
			}
			message := c.expect("DataNotWritable/runAsUser").Message
			if !strings.Contains(message, test.words) || strings.Contains(message, "set securityContext.fsGroup") != (test.volume == disk) {
				t.Error(message)
			}
		})
	}
	for owned, want := range map[string][]string{`"f:runAsUser":{}`: {"DataNotWritable/runAsUser"}, ``: nil} {
		t.Run("a user is dropped, and the template had: "+owned, func(t *testing.T) {
			c := newChange(t, all(first, powerless, image("quay.io/coreos/etcd:v3.6.16")), security(""))
			for _, pod := range c.Pods {
				fields := `metadata: {managedFields: [{fieldsV1: {"f:spec": {"f:securityContext": {` + owned + `}}}}]}`
				pod.ManagedFields = parsed[corev1.Pod](t, fields).ManagedFields
			}
			c.expect(want...)
		})
	}
	t.Run("the user that the status of the pod shows", func(t *testing.T) {
		c := newChange(t, nil, second)
		for _, pod := range c.Pods {
			pod.Status.ContainerStatuses[0].User = &corev1.ContainerUser{Linux: &corev1.LinuxContainerUser{UID: 2}}
		}
		c.expectNote("")
	})
}

// Case ET-45 in test/checks/cases.
func TestAnUnchangedProbeIsNotProvenIfItsListenerChanges(t *testing.T) {
	const https, metrics, command = "httpGet: {scheme: HTTPS, port: 2379}", "httpGet: {port: 2381}", "exec: {command: [check]}"
	secure := all(secretAt("/tls", "old"), flags("--listen-client-urls=https://0.0.0.0:2379", "--listen-metrics-urls=http://0.0.0.0:2381",
		"--cert-file=/tls/tls.crt", "--key-file=/tls/tls.key"))
	mutual, ca := flags("--trusted-ca-file=/tls/ca.crt"), peerCA{}.sign(nil)
	for name, test := range map[string]struct {
		probe   string
		after   edit
		finding string
		waits   bool
	}{
		"the kubelet has no certificate": {https, mutual, "ProbeCannotPass/livenessProbe", true},
		"a command may have one":         {command, mutual, "", true},
		"or may not trust a new one":     {command, secretAt("/tls", "new"), "", true},
		"another version of TLS":         {https, flags("--tls-min-version=TLS1.3"), "", true},
		"another listener changes":       {metrics, mutual, "", false},
		"no listener changes":            {command, flags("--log-level=warn"), "", false},
	} {
		t.Run(name, func(t *testing.T) {
			probe := container(func(c *corev1.Container) { c.LivenessProbe = new(parsed[corev1.Probe](t, test.probe)) })
			c := newChange(t, all(secure, probe), test.after)
			c.Secrets["old"], c.Secrets["new"] = ca.secret(nil, ca), ca.secret(nil, ca)
			c.expect(strings.Fields(test.finding)...)
			if s, _ := c.decide(roll.Intent{}); (s.Successors[0].Probation > 0) != test.waits {
				t.Errorf("the second member waits for %s", s.Successors[0].Probation)
			}
		})
	}
}

func TestAProbationIncludesTheStopOfTheContainer(t *testing.T) {
	const fails = 49 * time.Second
	for text, stops := range map[string]time.Duration{
		"":                                 10 * time.Second,
		"preStop: {sleep: {seconds: 5}}":   15 * time.Second,
		"preStop: {sleep: {seconds: 25}}":  30 * time.Second,
		"preStop: {httpGet: {port: 2379}}": 30 * time.Second,
	} {
		c := newChange(t, all(), container(func(c *corev1.Container) {
			c.LivenessProbe = new(parsed[corev1.Probe](t, "httpGet: {path: /livez, port: 2379}, initialDelaySeconds: 45, periodSeconds: 2, failureThreshold: 1"))
			c.Lifecycle = new(parsed[corev1.Lifecycle](t, text))
		}))
		if s, _ := c.decide(roll.Intent{}); s.Successors[0].Probation != fails+stops {
			t.Errorf("%s: %s", text, s.Successors[0].Probation)
		}
	}
}
