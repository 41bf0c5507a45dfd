package roll

import (
	"strings"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

// unseenSet is the name in Hold.WaitsFor that stands for the StatefulSets of a namespace which the trigger may not
// read. No real StatefulSet has it, because Kubernetes creates no pods for one whose name has more than 52 characters.
const unseenSet = "unreadable-namespace-restore-it-or-remove-it-from-the-list"

// UnseenSetsIn returns the value of Hold.WaitsFor for a namespace that the trigger may not read.
func UnseenSetsIn(namespace string) string { return namespace + "/" + unseenSet }

// lostNamespace returns the namespace if the hold waits for one that the trigger may not read.
func lostNamespace(h rollout.Hold) (namespace string, isLost bool) {
	return strings.CutSuffix(h.WaitsFor, "/"+unseenSet)
}
