package kubectl

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// With FallbackToLogsOnError, the message of a container's end is its log.
// Case ET-42 in test/checks/cases.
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
		c.members[2] = snapshot.Member{Problem: snapshot.Unreachable}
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
		"startupProbe": `startupProbe: {exec: {command: [etcdctl, --user, root, --password, hunter2, get, a]}}`,
		"ETCDCTL_USER": `env: [{name: ETCDCTL_USER, value: "root:hunter2"}]`,
	} {
		withClient := func(fields string) string {
			return exampleWith(t, "      containers:\n", "      containers:\n      - {name: client, image: client, "+fields+"}\n")
		}
		older := filepath.Join(t.TempDir(), "old.yaml")
		if err := os.WriteFile(older, []byte(withClient("")), 0o600); err != nil {
			t.Fatal(err)
		}
		for _, format := range []string{"wide", "json"} {
			got := withoutCluster(t, withClient(added), "plan", "-f", "-", "--against", older, "-o", format)
			if out := got.out + got.err; strings.Contains(out, "hunter2") || !strings.Contains(out, field) {
				t.Errorf("%s: %s", field, out)
			}
		}
	}
}

// Case ET-42 in test/checks/cases.
func TestNoCommandPrintsThePasswordOfAURL(t *testing.T) {
	plain := exampleWith(t)
	urls := regexp.MustCompile(`https?://`).FindAllStringIndex(plain, -1)
	if len(urls) < 5 {
		t.Fatalf("the example has only %d URLs", len(urls))
	}
	file := func(text string) string {
		name := filepath.Join(t.TempDir(), "etcd.yaml")
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return name
	}
	// With the long one, a message is cut before the @. With the others, etcd cannot parse the URL, or finds another host.
	for _, login := range []string{"root:sesame7@", "root:sesame" + strings.Repeat("7", 600) + "@", "root:sesame%zz@", "root:a/sesame@", "root:open sesame@"} {
		for _, at := range urls {
			secret := file(plain[:at[1]] + login + plain[at[1]:])
			for _, args := range [][]string{
				{"plan", "-f", secret, "--against", oldExample}, {"plan", "-f", oldExample, "--against", secret}, {"adopt", "-f", secret},
			} {
				got := withoutCluster(t, "", append(args, "-o", "json")...)
				if out := got.out + got.errOut + got.err; strings.Contains(out, "sesame") {
					t.Errorf("%s, with %.20s in %.40q: %s", args[0], login, plain[at[0]:], out)
				}
			}
		}
	}
}

func TestALoginMakesAnotherPeerURL(t *testing.T) {
	const flag = "--initial-advertise-peer-urls=http://"
	name := filepath.Join(t.TempDir(), "etcd.yaml")
	if err := os.WriteFile(name, []byte(exampleWith(t, flag, flag+"root:sesame7@")), 0o600); err != nil {
		t.Fatal(err)
	}
	if got := withoutCluster(t, "", "plan", "-f", name, "--against", oldExample, "-o", "json"); !strings.Contains(got.out, `"PeerURLMismatch"`) {
		t.Errorf("%+v", got)
	}
}

// Case ET-42 in test/checks/cases.
func TestThePasswordOfAListedPeerURLIsNeitherStoredNorPrinted(t *testing.T) {
	c := newTestCluster(withPods(newStatefulSet(markConverged, changeTemplate), oldRevision)...)
	for i := range c.members {
		c.members[i].Peers = append(peers(3), snapshot.Peer{ID: 0xb0, URLs: "http://root:sesame7@etcd-3.etcd:2380"})
	}
	functionChecks(t, c, 12)
	out := storedMessage(t, c) + everyOutput(t, c)
	if strings.Contains(out, "sesame") || !strings.Contains(out, "@etcd-3.etcd:2380") {
		t.Error(out)
	}
}

