package observe_test

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

func TestAnotherNameOfThePodInItsPeerURLIsAWarning(t *testing.T) {
	for url, isSame := range map[string]bool{
		"http://$(POD).etcd.db.svc.cluster.local:2380":    true,
		"http://$(POD).etcd:2380":                         true,
		"http://$(POD).etcd.db.svc.cluster.local:2390":    false,
		"https://$(POD).etcd.db.svc.cluster.local:2380":   false,
		"http://$(POD).etcd.other.svc.cluster.local:2380": false,
		"http://etcd-0.etcd.db.svc.cluster.local:2380":    false,
	} {
		c := newChange(t, nil, flags("--initial-advertise-peer-urls="+url))
		if isSame {
			c.expectNote("warning: the member list keeps")
		} else {
			c.expect("PeerURLMismatch")
		}
	}
}

func TestAFlawThatOnlyTheNewTemplateHasIsToBeDropped(t *testing.T) {
	preStop := func(words ...string) edit {
		return container(func(c *corev1.Container) {
			c.Lifecycle = &corev1.Lifecycle{PreStop: &corev1.LifecycleHandler{Exec: &corev1.ExecAction{Command: words}}}
		})
	}
	adviceFor := func(before, after edit) string {
		s, _ := newChange(t, before, after).decide(roll.Intent{})
		return guard.TemplateFindings(s.Snapshot)[0].Advice.String()
	}
	for name, flaw := range map[string]edit{
		"data on no volume":       flags("--data-dir=/tmp/data"),
		"a hook that leaves":      preStop("etcdctl", "member", "remove", "1"),
		"a hook that is not read": preStop("/leave.sh"),
	} {
		if advice := adviceFor(nil, flaw); !strings.Contains(advice, "drop this change") || strings.Contains(advice, "snapshot") {
			t.Errorf("%s, only in the template: %s", name, advice)
		}
		if advice := adviceFor(flaw, nil); strings.Contains(advice, "drop this change") || !strings.Contains(advice, "snapshot") {
			t.Errorf("%s, in the pods too: %s", name, advice)
		}
	}
}
