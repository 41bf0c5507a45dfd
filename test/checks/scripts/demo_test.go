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

func TestADemoRefusesAModeThatItCannotRunBeforeItBuilds(t *testing.T) {
	for want, args := range map[string][]string{
		"set it to direct or knative": {"demo", "MODE=broker"},
		"needs a cluster of its own":  {"demo", "MODE=knative", "KUBECONFIG=mine"},
	} {
		out, err := makeWith(t, map[string]string{"go": "true"}, args...)
		if err == nil || !strings.Contains(out, want) || strings.Contains(out, "Build 1") {
			t.Errorf("want %q: %v\n%s", want, err, out)
		}
	}
}

func TestADemoOnTheUsersClusterCountsItsBuildsAndDeletesNothingThatWasThere(t *testing.T) {
	out, err := makeWith(t, map[string]string{
		"go": "true", "curl": "true", "minikube": "true",
		"helm": `[ "$1" != uninstall ] || echo CHANGED >&2; echo --reset-then-reuse-values`,
		"kubectl": `case "$1 $2" in "config current-context") echo minikube ;; "get namespace") echo namespace/native-demo ;;
			get* | config*) ;; *) echo CHANGED >&2 ;; esac`,
	}, "demo", "KUBECONFIG=mine")
	if err == nil || strings.Contains(out, "CHANGED") {
		t.Errorf("want a failure without a change: %v\n%s", err, out)
	}
	for _, want := range []string{"Build 1 of 3: Helm", "Build 3 of 3", "has found: namespace/native-demo"} {
		if !strings.Contains(out, want) {
			t.Errorf("%q is missing in\n%s", want, out)
		}
	}
}

func TestADemoShowsTheOutputOfABuildOnlyIfItFails(t *testing.T) {
	out, err := makeWith(t, map[string]string{
		"curl": "true", "minikube": "true", "helm": "echo --reset-then-reuse-values",
		"kubectl": `[ "$2" != current-context ] || echo minikube`,
		"go":      `case $1 in list) echo CHATTER >&2 ;; build) echo BROKEN >&2; exit 1 ;; esac`,
	}, "demo", "KUBECONFIG=mine")
	if err == nil || !strings.Contains(out, "BROKEN") || strings.Contains(out, "CHATTER") {
		t.Errorf("want a failure with only the output of the last build: %v\n%s", err, out)
	}
}
