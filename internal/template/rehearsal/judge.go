package rehearsal

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// State is how far the Job of a rehearsal has come.
type State uint8

// The states of a Job.
const (
	Running      State = iota
	WaitsForNode       // an autoscaler may add one
	Stuck              // Kubernetes retries, so it is enough to fix the cause
	Failed             // only a new Job can pass
	Passed
	Undecided // another Job follows
	Skipped   // only this pod is turned away, and the member's new one would not be
)

func (s State) String() string {
	return [...]string{"Running", "WaitsForNode", "Stuck", "Failed", "Passed", "Undecided", "Skipped"}[s]
}

// Evidence is what was read about the Job.
type Evidence struct {
	Job      *batchv1.Job
	Pods     []corev1.Pod
	Events   []corev1.Event // the Warnings about the Job or its pod
	Now      time.Time
	Earlier  rollout.Trial // as in Facts
	Editable bool          // etcd's settings can change without a new template
	Origins  Origins

	Member *corev1.Pod  // as it is now; nil if it is missing
	Node   *corev1.Node // the one that ContestedNode names; nil if it cannot be read
}

// Result is what the evidence says.
type Result struct {
	State State
	Words string        // of Kubernetes or etcd. With Passed, it is empty or says what else was not checked
	Flaw  bool          // the cause is the template, and not for example a node, a quota or a webhook that is down
	Final bool          // each further Job would fail too. An image that is missing may still be pushed
	Trial rollout.Trial // for the next Job

	check *check // of the trial, if that has failed
	place string // for the next Job, if this one has found none
}

func flaw(state State, words string) Result { return Result{State: state, Words: words, Flaw: true} }

func (r Result) finalIf(final bool) Result {
	r.Final = final
	return r
}

// reading is the evidence, with what Judge has looked up in it.
type reading struct {
	Evidence
	pod   *corev1.Pod
	trial trial
}

func (r *reading) template() *corev1.PodTemplateSpec { return &r.Job.Spec.Template }

const maxWords = 600

// Judge reads the result from the Job's pod and from the Warnings. The Job's own result says nothing, because the
// containers that only pull their image always fail, and the scratch etcd never ends.
func Judge(e Evidence) Result {
	r := &reading{Evidence: e, pod: podOf(e.Job, e.Pods), trial: trialIn(&e.Job.Spec.Template)}
	result := r.judgeJob()
	result.Words = safetext.EachCause(safetext.Foreign(result.Words), maxWords)
	return r.withUser(r.forEarlyTrial(r.conclude(result)))
}

func (r *reading) judgeJob() Result {
	if r.pod == nil {
		return r.judgeWithoutPod()
	}
	if r.triesOldTemplate() {
		return r.judgeAdmission("")
	}
	r.Earlier.Refusal = ""
	if isGated(r.template()) {
		return r.judgeGated()
	}
	result := r.judgePod()
	if result.State == Passed && len(r.trial.Checks) > 0 {
		result = r.judgeTrial()
	}
	if why := disturbance(r.pod); why != "" && result.State != Passed {
		return Result{State: Undecided, Words: "the pod was stopped before it had a result: " + why}
	}
	return r.forPresentMember(r.unlessStarved(result))
}

// disturbance says how others have ended the pod; "" if they have not.
func disturbance(pod *corev1.Pod) string {
	switch target := podspec.ConditionOf(pod, corev1.DisruptionTarget); {
	case target.Status == corev1.ConditionTrue:
		return cmp.Or(target.Message, target.Reason, "evicted")
	case pod.Status.Reason == "Evicted":
		return cmp.Or(pod.Status.Message, "evicted")
	case pod.DeletionTimestamp != nil:
		return "deleted"
	}
	return ""
}

func (r *reading) judgeWithoutPod() Result {
	for _, c := range r.Job.Status.Conditions {
		if c.Status == corev1.ConditionTrue && (c.Type == batchv1.JobFailed || c.Type == batchv1.JobComplete) {
			return Result{State: Undecided, Words: "the pod was deleted before its result was read"}
		}
	}
	refusal, _ := latest(r.Events, r.Job.UID, "FailedCreate")
	if refusal == "" || r.Job.Status.Active > 0 {
		return Result{State: Running, Words: "the pod is not created yet"}
	}
	created := r.Job.CreationTimestamp
	if strings.Contains(refusal, exceededQuota) && !created.IsZero() && r.Now.Sub(created.Time) < quotaSettles {
		return Result{State: Running, Words: "the pod waits for room in a ResourceQuota"}
	}
	return r.judgeAdmission(refusal)
}

// refusedByKubelet has the reasons with which a kubelet turns away each pod of a template.
var refusedByKubelet = []string{"SysctlForbidden", "AppArmor", "PodOSNotSupported"}

// judgePod is about all but the trial.
func (r *reading) judgePod() Result {
	if r.pod.Spec.NodeName == "" {
		return r.judgeUnscheduled()
	}
	found := map[State]Result{}
	for _, c := range r.template().Spec.Containers { // and not those that a webhook has added
		if slices.ContainsFunc(r.trial.Checks, func(k check) bool { return k.Container == c.Name }) {
			continue
		}
		if result := r.judgeContainer(&c); found[result.State].Words == "" {
			found[result.State] = result
		}
	}
	if start := r.trial.named(string(checkStart)); len(found) == 0 && start != nil {
		result := r.judgeCreation(start.Container)
		found[result.State] = result
	}
	status := r.pod.Status
	switch _, passed := found[Passed]; {
	case passed && len(found) == 1:
		return found[Passed]
	case found[Failed].Words != "":
		return found[Failed]
	case status.Phase == corev1.PodFailed && status.Reason != "":
		words := "the pod has ended early: " + cmp.Or(status.Message, status.Reason)
		return Result{State: Failed, Words: words, Flaw: slices.Contains(refusedByKubelet, status.Reason)}
	case found[Undecided].Words != "":
		return found[Undecided]
	case status.Phase == corev1.PodFailed:
		return Result{State: Undecided, Words: "the pod has ended early, and Kubernetes gives no reason"}
	case found[Stuck].Words != "":
		return found[Stuck]
	}
	return r.judgeSandbox()
}

