package probe

import (
	"maps"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// flagsOf34 are those of etcd 3.4 that 3.5 no longer lists. The tests have no program of 3.4.
var flagsOf34 = []string{"debug", "experimental-backend-bbolt-freelist-type", "log-output", "log-package-levels", "next-cluster-version-compatible"}

// Each flag that an older etcd has, a newer one must reject if and only if the gate TemplateSafe says so.
// Case ET-26 in test/checks/cases.
func TestRealProgramsRejectExactlyTheRemovedFlags(t *testing.T) {
	versions, paths := etcdBinaries(t)
	slices.SortFunc(versions, func(a, b string) int {
		if snapshot.ParseVersion(a).Before(snapshot.ParseVersion(b)) {
			return -1
		}
		return 1
	})
	flags := map[string]bool{}
	for _, flag := range flagsOf34 {
		flags[flag] = true
	}
	for _, version := range versions {
		rejects := func(flag string) bool {
			out, _ := exec.CommandContext(t.Context(), paths[version], "--"+flag+"=1", "--version").CombinedOutput()
			return strings.Contains(string(out), "flag provided but not defined")
		}
		help, _ := exec.CommandContext(t.Context(), paths[version], "--help").CombinedOutput()
		for _, line := range regexp.MustCompile(`(?m)^\s+--([a-z0-9-]+)`).FindAllStringSubmatch(string(help), -1) {
			if !flags[line[1]] && !rejects(line[1]) { // the help names some flags that do not exist
				flags[line[1]] = true
			}
		}
		if len(flags) < 80 {
			t.Fatalf("etcd %s lists only %d flags:\n%s", version, len(flags), help)
		}
		for _, flag := range slices.Sorted(maps.Keys(flags)) {
			s := snapshot.Snapshot{Template: snapshot.Template{Data: snapshot.Persistent, Version: version, Flags: []string{flag}}}
			if refused, rejected := len(guard.TemplateFindings(s)) > 0, rejects(flag); refused != rejected {
				t.Errorf("--%s: etcd %s rejects it: %t; the gate refuses it: %t", flag, version, rejected, refused)
			}
		}
	}
}
