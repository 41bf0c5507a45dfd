package install

import (
	"cmp"
	"context"
	"fmt"

	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// etcdroll has two programs: the trigger notices changes, and the function (roll-fn) replaces pods.
// Their objects in Kubernetes have these names.
const (
	TriggerName  = "etcdroll-trigger"
	FunctionName = "etcdroll-roll-fn"
)

// Installation describes the trigger and the function that manage a namespace.
type Installation struct {
	Namespace  string          // in which they run
	Found      snapshot.Answer // Unknown if the user has no right to look for them
	Missing    string          // the first part that does not exist; or ""
	HasObjects bool            // at least one object of an installation exists
	// ForOthers says that a whole installation runs in the namespace, but manages only other ones. Found is then No.
	ForOthers bool
	Updating  []string                  // Deployments with an available pod, but not all pods are new and available
	Pods      map[string]corev1.PodSpec // by program; the function is missing if the user may not read its Knative Service
	Knative   *KnativeObject            // the function, if it is a Knative Service
	Settings  Settings                  // of the trigger
	Rights    []Right

	cluster          *plugin.Cluster // with the namespace that Find was asked for
	others           []string        // namespaces with other installations, if there is none for this one
	unavailable      []string        // Deployments without an available pod
	functionSettings Settings
	installer        installer
	hasObjectsAtHome bool // in Namespace
	hasHiddenObjects bool // the user may not look for all of them
}

// Right is something that the function or the trigger must be allowed to do in the namespace
// of a StatefulSet.
type Right struct {
	Account              string // the ServiceAccount that needs the right; empty: that of the function
	Group                string // API group of the resource
	Verb, Resource, Name string // an empty name means all objects
	Subresource          string
	Allowed              snapshot.Answer
}

// Find finds the installation that manages the namespace, and checks whether it has
// the rights. The installation may run in another namespace, which the trigger's RoleBinding names.
func Find(ctx context.Context, c *plugin.Cluster, rights []Right) (*Installation, error) {
	return plugin.Shared(c, fmt.Sprint("the installation with ", rights), func() (*Installation, error) { return find(ctx, c, rights) })
}

func find(ctx context.Context, c *plugin.Cluster, rights []Right) (*Installation, error) {
	in := &Installation{Namespace: c.Namespace, Pods: map[string]corev1.PodSpec{}, Rights: rights, cluster: c}
	binding, err := getTriggerBinding(ctx, c)
	forbidden := apierrors.IsForbidden(err)
	switch {
	case err == nil:
		// The API server accepts any text as this namespace, and adopt prints it in commands.
		if len(binding.Subjects) > 0 && len(validation.IsDNS1123Label(binding.Subjects[0].Namespace)) == 0 {
			in.Namespace = binding.Subjects[0].Namespace
		}
		in.record(binding)
	case apierrors.IsNotFound(err), forbidden: // look in the managed namespace itself, because most installations run there
	default:
		return nil, plugin.WithRemedy("get rolebinding "+TriggerName, err)
	}
	if err := in.findParts(ctx); err != nil {
		return nil, err
	}
	if apierrors.IsNotFound(err) {
		in.ForOthers = in.Found == snapshot.Yes && in.Settings.Watches(c.Namespace) == snapshot.No
		in.Found, in.Missing = snapshot.No, err.Error()
	}
	switch {
	case in.Found == snapshot.No && forbidden: // the installation may run in another namespace
		in.Found = snapshot.Unknown
	case in.Found == snapshot.No:
		in.findRemains(ctx)
	default:
		for i, r := range in.Rights {
			if in.Rights[i].Allowed, err = in.review(ctx, c.Namespace, r); err != nil {
				return nil, err
			}
		}
	}
	return in, nil
}

// getTriggerBinding returns the RoleBinding that lets the trigger watch the namespace. It shows where the
// trigger runs. An installation for all namespaces has a ClusterRoleBinding, returned in the same form.
func getTriggerBinding(ctx context.Context, c *plugin.Cluster) (*rbacv1.RoleBinding, error) {
	binding, err := c.Client.RbacV1().RoleBindings(c.Namespace).Get(ctx, TriggerName, metav1.GetOptions{})
	if !apierrors.IsNotFound(err) {
		return binding, err
	}
	forAll, errForAll := c.Client.RbacV1().ClusterRoleBindings().Get(ctx, TriggerName, metav1.GetOptions{})
	if apierrors.IsNotFound(errForAll) {
		return nil, err // names the RoleBinding, because most installations have one
	}
	if errForAll != nil {
		return nil, errForAll
	}
	return &rbacv1.RoleBinding{ObjectMeta: forAll.ObjectMeta, Subjects: forAll.Subjects}, nil
}

// findRemains looks for the other objects of a broken installation, because they show who has installed it. It also
// looks for installations elsewhere, if the user may.
func (in *Installation) findRemains(ctx context.Context) {
	found := func(o metav1.Object, err error) {
		if err == nil {
			in.record(o)
		} else if !apierrors.IsNotFound(err) {
			in.hasHiddenObjects = true
		}
	}
	var get metav1.GetOptions
	found(in.cluster.Client.AppsV1().Deployments(in.Namespace).Get(ctx, FunctionName, get))
	found(in.cluster.Client.CoreV1().Services(in.Namespace).Get(ctx, FunctionName, get))
	for _, name := range []string{TriggerName, FunctionName} {
		found(in.cluster.Client.CoreV1().ServiceAccounts(in.Namespace).Get(ctx, name, get))
		found(in.cluster.Client.RbacV1().Roles(in.cluster.Namespace).Get(ctx, name, get))
		found(in.cluster.Client.RbacV1().RoleBindings(in.cluster.Namespace).Get(ctx, name, get))
	}
	if triggers, err := in.cluster.Client.AppsV1().Deployments(metav1.NamespaceAll).List(ctx, metav1.ListOptions{FieldSelector: "metadata.name=" + TriggerName}); err == nil {
		for _, d := range triggers.Items {
			in.others = append(in.others, d.Namespace)
		}
	}
}

// findParts finds out whether the trigger and the function are installed in in.namespace.
func (in *Installation) findParts(ctx context.Context) error {
	err := in.readParts(ctx)
	switch {
	case err == nil:
		in.Found = snapshot.Yes
	case apierrors.IsNotFound(err):
		in.Found, in.Missing = snapshot.No, err.Error()
	case apierrors.IsForbidden(err):
		in.Found = snapshot.Unknown
	default:
		return plugin.WithRemedy("look for etcdroll in namespace "+in.Namespace, err)
	}
	if in.Settings, err = in.readSettings(ctx, TriggerName); err != nil {
		return err
	}
	in.functionSettings, err = in.readSettings(ctx, FunctionName)
	return err
}

// readParts reads the trigger and the function. It returns the error of the first part that it cannot read.
func (in *Installation) readParts(ctx context.Context) error {
	if err := in.readDeployment(ctx, TriggerName); err != nil {
		return err
	}
	err := in.readDeployment(ctx, FunctionName)
	if apierrors.IsNotFound(err) {
		function, knativeErr := GetKnative(ctx, in.cluster, KnativeServices, in.Namespace, FunctionName)
		switch {
		case knativeErr == nil:
			in.record(&function.Metadata)
			in.Knative, in.Pods[FunctionName] = function, function.Spec.Template.Spec
			return nil
		case apierrors.IsForbidden(knativeErr): // Knative, too, makes the Service below
			err = nil
		case !apierrors.IsNotFound(knativeErr):
			err = knativeErr
		}
	}
	if err == nil {
		_, err = in.cluster.Client.CoreV1().Services(in.Namespace).Get(ctx, FunctionName, metav1.GetOptions{})
	}
	return err
}

// readDeployment records the pod template of a Deployment, and whether its pods are available and
// up to date.
func (in *Installation) readDeployment(ctx context.Context, name string) error {
	d, err := in.cluster.Client.AppsV1().Deployments(in.Namespace).Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return err
	}
	in.record(d)
	in.Pods[name] = d.Spec.Template.Spec
	s := d.Status
	switch {
	case s.AvailableReplicas == 0:
		in.unavailable = append(in.unavailable, name)
	case s.ObservedGeneration < d.Generation || s.UpdatedReplicas < s.Replicas || s.AvailableReplicas < s.UpdatedReplicas:
		in.Updating = append(in.Updating, name)
	}
	return nil
}

