package config

import (
	"context"
	"errors"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/test/config/overlay"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

const timeout = 60 * time.Second

// eventually waits until the condition is true. After the timeout, the test fails with this text.
func eventually(t *testing.T, failure string, condition func() bool) {
	t.Helper()
	eventuallyWithin(t, timeout, failure, condition)
}

func eventuallyWithin(t *testing.T, limit time.Duration, failure string, condition func() bool) {
	t.Helper()
	for deadline := time.Now().Add(limit); !condition(); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal(failure)
		}
	}
}

// namesRight says whether a line has the verb and the resource of the right, both in quotes. The API
// server's own error has no quotes around the verb, so it is not enough.
func namesRight(line string, r right) bool {
	return strings.Contains(line, strconv.Quote(r.verb)) && strings.Contains(line, strconv.Quote(r.resource))
}

// lineAbout returns the first line of a JSON log that names the right, or "".
func lineAbout(log string, r right) string {
	for line := range strings.Lines(log) {
		if namesRight(strings.ReplaceAll(line, `\"`, `"`), r) {
			return line
		}
	}
	return ""
}

// quotedVerb finds the verb of any right in a JSON log.
var quotedVerb = regexp.MustCompile(`\\"(get|list|watch|create|update|patch|delete)\\"`)

// roleKind is in the message about a ConfigMap or a Secret only if etcdroll may not read it.
const roleKind = "Role"

// containsAll says whether the text has each of these names and values.
func containsAll(text string, values ...string) bool {
	return !slices.ContainsFunc(values, func(value string) bool { return !strings.Contains(text, value) })
}

