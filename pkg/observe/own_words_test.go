package observe

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/test/lib/selfsigned"
)

func TestARefusedCertificateIsExplainedByTheCAInTheSecret(t *testing.T) {
	longAgo, justNow, tomorrow := noon.AddDate(0, -1, 0), noon.Add(-time.Second), noon.AddDate(0, 0, 1)
	for _, test := range []struct {
		alert       string
		from, until time.Time
		want        string
	}{
		{"expired certificate", longAgo, tomorrow, "must restart"},
		{"unknown certificate authority", justNow, tomorrow, "must restart"},
		{"bad certificate", longAgo, tomorrow, "the cause is not known"},
		{"expired certificate", longAgo, justNow, "its CA expired at"},
	} {
		cluster := newTLSCluster(t)
		cluster.Secrets["etcd-tls"].Data = selfsigned.WithCA(t, test.from, test.until)
		for _, m := range cluster.Members {
			*m = snapshot.Member{Problem: snapshot.CertificateRefused, Alert: test.alert}
		}
		if _, d := decide(t, cluster); !strings.Contains(d.Message, test.want) || strings.Contains(d.Message, "tls.secretName") {
			t.Errorf("want %q: %s", test.want, d.Message)
		}
	}
}

func TestAPodPassesOnTheWordsOfKubernetes(t *testing.T) {
	for _, manifest := range []string{
		"status: {phase: Failed, reason: Evicted, message: WORDS, containerStatuses: [{state: {terminated: {exitCode: 137}}}]}",
		"status: {phase: Running, conditions: [{type: Ready, message: WORDS}]}",
		"status: {phase: Running, conditions: [{type: lb, message: WORDS}]}, spec: {readinessGates: [{conditionType: lb}]}",
		"status: {containerStatuses: [{state: {waiting: {reason: CrashLoopBackOff}}, lastState: {terminated: {reason: StartError, message: WORDS}}}]}",
		"status: {conditions: [{type: DisruptionTarget, status: 'True', message: WORDS}]}",
		"status: {conditions: [{type: PodScheduled, status: 'False', message: '" + strings.Repeat("1 node(s) had a taint, ", 15) + "WORDS'}]}",
	} {
		var pod corev1.Pod
		if err := yaml.Unmarshal([]byte("{"+manifest+"}"), &pod); err != nil {
			t.Fatal(err)
		}
		if p := Pod(&pod, ""); !strings.Contains(p.Detail+p.Disruption, "WORDS") {
			t.Errorf("%s: %q", manifest, p.Detail)
		}
	}
}
