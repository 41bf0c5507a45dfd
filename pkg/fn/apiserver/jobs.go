package apiserver

import (
	"context"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

var _ observe.JobReader = (*Client)(nil)

// Job reads a Job.
func (c *Client) Job(ctx context.Context, namespace, name string) (*batchv1.Job, error) {
	return get[batchv1.Job](ctx, c.batch, "jobs", namespace, name)
}

// CronJob reads a CronJob.
func (c *Client) CronJob(ctx context.Context, namespace, name string) (*batchv1.CronJob, error) {
	return get[batchv1.CronJob](ctx, c.batch, "cronjobs", namespace, name)
}

// Claim reads a PersistentVolumeClaim.
func (c *Client) Claim(ctx context.Context, namespace, name string) (*corev1.PersistentVolumeClaim, error) {
	return get[corev1.PersistentVolumeClaim](ctx, c.core, "persistentvolumeclaims", namespace, name)
}

// Volume reads a PersistentVolume.
func (c *Client) Volume(ctx context.Context, name string) (*corev1.PersistentVolume, error) {
	return get[corev1.PersistentVolume](ctx, c.core, "persistentvolumes", "", name)
}

// ListPods lists the pods of a namespace that match the selector.
func (c *Client) ListPods(ctx context.Context, namespace, labelSelector string) ([]corev1.Pod, error) {
	var list corev1.PodList
	err := read(ctx, c.core.Get().Namespace(namespace).Resource("pods").Param("labelSelector", labelSelector)).Into(&list)
	return list.Items, addMissingPermission(err, "list", "pods")
}

// TryCreateJob creates the Job as a dry run.
func (c *Client) TryCreateJob(ctx context.Context, job *batchv1.Job) error {
	err := read(ctx, c.postJob(job).Param("dryRun", metav1.DryRunAll)).Error()
	return addMissingPermission(err, "create", "jobs")
}

// CreateJob creates the Job.
func (c *Client) CreateJob(ctx context.Context, job *batchv1.Job) error {
	return addMissingPermission(c.postJob(job).Do(ctx).Error(), "create", "jobs")
}

func (c *Client) postJob(job *batchv1.Job) *rest.Request {
	return c.batch.Post().Namespace(job.Namespace).Resource("jobs").Param("fieldManager", keys.FieldManager).MaxRetries(0).Body(job)
}

// DeleteJob deletes the Job with this UID. Without a propagation policy, Kubernetes would keep its pods.
func (c *Client) DeleteJob(ctx context.Context, namespace, name, uid string) error {
	options := &metav1.DeleteOptions{Preconditions: metav1.NewUIDPreconditions(uid), PropagationPolicy: new(metav1.DeletePropagationBackground)}
	err := c.batch.Delete().Namespace(namespace).Resource("jobs").Name(name).MaxRetries(0).Body(options).Do(ctx).Error()
	return addMissingPermission(err, "delete", "jobs")
}
