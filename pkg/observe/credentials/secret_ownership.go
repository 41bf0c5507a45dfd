package credentials

import (
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// FieldManager is the field manager for what a person sets for etcdroll. Flux would undo a change under
// kubectl's own name.
const FieldManager = "etcdroll-plugin"

// belongsTo reports whether etcdroll may use the Secret for this StatefulSet. Either the
// pod template uses the Secret, or an annotation of the Secret names the StatefulSet. A
// person who may only edit the ConfigMap can change neither.
func belongsTo(secret *corev1.Secret, set *appsv1.StatefulSet) bool {
	return slices.Contains(podspec.UsedObjects("Secret", &set.Spec.Template.Spec), secret.Name) || slices.Contains(allowedSets(secret), set.Name)
}

// allowedSets returns the StatefulSets that may use the Secret or the CronJob according to its annotation.
func allowedSets(object metav1.Object) []string {
	var names []string
	for name := range strings.SplitSeq(object.GetAnnotations()[keys.AnnotationStatefulSet], ",") {
		if name = strings.TrimSpace(name); len(validation.IsDNS1123Subdomain(name)) == 0 {
			names = append(names, name)
		}
	}
	return names
}

// ForeignSecret returns a problem if the Secret does not belong to the StatefulSet. The
// message has the command with which the owner of the Secret can allow its use.
func ForeignSecret(secret *corev1.Secret, set *appsv1.StatefulSet) *rollout.ConfigProblem {
	if belongsTo(secret, set) {
		return nil
	}
	command := allowCommand("secret", secret, set)
	return &rollout.ConfigProblem{Reason: rollout.ReasonForeignSecret, Command: command, Message: fmt.Sprintf(
		"Secret %s does not belong to StatefulSet %s: the pod template does not use the Secret, and the Secret does not name the StatefulSet; to allow it, run: %s",
		secret.Name, set.Name, command)}
}

// allowCommand adds the StatefulSet to the annotation of the object.
func allowCommand(kind string, object metav1.Object, set *appsv1.StatefulSet) string {
	names := strings.Join(append(allowedSets(object), set.Name), ",") // other StatefulSets may still use the object
	return fmt.Sprintf("kubectl -n %s annotate %s %s --overwrite %s=%s --field-manager=%s",
		set.Namespace, kind, object.GetName(), keys.AnnotationStatefulSet, names, FieldManager)
}
