package status

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/plugin"
	"github.com/etcdroll/etcdroll/internal/plugin/revisions"
	"github.com/etcdroll/etcdroll/internal/plugin/volumes"
	"github.com/etcdroll/etcdroll/internal/podspec"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// Evidence is what a person may read and the function may not. What the person may not read either is left out.
type Evidence struct {
	templates revisions.List
	failures  map[string]diagnosis.Failure // by pod
	claims    map[string]diagnosis.Claim   // by pod
	warnings  map[string]string            // by pod: the last one of the kubelet, if no container has ended
	hashes    map[guard.ID]etcd.Hash
}

// ReadEvidence reads the templates during a rollout, and the log, the Events and the claims of each unready pod.
func ReadEvidence(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet, pods []*corev1.Pod) Evidence {
	e := Evidence{failures: map[string]diagnosis.Failure{}, claims: map[string]diagnosis.Claim{}, warnings: map[string]string{}}
	if set.Annotations[events.AnnotationConvergedRevision] != set.Status.UpdateRevision {
		e.templates, _ = revisions.Read(ctx, c, set)
	}
	for _, pod := range pods {
		if pod != nil && !observe.Pod(pod, set.UID).Ready {
			e.readPod(ctx, c, set, pod)
		}
	}
	return e
}

func (e *Evidence) readPod(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet, pod *corev1.Pod) {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second) // a node that is gone never answers
	defer cancel()
	if pod.Status.Phase == corev1.PodPending {
		e.claims[pod.Name] = volumes.OutOfReach(ctx, c, set, pod.Name)
	}
	history := eventsOf(ctx, c, pod)
	failed := failedContainer(pod)
	if failed == nil {
		// The status of the pod has all other warnings too.
		reasons := []string{"Unhealthy"}
		if pod.Status.PodIP == "" {
			reasons = []string{"FailedMount", "FailedAttachVolume", "FailedCreatePodSandBox"}
		}
		if last := lookup.Find(history, func(e corev1.Event) bool { return slices.Contains(reasons, e.Reason) }); last != nil {
			e.warnings[pod.Name] = last.Message
		}
		return
	}
	// So many lines hold the stacks of all goroutines, which can follow the error.
	options := &corev1.PodLogOptions{Container: failed.Name, Previous: failed.State.Running != nil, TailLines: new(int64(2000))}
	log, err := c.Client.CoreV1().Pods(pod.Namespace).GetLogs(pod.Name, options).DoRaw(ctx)
	if err != nil || strings.HasPrefix(string(log), "unable to retrieve container logs") { // the kubelet's words
		log = nil
	}
	ended := lastEnd(*failed)
	failure := diagnosis.ReadLog(string(log) + "\n" + ended.Message) // which has the error of a start that failed
	if etcd := podspec.OfPod(pod, podspec.NoConfigMaps).Etcd().Container; etcd != nil && etcd.Name != failed.Name {
		failure = diagnosis.Failure{Error: failure.Error} // it may be about other files, such as a backup
	}
	switch probe := fatalProbe(history, *failed); {
	case failure.Kind != diagnosis.Unexplained:
	case ended.Reason == "OOMKilled":
		failure.Error = "container " + failed.Name + " ran out of memory (OOMKilled)"
	case probe != "":
		failure.Kind, failure.Error = diagnosis.ProbeFailed, safetext.BothEnds(probe, diagnosis.ErrorWidth)
	}
	failure.Container = failed.Name
	e.failures[pod.Name] = failure
}

func lastEnd(s corev1.ContainerStatus) *corev1.ContainerStateTerminated {
	return cmp.Or(s.State.Terminated, s.LastTerminationState.Terminated)
}

// failedContainer also takes exit code 0, with which a removed member ends, unless the container was meant to end.
func failedContainer(pod *corev1.Pod) *corev1.ContainerStatus {
	hasEnded := func(s corev1.ContainerStatus) bool { return !s.Ready && lastEnd(s) != nil }
	hasFailed := func(s corev1.ContainerStatus) bool { return hasEnded(s) && lastEnd(s).ExitCode != 0 }
	failed := lookup.Find(slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses), hasFailed)
	if failed != nil || pod.DeletionTimestamp != nil {
		return failed
	}
	return lookup.Find(pod.Status.ContainerStatuses, hasEnded)
}

// eventsOf returns the latest Event first.
func eventsOf(ctx context.Context, c *plugin.Cluster, pod *corev1.Pod) []corev1.Event {
	list, err := c.Client.CoreV1().Events(pod.Namespace).List(ctx, metav1.ListOptions{FieldSelector: "involvedObject.uid=" + string(pod.UID)})
	if err != nil {
		return nil
	}
	slices.SortFunc(list.Items, func(a, b corev1.Event) int { return b.LastTimestamp.Compare(a.LastTimestamp.Time) })
	return list.Items
}

// fatalProbe returns the error of the probe for which the kubelet has ended the container's last run, or "". Only the
// words of its Events name the probe.
func fatalProbe(history []corev1.Event, s corev1.ContainerStatus) string {
	event := func(reason, words string) *corev1.Event {
		return lookup.Find(history, func(e corev1.Event) bool {
			isOfContainer := strings.HasSuffix(e.InvolvedObject.FieldPath, "{"+s.Name+"}")
			return isOfContainer && e.Reason == reason && strings.Contains(strings.ToLower(e.Message), words)
		})
	}
	for _, probe := range []string{"liveness probe", "startup probe"} {
		if kill := event("Killing", probe); kill != nil && !kill.LastTimestamp.Before(&lastEnd(s).StartedAt) {
			return cmp.Or(event("Unhealthy", probe), kill).Message
		}
	}
	return ""
}

// Join adds the evidence to the observation.
func (e *Evidence) Join(set *appsv1.StatefulSet, o roll.Observed) diagnosis.Cluster {
	note, _ := stored.ReplacementIn(set.Annotations) // replace-member reports a note that cannot be read
	return diagnosis.Join(diagnosis.Facts{
		Snapshot: o.Snapshot, Failures: e.failures, Claims: e.claims, Hashes: e.hashes,
		Changed: e.templates.ChangedFields(baseOf(o), o.Set.UpdateRevision),
		Note:    diagnosis.Note{Pod: note.Pod, Member: note.Member, PeerURLs: note.PeerURLs},
	})
}

// hasher is a call that only the plugin makes.
type hasher interface {
	Hashes(ctx context.Context, endpoints []etcd.Endpoint, login etcd.Credentials) map[guard.ID]etcd.Hash
}

// ReadHashes makes each voter of the leader's cluster read its whole database.
func (e *Evidence) ReadHashes(ctx context.Context, o *observe.Observation) {
	connection := o.Connection()
	var voters []etcd.Endpoint
	for _, r := range e.Join(o.Object, o.Observed).Rows {
		if r.Answers() && r.Votes() {
			voters = append(voters, connection.Endpoints[r.Index])
		}
	}
	if api, canHash := connection.API.(hasher); canHash {
		e.hashes = api.Hashes(ctx, voters, connection.Login)
	}
}
