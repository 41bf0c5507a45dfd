package volumes

import (
	"context"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// Needs is what is known about the objects without which a pod does not start.
type Needs struct {
	Missing string   // the first that does not exist, such as "ConfigMap extra"; "" if there is none
	Unread  []string // those that could not be read
}

// NeedsOf asks the template and no pod, so the answer stays the same while a member is replaced. Deployment tools
// prune the objects that only an earlier template uses.
func NeedsOf(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet) (needs Needs) {
	for _, ref := range podspec.RequiredObjects(&set.Spec.Template.Spec) {
		object := ref.Kind + " " + ref.Name
		if slices.Contains(needs.Unread, object) {
			continue
		}
		switch hasKey, err := lookFor(ctx, c, set.Namespace, ref); {
		case apierrors.IsNotFound(err):
			return Needs{Missing: object}
		case err != nil:
			needs.Unread = append(needs.Unread, object)
		case ref.Key != "" && !hasKey:
			return Needs{Missing: "the key " + ref.Key + " of " + object}
		}
	}
	return needs
}

// lookFor leaves out the kinds that the gates do not read either.
func lookFor(ctx context.Context, c *plugin.Cluster, namespace string, ref podspec.KeyRef) (hasKey bool, err error) {
	switch core := c.Client.CoreV1(); ref.Kind {
	case "ConfigMap":
		var m *corev1.ConfigMap
		if m, err = core.ConfigMaps(namespace).Get(ctx, ref.Name, metav1.GetOptions{}); err == nil {
			_, isText := m.Data[ref.Key]
			_, isBinary := m.BinaryData[ref.Key]
			hasKey = isText || isBinary
		}
	case "Secret":
		var secret *corev1.Secret
		if secret, err = core.Secrets(namespace).Get(ctx, ref.Name, metav1.GetOptions{}); err == nil {
			_, hasKey = secret.Data[ref.Key]
		}
	case "ServiceAccount":
		_, err = core.ServiceAccounts(namespace).Get(ctx, ref.Name, metav1.GetOptions{})
	}
	return hasKey, err
}
