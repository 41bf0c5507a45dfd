package doctor

import (
	"context"
	"fmt"
	"net/url"
	"strings"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/install"
)

const brokerName = "etcdroll"

// checkSink reports an address to which the trigger sends its events, if they do not reach the function from there.
// It also reports a function that refuses them.
func (e *examination) checkSink(ctx context.Context) []check.Finding {
	in := e.installation
	if in.FunctionRefuses(e.Namespace) {
		return []check.Finding{{Severity: check.Stop, Code: "NamespaceRefused",
			What:   "the trigger watches namespace " + e.Namespace + ", but the function refuses its events, so no rollout begins",
			Remedy: "give the function the same ETCDROLL_NAMESPACES as the trigger: https://github.com/etcdroll/etcdroll/blob/main/docs/runbooks.md#etcdrolleventrefused"}}
	}
	sink, err := url.Parse(in.Settings.Sink())
	if err != nil {
		sink = &url.URL{}
	}
	// The host is SERVICE, SERVICE.NAMESPACE or SERVICE.NAMESPACE.svc.cluster.local. Knative routes by the name of the
	// host, and does not know the first form.
	service, rest, _ := strings.Cut(sink.Hostname(), ".")
	namespace, _, _ := strings.Cut(rest, ".")
	right := "http://" + install.FunctionName
	if in.Knative != nil {
		right += "." + in.Namespace + ".svc.cluster.local"
	}
	switch {
	case service == install.FunctionName && (namespace == in.Namespace || namespace == "" && in.Knative == nil):
		return nil
	case in.Settings.Sink() == install.Unreadable:
		return []check.Finding{e.noRight("see where the trigger sends its events")}
	case strings.Contains(sink.Hostname(), "broker-ingress"):
		return e.checkBroker(ctx, sink)
	}
	found := check.Finding{Severity: check.Stop, Code: "WrongSink",
		What:     fmt.Sprintf("the trigger sends its events to %q, which is not the function", in.Settings.Sink()),
		Remedy:   "set the address with the command. If the trigger has the flag --sink or the variable K_SINK, remove them",
		Commands: []string{e.installation.Kubectl("set env deployment/%s ETCDROLL_SINK=%s", install.TriggerName, right)}}
	if !in.ByHand() {
		found = in.Restore(found)
		found.Remedy = "remove --sink, K_SINK and ETCDROLL_SINK from your settings for the trigger. If you have none of them, " + found.Remedy
	}
	return []check.Finding{found}
}

// checkBroker checks the Broker, and the Triggers of Knative, each of which delivers one type of event to the function.
func (e *examination) checkBroker(ctx context.Context, sink *url.URL) (list []check.Finding) {
	notChecked := func(why string) []check.Finding {
		return []check.Finding{{Severity: check.Unknown, Code: "BrokerNotChecked", What: "the trigger sends its events to a broker of Knative, " + why,
			Remedy: "check that all of these are ready: " + e.installation.Kubectl("get brokers.eventing.knative.dev,triggers.eventing.knative.dev")}}
	}
	if strings.Trim(sink.Path, "/") != e.installation.Namespace+"/"+brokerName {
		return notChecked("which is not that of the installation")
	}
	for _, part := range []string{brokerName, "etcdroll-diverged", "etcdroll-held", "etcdroll-continue", "etcdroll-resume"} {
		resource := install.KnativeTriggers
		if part == brokerName {
			resource = install.KnativeBrokers
		}
		name := resource.GroupResource().String() + "/" + part
		object, err := install.GetKnative(ctx, e.Cluster, resource, e.installation.Namespace, part)
		switch exists := e.exists(err); {
		case exists == snapshot.Unknown:
			return append(list, notChecked("and you may not read "+name)...)
		case exists == snapshot.No:
			list = append(list, e.installation.Restore(check.Finding{Severity: check.Stop, Code: "BrokerNotReady",
				What: name + " is missing, so events do not reach the function"}))
		case object.WhyNotReady() != "":
			list = append(list, check.Finding{Severity: check.Stop, Code: "BrokerNotReady",
				What:   fmt.Sprintf("%s is not Ready (%s), so events may not reach the function", name, object.WhyNotReady()),
				Remedy: "look for the reason in its conditions: " + e.installation.Kubectl("describe %s", name)})
		}
	}
	return list
}
