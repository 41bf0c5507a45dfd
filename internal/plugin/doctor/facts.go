package doctor

import (
	"context"
	"slices"
	"strings"
	"time"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/plugin"
	"github.com/etcdroll/etcdroll/internal/plugin/check"
	"github.com/etcdroll/etcdroll/internal/plugin/install"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// doctorFacts has everything on which the answer of doctor depends.
type doctorFacts struct {
	namespace     string
	flags         plugin.ClusterFlags
	now           time.Time
	installation  *install.Installation
	accountExists map[string]guard.Answer // by name of the ServiceAccount
	settings      settings
	leaseExists   guard.Answer
	lease         *coordinationv1.Lease
	webhookExists guard.Answer
	webhook       *admissionv1.ValidatingWebhookConfiguration
	repairNotes   []check.Finding
	lockNotes     []check.Finding

	allNamespaces bool // the user may list the StatefulSets of all namespaces
	sets          []appsv1.StatefulSet
	served        map[string]guard.Answer // by namespace: whether an installation manages its StatefulSets
}

// exists converts the error of a GET request into the answer whether the object exists. The answer is
// Unknown if the user has no right to read the object.
func exists(err error) (guard.Answer, error) {
	switch {
	case err == nil:
		return guard.Yes, nil
	case apierrors.IsNotFound(err):
		return guard.No, nil
	case apierrors.IsForbidden(err):
		return guard.Unknown, nil
	}
	return guard.Unknown, plugin.WithRemedy("check the installation", err)
}

// neededByEveryStatefulSet lists the rights that the trigger and the function need in each namespace
// that they manage. The folder config/rbac/sets grants them.
func neededByEveryStatefulSet() []install.Right {
	return []install.Right{
		{Account: install.TriggerName, Verb: "list", Group: "apps", Resource: "statefulsets"},
		{Account: install.TriggerName, Verb: "watch", Group: "apps", Resource: "statefulsets"},
		{Account: install.TriggerName, Verb: "list", Resource: "pods"},
		{Account: install.TriggerName, Verb: "watch", Resource: "pods"},
		{Account: install.FunctionName, Verb: "get", Group: "apps", Resource: "statefulsets"},
		{Account: install.FunctionName, Verb: "patch", Group: "apps", Resource: "statefulsets"},
		{Account: install.FunctionName, Verb: "get", Resource: "pods"},
		{Account: install.FunctionName, Verb: "get", Resource: "configmaps"},
		{Account: install.FunctionName, Verb: "list", Group: "policy", Resource: "poddisruptionbudgets"},
		{Account: install.FunctionName, Verb: "create", Group: "events.k8s.io", Resource: "events"},
	}
}

// gatherDoctorFacts reads the installation that manages c.namespace, and the StatefulSets of all namespaces.
func gatherDoctorFacts(ctx context.Context, c *plugin.Cluster) (f doctorFacts, err error) {
	f = doctorFacts{namespace: c.Namespace, flags: c.Flags, now: c.Clock(), accountExists: map[string]guard.Answer{}, served: map[string]guard.Answer{}}
	f.installation, err = install.Find(ctx, c, neededByEveryStatefulSet())
	if err != nil {
		return f, err
	}
	for _, name := range []string{install.TriggerName, install.FunctionName} {
		_, err = c.Client.CoreV1().ServiceAccounts(f.installation.Namespace).Get(ctx, name, metav1.GetOptions{})
		f.accountExists[name], err = exists(err)
		if err != nil {
			return f, err
		}
	}
	f.settings, err = readSettings(ctx, c, f.installation)
	if err != nil {
		return f, err
	}
	f.lease, err = c.Client.CoordinationV1().Leases(f.installation.Namespace).Get(ctx, install.TriggerName, metav1.GetOptions{})
	f.leaseExists, err = exists(err)
	if err != nil {
		return f, err
	}
	if f.settings.reviewsEvictions() {
		f.webhook, err = c.Client.AdmissionregistrationV1().ValidatingWebhookConfigurations().Get(ctx, f.webhookName(), metav1.GetOptions{})
		f.webhookExists, err = exists(err)
		if err != nil {
			return f, err
		}
	}
	if f.installation.Found != guard.No {
		f.repairNotes, f.lockNotes = f.installation.RepairNotes(ctx, c), install.LockNotes(ctx, c)
	}
	err = f.readStatefulSets(ctx, c)
	return f, err
}

// webhookName returns the name of the webhook for evictions, as in the chart.
func (f *doctorFacts) webhookName() string { return "etcdroll-evictions-" + f.installation.Namespace }

// readStatefulSets lists the StatefulSets of all namespaces, or of one namespace if the user may not
// list all. For each namespace with managed StatefulSets, it finds out whether an installation serves
// the namespace.
func (f *doctorFacts) readStatefulSets(ctx context.Context, c *plugin.Cluster) error {
	list, err := c.Client.AppsV1().StatefulSets(metav1.NamespaceAll).List(ctx, metav1.ListOptions{})
	f.allNamespaces = err == nil
	if apierrors.IsForbidden(err) {
		list, err = c.Client.AppsV1().StatefulSets(c.Namespace).List(ctx, metav1.ListOptions{})
	}
	if err != nil {
		return plugin.WithRemedy("list statefulsets", err)
	}
	f.sets = list.Items
	for _, set := range list.Items {
		_, done := f.served[set.Namespace]
		if done || !events.IsManaged(set.Labels) {
			continue
		}
		f.served[set.Namespace], err = isServed(ctx, c, set.Namespace)
		if err != nil {
			return err
		}
	}
	return nil
}

// isServed finds out whether an installation has rights in the namespace, and its trigger watches the
// namespace.
func isServed(ctx context.Context, c *plugin.Cluster, namespace string) (guard.Answer, error) {
	in, err := install.Find(ctx, c.In(namespace), nil)
	if err != nil {
		return guard.Unknown, err
	}
	if in.Found != guard.Yes {
		return in.Found, nil
	}
	trigger, err := readSettings(ctx, c, in)
	if err != nil {
		return guard.Unknown, err
	}
	return trigger.watches(namespace), nil
}

// settings has the environment variables and the flags of the trigger, such as ETCDROLL_SINK and --sink.
type settings map[string]string

// unreadable is the value of a setting that doctor cannot read.
const unreadable = "?"

// readSettings reads the settings of the trigger from its Deployment.
func readSettings(ctx context.Context, c *plugin.Cluster, in *install.Installation) (settings, error) {
	s := settings{}
	for _, container := range in.Pods[install.TriggerName].Containers {
		for _, variable := range container.Env {
			value, err := readVariable(ctx, c, in.Namespace, variable)
			if err != nil {
				return nil, err
			}
			s[variable.Name] = value
		}
		for _, argument := range container.Args {
			name, value, _ := strings.Cut(strings.TrimLeft(argument, "-"), "=")
			s["--"+name] = value
		}
	}
	return s, nil
}

// readVariable returns the value that an environment variable has in a pod of the namespace. The
// Deployment may only refer to the value.
func readVariable(ctx context.Context, c *plugin.Cluster, namespace string, variable corev1.EnvVar) (string, error) {
	from := variable.ValueFrom
	switch {
	case from == nil:
		return variable.Value, nil
	case from.FieldRef != nil && from.FieldRef.FieldPath == "metadata.namespace":
		return namespace, nil
	case from.ConfigMapKeyRef != nil:
		configMap, err := c.Client.CoreV1().ConfigMaps(namespace).Get(ctx, from.ConfigMapKeyRef.Name, metav1.GetOptions{})
		found, err := exists(err)
		if found == guard.Yes {
			return configMap.Data[from.ConfigMapKeyRef.Key], nil
		}
		return unreadable, err
	}
	return unreadable, nil
}

// first returns the value of the first name that is set. The callers name the flag first and then its
// variables, because the trigger prefers them in this order.
func (s settings) first(names ...string) string {
	for _, name := range names {
		if s[name] != "" {
			return strings.ReplaceAll(s[name], "$(POD_NAMESPACE)", s["POD_NAMESPACE"]) // Kubernetes does the same; config/knative needs it
		}
	}
	return ""
}

// reviewsEvictions reports whether the trigger serves the webhook for evictions, which is optional.
func (s settings) reviewsEvictions() bool {
	return s.first("--listen-evictions", "ETCDROLL_LISTEN_EVICTIONS") != ""
}

// watches reports whether the trigger watches the namespace. An empty list means all
// namespaces.
func (s settings) watches(namespace string) guard.Answer {
	list := s.first("--namespaces", "ETCDROLL_NAMESPACES")
	if list == unreadable {
		return guard.Unknown
	}
	namespaces := strings.Split(strings.ReplaceAll(list, " ", ""), ",")
	if list == "" || slices.Contains(namespaces, namespace) {
		return guard.Yes
	}
	return guard.No
}
