package scripts

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

func TestADemoWithoutRootRemovesItsOwnClusterAlsoAfterAFailure(t *testing.T) {
	out, err := makeWith(t, map[string]string{
		"id": "echo 1000", "docker": "true", "go": `[ "$1" != tool ] || echo built-kind`,
		"built-kind": `echo "$1 $4 in $KUBECONFIG"; touch "$KUBECONFIG"; [ "$1" != create ]`,
	}, "demo")
	created := regexp.MustCompile(`create (etcdroll-\d+ in (\S+))\n`).FindStringSubmatch(out)
	if err == nil || created == nil || !strings.Contains(out, "delete "+created[1]) {
		t.Fatalf("want a cluster with a name and a kubeconfig of its own, and its removal: %v\n%s", err, out)
	}
	if _, err := os.Stat(created[2]); err == nil {
		t.Errorf("%s is left", created[2])
	}
}

func TestADemoWithoutRootAndDockerNamesEachWay(t *testing.T) {
	out, err := makeWith(t, map[string]string{"id": "echo 1000", "uname": "echo Linux", "docker": "false", "go": "true"}, "demo")
	for _, way := range []string{`sudo env "PATH=$PATH" make demo`, "With Docker", "KUBECONFIG="} {
		if err == nil || !strings.Contains(out, way) {
			t.Errorf("want a failure that names %s: %v\n%s", way, err, out)
		}
	}
}
