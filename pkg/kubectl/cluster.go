package kubectl

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/fn/apiserver"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// cluster is a Kubernetes cluster as the commands use it.
type cluster struct {
	namespace string       // of the command line or the kubeconfig
	flags     clusterFlags // repeated in each printed command
	client    kubernetes.Interface
	api       observe.API                        // reads as roll-fn does
	members   func(guard.Limits) observe.EtcdAPI // connects to etcd as the flag --via says
	evict     func(ctx context.Context, pod *corev1.Pod, dryRun bool) (warnings []string, err error)
	clock     func() time.Time // the local time
}

// fieldManager is the field manager of the plugin. roll-fn uses another name, because
// it removes the fields of its own name after each rollout.
const fieldManager = "kubectl-etcdroll"

// newCluster prepares the connections to the API server and to etcd. via is the flag --via, one of viaChoices.
func newCluster(config *rest.Config, flags clusterFlags, namespace, via string) (*cluster, error) {
	config = rest.CopyConfig(config)
	config.QPS = -1 // no limit, because a command makes few requests
	config.UserAgent = fieldManager
	config.WarningHandler = rest.NoWarnings{} // evict returns the only warning that matters
	client, err := kubernetes.NewForConfig(config)
	if err != nil {
		return nil, err
	}
	api, err := apiserver.New(config)
	if err != nil {
		return nil, err
	}
	connector := newConnector(via, portForwarder{config, client, namespace}.dial)
	return &cluster{namespace: namespace, flags: flags, client: client, api: api, members: connector.members, evict: evictor{client}.evict, clock: time.Now}, nil
}

// in returns the same cluster with another namespace. Do not ask members with it, because
// port-forwards still go to the first namespace.
func (c *cluster) in(namespace string) *cluster {
	other := *c
	other.namespace = namespace
	return &other
}

// observe reads the StatefulSet, its pods and its members as roll-fn does,
// and decides by the same rules.
func (c *cluster) observe(ctx context.Context, name string) (*observe.Observation, roll.Decision, error) {
	return c.observer(c.api).Measure(ctx, events.Target{Namespace: c.namespace, Name: name})
}

func (c *cluster) observer(api observe.API) *observe.Observer {
	return &observe.Observer{API: api, NewEtcdAPI: c.members, Clock: c.clock, Log: slog.New(slog.DiscardHandler)}
}

// status returns what the StatefulSet itself shows, without its pods and members.
func (c *cluster) status(set *appsv1.StatefulSet) status {
	return newStatus(c.flags, set, observe.Read(set, nil, c.clock()))
}

func (c *cluster) statefulSet(ctx context.Context, name string) (*appsv1.StatefulSet, error) {
	set, err := c.client.AppsV1().StatefulSets(c.namespace).Get(ctx, name, metav1.GetOptions{})
	return set, withRemedy(fmt.Sprintf("get statefulset %s/%s", c.namespace, name), err)
}

var errUnmanaged = errors.New("not managed by etcdroll")

// managedStatefulSet returns errUnmanaged, with the command that helps, if the StatefulSet does
// not have the label of etcdroll.
func (c *cluster) managedStatefulSet(ctx context.Context, name string) (*appsv1.StatefulSet, error) {
	set, err := c.statefulSet(ctx, name)
	if err == nil && !events.IsManaged(set.Labels) {
		err = fmt.Errorf("StatefulSet %s/%s is %w, because it does not have the label %s=true. To let etcdroll manage it, run: %s",
			c.namespace, name, errUnmanaged, events.LabelManaged, c.flags.pluginCommand("adopt", c.namespace, name))
	}
	return set, err
}

// connectTo connects to the cluster and reads a StatefulSet that etcdroll manages.
func (c *cli) connectTo(ctx context.Context, name string) (*cluster, *appsv1.StatefulSet, error) {
	cluster, err := c.connect()
	if err != nil {
		return nil, nil, err
	}
	set, err := cluster.managedStatefulSet(ctx, name)
	return cluster, set, err
}

// annotate changes annotations of the StatefulSet; nil removes one. The patch has no
// resourceVersion, so it succeeds even if another program changes the StatefulSet at the
// same time.
func (c *cluster) annotate(ctx context.Context, set *appsv1.StatefulSet, annotations map[string]any) error {
	body, err := json.Marshal(map[string]any{"metadata": map[string]any{"annotations": annotations}})
	if err != nil {
		return err
	}
	_, err = c.client.AppsV1().StatefulSets(set.Namespace).Patch(ctx, set.Name, types.MergePatchType, body, metav1.PatchOptions{FieldManager: fieldManager})
	return withRemedy(fmt.Sprintf("patch statefulset %s/%s", set.Namespace, set.Name), err)
}
