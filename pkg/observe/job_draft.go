package observe

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/credentials"
	"github.com/etcdroll/etcdroll/internal/rehearsal"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// jobTTLSeconds removes a finished Job that etcdroll can no longer delete. A shorter time could remove a result unseen.
const jobTTLSeconds = 24 * 3600

// draftJob builds the Job, and asks the API server whether it would accept it.
func (o *Observer) draftJob(ctx context.Context, s *Observation, wanted roll.Job) error {
	s.Draft = &roll.JobDraft{Name: wanted.Name, NotChecked: cmp.Or(s.Draft, &roll.JobDraft{}).NotChecked}
	var job *batchv1.Job
	var err error
	api, readsJobs := o.API.(JobReader)
	switch {
	case !readsJobs && !s.forPerson:
		s.Draft.Problem = noJobReader
	case !readsJobs: // the plugin judges a manifest
	case wanted.Kind == roll.JobRehearsal:
		job, err = o.draftRehearsal(ctx, api, s, wanted)
	default:
		job, err = draftHook(ctx, api, s, wanted)
	}
	if s.forPerson && s.Draft.Problem == "" { // a person's permissions say nothing about those of the function
		if _, problem, refused := strings.Cut(s.Status.Message, " cannot start: "); refused && s.Status.Reason == roll.ReasonJobRefused {
			s.Draft.Problem = problem
		}
		return nil
	}
	if job != nil {
		s.NewJob = s.asOwnJob(job, wanted)
		err = api.TryCreateJob(ctx, s.NewJob)
	}
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil: // the event has run out of time. Any other error may last, so people must see it
		return fmt.Errorf("prepare job %s/%s: %w", s.Target.Namespace, wanted.Name, err)
	}
	// The name changes with each write. In the message, it would cause the next write.
	words := strings.ReplaceAll(err.Error(), wanted.Name, string(wanted.Kind))
	lacksPermission := apierrors.IsForbidden(err) && strings.Contains(words, " cannot ") && strings.Contains(words, " resource ")
	if lacksPermission {
		words = grantJobs + ": " + words
	}
	isRefused := job != nil && (apierrors.IsForbidden(err) || apierrors.IsInvalid(err) || apierrors.IsBadRequest(err)) // a webhook's default is 400
	if isRefused && wanted.Kind == roll.JobRehearsal && rehearsal.PolicyMayRefuse(&job.Spec.Template) && (!lacksPermission || !s.Settings.IsConfigured("rehearse")) {
		s.Limits.Rehearse = false // for this step only
		s.Draft.NotChecked = []string{safetext.OneLine("the whole template, because the Job is refused ("+words+")", maxWords)}
		return nil
	}
	s.Draft.Problem = safetext.OneLine(words, maxWords)
	return nil
}

// asOwnJob adds what all Jobs of etcdroll have. The admission policy relies on it.
func (s *Observation) asOwnJob(job *batchv1.Job, wanted roll.Job) *batchv1.Job {
	job.Name, job.Namespace = wanted.Name, s.Target.Namespace
	job.OwnerReferences = []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "StatefulSet", Name: s.Object.Name, UID: s.Object.UID}}
	metav1.SetMetaDataAnnotation(&job.ObjectMeta, events.AnnotationStatefulSet, s.Object.Name)
	metav1.SetMetaDataLabel(&job.ObjectMeta, events.LabelJob, string(wanted.Kind))
	metav1.SetMetaDataLabel(&job.Spec.Template.ObjectMeta, events.LabelJob, string(wanted.Kind))
	job.Spec.TTLSecondsAfterFinished = new(int32(jobTTLSeconds))
	return job
}

// draftHook returns no Job if the CronJob cannot be used. The draft then says why.
func draftHook(ctx context.Context, api JobReader, s *Observation, wanted roll.Job) (*batchv1.Job, error) {
	cronJob, err := api.CronJob(ctx, s.Target.Namespace, wanted.CronJob)
	switch {
	case apierrors.IsNotFound(err):
		s.Draft.Problem = "the CronJob does not exist in namespace " + s.Target.Namespace + ": create it, or correct the setting"
		return nil, nil
	case err != nil:
		return nil, err
	}
	if s.Draft.Problem = credentials.ForeignCronJob(cronJob, s.Object); s.Draft.Problem != "" {
		return nil, nil
	}
	return hookJob(cronJob, wanted, s.Set), nil
}

func (o *Observer) draftRehearsal(ctx context.Context, api JobReader, s *Observation, wanted roll.Job) (*batchv1.Job, error) {
	facts := rehearsal.Facts{Set: s.Object, Index: wanted.Index, Pod: s.PodObjects[wanted.Index], ConfigMaps: s.configMaps}
	facts.Running = guard.ParseVersion(s.Member(wanted.Index).Version)
	facts.Optional = !s.Settings.IsConfigured("rehearse")
	for _, name := range facts.Claims() {
		claim, err := api.Claim(ctx, s.Target.Namespace, name)
		if apierrors.IsNotFound(err) || err == nil && claim.DeletionTimestamp != nil {
			s.Draft.Failure = fmt.Sprintf("persistentvolumeclaim %q does not exist, or is being deleted", safetext.OneLine(name, maxWords))
			return nil, nil
		} else if err != nil && !apierrors.IsForbidden(err) {
			return nil, err
		}
	}
	var err error
	if facts.Node, err = ifReadable(o.API.Node(ctx, facts.Pod.Spec.NodeName)); err != nil {
		return nil, err
	}
	if facts.Volumes, err = ifReadable(volumesOf(ctx, api, facts.Pod)); err != nil {
		return nil, err
	}
	spec, notChecked := rehearsal.JobSpec(facts)
	for _, text := range notChecked {
		s.Draft.NotChecked = append(s.Draft.NotChecked, safetext.OneLine(text, maxWords))
	}
	// The rules give a stuck rehearsal up earlier. This ends one that etcdroll can no longer delete, so that its TTL begins.
	spec.ActiveDeadlineSeconds = new(int64((s.Limits.ReadyTimeout + 2*time.Hour).Seconds()))
	return &batchv1.Job{Spec: spec}, nil
}

// ifReadable turns an object that is gone or forbidden into nil. The rehearsal then says what it has not checked.
func ifReadable[T any](object T, err error) (T, error) {
	if apierrors.IsNotFound(err) || apierrors.IsForbidden(err) {
		var none T
		return none, nil
	}
	return object, err
}

func volumesOf(ctx context.Context, api JobReader, pod *corev1.Pod) ([]corev1.PersistentVolume, error) {
	volumes := []corev1.PersistentVolume{} // nil would mean unreadable
	for _, v := range pod.Spec.Volumes {
		if v.PersistentVolumeClaim == nil {
			continue
		}
		claim, err := api.Claim(ctx, pod.Namespace, v.PersistentVolumeClaim.ClaimName)
		if err != nil {
			return nil, err
		}
		if claim.Spec.VolumeName == "" {
			continue
		}
		volume, err := api.Volume(ctx, claim.Spec.VolumeName)
		if err != nil {
			return nil, err
		}
		volumes = append(volumes, *volume)
	}
	return volumes, nil
}
