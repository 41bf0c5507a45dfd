package e2e

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/e2e/dnscache"
)

// runOnTwoClusters runs the tests of the guarantees on a cluster with a realistic DNS cache, and then all other
// tests on a fast one. It starts no cluster for which -run selects no test.
func runOnTwoClusters() (exitCode int) {
	selected, err := selectedTests()
	if err != nil {
		fmt.Fprintln(os.Stderr, "list the tests:", err)
		return 1
	}
	if err := cluster.DownloadEtcdTools(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	byCache := map[time.Duration][]string{}
	for _, name := range selected {
		cache := dnscache.Fast
		if slices.Contains(promiseTests(), name) {
			cache = dnscache.CoreDNS
		}
		byCache[cache] = append(byCache[cache], name)
	}
	if len(selected) == 0 {
		fmt.Println("testing: warning: no tests to run")
	}
	for _, c := range []struct{ cache, other time.Duration }{{dnscache.CoreDNS, dnscache.Fast}, {dnscache.Fast, dnscache.CoreDNS}} {
		if len(byCache[c.cache]) == 0 || exitCode == cluster.ExitInterrupted {
			continue
		}
		skip := exactly(byCache[c.other])
		if own := flag.Lookup("test.skip").Value.String(); own != "" {
			skip += "|" + own
		}
		var programs []string
		if c.cache == dnscache.Fast { // a runbook needs it, and no guarantee does
			programs = []string{"helm"}
		}
		exitCode = max(exitCode, cluster.RunInNew(os.Stderr, c.cache, []string{"-test.skip=" + skip}, programs...))
	}
	return exitCode
}

// selectedTests returns the names of the top-level tests that -run selects.
func selectedTests() ([]string, error) {
	topLevel := regexp.MustCompile(`/(\([^)]*\)|[^|])*`).ReplaceAllString(flag.Lookup("test.run").Value.String(), "")
	out, err := exec.Command(os.Args[0], "-test.list="+cmp.Or(topLevel, ".")).Output()
	return regexp.MustCompile(`(?m)^Test\w*$`).FindAllString(string(out), -1), err
}

// exactly returns a pattern for -run or -skip that matches only these tests.
func exactly(tests []string) string { return "^(" + strings.Join(tests, "|") + ")$" }
