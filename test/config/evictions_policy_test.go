package config

import (
	"slices"
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/etcdroll/etcdroll/test/config/overlay"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

type (
	webhookConfig = admissionv1.ValidatingWebhookConfiguration
	webhookChange = func(*webhookConfig)
)

func receiveSecrets(c *webhookConfig) { c.Webhooks[0].Rules[0].Resources = []string{"secrets"} }

// publishCertificate is what a trigger changes when it starts.
func publishCertificate(c *webhookConfig) {
	c.Webhooks[0].ClientConfig.CABundle = []byte("a certificate")
	c.Webhooks[0].NamespaceSelector = &metav1.LabelSelector{MatchLabels: map[string]string{"kubernetes.io/metadata.name": "db"}}
}

var refusedWebhookChanges = map[string]webhookChange{
	"receive Secrets": receiveSecrets,
	"add a rule":      func(c *webhookConfig) { c.Webhooks[0].Rules = slices.Repeat(c.Webhooks[0].Rules, 2) },
	"use a URL": func(c *webhookConfig) {
		c.Webhooks[0].ClientConfig = admissionv1.WebhookClientConfig{URL: new("https://elsewhere.invalid")}
	},
	"use another Service": func(c *webhookConfig) { c.Webhooks[0].ClientConfig.Service.Namespace = "other" },
	"add a webhook": func(c *webhookConfig) {
		c.Webhooks = append(c.Webhooks, c.Webhooks[0])
		c.Webhooks[1].Name = "second.etcdroll.dev"
	},
	"remove the webhook": func(c *webhookConfig) { c.Webhooks = nil },
	"block all drains":   func(c *webhookConfig) { c.Webhooks[0].FailurePolicy = new(admissionv1.Fail) },
	"set a field that was absent": func(c *webhookConfig) {
		c.Webhooks[0].MatchConditions = []admissionv1.MatchCondition{{Name: "never", Expression: "false"}}
	},
	"remove the labels": func(c *webhookConfig) { c.Labels = nil },
	"add a finalizer":   func(c *webhookConfig) { c.Finalizers = []string{"example.com/stay"} },
	"hide a change behind an allowed one": func(c *webhookConfig) {
		publishCertificate(c)
		receiveSecrets(c)
	},
}

// tryWebhookChange updates the webhook of the installation in ns, as a dry run.
func tryWebhookChange(t *testing.T, client kubernetes.Interface, ns string, change webhookChange) error {
	t.Helper()
	config, err := shared.Client.AdmissionregistrationV1().ValidatingWebhookConfigurations().
		Get(t.Context(), "etcdroll-evictions-"+ns, metav1.GetOptions{})
	must(t, err)
	change(config)
	_, err = client.AdmissionregistrationV1().ValidatingWebhookConfigurations().
		Update(t.Context(), config, metav1.UpdateOptions{DryRun: []string{metav1.DryRunAll}})
	return err
}

func triggerClient(t *testing.T, ns string) kubernetes.Interface {
	t.Helper()
	file, err := shared.ServiceAccountKubeconfig(t.Context(), ns, product.TriggerAccount)
	must(t, err)
	config, err := clientcmd.BuildConfigFromFlags("", file)
	must(t, err)
	config.QPS = -1
	client, err := kubernetes.NewForConfig(config)
	must(t, err)
	return client
}

// applyEvictionsComponent installs etcdroll with kustomize, but without pods.
func applyEvictionsComponent(t *testing.T, ns string) {
	t.Helper()
	objects, err := overlay.Render(t.Context(), shared,
		overlay.Overlay{Namespace: ns, Resources: []string{"direct"}, Components: []string{"evictions"}})
	must(t, err)
	objects = slices.DeleteFunc(objects, func(o *unstructured.Unstructured) bool { return o.GetKind() == "Deployment" })
	must(t, overlay.ApplyObjects(t.Context(), shared, objects))
	name := "etcdroll-evictions-" + ns
	deleteAtTheEnd(t, "validatingwebhookconfigurations,validatingadmissionpolicies,validatingadmissionpolicybindings", name)
	deleteAtTheEnd(t, "clusterroles,clusterrolebindings", name+"-trigger", name+"-roll-fn")
}

// Two installations share the cluster. TestNodesAreDrainedUnderWrites runs real triggers under the same policy.
func TestTheTriggersTokenCannotWidenItsWebhook(t *testing.T) {
	ofChart, ofKustomize := newNamespace(t), newNamespace(t)
	installChart(newUser(t), ofChart, "evictions=true,nodeSelector.none=none") // with evictions, there are always two triggers
	applyEvictionsComponent(t, ofKustomize)
	isRefused := func(err error) bool {
		return apierrors.IsForbidden(err) && strings.Contains(err.Error(), "ValidatingAdmissionPolicy 'etcdroll-evictions-")
	}
	for ns, other := range map[string]string{ofChart: ofKustomize, ofKustomize: ofChart} {
		trigger := triggerClient(t, ns)
		eventually(t, "the policy has no effect in "+ns, func() bool { return isRefused(tryWebhookChange(t, trigger, ns, receiveSecrets)) })
		checkExpressions(t, "etcdroll-evictions-"+ns)
		for name, change := range refusedWebhookChanges {
			if err := tryWebhookChange(t, trigger, ns, change); !isRefused(err) {
				t.Errorf("%s: %s: %v", ns, name, err)
			}
		}
		must(t, tryWebhookChange(t, trigger, ns, publishCertificate))
		must(t, tryWebhookChange(t, shared.Client, ns, receiveSecrets)) // the policy restricts no installer
		if err := tryWebhookChange(t, trigger, other, publishCertificate); !apierrors.IsForbidden(err) {
			t.Errorf("the trigger of %s changes the webhook of %s: %v", ns, other, err)
		}
	}
}
