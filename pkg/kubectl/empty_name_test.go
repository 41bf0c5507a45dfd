package kubectl

import (
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// An unset variable must not choose the only StatefulSet of the namespace.
func TestNoCommandChangesAStatefulSetForAnEmptyName(t *testing.T) {
	for _, args := range [][]string{
		{"adopt", ""}, {"approve", ""}, {"disarm", ""}, {"pause", ""}, {"replace-member", "", "etcd-1"},
		{"restart", ""}, {"restart", "", "etcd-1"}, {"resume", ""},
	} {
		c := clusterWithEtcdroll(newStatefulSet(markConverged))
		code, text := c.run(t, args...)
		if code != plugin.ExitError || len(c.client.Actions()) > 0 || !strings.Contains(text, "the name is empty") {
			t.Errorf("%q: exit code %d after %d requests: %s", args, code, len(c.client.Actions()), text)
		}
	}
}
