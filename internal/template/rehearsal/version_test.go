package rehearsal

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// etcd rejects only the first flag that it lacks, so a later release's marker must come before these.
func TestTheMarkersBeginWithTheNewest(t *testing.T) {
	const upTo37 = "--discovery-proxy=0 --proxy-dial-timeout=0 --log-package-levels=0"
	if got := strings.Join(markerArguments(), " "); !strings.HasSuffix(got, upTo37) {
		t.Errorf("the markers are %q; want %q at their end", got, upTo37)
	}
}

func TestARejectedMarkerIsAVersionAndNoFailure(t *testing.T) {
	for name, c := range map[string]struct{ tag, flag, running, rejected, want string }{
		"3.7":                      {"stable", "--name=a", "3.6.16", "discovery-proxy", "3.7"},
		"3.5":                      {"stable", "--enable-pprof", "3.6.16", "log-package-levels", "3.5"},
		"a flag of the template":   {"stable", "--bogus=1", "3.6.16", "bogus", ""},
		"a marker in the template": {"stable", "--proxy-dial-timeout=0", "3.5.35", "proxy-dial-timeout", ""},
		"a flag without its value": {"stable", "--name", "3.6.16", "discovery-proxy", ""},
		"a tag with a version":     {"v3.7.3", "--name=a", "3.6.16", "discovery-proxy", ""},
		"members of a later etcd":  {"stable", "--name=a", "3.8.0", "discovery-proxy", "3.7"},
	} {
		t.Run(name, func(t *testing.T) {
			facts := factsOf(t, `{containers: [{name: etcd, image: "etcd:`+c.tag+`", command: [etcd, `+c.flag+`]}]}`)
			facts.Running = snapshot.ParseVersion(c.running)
			job, pods := jobOf(facts), podWith(t, "own", statuses(pulled, pulled))
			pods[0].Status.ContainerStatuses[2].State.Terminated = &corev1.ContainerStateTerminated{
				ExitCode: 2, Message: "flag provided but not defined: -" + c.rejected + "\nUsage:\n"}
			state := Judge(Evidence{Job: job, Pods: pods}).State
			if got := Version(job, pods); got != c.want || (state == Passed) != (c.want != "") {
				t.Errorf("version %q, %s", got, state)
			}
		})
	}
}