func TestAGateCopiesNoPasswordIntoTheMessage(t *testing.T) {
	const password = "Zq7madeUp9x"
	stopsWith := func(command ...string) func(*corev1.Container) {
		return func(c *corev1.Container) {
			c.Env = []corev1.EnvVar{{Name: "ETCD_ROOT_PASSWORD", Value: password}}
			c.Lifecycle = &corev1.Lifecycle{PreStop: &corev1.LifecycleHandler{Exec: &corev1.ExecAction{Command: command}}}
		}
	}
	for name, change := range map[string]func(*corev1.Container){
		"a hook behind timeout": stopsWith("sh", "-c", `timeout 10 step-down --password "$ETCD_ROOT_PASSWORD"`),
		"a hook in one word":    stopsWith("etcdctl --user root:" + password + " snapshot save /var/lib/etcd/last.db"),
		"a flag and its value":  func(c *corev1.Container) { c.Args = append(c.Args, "--discovery-password "+password) },
		"a hook behind env":     stopsWith("env", "LOGIN="+password, "step-down", password),
		"a deletion behind env": stopsWith("env", "LOGIN="+password, "rm", "-rf", "/var/lib/etcd"),
		"a script in one word":  stopsWith("/opt/leave.sh " + password),
		"a script with a fault": stopsWith("bash", "-c", "[[ $A "+password+" b ]]"),
		"a value without its flag": func(c *corev1.Container) {
			c.Command, c.Args = []string{"etcd"}, append(c.Args, "--discovery-user=me", password)
		},
		"two flags in one word": func(c *corev1.Container) {
			c.Args = append(c.Args, "--quota-backend-bytes=8589934592 --discovery-password="+password)
		},
		"a probe in one word": func(c *corev1.Container) {
			c.Image = "quay.io/coreos/etcd:v3.6.16"
			c.LivenessProbe = &corev1.Probe{ProbeHandler: corev1.ProbeHandler{Exec: &corev1.ExecAction{Command: []string{"check " + password}}}}
		},
		"a hook with a token": func(c *corev1.Container) {
			c.Lifecycle = &corev1.Lifecycle{PreStop: &corev1.LifecycleHandler{HTTPGet: &corev1.HTTPGetAction{Path: "/drain?token=" + password}}}
		},
	} {
		c := newTestCluster(withPods(newStatefulSet(markConverged, changeTemplate, withEtcd(change)), oldRevision)...)
		functionChecks(t, c, 3)
		if phase := c.getStatefulSet(t).Annotations[keys.AnnotationPhase]; phase != string(rollout.PhaseBlocked) {
			t.Errorf("%s: no gate objects, and the phase is %s", name, phase)
		}
		for key, value := range c.getStatefulSet(t).Annotations {
			if strings.Contains(value, password) {
				t.Errorf("%s: %s: %.400s", name, key, value)
			}
		}
		if out := everyOutput(t, c); strings.Contains(out, password) {
			t.Errorf("%s: the plugin prints it:\n%s", name, out)
		}
	}
}

func TestTheListOfChangesShowsNoPassword(t *testing.T) {
	const password = "Zq7madeUp9x"
	for name, change := range map[string]func(*appsv1.StatefulSet){
		"an annotation for a monitoring agent": func(set *appsv1.StatefulSet) {
			set.Spec.Template.Annotations = map[string]string{"co.elastic.metrics/password": password}
		},
		"a probe with curl -fu": withEtcd(func(c *corev1.Container) {
			command := []string{"sh", "-c", "curl -fu monitor:" + password + " http://localhost:2379/health"}
			c.LivenessProbe = &corev1.Probe{ProbeHandler: corev1.ProbeHandler{Exec: &corev1.ExecAction{Command: command}}}
		}),
	} {
		objects := withPods(newStatefulSet(markConverged, changeTemplate, change), oldRevision)
		c := newTestCluster(append(objects, revision(oldRevision, 1), revision(newRevision, 2, change))...)
		if out := outputOf(t, c, "status", "etcd", "-o", "wide"); strings.Contains(out, password) || !strings.Contains(out, "change: ") {
			t.Errorf("%s:\n%s", name, out)
		}
	}
}

// The first line is that of etcd 3.6.16. The second is a script's or a sidecar's, in the form of the library zerolog.
func TestTheFilterKeepsTheWordThatDecides(t *testing.T) {
	for word, log := range map[string]string{
		"ETCD_SNAPSHOT_COUNT": `{"level":"fatal","ts":"2027-01-04T10:52:55Z","caller":"flags/flag.go:86","msg":"conflicting environment variable is ` +
			`shadowed by corresponding command-line flag (either unset environment variable or disable flag))","environment-variable":"ETCD_SNAPSHOT_COUNT"}`,
		"bucket not found": `{"level":"error","time":"2027-01-04T10:52:55Z","caller":"main.go:40","message":"bucket not found"}`,
	} {
		if out := outputOf(t, clusterThatLogs([]string{log}, 1, crashing(1, "")), "status", "etcd"); !strings.Contains(out, word) {
			t.Errorf("no %s in:\n%s", word, out)
		}
	}
}

// The stored message is about the earlier ConfigMap, and the function has not yet seen the person's edit.
func TestTheNameOfTheSettingsStaysText(t *testing.T) {
	c := newTestCluster(append(withPods(newStatefulSet(markConverged, changeTemplate, withConfigMap), oldRevision), configMap("cooldown: x"))...)
	functionChecks(t, c, 3)
	set := c.getStatefulSet(t)
	set.Annotations[keys.AnnotationConfig] = "$(NAME)-etcdroll"
	c.updateStatefulSet(t, set)
	if out := outputOf(t, c, "status", "etcd"); strings.Contains(out, "edit configmap $(NAME)") || !strings.Contains(out, "ConfigInvalid") {
		t.Error(out)
	}
}
