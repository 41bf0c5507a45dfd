package observe

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/internal/template/rehearsal"
)

// draftRehearsal takes the most thorough Job that the API server accepts.
func (o *Observer) draftRehearsal(ctx context.Context, api JobReader, s *Observation, wanted rollout.Job) error {
	facts, err := o.rehearsalFacts(ctx, api, s, wanted.Index)
	if err != nil || s.Draft.Failure != "" {
		return err
	}
	facts.Early = wanted.Early
	err = s.tryRehearsal(ctx, api, facts, wanted)
	if isRefusal(err) && rehearsal.HasTrial(&s.NewJob.Spec.Template) {
		why := "admission refuses it (" + refusalWords(err, wanted) + ")"
		facts = facts.WithoutTrial(why)
		err = s.tryRehearsal(ctx, api, facts, wanted)
	}
	if err == nil {
		if !wanted.Early { // otherwise the trial is due again in the window
			s.Draft.Dropped = safetext.OneLine(facts.Dropped(), maxWords)
		}
		return nil
	}
	s.Draft.NotChecked = nil
	switch {
	case !isRefusal(err), !rehearsal.PolicyMayRefuse(&s.NewJob.Spec.Template):
		return err
	case lacksPermission(err) && !facts.Optional, s.jobs().Refused:
		return err
	}
	s.Limits.Rehearse = false // for this step only
	s.Draft.Skipped = "the Job is refused (" + refusalWords(err, wanted) + ")"
	s.Draft.NotChecked = []string{"the whole template, because " + s.Draft.Skipped}
	return nil
}

// tryRehearsal notes a failure in the draft, and returns no error, if a policy refuses the Job only for the new template.
func (s *Observation) tryRehearsal(ctx context.Context, api JobReader, facts rehearsal.Facts, wanted rollout.Job) error {
	spec, notChecked := rehearsal.JobSpec(facts)
	s.Draft.NotChecked = lookup.Map(notChecked, func(text string) string { return safetext.OneLine(text, maxWords) })
	err := s.tryJob(ctx, api, s.rehearsalJob(spec), wanted)
	// The policy of the installation is about rehearsals, and never sees the member's pod.
	if !isRefusal(err) || !rehearsal.ByPolicy(err.Error()) || strings.Contains(err.Error(), "'etcdroll-jobs-") {
		return err
	}
	old, isComparable := rehearsal.OldJobSpec(facts)
	if !isComparable {
		return err
	}
	switch errOfOld := api.TryCreateJob(ctx, s.asOwnJob(s.rehearsalJob(old), wanted)); {
	case errOfOld == nil:
		s.Draft.Failure, s.Draft.NotChecked = rehearsal.OnlyNewIsRefused(refusalWords(err, wanted)), nil
		return nil
	case !isRefusal(errOfOld):
		return errOfOld
	}
	return err
}

func (s *Observation) rehearsalJob(spec batchv1.JobSpec) *batchv1.Job {
	// The rules give a stuck rehearsal up earlier. This ends one that etcdroll can no longer delete, so that its TTL begins.
	spec.ActiveDeadlineSeconds = new(int64((s.Limits.ReadyTimeout + 2*time.Hour).Seconds()))
	return &batchv1.Job{Spec: spec}
}

