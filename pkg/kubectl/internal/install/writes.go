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

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/revisions"
)

// TryWrites sends an empty write to each StatefulSet as a dry run, which changes nothing. Admission rules of other tools
// also run for the function's writes. If one adds a label to the template, the policy function-changes refuses the write,
// and without that policy the write starts a rollout. No permission and no object of etcdroll shows this.
//
// It finds nothing if the function's account is unknown, or if RBAC would refuse before admission is asked.
func (in *Installation) TryWrites(ctx context.Context, sets ...*appsv1.StatefulSet) (list []check.Finding) {
	if admissionClient(in.cluster) == nil || !in.KnowsAccount() {
		return nil
	}
	if in.may(ctx, Right{Verb: "patch", Group: appsv1.GroupName, Resource: "statefulsets"}) == snapshot.No {
		return nil
	}
	mayImpersonate := in.mayImpersonateFunction(ctx)
	judge := func(set *appsv1.StatefulSet) check.Finding { return in.judgeWrite(ctx, set, mayImpersonate) }
	for _, found := range plugin.MapAtOnce(sets, judge) {
		if !slices.ContainsFunc(list, func(f check.Finding) bool { return f.What == found.What }) {
			list = append(list, found)
		}
	}
	return list
}

// changedInOwnWrite names the fields that an admission rule changes in an empty write of the user. It is "" if the user
// may not write.
func changedInOwnWrite(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet) (changed string) {
	if client := admissionClient(c); client != nil {
		changed, _ = tryWrite(ctx, client, set, "")
	}
	return changed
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

// judgeWrite says what admission does with a write of the function.
func (in *Installation) judgeWrite(ctx context.Context, set *appsv1.StatefulSet, mayImpersonate bool) check.Finding {
	name, function := set.Namespace+"/"+set.Name, "system:serviceaccount:"+in.Namespace+":"+FunctionName
	exempt := "exempt the user " + function
	remedy := exempt + " from the rule that makes this change"
	if !mayImpersonate {
		if changed := changedInOwnWrite(ctx, in.cluster, set); changed != "" {
			return check.Finding{Severity: check.Warn, Code: "WriteMutated", Remedy: remedy,
				What: fmt.Sprintf("an admission rule changes %s when you write to %s. If it does that for etcdroll too, "+
					"etcdroll's writes are refused, or start a rollout", changed, name)}
		}
		return writeNotTried("you may not impersonate " + function)
	}
	switch changed, err := tryWrite(ctx, admissionClient(in.cluster), set, function); {
	case isRefusal(err):
		what := fmt.Sprintf("etcdroll cannot write to %s, so no rollout begins, and each pod of a drain waits for two minutes: %v", name, err)
		// The refusal of function-changes does not say what has changed. That policy lets the user's own write pass.
		if changed := changedInOwnWrite(ctx, in.cluster, set); changed != "" {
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

// tryWrite sends a patch without a change, as this user or, for "", as the caller. It names the fields that admission has
// changed.
func tryWrite(ctx context.Context, client *rest.RESTClient, set *appsv1.StatefulSet, user string) (changed string, err error) {
	send := func(request *rest.Request, answer *appsv1.StatefulSet) error {
		return request.Namespace(set.Namespace).Resource("statefulsets").Name(set.Name).Do(ctx).Into(answer)
	}
	const attempts = 3
	for range attempts {
		var before, after appsv1.StatefulSet
		if err := send(client.Get(), &before); err != nil {
			return "", fmt.Errorf("read it: %v", err) // not wrapped, because this is no refusal of the write
		}
		// With the version, a write of somebody else in between is a conflict, and does not look like a mutation.
		patch := client.Patch(types.MergePatchType).Param("dryRun", metav1.DryRunAll).Param("fieldManager", keys.FieldManager).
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
