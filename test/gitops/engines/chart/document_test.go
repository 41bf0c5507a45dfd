package chart

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
)

const permissionsPage = root + "docs/reference/permissions.md"

// reviewedValues are the values that add objects to noProtections. The page lists each object under the first value that
// adds it.
var reviewedValues = []string{
	"", "repairPods: true", "jobs: true", "evictions: true", "lockPolicy: true", "functionChanges: true", "services: true",
	"secrets: [NAME]", "deletePods: true", "tokenReview: true", "monitoring: {enabled: true}",
}

func TestTheDocumentListsWhatTheChartCreates(t *testing.T) {
	objects := "| value | kind | names |\n|---|---|---|\n"
	permissions := "| value | ServiceAccount | where | verbs | resources |\n|---|---|---|---|---|\n"
	listed := map[string]bool{}
	for _, value := range reviewedValues {
		in := install(t, "direct", withOnly(t, "namespaces: [db]\n"+value))
		label := "`" + strings.Split(value, ":")[0] + "`"
		if value == "" {
			label = "always"
		}
		names := map[string][]string{}
		for _, key := range slices.Sorted(maps.Keys(in.objects)) {
			if listed[key] {
				continue
			}
			listed[key] = true
			kind, _, _ := strings.Cut(key, " ")
			_, name, _ := strings.Cut(key, "/")
			if !strings.HasSuffix(kind, "Binding") {
				names[kind] = append(names[kind], "`"+name+"`")
			}
			for _, row := range in.grantedBy(key) {
				permissions += "| " + label + " | " + row + " |\n"
			}
		}
		for _, kind := range slices.Sorted(maps.Keys(names)) {
			objects += fmt.Sprintf("| %s | %s | %s |\n", label, kind, strings.Join(names[kind], ", "))
		}
	}
	checkRegion(t, "objects", objects)
	checkRegion(t, "permissions", permissions)
}

// grantedBy returns the cells of one row for each rule that an object grants. Only a binding grants any.
func (in installation) grantedBy(key string) (rows []string) {
	var subjects []rbacv1.Subject
	var rules []rbacv1.PolicyRule
	where := "whole cluster"
	switch binding := in.get(key).(type) {
	case *rbacv1.RoleBinding:
		subjects, rules = binding.Subjects, as[*rbacv1.Role](in, "Role "+binding.Namespace+"/"+binding.RoleRef.Name).Rules
		where = map[string]string{"db": "managed namespaces", "etcdroll": "own namespace"}[binding.Namespace]
	case *rbacv1.ClusterRoleBinding:
		subjects, rules = binding.Subjects, as[*rbacv1.ClusterRole](in, "ClusterRole /"+binding.RoleRef.Name).Rules
	}
	for _, subject := range subjects {
		for _, rule := range rules {
			resources := strings.Join(rule.Resources, ", ")
			if len(rule.ResourceNames) > 0 {
				resources += " named `" + strings.Join(rule.ResourceNames, "`, `") + "`"
			}
			rows = append(rows, fmt.Sprintf("`%s` | %s | %s | %s", subject.Name, where, strings.Join(rule.Verbs, ", "), resources))
		}
	}
	return rows
}

// checkRegion compares a generated part of the page. With UPDATE_GOLDEN, it writes that part.
func checkRegion(t *testing.T, name, table string) {
	t.Helper()
	page, err := os.ReadFile(permissionsPage)
	must(t, err)
	begin, end := "<!-- "+name+": written by `make generate`, do not edit -->\n\n", "\n<!-- end of "+name+" -->"
	before, rest, _ := strings.Cut(string(page), begin)
	present, after, found := strings.Cut(rest, end)
	switch {
	case !found:
		t.Fatalf("%s has no place for the %s", permissionsPage, name)
	case os.Getenv("UPDATE_GOLDEN") != "":
		must(t, os.WriteFile(permissionsPage, []byte(before+begin+table+end+after), 0o644))
	case present != table:
		t.Errorf("%s lists other %s than the chart has: run make generate. The chart has:\n%s", permissionsPage, name, table)
	}
}
