package trigger

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"time"

	jsonpatch "gopkg.in/evanphx/json-patch.v4"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored/patch"
	"github.com/etcdroll/etcdroll/pkg/etcd/members"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/fn"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/observe/observetest"
)

const fleetMembers = 3

// fleetSet is one StatefulSet with its API server, its controller and its etcd. The real handler acts on it.
type fleetSet struct {
	*observetest.Cluster
	fleet    *fleet
	warnings []string
	target   events.Target
	wave     int
	handler  *fn.Handler

	cached     *appsv1.StatefulSet // what the triggers see
	cachedPods map[string]*corev1.Pod

	writes   int  // that the API server has accepted
	rolls    bool // a member was restarted, and the rollout has neither ended nor stopped since
	slowPod  bool // the newest pod becomes Ready only after the rollout has halted
	resumeAt time.Time
}

func newFleetSet(f *fleet, namespace string, wave int) *fleetSet {
	s := &fleetSet{Cluster: observetest.New(fleetMembers), fleet: f, wave: wave}
	s.target = events.Target{Namespace: namespace, Name: s.StatefulSet.Name}
	s.StatefulSet.Namespace = namespace
	s.StatefulSet.Annotations[keys.AnnotationWave] = fmt.Sprint(wave)
	s.StatefulSet.Annotations[keys.AnnotationConfig] = "settings"
	s.ConfigMaps["settings"] = &corev1.ConfigMap{Data: map[string]string{
		"config.yaml": "{cooldownSeconds: 1, readyTimeoutSeconds: 8, rehearse: false,\n" +
			"gates: {othersReachable: {dnsCacheSeconds: 1, reconnectSeconds: 1}}}",
	}}
	for name := range s.Pods {
		s.createPod(name, fixture.OldRevision, time.Now().Add(-time.Hour))
	}
	quiet := slog.New(slog.DiscardHandler)
	s.handler = &fn.Handler{
		Observer: observe.Observer{
			API: s, NewEtcdAPI: func(snapshot.Limits) members.API { return s }, Clock: time.Now, Log: quiet,
		},
		Actor: fn.Actor{API: s}, Namespaces: fn.Namespaces{All: true}, Senders: fn.AllowedSenders{Anyone: true},
		MaxWait: 400 * time.Millisecond, Clock: time.Now, Log: quiet,
	}
	return s
}

func (s *fleetSet) annotation(key string) string { return s.StatefulSet.Annotations[key] }

func (s *fleetSet) partition() int {
	return int(*s.StatefulSet.Spec.UpdateStrategy.RollingUpdate.Partition)
}

func (s *fleetSet) hasOldPod() bool {
	for _, pod := range s.Pods {
		if pod.Labels[keys.PodRevisionLabel] != s.StatefulSet.Status.UpdateRevision {
			return true
		}
	}
	return false
}

func (s *fleetSet) finished() bool {
	return !s.hasOldPod() && s.annotation(keys.AnnotationConvergedRevision) == s.StatefulSet.Status.UpdateRevision
}

// version changes with each write of the function and with each template.
func (s *fleetSet) version() string { return fmt.Sprint(s.writes, s.StatefulSet.Generation) }

func (s *fleetSet) newTemplate() {
	set := s.StatefulSet
	set.Generation++
	set.Status.ObservedGeneration, set.Status.UpdateRevision = set.Generation, fmt.Sprint("etcd-", set.Generation)
	s.Touch()
	s.fleet.log("%s gets the template %s", s.target, set.Status.UpdateRevision)
}

func (s *fleetSet) createPod(name, revision string, at time.Time) {
	pod, since := fixture.Pod(name, revision), metav1.NewTime(at.Truncate(time.Second))
	pod.Namespace, pod.UID, pod.CreationTimestamp = s.target.Namespace, types.UID(name+revision), since
	pod.Status.Conditions[0].LastTransitionTime = since
	pod.Status.ContainerStatuses[0].State.Running.StartedAt = since
	s.Pods[name] = pod
}

func (s *fleetSet) setReady(name string, status corev1.ConditionStatus) {
	pod := s.Pods[name].DeepCopy()
	pod.Status.Conditions[0].Status = status
	pod.Status.Conditions[0].LastTransitionTime = metav1.NewTime(time.Now().Truncate(time.Second))
	s.Pods[name] = pod
}

// runKubernetes does what the StatefulSet controller and the kubelets would do next.
func (s *fleetSet) runKubernetes() {
	set := s.StatefulSet
	status := set.Status
	status.ObservedGeneration, status.ReadyReplicas = set.Generation, fleetMembers
	s.slowPod = s.slowPod && s.annotation(keys.AnnotationHaltID) == ""
	for i := range fleetMembers {
		name := fmt.Sprint("etcd-", i)
		switch pod := s.Pods[name]; {
		case i >= s.partition() && pod.Labels[keys.PodRevisionLabel] != status.UpdateRevision:
			s.createPod(name, status.UpdateRevision, time.Now())
			s.setReady(name, corev1.ConditionFalse)
			s.Members[i].Reached, s.slowPod = false, s.fleet.fault(0.15)
		case !s.Members[i].Reached && !s.slowPod:
			s.setReady(name, corev1.ConditionTrue)
			s.Members[i].Reached = true
		}
		if !s.Members[i].Reached {
			status.ReadyReplicas--
		}
	}
	if !s.hasOldPod() && status.ReadyReplicas == fleetMembers {
		status.CurrentRevision = status.UpdateRevision
	}
	if status.String() != set.Status.String() {
		set.Status = status
		s.Touch()
	}
}

// GetStatefulSet answers with the time of the simulation.
func (s *fleetSet) GetStatefulSet(ctx context.Context, namespace, name string) (*appsv1.StatefulSet, time.Time, error) {
	set, _, err := s.Cluster.GetStatefulSet(ctx, namespace, name)
	return set, time.Now().Truncate(time.Second), err
}

// PatchSet accepts a write like the API server. Its answer may get lost.
func (s *fleetSet) PatchSet(_ context.Context, _, name string, p patch.Patch) error {
	current, err := json.Marshal(s.StatefulSet)
	if err != nil {
		return err
	}
	patched, err := jsonpatch.MergePatch(current, p.Body)
	if err != nil {
		return err
	}
	next := &appsv1.StatefulSet{}
	if err := json.Unmarshal(patched, next); err != nil {
		return err
	}
	if next.ResourceVersion != s.StatefulSet.ResourceVersion {
		return apierrors.NewConflict(setsResource.GroupResource(), name, errors.New("the object has been modified"))
	}
	before := s.partition()
	s.StatefulSet = next
	if s.partition() != before {
		next.Generation++
	}
	s.Touch()
	s.writes++
	s.fleet.judgeWrite(s, s.partition() < before)
	if s.fleet.fault(0.1) {
		return context.DeadlineExceeded
	}
	return nil
}

func (s *fleetSet) DeletePod(context.Context, string, string, fn.PodIdentity) error {
	return fixture.Forbidden("pods")
}

func (s *fleetSet) RecordEvent(_ context.Context, e *eventsv1.Event) error {
	if e.Type == "Warning" {
		s.warnings = append(s.warnings, e.Note)
	}
	return nil
}

func (*fleetSet) CreateJob(context.Context, *batchv1.Job) error {
	return errors.New("this cluster runs no Jobs")
}

func (*fleetSet) DeleteJob(context.Context, string, string, string) error {
	return errors.New("this cluster runs no Jobs")
}
