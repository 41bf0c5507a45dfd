package adopt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/go-multierror"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	utilerrors "k8s.io/apimachinery/pkg/util/errors"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/cli-runtime/pkg/resource"

	"github.com/etcdroll/etcdroll/internal/plugin"
	"github.com/etcdroll/etcdroll/internal/plugin/check"
	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

// judgeManifests prints a report on every StatefulSet of etcd in the files given with -f. The files may
// also have StatefulSets of other programs, which it only mentions.
func (o *adoptOptions) judgeManifests(ctx context.Context) error {
	namespace, _, err := o.Flags.ToRawKubeConfigLoader().Namespace()
	if err != nil {
		return fmt.Errorf("kubeconfig: %w: name the namespace with -n", err)
	}
	objects, err := o.readManifests(namespace)
	if err != nil {
		return err
	}
	var reports []adoptReport
	var others []string // StatefulSets of other programs
	for _, object := range objects {
		set, isStatefulSet := object.(*appsv1.StatefulSet)
		if !isStatefulSet {
			continue
		}
		facts, change, err := o.manifestFacts(ctx, manifestAPI{set: set, objects: objects})
		if err != nil {
			return err
		}
		if facts.isForEtcdroll() {
			reports = append(reports, newManifestReport(facts, change))
		} else {
			others = append(others, set.Namespace+"/"+set.Name)
		}
	}
	switch {
	case len(reports) == 0 && len(others) == 0:
		return fmt.Errorf("-f: there is no StatefulSet (apps/v1) in %v. Pass the manifest of the StatefulSet", o.files)
	case len(reports) == 0:
		return plugin.Fail(plugin.ExitStop, "-f: no StatefulSet in %v seems to run etcd (%s). Pass the manifests of etcd. Or check the StatefulSet in the cluster: %s",
			o.files, strings.Join(others, ", "), o.ClusterFlags().AddTo("kubectl etcdroll adopt NAME --dry-run=client"))
	case len(others) > 0:
		_, _ = fmt.Fprintf(o.ErrOut, "note: these StatefulSets were not checked, because they do not seem to run etcd: %s\n", strings.Join(others, ", "))
	}
	if o.Structured() {
		err = o.Encode(reports)
	} else {
		for _, r := range reports {
			o.PrintLines(r.lines(o.Style()))
		}
	}
	return errors.Join(notReadyError(reports...), err)
}

// manifestFacts gathers the facts about one StatefulSet in the files.
func (o *adoptOptions) manifestFacts(ctx context.Context, api manifestAPI) (adoptFacts, *adoptChange, error) {
	options := *o // a copy, because each StatefulSet can have its own ConfigMap
	userChoseConfig := o.configMap != "" || o.configFile != ""
	if !userChoseConfig && api.set.Annotations[events.AnnotationConfig] == "" {
		name := defaultConfigName(api.set)
		if _, err := api.ConfigMap(ctx, api.set.Namespace, name); err == nil { // the files have a ConfigMap for this StatefulSet
			options.configMap = name
		}
	}
	change, err := options.newChange(api.set)
	if err != nil {
		return adoptFacts{}, nil, err
	}
	c := &plugin.Cluster{Namespace: api.set.Namespace, API: api, Clock: time.Now, Members: func(guard.Limits) observe.EtcdAPI { return noMembers{} }}
	facts, err := options.gatherFacts(ctx, c, api.set, change)
	facts.fromManifest = true
	facts.config.chosen = userChoseConfig
	return facts, change, err
}

// newManifestReport returns the report on a StatefulSet in a file.
func newManifestReport(facts adoptFacts, change *adoptChange) adoptReport {
	r := newReport(facts, change)
	switch r.Answer {
	case ready:
		r.next = []string{"to check the members too, and to let etcdroll manage the StatefulSet, run: " + facts.commandToAdopt}
	case readyAfterCommands, unknownUntilCommands:
		r.next = []string{"correct the manifests as well, because the commands change only the cluster"}
	}
	return r
}

// isForEtcdroll reports whether the StatefulSet is marked for etcdroll or runs etcd. The
// files may also have StatefulSets of other programs, such as Redis.
func (f adoptFacts) isForEtcdroll() bool {
	if events.IsManaged(f.set.Labels) || f.set.Annotations[events.AnnotationConfig] != "" {
		return true
	}
	container := f.observed.EtcdContainer()
	if container == nil { // no container looks like etcd, so only a config.yaml can show that etcdroll is wanted
		return f.config.configMap != ""
	}
	// The only container of a pod always counts as the container of etcd, so check what it runs.
	hasEtcdPort := slices.ContainsFunc(container.Ports, func(p corev1.ContainerPort) bool { return p.ContainerPort == 2379 })
	hasEtcdFlags := len(f.observed.Template.Flags) > 0 || f.observed.EtcdSetting("listen-client-urls") != ""
	return container.Name == "etcd" || strings.Contains(container.Image, "etcd") || hasEtcdFlags || hasEtcdPort
}

