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
	"math/big"
	"reflect"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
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
		SerialNumber: big.NewInt(time.Now().UnixNano()), DNSNames: []string{host},
		NotBefore: time.Now().Add(-time.Hour), // the clock of the API server may differ
		NotAfter:  time.Now().AddDate(10, 0, 0),
		KeyUsage:  x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, err
}

// publishWebhook makes the API server trust this process, and send it the evictions in these namespaces. It changes nothing
// if that is so already. It edits the object as a map, because a Go type would drop the fields of newer Kubernetes versions.
func publishWebhook(ctx context.Context, client dynamic.Interface, name string, certificate tls.Certificate, namespaces []string) error {
	api := client.Resource(webhookResource)
	config, err := api.Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return fmt.Errorf("get ValidatingWebhookConfiguration %s: %w", name, err)
	}
	before := config.DeepCopy()
	webhooks, _ := config.Object["webhooks"].([]any)
	for _, webhook := range webhooks {
		if fields, isObject := webhook.(map[string]any); isObject {
			fields["namespaceSelector"] = selectNamespaces(namespaces)
			bundle, _, _ := unstructured.NestedString(fields, "clientConfig", "caBundle")
			if err := unstructured.SetNestedField(fields, addCertificate(bundle, certificate.Certificate[0]), "clientConfig", "caBundle"); err != nil {
				return err
			}
		}
	}
	if reflect.DeepEqual(config, before) {
		return nil
	}
	if _, err := api.Update(ctx, config, metav1.UpdateOptions{}); err != nil {
		return fmt.Errorf("update ValidatingWebhookConfiguration %s: %w", name, err)
	}
	return nil
}

// selectNamespaces returns a label selector for these namespaces; for all, if there are none.
func selectNamespaces(names []string) any {
	if len(names) == 0 {
		return map[string]any{}
	}
	values := make([]any, len(names))
	for i := range names {
		values[i] = names[i]
	}
	return map[string]any{"matchExpressions": []any{map[string]any{"key": corev1.LabelMetadataName, "operator": "In", "values": values}}}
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
