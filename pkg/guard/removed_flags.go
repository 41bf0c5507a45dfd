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
