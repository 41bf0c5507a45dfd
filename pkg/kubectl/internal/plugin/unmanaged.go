package plugin

import (
	"context"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// ObserveAny also reads the pods, the settings and the members of a StatefulSet that etcdroll does not manage. It
// returns no decision, because nobody would carry that out.
func (c *Cluster) ObserveAny(ctx context.Context, name string) (*observe.Observation, error) {
	observer := c.Observer(c.API)
	observer.AsIfManaged = true
	observed, _, err := observer.Measure(ctx, events.Target{Namespace: c.Namespace, Name: name})
	if err == nil && observed.Object != nil && !keys.IsManaged(observed.Object.Labels) {
		observed.Set.Managed = false
		ForgetRollout(&observed.Observed)
	}
	return observed, err
}

// ForgetRollout drops what etcdroll has left on a StatefulSet that it no longer manages. A halt or a pause holds nothing
// back there. That two members had different data is still true.
func ForgetRollout(o *roll.Observed) {
	o.Status, o.Paused = rollout.Status{}, false
	o.Record = rollout.Record{UID: o.Record.UID, Mismatch: o.Record.Mismatch}
}

// OperatorOf names the object or the program by which an operator controls the StatefulSet, such as "Etcd main". It is
// "" if nothing shows an operator.
func OperatorOf(set *appsv1.StatefulSet) string {
	const width = 120
	if owner := operatorsObject(set); owner != nil {
		return safetext.OneLine(owner.Kind+" "+owner.Name, width)
	}
	// An owner must be in the same namespace, so some operators only set this label.
	if by := set.Labels["app.kubernetes.io/managed-by"]; strings.HasSuffix(by, "operator") || by == "etcd-druid" {
		return safetext.OneLine(by, width)
	}
	return ""
}

// operatorsObject skips an owner that only groups objects for their deletion, such as the Application of a marketplace.
func operatorsObject(set *appsv1.StatefulSet) *metav1.OwnerReference {
	for _, owner := range set.OwnerReferences {
		if strings.HasPrefix(strings.ToLower(owner.Kind), "etcd") {
			return &owner
		}
	}
	return metav1.GetControllerOf(set)
}

// LeaveToOperator takes the place of all advice that would change an operator's StatefulSet, pods or members.
func LeaveToOperator(set *appsv1.StatefulSet) advice.Advice {
	advised := advice.Say("Repair it through its operator (" + OperatorOf(set) + "), which may undo a change by hand, " +
		"or act at the same time.")
	owner := operatorsObject(set)
	if owner == nil {
		return advised
	}
	resource := strings.ToLower(owner.Kind)
	if group, _, hasGroup := strings.Cut(owner.APIVersion, "/"); hasGroup {
		resource += "." + group
	}
	if !advice.IsPlainName(resource) || !advice.IsPlainName(owner.Name) {
		return advised
	}
	return advised.Run("To see what the operator reports", "kubectl describe "+resource+" "+owner.Name+" -n "+set.Namespace)
}
