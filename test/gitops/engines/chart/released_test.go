package chart

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

const (
	releases     = root + "test/compat/testdata/"
	lastReleased = releases + "f483d313/"
)

// needs lists what the installer of a manifest must be allowed: to create each kind of object, and whatever it grants.
func needs(t *testing.T, manifest string) (list []string) {
	for key, object := range parse(t, manifest) {
		kind, _, _ := strings.Cut(key, " ")
		namespace := object.(metav1.Object).GetNamespace()
		list = append(list, fmt.Sprintf("create %s in %q", kind, namespace))
		var rules []rbacv1.PolicyRule
		switch role := object.(type) {
		case *rbacv1.Role:
			rules = role.Rules
		case *rbacv1.ClusterRole:
			rules = role.Rules
		}
		for _, r := range rules {
			for _, verb := range r.Verbs {
				for _, resource := range r.Resources {
					list = append(list, fmt.Sprintf("%s %s of %q named %q in %q", verb, resource, r.APIGroups, r.ResourceNames, namespace))
				}
			}
		}
	}
	return list
}

func TestTheSameValuesNeedNoMorePermissionsThanTheReleasedChart(t *testing.T) {
	all := []string{`lockPolicy: true`, `mode: knative`, `mode: broker`}
	var withServices []string // the releases before a277df0e lack this value
	for _, c := range cases {
		if strings.Contains(c.values, "services:") {
			withServices = append(withServices, c.values)
		} else {
			all = append(all, c.values)
		}
	}
	checkNeedsNoMore(t, releases+"93d91fcb/", all)
	all = append(all, `recommended: true`, `functionChanges: true`)
	checkNeedsNoMore(t, releases+"83a7a94b/", all)
	all = append(all, withServices...)
	checkNeedsNoMore(t, releases+"a277df0e/", all)
	checkNeedsNoMore(t, releases+"8a63095a/", all)
	checkNeedsNoMore(t, lastReleased, all)
}

func checkNeedsNoMore(t *testing.T, release string, all []string) {
	t.Helper()
	for _, values := range all {
		before, _, err := render(load(t, release+"chart.tgz"), values)
		must(t, err)
		now, _, err := render(load(t, chartDir), values)
		must(t, err)
		allowed := needs(t, before)
		if values == `recommended: true` { // it stands for all protections, and has always needed an administrator of the cluster
			allowed = append(allowed, `list services of [""] named [] in "etcdroll"`)
		}
		if more := slices.DeleteFunc(needs(t, now), func(need string) bool { return slices.Contains(allowed, need) }); len(more) > 0 {
			t.Errorf("%s also needs: %q", values, more)
		}
	}
}

// TestEveryComponentWorksWithEveryBaseOrFailsToBuild builds each pair that the table does not list as failing.
func TestEachReleasedKustomizationStillBuilds(t *testing.T) {
	text, err := os.ReadFile(lastReleased + "kustomizations.txt") // it has all lines of the earlier releases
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
