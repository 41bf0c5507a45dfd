package observer

import (
	"slices"
	"strings"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/watch"

	"github.com/etcdroll/etcdroll/internal/keys"
)

// JobState is the Job of a rehearsal or a hook, or one of its pods, at one resourceVersion. Only an observer of
// ControlPlaneEtcd records these.
type JobState struct {
	At              time.Time
	ResourceVersion uint64
	Name            string // of the Job
	Kind            string // the label etcdroll.dev/job
	Revision        string // for which a hook runs
	Replaced        int    // index of the pod that hooks.afterEach follows
	OfPod           bool   // this is the state of a pod of the Job
	Passed          bool   // only a pod passes
	Deleted         bool
}

func (o *Observer) addJob(event watch.EventType, job *batchv1.Job) {
	state := newJobState(event, job.ResourceVersion, job.Labels, job.Spec.Template.Annotations)
	state.Name = job.Name
	o.update(func() { o.jobs = append(o.jobs, state) })
}

func (o *Observer) addJobPod(event watch.EventType, pod *corev1.Pod) {
	state := newJobState(event, pod.ResourceVersion, pod.Labels, pod.Annotations)
	state.Name, state.OfPod = pod.Labels[batchv1.JobNameLabel], true
	state.Passed = pod.Status.Phase == corev1.PodSucceeded || state.Kind == "rehearsal" && rehearsalPassed(pod)
	o.update(func() { o.jobs = append(o.jobs, state) })
}

func newJobState(event watch.EventType, version string, labels, podAnnotations map[string]string) JobState {
	return JobState{At: time.Now(), ResourceVersion: parseVersion(version), Kind: labels[keys.LabelJob], Deleted: event == watch.Deleted,
		Revision: podAnnotations[keys.AnnotationRevision], Replaced: ordinal(podAnnotations[keys.AnnotationPod])}
}

// rehearsalPassed says whether all containers have ended or pass their probes, and etcd has accepted its flags. The
// pod never succeeds, because its other containers only pull their images.
func rehearsalPassed(pod *corev1.Pod) bool {
	containers := pod.Status.ContainerStatuses
	isOpen := func(c corev1.ContainerStatus) bool {
		if strings.HasPrefix(c.Name, "scratch-") {
			return !c.Ready
		}
		return c.State.Terminated == nil
	}
	return !slices.ContainsFunc(containers, isOpen) &&
		slices.ContainsFunc(containers, func(c corev1.ContainerStatus) bool { return c.Name == "etcd-flags" && c.State.Terminated.ExitCode == 0 })
}
