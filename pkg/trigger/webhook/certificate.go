package webhook

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"log/slog"
	"maps"
	"reflect"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout/repeat"
)

// maxCertificates is how many certificates the webhook's configuration keeps. Each start of a trigger adds one. If the
// certificate of a running trigger is dropped, this trigger adds it again within a minute.
const maxCertificates = 10

var webhookResource = schema.GroupVersionResource{Group: "admissionregistration.k8s.io", Version: "v1", Resource: "validatingwebhookconfigurations"}

// newCertificate makes the self-signed certificate of the webhook for evictions. The API server trusts it because the trigger
// writes it into the configuration of the webhook. This certificate cannot sign others.
func newCertificate(host string) (tls.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return tls.Certificate{}, err
	}
	template := &x509.Certificate{
		DNSNames:  []string{host},
		NotBefore: time.Now().Add(-time.Hour), // the clock of the API server may differ
		NotAfter:  time.Now().AddDate(10, 0, 0),
		KeyUsage:  x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, err
}

// publisher keeps the certificate and the namespaces of one trigger in the ValidatingWebhookConfiguration.
type publisher struct {
	client      dynamic.Interface
	name        string
	certificate tls.Certificate
	namespaces  []string
	log         *slog.Logger

	writes repeat.Count
}

// publish makes the API server trust this process, and send it the evictions in the namespaces. It changes nothing if
// that is so already. It edits the object as a map, because a Go type would drop the fields of newer Kubernetes versions.
func (p *publisher) publish(ctx context.Context, now time.Time) error {
	api := p.client.Resource(webhookResource)
	config, err := api.Get(ctx, p.name, metav1.GetOptions{})
	if err != nil {
		return fmt.Errorf("get ValidatingWebhookConfiguration %s: %w", p.name, err)
	}
	before := config.DeepCopy()
	webhooks, _ := config.Object["webhooks"].([]any)
	for _, webhook := range webhooks {
		if fields, isObject := webhook.(map[string]any); isObject {
			selector, _ := fields["namespaceSelector"].(map[string]any)
			fields["namespaceSelector"] = selectNamespaces(selector, p.namespaces)
			bundle, _, _ := unstructured.NestedString(fields, "clientConfig", "caBundle")
			if err := unstructured.SetNestedField(fields, addCertificate(bundle, p.certificate.Certificate[0]), "clientConfig", "caBundle"); err != nil {
				return err
			}
		}
	}
	if reflect.DeepEqual(config, before) {
		return nil
	}
	if _, err := api.Update(ctx, config, metav1.UpdateOptions{}); err != nil {
		return fmt.Errorf("update ValidatingWebhookConfiguration %s: %w", p.name, err)
	}
	// The write is never given up, because evictions pass without a review while it is undone.
	if p.writes = p.writes.Again(now); p.writes.IsNews() {
		p.log.Warn("something keeps resetting the webhook, and evictions may pass without a review until the trigger has repaired it; "+
			"let the tool that applies it ignore caBundle and namespaceSelector",
			"webhook", p.name, "writes", p.writes.Times, "fieldManagers", fieldManagers(before))
	}
	return nil
}

func fieldManagers(config *unstructured.Unstructured) []string {
	return lookup.Map(config.GetManagedFields(), func(entry metav1.ManagedFieldsEntry) string { return entry.Manager })
}

// selectNamespaces narrows a label selector to these namespaces; not at all, if there are none. It keeps the terms of
// others in their place: AKS adds some to every webhook, and would add them again.
func selectNamespaces(selector map[string]any, names []string) map[string]any {
	isOurs := func(term any) bool {
		fields, _ := term.(map[string]any)
		return fields["key"] == corev1.LabelMetadataName && fields["operator"] == "In"
	}
	terms, _ := selector["matchExpressions"].([]any)
	place := max(0, slices.IndexFunc(terms, isOurs))
	terms = slices.DeleteFunc(slices.Clone(terms), isOurs)
	if len(names) > 0 {
		values := lookup.Map(names, func(name string) any { return name })
		terms = slices.Insert(terms, place, any(map[string]any{"key": corev1.LabelMetadataName, "operator": "In", "values": values}))
	}
	narrowed := map[string]any{}
	maps.Copy(narrowed, selector)
	if narrowed["matchExpressions"] = terms; len(terms) == 0 {
		delete(narrowed, "matchExpressions")
	}
	return narrowed
}

// addCertificate adds a certificate (DER) to a caBundle, which is PEM in base64. It keeps the certificates of the other replicas,
// which also answer the API server. If there are more than maxCertificates, it drops the oldest.
func addCertificate(bundle string, der []byte) string {
	raw, _ := base64.StdEncoding.DecodeString(bundle) // an unreadable bundle is replaced
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	for kept := 1; kept < maxCertificates; kept++ {
		block, rest := pem.Decode(raw)
		if block == nil {
			break
		}
		if bytes.Equal(block.Bytes, der) {
			return bundle
		}
		text, raw = append(text, pem.EncodeToMemory(block)...), rest
	}
	return base64.StdEncoding.EncodeToString(text)
}
