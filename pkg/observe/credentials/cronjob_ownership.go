package credentials

import (
	"fmt"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
)

// ForeignCronJob says why the CronJob may not be a hook of the StatefulSet, or returns "". Without this rule, a person
// who may only edit the ConfigMap could run any CronJob of the namespace.
func ForeignCronJob(cronJob *batchv1.CronJob, set *appsv1.StatefulSet) string {
	if slices.Contains(allowedSets(cronJob), set.Name) {
		return ""
	}
	return fmt.Sprintf("the CronJob does not name StatefulSet %s; to allow it, run: %s", set.Name, allowCommand("cronjob", cronJob, set))
}