// checkClientAddress reports an etcd that listens only on its default address, which is localhost.
func checkClientAddress(facts adoptFacts) []check.Finding {
	o := facts.observed
	mayHaveProxy := len(facts.set.Spec.Template.Spec.Containers) > 1
	mayHaveOtherDefault := len(o.Template.Flags) == 0 // an image that starts etcd itself may choose the address
	if !facts.fromManifest || mayHaveProxy || mayHaveOtherDefault || !o.KnowsAllEtcdSettings() || o.EtcdSetting("listen-client-urls") != "" {
		return nil
	}
	return []check.Finding{{Severity: check.Stop, Code: "LoopbackOnly", What: "etcd accepts clients from its own pod only, because it has no --listen-client-urls", Remedy: "add this flag, and --advertise-client-urls"}}
}

// checkPeers reports a manifest whose pods do not form one cluster. Without -f, the members themselves show this.
func checkPeers(facts adoptFacts) []check.Finding {
	o := facts.observed
	isSet := func(flag string) bool { return o.EtcdSetting(flag) != "" }
	findsPeers := strings.Contains(o.EtcdSetting("initial-cluster"), ",") || slices.ContainsFunc([]string{"discovery", "discovery-srv", "discovery-endpoints"}, isSet)
	if !facts.fromManifest || o.Set.Replicas < 2 || findsPeers {
		return nil
	}
	if o.KnowsAllEtcdSettings() && !isSet("listen-peer-urls") { // etcd then accepts other members only from localhost
		return []check.Finding{{Severity: check.Stop, Code: "NoPeers", What: "each pod runs a separate etcd with its own data, because etcd has no --listen-peer-urls, and no other member in --initial-cluster",
			Remedy: "create a new cluster with these two flags and --initial-advertise-peer-urls. Then copy your data into it"}}
	}
	return []check.Finding{{Severity: check.Note, Code: "PeersNotChecked", Unproven: true, What: "not checked whether the pods form one cluster, because etcdroll found no other member in --initial-cluster"}}
}

// readManifests returns the objects in the files given with -f, as far as adopt needs their kinds. The
// error names all manifests that cannot be read, not only the first.
func (o *adoptOptions) readManifests(namespace string) ([]metav1.Object, error) {
	builder := resource.NewLocalBuilder().Unstructured().Flatten().ContinueOnError()
	for _, file := range o.files {
		if file == "-" {
			builder.Stream(o.In, "standard input")
		} else {
			builder.FilenameParam(false, &resource.FilenameOptions{Filenames: []string{file}})
		}
	}
	var objects []metav1.Object
	err := builder.Do().Visit(func(info *resource.Info, err error) error {
		if err != nil {
			return err
		}
		object, err := typedObject(info.Object.(*unstructured.Unstructured), namespace)
		if object != nil {
			objects = append(objects, object)
		}
		return err
	})
	if err == nil {
		return objects, nil
	}
	var problems *multierror.Error
	for _, err := range utilerrors.Flatten(utilerrors.NewAggregate([]error{err})).Errors() { // the builder nests the errors
		problems = multierror.Append(problems, fmt.Errorf("-f: %w", err))
	}
	return nil, problems
}

// typedObject converts a manifest to its Go type. It returns nil for an encrypted Secret, and for
// kinds that adopt does not need.
func typedObject(u *unstructured.Unstructured, namespace string) (metav1.Object, error) {
	var object metav1.Object
	switch u.GroupVersionKind() {
	case appsv1.SchemeGroupVersion.WithKind("StatefulSet"):
		object = &appsv1.StatefulSet{}
	case corev1.SchemeGroupVersion.WithKind("ConfigMap"):
		object = &corev1.ConfigMap{}
	case corev1.SchemeGroupVersion.WithKind("Secret"):
		object = &corev1.Secret{}
	case policyv1.SchemeGroupVersion.WithKind("PodDisruptionBudget"):
		object = &policyv1.PodDisruptionBudget{}
	default:
		return nil, nil
	}
	if u.GetNamespace() == "" {
		u.SetNamespace(namespace)
	}
	for _, name := range []string{u.GetNamespace(), u.GetName()} {
		if len(validation.IsDNS1123Subdomain(name)) > 0 { // printed commands contain the name
			return nil, fmt.Errorf("%s %q: a name may have only lowercase letters, digits, - and .: correct the manifest", u.GetKind(), name)
		}
	}
	err := runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, object)
	if _, isSecret := object.(*corev1.Secret); isSecret && err != nil { // the data is encrypted, so it is not base64
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("%s %s cannot be read (%w): correct the manifest", u.GetKind(), u.GetName(), err)
	}
	return object, nil
}