// MayIn says whether the installation has all these rights in the namespace.
func (in *Installation) MayIn(ctx context.Context, namespace string, rights []Right) (snapshot.Answer, error) {
	for _, r := range rights {
		if allowed, err := in.review(ctx, namespace, r); allowed != snapshot.Yes {
			return allowed, err
		}
	}
	return snapshot.Yes, nil
}

// review asks the API server whether the ServiceAccount has the right. The answer is Unknown if the user may not ask.
func (in *Installation) review(ctx context.Context, namespace string, r Right) (snapshot.Answer, error) {
	account := fmt.Sprintf("system:serviceaccount:%s:%s", in.Namespace, cmp.Or(r.Account, FunctionName))
	// Kubernetes puts every ServiceAccount into these groups, and a RoleBinding can name a group.
	groups := []string{"system:serviceaccounts", "system:serviceaccounts:" + in.Namespace, "system:authenticated"}
	review, err := in.cluster.Client.AuthorizationV1().LocalSubjectAccessReviews(namespace).Create(ctx, &authorizationv1.LocalSubjectAccessReview{
		Namespace: namespace,
		Spec: authorizationv1.SubjectAccessReviewSpec{
			User: account, Groups: groups,
			ResourceAttributes: &authorizationv1.ResourceAttributes{
				Namespace: namespace, Verb: r.Verb, Group: r.Group, Resource: r.Resource, Subresource: r.Subresource, Name: r.Name,
			},
		},
	}, metav1.CreateOptions{})
	switch {
	case apierrors.IsForbidden(err):
		return snapshot.Unknown, nil
	case err != nil:
		return snapshot.Unknown, plugin.WithRemedy("check the permissions of "+account, err)
	case review.Status.Allowed:
		return snapshot.Yes, nil
	}
	return snapshot.No, nil
}
