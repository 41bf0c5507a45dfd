package kubectl

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/pkg/guard"
)

// With FallbackToLogsOnError, the message of a container's end is its log.
// Case ET-42 in test/cases.
func TestTheLogOfAMemberReachesNoAnnotation(t *testing.T) {
	const log = "+ etcdctl --user root:hunter2 member list\nError: no key /customers/acme\n"
	hasJustEnded := func(p *corev1.Pod) {
		crashing(1, log)(p)
		status := &p.Status.ContainerStatuses[0]
		status.State = status.LastTerminationState
	}
	for state, change := range map[string]func(*corev1.Pod){"Waiting": crashing(1, log), "Terminated": hasJustEnded} {
		c := newTestCluster(newStatefulSet(markConverged, changeTemplate),
			newPod(0, oldRevision), newPod(1, oldRevision), newPod(2, newRevision, change))
		c.members[2] = guard.Member{Problem: guard.Unreachable}
		functionChecks(t, c, 3)
		message := storedMessage(t, c)
		if strings.Contains(message, "hunter2") || strings.Contains(message, "acme") || !strings.Contains(message, "exit code 1") {
			t.Errorf("%s: %s", state, message)
		}
	}
}

func TestThePlanOfAPullRequestShowsNoPassword(t *testing.T) {
	for field, added := range map[string]string{
		"postStart":    `lifecycle: {postStart: {exec: {command: [sh, -c, "etcdctl --user root:hunter2 get a"]}}}`,
		"--password":   `startupProbe: {exec: {command: [etcdctl, --user, root, --password, hunter2, get, a]}}`,
		"ETCDCTL_USER": `env: [{name: ETCDCTL_USER, value: "root:hunter2"}]`,
	} {
		sidecar := "      containers:\n      - {name: client, image: client, " + added + "}\n"
		newer := exampleWith(t, "      containers:\n", sidecar)
		for _, format := range []string{"wide", "json"} {
			got := withoutCluster(t, newer, "plan", "-f", "-", "--against", oldExample, "-o", format)
			if out := got.out + got.err; strings.Contains(out, "hunter2") || !strings.Contains(out, field) {
				t.Errorf("%s: %s", field, out)
			}
		}
	}
}
