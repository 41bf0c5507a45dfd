package install

import (
	"context"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/settings"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/internal/template/rehearsal"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// AdmitRehearsals is the remedy for a namespace that turns a rehearsal away.
const AdmitRehearsals = "for a quota or full nodes, leave room for one more member. From a policy, exempt the label " +
	keys.LabelJob + "=rehearsal. If a policy adds labels or annotations to pods, " +
	"list their keys in the chart value rehearsalKeys"

// RehearsalNotes says what the namespace would leave of the next rehearsal. It makes dry runs as the user.
func (in *Installation) RehearsalNotes(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet, s settings.Settings) []check.Finding {
	if in.Found == snapshot.No {
		return nil
	}
	optional := !s.IsConfigured("rehearse")
	rehearses := s.Limits.Rehearse || optional && in.rehearses()
	// A Job that runs takes the very room in question. A record that is unreadable shows none.
	record := stored.Read(set.Annotations).Record
	members := plugin.ReadSet(set)
	if !rehearses || record.Jobs.Current != nil || members.Replicas == 0 {
		return nil
	}
	facts := rehearsal.Facts{Set: set, Index: members.Replicas - 1, ConfigMaps: c.ConfigMapsOf(ctx, set), Optional: optional}
	var outlook rehearsal.Outlook
	var err error
	if facts.Pod, err = c.API.Pod(ctx, set.Namespace, members.PodName(facts.Index)); err == nil {
		outlook, err = rehearsal.Forecast(facts, func(spec batchv1.JobSpec) (string, error) {
			return refusalIn(tryJobAndPod(ctx, c, set, spec))
		})
	}
	name := set.Namespace + "/" + set.Name
	note := func(code snapshot.Code, what, remedy string) []check.Finding {
		return []check.Finding{{Severity: check.Note, Code: code, What: what, Remedy: remedy}}
	}
	switch {
	case err != nil:
		return note("RehearsalNotChecked", "not checked whether the namespace admits a rehearsal of "+name+": "+err.Error(), "")
	case outlook.Blocked != "":
		return note("RehearsalRefused", "the next rollout of "+name+" would be blocked by its rehearsal: "+outlook.Blocked,
			"correct the template, or the rule that refuses it")
	case outlook.Skipped != "":
		return note("RehearsalSkipped", "the next rollout of "+name+" would go without a rehearsal, so a bad template can "+
			"stop a member: "+outlook.Skipped, AdmitRehearsals)
	case outlook.Dropped != "":
		return note("RehearsalSkipped", "the next rehearsal of "+name+" would not start etcd, so a bad setting can "+
			"stop a member: "+outlook.Dropped, AdmitRehearsals)
	case len(outlook.Lost) > 0:
		return note("RehearsalReduced", "the next rehearsal of "+name+" would not try "+strings.Join(outlook.Lost, "; "),
			"leave more room in the quota, or lower the minimum of the LimitRange")
	}
	return nil
}

// tryJobAndPod creates nothing. Quotas, LimitRanges and most policies see only the pod.
func tryJobAndPod(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet, spec batchv1.JobSpec) error {
	dryRun := metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}}
	metav1.SetMetaDataLabel(&spec.Template.ObjectMeta, keys.LabelJob, string(rollout.JobRehearsal))
	job, err := c.Client.BatchV1().Jobs(set.Namespace).Create(ctx, &batchv1.Job{
		Name: "etcdroll-rehearsal", Labels: spec.Template.Labels,
		OwnerReferences: []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "StatefulSet", Name: set.Name, UID: set.UID}},
		Spec:            spec,
	}, dryRun)
	if err != nil {
		return err
	}
	pod := &corev1.Pod{ObjectMeta: job.Spec.Template.ObjectMeta, Spec: job.Spec.Template.Spec}
	pod.Name = job.Name
	pod.OwnerReferences = []metav1.OwnerReference{
		{APIVersion: "batch/v1", Kind: "Job", Name: job.Name, UID: job.UID, Controller: new(true)},
	}
	_, err = c.Client.CoreV1().Pods(set.Namespace).Create(ctx, pod, dryRun)
	return err
}

// refusalIn tells an answer of admission from an error, such as a permission that the user lacks.
func refusalIn(err error) (string, error) {
	if !isRefusal(err) || strings.Contains(err.Error(), "cannot create resource") {
		return "", err
	}
	return err.Error(), nil
}
