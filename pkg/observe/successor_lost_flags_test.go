package observe_test

import (
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// expectOneProblem checks that the gates refuse the template with a single finding, which has these words.
func (c change) expectOneProblem(words ...string) {
	c.t.Helper()
	s, d := c.decide(roll.Intent{})
	shown := d.Verdict.Causes().ByCause(s.Snapshot, roll.Predict(s.Observed).Plan).Objections()
	remarks, _ := s.Remarks()
	if d.Reason != rollout.ReasonGatesFailed || len(shown) != 1 || len(remarks.Warnings) > 0 {
		c.t.Fatalf("%d findings, warnings %q: %s", len(shown), remarks.Warnings, d)
	}
	isMissing := func(word string) bool { return !strings.Contains(d.Message, word) }
	if slices.ContainsFunc(words, isMissing) || strings.Contains(d.Message, "into the Secret") {
		c.t.Errorf("want %q: %s", words, d.Message)
	}
}

func TestALostBackslashIsOneProblem(t *testing.T) {
	ca := peerCA{}.sign(nil)
	for _, flag := range []string{"--peer-cert-file", "--peer-key-file", "--name", "--data-dir"} {
		for _, mistake := range []string{"\n", " \\\n\n", " \\\n  # a comment \\\n"} {
			script := container(func(c *corev1.Container) {
				text := "exec etcd --log-level=info \\\n  " + strings.Join(c.Args, " \\\n  ")
				c.Command, c.Args = []string{"sh", "-c", strings.Replace(text, " \\\n  "+flag, mistake+"  "+flag, 1)}, nil
			})
			t.Run(flag+mistake, func(t *testing.T) {
				withPeerTLS(t, ca.secret(nil, ca), script).expectOneProblem("no longer gets "+flag, "--peer-trusted-ca-file", "backslash")
			})
		}
	}
}

func TestAPartialConfigurationFileIsOneProblem(t *testing.T) {
	ca := peerCA{}.sign(nil)
	withPeerTLS(t, ca.secret(nil, ca), all(configMapAt("/conf", "conf"), flags("--config-file=/conf/etcd.yaml"))).
		withConfigMap("conf", "etcd.yaml", "log-level: debug").expectOneProblem("ignores its flags", "--data-dir", "--name")
}

func TestADroppedKeyIsAMistakeOfTheTemplate(t *testing.T) {
	ca := peerCA{}.sign(nil)
	withPeerTLS(t, ca.secret(nil, ca), flags("--peer-key-file=")).expectOneProblem("--peer-key-file")

	withTLS := flags("--listen-client-urls=https://0.0.0.0:2379", "--cert-file=/tls/tls.crt", "--key-file=/tls/tls.key")
	c := newChange(t, all(secretAt("/tls", "old"), withTLS), flags("--key-file="))
	c.Secrets["old"] = ca.secret(nil, ca)
	c.expectOneProblem("needs --key-file")
}