// rehearsalFacts also notes in the draft a failure that needs no Job.
func (o *Observer) rehearsalFacts(ctx context.Context, api JobReader, s *Observation, index int) (rehearsal.Facts, error) {
	facts := rehearsal.Facts{
		Set: s.Object, Index: index, Pod: s.PodObjects[index], ConfigMaps: s.configMaps,
		Running: snapshot.ParseVersion(s.Member(index).Version), Optional: !s.Settings.IsConfigured("rehearse"),
		Earlier: s.trialSoFar(), Patience: s.Limits.HealthTimeout,
	}
	if !s.forPerson { // the plugin shows only the notes, and has other permissions
		facts.Keys = o.keyReader(ctx, s.Target.Namespace)
	}
	for _, name := range facts.Claims() {
		claim, err := api.Claim(ctx, s.Target.Namespace, name)
		if apierrors.IsNotFound(err) || err == nil && claim.DeletionTimestamp != nil {
			s.Draft.Failure = fmt.Sprintf("persistentvolumeclaim %q does not exist, or is being deleted", safetext.OneLine(name, maxWords))
			return facts, nil
		} else if err != nil && !apierrors.IsForbidden(err) {
			return facts, err
		}
	}
	if facts.Pod == nil { // Kubernetes cannot create it from the old template
		return facts, nil
	}
	var err error
	if facts.Node, err = o.nodeIfAny(ctx, facts.Pod.Spec.NodeName); err != nil {
		return facts, err
	}
	switch facts.Volumes, err = ifReadable(volumesOf(ctx, api, facts.Pod)); {
	case errors.Is(err, errClaimDeleted):
		s.Draft.Failure = err.Error()
		return facts, nil
	case err != nil:
		return facts, err
	}
	if facts.TrialIsDue() {
		facts.ConfigMapEdited, err = o.hasEditedConfigMap(ctx, facts.Pod)
	}
	return facts, err
}

// trialLasts is how long after the last rehearsal its trial still counts. A tag or a ConfigMap can change during a wait.
const trialLasts = time.Hour

// trialSoFar is what the next Job builds on.
func (s *Observation) trialSoFar() rollout.Trial {
	jobs := s.jobs()
	hasPassed := jobs.Rehearsal != nil && jobs.Rehearsal.Failure == "" && jobs.Undecided == 0
	if hasPassed && s.Now.Sub(jobs.Rehearsal.At) >= trialLasts {
		return rollout.Trial{}
	}
	return jobs.Trial
}

// keyReader takes an error for an object that may not be read. The rehearsal then lets the kubelet look for it.
func (o *Observer) keyReader(ctx context.Context, namespace string) func(kind, name string) ([]string, bool) {
	find := o.newObjectCache(o.API).finder(ctx, namespace)
	return func(kind, name string) ([]string, bool) {
		object := find(kind, name)
		return slices.Collect(maps.Keys(object.Data)), object.Exists == snapshot.Yes
	}
}

// nodeIfAny returns nil for the empty name, which a pod has until it is scheduled.
func (o *Observer) nodeIfAny(ctx context.Context, name string) (*corev1.Node, error) {
	if name == "" {
		return nil, nil
	}
	return ifReadable(o.API.Node(ctx, name))
}

// hasEditedConfigMap says that a ConfigMap of the pod was written after the pod was created.
func (o *Observer) hasEditedConfigMap(ctx context.Context, pod *corev1.Pod) (bool, error) {
	spec := pod.Spec
	spec.Volumes = slices.DeleteFunc(slices.Clone(spec.Volumes), isTokenVolume)
	isLater := func(write metav1.ManagedFieldsEntry) bool { return pod.CreationTimestamp.Before(write.Time) }
	for _, name := range podspec.UsedObjects("ConfigMap", &spec) {
		m, err := ifReadable(o.API.ConfigMap(ctx, pod.Namespace, name))
		if err != nil {
			return false, err
		}
		if m != nil && slices.ContainsFunc(m.ManagedFields, isLater) {
			return true, nil
		}
	}
	return false, nil
}

// ifReadable turns an object that is gone or forbidden into nil. The rehearsal then says what it has not checked.
func ifReadable[T any](object T, err error) (T, error) {
	if apierrors.IsNotFound(err) || apierrors.IsForbidden(err) {
		var none T
		return none, nil
	}
	return object, err
}

var errClaimDeleted = errors.New("is being deleted, so the member would lose it with its pod")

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
		if claim.DeletionTimestamp != nil && strings.HasSuffix(claim.Name, "-"+pod.Name) { // one of volumeClaimTemplates
			return nil, fmt.Errorf("persistentvolumeclaim %q %w", claim.Name, errClaimDeleted)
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
