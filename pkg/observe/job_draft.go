package observe

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/pkg/observe/credentials"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// jobTTLSeconds removes a finished Job that etcdroll can no longer delete. A shorter time could remove a result unseen.
const jobTTLSeconds = 24 * 3600

// draftJob builds the Job, and asks the API server whether it would accept it.
func (o *Observer) draftJob(ctx context.Context, s *Observation, wanted rollout.Job) error {
	earlier := cmp.Or(s.Draft, &roll.JobDraft{})
	s.Draft = &roll.JobDraft{Name: wanted.Name, Early: wanted.Early,
		NotChecked: earlier.NotChecked, Skipped: earlier.Skipped, Dropped: earlier.Dropped}
	var err error
	api, readsJobs := o.API.(JobReader)
	switch {
	case !readsJobs && !s.forPerson:
		s.Draft.Problem = noJobReader
	case !readsJobs: // the plugin judges a manifest
	case wanted.Kind == rollout.JobRehearsal:
		err = o.draftRehearsal(ctx, api, s, wanted)
	default:
		err = draftHook(ctx, api, s, wanted)
	}
	switch {
	case s.forPerson: // a person's permissions say nothing about those of the function
		if s.Draft.Problem == "" && s.Status.Reason == rollout.ReasonJobRefused {
			s.Draft.Problem = cmp.Or(s.jobs().Problem, s.Status.Message)
		}
	case err == nil:
	case ctx.Err() != nil: // the event has run out of time. Any other error may last, so people must see it
		return fmt.Errorf("prepare job %s/%s: %w", s.Target.Namespace, wanted.Name, err)
	default:
		s.Draft.Problem, s.Draft.Denied = refusalWords(err, wanted), lacksPermission(err)
	}
	return nil
}

// tryJob makes the dry run.
func (s *Observation) tryJob(ctx context.Context, api JobReader, job *batchv1.Job, wanted rollout.Job) error {
	if s.forPerson {
		return nil
	}
	s.NewJob = s.asOwnJob(job, wanted)
	return api.TryCreateJob(ctx, s.NewJob)
}

// isRefusal is false for an error that may pass. The default of a webhook that refuses is Bad Request.
func isRefusal(err error) bool {
	return apierrors.IsForbidden(err) || apierrors.IsInvalid(err) || apierrors.IsBadRequest(err)
}

func lacksPermission(err error) bool {
	return apierrors.IsForbidden(err) && strings.Contains(err.Error(), " cannot ") && strings.Contains(err.Error(), " resource ")
}

func refusalWords(err error, wanted rollout.Job) string {
	// The name changes with each write. In the message, it would cause the next write.
	words := strings.ReplaceAll(err.Error(), wanted.Name, string(wanted.Kind))
	if lacksPermission(err) {
		words = grantJobs + ": " + words
	}
	return safetext.EachCause(words, maxWords)
}

// asOwnJob adds what all Jobs of etcdroll have. The admission policy relies on it.
func (s *Observation) asOwnJob(job *batchv1.Job, wanted rollout.Job) *batchv1.Job {
	job.Name, job.Namespace = wanted.Name, s.Target.Namespace
	job.OwnerReferences = []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "StatefulSet", Name: s.Object.Name, UID: s.Object.UID}}
	metav1.SetMetaDataAnnotation(&job.ObjectMeta, keys.AnnotationStatefulSet, s.Object.Name)
	metav1.SetMetaDataLabel(&job.ObjectMeta, keys.LabelJob, string(wanted.Kind))
	metav1.SetMetaDataLabel(&job.Spec.Template.ObjectMeta, keys.LabelJob, string(wanted.Kind))
	job.Spec.TTLSecondsAfterFinished = new(int32(jobTTLSeconds))
	return job
}

// draftHook says in the draft why a CronJob cannot be used.
func draftHook(ctx context.Context, api JobReader, s *Observation, wanted rollout.Job) error {
	cronJob, err := api.CronJob(ctx, s.Target.Namespace, wanted.CronJob)
	switch {
	case apierrors.IsNotFound(err):
		s.Draft.Problem = "the CronJob does not exist in namespace " + s.Target.Namespace + ": create it, or correct the setting"
		return nil
	case lacksPermission(err):
		s.Draft.Problem, s.Draft.Denied = "etcdroll may not read the CronJob: add "+wanted.CronJob+
			" to cronJobs in the values of the Helm chart, or to cronjobs.yaml of the kustomize component jobs", true
		return nil
	case err != nil:
		return err
	}
	if s.Draft.Problem = credentials.ForeignCronJob(cronJob, s.Object); s.Draft.Problem != "" {
		return nil
	}
	return s.tryJob(ctx, api, hookJob(cronJob, wanted, s.Set), wanted)
}
