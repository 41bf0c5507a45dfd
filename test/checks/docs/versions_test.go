package docs

import (
	"regexp"
	"slices"
	"testing"
)

func TestTheListedVersionsAreTheTestedOnes(t *testing.T) {
	listed := findVersions(t, `(?m)^\| (?:Kubernetes|etcd) ([\d.]+) \|`, "docs/limits.md")
	tested := findVersions(t, `(?:"|"etcd-|dl\.k8s\.io/)v(\d+\.\d+\.\d+)["/]`, "test/nodes/binaries/catalog.go", "test/nodes/releases.json")
	if !slices.Equal(listed, tested) {
		t.Errorf("docs/limits.md has %v, the tests run %v", listed, tested)
	}
}

// findVersions returns the versions in some files, sorted and each only once. The group of the pattern is the
// version.
func findVersions(t *testing.T, pattern string, files ...string) (found []string) {
	t.Helper()
	for _, file := range files {
		for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text(t, file), -1) {
			found = append(found, match[1])
		}
	}
	slices.Sort(found)
	return slices.Compact(found)
}
