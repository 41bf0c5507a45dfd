package testbed

import (
	"context"
	"encoding/json"
	"maps"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/test/config/overlay"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
)

// The component jobs allows hooks with these names.
const (
	beforeHook    = "etcd-snapshot"
	afterEachHook = "etcd-check"
)

// addFeatures adds the features of the round to the settings.
func (s *Testbed) addFeatures(config map[string]any) {
	f := s.Features
	if f.ClosedFor > 0 {
		config["windows"] = windows(f.ClosesAfter > 0)
	}
	if f.Hold > 0 {
		config["holdBeforeLastMember"] = f.Hold.String()
	}
	if f.ApproveAfter > 0 {
		config["holdBeforeLastMember"] = "approval"
	}
	if f.Rehearse {
		config["rehearse"] = true
	}
	if hooks := s.hooks(); len(hooks) > 0 {
		config["hooks"] = hooks
	}
}

// hooks returns the CronJob of each hook.
func (s *Testbed) hooks() map[string]string {
	hooks := map[string]string{}
	if s.Features.Before {
		hooks["before"] = beforeHook
	}
	if s.Features.AfterEach {
		hooks["afterEach"] = afterEachHook
	}
	return hooks
}

// windows returns a window that is open, or closed, for the next hours.
func windows(open bool) []map[string]string {
	from := time.Now().UTC().Add(6 * time.Hour)
	if open {
		from = time.Now().UTC().Add(-time.Hour)
	}
	return []map[string]string{{"from": from.Format("15:04"), "to": from.Add(4 * time.Hour).Format("15:04")}}
}

// SetWindow opens or closes the window by changing the settings. Waiting for the clock would take up to a minute.
func (s *Testbed) SetWindow(ctx context.Context, open bool) error {
	config := maps.Clone(s.Set.Config)
	config["windows"] = windows(open)
	text, err := json.Marshal(config)
	if err != nil {
		return err
	}
	patch, err := json.Marshal(map[string]any{"data": map[string]string{"config.yaml": string(text)}})
	if err != nil {
		return err
	}
	name := s.Observer.Set().Annotations[keys.AnnotationConfig]
	_, err = s.Cluster.Client.CoreV1().ConfigMaps(s.Namespace).Patch(ctx, name, types.MergePatchType, patch, metav1.PatchOptions{})
	return err
}

// createHooks creates CronJobs that pass at once. They run etcd, because its image has no shell.
func (s *Testbed) createHooks(ctx context.Context) error {
	for _, name := range s.hooks() {
		cronJob := &batchv1.CronJob{
			ObjectMeta: metav1.ObjectMeta{Name: name, Annotations: map[string]string{keys.AnnotationStatefulSet: s.Set.Name}},
			Spec:       batchv1.CronJobSpec{Schedule: "@yearly", Suspend: new(true)},
		}
		cronJob.Spec.JobTemplate.Spec.Template.Spec = corev1.PodSpec{RestartPolicy: corev1.RestartPolicyNever, Containers: []corev1.Container{
			{Name: "hook", Image: etcdset.Image(s.Set.Version), Command: []string{"etcd", "--version"}}}}
		if _, err := s.Cluster.Client.BatchV1().CronJobs(s.Namespace).Create(ctx, cronJob, metav1.CreateOptions{}); err != nil {
			return err
		}
	}
	return nil
}

// rights are those of the function. The admission policies for Jobs stay until the cluster ends: without any binding,
// the API server would stop updating its cache of CronJobs.
func (s *Testbed) rights(secrets []string) overlay.Overlay {
	o := overlay.Rights(s.Namespace, overlay.WithPodDelete, secrets...)
	if s.Features.HasJobs() {
		o.Components = append(o.Components, "jobs")
	}
	return o
}
