package plugin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/settings"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/etcd/members"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/fn/apiserver"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/reach"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// Cluster is a Kubernetes cluster as the commands use it.
type Cluster struct {
	Namespace string       // of the command line or the kubeconfig
	Flags     ClusterFlags // repeated in each printed command
	Client    kubernetes.Interface
	Dynamic   dynamic.Interface                 // for the objects of Knative
	API       observe.API                       // reads as roll-fn does
	Members   func(snapshot.Limits) members.API // connects to etcd as the flag --via says
	Evict     func(ctx context.Context, pod *corev1.Pod, dryRun bool) (warnings []string, err error)
	Clock     func() time.Time // the local time

	membersIn func(namespace string) func(snapshot.Limits) members.API
	shared    *sync.Map // see ForOneLook
}

// newCluster prepares the connections to the API server and to etcd. via is the flag --via, one of ViaChoices.
func newCluster(config *rest.Config, flags ClusterFlags, namespace, via string) (*Cluster, error) {
	config = rest.CopyConfig(config)
	config.QPS = -1 // no limit here, because the API server limits its clients
	config.UserAgent = "kubectl-etcdroll"
	config.WarningHandler = rest.NoWarnings{} // evict returns the only warning that matters
	client, clientErr := kubernetes.NewForConfig(config)
	dynamicClient, dynamicErr := dynamic.NewForConfig(config)
	api, apiErr := apiserver.New(config)
	if err := cmp.Or(clientErr, dynamicErr, apiErr); err != nil {
		return nil, err
	}
	membersIn := func(namespace string) func(snapshot.Limits) members.API {
		return reach.NewConnector(via, reach.PortForwarder{Config: config, Client: client, Namespace: namespace}.Dial).Members
	}
	return &Cluster{Namespace: namespace, Flags: flags, Client: client, Dynamic: dynamicClient, API: api, Members: membersIn(namespace),
		Evict: evictor{client}.evict, Clock: time.Now, membersIn: membersIn}, nil
}

// In returns the same cluster with another namespace.
func (c *Cluster) In(namespace string) *Cluster {
	other := *c
	other.Namespace = namespace
	if c.membersIn != nil {
		other.Members = c.membersIn(namespace)
	}
	return &other
}

// Observe reads the StatefulSet, its pods and its members as roll-fn does,
// and decides by the same rules.
func (c *Cluster) Observe(ctx context.Context, name string) (*observe.Observation, roll.Decision, error) {
	return c.Observer(c.API).Measure(ctx, events.Target{Namespace: c.Namespace, Name: name})
}

func (c *Cluster) Observer(api observe.API) *observe.Observer {
	return &observe.Observer{API: api, NewEtcdAPI: c.Members, Clock: c.Clock, Log: slog.New(slog.DiscardHandler)}
}

// ConfigMapsOf reads the ConfigMaps of the pod template. It leaves out those that it cannot read.
func (c *Cluster) ConfigMapsOf(ctx context.Context, set *appsv1.StatefulSet) podspec.ConfigMaps {
	return ConfigMapsOf(set, func(namespace, name string) (*corev1.ConfigMap, error) { return c.API.ConfigMap(ctx, namespace, name) })
}

// ConfigMapsOf is Cluster.ConfigMapsOf for any source, such as files.
func ConfigMapsOf(set *appsv1.StatefulSet, read func(namespace, name string) (*corev1.ConfigMap, error)) podspec.ConfigMaps {
	found := podspec.ConfigMaps{}
	for _, name := range podspec.UsedObjects("ConfigMap", &set.Spec.Template.Spec) {
		if m, err := read(set.Namespace, name); err == nil {
			found[name] = m.Data
		}
	}
	return found
}

// SettingsOf reads config.yaml, if the StatefulSet names one. The error says that this command cannot read it.
func (c *Cluster) SettingsOf(ctx context.Context, set *appsv1.StatefulSet) (s settings.Settings, problem *rollout.ConfigProblem, err error) {
	var config *corev1.ConfigMap
	name := set.Annotations[keys.AnnotationConfig]
	if name != "" {
		if config, err = c.API.ConfigMap(ctx, set.Namespace, name); err != nil && !apierrors.IsNotFound(err) {
			return s, nil, err
		}
	}
	text, exists := cmp.Or(config, &corev1.ConfigMap{}).Data[settings.ConfigKey]
	if s, problem = settings.Configure(set, text, c.ConfigMapsOf(ctx, set)); name != "" && !exists {
		problem = settings.Invalid("there is no ConfigMap %s with the key %s", safetext.Quoted(name), settings.ConfigKey)
	}
	return s, problem, nil
}

