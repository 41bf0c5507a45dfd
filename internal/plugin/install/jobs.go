package install

import (
	"context"
	"fmt"
	"strings"

	"github.com/etcdroll/etcdroll/internal/plugin/check"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// JobNotes says that the settings of a StatefulSet need Jobs, which the function may not create. An access review does
// not show the admission policy, so a CronJob that the installation does not list is noticed only by the rollout.
func (in *Installation) JobNotes(ctx context.Context, set string, limits guard.Limits) []check.Finding {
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
	case guard.Yes:
		return nil
	case guard.No:
		return []check.Finding{{Severity: check.Note, Code: "MayNotCreateJobs",
			What: uses + ", but etcdroll may not create Jobs. So its rollouts will be blocked", Remedy: in.Change(value, component)}}
	default:
		return []check.Finding{{Severity: check.Note, Code: "JobsNotChecked",
			What: uses + "; not checked whether etcdroll may create Jobs (jobs=true), because you cannot see its permissions"}}
	}
}
