package doctor

import (
	"context"
	"fmt"
	"net/url"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/etcdroll/etcdroll/internal/plugin"
	"github.com/etcdroll/etcdroll/internal/plugin/check"
	"github.com/etcdroll/etcdroll/internal/plugin/install"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

const brokerName = "etcdroll"

// brokerPart is the Broker, or a Trigger of Knative that delivers one type of event to the function.
type brokerPart struct {
	resource schema.GroupVersionResource
	name     string
	exists   guard.Answer
	object   *install.KnativeObject
}

// sink returns the address to which the trigger sends its events. It is empty if the setting is no URL.
func (f doctorFacts) sink() *url.URL {
	address, err := url.Parse(f.installation.Settings.Sink())
	if err != nil {
		return &url.URL{}
	}
	return address
}

func (f doctorFacts) usesBroker() bool {
	return strings.Contains(f.sink().Hostname(), "broker-ingress")
}

// readBroker returns nothing unless the trigger sends its events to the Broker of the installation.
func (f doctorFacts) readBroker(ctx context.Context, c *plugin.Cluster) ([]brokerPart, error) {
	if !f.usesBroker() || strings.Trim(f.sink().Path, "/") != f.installation.Namespace+"/"+brokerName {
		return nil, nil
	}
	parts := []brokerPart{{resource: install.KnativeBrokers, name: brokerName}}
	for _, eventType := range []string{"diverged", "held", "continue", "resume"} {
		parts = append(parts, brokerPart{resource: install.KnativeTriggers, name: "etcdroll-" + eventType})
	}
	for i := range parts {
		part := &parts[i]
		var err error
		part.object, err = install.GetKnative(ctx, c, part.resource, f.installation.Namespace, part.name)
		if part.exists, err = exists(err); err != nil {
			return nil, err
		}
	}
	return parts, nil
}

// checkSink reports an address to which the trigger sends its events, if they do not reach the function from there.
// It also reports a function that refuses them.
func checkSink(facts doctorFacts) []check.Finding {
	in := facts.installation
	if in.FunctionRefuses(facts.namespace) {
		return []check.Finding{{Severity: check.Stop, Code: "NamespaceRefused",
			What:   "the trigger watches namespace " + facts.namespace + ", but the function refuses its events, so no rollout begins",
			Remedy: "give the function the same ETCDROLL_NAMESPACES as the trigger: https://github.com/etcdroll/etcdroll/blob/main/docs/runbooks.md#etcdrolleventrefused"}}
	}
	// The host is SERVICE, SERVICE.NAMESPACE or SERVICE.NAMESPACE.svc.cluster.local. Knative routes by the name of the
	// host, and does not know the first form.
	service, rest, _ := strings.Cut(facts.sink().Hostname(), ".")
	namespace, _, _ := strings.Cut(rest, ".")
	right := "http://" + install.FunctionName
	if in.Knative != nil {
		right += "." + in.Namespace + ".svc.cluster.local"
	}
	switch {
	case service == install.FunctionName && (namespace == in.Namespace || namespace == "" && in.Knative == nil):
		return nil
	case in.Settings.Sink() == install.Unreadable:
		return []check.Finding{facts.noRight("see where the trigger sends its events")}
	case facts.usesBroker():
		return checkBroker(facts)
	}
	found := check.Finding{Severity: check.Stop, Code: "WrongSink",
		What:     fmt.Sprintf("the trigger sends its events to %q, which is not the function", in.Settings.Sink()),
		Remedy:   "set the address with the command. If the trigger has the flag --sink or the variable K_SINK, remove them",
		Commands: []string{facts.kubectl("set env deployment/%s ETCDROLL_SINK=%s", install.TriggerName, right)}}
	if !in.ByHand() {
		found = in.Restore(facts.flags, found)
		found.Remedy = "remove --sink, K_SINK and ETCDROLL_SINK from your settings for the trigger. If you have none of them, " + found.Remedy
	}
	return []check.Finding{found}
}

func checkBroker(facts doctorFacts) (list []check.Finding) {
	notChecked := func(why string) []check.Finding {
		return []check.Finding{{Severity: check.Unknown, Code: "BrokerNotChecked", What: "the trigger sends its events to a broker of Knative, " + why,
			Remedy: "check that all of these are ready: " + facts.kubectl("get brokers.eventing.knative.dev,triggers.eventing.knative.dev")}}
	}
	if len(facts.broker) == 0 {
		return notChecked("which is not that of the installation")
	}
	for _, part := range facts.broker {
		name := part.resource.GroupResource().String() + "/" + part.name
		switch {
		case part.exists == guard.Unknown:
			return append(list, notChecked("and you may not read "+name)...)
		case part.exists == guard.No:
			list = append(list, facts.installation.Restore(facts.flags, check.Finding{Severity: check.Stop, Code: "BrokerNotReady",
				What: name + " is missing, so events do not reach the function"}))
		case part.object.WhyNotReady() != "":
			list = append(list, check.Finding{Severity: check.Stop, Code: "BrokerNotReady",
				What:   fmt.Sprintf("%s is not Ready (%s), so events may not reach the function", name, part.object.WhyNotReady()),
				Remedy: "look for the reason in its conditions: " + facts.kubectl("describe %s", name)})
		}
	}
	return list
}
