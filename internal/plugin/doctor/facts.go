package doctor

import (
	"context"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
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
	leaseExists   guard.Answer
	lease         *coordinationv1.Lease
	evictions     evictionFacts
	broker        []brokerPart
	repairNotes   []check.Finding
	lockNotes     []check.Finding
	offNotes      []check.Finding
	mistakes      []check.Finding

	sets          []appsv1.StatefulSet
	installations map[string]*install.Installation // by namespace of the managed StatefulSets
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

// gatherDoctorFacts reads the installation that manages c.Namespace, and the StatefulSets of this namespace or of all.
func gatherDoctorFacts(ctx context.Context, c *plugin.Cluster, allNamespaces bool) (f doctorFacts, err error) {
	f = doctorFacts{namespace: c.Namespace, flags: c.Flags, now: c.Clock(), accountExists: map[string]guard.Answer{}}
	in, err := install.Find(ctx, c, neededByEveryStatefulSet())
	if err != nil {
		return f, err
	}
	f.installation, f.installations = in, map[string]*install.Installation{c.Namespace: in}
	if err = f.readStatefulSets(ctx, c, allNamespaces); err != nil {
		return f, err
	}
	for _, name := range []string{install.TriggerName, install.FunctionName} {
		_, err = c.Client.CoreV1().ServiceAccounts(in.Namespace).Get(ctx, name, metav1.GetOptions{})
		f.accountExists[name], err = exists(err)
		if err != nil {
			return f, err
		}
	}
	f.lease, err = c.Client.CoordinationV1().Leases(in.Namespace).Get(ctx, install.TriggerName, metav1.GetOptions{})
	f.leaseExists, err = exists(err)
	if err != nil {
		return f, err
	}
	if f.mayReviewEvictions() {
		if f.evictions, err = f.readEvictions(ctx, c); err != nil {
			return f, err
		}
	}
	if in.Found != guard.No {
		f.repairNotes, f.lockNotes, f.offNotes = in.RepairNotes(ctx, c), in.LockNotes(ctx, c), in.OffNotes(ctx, c)
	}
	for _, set := range f.sets {
		if events.IsManaged(set.Labels) {
			f.mistakes = append(f.mistakes, f.installations[set.Namespace].Mistakes(ctx, c.In(set.Namespace), &set)...)
		}
	}
	f.broker, err = f.readBroker(ctx, c)
	return f, err
}

// installed reports whether there is a whole installation to check.
func (f doctorFacts) installed() bool {
	return f.installation.Found == guard.Yes || f.installation.ForOthers
}

// readStatefulSets lists the StatefulSets, and finds the installation for each namespace with a managed one.
func (f *doctorFacts) readStatefulSets(ctx context.Context, c *plugin.Cluster, allNamespaces bool) error {
	namespace := c.Namespace
	if allNamespaces {
		namespace = metav1.NamespaceAll
	}
	list, err := c.Client.AppsV1().StatefulSets(namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return plugin.WithRemedy("list statefulsets in "+plugin.NamespaceText(namespace), err)
	}
	f.sets = list.Items
	for _, set := range list.Items {
		if f.installations[set.Namespace] != nil || !events.IsManaged(set.Labels) {
			continue
		}
		f.installations[set.Namespace], err = install.Find(ctx, c.In(set.Namespace), nil)
		if err != nil {
			return err
		}
	}
	return nil
}
