package kubectl

import (
	"testing"

	"github.com/etcdroll/etcdroll/test/lib/golden"
)

func TestStatusShowsARefusedDrain(t *testing.T) {
	cluster := clusterWithEtcdroll(newStatefulSet(markConverged, withARefusedDrain))
	if code, text := cluster.run(t, "status", "etcd"); !golden.Matches(t, "", cluster.out.String()+text) {
		t.Errorf("exit code %d", code)
	}
}