// placeholder matches what a repository has instead of a secret value: text that sops
// encrypted, and references that Argo CD, Flux, Helm or Vault replace.
var placeholder = regexp.MustCompile(`^\s*(ENC\[|<[^>]+>|\$\{|\{\{|vault:|ref\+)`)

// manifestAPI replaces the API server if adopt checks manifests. It has these objects and no pods.
type manifestAPI struct {
	set     *appsv1.StatefulSet // the one to check
	objects []metav1.Object     // all objects in the files
}

// get returns the object of type T with that name, or the error NotFound.
func get[T metav1.Object](m manifestAPI, resource, namespace, name string) (T, error) {
	for _, object := range m.objects {
		if found, ok := object.(T); ok && found.GetNamespace() == namespace && found.GetName() == name {
			return found, nil
		}
	}
	var none T
	return none, apierrors.NewNotFound(schema.GroupResource{Resource: resource}, name)
}

// GetStatefulSet returns the StatefulSet to check. It does not search by name, because the files may
// have two with the same name.
func (m manifestAPI) GetStatefulSet(context.Context, string, string) (*appsv1.StatefulSet, time.Time, error) {
	return m.set, time.Now(), nil
}

// Pod finds nothing, because manifests have no pods.
func (m manifestAPI) Pod(_ context.Context, namespace, name string) (*corev1.Pod, error) {
	return get[*corev1.Pod](m, "pods", namespace, name)
}

// Node finds nothing, because manifests have no nodes.
func (m manifestAPI) Node(_ context.Context, name string) (*corev1.Node, error) {
	return get[*corev1.Node](m, "nodes", "", name)
}

// ConfigMap returns a ConfigMap of the files.
func (m manifestAPI) ConfigMap(_ context.Context, namespace, name string) (*corev1.ConfigMap, error) {
	return get[*corev1.ConfigMap](m, "configmaps", namespace, name)
}

// Secret returns a Secret from the files given with -f. Instead of a value, the file can have a placeholder
// that another tool replaces later. etcdroll cannot use such a Secret yet, so it counts as missing.
func (m manifestAPI) Secret(_ context.Context, namespace, name string) (*corev1.Secret, error) {
	secret, err := get[*corev1.Secret](m, "secrets", namespace, name)
	if err != nil {
		return nil, err
	}
	secret = secret.DeepCopy()
	if secret.Data == nil {
		secret.Data = map[string][]byte{}
	}
	for key, text := range secret.StringData { // the API server merges it into data, too
		secret.Data[key] = []byte(text)
	}
	for _, value := range secret.Data {
		if placeholder.Match(value) {
			return nil, apierrors.NewNotFound(corev1.Resource("secrets"), name)
		}
	}
	return secret, nil
}

// Budgets returns the PodDisruptionBudgets of the namespace. Manifests have no status, so
// Budgets computes it as if all pods were healthy.
func (m manifestAPI) Budgets(_ context.Context, namespace string) ([]policyv1.PodDisruptionBudget, error) {
	var list []policyv1.PodDisruptionBudget
	pods := plugin.ReadSet(m.set).Replicas
	for _, object := range m.objects {
		if budget, ok := object.(*policyv1.PodDisruptionBudget); ok && budget.Namespace == namespace {
			withStatus := *budget
			withStatus.Status = policyv1.PodDisruptionBudgetStatus{
				ObservedGeneration: budget.Generation,
				DisruptionsAllowed: int32(allowedDisruptions(budget.Spec, pods)),
			}
			list = append(list, withStatus)
		}
	}
	return list, nil
}

// allowedDisruptions returns how many pods may be down if all are healthy. It rounds
// percentages up, as Kubernetes does.
func allowedDisruptions(spec policyv1.PodDisruptionBudgetSpec, pods int) int {
	limit := cmp.Or(spec.MaxUnavailable, spec.MinAvailable)
	if limit == nil {
		return 0
	}
	const roundUp = true
	allowed, err := intstr.GetScaledValueFromIntOrPercent(limit, pods, roundUp)
	if err != nil {
		return 0
	}
	if spec.MaxUnavailable == nil { // the limit says how many must stay
		allowed = pods - allowed
	}
	return max(0, allowed)
}

// Events returns none, because manifests have no Events.
func (manifestAPI) Events(context.Context, string, string) ([]corev1.Event, error) { return nil, nil }

// MayDeletePods returns false, because manifests do not show it.
func (manifestAPI) MayDeletePods(context.Context, string) (bool, error) { return false, nil }

// noMembers replaces the connection to etcd if adopt checks manifests.
type noMembers struct{ observe.EtcdAPI }

// Probe returns no answer.
func (noMembers) Probe(context.Context, []etcd.Endpoint, etcd.Credentials) etcd.Reading {
	return etcd.Reading{}
}
