package main

import (
	"os"
	"regexp"
	"testing"

	"k8s.io/apimachinery/pkg/api/resource"
)

func TestTheTargetForMemoryIsHalfOfTheFunctionsLimit(t *testing.T) {
	manifest, err := os.ReadFile("../../../../config/direct/function.yaml")
	match := regexp.MustCompile(`limits: \{memory: (\w+)`).FindSubmatch(manifest)
	if match == nil {
		t.Fatalf("the function has no memory limit: %v", err)
	}
	if limit := resource.MustParse(string(match[1])); limit.Value() != 2*peakTarget {
		t.Errorf("the limit is %s, and the target %s", &limit, inMiB(peakTarget))
	}
}
