package doctor

import (
	"context"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/install"
)

// checkOtherNamespaces names the namespaces in the trigger's list that it cannot serve. It only warns, because the
// trigger serves this one all the same. For the same reason, a user who may not look there gets only a note.
func (e *examination) checkOtherNamespaces(ctx context.Context) (list []check.Finding) {
	in := e.installation
	rights := slices.DeleteFunc(neededByEveryStatefulSet(), func(r install.Right) bool { return r.Account != install.TriggerName })
	var hidden []string
	for _, namespace := range in.Settings.Namespaces() {
		if namespace == e.Namespace || !advice.IsPlainName(namespace) { // such as install.Unreadable, or $(VARIABLE)
			continue
		}
		mayRead, err := in.MayIn(ctx, namespace, rights)
		e.fail(err)
		if mayRead == snapshot.Yes {
			continue
		}
		_, err = e.Client.CoreV1().Namespaces().Get(ctx, namespace, metav1.GetOptions{})
		switch {
		case e.exists(err) == snapshot.No:
			list = append(list, e.notServed("NamespaceMissing", namespace, "it does not exist", "create it, and then "))
		case mayRead == snapshot.No:
			list = append(list, e.notServed("NamespaceUnreadable", namespace, "it may not list and watch its StatefulSets and pods", ""))
		default:
			hidden = append(hidden, namespace)
		}
	}
	if len(hidden) > 0 {
		found := e.noRight("check whether the trigger may read its other namespaces (" + strings.Join(hidden, ", ") + ")")
		found.Severity = check.Note
		list = append(list, found)
	}
	return list
}

// notServed offers both ways out, because only a person knows whether the namespace is still needed.
func (e *examination) notServed(code snapshot.Code, namespace, why, first string) check.Finding {
	found := e.installation.Restore(check.Finding{Severity: check.Warn, Code: code,
		What: "the trigger does not serve namespace " + namespace + " of its list, because " + why + ". So no rollout begins in a wave above 0"})
	remove := e.installation.Change("remove "+namespace+" from namespaces", "remove "+namespace+" from the list etcdroll-namespaces in your kustomization")
	found.Remedy = "if it is no longer needed, " + remove + ". Otherwise " + first + found.Remedy
	found.Unproven = len(found.Commands) > 0 && first != "" // the command does not create the namespace
	return found
}