// ServicesIn returns none if it cannot read all.
func ServicesIn(ctx context.Context, api observe.API, namespace string) map[string]*corev1.Service {
	byName := map[string]*corev1.Service{}
	if api.EachService(ctx, namespace, func(s *corev1.Service) { byName[s.Name] = s.DeepCopy() }) != nil {
		return nil
	}
	return byName
}

func (c *Cluster) StatefulSet(ctx context.Context, name string) (*appsv1.StatefulSet, error) {
	set, err := c.Client.AppsV1().StatefulSets(c.Namespace).Get(ctx, name, metav1.GetOptions{})
	return set, WithRemedy(fmt.Sprintf("get statefulset %s/%s", c.Namespace, name), err)
}

func (c *Cluster) StatefulSets(ctx context.Context, only metav1.ListOptions) (*appsv1.StatefulSetList, error) {
	list, err := c.Client.AppsV1().StatefulSets(c.Namespace).List(ctx, only)
	return list, WithRemedy("list statefulsets in "+NamespaceText(c.Namespace), err)
}

var errUnmanaged = errors.New("not managed by etcdroll")

// ManagedStatefulSet returns errUnmanaged, with the command that helps, if the StatefulSet does
// not have the label of etcdroll.
func (c *Cluster) ManagedStatefulSet(ctx context.Context, name string) (*appsv1.StatefulSet, error) {
	set, err := c.StatefulSet(ctx, name)
	if err == nil && !keys.IsManaged(set.Labels) {
		advised := advice.Say("The commands status and replace-member work without it.").
			Run("To let etcdroll manage it", c.Flags.PluginCommand("adopt", c.Namespace, name))
		if operator := OperatorOf(set); operator != "" {
			advised = advice.Say("Leave it to its operator ("+operator+").").
				Run("To see its members", c.Flags.PluginCommand("status", c.Namespace, name))
		}
		err = fmt.Errorf("StatefulSet %s/%s is %w, because it does not have the label %s=true. %s",
			c.Namespace, name, errUnmanaged, keys.LabelManaged, advised)
	}
	return set, err
}

// ConnectTo connects to the cluster and reads a StatefulSet that etcdroll manages. Without a name, there must be only one.
func (c *CLI) ConnectTo(ctx context.Context, name string) (*Cluster, *appsv1.StatefulSet, error) {
	cluster, err := c.Connect()
	if err != nil {
		return nil, nil, err
	}
	if name == "" {
		managed, err := cluster.StatefulSets(ctx, metav1.ListOptions{LabelSelector: keys.ManagedSelector})
		if err != nil {
			return nil, nil, fmt.Errorf("no StatefulSet is named, and the search for one has failed: %w", err)
		}
		names := namesIn(managed)
		if len(names) != 1 {
			found := fmt.Sprintf("name a StatefulSet: this command finds %d managed ones in namespace %s", len(names), cluster.Namespace)
			return nil, nil, errors.New(safetext.WithDetail(found, strings.Join(names, ", ")))
		}
		name = names[0]
	}
	set, err := cluster.ManagedStatefulSet(ctx, name)
	return cluster, set, err
}

// Annotate changes annotations of the StatefulSet; nil removes one. The patch has no
// resourceVersion, so it succeeds even if another program changes the StatefulSet at the
// same time.
func (c *Cluster) Annotate(ctx context.Context, set *appsv1.StatefulSet, annotations map[string]any) error {
	written, err := c.mergePatch(ctx, set, map[string]any{"metadata": map[string]any{"annotations": annotations}})
	if err != nil {
		return err
	}
	if _, err := c.ClaimFields(ctx, written); err != nil {
		return fmt.Errorf("the change was made, but Flux could undo earlier ones: %w", err)
	}
	return nil
}

// ReadSet converts the StatefulSet to the type that the checks of etcdroll use. Defaults are filled in.
func ReadSet(set *appsv1.StatefulSet) snapshot.Set {
	return observe.ToSet(set)
}

// IsMarked reports whether the StatefulSet has a label or an annotation of etcdroll.
func IsMarked(set *appsv1.StatefulSet) bool {
	return len(KeysOfEtcdroll(set.Labels))+len(KeysOfEtcdroll(set.Annotations)) > 0
}

// KeysOfEtcdroll returns the keys of the labels or annotations that belong to etcdroll, in alphabetical
// order.
func KeysOfEtcdroll(values map[string]string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(values)), func(key string) bool { return !strings.HasPrefix(key, keys.Prefix) })
}

func NamespaceText(namespace string) string {
	if namespace == metav1.NamespaceAll {
		return "any namespace"
	}
	return "namespace " + namespace
}
