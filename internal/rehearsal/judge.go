package rehearsal

import (
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/safetext"
)

// State is how far a rehearsal has come.
type State uint8

// The states of a rehearsal.
const (
	Running      State = iota
	WaitsForNode       // an autoscaler may add one
	Stuck              // Kubernetes retries, so it is enough to fix the cause
	Failed             // only a new Job can pass
	Passed
)

func (s State) String() string {
	return [...]string{"Running", "WaitsForNode", "Stuck", "Failed", "Passed"}[s]
}

const maxWords = 600

// Judge reads the result from the Job's pod and from the Warnings about both. The Job's own result says nothing,
// because the containers that only pull their image always fail. The text has the words of Kubernetes or etcd. With
// Passed, it is empty or says what else was not checked.
func Judge(job *batchv1.Job, pods []corev1.Pod, events []corev1.Event) (state State, words string) {
	if pod := podOf(job, pods); pod != nil {
		state, words = judgePod(&job.Spec.Template, pod, events)
	} else {
		state, words = judgeWithoutPod(job, events)
	}
	return state, safetext.OneLine(words, maxWords)
}

var noRoomOnNode = regexp.MustCompile(`Too many pods|Insufficient `)

func judgeWithoutPod(job *batchv1.Job, events []corev1.Event) (State, string) {
	for _, c := range job.Status.Conditions {
		if c.Status == corev1.ConditionTrue && (c.Type == batchv1.JobFailed || c.Type == batchv1.JobComplete) {
			return Failed, "the pod was deleted before its result was read"
		}
	}
	refusal, _ := latest(events, job.UID, "FailedCreate")
	if refusal == "" || job.Status.Active > 0 {
		return Running, "the pod is not created yet"
	}
	return judgeRefusal(&job.Spec.Template, refusal)
}

func judgePod(template *corev1.PodTemplateSpec, pod *corev1.Pod, events []corev1.Event) (State, string) {
	if pod.Spec.NodeName == "" {
		return judgeUnscheduled(pod, template.Annotations[annotationStaysOn] != "")
	}
	found := map[State]string{}
	for _, c := range template.Spec.Containers { // and not those that a webhook has added
		state, words := judgeContainer(&c, stateOf(pod, c.Name), template.Annotations[annotationMustStart] == c.Name)
		found[state] = cmp.Or(found[state], words)
	}
	switch _, passed := found[Passed]; {
	case passed && len(found) == 1:
		return Passed, found[Passed]
	case found[Failed] != "":
		return Failed, found[Failed]
	case pod.Status.Phase == corev1.PodFailed:
		return Failed, "the pod has ended early: " + cmp.Or(pod.Status.Message, pod.Status.Reason, "Kubernetes gives no reason")
	case found[Stuck] != "":
		return Stuck, found[Stuck]
	}
	return judgeSandbox(pod, events)
}

func judgeUnscheduled(pod *corev1.Pod, pinned bool) (State, string) {
	c := condition(pod, corev1.PodScheduled)
	switch {
	case c.Reason != corev1.PodReasonUnschedulable:
		return Running, cmp.Or(c.Message, "the pod is not scheduled yet")
	case !pinned:
		return WaitsForNode, c.Message
	case noRoomOnNode.MatchString(c.Message): // the successor gets the place of the member
		return Passed, "images, Secrets, ConfigMaps and flags, because the member's node has no room for the extra pod (" + c.Message + ")"
	}
	return Failed, c.Message // the node has changed, and no new one can help this pod
}

var (
	noSuchProgram = regexp.MustCompile(`executable file .*not found|no such file or directory`)
	flagError     = regexp.MustCompile(`flag provided but not defined|flag needs an argument|bad flag syntax|invalid (boolean )?(value|flag)|is not a valid flag`)
)

const doesNotStart, invalidImage = "etcd does not start: ", "InvalidImageName: "

// IsFinal says that each further Job would fail with these words of Judge. An image that is missing may still be pushed.
func IsFinal(words string, flagsAreEditable bool) bool {
	return strings.HasPrefix(words, invalidImage) ||
		!flagsAreEditable && strings.HasPrefix(words, doesNotStart) && (flagError.MatchString(words) || noSuchProgram.MatchString(words))
}

