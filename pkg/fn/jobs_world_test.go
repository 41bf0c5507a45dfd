package fn

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

const allJobs = "rehearse: true\nhooks: {before: backup, afterEach: check}\ncooldownSeconds: 0\n" +
	"gates: {othersReachable: {dnsCacheSeconds: 1, reconnectSeconds: 1}}\n"

// jobCluster adds Jobs to the fake cluster, and plays the controllers and the trigger.
type jobCluster struct {
	*fakeCluster
	t        *testing.T
	cronJobs map[string]*batchv1.CronJob
	jobs     map[string]*batchv1.Job
	created  []*batchv1.Job
	story    []string // the Jobs and the restarts, in their order
	failing  string   // the next Job with this line in the story fails
	failed   types.UID
	newPods  int

	rehearses   bool          // by default
	beforeTakes time.Duration // longer than other Jobs
	claimError  error
	claim       *corev1.PersistentVolumeClaim
	oldPolicy   bool // allows only etcd --version
	policy      func(*batchv1.Job) error

	checkpoint Checkpoint
}

func newJobCluster(t *testing.T) *jobCluster {
	c := &jobCluster{fakeCluster: newFakeCluster(3).withNewTemplate(), t: t, jobs: map[string]*batchv1.Job{}, cronJobs: map[string]*batchv1.CronJob{}}
	c.StatefulSet.Annotations[keys.AnnotationConfig] = "roll"
	c.ConfigMaps["roll"] = &corev1.ConfigMap{Data: map[string]string{"config.yaml": allJobs}}
	for _, name := range []string{"backup", "check"} {
		cronJob := &batchv1.CronJob{ObjectMeta: metav1.ObjectMeta{Name: name, Annotations: map[string]string{keys.AnnotationStatefulSet: "other, etcd"}}}
		cronJob.Spec.JobTemplate.Spec.Template.Spec.Containers = []corev1.Container{{Name: name}}
		c.cronJobs[name] = cronJob
	}
	return c
}

func (c *jobCluster) Job(ctx context.Context, _, name string) (*batchv1.Job, error) {
	if err := c.StartCall(ctx, "get job"); err != nil {
		return nil, err
	}
	if job := c.jobs[name]; job != nil {
		return job.DeepCopy(), nil
	}
	return nil, notFound("jobs", name)
}

func (c *jobCluster) CronJob(ctx context.Context, _, name string) (*batchv1.CronJob, error) {
	if cronJob := c.cronJobs[name]; cronJob != nil {
		return cronJob, c.StartCall(ctx, "get cronjob")
	}
	return nil, notFound("cronjobs", name)
}

// ListPods returns a pod for the Job once it has ended.
func (c *jobCluster) ListPods(ctx context.Context, _, selector string) ([]corev1.Pod, error) {
	var pods []corev1.Pod
	for _, job := range c.jobs {
		if selector != batchv1.ControllerUidLabel+"="+string(job.UID) || len(job.Status.Conditions) == 0 {
			continue
		}
		pod := corev1.Pod{Spec: corev1.PodSpec{NodeName: "node-a"}}
		pod.OwnerReferences = []metav1.OwnerReference{{UID: job.UID, Controller: new(true)}}
		end := &corev1.ContainerStateTerminated{}
		if job.UID == c.failed {
			end.ExitCode, end.Message = 2, "flag provided but not defined: -x"
		}
		for _, container := range job.Spec.Template.Spec.Containers {
			status := corev1.ContainerStatus{Name: container.Name, State: corev1.ContainerState{Terminated: end}}
			if container.StartupProbe != nil || container.ReadinessProbe != nil {
				status.State = corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}
				status.Started, status.Ready = new(true), true
			}
			pod.Status.ContainerStatuses = append(pod.Status.ContainerStatuses, status)
		}
		pods = append(pods, pod)
	}
	return pods, c.StartCall(ctx, "list pods")
}

func (c *jobCluster) Claim(context.Context, string, string) (*corev1.PersistentVolumeClaim, error) {
	if c.claim != nil {
		return c.claim, nil
	}
	return nil, cmp.Or(c.claimError, forbidden("persistentvolumeclaims"))
}

func (*jobCluster) Volume(context.Context, string) (*corev1.PersistentVolume, error) {
	return nil, forbidden("persistentvolumes")
}

func (c *jobCluster) TryCreateJob(ctx context.Context, job *batchv1.Job) error {
	if c.jobs[job.Name] != nil {
		return apierrors.NewAlreadyExists(batchv1.Resource("jobs"), job.Name)
	}
	if c.oldPolicy && startsEtcd(job) {
		return apierrors.NewForbidden(batchv1.Resource("jobs"), job.Name, errors.New("a rehearsal has no probe"))
	}
	if c.policy != nil {
		return c.policy(job)
	}
	return c.StartCall(ctx, "try job")
}

