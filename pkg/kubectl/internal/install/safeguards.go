package install

import (
	"context"
	"slices"
	"strings"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// This file finds the optional permissions and policies of an installation. An error only makes the answer unknown.

var (
	deletePods  = Right{Verb: "delete", Resource: "pods"}
	setRevision = Right{Verb: "patch", Group: "apps", Resource: "statefulsets", Subresource: "status"}
	createJobs  = Right{Verb: "create", Group: "batch", Resource: "jobs"}

	listServices = Right{Verb: "list", Resource: "services"}
)

func (in *Installation) may(ctx context.Context, r Right) snapshot.Answer {
	if !in.KnowsAccount() {
		return snapshot.Unknown
	}
	allowed, _ := in.review(ctx, in.cluster.Namespace, r)
	return allowed
}

// RepairRights says whether the function may delete pods, and whether it may patch statefulsets/status.
func (in *Installation) RepairRights(ctx context.Context) (mayDelete, maySetRevision snapshot.Answer) {
	return in.may(ctx, deletePods), in.may(ctx, setRevision)
}

// KnowsAccount reports whether the function's ServiceAccount is known.
func (in *Installation) KnowsAccount() bool {
	return in.Found == snapshot.Yes || in.Found == snapshot.Unknown && in.HasObjects
}

// OnDeleteNotes warns if the right to delete pods is only that of repairPods. An access review does not show its
// admission policy, which refuses pods that are Ready.
func (in *Installation) OnDeleteNotes(ctx context.Context) []check.Finding {
	name := "etcdroll-repair-pods-" + in.Namespace
	if _, err := in.cluster.Client.AdmissionregistrationV1().ValidatingAdmissionPolicyBindings().Get(ctx, name, metav1.GetOptions{}); err != nil {
		return nil
	}
	return []check.Finding{{Severity: check.Note, Code: "MayDeleteOnlyBrokenPods",
		What:   "etcdroll may delete only pods that are not Ready. With the update strategy OnDelete, each rollout is blocked until you delete the next pod",
		Remedy: in.Change("set deletePods=true", "replace the component repair-pods by pod-delete in your kustomization")}}
}

func hasLockPolicy(ctx context.Context, c *plugin.Cluster) snapshot.Answer {
	ifNoneIsFound := snapshot.No
	exists := func(_ any, err error) bool {
		// NotFound: the binding has no policy, or this version of Kubernetes has no such policies.
		if err != nil && !apierrors.IsNotFound(err) {
			ifNoneIsFound = snapshot.Unknown
		}
		return err == nil
	}
	api := c.Client.AdmissionregistrationV1()
	if bindings, err := api.MutatingAdmissionPolicyBindings().List(ctx, ofEtcdroll); exists(bindings, err) {
		for _, b := range bindings.Items {
			locks := isLockFor(ctx, c, b.Name, b.Spec.MatchResources)
			if locks && exists(api.MutatingAdmissionPolicies().Get(ctx, b.Spec.PolicyName, metav1.GetOptions{})) {
				return snapshot.Yes
			}
		}
	}
	if bindings, err := api.ValidatingAdmissionPolicyBindings().List(ctx, ofEtcdroll); exists(bindings, err) {
		for _, b := range bindings.Items {
			locks := slices.Contains(b.Spec.ValidationActions, admissionv1.Deny) && isLockFor(ctx, c, b.Name, b.Spec.MatchResources)
			if locks && exists(api.ValidatingAdmissionPolicies().Get(ctx, b.Spec.PolicyName, metav1.GetOptions{})) {
				return snapshot.Yes
			}
		}
	}
	return ifNoneIsFound
}

// ofEtcdroll leaves out the lock policy of earlier versions, which has no label, and lets an unlocked create pass.
var ofEtcdroll = metav1.ListOptions{LabelSelector: "app.kubernetes.io/part-of=etcdroll"}

// isLockFor reports whether the binding is that of a lock policy, and selects the namespace.
func isLockFor(ctx context.Context, c *plugin.Cluster, binding string, match *admissionv1.MatchResources) bool {
	if !strings.HasPrefix(binding, "etcdroll-lock") {
		return false
	}
	if match == nil || match.NamespaceSelector == nil {
		return true
	}
	known := labels.Set{corev1.LabelMetadataName: c.Namespace} // the chart selects by this label, which each namespace has
	if namespace, err := c.Client.CoreV1().Namespaces().Get(ctx, c.Namespace, metav1.GetOptions{}); err == nil {
		known = labels.Merge(namespace.Labels, known)
	}
	selector, err := metav1.LabelSelectorAsSelector(match.NamespaceSelector)
	return err == nil && selector.Matches(known)
}
