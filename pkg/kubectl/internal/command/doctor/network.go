package doctor

import (
	"context"
	"fmt"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/install"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/netpolicy"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

const (
	programLabel = "app.kubernetes.io/name"
	functionPort = 8080
	networkGuide = "https://github.com/etcdroll/etcdroll/blob/main/docs/security.md#network"
)

// checkNetwork looks for NetworkPolicies that cut the trigger off from the function, or the function from the members.
// The plugin cannot try these connections: its own take another way. All that it reads here is optional, so an error
// only leaves a fact unknown.
func (e *examination) checkNetwork(ctx context.Context) (list []check.Finding) {
	if !e.installation.KnowsAccount() {
		return nil
	}
	home, _ := netpolicy.ReadNamespace(ctx, e.Client, e.installation.Namespace)
	function := e.readProgram(ctx, home, install.FunctionName)
	if e.installation.Knative == nil { // otherwise the events come through pods of Knative
		trigger := e.readProgram(ctx, home, install.TriggerName)
		list = findingsOf(netpolicy.Connection{From: trigger, To: function, Port: functionPort}, "the trigger", "the function")
	}
	members, _ := netpolicy.ReadNamespace(ctx, e.Client, e.Namespace)
	return append(list, checkEach(e.managedHere(), func(set *appsv1.StatefulSet) []check.Finding {
		return e.withReportOf(set, e.checkWayToMembers(ctx, function, members, set))
	})...)
}

// checkWayToMembers reports the first member that the function may not reach.
func (e *examination) checkWayToMembers(ctx context.Context, function, member netpolicy.Party, set *appsv1.StatefulSet) []check.Finding {
	configured, problem, err := e.SettingsOf(ctx, set)
	if problem != nil || err != nil { // the check of the settings says why
		return nil
	}
	for _, pod := range e.pods[set].List() {
		member.Pod = *pod
		way := netpolicy.Connection{From: function, To: member, Port: int32(configured.Port)}
		if found := findingsOf(way, "the function", "pod "+pod.Name); found != nil {
			return found
		}
	}
	return nil
}

// withReportOf adds what the function itself has seen. A policy alone gives only a warning, because the network plugin
// may ignore it, or allow the connection by a rule of its own kind.
func (e *examination) withReportOf(set *appsv1.StatefulSet, closed []check.Finding) []check.Finding {
	o := observe.Read(set, nil, e.Clock())
	blind, blocks := plugin.BlindFunction(o), o.Status.Reason == rollout.ReasonNoMemberAnswers
	isCurrent := blocks || blind != "" && o.Now.Sub(o.Record.Blind.Checked) < 5*time.Minute
	found := check.Finding{Severity: check.Warn, Code: "MembersNotReached", What: blind,
		Remedy: "let the function reach the client port (NetworkPolicies, firewalls, a service mesh) and read etcd's Secrets. " +
			"The next rollout or drain checks again. To see the errors: " + e.Flags.PluginCommand("status", set.Namespace, set.Name)}
	switch {
	case o.Blocked() && o.Status.Reason == rollout.ReasonMemberUnreachable:
		found.What = "the function reports that a member of " + set.Namespace + "/" + set.Name + " does not answer it, although its pod is Ready"
		found.Remedy = "find out whether that member or the function's network is at fault: " + e.Flags.PluginCommand("status", set.Namespace, set.Name)
	case blind == "" && !blocks:
		return closed
	case !isCurrent: // the cause may be gone, and nothing has checked since
	case len(closed) > 0:
		for i := range closed {
			closed[i].Severity = check.Stop
			closed[i].What += ", and the function reports that no member answers"
		}
		return closed
	case blind == "": // a member has refused the credentials, or the function has an older version
		found.What = "the function reports that no member of " + set.Namespace + "/" + set.Name + " answers it"
	default:
		found.Severity = check.Stop
	}
	return append(closed, found)
}

// findingsOf has one finding for each end whose policies forbid the connection.
func findingsOf(c netpolicy.Connection, sender, receiver string) (list []check.Finding) {
	add := func(namespace string, policies []string, allow string) {
		if len(policies) == 0 {
			return
		}
		list = append(list, check.Finding{Severity: check.Warn, Code: "NetworkPolicyForbids",
			What: fmt.Sprintf("the NetworkPolicies of namespace %s (%s) do not let %s reach port %d of %s",
				namespace, strings.Join(policies, ", "), sender, c.Port, receiver),
			Remedy: "allow " + allow + ": " + networkGuide})
	}
	senders := fmt.Sprintf("the pods %s=%s of namespace %s", programLabel, c.From.Pod.Labels[programLabel], c.From.Pod.Namespace)
	if c.From.Pod.Spec.HostNetwork {
		senders = "all addresses, because no selector matches " + sender + " in the network of its node"
	}
	add(c.From.Pod.Namespace, c.ClosedBy(networkingv1.PolicyTypeEgress), "egress to that port for "+senders)
	add(c.To.Pod.Namespace, c.ClosedBy(networkingv1.PolicyTypeIngress), "ingress to that port from "+senders)
	return list
}

// readProgram adds a pod of the trigger or the function to the party. Without one, only the label with its name is known.
func (e *examination) readProgram(ctx context.Context, p netpolicy.Party, name string) netpolicy.Party {
	own := labels.Set{programLabel: name}
	if pods, err := e.Client.CoreV1().Pods(p.Pod.Namespace).List(ctx, metav1.ListOptions{LabelSelector: own.String()}); err == nil {
		for _, pod := range pods.Items {
			if pod.Status.Phase == corev1.PodRunning && pod.DeletionTimestamp == nil {
				p.Pod = pod
				return p
			}
		}
	}
	p.Pod.Labels, p.PodIsUnknown = own, true
	return p
}
