package guard

import (
	"slices"
	"strings"
)

// removedFlagPatterns has the flags that etcd rejects from a version on. A test compares them with the real programs.
var removedFlagPatterns = map[Version][]string{
	{3, 5, 0}: {"debug", "experimental-backend-bbolt-freelist-type", "log-output", "log-package-levels", "next-cluster-version-compatible"},
	{3, 6, 0}: {"enable-v2", "experimental-enable-v2v3", "proxy", "proxy-*"},
	{3, 7, 0}: {"discovery", "discovery-proxy", "experimental-*"},
}

// HasRemoved says that an earlier version of etcd had this flag, and that this one rejects it.
func (v Version) HasRemoved(flag string) bool { return len(removedFlags([]string{flag}, v)) > 0 }

// removedFlags lists the flags of the pod template that the target version no longer accepts.
func removedFlags(flags []string, target Version) (removed []string) {
	for _, flag := range flags {
		matches := func(pattern string) bool {
			prefix, isPrefix := strings.CutSuffix(pattern, "*")
			return flag == pattern || isPrefix && strings.HasPrefix(flag, prefix)
		}
		for since, patterns := range removedFlagPatterns {
			if target.Known() && target.AtLeast(since) && slices.ContainsFunc(patterns, matches) {
				removed = append(removed, "--"+flag)
				break
			}
		}
	}
	return removed
}
