package guard

import (
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/template/etcdflags"
)

// removedFlagPatterns has the flags that etcd rejects from a version on. A test compares them with the real programs.
var removedFlagPatterns = map[Version][]string{
	{3, 5, 0}: {"debug", "experimental-backend-bbolt-freelist-type", "log-output", "log-package-levels", "next-cluster-version-compatible"},
	{3, 6, 0}: {"enable-v2", "experimental-enable-v2v3", "proxy", "proxy-*"},
	{3, 7, 0}: {"discovery", "discovery-proxy", "experimental-*"},
}

// HasRemoved says that an earlier version of etcd had this flag, and that this one rejects it.
func (v Version) HasRemoved(flag string) bool {
	matches := func(pattern string) bool {
		prefix, isPrefix := strings.CutSuffix(pattern, "*")
		return flag == pattern || isPrefix && strings.HasPrefix(flag, prefix)
	}
	for since, patterns := range removedFlagPatterns {
		if v.AtLeast(since) && slices.ContainsFunc(patterns, matches) {
			return true
		}
	}
	return false
}

// describeRemoved names the successor of each flag that has one. Only removing such a flag would silently end what it
// does, such as a check for corruption.
func describeRemoved(target Version, flags []string) (measured, remedy string) {
	table, _ := etcdflags.For(target.Major, target.Minor, target.Patch)
	var names, steps []string
	for _, flag := range flags {
		name, step := "--"+flag, "remove --"+flag
		if successor, exists := table.SuccessorOf(flag); exists {
			name, step = name+" (now "+successor.String()+")", "replace "+name+" by "+successor.String()
		}
		names, steps = append(names, name), append(steps, step)
	}
	return "flags unknown to the target version: " + strings.Join(names, ", "), "in the pod template, " + strings.Join(steps, ", and ")
}