func (c *jobCluster) CreateJob(ctx context.Context, job *batchv1.Job) error {
	if err := c.StartCall(ctx, "create job"); err != nil {
		return err
	}
	if slices.ContainsFunc(c.created, func(j *batchv1.Job) bool { return j.Name == job.Name }) || len(c.jobs) > 0 {
		c.t.Errorf("Job %s is created twice, or next to %v", job.Name, slices.Collect(maps.Keys(c.jobs)))
	}
	job = job.DeepCopy()
	job.UID, job.CreationTimestamp = types.UID("uid-"+job.Name), metav1.NewTime(c.Now)
	line := strings.TrimSpace(job.Labels[keys.LabelJob] + " " + job.Spec.Template.Annotations[keys.AnnotationPod])
	if line == c.failing {
		c.failing, c.failed = "", job.UID
	}
	c.jobs[job.Name], c.created, c.story = job, append(c.created, job), append(c.story, line)
	return nil
}

func (c *jobCluster) DeleteJob(ctx context.Context, _, name, uid string) error {
	if err := c.StartCall(ctx, "delete job"); err != nil {
		return err
	}
	if job := c.jobs[name]; job == nil || string(job.UID) != uid {
		return notFound("jobs", name)
	}
	delete(c.jobs, name)
	return nil
}

const tick = 3 * time.Second

// runControllers lets time pass. A Job ends after two ticks, and a new pod is Ready at once.
func (c *jobCluster) runControllers() {
	c.Now = c.Now.Add(tick)
	for _, job := range c.jobs {
		takes := 2 * tick
		if job.Labels[keys.LabelJob] == "before" {
			takes += c.beforeTakes
		}
		if len(job.Status.Conditions) == 0 && c.Now.Sub(job.CreationTimestamp.Time) >= takes {
			result := batchv1.JobCondition{Type: batchv1.JobComplete, Status: corev1.ConditionTrue}
			if job.UID == c.failed {
				result.Type, result.Reason, result.Message = batchv1.JobFailed, "BackoffLimitExceeded", "Job has reached the specified backoff limit"
			}
			job.Status.Conditions = []batchv1.JobCondition{result}
		}
	}
	status := &c.StatefulSet.Status
	status.ObservedGeneration = c.StatefulSet.Generation
	for i := partition(c.StatefulSet); i < len(c.Pods); i++ {
		if name := fmt.Sprintf("etcd-%d", i); c.Pods[name].Labels[keys.PodRevisionLabel] != status.UpdateRevision {
			c.newPods++
			c.Pods[name], c.story = newPod(name, status.UpdateRevision), append(c.story, "restart "+name)
			c.Pods[name].UID += types.UID(fmt.Sprint("-", c.newPods))
		}
	}
	if len(c.observed().Outdated()) == 0 {
		status.CurrentRevision = status.UpdateRevision
	}
}

func (c *jobCluster) observed() roll.Observed {
	return observe.Read(c.StatefulSet, func(name string) *corev1.Pod { return c.Pods[name] }, c.Now)
}

var errKilled = errors.New("killed")

// send gives the event to a new process, which may die at a checkpoint.
func (c *jobCluster) send(e event.Event) {
	defer func() {
		if cause := recover(); cause != nil && cause != any(errKilled) {
			panic(cause)
		}
	}()
	h := newHandler(c.fakeCluster)
	h.Observer.API, h.Observer.Rehearse, h.Actor = c, c.rehearses, Actor{API: c, Checkpoint: c.checkpoint}
	if got := sendEvent(c.t, h, e); got.status >= 300 {
		c.t.Fatalf("status %d: %s", got.status, got.text)
	}
}

// runUntil sends events only while the trigger would, and each of them twice. A nil condition waits for the trigger to stop.
func (c *jobCluster) runUntil(reached func() bool) {
	c.t.Helper()
	for range 400 {
		o := c.observed()
		o.OnlyMetadata = true
		idle := roll.Next(o).NothingToDo()
		switch {
		case reached == nil && idle, reached != nil && reached():
			return
		case !idle:
			c.send(divergedEvent())
			c.send(continueEvent(o.Record.Seq))
		}
		c.runControllers()
	}
	c.t.Fatalf("the rollout stands at %+v after %q", c.observed().Status, c.story)
}

// runUntilJob stops right after the creation of such a Job.
func (c *jobCluster) runUntilJob(line string) {
	c.t.Helper()
	c.runUntil(func() bool { return slices.Contains(c.story, line) })
}

func (c *jobCluster) wantStatus(phase rollout.Phase, reason rollout.Reason, words string, jobs int) {
	c.t.Helper()
	if s := c.observed().Status; s.Phase != phase || s.Reason != reason || !strings.Contains(s.Message, words) || len(c.jobs) != jobs {
		c.t.Fatalf("status %+v with %d Jobs after %q; want %s, %s, %q and %d", s, len(c.jobs), c.story, phase, reason, words, jobs)
	}
}
