package fn

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

const withoutJobs = "restart etcd-2, restart etcd-1, restart etcd-0"

// rehearsingByDefault has no hooks, and this line about rehearsals.
func rehearsingByDefault(t *testing.T, setting string) *jobCluster {
	c := newJobCluster(t)
	c.rehearses = true
	c.ConfigMaps["roll"].Data["config.yaml"] = setting + allJobs[strings.Index(allJobs, "\ncooldownSeconds"):]
	return c
}

func (c *jobCluster) wantRollout(want string) {
	c.t.Helper()
	c.runUntil(nil)
	c.wantStatus(rollout.PhaseConverged, "", "", 0)
	if story := strings.Join(c.story, ", "); story != want {
		c.t.Errorf("\n got %s\nwant %s", story, want)
	}
}

func TestTheSettingWinsOverTheDefaultOfTheInstallation(t *testing.T) {
	rehearsingByDefault(t, "").wantRollout(strings.ReplaceAll(withoutJobs, "restart", "rehearsal, restart"))
	rehearsingByDefault(t, "rehearse: false").wantRollout(withoutJobs)
}

func TestARefusedRehearsalThatNobodyAskedForIsANote(t *testing.T) {
	for words, refusal := range map[string]error{
		"exceeded quota":  apierrors.NewForbidden(batchv1.Resource("jobs"), "", errors.New("exceeded quota: count/jobs.batch")),
		"set jobs: true":  apierrors.NewForbidden(batchv1.Resource("jobs"), "", errors.New(`User "fn" cannot create resource "jobs"`)),
		"webhook says no": apierrors.NewBadRequest("the webhook says no"),
	} {
		t.Run(words, func(t *testing.T) {
			c := rehearsingByDefault(t, "")
			c.Fails["try job"] = slices.Repeat([]error{refusal}, 1000)
			c.wantRollout(withoutJobs)
			if summary := c.observed().Record.Last(); len(summary.Stops) > 0 || len(summary.Jobs.NotChecked) != 1 || !strings.Contains(summary.Jobs.NotChecked[0], words) {
				t.Errorf("history %+v", summary)
			}
			if reasons := eventReasons(c.fakeCluster); strings.Count(reasons, "RehearsalSkipped") != 1 {
				t.Errorf("Events: %s", reasons)
			}
		})
	}
}

func TestAnErrorThatIsNoRefusalSkipsNoRehearsal(t *testing.T) {
	c := rehearsingByDefault(t, "")
	c.Fails["try job"] = []error{apierrors.NewTooManyRequests("later", 1)}
	c.wantRollout(strings.ReplaceAll(withoutJobs, "restart", "rehearsal, restart"))
}

func TestAMissingClaimFailsTheRehearsal(t *testing.T) {
	c := rehearsingByDefault(t, "")
	spec := &c.StatefulSet.Spec.Template.Spec
	spec.Volumes = append(spec.Volumes, corev1.Volume{Name: "backups", VolumeSource: corev1.VolumeSource{
		PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: "backups"}}})
	c.claimError = notFound("persistentvolumeclaims", "backups")
	c.runUntil(func() bool { return c.observed().Blocked() })
	c.wantStatus(rollout.PhaseBlocked, rollout.ReasonRehearsalFailed, `persistentvolumeclaim "backups" does not exist`, 0)
	c.wantRefusal("", "")
	c.claimError = nil
	c.wantRollout(strings.ReplaceAll(withoutJobs, "restart", "rehearsal, restart"))
}

func TestALongFirstHookIsFollowedByAnotherRehearsal(t *testing.T) {
	c := newJobCluster(t)
	c.beforeTakes = time.Minute
	c.wantRollout(strings.Replace(wholeRollout, "before", "before, rehearsal", 1))
}

func startsEtcd(job *batchv1.Job) bool {
	return slices.ContainsFunc(job.Spec.Template.Spec.Containers, func(c corev1.Container) bool { return c.StartupProbe != nil })
}

func TestEtcdStartsOnceForATemplateAndNotUnderAnOlderPolicy(t *testing.T) {
	for oldPolicy, want := range map[bool][]bool{false: {true, false, false}, true: {false, false, false}} {
		c := rehearsingByDefault(t, "rehearse: true")
		c.oldPolicy = oldPolicy
		c.wantRollout(strings.ReplaceAll(withoutJobs, "restart", "rehearsal, restart"))
		var starts []bool
		for _, job := range c.created {
			starts = append(starts, startsEtcd(job))
		}
		notes := strings.Join(c.observed().Record.Last().Jobs.NotChecked, "; ")
		if !slices.Equal(starts, want) || strings.Contains(notes, "the start of etcd") != oldPolicy {
			t.Errorf("old policy: %t; etcd starts: %v; not checked: %s", oldPolicy, starts, notes)
		}
	}
}

func TestAMemberWhoseClaimIsBeingDeletedBlocksBeforeItsRehearsal(t *testing.T) {
	c := rehearsingByDefault(t, "")
	c.Pods["etcd-2"].Spec.Volumes = []corev1.Volume{{Name: "data", VolumeSource: corev1.VolumeSource{
		PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: "data-etcd-2"}}}}
	c.claim = &corev1.PersistentVolumeClaim{}
	c.claim.Name, c.claim.DeletionTimestamp = "data-etcd-2", &c.StatefulSet.CreationTimestamp
	c.runUntil(func() bool { return c.observed().Blocked() })
	c.wantStatus(rollout.PhaseBlocked, rollout.ReasonClaimDeleted, "claim data-etcd-2 is being deleted", 0)
}
