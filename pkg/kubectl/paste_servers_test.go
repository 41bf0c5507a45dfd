package kubectl

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	policyv1 "k8s.io/api/policy/v1"
	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/kubernetes/fake"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"
	restfake "k8s.io/client-go/rest/fake"
	clienttesting "k8s.io/client-go/testing"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored/patch"
	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/fn"
)

// This file answers the requests of the function and the plugin.

// pasteAPI is the API server and etcd, as the function or the person can use them.
type pasteAPI struct {
	w          *pasteWorld
	isFunction bool
}

func noSuch(resource, name string) error {
	return apierrors.NewNotFound(corev1.Resource(resource), name)
}

// seatNamed is -1 unless the name is the prefix and an ordinal.
func seatNamed(prefix, name string) int {
	return slices.Index([]string{prefix + "0", prefix + "1", prefix + "2"}, name)
}

func (a pasteAPI) GetStatefulSet(context.Context, string, string) (*appsv1.StatefulSet, time.Time, error) {
	if !a.isFunction {
		a.w.keepUpWithCommand()
	}
	return a.w.setObject(), a.w.now, nil
}

func (a pasteAPI) Pod(_ context.Context, _, name string) (*corev1.Pod, error) {
	if i := seatNamed("etcd-", name); i >= 0 && a.w.seats[i].pod != 0 {
		return a.w.podObject(i), nil
	}
	return nil, noSuch("pods", name)
}

func (a pasteAPI) ConfigMap(context.Context, string, string) (*corev1.ConfigMap, error) {
	// The short waits only save checks.
	settings := "cooldownSeconds: 5\ngates: {othersReachable: {dnsCacheSeconds: 1, reconnectSeconds: 3}}\n"
	if a.w.holdsLast {
		settings += "holdBeforeLastMember: approval\n"
	}
	return configMap(settings + fmt.Sprintln("rehearse:", a.w.rehearses)), nil
}

func (pasteAPI) Secret(_ context.Context, _, name string) (*corev1.Secret, error) {
	return nil, noSuch("secrets", name)
}

func (pasteAPI) ServiceAccount(_ context.Context, _, name string) (*corev1.ServiceAccount, error) {
	return nil, apierrors.NewForbidden(corev1.Resource("serviceaccounts"), name, errors.New("no permission"))
}

func (pasteAPI) EachService(context.Context, string, func(*corev1.Service)) error {
	return apierrors.NewForbidden(corev1.Resource("services"), "", errors.New("no permission"))
}

func (pasteAPI) CronJob(_ context.Context, _, name string) (*batchv1.CronJob, error) {
	return nil, noSuch("cronjobs", name)
}

func (pasteAPI) Node(_ context.Context, name string) (*corev1.Node, error) {
	return &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}}, nil
}

func (pasteAPI) Budgets(context.Context, string) ([]policyv1.PodDisruptionBudget, error) {
	return nil, nil
}
func (pasteAPI) Events(context.Context, string, string) ([]corev1.Event, error) { return nil, nil }
func (pasteAPI) RecordEvent(context.Context, *eventsv1.Event) error             { return nil }
func (pasteAPI) TryDeletePod(context.Context, string, string) error             { return nil }
func (pasteAPI) TryCreateJob(context.Context, *batchv1.Job) error               { return nil }

func (a pasteAPI) MayDeletePods(context.Context, string) (bool, error) {
	return !a.isFunction || a.w.mayRepair || a.w.onDelete, nil
}

func (a pasteAPI) MayPatchStatus(context.Context, string, string) (bool, error) {
	return !a.isFunction || a.w.mayRepair, nil
}

func (a pasteAPI) storageNamed(resource, name string) (*drive, error) {
	d := a.w.driveNamed(name)
	switch {
	case a.isFunction && !a.w.mayReadClaims:
		why := errors.New("the function cannot get resource " + resource)
		return nil, apierrors.NewForbidden(corev1.Resource(resource), name, why)
	case d == nil:
		return nil, noSuch(resource, name)
	}
	return d, nil
}

func (a pasteAPI) Claim(_ context.Context, _, name string) (*corev1.PersistentVolumeClaim, error) {
	d, err := a.storageNamed("persistentvolumeclaims", name)
	if err != nil {
		return nil, err
	}
	return d.claimObject(name), nil
}

func (a pasteAPI) Volume(_ context.Context, name string) (*corev1.PersistentVolume, error) {
	d, err := a.storageNamed("persistentvolumes", name)
	if err != nil {
		return nil, err
	}
	return d.volumeObject(name), nil
}

