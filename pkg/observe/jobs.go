package observe

import (
	"context"
	"fmt"
	"slices"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/template/rehearsal"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// JobReader is an API that can also read what rehearsals and hooks need. Without it, they block the rollout.
type JobReader interface {
	Job(ctx context.Context, namespace, name string) (*batchv1.Job, error)
	CronJob(ctx context.Context, namespace, name string) (*batchv1.CronJob, error)
	ListPods(ctx context.Context, namespace, labelSelector string) ([]corev1.Pod, error)
	Claim(ctx context.Context, namespace, name string) (*corev1.PersistentVolumeClaim, error)
	Volume(ctx context.Context, name string) (*corev1.PersistentVolume, error)
	// TryCreateJob makes a dry run, which admission policies and quotas see too.
	TryCreateJob(ctx context.Context, job *batchv1.Job) error
}

const (
	noJobReader = "this client of the API server knows no Jobs"
	grantJobs   = "set jobs: true in the values of the Helm chart, or add the kustomize component jobs"

	maxWords = 600 // characters; the record keeps them

	// jobTimeout leaves the rest of the step enough time, because a repair must not wait for a Job.
	jobTimeout = 2 * time.Second
)

// readJob reads the Job that the record names. An error becomes part of the result, for the same reason.
func (o *Observer) readJob(ctx context.Context, s *Observation) *roll.JobStatus {
	ctx, cancel := context.WithTimeout(ctx, jobTimeout)
	defer cancel()
	status := &roll.JobStatus{At: s.Now, Trial: s.jobs().Trial}
	api, readsJobs := o.API.(JobReader)
	if !readsJobs {
		return &roll.JobStatus{At: s.Now, Denied: !s.forPerson, Words: noJobReader}
	}
	if err := o.judgeJob(ctx, api, s, status); err != nil {
		status.State, status.Words = roll.JobUnknown, err.Error()
		if status.Denied = apierrors.IsForbidden(err) && !s.forPerson; status.Denied {
			status.Words = grantJobs + ": " + status.Words
		}
	}
	status.Words = safetext.EachCause(status.Words, maxWords)
	return status
}

func (o *Observer) judgeJob(ctx context.Context, api JobReader, s *Observation, status *roll.JobStatus) error {
	recorded := s.Record.Jobs.Current
	job, err := api.Job(ctx, s.Target.Namespace, recorded.Name)
	ownedBySet := func(owner metav1.OwnerReference) bool { return owner.UID == s.Object.UID }
	switch {
	case err != nil && !apierrors.IsNotFound(err):
		return err
	case err != nil, job.DeletionTimestamp != nil, !slices.ContainsFunc(job.OwnerReferences, ownedBySet):
		status.State = roll.JobAbsent // another's Job proves nothing, and is never deleted
		return nil
	}
	status.State, status.UID = roll.JobRunning, string(job.UID)
	if recorded.Over {
		return nil
	}
	pods, err := api.ListPods(ctx, job.Namespace, batchv1.ControllerUidLabel+"="+string(job.UID))
	if err != nil {
		return err
	}
	warnings := o.warningsAbout(ctx, job, pods)
	if recorded.Kind != rollout.JobRehearsal {
		status.State, status.Words, status.Finished = judgeHook(job, pods, warnings)
		return nil
	}
	evidence := rehearsal.Evidence{Job: job, Pods: pods, Events: warnings, Now: s.Now,
		Earlier: s.jobs().Trial, Editable: s.Template.Editable}
	if i := recorded.Index; i >= 0 && i < len(s.PodObjects) { // the StatefulSet may have been scaled down
		evidence.Member = s.PodObjects[i]
		evidence.Origins = rehearsal.OriginsOf(s.Object, i, evidence.Member, s.configMaps)
	}
	if evidence.Node, err = o.nodeIfAny(ctx, evidence.ContestedNode()); err != nil {
		return err
	}
	result := rehearsal.Judge(evidence)
	status.State, status.Words, status.Version = rehearsalStates[result.State], result.Words, rehearsal.Version(job, pods)
	status.Final, status.OtherCause, status.Trial = result.Final, !result.Flaw, result.Trial
	status.NoNode = result.State == rehearsal.WaitsForNode
	return nil
}

var rehearsalStates = map[rehearsal.State]roll.JobState{
	rehearsal.Running: roll.JobRunning, rehearsal.WaitsForNode: roll.JobRunning, rehearsal.Stuck: roll.JobStuck,
	rehearsal.Failed: roll.JobFailed, rehearsal.Passed: roll.JobPassed,
	rehearsal.Undecided: roll.JobUndecided, rehearsal.Skipped: roll.JobSkipped,
}

// jobs is what the record knows about the Jobs for the present template.
func (s *Observation) jobs() rollout.Jobs {
	if s.Record.UID != s.Set.UID || s.Record.Target != s.Set.UpdateRevision {
		return rollout.Jobs{}
	}
	return s.Record.Jobs
}

// warningsAbout lists the Events that say why the Job has no pod, or why its pod does not start. They only explain a
// wait, so an error is ignored.
func (o *Observer) warningsAbout(ctx context.Context, job *batchv1.Job, pods []corev1.Pod) []corev1.Event {
	about := job.UID
	if len(pods) > 0 {
		i := slices.IndexFunc(pods, func(p corev1.Pod) bool { return p.Status.Phase == corev1.PodPending })
		about = pods[max(0, i)].UID
	}
	warnings, _ := o.API.Events(ctx, job.Namespace, fmt.Sprintf("type=Warning,involvedObject.uid=%s", about))
	return warnings
}
