package kubectl

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	clienttesting "k8s.io/client-go/testing"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/install"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// findingsOf runs adopt or doctor.
func findingsOf(t *testing.T, c *testCluster, args ...string) (exit int, findings []check.Finding) {
	t.Helper()
	c.out.Reset()
	exit, says := c.run(t, append(args, "-o", "json")...)
	var report struct{ Findings, Checks []check.Finding }
	if err := json.Unmarshal(c.out.Bytes(), &report); err != nil {
		t.Fatalf("%v: %s", err, says)
	}
	return exit, slices.Concat(report.Findings, report.Checks)
}

// wantFinding returns the first finding with the code, and compares its texts with the golden file.
func wantFinding(t *testing.T, findings []check.Finding, code string) check.Finding {
	t.Helper()
	i := slices.IndexFunc(findings, func(f check.Finding) bool { return string(f.Code) == code })
	if i < 0 {
		t.Fatalf("no %s in %+v", code, findings)
	}
	f := findings[i]
	if !golden.Matches(t, code, strings.Join(append([]string{string(f.Severity) + ": " + f.What, f.Remedy}, f.Commands...), "\n")) {
		t.Errorf("%+v", f)
	}
	return f
}

func ofCheck(findings []check.Finding, name string) []check.Finding {
	return slices.DeleteFunc(slices.Clone(findings), func(f check.Finding) bool { return f.Check != name })
}

func withTriggerVariable(name, value string) func(*installedObjects) {
	return func(installed *installedObjects) {
		container := &installed.trigger.Spec.Template.Spec.Containers[0]
		container.Env = append(container.Env, corev1.EnvVar{Name: name, Value: value})
	}
}

