package netpolicy

import (
	"testing"

	networkingv1 "k8s.io/api/networking/v1"
	"sigs.k8s.io/yaml"
)

func TestAConnectionIsClosedOnlyIfNoRuleMayAllowIt(t *testing.T) {
	const (
		open, closed = false, true
		inHome       = "namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: home}}"
		inTeam       = "namespaceSelector: {matchLabels: {team: data}}"
		clients      = "podSelector: {matchLabels: {role: client}}"
	)
	hideNamespace := func(c *Connection) { c.From.NamespaceLabels = nil }
	hidePod := func(c *Connection) { c.From.PodIsUnknown, c.From.Pod.Status.PodIP = true, "" }
	for _, c := range []struct {
		rules  string
		change func(*Connection)
		want   bool
	}{
		{"ingress: []", nil, closed},
		{"ingress: []", func(c *Connection) { c.To.Pod.Spec.HostNetwork = true }, open},
		{"ingress: [{}]", nil, open},
		{"ingress: [{}], podSelector: {matchLabels: {app: web}}", nil, closed},

		{"ingress: [{ports: [{port: 2379}]}]", nil, open},
		{"ingress: [{ports: [{port: 2378}, {port: 2380}]}]", nil, closed},
		{"ingress: [{ports: [{port: 2000, endPort: 2379}]}]", nil, open},
		{"ingress: [{ports: [{port: 2379, protocol: UDP}]}]", nil, closed},
		{"ingress: [{ports: [{protocol: TCP}]}]", nil, open},
		{"ingress: [{ports: [{port: client}]}]", nil, open},
		{"ingress: [{ports: [{port: peer}]}]", nil, closed},

		{"ingress: [{from: [{podSelector: {}}]}]", nil, closed},
		{"ingress: [{from: [{podSelector: {}}]}]", func(c *Connection) { c.From.Pod.Namespace = "db" }, open},
		{"ingress: [{from: [{podSelector: {}}]}]", func(c *Connection) { c.From.Pod.Spec.HostNetwork = true }, open},
		{"ingress: [{from: [{" + inHome + "}]}]", nil, open},
		{"ingress: [{from: [{" + inHome + "}], ports: [{port: 2380}]}]", nil, closed},
		{"ingress: [{from: [{" + inHome + ", " + clients + "}]}]", nil, closed},
		{"ingress: [{from: [{" + inHome + ", " + clients + "}]}]", hidePod, open},
		{"ingress: [{from: [{" + inHome + ", podSelector: {matchLabels: {app: web}}}]}]", hidePod, closed},
		{"ingress: [{from: [{" + inTeam + "}]}]", nil, closed},
		{"ingress: [{from: [{" + inTeam + "}]}]", hideNamespace, open},

		{"ingress: [{from: [{ipBlock: {cidr: 10.0.0.0/8}}]}]", nil, open},
		{"ingress: [{from: [{ipBlock: {cidr: 10.0.0.0/8, except: [10.1.0.0/16]}}]}]", nil, closed},
		{"ingress: [{from: [{ipBlock: {cidr: 10.2.0.0/16}}]}]", nil, closed},
		{"ingress: [{from: [{ipBlock: {cidr: 10.2.0.0/16}}]}]", hidePod, open},

		{"egress: []", nil, closed},
		{"egress: []", hidePod, open},
		{"egress: [{to: [{" + inHome + "}]}]", nil, closed},
		{"egress: [{to: [{" + inTeam + "}], ports: [{port: client}]}]", nil, open},
	} {
		way := Connection{Port: 2379}
		way.From.NamespaceLabels, way.To.NamespaceLabels = map[string]string{"team": "ops"}, map[string]string{"team": "data"}
		parse(t, "{metadata: {namespace: home, labels: {app: fn}}, status: {podIP: 10.1.0.1}}", &way.From.Pod)
		parse(t, "{metadata: {namespace: db, labels: {app: etcd}}, spec: {containers: [{ports: "+
			"[{name: client, containerPort: 2379}, {name: peer, containerPort: 2380}]}]}}", &way.To.Pod)
		var policy networkingv1.NetworkPolicy
		parse(t, "{"+c.rules+"}", &policy.Spec)
		direction, subject := networkingv1.PolicyTypeIngress, &way.To
		if policy.Spec.Egress != nil {
			direction, subject = networkingv1.PolicyTypeEgress, &way.From
		}
		policy.Namespace, policy.Spec.PolicyTypes = subject.Pod.Namespace, []networkingv1.PolicyType{direction}
		denyAll := networkingv1.NetworkPolicy{Spec: networkingv1.NetworkPolicySpec{PolicyTypes: policy.Spec.PolicyTypes}}
		subject.Policies = []networkingv1.NetworkPolicy{denyAll, policy}
		if c.change != nil {
			c.change(&way)
		}
		if got := way.ClosedBy(direction) != nil; got != c.want {
			t.Errorf("%s (with a change: %t): closed is %t, want %t", c.rules, c.change != nil, got, c.want)
		}
	}
}

func parse(t *testing.T, text string, into any) {
	t.Helper()
	if err := yaml.UnmarshalStrict([]byte(text), into); err != nil {
		t.Fatal(err)
	}
}
