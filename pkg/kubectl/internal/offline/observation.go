package offline

import (
	"context"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/manifest"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

// Observation is what etcdroll would observe after an apply, as far as files show it.
type Observation struct {
	*observe.Observation

	gaps            *gaps
	missingSettings string // the name of the ConfigMap with config.yaml, if the files lack it
}

// Observe reads the cluster of a as the function would. after shows that cluster once the files are applied, and set
// is the StatefulSet that it has. Observe may change set.
func (a *API) Observe(ctx context.Context, after observe.API, set *appsv1.StatefulSet, files manifest.Objects) (Observation, error) {
	isGenerated := func(secret string) bool { return hasGeneratedCertificates(a.Objects, files, set.Namespace, secret) }
	o := Observation{gaps: &gaps{isGenerated: isGenerated, missing: sets.New[string](), generated: sets.New[string]()}}
	if name := set.Annotations[keys.AnnotationConfig]; len(validation.IsDNS1123Subdomain(name)) == 0 {
		if _, err := after.ConfigMap(ctx, set.Namespace, name); apierrors.IsNotFound(err) {
			o.missingSettings = name
			delete(set.Annotations, keys.AnnotationConfig)
		}
	}
	future := withGaps{API: after, gaps: o.gaps}
	observer := a.Cluster().Observer(withGaps{API: after, gaps: o.gaps, reportsMissingConfigMaps: true})
	observer.Optional, observer.Present, observer.Assumed = future, withGaps{API: a, gaps: o.gaps}, new(a.members())
	var err error
	if o.Observation, _, err = observer.Measure(ctx, events.Target{Namespace: set.Namespace, Name: set.Name}); err != nil {
		return o, err
	}
	for _, object := range podspec.RequiredObjects(&set.Spec.Template.Spec) {
		if err := future.ask(ctx, set.Namespace, object); err != nil && !apierrors.IsForbidden(err) {
			return o, err
		}
	}
	return o, nil
}

// Gates lists those that files can answer.
func (o Observation) Gates() []snapshot.Gate {
	gates := guard.ForAdopt.Gates(guard.ReadsManifests)
	if len(o.Members) == 0 {
		return gates
	}
	return append(gates, guard.UpgradeSupported, guard.QuorumRemains)
}

// NotChecked names the objects whose content the files do not show.
func (o Observation) NotChecked() (texts []string) {
	missing, generated := sets.List(o.gaps.missing), sets.List(o.gaps.generated)
	if o.missingSettings != "" {
		texts = append(texts, "the settings of etcdroll, because neither side has ConfigMap "+o.missingSettings)
	}
	if len(missing) > 0 {
		texts = append(texts, strings.Join(missing, ", ")+", which neither side has, or only encrypted or to be filled later")
	}
	if len(generated) > 0 {
		texts = append(texts, "the certificates in "+strings.Join(generated, ", ")+", which differ between the sides, and seem to be "+
			"generated at each rendering. If the deployment really replaces their CA, the members will refuse each other")
	}
	return texts
}

// curedBySettings are the findings that another config.yaml can end.
var curedBySettings = []snapshot.Code{
	snapshot.Code(rollout.ReasonConfigInvalid), snapshot.Code(rollout.ReasonCredentialsInvalid), snapshot.Code(guard.QuorumRemains),
	snapshot.CodeDataNotPersistent, snapshot.CodeGraceTooShort, snapshot.CodeScriptUnreadable,
}

// RestsOnGap reports whether the live gates may not have this finding, because they see what the files do not show.
func (o Observation) RestsOnGap(f check.Finding) bool {
	lacksConfigMap := o.gaps.has("ConfigMap")
	if o.missingSettings != "" && slices.Contains(curedBySettings, f.Code) {
		return true
	}
	if f.Gate == guard.ChangeSafe {
		mayBeInConfigMap := f.Code == snapshot.CodeValueUnknown || f.Code == snapshot.CodePeerCertificateUnknown
		return lacksConfigMap && mayBeInConfigMap || o.isOfUnreadableObject(f)
	}
	switch f.Code {
	case snapshot.Code(guard.UpgradeSupported): // an image names no version, or the upgrade needs authentication to be off
		return !f.Final
	case snapshot.Code(rollout.ReasonCredentialsInvalid):
		return lacksConfigMap || o.gaps.has("Secret")
	case snapshot.Code(rollout.ReasonConfigInvalid):
		return lacksConfigMap && len(o.Members) > 0 // without members, config.yaml itself is wrong
	case snapshot.CodeScriptUnreadable:
		return lacksConfigMap
	case snapshot.CodeDataNotPersistent:
		return lacksConfigMap && o.Template.Data == snapshot.StorageUnknown
	case snapshot.CodeRestartRisk:
		return lacksConfigMap && podspec.IsRiskOfScript(f.Key)
	}
	return false
}

func (o Observation) isOfUnreadableObject(f check.Finding) bool {
	for _, successor := range o.Successors {
		for _, c := range successor.Conflicts {
			if c.Code == f.Code && c.What == f.What && c.Unreadable {
				return true
			}
		}
	}
	return false
}