func (a pasteAPI) Job(_ context.Context, _, name string) (*batchv1.Job, error) {
	if a.w.job == nil || a.w.job.Name != name {
		return nil, noSuch("jobs", name)
	}
	return a.w.job, nil
}

func (a pasteAPI) ListPods(context.Context, string, string) ([]corev1.Pod, error) {
	return []corev1.Pod{rehearsalPod(a.w.job, a.w.blueprints[a.w.rehearsed])}, nil
}

func (a pasteAPI) CreateJob(_ context.Context, job *batchv1.Job) error {
	a.w.job, a.w.rehearsed = job.DeepCopy(), a.w.update
	a.w.job.UID, a.w.job.CreationTimestamp = uidOf(a.w.next()), metav1.NewTime(a.w.now)
	return nil
}

func (a pasteAPI) DeleteJob(context.Context, string, string, string) error {
	a.w.job = nil
	return nil
}

func (a pasteAPI) DeletePod(_ context.Context, _, name string, _ fn.PodIdentity) error {
	a.w.endPod(ordinalOf(name))
	return nil
}

func (a pasteAPI) PatchSet(_ context.Context, _, _ string, p patch.Patch) error {
	return a.w.patchSet(p.Body)
}

// patchSet ignores the resourceVersion, because nothing happens between a read and its write.
func (s *truth) patchSet(body []byte) error {
	var p struct {
		Metadata struct{ Annotations map[string]*string }
		Spec     struct {
			UpdateStrategy appsv1.StatefulSetUpdateStrategy
		}
		Status struct{ CurrentRevision string }
	}
	if err := json.Unmarshal(body, &p); err != nil {
		return err
	}
	for key, value := range p.Metadata.Annotations {
		if delete(s.annotations, key); value != nil {
			s.annotations[key] = *value
		}
	}
	if strategy := p.Spec.UpdateStrategy.Type; strategy != "" {
		s.onDelete, s.rolledBy = strategy == appsv1.OnDeleteStatefulSetStrategyType, s.doer
	}
	if rolling := p.Spec.UpdateStrategy.RollingUpdate; rolling != nil {
		s.partition, s.rolledBy = int(*rolling.Partition), s.doer
	}
	for template := range s.blueprints {
		if s.revisionName(template) == p.Status.CurrentRevision {
			s.current = template
		}
	}
	return nil
}

func (a pasteAPI) Probe(_ context.Context, endpoints []etcd.Endpoint, _ etcd.Credentials) etcd.Reading {
	r := etcd.Reading{Auth: snapshot.No}
	for i, e := range endpoints {
		m := a.w.answerOf(i)
		switch {
		case e.Absent:
			m = snapshot.Member{}
		case a.isFunction && a.w.seats[i].hidden:
			m = timedOutMember
		}
		if m.Read == snapshot.Yes {
			r.AlarmsRead = snapshot.Yes
		}
		if m.Reached && i == a.w.leader {
			r.Commit = m.Last.Applied
		}
		r.Members = append(r.Members, m)
	}
	return r
}

func (a pasteAPI) Leads(_ context.Context, e etcd.Endpoint, _ etcd.Credentials) snapshot.Answer {
	switch isHidden := a.isFunction && a.w.seats[e.Index].hidden; {
	case isHidden, !a.w.answerOf(e.Index).Reached:
		return snapshot.Unknown
	case e.Index == a.w.leader:
		return snapshot.Yes
	}
	return snapshot.No
}

func (s *truth) seatOf(member uint64) int {
	return slices.IndexFunc(s.seats[:], func(p seat) bool { return p.member == snapshot.ID(member) })
}

func (a pasteAPI) MoveLeader(_ context.Context, _ etcd.Endpoint, _ etcd.Credentials, to snapshot.ID) error {
	i := a.w.seatOf(uint64(to))
	if i < 0 || !a.w.serves(i) {
		return errors.New("etcdserver: request timed out")
	}
	a.w.leader, a.w.term = i, a.w.term+1
	return nil
}

func (a pasteAPI) Hashes(_ context.Context, endpoints []etcd.Endpoint, _ etcd.Credentials) map[snapshot.ID]snapshot.Hash {
	hashes := map[snapshot.ID]snapshot.Hash{}
	for _, e := range endpoints {
		if m := a.w.answerOf(e.Index); m.Reached {
			hashes[m.ID] = snapshot.Hash{Revision: m.Last.Revision, Sum: 1}
		}
	}
	return hashes
}

