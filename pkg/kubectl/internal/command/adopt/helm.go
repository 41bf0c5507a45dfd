package adopt

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
)

// chart says where the values for a StatefulSet are, if Helm's output shows it.
type chart struct {
	known  bool
	prefix string // such as "etcd." for a sub-chart
}

func (f adoptFacts) helmOwns() bool {
	return f.chart.known || f.set.Annotations["meta.helm.sh/release-name"] != "" ||
		f.set.Labels["app.kubernetes.io/managed-by"] == "Helm" || f.set.Labels["heritage"] == "Helm"
}

// adviseValues adds to each remedy that changes an object of the chart how to make the change last.
func (f adoptFacts) adviseValues(findings []check.Finding) []check.Finding {
	if !f.helmOwns() {
		return findings
	}
	for i, found := range findings {
		values, changesChart := f.valuesFor(found)
		advice := "make this change in the values of the release"
		switch {
		case len(values) > 0:
			advice = "set in the values of the release: " + f.valuesText(values)
		case !changesChart:
			continue
		case f.chart.prefix != "":
			advice += ", below the key " + strings.TrimSuffix(f.chart.prefix, ".")
		}
		if found.Code == "NoBudget" { // a budget made by hand would collide with the one that the chart can make
			findings[i].Remedy = "if the chart can create one, " + advice + ". Otherwise: " + found.Remedy
			continue
		}
		findings[i].Remedy = strings.TrimSuffix(found.Remedy, ".") + ". Helm owns this StatefulSet, so " + advice
	}
	return findings
}

// chartVersion is the end of the label helm.sh/chart, such as etcd-12.0.1.
var chartVersion = regexp.MustCompile(`-v?\d+\.\d.*$`)

func (f adoptFacts) valuesText(values []snapshot.Setting) string {
	with := func(prefix string) string {
		assignment := func(v snapshot.Setting) string { return prefix + v.Key + "=" + v.Value }
		return strings.Join(lookup.Map(values, assignment), ",")
	}
	if f.chart.known {
		return with(f.chart.prefix)
	}
	name := cmp.Or(chartVersion.ReplaceAllString(f.set.Labels["helm.sh/chart"], ""), "etcd")
	return fmt.Sprintf("%s (if the chart is the sub-chart %s: %s)", with(""), name, with(name+"."))
}

// valuesFor returns the values that solve a finding, if the chart is known to have them. changesChart says
// whether the remedy changes an object that the chart makes.
func (f adoptFacts) valuesFor(found check.Finding) (values []snapshot.Setting, changesChart bool) {
	for _, cause := range guard.TemplateFindings(f.observed.Snapshot) {
		if cause.Code != found.Code || cause.Measured != found.What {
			continue
		}
		if cause.ChartValue.Key != "" {
			return []snapshot.Setting{cause.ChartValue}, true
		}
		changesChart = true
	}
	oneMayBeDown := []snapshot.Setting{{Key: "pdb.create", Value: "true"}, {Key: "pdb.minAvailable", Value: `""`}, {Key: "pdb.maxUnavailable", Value: "1"}}
	switch {
	case found.Code == "NoBudget", found.Code == snapshot.Code(guard.DisruptionAllowed) && len(found.Commands) > 0:
		values, changesChart = oneMayBeDown, true
	case found.Code == snapshot.CodeGraceTooShort:
		values = []snapshot.Setting{{Key: "terminationGracePeriodSeconds", Value: fmt.Sprintf("%.0f", f.observed.Limits.MinGrace.Seconds())}}
	case found.Code == "NoReadinessProbe":
		changesChart = !f.firstPodMayWaitInVain()
	case found.Code == "LabelInTemplate":
		changesChart = !f.selectorNeedsLabel()
	case slices.Contains(aboutTheChart, found.Code):
		changesChart = true
	}
	if !slices.ContainsFunc(f.set.Spec.Template.Spec.Containers, isOfBitnamisChart) {
		return nil, changesChart
	}
	return values, changesChart
}

// aboutTheChart are the findings of adopt whose remedy changes the StatefulSet.
var aboutTheChart = []snapshot.Code{
	"StatefulSetSupported", "LoopbackOnly", "ImageRemoved", "ReadinessNeedsQuorum",
	"LivenessNeedsQuorum", "PreStopUsesGrace", "NoPreStopSleep", "AnnotationInvalid", "KeyUnknown", "KeyMisplaced", "LabelInvalid",
}

// isOfBitnamisChart recognises the chart by its variable, because other charts use the image too.
func isOfBitnamisChart(c corev1.Container) bool {
	return slices.ContainsFunc(c.Env, func(v corev1.EnvVar) bool { return v.Name == "BITNAMI_DEBUG" })
}
