package adopt

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/plugin"
	"github.com/etcdroll/etcdroll/internal/plugin/check"
	"github.com/etcdroll/etcdroll/internal/plugin/install"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// adoptFacts has everything on which the answer of adopt depends.
type adoptFacts struct {
	set            *appsv1.StatefulSet
	beforeAdopt    guard.Set            // the StatefulSet as it is now
	observed       *observe.Observation // the StatefulSet as it will be after adopting, with its pods and members
	change         *adoptChange
	config         etcdrollConfig
	flags          plugin.ClusterFlags
	commandToAdopt string // adopts the StatefulSet with the settings that the user chose
	adoptPaused    bool   // no rollout starts after adopting
	fromManifest   bool   // the StatefulSet comes from a file, so pods, members and the installation are unknown
	installation   *install.Installation
	notes          []check.Finding // about the cluster; they never change the answer
	chart          chart
	usedObjects

	etcdFiles map[string][]byte // certificates of etcd, by the flag that names them
}

// etcdrollConfig is the config.yaml of the StatefulSet.
type etcdrollConfig struct {
	configMap string // name of the ConfigMap that has it; empty if there is none
	file      string // the ConfigMap will be created from this file; empty if it exists
	text      string
	chosen    bool // the user named the ConfigMap or the file on the command line
}

// usedObjects are the Secrets and ConfigMaps that etcdroll needs for the StatefulSet.
type usedObjects struct {
	secrets               []string // etcdroll needs the right to read them
	missing               []object
	denied                []string              // Secrets that the user has no right to read
	foreignSecretProblems []*roll.ConfigProblem // one for each Secret without the mark that it belongs to this StatefulSet
}

// object is a Secret or a ConfigMap.
type object struct{ kind, name string }

func (u usedObjects) missingText() string {
	var texts []string
	for _, o := range u.missing {
		texts = append(texts, o.kind+" "+o.name)
	}
	return strings.Join(texts, ", ")
}

// gatherFacts reads the StatefulSet, its pods and its members as if the StatefulSet had been
// adopted. So adopt sees the same problems as etcdroll would after adopting.
func (o *adoptOptions) gatherFacts(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet) (adoptFacts, error) {
	change, err := o.newChange(set)
	if err != nil {
		return adoptFacts{}, err
	}
	target := events.Target{Namespace: set.Namespace, Name: set.Name}
	api := &adoptedAPI{API: c.API, change: change, set: set}
	observer := c.Observer(api)
	observer.Optional = c.API // the function needs no permission for these
	observed, _, err := observer.Measure(ctx, target)
	var notes []check.Finding
	if err == nil && len(o.source.Files) == 0 && len(observed.Outdated()) > 0 {
		notes, err = addViewOfFunction(ctx, c, observer, observed, slices.Clone(api.secrets))
	}
	if err != nil {
		return adoptFacts{}, plugin.WithRemedy("observe "+target.String(), err)
	}
	config := etcdrollConfig{
		configMap: change.preview(set).Annotations[events.AnnotationConfig],
		file:      o.configFile,
		chosen:    o.configMap != "" || o.configFile != "",
	}
	if config.configMap != "" {
		if m, err := api.ConfigMap(ctx, set.Namespace, config.configMap); err == nil { // observed.ConfigProblem has the error, if there is one
			config.text = m.Data[observe.ConfigKey]
		}
	}
	etcdFiles := map[string][]byte{}
	for _, flag := range []string{"cert-file", "trusted-ca-file"} {
		etcdFiles[flag] = observed.EtcdFile(ctx, c.API, flag) // c.api does not record these Secrets, because the function does not need them
	}
	return adoptFacts{
		set: set, beforeAdopt: plugin.ReadSet(set), observed: observed, change: change, config: config, etcdFiles: etcdFiles, notes: notes,
		flags: o.ClusterFlags(), commandToAdopt: o.commandToAdopt(set), adoptPaused: o.adoptPaused, usedObjects: api.usedObjects,
	}, nil
}

