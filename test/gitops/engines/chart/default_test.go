package chart

import (
	"maps"
	"slices"
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	"sigs.k8s.io/yaml"
)

// exampleHooks are the CronJobs that config/components/jobs lists.
const exampleHooks = "cronJobs: [etcd-snapshot, etcd-check]"

func TestConfigDefaultInstallsTheSameAsTheDefaultsOfTheChart(t *testing.T) {
	for values, kustomization := range map[string]string{
		``:                  "namespace: etcdroll\nresources: [config/default]",
		`namespaces: ["*"]`: "resources: [config/cluster-wide]",

		`secrets: [etcd-certs, etcd-auth], tokenReview: true`: overlayOf("default", "secrets", "token-review"),
		`networkPolicy: false, authentication: none`:          overlayOf("default", "no-network-policy", "no-authentication"),
		`namespaces: ["*"], secrets: [etcd-certs, etcd-auth]`: overlayOf("default", "secrets", "all-namespaces"),
		`namespaces: ["*"], mode: knative`:                    overlayOf("knative", "protections", "all-namespaces"),
		`namespaces: ["*"], mode: broker`:                     overlayOf("broker", "protections", "all-namespaces"),
	} {
		in := install(t, "direct", "{"+exampleHooks+", "+values+"}")
		in.want(kustomization, normalized(t, parse(t, kustomize(t, kustomization))), normalized(t, in.objects))
	}
}

func TestConfigOwnerInstallsTheSameAsTheChartForTheOwnerOfANamespace(t *testing.T) {
	in := install(t, "direct", `{recommended: false, secrets: [etcd-certs, etcd-auth]}`)
	in.want("the objects", normalized(t, parse(t, kustomize(t, overlayOf("owner", "secrets")))), normalized(t, in.objects))
}

func TestConfigDefaultCoversTheNamespacesOfTheComponentNamespaces(t *testing.T) {
	in := installation{t, parse(t, kustomize(t, overlayOf("default", "namespaces")))}
	in.want("the webhook's conditions", len(in.webhook().MatchConditions), 0)
	lock := as[*admissionv1.ValidatingAdmissionPolicyBinding](in, bindingKey+"etcdroll-lock-etcdroll")
	in.want("the lock policy covers all namespaces", lock.Spec.MatchResources == nil, true)
}

func TestPodDeleteLiftsThePolicyOfConfigDefault(t *testing.T) {
	in := installation{t, parse(t, kustomize(t, overlayOf("default", "pod-delete")))}
	in.wantRight("etcdroll", "delete", "pods")
	in.wantRight("etcdroll", "patch", "statefulsets/status")
	in.want("the policies", in.keys(policyKey), install(t, "direct", `deletePods: true`).keys(policyKey))
	in.want("the binding", in.hasPolicy("repair-pods"), false)
}

// noProtections turns off all that config/direct lacks, as far as a value can.
const noProtections = `{repairPods: false, evictions: false, lockPolicy: false, jobs: false, services: false, functionChanges: false}`

// withOnly returns these values on top of noProtections.
func withOnly(t *testing.T, values string) string {
	t.Helper()
	var all, more map[string]any
	must(t, yaml.Unmarshal([]byte(noProtections), &all))
	must(t, yaml.Unmarshal([]byte(values), &more))
	maps.Copy(all, more)
	text, err := yaml.Marshal(all)
	must(t, err)
	return string(text)
}

// wantSameParts compares the chart with kustomizations that list single components. Of the chart, it leaves out three
// things that come with config/default, whose own test compares them: the trigger's Role for settings, the default of
// rehearse, and the namespaces of the webhook.
func wantSameParts(t *testing.T, mode, values string, kustomizations []string) {
	t.Helper()
	in := install(t, mode, withOnly(t, values))
	for key, object := range in.objects {
		if strings.HasSuffix(key, "/"+followSettings) {
			delete(in.objects, key)
		}
		if config, ok := object.(*admissionv1.ValidatingWebhookConfiguration); ok {
			config.Webhooks[0].MatchConditions = nil
		}
	}
	got := normalized(t, in.objects)
	for key, text := range got {
		lines := strings.Split(text, "\n")
		if i := slices.IndexFunc(lines, func(line string) bool { return strings.HasSuffix(line, "name: ETCDROLL_REHEARSE") }); i >= 0 {
			got[key] = strings.Join(slices.Delete(lines, i, i+2), "\n") // the name and the value
		}
	}
	in.want("the chart beside config/", got, normalized(t, parse(t, kustomize(t, kustomizations...))))
}
