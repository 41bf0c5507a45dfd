package webhook

import (
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"testing"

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
			if err := publishWebhook(t.Context(), client, "etcdroll-evictions-db", certificate, c.namespaces); err != nil {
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
