package manifest

import (
	"cmp"
	"regexp"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// Secret returns a Secret of the files. One that another tool fills later counts as missing.
func (o Objects) Secret(namespace, name string) (*corev1.Secret, error) {
	wanted, notFound := id{kindSecret, namespace, name}, apierrors.NewNotFound(corev1.Resource("secrets"), name)
	e := o.byID[wanted]
	switch {
	case e == nil, o.filledLater[wanted]:
		return nil, notFound
	case e.fault != nil:
		return nil, e.fault
	}
	secret := e.object.(*corev1.Secret).DeepCopy()
	if secret.Data == nil {
		secret.Data = map[string][]byte{}
	}
	for key, text := range secret.StringData { // the API server merges it into data, too
		secret.Data[key] = []byte(text)
	}
	if isPlaceholder(secret.Data) {
		return nil, notFound
	}
	return secret, nil
}

// placeholder matches what a repository has instead of a secret value: text that sops
// encrypted, and references that Argo CD, Flux, Helm or Vault replace.
var placeholder = regexp.MustCompile(`^\s*(ENC\[|<[^>]+>|\$\{|\{\{|vault:|ref\+)`)

func isPlaceholder(data map[string][]byte) bool {
	size := 0
	for _, value := range data {
		if placeholder.Match(value) {
			return true
		}
		size += len(value)
	}
	certificate, hasKey := data[corev1.TLSCertKey] // a Secret of type kubernetes.io/tls needs the key from the start
	return size == 0 || hasKey && len(certificate)+len(data[corev1.TLSPrivateKeyKey]) == 0
}

// secretMadeBy returns the name of the Secret that an operator writes for the object, or "".
func secretMadeBy(u *unstructured.Unstructured) string {
	text := func(path ...string) string {
		value, _, _ := unstructured.NestedString(u.Object, path...)
		return value
	}
	switch u.GroupVersionKind().GroupKind().String() {
	case "Certificate.cert-manager.io":
		return text("spec", "secretName")
	case "ExternalSecret.external-secrets.io":
		return cmp.Or(text("spec", "target", "name"), u.GetName())
	case "SealedSecret.bitnami.com":
		return u.GetName()
	}
	return ""
}
