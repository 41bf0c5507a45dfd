package doctor

import (
	"context"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/etcdroll/etcdroll/internal/plugin/check"
	"github.com/etcdroll/etcdroll/internal/plugin/install"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

const (
	// longestHandover gives a waiting trigger two tries to take a Lease that another has given back.
	longestHandover = 10 * time.Second
	readLeaseEvery  = 500 * time.Millisecond
)

// checkLease reports if no trigger works. Of several triggers, only the one that holds the Lease sends
// events, and it renews the Lease as long as it runs. Between two holders, the check waits for the second.
func (e *examination) checkLease(ctx context.Context) []check.Finding {
	for start := time.Now(); time.Since(start) < longestHandover; time.Sleep(readLeaseEvery) {
		lease, err := e.Client.CoordinationV1().Leases(e.installation.Namespace).Get(ctx, install.TriggerName, metav1.GetOptions{})
		exists := e.exists(err)
		if exists == guard.Unknown {
			return []check.Finding{e.noRight("see Lease " + install.TriggerName)}
		}
		if exists == guard.No || !install.IsRenewed(lease.Spec, e.Clock()) {
			break
		}
		if ptr.Deref(lease.Spec.HolderIdentity, "") != "" {
			return nil
		}
	}
	return []check.Finding{{Severity: check.Stop, Code: "NoLeaseHolder",
		What:   "no trigger watches the StatefulSets, so no rollout begins. The Lease " + install.TriggerName + " has no holder",
		Remedy: "look for the reason in the log of the trigger, and run: " + e.triggerLog()}}
}
