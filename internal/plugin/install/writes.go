package install

import (
	"context"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	authenticationv1 "k8s.io/api/authentication/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"

	"github.com/etcdroll/etcdroll/internal/plugin"
	"github.com/etcdroll/etcdroll/internal/plugin/check"
	"github.com/etcdroll/etcdroll/internal/plugin/revisions"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// WriteTrial sends empty writes as dry runs, which change nothing. Admission rules of other tools also run for the
// function's writes. If one adds a label to the template, the policy function-changes refuses the write, and without
// that policy the write starts a rollout. No permission and no object of etcdroll shows this.
type WriteTrial struct {
	client         *rest.RESTClient
	function       string // its user name
	mayImpersonate bool
}

// WriteTrial is not possible if the function's account is unknown, or if RBAC would refuse before admission is asked.
func (in *Installation) WriteTrial(ctx context.Context) (trial WriteTrial, possible bool) {
	client := admissionClient(in.cluster)
	if client == nil || !in.KnowsAccount() {
		return trial, false
	}
	if in.may(ctx, Right{Verb: "patch", Group: appsv1.GroupName, Resource: "statefulsets"}) == guard.No {
		return trial, false
	}
	function := "system:serviceaccount:" + in.Namespace + ":" + FunctionName
	return WriteTrial{client: client, function: function, mayImpersonate: in.mayImpersonateFunction(ctx)}, true
}

// changesOwnWrite says that an admission rule changes an empty write of the user. It is false if the user may not write.
func changesOwnWrite(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet) bool {
	trial := WriteTrial{client: admissionClient(c)}
	if trial.client == nil {
		return false
	}
	changed, _ := trial.try(ctx, set, "")
	return changed != ""
}

// admissionClient is nil for a clientset without an API server, which has no admission.
func admissionClient(c *plugin.Cluster) *rest.RESTClient {
	client, _ := c.Client.AppsV1().RESTClient().(*rest.RESTClient)
	return client
}

// mayImpersonateFunction asks first, because a refused impersonation and a refused write are both Forbidden.
func (in *Installation) mayImpersonateFunction(ctx context.Context) bool {
	review := &authorizationv1.SelfSubjectAccessReview{}
	review.Spec.ResourceAttributes = &authorizationv1.ResourceAttributes{
		Verb: "impersonate", Resource: "serviceaccounts", Namespace: in.Namespace, Name: FunctionName,
	}
	review, err := in.cluster.Client.AuthorizationV1().SelfSubjectAccessReviews().Create(ctx, review, metav1.CreateOptions{})
	return err == nil && review.Status.Allowed
}

// Judge says what admission does with a write of the function.
func (t WriteTrial) Judge(ctx context.Context, set *appsv1.StatefulSet) check.Finding {
	name := set.Namespace + "/" + set.Name
	exempt := "exempt the user " + t.function
	remedy := exempt + " from the rule that makes this change"
	if !t.mayImpersonate {
		if changed, _ := t.try(ctx, set, ""); changed != "" {
			return check.Finding{Severity: check.Warn, Code: "WriteMutated", Remedy: remedy,
				What: fmt.Sprintf("an admission rule changes %s when you write to %s. If it does that for etcdroll too, "+
					"etcdroll's writes are refused, or start a rollout", changed, name)}
		}
		return writeNotTried("you may not impersonate " + t.function)
	}
	switch changed, err := t.try(ctx, set, t.function); {
	case isRefusal(err):
		what := fmt.Sprintf("etcdroll cannot write to %s, so no rollout begins, and drains wait and then pass unreviewed: %v", name, err)
		// The refusal of function-changes does not say what has changed. That policy lets the user's own write pass.
		if changed, _ := t.try(ctx, set, ""); changed != "" {
			what += ". Another admission rule changes " + changed + " in each write"
		} else {
			remedy = exempt + " from the rule that is at fault. If the refusal names etcdroll-function-changes, keep that policy, " +
				"and look for a mutating webhook or policy that adds to the function's writes"
		}
		return check.Finding{Severity: check.Stop, Code: "WriteRefused", What: what, Remedy: remedy}
	case err != nil:
		return writeNotTried("the dry run has failed: " + err.Error())
	case changed != "":
		return check.Finding{Severity: check.Warn, Code: "WriteMutated", Remedy: remedy,
			What: fmt.Sprintf("an admission rule changes %s when etcdroll writes to %s. A changed template starts a rollout", changed, name)}
	}
	return check.Finding{Severity: check.Passed, Code: "Passed", What: "no admission rule refuses or changes a dry-run write of the function"}
}

func writeNotTried(because string) check.Finding {
	return check.Finding{Severity: check.Note, Code: "WriteNotTried",
		What: "not checked whether admission rules let etcdroll write to its StatefulSets, because " + because}
}

// isRefusal has the answers of policies, and of webhooks that deny a request.
func isRefusal(err error) bool {
	return apierrors.IsForbidden(err) || apierrors.IsInvalid(err) || apierrors.IsBadRequest(err)
}

// try sends a patch without a change, as this user or, for "", as the caller. It names the fields that admission has changed.
func (t WriteTrial) try(ctx context.Context, set *appsv1.StatefulSet, user string) (changed string, err error) {
	send := func(request *rest.Request, answer *appsv1.StatefulSet) error {
		return request.Namespace(set.Namespace).Resource("statefulsets").Name(set.Name).Do(ctx).Into(answer)
	}
	const attempts = 3
	for range attempts {
		var before, after appsv1.StatefulSet
		if err := send(t.client.Get(), &before); err != nil {
			return "", fmt.Errorf("read it: %v", err) // not wrapped, because this is no refusal of the write
		}
		// With the version, a write of somebody else in between is a conflict, and does not look like a mutation.
		patch := t.client.Patch(types.MergePatchType).Param("dryRun", metav1.DryRunAll).Param("fieldManager", events.FieldManager).
			Body(fmt.Appendf(nil, `{"metadata":{"resourceVersion":%q}}`, before.ResourceVersion))
		if user != "" {
			patch.SetHeader(authenticationv1.ImpersonateUserHeader, user)
		}
		if err = send(patch, &after); err == nil {
			return changedFields(&before, &after), nil
		}
		if !apierrors.IsConflict(err) {
			break
		}
	}
	return "", err
}

func changedFields(before, after *appsv1.StatefulSet) string {
	after.Spec.UpdateStrategy = before.Spec.UpdateStrategy // our own lock policy corrects the partition
	changes := slices.Concat(
		revisions.Differences("metadata.labels", before.Labels, after.Labels),
		revisions.Differences("metadata.annotations", before.Annotations, after.Annotations),
		revisions.Differences("spec", before.Spec, after.Spec),
	)
	return strings.Join(revisions.Fields(changes), ", ")
}