func (c *testCluster) deleteTriggerBinding(t *testing.T) {
	t.Helper()
	if err := c.client.RbacV1().RoleBindings("db").Delete(t.Context(), install.TriggerName, metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
}

// answerDryRuns returns the pods that were tried.
func (c *testCluster) answerDryRuns(t *testing.T, reviewed bool, err error) *[]string {
	var tried []string
	c.evict = func(_ context.Context, pod *corev1.Pod, dryRun bool) ([]string, error) {
		if !dryRun {
			t.Errorf("%s was evicted", pod.Name)
		}
		tried = append(tried, pod.Name)
		if reviewed {
			return []string{keys.EvictionReviewed}, err
		}
		return nil, err
	}
	return &tried
}

func TestDoctorTriesTheWebhookForEvictions(t *testing.T) {
	for name, c := range map[string]struct {
		bundle           string // "-": the webhook is not registered
		reviewed, noPods bool
		err              error
		code             string
		exit             int
	}{
		"reviewed":        {bundle: "ca", reviewed: true, code: "Passed"},
		"not reachable":   {bundle: "ca", code: "EvictionNotReviewed", exit: plugin.ExitStop},
		"not trusted":     {code: "WebhookUntrusted", exit: plugin.ExitStop},
		"not registered":  {bundle: "-", code: "WebhookMissing", exit: plugin.ExitStop},
		"no pod":          {bundle: "ca", noPods: true, code: "EvictionNotTried"},
		"no permission":   {bundle: "ca", err: apierrors.NewForbidden(podsResource.GroupResource(), "etcd-1", errors.New("no")), code: "NotChecked", exit: plugin.ExitStop},
		"another failure": {bundle: "ca", err: apierrors.NewInternalError(errors.New("timeout")), code: "NotChecked", exit: plugin.ExitStop},
	} {
		t.Run(name, func(t *testing.T) {
			cluster := doctorCluster(withTriggerVariable("ETCDROLL_LISTEN_EVICTIONS", ":8443"))
			if c.bundle != "-" {
				cluster.add(t, &admissionv1.ValidatingWebhookConfiguration{ObjectMeta: metav1.ObjectMeta{Name: "etcdroll-evictions-db"},
					Webhooks: []admissionv1.ValidatingWebhook{{ClientConfig: admissionv1.WebhookClientConfig{CABundle: []byte(c.bundle)}}}})
			}
			cluster.add(t, newPod(0, oldRevision, func(p *corev1.Pod) { p.DeletionTimestamp = &p.CreationTimestamp }))
			if !c.noPods {
				cluster.add(t, newPod(1, oldRevision), newPod(2, oldRevision))
			}
			tried := cluster.answerDryRuns(t, c.reviewed, c.err)
			exit, findings := findingsOf(t, cluster, "doctor")
			wantFinding(t, ofCheck(findings, "Evictions"), c.code)
			if exit != c.exit || writes(cluster) > 0 || !c.noPods && !slices.Equal(*tried, []string{"etcd-1"}) {
				t.Errorf("exit code %d, %d writes, tried %v", exit, writes(cluster), *tried)
			}
		})
	}
}

func TestDoctorStaysWithinTheNamespace(t *testing.T) {
	cluster := doctorCluster(nil)
	cluster.add(t, newStatefulSet(markConverged, func(s *appsv1.StatefulSet) { s.Namespace = "web" }))
	if exit, _ := findingsOf(t, cluster, "doctor"); exit != plugin.ExitDone || strings.Contains(cluster.out.String(), "web") {
		t.Errorf("exit code %d: %s", exit, cluster.out.String())
	}
	for _, a := range cluster.client.Actions() {
		if a.GetResource().Resource == "statefulsets" && a.GetNamespace() != "db" {
			t.Errorf("%s statefulsets in %q", a.GetVerb(), a.GetNamespace())
		}
	}
	_, findings := findingsOf(t, cluster, "doctor", "-A")
	wantFinding(t, findings, "NamespaceNotServed")
}

// etcdroll runs in a namespace into which the user may not look.
func TestDoctorHelpsTheOwnerOfOneNamespace(t *testing.T) {
	cluster := newTestCluster(slices.Concat(testInstallation("platform", "db"), withPods(newStatefulSet(markConverged), oldRevision))...)
	setRollFnRights(cluster, granted)
	cluster.client.PrependReactor("*", "*", func(a clienttesting.Action) (bool, runtime.Object, error) {
		return a.GetNamespace() != "db", nil, apierrors.NewForbidden(a.GetResource().GroupResource(), "", errors.New("no right"))
	})
	cluster.answerDryRuns(t, true, nil)
	_, findings := findingsOf(t, cluster, "doctor")
	for name, want := range map[string]check.Severity{
		"Installed": check.Unknown, "Accounts": check.Passed, "Evictions": check.Passed, "Forgotten": check.Passed, "Repair": check.Passed,
	} {
		if got := ofCheck(findings, name); len(got) != 1 || got[0].Severity != want {
			t.Errorf("%s: %+v", name, got)
		}
	}
	cluster.answerDryRuns(t, false, nil)
	_, findings = findingsOf(t, cluster, "doctor")
	wantFinding(t, findings, "EvictionNotReviewed")
}

// The partition may be all that keeps Kubernetes from restarting the members unguarded.
func TestDoctorNeverUnlocksAStatefulSetThatEtcdrollNeverManaged(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*appsv1.StatefulSet)
		code   string
	}{
		"no mark":                        {func(s *appsv1.StatefulSet) { s.Labels = nil }, "LockedButUnmanaged"},
		"only settings":                  {func(s *appsv1.StatefulSet) { s.Labels = nil; withConfigMap(s) }, "LockedButUnmanaged"},
		"the label, but no installation": {func(s *appsv1.StatefulSet) { s.Namespace = "web" }, "NamespaceNotServed"},
	} {
		t.Run(name, func(t *testing.T) {
			cluster := doctorCluster(func(installed *installedObjects) { installed.set = newStatefulSet(c.change) })
			_, findings := findingsOf(t, cluster, "doctor", "-A")
			found := wantFinding(t, findings, c.code)
			adopts := slices.Equal(found.Commands, []string{"kubectl etcdroll adopt etcd -n db"})
			if strings.Contains(cluster.out.String(), "etcdroll remove") || adopts != (c.code == "LockedButUnmanaged") {
				t.Error(cluster.out.String())
			}
		})
	}
}

// installers has the marks that each tool leaves.
func installers() map[string]metav1.ObjectMeta {
	type m = map[string]string
	const managedBy = "app.kubernetes.io/managed-by"
	release := m{"meta.helm.sh/release-name": "rollouts", "meta.helm.sh/release-namespace": "db"}
	return map[string]metav1.ObjectMeta{
		"Helm":                    {Labels: m{managedBy: "Helm"}, Annotations: release},
		"Helm, an odd name":       {Annotations: m{"meta.helm.sh/release-name": "a b;c"}},
		"Pulumi":                  {Labels: m{managedBy: "pulumi"}},
		"a Release of Pulumi":     {Annotations: release, ManagedFields: []metav1.ManagedFieldsEntry{{Manager: "pulumi-resource-kubernetes"}}},
		"Argo CD":                 {Annotations: m{"argocd.argoproj.io/tracking-id": "etcdroll:apps/Deployment:db/x"}},
		"Argo CD 2":               {ManagedFields: []metav1.ManagedFieldsEntry{{Manager: "argocd-controller"}}},
		"a Kustomization of Flux": {Labels: m{"kustomize.toolkit.fluxcd.io/name": "etcdroll"}},
		"a HelmRelease of Flux":   {Labels: m{"helm.toolkit.fluxcd.io/name": "etcdroll"}, Annotations: release},
		"Terraform":               {Labels: m{managedBy: "terraform"}},
	}
}

