// Package evidence reads what only the plugin may read about a StatefulSet, and hands it to package situation.
package evidence

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/deletion"
	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/revisions"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/situation"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/volumes"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

// onDemand reads at most once for each key. With --watch, two goroutines judge the same evidence.
func onDemand[K comparable, V any](read func(K) V) func(K) V {
	var known sync.Map
	return func(key K) V {
		once, _ := known.LoadOrStore(key, sync.OnceValue(func() V { return read(key) }))
		return once.(func() V)()
	}
}

// reader fills the evidence.
type reader struct{ situation.Evidence }

// Read reads all that the diagnosis can use.
func Read(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet, pods []*corev1.Pod) situation.Evidence {
	e := reader{readOwn(ctx, c, set, pods)}
	e.readSurroundings(ctx, c, set, pods)
	return e.Evidence
}

// readOwn reads the templates during a rollout, and the log, the Events and the claims of each pod that is down.
func readOwn(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet, pods []*corev1.Pod) situation.Evidence {
	var e reader
	e.Failures, e.Claims = map[string]diagnosis.Failure{}, map[string]diagnosis.Claim{}
	e.Signs, e.Warnings, e.Pods = map[string]diagnosis.Signs{}, map[string]string{}, map[string]*corev1.Pod{}
	e.prepare(ctx, c, set)
	if set.Annotations[keys.AnnotationConvergedRevision] != set.Status.UpdateRevision {
		e.Templates, _ = e.AllTemplates()
	}
	e.readServices(ctx, c, set, pods)
	e.Deleted = readDeletedClaims(ctx, c, set, pods)
	e.JobPods = witnessesOfJob(ctx, c, set.Namespace, observe.Read(set, nil, c.Clock()).Record.Jobs.Current)
	for _, pod := range pods {
		if pod == nil {
			continue
		}
		e.Pods[pod.Name] = pod
		if !observe.Pod(pod, set.UID).Ready {
			e.readPod(ctx, c, set, pod, pods)
		}
		e.readHazards(pod)
	}
	for names, i := plugin.ReadSet(set), 0; i < names.PodCount(); i++ {
		if name := names.PodName(i); !observe.Pod(e.Pods[name], set.UID).Owned {
			e.Signs[name] = whyAbsent(ctx, c, set, name)
		}
	}
	return e.Evidence
}

func readDeletedClaims(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet, pods []*corev1.Pod) snapshot.Claims {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	return volumes.Deleted(ctx, c, set, pods)
}

// prepare sets up what is read at the first use.
func (e *reader) prepare(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet) {
	setOn := func(revision string) *appsv1.StatefulSet {
		set := set.DeepCopy()
		if revision != set.Status.UpdateRevision {
			templates, _ := e.AllTemplates()
			set.Spec.Template = cmp.Or(templates[revision], &revisions.Revision{}).Template
		}
		return set
	}
	configMapsOn := onDemand(func(revision string) podspec.ConfigMaps { return c.ConfigMapsOf(ctx, setOn(revision)) })
	e.MemberOn = func(revision string, index int) podspec.Member {
		return podspec.MemberOf(setOn(revision), index, configMapsOn(revision))
	}
	e.AllTemplates = sync.OnceValues(func() (revisions.List, error) { return revisions.Read(ctx, c, set) })
	e.SeveralNodes = sync.OnceValue(func() snapshot.Answer { return hasSeveralNodes(ctx, c) })
	e.Run = onDemand(func(pod *corev1.Pod) diagnosis.Run { return readRun(ctx, c, pod) })
	e.Quotes = onDemand(func(pod *corev1.Pod) diagnosis.Witnesses { return e.readWitnesses(ctx, c, pod) })
	e.MissedPeers = onDemand(func(pod *corev1.Pod) []snapshot.ID { return readMissedPeers(ctx, c, pod) })
	e.NeedsOn = onDemand(func(revision string) volumes.Needs { return volumes.NeedsOf(ctx, c, setOn(revision)) })
	e.Pinning = onDemand(func(index int) diagnosis.Claim {
		return volumes.Pinning(ctx, c, e.MemberOn(set.Status.UpdateRevision, index))
	})
	e.Rebinds = func(m podspec.Member, deleted deletion.Claims) bool { return volumes.Rebinds(ctx, c, m, deleted) }
}

func (e *reader) readPod(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet, pod *corev1.Pod, all []*corev1.Pod) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	if pod.Status.Phase == corev1.PodPending {
		e.Claims[pod.Name] = volumes.OutOfReach(ctx, c, set, pod.Name)
	}
	history := eventsOfPod(ctx, c, pod)
	signs, failure := warningsOf(pod, history), readFailure(ctx, c, pod, history)
	signs.Edit, signs.MemoryLimit = editOf(set, pod, all), memoryLimit(set, pod, failure.Container)
	e.Signs[pod.Name], e.Failures[pod.Name], e.Warnings[pod.Name] = signs, failure, repeatedWarning(pod, history)
}

// readFailure leaves out the end of a container that has got further since.
func readFailure(ctx context.Context, c *plugin.Cluster, pod *corev1.Pod, history []corev1.Event) diagnosis.Failure {
	failed := failedContainer(pod)
	if failed == nil {
		return diagnosis.Failure{}
	}
	again, ended := failed.State.Running, lastEnd(*failed)
	if again != nil {
		state := snapshot.Pod{Started: again.StartedAt.Time, ReadyChanged: observe.Pod(pod, "").ReadyChanged}
		lastedBefore := ended.FinishedAt.Sub(ended.StartedAt.Time)
		if diagnosis.WasReady(state) || c.Clock().Sub(state.Started) > lastedBefore+time.Minute {
			return diagnosis.Failure{}
		}
	}
	failure := errorOfLastRun(*failed, func(previous bool) string {
		// So many lines hold the stacks of all goroutines, which can follow the error.
		return readLog(ctx, c, pod, corev1.PodLogOptions{Container: failed.Name, Previous: previous, TailLines: new(int64(2000))})
	})
	if etcd := podspec.OfPod(pod, podspec.NoConfigMaps).Etcd().Container; etcd != nil && etcd.Name != failed.Name {
		failure = diagnosis.Failure{Error: failure.Error, LastWords: failure.LastWords, IsBesideEtcd: true} // it may be about other files
	}
	switch probe := fatalProbe(history, *failed); {
	case failure.Kind != diagnosis.Unexplained:
	case ended.Reason == "OOMKilled":
		failure.Kind, failure.Error = diagnosis.NoMemory, "container "+failed.Name+" ran out of memory (OOMKilled)"
	case probe != "":
		failure.Kind, failure.Error = diagnosis.ProbeFailed, safetext.EachCause(probe, diagnosis.ErrorWidth)
	}
	failure.Container = failed.Name
	return failure
}

// errorOfLastRun allows for a crash loop that has moved on since the status was written. The run that has failed is
// then in the other log.
func errorOfLastRun(s corev1.ContainerStatus, log func(previous bool) string) diagnosis.Failure {
	runsAgain := s.State.Running != nil
	// The message has the error of a start that failed.
	failure := diagnosis.ReadLog(log(runsAgain) + "\n" + lastEnd(s).Message)
	if failure.Error != "" || s.State.Terminated != nil {
		return failure
	}
	if other := diagnosis.ReadLog(log(!runsAgain)); other.Kind != diagnosis.Unexplained {
		return other
	}
	return failure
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
			return safetext.Foreign(cmp.Or(event("Unhealthy", probe), kill).Message)
		}
	}
	return ""
}