// addViewOfFunction adds the conflicts that only the function will have, because it may not read a Secret that the user
// can. The needed Secrets count as readable, because checkRights demands them.
func addViewOfFunction(ctx context.Context, c *plugin.Cluster, observer *observe.Observer, observed *observe.Observation, needed []string) (notes []check.Finding, err error) {
	view := install.NewFunctionView(ctx, c)
	observer.MayReadSecret = func(ctx context.Context, name string) bool {
		return slices.Contains(needed, name) || view.MayRead(ctx, name)
	}
	limited, _, err := observer.Measure(ctx, observed.Target)
	if err != nil {
		return nil, err
	}
	for i := range min(len(observed.Successors), len(limited.Successors)) {
		observed.Successors[i].Conflicts = append(observed.Successors[i].Conflicts, limited.Successors[i].Conflicts...)
	}
	for _, text := range view.Notes {
		notes = append(notes, check.Finding{Severity: check.Note, Code: "SecretNotGranted", What: text})
	}
	return notes, nil
}

// adoptedAPI reads from the cluster, but returns the StatefulSet as it will be after adopting. It
// records which Secrets and ConfigMaps were read.
type adoptedAPI struct {
	observe.API
	change *adoptChange
	set    *appsv1.StatefulSet

	mu sync.Mutex // protects usedObjects, because several objects are read at once
	usedObjects
}

// GetStatefulSet returns the StatefulSet as it will be after adopting.
func (a *adoptedAPI) GetStatefulSet(ctx context.Context, namespace, name string) (*appsv1.StatefulSet, time.Time, error) {
	set, now, err := a.API.GetStatefulSet(ctx, namespace, name)
	if err != nil {
		return nil, now, err
	}
	return a.change.preview(set), now, nil
}

// ConfigMap also finds the ConfigMap that adopt will create, so that its settings are checked before
// anything is written.
func (a *adoptedAPI) ConfigMap(ctx context.Context, namespace, name string) (*corev1.ConfigMap, error) {
	if toCreate := a.change.configMap; toCreate != nil && toCreate.Name == name {
		return toCreate.DeepCopy(), nil
	}
	m, err := a.API.ConfigMap(ctx, namespace, name)
	if apierrors.IsNotFound(err) {
		a.addMissing(object{"ConfigMap", name})
	}
	return m, err
}

func (a *adoptedAPI) addMissing(o object) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !slices.Contains(a.missing, o) {
		a.missing = append(a.missing, o)
	}
}

// Secret reads a Secret with which etcdroll will connect to the members, and notes what adopt must
// report about it.
func (a *adoptedAPI) Secret(ctx context.Context, namespace, name string) (*corev1.Secret, error) {
	secret, err := a.API.Secret(ctx, namespace, name)
	if apierrors.IsNotFound(err) {
		a.addMissing(object{"Secret", name})
		return secret, err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if apierrors.IsForbidden(err) {
		a.denied = append(a.denied, name)
		return secret, err
	}
	a.secrets = append(a.secrets, name)
	if err != nil {
		return secret, err
	}
	// Without --config-file, another person may have chosen this Secret. Then it must stay forbidden.
	chosenByUser := a.change.configMap != nil
	if problem := observe.ForeignSecret(secret, a.set); problem != nil && chosenByUser {
		a.foreignSecretProblems = append(a.foreignSecretProblems, problem)
		return allowedFor(a.set, secret), nil
	}
	return secret, nil
}

// allowedFor returns a copy of the Secret with the annotation that lets etcdroll use it for the
// StatefulSet. So adopt can check the members before the user sets this annotation in the cluster.
func allowedFor(set *appsv1.StatefulSet, secret *corev1.Secret) *corev1.Secret {
	secret = secret.DeepCopy()
	metav1.SetMetaDataAnnotation(&secret.ObjectMeta, events.AnnotationStatefulSet, set.Name)
	return secret
}
