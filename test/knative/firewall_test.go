package knative

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"
)

// The other tests of NetworkPolicies would also pass on nodes that enforce nothing.
func TestNetworkPoliciesAreEnforced(t *testing.T) {
	needsFirewall(t)
	for name, clientNode := range map[string]string{"within a node": "node-1", "between nodes": "node-2"} {
		t.Run(name, func(t *testing.T) {
			s := newNamespace(t)
			s.startDialer("server", "node-1")
			s.startDialer("client", clientNode)
			service := s.kubectl("expose", "pod/server", "--port=8080", "--output=jsonpath={.spec.clusterIP}")
			addresses := []string{s.podIP("run=server") + ":8080", service + ":8080"}
			s.waitForDials("client", "open", addresses...)

			s.kubectl("apply", "--filename="+defaultDeny)
			s.waitForDials("client", "closed", addresses...)

			// Both ends must allow it. Through the Service, this works only if the sender keeps its address.
			for _, policy := range []string{"server-from-client", "client-to-server"} {
				s.apply(clientToServer)
				s.waitForDials("client", "open", addresses...)
				s.kubectl("delete", "networkpolicy", policy)
				s.waitForDials("client", "closed", addresses...)
			}

			rules, err := onEachNode("nsenter --target $(cat pid) --net iptables-save")
			must(t, err)
			if strings.Contains(rules, "physdev") {
				t.Errorf("a rule with physdev loads br_netfilter for the whole machine:\n%s", rules)
			}
		})
	}
}

const clientToServer = `
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: server-from-client}
spec:
  podSelector: {matchLabels: {run: server}}
  policyTypes: [Ingress]
  ingress: [{from: [{podSelector: {matchLabels: {run: client}}}]}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: client-to-server}
spec:
  podSelector: {matchLabels: {run: client}}
  policyTypes: [Egress]
  egress: [{to: [{podSelector: {matchLabels: {run: server}}}]}]
`

// needsFirewall skips the test unless the nodes enforce NetworkPolicies.
func needsFirewall(t *testing.T) {
	t.Helper()
	if !shared.OnNodes() || os.Getenv("ETCDROLL_NETWORK_POLICIES") != "true" {
		t.Skip("the nodes enforce no NetworkPolicies: run make test-network-policies")
	}
}

// saveFirewalls writes the log, the rules and the address sets of each node into one file.
func (s *testbed) saveFirewalls() {
	text, err := onEachNode("pwd; cat firewall.log; nsenter --target $(cat pid) --net sh -c 'iptables-save; ipset save'")
	if err != nil {
		s.Log(err)
	}
	must(s.T, os.WriteFile(filepath.Join(shared.Dir, "firewalls-"+s.namespace+".txt"), []byte(text), 0o644))
}

// onEachNode runs a shell command in the directory of each node.
func onEachNode(command string) (string, error) {
	return shared.Shell(context.Background(), `for node in "${KUBECONFIG%/*}"/node-*; do cd "$node"; `+command+`; done`)
}

const dialerImage = "registry.local/dialer:dev"

var loadDialer = sync.OnceValue(func() error {
	ctx, program := context.Background(), filepath.Join(shared.Dir, "dialer")
	if out, err := shared.Shell(ctx, "CGO_ENABLED=0 go build -o '"+program+"' ./test/knative/dialer"); err != nil {
		return fmt.Errorf("build the dialer: %w\n%s", err, out)
	}
	return shared.NodesCommand(ctx, "load", dialerImage+"="+program)
})

// startDialer starts a pod with the label run=NAME.
func (s *testbed) startDialer(name, node string) {
	s.Helper()
	s.Cleanup(func() {
		if s.Failed() {
			s.saveFirewalls()
		}
	})
	must(s.T, loadDialer())
	s.kubectl("wait", "--for=create", "serviceaccount/default")
	s.kubectl("run", name, "--image="+dialerImage, `--overrides={"spec": {"nodeName": "`+node+`"}}`)
	s.kubectl("wait", "--for=condition=Ready", "--timeout=2m", "pod/"+name)
}

// waitForDials waits until the pod finds each address "open" or "closed". A policy takes a moment to reach the nodes.
func (s *testbed) waitForDials(pod, want string, addresses ...string) {
	s.Helper()
	for _, address := range addresses {
		for began := time.Now(); ; time.Sleep(500 * time.Millisecond) {
			got := s.kubectl("exec", pod, "--", "dialer", address)
			if strings.HasPrefix(got, want) {
				break
			}
			if time.Since(began) > time.Minute {
				s.Fatalf("for pod %s, %s must be %s, and is %s", pod, address, want, got)
			}
		}
	}
}

func (s *testbed) podIP(selector string) string {
	s.Helper()
	return s.kubectl("get", "pods", "--selector="+selector, "--output=jsonpath={.items[0].status.podIP}")
}

func (s *testbed) apply(manifest string) {
	s.Helper()
	_, err := shared.Kubectl(s.ctx, []byte(manifest), "apply", "--namespace="+s.namespace, "--filename=-")
	must(s.T, err)
}
