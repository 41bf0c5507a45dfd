package adopt

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/etcdroll/etcdroll/internal/plugin"
	"github.com/etcdroll/etcdroll/internal/plugin/check"
	"github.com/etcdroll/etcdroll/internal/plugin/manifest"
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
	objects, err := o.source.Read(o.In, namespace)
	if err != nil {
		return err
	}
	for _, note := range objects.Notes() {
		_, _ = fmt.Fprintln(o.ErrOut, "note: "+note)
	}
	var reports []adoptReport
	var others []string // StatefulSets of other programs
	for _, set := range objects.StatefulSets() {
		api := &manifestAPI{set: set, objects: objects}
		facts, err := o.manifestFacts(ctx, api)
		if err != nil {
			return err
		}
		if !facts.isForEtcdroll() {
			others = append(others, set.Namespace+"/"+set.Name)
			continue
		}
		if err := manifest.Refusal(api.faults...); err != nil {
			return err
		}
		reports = append(reports, newManifestReport(facts))
	}
	switch {
	case len(reports) == 0 && len(others) == 0:
		return fmt.Errorf("-f: there is no StatefulSet (apps/v1) in %v. Pass the manifest of the StatefulSet", o.source.Files)
	case len(reports) == 0:
		return plugin.Fail(plugin.ExitStop, "-f: no StatefulSet in %v seems to run etcd (%s). Pass the manifests of etcd. Or check the StatefulSet in the cluster: %s",
			o.source.Files, strings.Join(others, ", "), o.ClusterFlags().AddTo("kubectl etcdroll adopt NAME --dry-run=client"))
	case len(others) > 0:
		_, _ = fmt.Fprintf(o.ErrOut, "note: these StatefulSets were not checked, because they do not seem to run etcd: %s\n", strings.Join(others, ", "))
	}
	var lines []string
	for _, r := range reports {
		lines = append(lines, r.lines(o.Style())...)
	}
	return errors.Join(notReadyError(reports...), o.Print(reports, lines))
}

// manifestFacts gathers the facts about one StatefulSet in the files.
func (o *adoptOptions) manifestFacts(ctx context.Context, api *manifestAPI) (adoptFacts, error) {
	options := *o // a copy, because each StatefulSet can have its own ConfigMap
	userChoseConfig := o.configMap != "" || o.configFile != ""
	if !userChoseConfig && api.set.Annotations[events.AnnotationConfig] == "" {
		name := defaultConfigName(api.set)
		if _, err := api.ConfigMap(ctx, api.set.Namespace, name); err == nil { // the files have a ConfigMap for this StatefulSet
			options.configMap = name
		}
	}
	c := &plugin.Cluster{Namespace: api.set.Namespace, API: api, Clock: time.Now, Members: func(guard.Limits) observe.EtcdAPI { return noMembers{} }}
	facts, err := options.gatherFacts(ctx, c, api.set)
	if err != nil {
		return facts, err
	}
	facts.fromManifest = true
	facts.memberCertificate = facts.observed.EtcdFile(ctx, api, "cert-file")
	facts.trustedCA = facts.observed.EtcdFile(ctx, api, "trusted-ca-file")
	facts.chart.prefix, facts.chart.known = api.objects.ValuesPrefix(api.set)
	facts.configIsChosen = userChoseConfig
	return facts, nil
}

// newManifestReport returns the report on a StatefulSet in a file.
func newManifestReport(facts adoptFacts) adoptReport {
	r := newReport(facts)
	switch r.Answer {
	case ready:
		r.next = []string{"to check the members too, and to let etcdroll manage the StatefulSet, run: " + facts.commandToAdopt()}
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
		return f.configMap != ""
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

// manifestAPI replaces the API server if adopt checks manifests. It has these objects and no pods.
type manifestAPI struct {
	set     *appsv1.StatefulSet // the one to check
	objects manifest.Objects    // all objects in the files

	mu     sync.Mutex // protects faults, because several objects are read at once
	faults []error    // of the objects that were asked for
}

// asMissing records the fault of an object, and lets the object count as missing. Only later is it known whether
// the StatefulSet runs etcd, and so whether the fault matters.
func (m *manifestAPI) asMissing(err error) error {
	if err == nil || apierrors.IsNotFound(err) {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if !slices.Contains(m.faults, err) {
		m.faults = append(m.faults, err)
	}
	return apierrors.NewNotFound(corev1.Resource("objects"), "")
}

// GetStatefulSet returns the StatefulSet to check.
func (m *manifestAPI) GetStatefulSet(context.Context, string, string) (*appsv1.StatefulSet, time.Time, error) {
	return m.set, time.Now(), nil
}

// Pod finds nothing, because manifests have no pods.
func (m *manifestAPI) Pod(_ context.Context, _, name string) (*corev1.Pod, error) {
	return nil, apierrors.NewNotFound(corev1.Resource("pods"), name)
}

// Node finds nothing, because manifests have no nodes.
func (m *manifestAPI) Node(_ context.Context, name string) (*corev1.Node, error) {
	return nil, apierrors.NewNotFound(corev1.Resource("nodes"), name)
}

// ConfigMap returns a ConfigMap of the files.
func (m *manifestAPI) ConfigMap(_ context.Context, namespace, name string) (*corev1.ConfigMap, error) {
	configMap, err := m.objects.ConfigMap(namespace, name)
	return configMap, m.asMissing(err)
}

// Secret returns a Secret of the files.
func (m *manifestAPI) Secret(_ context.Context, namespace, name string) (*corev1.Secret, error) {
	secret, err := m.objects.Secret(namespace, name)
	return secret, m.asMissing(err)
}

// Budgets returns the PodDisruptionBudgets of the namespace.
func (m *manifestAPI) Budgets(_ context.Context, namespace string) ([]policyv1.PodDisruptionBudget, error) {
	return m.objects.Budgets(namespace, plugin.ReadSet(m.set).Replicas), nil
}

// Events returns none, because manifests have no Events.
func (*manifestAPI) Events(context.Context, string, string) ([]corev1.Event, error) { return nil, nil }

// MayDeletePods returns false, because manifests do not show it.
func (*manifestAPI) MayDeletePods(context.Context, string) (bool, error) { return false, nil }

// noMembers replaces the connection to etcd if adopt checks manifests.
type noMembers struct{ observe.EtcdAPI }

// Probe returns no answer.
func (noMembers) Probe(context.Context, []etcd.Endpoint, etcd.Credentials) etcd.Reading {
	return etcd.Reading{}
}
