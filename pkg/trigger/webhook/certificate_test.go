package webhook

import (
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/dynamic/fake"
	clienttesting "k8s.io/client-go/testing"
)

// Each start of a trigger adds its certificate. The certificates of the other triggers must stay.
func TestTheAPIServerTrustsAllRunningTriggers(t *testing.T) {
	bundle := ""
	var last []byte
	for range maxCertificates + 2 { // more than the bundle keeps
		certificate, err := newCertificate("etcdroll-trigger.db.svc")
		if err != nil {
			t.Fatal(err)
		}
		before := last
		last = certificate.Certificate[0]
		bundle = addCertificate(bundle, last)
		raw, err := base64.StdEncoding.DecodeString(bundle)
		if err != nil {
			t.Fatal(err)
		}
		roots := x509.NewCertPool()
		if !roots.AppendCertsFromPEM(raw) {
			t.Fatal("the bundle has no certificates")
		}
		for _, der := range [][]byte{last, before} {
			if der == nil {
				continue
			}
			leaf, _ := x509.ParseCertificate(der)
			if _, err := leaf.Verify(x509.VerifyOptions{Roots: roots, DNSName: "etcdroll-trigger.db.svc"}); err != nil {
				t.Errorf("not trusted: %v", err)
			}
		}
	}
	if addCertificate(bundle, last) != bundle {
		t.Error("a certificate that is there already was added again")
	}
	if raw, _ := base64.StdEncoding.DecodeString(bundle); strings.Count(string(raw), "BEGIN") != maxCertificates {
		t.Errorf("%d certificates are kept", strings.Count(string(raw), "BEGIN"))
	}
}

// The webhook must not delay evictions in namespaces that etcdroll does not manage.
func TestTheAPIServerAsksOnlyAboutTheTriggersNamespaces(t *testing.T) {
	webhook := map[string]any{"name": "evictions.etcdroll.dev", "clientConfig": map[string]any{}}
	config := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingWebhookConfiguration",
		"metadata": map[string]any{"name": "etcdroll-evictions-db"}, "webhooks": []any{webhook}}}
	client := fake.NewSimpleDynamicClient(runtime.NewScheme(), config)
	certificate, err := newCertificate("etcdroll-trigger.db.svc")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		namespaces []string
		selector   string
	}{{[]string{"db"}, "values:[db]"}, {[]string{"db", "web"}, "values:[db web]"}, {nil, "map[]"}} {
		for range 2 { // the second call has nothing to do
			p := publisher{client: client, name: "etcdroll-evictions-db", certificate: certificate, namespaces: c.namespaces}
			if err := p.publish(t.Context(), time.Now()); err != nil {
				t.Fatal(err)
			}
		}
		got, err := client.Resource(webhookResource).Get(t.Context(), "etcdroll-evictions-db", metav1.GetOptions{})
		if err != nil {
			t.Fatal(err)
		}
		webhooks, _, _ := unstructured.NestedSlice(got.Object, "webhooks")
		if selector := fmt.Sprint(webhooks[0].(map[string]any)["namespaceSelector"]); !strings.Contains(selector, c.selector) {
			t.Errorf("%v: %s", c.namespaces, selector)
		}
	}
	if updates := slices.DeleteFunc(client.Actions(), func(a clienttesting.Action) bool { return a.GetVerb() != "update" }); len(updates) != 3 {
		t.Errorf("%d updates instead of 3", len(updates))
	}
}

// publishForTenMinutes lets another program change the webhook after each check. It returns the trigger's writes and log.
func publishForTenMinutes(t *testing.T, change func(webhook map[string]any)) (writes int, log string) {
	config := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "admissionregistration.k8s.io/v1",
		"kind": "ValidatingWebhookConfiguration", "webhooks": []any{map[string]any{}}}}
	config.SetManagedFields([]metav1.ManagedFieldsEntry{{Manager: "argocd-controller"}})
	client := fake.NewSimpleDynamicClient(runtime.NewScheme())
	client.PrependReactor("*", "*", func(a clienttesting.Action) (bool, runtime.Object, error) {
		if update, isUpdate := a.(clienttesting.UpdateAction); isUpdate {
			config, writes = update.GetObject().(*unstructured.Unstructured), writes+1
		}
		return true, config.DeepCopy(), nil
	})
	certificate, err := newCertificate("etcdroll-trigger.db.svc")
	if err != nil {
		t.Fatal(err)
	}
	var text strings.Builder
	p := publisher{client: client, name: "hook", certificate: certificate, namespaces: []string{"db"}, log: slog.New(slog.NewTextHandler(&text, nil))}
	for minute := range int64(10) {
		if err := p.publish(t.Context(), time.Unix(60*minute, 0)); err != nil {
			t.Fatal(err)
		}
		change(config.Object["webhooks"].([]any)[0].(map[string]any))
	}
	return writes, text.String()
}

func TestACertificateThatIsRemovedAgainAndAgainIsReportedAndNeverGivenUp(t *testing.T) {
	writes, log := publishForTenMinutes(t, func(webhook map[string]any) { delete(webhook, "clientConfig") })
	if writes != 10 || strings.Count(log, "WARN") != 1 || !strings.Contains(log, "argocd-controller") {
		t.Errorf("%d writes, and the log: %s", writes, log)
	}
}

func TestTheTermThatAKSAddsToTheSelectorStays(t *testing.T) {
	writes, log := publishForTenMinutes(t, func(webhook map[string]any) {
		selector := webhook["namespaceSelector"].(map[string]any)
		if terms := selector["matchExpressions"].([]any); len(terms) == 1 {
			selector["matchExpressions"] = []any{map[string]any{"key": "control-plane", "operator": "DoesNotExist"}, terms[0]}
		}
	})
	if writes != 1 || log != "" {
		t.Errorf("%d writes, and the log: %s", writes, log)
	}
}