func mark(o metav1.Object, marks metav1.ObjectMeta) {
	o.SetLabels(marks.Labels)
	o.SetAnnotations(marks.Annotations)
	o.SetManagedFields(marks.ManagedFields)
}

func TestAdviceGoesThroughTheToolThatInstalledEtcdroll(t *testing.T) {
	for name, marks := range installers() {
		t.Run(name, func(t *testing.T) {
			for broken, c := range map[string]struct {
				change    func(*installedObjects)
				noBinding bool
				code      string
			}{
				"no RoleBinding":        {func(*installedObjects) {}, true, "NotInstalled"},
				"only a ServiceAccount": {func(i *installedObjects) { i.trigger.Name, i.function.Name = "a", "b" }, true, "NotInstalled"},
				"no ServiceAccount":     {func(i *installedObjects) { i.accounts = nil }, false, "AccountMissing"},
				"another sink":          {withTriggerVariable("ETCDROLL_SINK", "http://other"), false, "WrongSink"},
				"another namespace":     {withTriggerVariable("ETCDROLL_NAMESPACES", "a,b"), true, "NamespaceNotServed"},
			} {
				cluster := doctorCluster(func(installed *installedObjects) {
					mark(installed.trigger, marks)
					mark(installed.accounts[0], marks)
					c.change(installed)
				})
				if c.noBinding {
					cluster.deleteTriggerBinding(t)
				}
				_, findings := findingsOf(t, cluster, "doctor")
				if broken != "only a ServiceAccount" {
					wantFinding(t, findings, c.code)
				}
				cluster.add(t, newPod(0, oldRevision), newPod(1, oldRevision), newPod(2, oldRevision))
				_, ofAdopt := findingsOf(t, cluster, "adopt", "etcd", "--dry-run=client")
				all := fmt.Sprint(findings, ofAdopt)
				for _, unsafe := range []string{"make install", "create serviceaccount", "set env", "etcdroll remove"} {
					if strings.Contains(all, unsafe) {
						t.Errorf("%s: %q in %s", broken, unsafe, all)
					}
				}
				if strings.Contains(all, "rollback") && !strings.HasPrefix(name, "Helm") {
					t.Errorf("%s: Helm behind the back of the tool: %s", broken, all)
				}
			}
		})
	}
}

func TestNoInstallationIsPrintedOverObjectsThatTheUserCannotSee(t *testing.T) {
	cluster := newTestCluster()
	if findingsOf(t, cluster, "doctor"); !strings.Contains(cluster.out.String(), "make install") {
		t.Errorf("an empty namespace: %s", cluster.out.String())
	}
	cluster.forbid("get", "deployments")
	_, findings := findingsOf(t, cluster, "doctor")
	if found := wantFinding(t, findings, "NotInstalled"); len(found.Commands) > 0 {
		t.Error(found.Commands)
	}
}

func TestDoctorChecksAnInstallationThatManagesOnlyOtherNamespaces(t *testing.T) {
	cluster := doctorCluster(func(installed *installedObjects) {
		withTriggerVariable("ETCDROLL_NAMESPACES", "a,b")(installed)
		installed.set.Namespace, installed.withoutRights = "a", true
	})
	cluster.deleteTriggerBinding(t)
	exit, findings := findingsOf(t, cluster, "doctor")
	wantFinding(t, findings, "ManagesOtherNamespaces")
	if exit != plugin.ExitDone || len(ofCheck(findings, "Lease")) != 1 {
		t.Errorf("exit code %d: %+v", exit, findings)
	}
}

func (c *testCluster) addKnative(t *testing.T, resource schema.GroupVersionResource, name, ready string) {
	t.Helper()
	object := &unstructured.Unstructured{}
	err := object.UnmarshalJSON(fmt.Appendf(nil, `{"apiVersion":%q,"kind":"Any","metadata":{"namespace":"db","name":%q,"generation":2},
		"spec":{"template":{"spec":{"containerConcurrency":10,"containers":[{"image":"roll-fn:v0.1.0"}]}}},
		"status":{"observedGeneration":2,"conditions":[{"type":"Ready","status":%q,"reason":"Why","lastTransitionTime":"2026-11-30T11:00:00Z"}]}}`,
		resource.GroupVersion(), name, ready))
	if err == nil {
		err = c.knative.Tracker().Create(resource, object, "db")
	}
	if err != nil {
		t.Fatal(err)
	}
}

