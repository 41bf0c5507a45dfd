package chart

import (
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
)

const lastReleased = root + "test/compat/testdata/e249b329/"

// Whichever protections a user has chosen, an upgrade keeps each permission.
func TestTheValuesOfTheReleasedChartLoseNoPermission(t *testing.T) {
	for _, values := range []string{
		``, `recommended: true`, `recommended: false`, `repairPods: true`, `deletePods: true`, `setCurrentRevision: true`, `evictions: true`,
		`services: true`, `{jobs: true, cronJobs: [backup]}`, `{repairPods: true, namespaces: ["*"]}`, `secrets: [a]`, `tokenReview: true`,
		`{recommended: false, deletePods: true, setCurrentRevision: false}`, `{recommended: false, repairPods: true, jobs: true}`,
	} {
		before, _, err := render(load(t, lastReleased+"chart.tgz"), values)
		must(t, err)
		now := install(t, "direct", values).permissions()
		for _, permission := range (installation{t, parse(t, before)}).permissions() {
			if !slices.Contains(now, permission) {
				t.Errorf("%s loses %s", values, permission)
			}
		}
	}
}

// With --reuse-values, Helm replaces the defaults of the chart by those of the installed one. Up to ce48ae04, those had few protections.
func TestAnUpgradeThatKeepsOldDefaultsSaysWhatItLacks(t *testing.T) {
	reused := load(t, chartDir)
	reused.Values = load(t, lastReleased+"chart.tgz").Values
	maps.Copy(reused.Values, map[string]any{"recommended": false, "deletePods": false, "priorityClassName": "system-cluster-critical"})
	for _, mode := range modes {
		manifest, notes, err := render(reused, "mode: "+mode)
		must(t, err)
		in := installation{t, parse(t, manifest)}
		in.wantRight("etcdroll", "get", "persistentvolumeclaims")
		in.want("cluster-wide objects", in.clusterWide(), []string(nil))
		in.want("may delete pods", in.may("delete pods"), false)
		in.want("the function has a priority class", in.function().Spec.PriorityClassName != "", mode == "direct")
		in.want(notes, strings.Contains(notes, "--reset-then-reuse-values"), true)
	}
}

// The manual has told users of GKE to write this patch, which fails if the field is missing.
func TestAPatchMayRemoveThePriorityClass(t *testing.T) {
	in := installation{t, parse(t, kustomize(t, `
namespace: etcdroll
resources: [config/direct]
patches:
- target: {kind: Deployment}
  patch: "- {op: remove, path: /spec/template/spec/priorityClassName}"`))}
	in.want("the class", in.trigger().Spec.PriorityClassName, "")
}

// TestEveryComponentWorksWithEveryBaseOrFailsToBuild builds each pair that the table does not list as failing.
func TestEachReleasedKustomizationStillBuilds(t *testing.T) {
	text, err := os.ReadFile(lastReleased + "kustomizations.txt")
	must(t, err)
	for line := range strings.Lines(string(text)) {
		if words := strings.Fields(line); words[0] != "#" {
			for _, base := range words[1:] {
				if c := components[words[0]]; c.effect == nil || c.fails[base] != "" || !slices.Contains(bases, base) {
					t.Errorf("%s no longer builds with %s", words[0], base)
				}
			}
		}
	}
}