func judgeContainer(c *corev1.Container, s corev1.ContainerState, mustStart bool) (State, string) {
	var words string
	switch ended, waits := s.Terminated, s.Waiting; {
	case ended != nil && ended.Reason == "ContainerStatusUnknown": // the pod was stopped, maybe before the pull
		return Running, ""
	case ended != nil && ended.ExitCode == 0, versionIn(c, s) != "":
		return Passed, ""
	case ended != nil:
		words = cmp.Or(etcdError(ended.Message), fmt.Sprintf("%s, exit code %d", ended.Reason, ended.ExitCode))
	case waits == nil || slices.Contains([]string{"", "ContainerCreating", "PodInitializing"}, waits.Reason):
		return Running, ""
	case strings.HasSuffix(waits.Reason, "ContainerError") && noSuchProgram.MatchString(waits.Message):
		words = waits.Message // CRI-O looks for the program when it creates the container, containerd when it starts it
	case waits.Reason == "InvalidImageName":
		return Failed, invalidImage + waits.Message
	default:
		return Stuck, fmt.Sprintf("container %s: %s: %s", c.Name, waits.Reason, waits.Message)
	}
	switch {
	case slices.Equal(c.Command, []string{PullOnly}):
		return Passed, ""
	case mustStart || flagError.MatchString(words):
		return Failed, doesNotStart + words
	}
	return Passed, "etcd's flags, because etcd does not run without its script or privileges (" + words + ")"
}

// etcdError takes the cause out of the end of etcd's log. A usage text follows it, or a line of JSON holds it.
func etcdError(log string) string {
	for line := range strings.Lines(log) {
		var entry struct{ Msg, Error string }
		isJSON := json.Unmarshal([]byte(line), &entry) == nil
		if isJSON && entry.Error != "" {
			return entry.Msg + ": " + entry.Error
		}
		if !isJSON && flagError.MatchString(line) {
			return strings.TrimSpace(line)
		}
	}
	return strings.TrimSpace(log)
}

// attemptsUntilStuck ignores the single failures that are normal on a new node.
const attemptsUntilStuck = 3

// judgeSandbox looks for what keeps the kubelet from getting as far as the images. Only Events show it.
func judgeSandbox(pod *corev1.Pod, events []corev1.Event) (State, string) {
	if condition(pod, corev1.PodReadyToStartContainers).Status != corev1.ConditionTrue {
		words, attempts := latest(events, pod.UID, "FailedMount", "FailedCreatePodSandBox")
		// Until the network of a new node is ready, its kubelet calls each object "not registered".
		if attempts >= attemptsUntilStuck && !strings.HasSuffix(words, "not registered") {
			return Stuck, words
		}
	}
	return Running, "the pod starts on node " + pod.Spec.NodeName
}

func podOf(job *batchv1.Job, pods []corev1.Pod) *corev1.Pod {
	return lookup.Find(pods, func(p corev1.Pod) bool { return metav1.IsControlledBy(&p, job) })
}

func stateOf(pod *corev1.Pod, container string) corev1.ContainerState {
	found := lookup.Find(pod.Status.ContainerStatuses, func(s corev1.ContainerStatus) bool { return s.Name == container })
	return cmp.Or(found, &corev1.ContainerStatus{}).State
}

func condition(pod *corev1.Pod, kind corev1.PodConditionType) corev1.PodCondition {
	found := lookup.Find(pod.Status.Conditions, func(c corev1.PodCondition) bool { return c.Type == kind })
	return *cmp.Or(found, &corev1.PodCondition{})
}

// latest returns the message of the last Event about the object with one of the reasons, and how often they occurred.
func latest(events []corev1.Event, about types.UID, reasons ...string) (message string, count int) {
	var at metav1.Time
	for _, e := range events {
		if e.InvolvedObject.UID != about || !slices.Contains(reasons, e.Reason) {
			continue
		}
		count += max(1, int(e.Count))
		if !e.LastTimestamp.Before(&at) {
			message, at = e.Message, e.LastTimestamp
		}
	}
	return message, count
}
