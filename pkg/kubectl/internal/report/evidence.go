package report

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
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/install"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/revisions"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/volumes"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// Evidence is what a person may read and the function may not. What the person may not read either is left out.
type Evidence struct {
	templates revisions.List
	failures  map[string]diagnosis.Failure // by pod
	claims    map[string]diagnosis.Claim   // by pod
	signs     map[string]diagnosis.Signs   // by pod
	warnings  map[string]string            // by pod, as repeatedWarning returns them
	jobPods   []diagnosis.Witnesses
	deleted   snapshot.Claims
	hashes    map[snapshot.ID]snapshot.Hash
	services  clientServices

	// The rest is read at the first use, because only the answers of the members show whether it matters. The zero
	// value has none of it.
	pods         map[string]*corev1.Pod
	run          func(*corev1.Pod) diagnosis.Run
	quotes       func(*corev1.Pod) diagnosis.Witnesses
	missedPeers  func(*corev1.Pod) []snapshot.ID
	allTemplates func() (revisions.List, error)
	memberOn     func(revision string, index int) podspec.Member
	severalNodes func() snapshot.Answer
	// needsOn looks for the objects without which a pod of the revision does not start.
	needsOn func(revision string) volumes.Needs
	// pinning is a claim whose volume keeps the member from the nodes that the latest template selects.
	pinning func(index int) diagnosis.Claim
	// rebinds says that the next claims of the member would get the volumes of these.
	rebinds func(podspec.Member, deletion.Claims) bool
}

// onDemand reads at most once for each key. With --watch, two goroutines judge the same evidence.
func onDemand[K comparable, V any](read func(K) V) func(K) V {
	var known sync.Map
	return func(key K) V {
		once, _ := known.LoadOrStore(key, sync.OnceValue(func() V { return read(key) }))
		return once.(func() V)()
	}
}

// ReadEvidence reads all that the diagnosis can use.
func ReadEvidence(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet, pods []*corev1.Pod) Evidence {
	e := readOwnEvidence(ctx, c, set, pods)
	e.readSurroundings(ctx, c, set, pods)
	return e
}

// readOwnEvidence reads the templates during a rollout, and the log, the Events and the claims of each pod that is down.
func readOwnEvidence(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet, pods []*corev1.Pod) Evidence {
	e := Evidence{
		failures: map[string]diagnosis.Failure{}, claims: map[string]diagnosis.Claim{},
		signs: map[string]diagnosis.Signs{}, warnings: map[string]string{}, pods: map[string]*corev1.Pod{},
	}
	e.prepare(ctx, c, set)
	if set.Annotations[keys.AnnotationConvergedRevision] != set.Status.UpdateRevision {
		e.templates, _ = e.allTemplates()
	}
	e.services = e.readServices(ctx, c, set, pods)
	e.deleted = readDeletedClaims(ctx, c, set, pods)
	e.jobPods = witnessesOfJob(ctx, c, set.Namespace, observe.Read(set, nil, c.Clock()).Record.Jobs.Current)
	for _, pod := range pods {
		if pod == nil {
			continue
		}
		e.pods[pod.Name] = pod
		if !observe.Pod(pod, set.UID).Ready {
			e.readPod(ctx, c, set, pod, pods)
		}
		e.readHazards(pod)
	}
	for names, i := plugin.ReadSet(set), 0; i < names.PodCount(); i++ {
		if name := names.PodName(i); !observe.Pod(e.pods[name], set.UID).Owned {
			e.signs[name] = whyAbsent(ctx, c, set, name)
		}
	}
	return e
}

func readDeletedClaims(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet, pods []*corev1.Pod) snapshot.Claims {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	return volumes.Deleted(ctx, c, set, pods)
}

// NeedTemplates fails if the earlier templates cannot be read, so that Newcomer would know only the latest.
func (e *Evidence) NeedTemplates() error {
	_, err := e.allTemplates()
	return err
}

// prepare sets up what is read at the first use.
func (e *Evidence) prepare(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet) {
	setOn := func(revision string) *appsv1.StatefulSet {
		set := set.DeepCopy()
		if revision != set.Status.UpdateRevision {
			templates, _ := e.allTemplates()
			set.Spec.Template = cmp.Or(templates[revision], &revisions.Revision{}).Template
		}
		return set
	}
	configMapsOn := onDemand(func(revision string) podspec.ConfigMaps { return c.ConfigMapsOf(ctx, setOn(revision)) })
	e.memberOn = func(revision string, index int) podspec.Member {
		return podspec.MemberOf(setOn(revision), index, configMapsOn(revision))
	}
	e.allTemplates = sync.OnceValues(func() (revisions.List, error) { return revisions.Read(ctx, c, set) })
	e.severalNodes = sync.OnceValue(func() snapshot.Answer { return hasSeveralNodes(ctx, c) })
	e.run = onDemand(func(pod *corev1.Pod) diagnosis.Run { return readRun(ctx, c, pod) })
	e.quotes = onDemand(func(pod *corev1.Pod) diagnosis.Witnesses { return e.readWitnesses(ctx, c, pod) })
	e.missedPeers = onDemand(func(pod *corev1.Pod) []snapshot.ID { return readMissedPeers(ctx, c, pod) })
	e.needsOn = onDemand(func(revision string) volumes.Needs { return volumes.NeedsOf(ctx, c, setOn(revision)) })
	e.pinning = onDemand(func(index int) diagnosis.Claim {
		return volumes.Pinning(ctx, c, e.memberOn(set.Status.UpdateRevision, index))
	})
	e.rebinds = func(m podspec.Member, deleted deletion.Claims) bool { return volumes.Rebinds(ctx, c, m, deleted) }
}

