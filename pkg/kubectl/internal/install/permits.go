package install

import (
	"cmp"
	"context"

	coordinationv1 "k8s.io/api/coordination/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
)

// CheckPermitsLease finds a Role that lacks the webhook's Lease. A probe of the webhook does not read that
// Lease, so otherwise only the next drain would show this.
func (in *Installation) CheckPermitsLease(ctx context.Context) []check.Finding {
	name := cmp.Or(in.Settings.first("--lease-name", "ETCDROLL_LEASE_NAME"), TriggerName) + keys.PermitsLeaseSuffix
	namespace := cmp.Or(in.Settings.first("--lease-namespace"), in.Namespace)
	for _, verb := range []string{"get", "update"} {
		right := Right{Account: TriggerName, Group: coordinationv1.GroupName, Verb: verb, Resource: "leases", Name: name}
		if allowed, _ := in.review(ctx, namespace, right); allowed == snapshot.No { // what the user cannot ask gives no finding
			return []check.Finding{in.Restore(check.Finding{Severity: check.Stop, Code: "RightMissing",
				What: "the trigger may not " + verb + " Lease " + namespace + "/" + name + ", so its webhook can refuse each eviction of a member"})}
		}
	}
	return nil
}