// No case has a pod or a Deployment of the function.
func TestDoctorChecksTheFormsWithKnative(t *testing.T) {
	const direct, broker = "http://etcdroll-roll-fn.db.svc.cluster.local", "http://broker-ingress.knative-eventing.svc.cluster.local/db/etcdroll"
	for name, c := range map[string]struct{ sink, notReady, missing, code string }{
		"scaled to zero":       {sink: direct},
		"a broker":             {sink: broker},
		"not Ready":            {sink: direct, notReady: install.FunctionName, code: "NotRunning"},
		"the short address":    {sink: "http://etcdroll-roll-fn", code: "WrongSink"},
		"the Broker not Ready": {sink: broker, notReady: "etcdroll", code: "BrokerNotReady"},
		"a Trigger is missing": {sink: broker, missing: "etcdroll-continue", code: "BrokerNotReady"},
		"another broker":       {sink: broker + "2", code: "BrokerNotChecked"},
	} {
		t.Run(name, func(t *testing.T) {
			cluster := doctorCluster(func(installed *installedObjects) {
				installed.function.Name = "other"
				withTriggerVariable("ETCDROLL_SINK", c.sink)(installed)
			})
			for resource, names := range map[schema.GroupVersionResource]string{
				install.KnativeServices: install.FunctionName, install.KnativeBrokers: "etcdroll",
				install.KnativeTriggers: "etcdroll-diverged etcdroll-held etcdroll-continue etcdroll-resume",
			} {
				for object := range strings.FieldsSeq(names) {
					if object == c.notReady {
						cluster.addKnative(t, resource, object, "False")
					} else if object != c.missing {
						cluster.addKnative(t, resource, object, "True")
					}
				}
			}
			exit, findings := findingsOf(t, cluster, "doctor")
			if (exit == plugin.ExitDone) != (c.code == "") || ofCheck(findings, "Versions")[0].Severity != check.Passed {
				t.Errorf("exit code %d: %+v", exit, findings)
			}
			if c.code != "" {
				wantFinding(t, findings, c.code)
			}
		})
	}
}

func TestAKnativeServiceThatTheUserMayNotReadIsUnknown(t *testing.T) {
	cluster := doctorCluster(func(installed *installedObjects) { installed.function.Name = "other" })
	cluster.knative.PrependReactor("get", "*", func(a clienttesting.Action) (bool, runtime.Object, error) {
		return true, nil, apierrors.NewForbidden(a.GetResource().GroupResource(), "", errors.New("no right"))
	})
	_, findings := findingsOf(t, cluster, "doctor")
	wantFinding(t, findings, "NoFunctionDeployment")
}

func TestDoctorNoticesAFunctionThatRefusesTheNamespace(t *testing.T) {
	for list, refused := range map[string]bool{"": false, "db": false, "a, db": false, "*": false, "other": true, "db2,adb": true} {
		_, findings := findingsOf(t, doctorCluster(func(installed *installedObjects) {
			container := &installed.function.Spec.Template.Spec.Containers[0]
			container.Env = append(container.Env, corev1.EnvVar{Name: "ETCDROLL_NAMESPACES", Value: list})
		}), "doctor")
		if found := ofCheck(findings, "Sink")[0]; (found.Code == "NamespaceRefused") != refused || (found.Severity == check.Stop) != refused {
			t.Errorf("the function has the list %q: %+v", list, found)
		}
	}
}

// A Role that somebody maintains by hand may still name only the first Lease. The probe of the webhook passes then.
func TestDoctorFindsARoleWithoutTheLeaseOfTheWebhook(t *testing.T) {
	cluster := doctorCluster(withTriggerVariable("ETCDROLL_LISTEN_EVICTIONS", ":8443"))
	cluster.add(t, newPod(0, oldRevision))
	cluster.answerDryRuns(t, true, nil)
	cluster.client.PrependReactor("create", "localsubjectaccessreviews", func(a clienttesting.Action) (bool, runtime.Object, error) {
		asked := a.(clienttesting.CreateAction).GetObject().(*authorizationv1.LocalSubjectAccessReview).Spec
		return asked.ResourceAttributes.Name == "etcdroll-trigger-evictions", &authorizationv1.LocalSubjectAccessReview{}, nil
	})
	exit, findings := findingsOf(t, cluster, "doctor")
	if wantFinding(t, ofCheck(findings, "Evictions"), "RightMissing"); exit != plugin.ExitStop {
		t.Errorf("exit code %d", exit)
	}
}