// checkTriggerExits checks that etcdroll's trigger ends at once, and that its last line names the
// missing right.
func checkTriggerExits(t *testing.T, p *product.Installation, r right) {
	kubeconfig, err := shared.ServiceAccountKubeconfig(t.Context(), p.Namespace, product.TriggerAccount)
	must(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	trigger := exec.CommandContext(ctx, p.Programs.Trigger, "--kubeconfig="+kubeconfig, "--namespaces="+p.Namespace,
		"--lease-namespace="+p.Namespace, "--sink=http://127.0.0.1:9", "--listen=127.0.0.1:0")
	out, err := trigger.CombinedOutput()
	var exit *exec.ExitError
	if ctx.Err() != nil || !errors.As(err, &exit) || exit.ExitCode() != 1 {
		t.Fatalf("%v after %v:\n%s", err, ctx.Err(), out)
	}
	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	last := lines[len(lines)-1]
	if !strings.HasPrefix(last, "trigger: ") || !namesRight(last, r) || !strings.Contains(last, p.Namespace) {
		t.Errorf("last line: %s", last)
	}
	t.Log(last)
}

// checkFunctionRefuses checks that etcdroll's function names the missing right, and answers an event
// with status 503, so that the event is sent again.
func checkFunctionRefuses(t *testing.T, p *product.Installation, r right) {
	answer, log := reconcileFakeSet(t, p)
	if answer.Status != http.StatusServiceUnavailable || !namesRight(answer.Text, r) || !strings.Contains(answer.Text, p.Namespace) {
		t.Errorf("answered %d %s", answer.Status, answer.Text)
	}
	if lineAbout(log, r) == "" {
		t.Errorf("log:\n%s", log)
	}
	t.Log(answer.Text)
}

// checkFunctionLogs checks that etcdroll's function continues without this right, but logs what is
// missing.
func checkFunctionLogs(t *testing.T, p *product.Installation, r right) {
	answer, log := reconcileFakeSet(t, p)
	if !answer.Accepted() || lineAbout(log, r) == "" {
		t.Errorf("answered %d %s; log:\n%s", answer.Status, answer.Text, log)
	}
	if annotations(t, p)[keys.AnnotationPhase] == "" {
		t.Error("the StatefulSet has no phase")
	}
	t.Log(lineAbout(log, r))
}

// checkSetIsBlocked returns a check that the rollout is blocked with this reason, and with
// a message that says to add this object to the Role.
func checkSetIsBlocked(reason, object string) func(*testing.T, *product.Installation, right) {
	return func(t *testing.T, p *product.Installation, _ right) {
		answer, _ := reconcileFakeSet(t, p)
		written := annotations(t, p)
		isBlocked := written[keys.AnnotationPhase] == string(rollout.PhaseBlocked) && written[keys.AnnotationReason] == reason
		if !answer.Accepted() || !isBlocked || !containsAll(written[keys.AnnotationMessage], object, roleKind) {
			t.Errorf("answered %d; %v", answer.Status, written)
		}
		t.Log(written[keys.AnnotationMessage])
	}
}

// With all rights, etcdroll's function does not mention a missing permission. So the other tests here
// really test the right that they remove.
func TestWithAllRightsNoneIsMissing(t *testing.T) {
	ns := newNamespace(t)
	p, err := product.Install(t.Context(), shared, builtPrograms(t), ns, overlay.WithPodDelete, secretName, "etcd-auth")
	must(t, err)
	answer, log := reconcileFakeSet(t, p)
	if !answer.Accepted() || quotedVerb.MatchString(log) || strings.Contains(log, roleKind) {
		t.Errorf("answered %d %s; log:\n%s", answer.Status, answer.Text, log)
	}
	written := annotations(t, p)
	if written[keys.AnnotationPhase] != string(rollout.PhaseBlocked) || strings.Contains(written[keys.AnnotationMessage], roleKind) {
		t.Errorf("want a rollout that is blocked, but not by a missing right: %v", written)
	}
	list, err := shared.Client.EventsV1().Events(ns).List(t.Context(), metav1.ListOptions{FieldSelector: "reason=Blocked"})
	must(t, err)
	if len(list.Items) != 1 {
		t.Errorf("%d Events", len(list.Items))
	}
}

// checkDeleteCommandIsShown checks that the message has the command that deletes the outdated pod, if
// etcdroll may not do it.
func checkDeleteCommandIsShown(t *testing.T, p *product.Installation, _ right) {
	set := manageOneMember(t, p, etcdset.ShortTimeouts(), func(s *appsv1.StatefulSet) {
		s.Spec.UpdateStrategy = appsv1.StatefulSetUpdateStrategy{Type: appsv1.OnDeleteStatefulSetStrategyType}
	})
	must(t, set.Apply(t.Context(), etcdset.Template(etcdset.WithEnv("ROLLOUT", "1"))))
	waitForMessage(t, p, "DeleteNeeded", "kubectl -n "+p.Namespace+" delete pod etcd-0")
}

// checkRepairCommandIsShown checks that the message has the command that gives the new template to a broken pod, if
// etcdroll may not do it.
func checkRepairCommandIsShown(t *testing.T, p *product.Installation, _ right) {
	set := manage(t, p, etcdset.Options{Replicas: 3, Config: etcdset.ShortTimeouts()})
	_, err := shared.Kubectl(t.Context(), nil, "set", "image", "pod/etcd-0", "etcd=registry.local/missing:dev", "--namespace", p.Namespace)
	must(t, err)
	eventually(t, "etcd-0 is still Ready", func() bool {
		s, err := shared.Client.AppsV1().StatefulSets(p.Namespace).Get(t.Context(), "etcd", metav1.GetOptions{})
		return err == nil && s.Status.ReadyReplicas == 2
	})
	must(t, set.Edit(t.Context(), etcdset.WithEnv("ROLLOUT", "1")))
	waitForMessage(t, p, "OtherPodBroken", "kubectl -n "+p.Namespace+" patch statefulset etcd --subresource=status")
}

// checkHaltNamesTheRight checks that a rollout still halts if Kubernetes cannot create the new pod.
// The message names the missing right instead of Kubernetes' reason.
func checkHaltNamesTheRight(t *testing.T, p *product.Installation, r right) {
	config := etcdset.ShortTimeouts()
	config["readyTimeoutSeconds"] = 20
	set := manageOneMember(t, p, config, nil)
	must(t, set.Edit(t.Context(), func(template *corev1.PodTemplateSpec) { template.Spec.PriorityClassName = "missing" }))
	waitForMessage(t, p, "PodNotRecreated", strconv.Quote(r.verb), strconv.Quote(r.resource))
}

// checkAccountIsNotChecked checks that a rollout to another ServiceAccount finishes without the right to read it.
func checkAccountIsNotChecked(t *testing.T, p *product.Installation, _ right) {
	set := manageOneMember(t, p, etcdset.ShortTimeouts(), nil)
	before := annotations(t, p)[keys.AnnotationConvergedRevision]
	must(t, set.Edit(t.Context(), func(template *corev1.PodTemplateSpec) { template.Spec.ServiceAccountName = product.TriggerAccount }))
	eventually(t, "the rollout has not finished", func() bool {
		revision := annotations(t, p)[keys.AnnotationConvergedRevision]
		return revision != "" && revision != before
	})
}

// checkServicesAreNotChecked renames the client port, which a Service could use.
func checkServicesAreNotChecked(t *testing.T, p *product.Installation, _ right) {
	set := manageOneMember(t, p, etcdset.ShortTimeouts(), nil)
	before := annotations(t, p)[keys.AnnotationConvergedRevision]
	must(t, set.Edit(t.Context(), func(template *corev1.PodTemplateSpec) { template.Spec.Containers[0].Ports[0].Name = "renamed" }))
	eventually(t, "the rollout has not finished", func() bool {
		revision := annotations(t, p)[keys.AnnotationConvergedRevision]
		return revision != "" && revision != before
	})
}

// manageOneMember starts etcd and etcdroll. The pod must really run etcd, because etcdroll replaces
// a pod only if the cluster is healthy.
func manageOneMember(t *testing.T, p *product.Installation, config map[string]any, modify func(*appsv1.StatefulSet)) *etcdset.Set {
	config["allowDowntime"] = true
	return manage(t, p, etcdset.Options{Replicas: 1, Config: config, Modify: modify})
}

func manage(t *testing.T, p *product.Installation, o etcdset.Options) *etcdset.Set {
	o.Namespace = p.Namespace
	set, err := etcdset.Create(t.Context(), shared.Client, o)
	must(t, err)
	startManaging(t, p)
	return set
}

// startManaging starts etcdroll, and returns its function once the StatefulSet has converged.
func startManaging(t *testing.T, p *product.Installation) *product.Part {
	function := startFunction(t, p)
	trigger, err := p.StartTrigger(function.URL, "--leader-elect=false")
	must(t, err)
	t.Cleanup(trigger.Stop)
	eventually(t, "etcdroll has not marked the StatefulSet as converged", func() bool { return annotations(t, p)[keys.AnnotationPhase] == string(rollout.PhaseConverged) })
	return function
}

// waitForMessage waits until the StatefulSet has this reason, and a message with these values.
func waitForMessage(t *testing.T, p *product.Installation, reason string, values ...string) {
	for deadline := time.Now().Add(2 * timeout); ; time.Sleep(100 * time.Millisecond) {
		written := annotations(t, p)
		if written[keys.AnnotationReason] == reason && containsAll(written[keys.AnnotationMessage], values...) {
			t.Log(written[keys.AnnotationMessage])
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("want %s with %q: %v", reason, values, written)
		}
	}
}

// startFunction starts etcdroll's function, which handles events until the end of the test.
func startFunction(t *testing.T, p *product.Installation) *product.Part {
	t.Helper()
	function, err := p.StartFunction()
	must(t, err)
	t.Cleanup(function.Stop)
	return function
}

// annotations are those of the StatefulSet. In some of them, etcdroll shows the state of the rollout.
func annotations(t *testing.T, p *product.Installation) map[string]string {
	t.Helper()
	set, err := shared.Client.AppsV1().StatefulSets(p.Namespace).Get(t.Context(), "etcd", metav1.GetOptions{})
	must(t, err)
	return set.Annotations
}

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	must(t, err)
	return string(text)
}
