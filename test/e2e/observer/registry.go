package observer

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/kubernetes/scheme"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/test/e2e/access"
)

// ControlPlaneEtcd is a connection to the etcd in which the API server stores its objects.
// A watch of this etcd misses no change when the API server restarts. A watch of the API
// server can miss some.
type ControlPlaneEtcd struct{ client *clientv3.Client }

// ConnectControlPlaneEtcd connects to the etcd of test/nodes. This works only inside the
// cluster's network.
func ConnectControlPlaneEtcd() (*ControlPlaneEtcd, error) {
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{"127.0.0.1:2379"}, DialTimeout: 5 * time.Second, Logger: zap.NewNop()})
	if err != nil {
		return nil, fmt.Errorf("connect to the etcd of the control plane: %w", err)
	}
	return &ControlPlaneEtcd{client}, nil
}

// Close also ends all observers that were started with this connection.
func (r *ControlPlaneEtcd) Close() { _ = r.client.Close() }

// StartObserver is like StartWith, but the observer watches this etcd instead of the API
// server.
func (r *ControlPlaneEtcd) StartObserver(ctx context.Context, namespace, name string, members access.Access) (*Observer, error) {
	ctx, cancel := context.WithCancel(ctx)
	o := &Observer{namespace: namespace, name: name, members: members, pollEvery: pollAmongMany, changed: make(chan struct{}), cancel: cancel}
	sets, pods := "/registry/statefulsets/"+namespace+"/"+name, "/registry/pods/"+namespace+"/"+name+"-"
	for _, prefix := range []string{sets, pods, "/registry/jobs/" + namespace + "/"} {
		if err := r.watchPrefix(ctx, o, prefix); err != nil {
			o.Stop()
			return nil, fmt.Errorf("observe %s: %w", prefix, err)
		}
	}
	if len(o.sets) == 0 {
		o.Stop()
		return nil, fmt.Errorf("observe: there is no set %s/%s", namespace, name)
	}
	for i := range o.Set().Replicas {
		o.wait.Go(func() { o.poll(ctx, i) })
	}
	return o, nil
}

// watchPrefix reads the current objects, and then all changes.
func (r *ControlPlaneEtcd) watchPrefix(ctx context.Context, o *Observer, prefix string) error {
	current, err := r.client.Get(ctx, prefix, clientv3.WithPrefix())
	if err != nil {
		return err
	}
	for _, kv := range current.Kvs {
		o.addStored(watch.Added, kv.Value, kv.ModRevision)
	}
	changes := r.client.Watch(clientv3.WithRequireLeader(ctx), prefix, clientv3.WithPrefix(), clientv3.WithPrevKV(), clientv3.WithRev(current.Header.Revision+1))
	o.wait.Go(func() {
		for batch := range changes {
			for _, event := range batch.Events {
				o.addEtcdEvent(event)
			}
		}
		if ctx.Err() == nil {
			o.fail(fmt.Errorf("the watch of %s ended, so changes are missing", prefix))
		}
	})
	return nil
}

func (o *Observer) addEtcdEvent(event *clientv3.Event) {
	switch {
	case event.Type == mvccpb.PUT:
		o.addStored(watch.Modified, event.Kv.Value, event.Kv.ModRevision)
	case event.PrevKv != nil:
		o.addStored(watch.Deleted, event.PrevKv.Value, event.Kv.ModRevision)
	}
}

// addStored adds the state of an object as the API server has stored it in etcd. There, the object
// has no resourceVersion, because this is the revision of etcd.
func (o *Observer) addStored(event watch.EventType, value []byte, revision int64) {
	object, _, err := scheme.Codecs.UniversalDeserializer().Decode(value, nil, nil)
	if err != nil {
		o.fail(fmt.Errorf("read an object of the control plane's etcd: %w", err))
		return
	}
	meta, ok := object.(metav1.Object)
	if !ok {
		return
	}
	meta.SetResourceVersion(strconv.FormatInt(revision, 10))
	switch stored := object.(type) {
	case *appsv1.StatefulSet:
		o.addSet(event, stored)
	case *batchv1.Job:
		o.addJob(event, stored)
	case *corev1.Pod:
		if stored.Labels[keys.LabelJob] != "" {
			o.addJobPod(event, stored)
		} else {
			o.addPod(event, stored)
		}
	}
}
