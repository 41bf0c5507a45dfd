package doctor

import (
	"cmp"
	"context"
	"sync"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/evidence"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/install"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// examination has what several checks need. Each check reads the rest by itself.
type examination struct {
	*plugin.Cluster
	installation  *install.Installation
	sets, managed []*appsv1.StatefulSet
	pods          map[*appsv1.StatefulSet]evidence.Pods // of the managed StatefulSets, as far as the user may list them
	installations map[string]*install.Installation      // by namespace of the managed StatefulSets

	failing sync.Mutex // the StatefulSets are checked at the same time
	err     error      // of the first request that has failed; no finding counts then
}

func (e *examination) fail(err error) {
	e.failing.Lock()
	defer e.failing.Unlock()
	e.err = cmp.Or(e.err, err)
}

// exists converts the error of a GET request into the answer whether the object exists. The answer is
// Unknown if the user has no right to read the object.
func (e *examination) exists(err error) snapshot.Answer {
	switch {
	case err == nil:
		return snapshot.Yes
	case apierrors.IsNotFound(err):
		return snapshot.No
	case !apierrors.IsForbidden(err):
		e.fail(plugin.WithRemedy("check the installation", err))
	}
	return snapshot.Unknown
}

// managedHere leaves out the StatefulSets of other namespaces, which may have another installation.
func (e *examination) managedHere() []*appsv1.StatefulSet {
	return lookup.Where(e.managed, func(set *appsv1.StatefulSet) bool { return set.Namespace == e.Namespace })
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
		{Account: install.FunctionName, Verb: "get", Resource: "persistentvolumeclaims"},
		{Account: install.FunctionName, Verb: "list", Group: "policy", Resource: "poddisruptionbudgets"},
		{Account: install.FunctionName, Verb: "create", Resource: "events"},
	}
}

// newExamination reads the installation that manages c.Namespace, and the StatefulSets of this namespace or of all.
// A name selects one of them.
func newExamination(ctx context.Context, c *plugin.Cluster, name string, allNamespaces bool) (*examination, error) {
	if name != "" {
		if _, err := c.StatefulSet(ctx, name); err != nil {
			return nil, err
		}
	}
	in, err := install.Find(ctx, c, neededByEveryStatefulSet())
	if err != nil {
		return nil, err
	}
	e := &examination{Cluster: c, installation: in, installations: map[string]*install.Installation{c.Namespace: in}}
	e.pods = map[*appsv1.StatefulSet]evidence.Pods{}
	if allNamespaces {
		c = c.In(metav1.NamespaceAll)
	}
	list, err := c.StatefulSets(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, err
	}
	for _, set := range list.Items {
		if name != "" && set.Name != name {
			continue
		}
		e.sets = append(e.sets, &set)
		if !keys.IsManaged(set.Labels) {
			continue
		}
		e.managed = append(e.managed, &set)
		if e.installations[set.Namespace] == nil {
			if e.installations[set.Namespace], err = install.Find(ctx, c.In(set.Namespace), nil); err != nil {
				return nil, err
			}
		}
	}
	listPods := func(set *appsv1.StatefulSet) evidence.Pods {
		pods, _ := evidence.ListPods(ctx, c, set)
		return pods
	}
	for i, pods := range plugin.MapAtOnce(e.managed, listPods) {
		e.pods[e.managed[i]] = pods
	}
	return e, nil
}

// checkNamed keeps a list of passed checks from reading as if the named StatefulSet were guarded and healthy.
func (e *examination) checkNamed(name string) check.Finding {
	subject, status := e.Namespace+"/"+name, e.Flags.PluginCommand("status", e.Namespace, name)
	if len(e.managed) > 0 {
		return check.Finding{Check: "Managed", Severity: check.Passed, Code: "Passed", Commands: []string{status},
			What: subject + " has the label " + keys.LabelManaged + ". Its members were not asked; this command does that"}
	}
	return check.Finding{Check: "Managed", Severity: check.Warn, Code: "NotManaged", What: "etcdroll does not manage " + subject,
		Remedy:   "to see whether it could, run the command",
		Commands: []string{e.Flags.PluginCommand("adopt", e.Namespace, name) + " --dry-run=client"}}
}