func (e *Evidence) readPod(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet, pod *corev1.Pod, all []*corev1.Pod) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	if pod.Status.Phase == corev1.PodPending {
		e.claims[pod.Name] = volumes.OutOfReach(ctx, c, set, pod.Name)
	}
	history := eventsOfPod(ctx, c, pod)
	signs, failure := warningsOf(pod, history), readFailure(ctx, c, pod, history)
	signs.Edit, signs.MemoryLimit = editOf(set, pod, all), memoryLimit(set, pod, failure.Container)
	e.signs[pod.Name], e.failures[pod.Name], e.warnings[pod.Name] = signs, failure, repeatedWarning(pod, history)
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

// Join adds the evidence to the observation.
func (e *Evidence) Join(set *appsv1.StatefulSet, o roll.Observed) diagnosis.Cluster {
	o.Claims = e.deleted
	note, _ := stored.ReplacementIn(set.Annotations) // replace-member reports a note that cannot be read
	// replace-member changes the current revision for a while, and its note then has the earlier one.
	base := cmp.Or(o.Record.Base, note.CurrentRevision, o.Set.CurrentRevision)
	rollOut := diagnosis.Rollout{
		Base: base, Replaces: restartingPod(o), Halted: IsHalted(o), Paused: o.Paused, ByKubectl: install.ByKubectl(set),
		Revert: revertTo(set, e.templates[base]),
	}
	if step := o.Record.Step; step != nil && o.Record.Eviction == nil {
		rollOut.CameUp = !o.Record.Pods[step.Index].Ready.IsZero()
	}
	if IsRolling(o) && phaseOf(o) == rollout.PhaseRolling {
		rollOut.Prepares = slices.Contains([]rollout.Reason{rollout.ReasonRehearsing, rollout.ReasonRunningHook, rollout.ReasonCurrentRevisionSet}, o.Status.Reason)
	}
	if !o.Set.Managed {
		rollOut.Replaces = replacedByKubernetes(o)
	}
	c := diagnosis.Join(diagnosis.Facts{
		Snapshot: o.Snapshot, Failures: e.failures, Claims: e.claims, Hashes: e.hashes, Signs: e.signs, Runs: e.runsOf(o),
		Deletion: deletionFacts(o),
		Rollout:  rollOut, QuorumLost: healthOf(o, 0).State == noQuorum,
		Changed: e.templates.ChangedFields(base, o.Set.UpdateRevision),
		Note:    note,
	})
	if leader := e.pods[o.Set.PodName(c.Leader)]; leader != nil && len(c.Runs) > 0 {
		c.LeaderMisses = e.missedPeers(leader)
	}
	e.addNeeds(&c)
	return c
}

func deletionFacts(o roll.Observed) deletion.Facts {
	if len(o.Pods) == 0 {
		return deletion.Facts{}
	}
	facts := o.DeletionFacts()
	if facts.Unchecked = ""; o.Claims.Read == snapshot.No {
		facts.Unchecked = "First check that its claim is not being deleted, which this command could not read."
	}
	return facts
}

// runsOf leaves out a member that has just started, whose log may be newer than the answers of the others.
func (e *Evidence) runsOf(o roll.Observed) map[string]diagnosis.Run {
	const usualStart = 15 * time.Second
	runs := map[string]diagnosis.Run{}
	for i, pod := range o.Pods {
		name := o.Set.PodName(i)
		hasHadTime := !pod.Started.IsZero() && o.Now.Sub(pod.Started) >= usualStart
		// The pod of a member that waits for its peers can be Ready, and then only the other pods show a fault. If all
		// members wait, nothing but their logs tells that from a network that drops the calls of this command.
		showsFault := len(e.failures) > 0 || diagnosis.WhyDown(o.Snapshot, i) != "" || o.Member(i).Problem == snapshot.TimedOut
		isDown := o.Member(i).Read != snapshot.Yes && showsFault
		canBeRead := e.pods[name] != nil && !pod.NodeSilent && !pod.Terminating
		if hasHadTime && isDown && canBeRead {
			runs[name] = e.run(e.pods[name])
		}
	}
	return runs
}