func (a pasteAPI) Administer(ctx context.Context, e etcd.Endpoint, login etcd.Credentials, request any) error {
	w := a.w
	if !w.hasQuorum() {
		return errors.New("etcdserver: no leader")
	}
	defer w.settle()
	switch r := request.(type) {
	case *pb.MoveLeaderRequest:
		return a.MoveLeader(ctx, e, login, snapshot.ID(r.TargetID))
	case *pb.MemberRemoveRequest:
		i := w.seatOf(r.ID)
		w.watchQuorum(i, func() { w.seats[i].member = 0 })
	case *pb.MemberAddRequest:
		i := slices.Index([]string{peerURL(0), peerURL(1), peerURL(2)}, r.PeerURLs[0])
		p := &w.seats[i]
		w.watchQuorum(i, func() { p.member, p.learner, p.unborn = snapshot.ID(w.next()), r.IsLearner, true })
	case *pb.MemberPromoteRequest:
		i := w.seatOf(r.ID)
		if !w.isConnected(i) {
			return errors.New("etcdserver: can only promote a learner member which is in sync with leader")
		}
		w.seats[i].learner = false
	default:
		return fmt.Errorf("the world does not know the request %T", request)
	}
	return nil
}

// client is that of the plugin.
func (a pasteAPI) client() kubernetes.Interface {
	client := fake.NewSimpleClientset() // which tracks no field managers; that would take most of the time
	client.PrependReactor("*", "*", a.react)
	return clientWithLogs{client, a.w}
}

func (a pasteAPI) react(action clienttesting.Action) (bool, runtime.Object, error) {
	w, ctx, name := a.w, context.Background(), ""
	if named, hasName := action.(interface{ GetName() string }); hasName {
		name = named.GetName()
	}
	var object runtime.Object
	var err error
	switch action.GetVerb() + " " + action.GetResource().Resource {
	case "get statefulsets":
		object = w.setObject()
	case "list statefulsets":
		object = &appsv1.StatefulSetList{Items: []appsv1.StatefulSet{*w.setObject()}}
	case "patch statefulsets":
		if p := action.(clienttesting.PatchActionImpl); len(p.PatchOptions.DryRun) == 0 {
			err = w.patchSet(p.Patch)
		}
		object = w.setObject()
	case "list controllerrevisions":
		list := &appsv1.ControllerRevisionList{}
		for i, b := range w.blueprints {
			list.Items = append(list.Items, *revision(w.revisionName(i), int64(b.number), w.withBlueprint(b)))
		}
		object = list
	case "list pods":
		list := &corev1.PodList{}
		for i := range w.seats {
			if pod := w.podObject(i); pod != nil {
				list.Items = append(list.Items, *pod)
			}
		}
		object = list
	case "get pods":
		object, err = a.Pod(ctx, "db", name)
	case "get persistentvolumeclaims":
		object, err = a.Claim(ctx, "db", name)
	case "get persistentvolumes":
		object, err = a.Volume(ctx, name)
	case "list storageclasses":
		isDefault := map[string]string{"storageclass.kubernetes.io/is-default-class": "true"}
		class := storagev1.StorageClass{Provisioner: "example.com/disk"}
		class.Name, class.Annotations = "disk", isDefault
		object = &storagev1.StorageClassList{Items: []storagev1.StorageClass{class}}
	case "delete pods":
		if !isDryDeletion(action) {
			w.endPod(ordinalOf(name))
		}
	case "delete persistentvolumeclaims":
		if !isDryDeletion(action) {
			w.driveNamed(name).ending, w.seats[ordinalOf(name)].endedBy = true, w.doer
		}
	default:
		return false, nil, nil
	}
	if err != nil {
		return true, nil, err
	}
	return true, object, nil
}

func isDryDeletion(action clienttesting.Action) bool {
	return len(action.(clienttesting.DeleteAction).GetDeleteOptions().DryRun) > 0
}

// The fake client does not tell its reactors whose log is wanted, so these three types lead to a GetLogs of our own.
type (
	clientWithLogs struct {
		*fake.Clientset
		w *pasteWorld
	}
	coreWithLogs struct {
		corev1client.CoreV1Interface
		w *pasteWorld
	}
	podsWithLogs struct {
		corev1client.PodInterface
		w *pasteWorld
	}
)

func (c clientWithLogs) CoreV1() corev1client.CoreV1Interface {
	return coreWithLogs{c.Clientset.CoreV1(), c.w}
}

func (c coreWithLogs) Pods(namespace string) corev1client.PodInterface {
	return podsWithLogs{c.CoreV1Interface.Pods(namespace), c.w}
}

func (p podsWithLogs) GetLogs(name string, options *corev1.PodLogOptions) *rest.Request {
	log := p.w.logOf(ordinalOf(name), options.Previous)
	server := restfake.RESTClient{Client: restfake.CreateHTTPClient(func(*http.Request) (*http.Response, error) {
		return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(log))}, nil
	})}
	return server.Request()
}
