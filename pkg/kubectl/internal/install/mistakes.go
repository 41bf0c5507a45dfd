package install

import (
	"context"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/observe/credentials"
)

// Mistakes finds what is wrong with the keys and the settings of a managed StatefulSet. The function notices this only
// at the next rollout, because it leaves an idle StatefulSet alone.
func (in *Installation) Mistakes(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet) (list []check.Finding) {
	warn := func(code snapshot.Code, what, remedy string) {
		list = append(list, check.Finding{Check: "Settings", Severity: check.Warn, Code: code, What: set.Namespace + "/" + set.Name + ": " + what, Remedy: remedy})
	}
	for _, f := range check.Metadata(set) {
		warn(f.Code, f.What, f.Remedy)
	}
	name, usual := set.Annotations[keys.AnnotationConfig], set.Name+"-etcdroll"
	if _, err := c.API.ConfigMap(ctx, set.Namespace, usual); err == nil && name != usual {
		warn("ConfigNotNamed", "ConfigMap "+usual+" has no effect", "name it in the annotation "+keys.AnnotationConfig+" of the StatefulSet, or delete it")
	}
	if name == "" {
		return list
	}
	s, problem, err := c.SettingsOf(ctx, set)
	if err != nil {
		return list // the user may lack a permission that the function has
	}
	if problem != nil {
		warn(snapshot.Code(problem.Reason), problem.Message, "correct this, or the next rollout will be blocked")
	}
	for _, f := range HookMistakes(ctx, c, set, strings.Fields(s.Limits.BeforeHook+" "+s.Limits.AfterEachHook)) {
		warn(f.Code, f.What, f.Remedy)
	}
	if in != nil && in.Found != snapshot.No {
		list = append(list, in.JobNotes(ctx, set.Name, s.Limits)...)
	}
	return list
}

// HookMistakes reports each of these CronJobs that is missing, or that the StatefulSet may not use.
func HookMistakes(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet, hooks []string) (list []check.Finding) {
	for _, hook := range hooks {
		switch cronJob, err := c.Client.BatchV1().CronJobs(set.Namespace).Get(ctx, hook, metav1.GetOptions{}); {
		case apierrors.IsNotFound(err):
			list = append(list, check.Finding{Severity: check.Warn, Code: "CronJobMissing",
				What: "a hook names CronJob " + hook + ", which does not exist", Remedy: "create it, or remove the hook"})
		case err == nil && credentials.ForeignCronJob(cronJob, set) != "":
			list = append(list, check.Finding{Severity: check.Warn, Code: "JobRefused",
				What:   "a hook names CronJob " + hook + ", which does not allow that. So its rollouts will be blocked",
				Remedy: "add " + set.Name + " to the CronJob's annotation " + keys.AnnotationStatefulSet})
		}
	}
	return list
}
