package install

import (
	"context"
	"fmt"
	"slices"
	"strings"

	admissionv1 "k8s.io/api/admissionregistration/v1"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
)

// JobNotes says that the settings of a StatefulSet need Jobs, which the function may not create.
func (in *Installation) JobNotes(ctx context.Context, set string, limits snapshot.Limits) []check.Finding {
	var used []string
	value, component := "set jobs=true", "add the component jobs to your kustomization"
	if limits.Rehearse {
		used = append(used, "rehearse")
	}
	if limits.BeforeHook != "" || limits.AfterEachHook != "" {
		used = append(used, "hooks")
		value, component = value+" and list the CronJobs as cronJobs", component+", and list the CronJobs in its cronjobs.yaml"
	}
	if len(used) == 0 {
		return nil
	}
	uses := fmt.Sprintf("%s/%s uses %s", in.cluster.Namespace, set, strings.Join(used, " and "))
	switch in.may(ctx, createJobs) {
	case snapshot.Yes:
		return in.unlistedHooks(ctx, set, limits)
	case snapshot.No:
		return []check.Finding{{Severity: check.Note, Code: "MayNotCreateJobs",
			What: uses + ", but etcdroll may not create Jobs. So its rollouts will be blocked", Remedy: in.Change(value, component)}}
	default:
		return []check.Finding{{Severity: check.Note, Code: "JobsNotChecked",
			What: uses + "; not checked whether etcdroll may create Jobs (jobs=true), because you cannot see its permissions"}}
	}
}

// unlistedHooks reads the bindings of the admission policy, which an access review does not show. Each CronJob that the
// installation lists has one.
func (in *Installation) unlistedHooks(ctx context.Context, set string, limits snapshot.Limits) (list []check.Finding) {
	hooks := slices.Compact(strings.Fields(limits.BeforeHook + " " + limits.AfterEachHook))
	if len(hooks) == 0 {
		return nil
	}
	set = in.cluster.Namespace + "/" + set
	all, err := in.cluster.Client.AdmissionregistrationV1().ValidatingAdmissionPolicyBindings().List(ctx, ofEtcdroll)
	if err != nil {
		return []check.Finding{{Severity: check.Note, Code: "JobsNotChecked",
			What: set + " uses hooks; not checked whether the installation lists their CronJobs, because you cannot read its policies"}}
	}
	type binding = admissionv1.ValidatingAdmissionPolicyBinding
	own := slices.DeleteFunc(all.Items, func(b binding) bool { return b.Spec.PolicyName != "etcdroll-hooks-"+in.Namespace })
	for _, hook := range hooks {
		lists := func(b binding) bool { return b.Spec.ParamRef != nil && b.Spec.ParamRef.Name == hook }
		if len(own) > 0 && !slices.ContainsFunc(own, lists) {
			list = append(list, check.Finding{Severity: check.Warn, Code: "JobRefused",
				What:   "a hook of " + set + " names CronJob " + hook + ", which the installation does not list. So its rollouts will be blocked",
				Remedy: in.Change("add "+hook+" to cronJobs", "add "+hook+" to cronjobs.yaml of the component jobs")})
		}
	}
	return list
}
