package main

import (
	"os"
	"path/filepath"
)

// A node shares its kernel with the user's machine. This file gives a node what it expects of a kernel, without a change
// that the rest of the machine would notice.

// kubeletSysctls are set by each kubelet at its start, and no namespace has its own. With the kubelet's values, the
// machine would reboot after a kernel oops, and grant every request for memory.
var kubeletSysctls = []string{
	"kernel/keys/root_maxbytes", "kernel/keys/root_maxkeys", "kernel/panic", "kernel/panic_on_oops",
	"vm/overcommit_memory", "vm/panic_on_oom",
}

// shieldSysctls covers each of these with a copy, which the kubelet then changes. To restore the real values at the end
// would not work after kill -9.
func shieldSysctls() error {
	for _, name := range kubeletSysctls {
		original, cover := filepath.Join("/proc/sys", name), filepath.Join("/run", "sysctl-"+filepath.Base(name))
		value, err := os.ReadFile(original)
		if err != nil {
			return err
		}
		if err := os.WriteFile(cover, value, 0o644); err != nil {
			return err
		}
		if err := runAll(cmd("mount", "--bind", cover, original)); err != nil {
			return err
		}
	}
	return nil
}

// connectServicesWithinNode lets a pod use the address of a Service whose pod is on the same node. The answer crosses
// only the node's bridge, and only with br_netfilter does it get the Service's address back there.
//
// Loading that module would also put the machine's own bridges behind its firewall, which can cut off its virtual
// machines. So where it is missing, such a request gets the node's address, and its answer returns through the node.
func (n node) connectServicesWithinNode() error {
	if n.NetworkPolicies { // the node has no bridge then, and its firewall must see the true sender
		return nil
	}
	const filterBridges = "/proc/sys/net/bridge/bridge-nf-call-iptables" // 1 in each new network namespace
	if exists(filterBridges) {
		return nil
	}
	return runAll(
		cmd("nft", "add table ip node"),
		cmd("nft", "add chain ip node services { type nat hook postrouting priority srcnat; }"),
		cmd("nft", "add rule ip node services ct status dnat ip saddr", n.Pods(), "ip daddr", n.Pods(), "masquerade"),
	)
}
