package observe

import (
	"fmt"
	"slices"
	"strings"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// hookDeadlineSeconds ends a hook whose CronJob sets no activeDeadlineSeconds.
const hookDeadlineSeconds = 3600

// hookJob makes a Job from the CronJob, as kubectl create job --from does.
func hookJob(cronJob *batchv1.CronJob, wanted rollout.Job, set snapshot.Set) *batchv1.Job {
	template := cronJob.Spec.JobTemplate.DeepCopy()
	job := &batchv1.Job{Labels: template.Labels, Annotations: template.Annotations, Spec: template.Spec}
	metav1.SetMetaDataLabel(&job.ObjectMeta, keys.LabelCronJob, cronJob.Name)
	pod := &job.Spec.Template.ObjectMeta
	metav1.SetMetaDataAnnotation(pod, keys.AnnotationRevision, wanted.Target)
	if wanted.Kind == rollout.JobAfterEach {
		metav1.SetMetaDataAnnotation(pod, keys.AnnotationPod, set.PodName(wanted.Index))
	}
	job.Spec.Suspend = nil
	if job.Spec.ActiveDeadlineSeconds == nil {
		job.Spec.ActiveDeadlineSeconds = new(int64(hookDeadlineSeconds))
	}
	return job
}

// judgeHook takes the result from the conditions of the Job, so that its backoffLimit and its policies count.
func judgeHook(job *batchv1.Job, pods []corev1.Pod, warnings []corev1.Event) (state roll.JobState, words string, finished time.Time) {
	words = safetext.Foreign(hookTrouble(pods, warnings))
	for _, c := range job.Status.Conditions {
		switch {
		case c.Status != corev1.ConditionTrue:
		case c.Type == batchv1.JobComplete:
			return roll.JobPassed, "", c.LastTransitionTime.Time
		case c.Type == batchv1.JobFailed:
			return roll.JobFailed, strings.TrimSuffix(c.Reason+": "+safetext.Foreign(c.Message)+"; "+words, "; "), c.LastTransitionTime.Time
		}
	}
	passed := int32(0)
	for i := range pods {
		switch ended, failed := ownContainersEnded(job, &pods[i]); {
		case failed && pods[i].Spec.RestartPolicy == corev1.RestartPolicyNever: // Kubernetes retries only a pod that has ended
			return roll.JobFailed, words, time.Time{}
		case ended && !failed:
			passed++
		}
	}
	if passed > 0 && passed+job.Status.Succeeded >= ptr.Deref(job.Spec.Completions, ptr.Deref(job.Spec.Parallelism, 1)) {
		return roll.JobPassed, "", time.Time{}
	}
	if slices.ContainsFunc(pods, lacksImageOrConfig) {
		return roll.JobStuck, words, time.Time{}
	}
	return roll.JobRunning, words, time.Time{}
}

// lacksImageOrConfig names the faults that the kubelet retries until the deadline of the Job, whatever its backoffLimit.
func lacksImageOrConfig(pod corev1.Pod) bool {
	trouble := Pod(&pod, "").Trouble
	return pod.Status.Phase == corev1.PodPending && (trouble == snapshot.ImageTrouble || trouble == snapshot.ConfigTrouble)
}

// ownContainersEnded says that only containers which a webhook has injected keep the pod, and so the Job, from ending.
func ownContainersEnded(job *batchv1.Job, pod *corev1.Pod) (ended, failed bool) {
	own, over, injectedRuns := job.Spec.Template.Spec.Containers, 0, false
	for _, c := range pod.Status.ContainerStatuses {
		end := c.State.Terminated
		if !slices.ContainsFunc(own, func(o corev1.Container) bool { return o.Name == c.Name }) {
			injectedRuns = injectedRuns || end == nil
		} else if end != nil {
			over, failed = over+1, failed || end.ExitCode != 0
		}
	}
	ended = over == len(own) && injectedRuns && pod.DeletionTimestamp == nil
	return ended, ended && failed
}

// hookTrouble says what is wrong with the latest pod, or why there is none. It is "" if nothing is.
//
// It leaves out the termination message, which is the hook's own output. Whoever may read the StatefulSet or its Events
// would get that, also without the permission to read logs.
func hookTrouble(pods []corev1.Pod, warnings []corev1.Event) string {
	if len(pods) > 0 {
		pod := slices.MaxFunc(pods, func(a, b corev1.Pod) int { return a.CreationTimestamp.Compare(b.CreationTimestamp.Time) })
		for _, c := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
			if end := c.State.Terminated; end != nil && end.ExitCode != 0 {
				return strings.TrimSuffix(fmt.Sprintf("container %s ended with exit code %d: %s", c.Name, end.ExitCode, end.Reason), ": ")
			}
			if wait := c.State.Waiting; wait != nil && wait.Message != "" {
				return fmt.Sprintf("container %s: %s: %s", c.Name, wait.Reason, wait.Message)
			}
		}
		if pod.Status.Phase != corev1.PodPending {
			return ""
		}
	}
	return latestOf(warnings).Message
}
