package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"

	"github.com/etcdroll/etcdroll/test/nodes/binaries"
)

// With --network-policies, each node runs kube-router's firewall. Its rules and address sets belong to the node's
// network namespace, and end with it.
//
// Such a node routes between its pods with the CNI plugin ptp. On a bridge without br_netfilter, the firewall would not
// see the connections within the node.

// networkPoliciesEnv is "true" for the commands in such a cluster. It is also the default of the flag, so that it
// works for tests that start their own cluster.
const networkPoliciesEnv = "ETCDROLL_NETWORK_POLICIES"

// addFirewall adds the programs that only such a cluster needs.
func (set programSet) addFirewall(ctx context.Context) error {
	for _, name := range []string{"iptables", "ipset"} {
		if _, err := exec.LookPath(name); err != nil {
			return fmt.Errorf("--network-policies needs %s: run apt-get install iptables ipset", name)
		}
	}
	builder, err := binaries.NewBuilder(os.Stderr)
	if err != nil {
		return err
	}
	for _, name := range []string{"ptp", "firewall"} {
		if set.paths[name], err = builder.Build(ctx, name); err != nil {
			return err
		}
	}
	return nil
}

// restoreWithoutBridges stands in for iptables-restore, from the first folder in PATH. kube-router repeats each pod's
// rules for bridges with the match physdev, and the first such rule makes the kernel load br_netfilter for the whole
// machine. The node has no bridge, so these rules would match nothing.
const restoreWithoutBridges = `#!/bin/sh
PATH=${PATH#*:}
grep -v -e '-m physdev' | iptables-restore "$@"
`

// startFirewall starts the firewall of this node, if the cluster enforces NetworkPolicies.
func (n node) startFirewall(programs *supervisor) error {
	if !n.NetworkPolicies {
		return nil
	}
	// Without support in the kernel, the firewall would only log errors, and let everything pass.
	if err := runAll(cmd("ipset", "list"), cmd("iptables", "--list-rules")); err != nil {
		return fmt.Errorf("this kernel cannot enforce NetworkPolicies: %w", err)
	}
	const standIns = "/run/firewall" // each node has its own /run
	if err := os.MkdirAll(standIns, 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(standIns+"/iptables-restore", []byte(restoreWithoutBridges), 0o755); err != nil {
		return err
	}
	if err := os.Setenv("PATH", standIns+":"+os.Getenv("PATH")); err != nil {
		return err
	}
	return programs.start("firewall", "--kubeconfig="+n.path("kubeconfig"), "--hostname-override="+n.Name(),
		"--service-cluster-ip-range="+serviceAddresses, "-v=1") // this level logs when each change takes effect
}