// judgeCreation is for a pod that has only the trial. It says whether the kubelet has got as far as the program.
func (r *reading) judgeCreation(container string) Result {
	state := podspec.StatusOf(r.pod, container).State
	isLost := state.Terminated != nil && state.Terminated.Reason == "ContainerStatusUnknown"
	if end := r.endOf(container); isLost || state.Running == nil && (end.State == Running || end.State == Stuck) {
		return end
	}
	return Result{State: Passed}
}

var noSuchProgram = regexp.MustCompile(`executable file .*not found|no such file or directory`)

const doesNotStart = "etcd does not start: "

// judgeContainer is for those that pull an image or run etcd --version.
func (r *reading) judgeContainer(c *corev1.Container) Result {
	state, end := podspec.StatusOf(r.pod, c.Name).State, r.endOf(c.Name)
	badFlag := state.Terminated != nil && flagError.MatchString(errorIn(state.Terminated.Message))
	switch {
	case end.State != Failed, end.Final:
		return end
	case !runsCode(c), versionIn(c, state) != "":
		return Result{State: Passed}
	case badFlag, r.template().Annotations[annotationMustStart] == c.Name:
		lasting := badFlag && r.Origins.blamesTemplate(end.Words, false) || noSuchProgram.MatchString(end.Words) && !r.Editable
		return flaw(Failed, doesNotStart+end.Words).finalIf(lasting)
	}
	return Result{State: Passed, Words: "etcd's flags, because etcd does not run without its script or privileges (" + end.Words + ")"}
}

// The exit codes after SIGKILL and SIGTERM.
const killed, terminated = 137, 143

// endOf says how a container has ended, whatever it runs.
func (r *reading) endOf(container string) Result {
	s := podspec.StatusOf(r.pod, container).State
	if ended := s.Terminated; ended != nil {
		code := fmt.Sprintf("%s, exit code %d", ended.Reason, ended.ExitCode)
		switch bySignal := ended.ExitCode == killed || ended.ExitCode == terminated; {
		case ended.ExitCode == 0:
			return Result{State: Passed}
		case bySignal && ended.Reason != "OOMKilled":
			return Result{State: Undecided, Words: "container " + container + " was killed (" + code + ")"}
		}
		return flaw(Failed, cmp.Or(r.etcdError(ended.Message), code))
	}
	switch waits := s.Waiting; {
	case waits == nil || slices.Contains([]string{"", "ContainerCreating", "PodInitializing"}, waits.Reason):
		return Result{State: Running}
	case strings.HasSuffix(waits.Reason, "ContainerError") && noSuchProgram.MatchString(waits.Message):
		// CRI-O looks for the program when it creates the container, containerd when it starts it.
		return flaw(Failed, waits.Message)
	case waits.Reason == "InvalidImageName":
		return flaw(Failed, waits.Reason+": "+waits.Message).finalIf(true)
	default:
		return flaw(Stuck, fmt.Sprintf("container %s: %s: %s", r.nameInTemplate(container), waits.Reason, waits.Message))
	}
}

// nameInTemplate names etcd's container for those that run etcd. People do not know the containers of a rehearsal.
func (r *reading) nameInTemplate(container string) string {
	c := podspec.ContainerNamed(&r.template().Spec, container)
	runsEtcd := c != nil && len(c.Command) > 0 && path.Base(c.Command[0]) == "etcd"
	if !runsEtcd {
		return container
	}
	return cmp.Or(r.template().Annotations[annotationEtcd], container)
}

// ofTheNode matches the kubelet's words for a fault of its node's network, or of its way to the API server. Any other
// failure counts against the template, so that no repair uses it.
var ofTheNode = regexp.MustCompile(`(?i)network|IP address|sandbox image|timed out|deadline exceeded`)

// attemptsUntilStuck ignores the single failures that are normal on a new node.
const attemptsUntilStuck = 3

// judgeSandbox looks for what keeps the kubelet from getting as far as the images. Only Events show it.
func (r *reading) judgeSandbox() Result {
	if podspec.ConditionOf(r.pod, corev1.PodReadyToStartContainers).Status != corev1.ConditionTrue {
		words, attempts := latest(r.Events, r.pod.UID, "FailedMount", "FailedCreatePodSandBox")
		switch {
		case attempts < attemptsUntilStuck:
		case strings.HasSuffix(words, "not registered"):
			// Until the network of a new node is ready, its kubelet calls each object so.
		case noFreeAddress.MatchString(words):
			return r.judgeLackOfAddress(words)
		default:
			return Result{State: Stuck, Words: words, Flaw: !ofTheNode.MatchString(words)}
		}
	}
	return Result{State: Running, Words: "the pod starts on node " + r.pod.Spec.NodeName}
}

func podOf(job *batchv1.Job, pods []corev1.Pod) *corev1.Pod {
	return lookup.Find(pods, func(p corev1.Pod) bool { return metav1.IsControlledBy(&p, job) })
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
