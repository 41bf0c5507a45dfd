package adopt

import (
	"context"
	"slices"
	"sync"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/settings"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/install"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/observe/credentials"
)

// adoptFacts has everything on which the answer of adopt depends.
type adoptFacts struct {
	set            *appsv1.StatefulSet
	beforeAdopt    snapshot.Set         // the StatefulSet as it is now
	observed       *observe.Observation // the StatefulSet as it will be after adopting, with its pods and members
	change         *adoptChange
	options        *adoptOptions
	flags          plugin.ClusterFlags
	configMap      string // name of the ConfigMap with config.yaml; empty if there is none
	configText     string
	configIsChosen bool // the user named the ConfigMap or the file on the command line
	fromManifest   bool // the StatefulSet comes from a file, so pods, members and the installation are unknown
	installation   *install.Installation
	notes          []check.Finding // about the cluster; they never change the answer
	chart          chart
	member         podspec.Member
	// services only make the advice more exact.
	services map[string]*corev1.Service
	usedObjects

	memberCertificate, trustedCA []byte // of etcd; only for a manifest
}

// usedObjects are the Secrets and ConfigMaps that etcdroll needs for the StatefulSet.
type usedObjects struct {
	secrets               []string                 // etcdroll needs the right to read them
	configMaps            podspec.ConfigMaps       // those that were found
	missing               []string                 // such as "Secret tls"
	denied                []string                 // Secrets that the user has no right to read
	foreignSecretProblems []*rollout.ConfigProblem // one for each Secret without the mark that it belongs to this StatefulSet
}

// gatherFacts reads the StatefulSet, its pods and its members as if the StatefulSet had been
// adopted. So adopt sees the same problems as etcdroll would after adopting.
func (o *adoptOptions) gatherFacts(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet) (adoptFacts, error) {
	change, err := o.newChange(set)
	if err != nil {
		return adoptFacts{}, err
	}
	target := events.Target{Namespace: set.Namespace, Name: set.Name}
	api := &adoptedAPI{API: c.API, change: change, set: set, usedObjects: usedObjects{configMaps: podspec.ConfigMaps{}}}
	observer := c.Observer(api)
	observer.Optional = c.API // the function needs no permission for these
	fromManifest := len(o.source.Files) > 0
	if fromManifest {
		observer.Assumed = &etcd.Reading{}
	}
	observed, _, err := observer.Measure(ctx, target)
	used := api.usedObjects // a second look would note them again
	var notes []check.Finding
	if err == nil && !fromManifest {
		notes, err = addViewOfFunction(ctx, c, observer, observed, used.secrets)
	}
	if err != nil {
		return adoptFacts{}, plugin.WithRemedy("observe "+target.String(), err)
	}
	configMap, configText := change.preview(set).Annotations[keys.AnnotationConfig], ""
	if configMap != "" {
		if m, err := api.ConfigMap(ctx, set.Namespace, configMap); err == nil { // observed.ConfigProblem has the error, if there is one
			configText = m.Data[settings.ConfigKey]
		}
	}
	return adoptFacts{
		set: set, beforeAdopt: plugin.ReadSet(set), observed: observed, change: change, notes: notes, usedObjects: used,
		options: o, flags: o.ClusterFlags(), configMap: configMap, configText: configText, configIsChosen: o.configMap != "" || o.configFile != "",
		fromManifest: fromManifest, member: podspec.MemberOf(set, 0, api.configMaps), services: plugin.ServicesIn(ctx, c.API, set.Namespace),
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
	a.mu.Lock()
	defer a.mu.Unlock()
	if apierrors.IsNotFound(err) {
		a.missing = appendNew(a.missing, "ConfigMap "+name)
	} else if err == nil {
		a.configMaps[name] = m.Data
	}
	return m, err
}

func appendNew(list []string, entry string) []string {
	if slices.Contains(list, entry) {
		return list
	}
	return append(list, entry)
}

// Secret reads a Secret with which etcdroll will connect to the members, and notes what adopt must
// report about it.
func (a *adoptedAPI) Secret(ctx context.Context, namespace, name string) (*corev1.Secret, error) {
	secret, err := a.API.Secret(ctx, namespace, name)
	a.mu.Lock()
	defer a.mu.Unlock()
	// Several settings may use the same Secret.
	switch {
	case apierrors.IsNotFound(err):
		a.missing = appendNew(a.missing, "Secret "+name)
	case apierrors.IsForbidden(err):
		a.denied = appendNew(a.denied, name)
	default:
		a.secrets = appendNew(a.secrets, name)
	}
	if err != nil {
		return secret, err
	}
	// Without --config-file, another person may have chosen this Secret. Then it must stay forbidden.
	chosenByUser := a.change.configMap != nil
	if problem := credentials.ForeignSecret(secret, a.set); problem != nil && chosenByUser {
		a.foreignSecretProblems = append(a.foreignSecretProblems, problem)
		// With this annotation on a copy, adopt can check the members before the user sets it in the cluster.
		secret = secret.DeepCopy()
		metav1.SetMetaDataAnnotation(&secret.ObjectMeta, keys.AnnotationStatefulSet, a.set.Name)
	}
	return secret, nil
}
