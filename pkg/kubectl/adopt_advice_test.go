package kubectl

import (
	"strings"
	"testing"
)

func TestAdoptNamesWhatItsAdviceDependsOn(t *testing.T) {
	probeScript := func(script string) string {
		return strings.NewReplacer("env: [", "livenessProbe: {exec: {command: [/other/alive.sh]}}\n        env: [",
			"secret: {secretName: other}", "configMap: {name: scripts}").Replace(etcdManifest) +
			"---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: scripts, namespace: db}, " +
			`data: {alive.sh: "#!/bin/sh\n` + script + `"}}`
	}
	onDelete := strings.Replace(etcdManifest, "replicas: 3", "replicas: 3\n  updateStrategy: {type: OnDelete}", 1)
	json := func(middle string) string {
		return "{\"note\": \"a // b\",\n" + middle + "\n\"apiVersion\": \"apps/v1\", \"kind\": \"StatefulSet\"}"
	}
	for _, test := range []struct {
		manifests, words string
		says             bool
	}{
		{etcdManifest, "publishNotReadyAddresses", true},
		{probeScript("etcdctl endpoint health"), "needs a quorum", true},
		{probeScript("etcdctl endpoint status # not endpoint health"), "needs a quorum", false},
		{onDelete, "deletePods", true},
		{etcdManifest, "deletePods", false},
		{json("// the store"), "line 2 has a comment", true},
		{json(`"a": "b", /* the store */`), "line 2 has a comment", true},
		{json("]"), "comment", false},
	} {
		c := newTestCluster()
		c.in.WriteString(test.manifests)
		_, failure := c.run(t, "adopt", "-f", "-")
		if text := c.out.String() + failure; strings.Contains(text, test.words) != test.says {
			t.Errorf("%q should be %t in:\n%s", test.words, test.says, text)
		}
	}
}

func TestAdoptAsksToCopyTheAnnotationOfTheSettings(t *testing.T) {
	c := clusterWithEtcdroll(unmanagedStatefulSet(), configMap("cooldownSeconds: 10"))
	c.run(t, "adopt", "etcd", "--config=roll")
	if _, next, _ := strings.Cut(c.out.String(), "next:"); !strings.Contains(next, "etcdroll.dev/config: roll") {
		t.Error(c.out.String())
	}
}
