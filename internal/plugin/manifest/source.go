package manifest

import (
	"fmt"
	"io"

	"github.com/hashicorp/go-multierror"
	"github.com/spf13/cobra"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	utilerrors "k8s.io/apimachinery/pkg/util/errors"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/cli-runtime/pkg/resource"
)

// Source says where the manifests are.
type Source struct {
	Files []string // files, folders and URLs; "-" is the standard input
}

// AddFlags adds -f, with the given help text, and -R to a command.
func (s *Source) AddFlags(cmd *cobra.Command, usage string) {
	cmd.Flags().StringSliceVarP(&s.Files, "filename", "f", nil, usage)
	cmd.Flags().BoolP("recursive", "R", true, "accepted as in kubectl; -f always reads subfolders")
}

// Read returns the objects in the files given with -f, as far as adopt needs their kinds. The
// error names all manifests that cannot be read, not only the first.
func (s Source) Read(stdin io.Reader, namespace string) (Objects, error) {
	builder := resource.NewLocalBuilder().Unstructured().Flatten().ContinueOnError()
	for _, file := range s.Files {
		if file == "-" {
			builder.Stream(stdin, "standard input")
		} else {
			builder.FilenameParam(false, &resource.FilenameOptions{Filenames: []string{file}})
		}
	}
	var objects []metav1.Object
	err := builder.Do().Visit(func(info *resource.Info, err error) error {
		if err != nil {
			return err
		}
		object, err := typedObject(info.Object.(*unstructured.Unstructured), namespace)
		if object != nil {
			objects = append(objects, object)
		}
		return err
	})
	if err == nil {
		return Objects{list: objects}, nil
	}
	var problems *multierror.Error
	for _, err := range utilerrors.Flatten(utilerrors.NewAggregate([]error{err})).Errors() { // the builder nests the errors
		problems = multierror.Append(problems, fmt.Errorf("-f: %w", err))
	}
	return Objects{}, problems
}

// typedObject converts a manifest to its Go type. It returns nil for an encrypted Secret, and for
// kinds that adopt does not need.
func typedObject(u *unstructured.Unstructured, namespace string) (metav1.Object, error) {
	var object metav1.Object
	switch u.GroupVersionKind() {
	case appsv1.SchemeGroupVersion.WithKind("StatefulSet"):
		object = &appsv1.StatefulSet{}
	case corev1.SchemeGroupVersion.WithKind("ConfigMap"):
		object = &corev1.ConfigMap{}
	case corev1.SchemeGroupVersion.WithKind("Secret"):
		object = &corev1.Secret{}
	case policyv1.SchemeGroupVersion.WithKind("PodDisruptionBudget"):
		object = &policyv1.PodDisruptionBudget{}
	default:
		return nil, nil
	}
	if u.GetNamespace() == "" {
		u.SetNamespace(namespace)
	}
	for _, name := range []string{u.GetNamespace(), u.GetName()} {
		if len(validation.IsDNS1123Subdomain(name)) > 0 { // printed commands contain the name
			return nil, fmt.Errorf("%s %q: a name may have only lowercase letters, digits, - and .: correct the manifest", u.GetKind(), name)
		}
	}
	err := runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, object)
	if _, isSecret := object.(*corev1.Secret); isSecret && err != nil { // the data is encrypted, so it is not base64
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("%s %s cannot be read (%w): correct the manifest", u.GetKind(), u.GetName(), err)
	}
	return object, nil
}
