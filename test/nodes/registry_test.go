package main

import (
	"strings"
	"testing"
)

// No registry listens here, so the error of a pull shows where containerd has asked.
func TestTheNodesAskTheRegistryOfTheTestsWithoutTLS(t *testing.T) {
	n := newTestCluster(t)
	n.up()
	for name, host := range map[string]string{"by-name": "registry.test", "by-address": "10.88.0.1:5000"} {
		n.kubectl("", "run", name, "--image="+host+"/missing:v1")
		var message string
		n.waitUntil("the pull fails", func() bool {
			message = n.kubectl("", "get", "pod", name, "-o", "jsonpath={.status.containerStatuses[0].state.waiting.message}")
			return strings.Contains(message, "/manifests/")
		})
		if !strings.Contains(message, "http://10.88.0.1:5000/v2/missing/manifests/v1") {
			t.Errorf("%s: %s", host, message)
		}
	}
}
