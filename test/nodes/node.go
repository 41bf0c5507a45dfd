package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// These tell containerd how to reach the registry that a test can serve: as "registry.test", or by its address.
const (
	registryByName    = "registries/registry.test"
	registryByAddress = "registries/" + gateway + ":5000"
)

// powerOn starts a node in its own namespaces and connects it to the others. It runs inside
// the cluster, and returns while the node is still starting.
func (n node) powerOn() error {
	if err := os.MkdirAll(n.Dir(), 0o755); err != nil {
		return err
	}
	if err := n.enterCgroups(); err != nil {
		return err
	}
	log, err := os.OpenFile(n.path("logs", n.Name()+".log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }()
	c := exec.Command("/proc/self/exe", "node-inside", strconv.Itoa(n.Number))
	c.Stdout, c.Stderr = log, log
	c.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Cloneflags: unix.CLONE_NEWPID | unix.CLONE_NEWNS | unix.CLONE_NEWNET | unix.CLONE_NEWIPC | unix.CLONE_NEWUTS | unix.CLONE_NEWCGROUP}
	if err := c.Start(); err != nil {
		return err
	}
	pid := strconv.Itoa(c.Process.Pid)
	cable := fmt.Sprintf("cable%d", n.Number)             // connects the bridge br0 with the device eth0 of the node
	_ = exec.Command("ip", "link", "delete", cable).Run() // after power-off, the old device can still exist
	if err := runAll(
		cmd("ip", "link", "add", cable, "type", "veth", "peer", "name", "eth0", "netns", pid),
		cmd("ip", "link", "set", cable, "master", "br0", "up"),
		cmd("ip", "route", "replace", n.Pods(), "via", n.Address()),
	); err != nil {
		return err
	}
	return os.WriteFile(n.Dir()+"/pid", []byte(pid), 0o644)
}

// powerOff kills every process of the node. Written data survives, because the node uses
// this machine's disk.
func (n node) powerOff() error {
	pid, err := os.ReadFile(n.Dir() + "/pid")
	if err != nil {
		return fmt.Errorf("%s is not running: %w", n.Name(), err)
	}
	number, err := strconv.Atoi(string(pid))
	if err != nil {
		return err
	}
	if err := os.Remove(n.Dir() + "/pid"); err != nil {
		return err
	}
	return unix.Kill(number, unix.SIGKILL)
}

// runInside is the first process of the node. It starts containerd, kube-proxy and the kubelet, and restarts
// them when they end.
func (n node) runInside() error {
	if err := n.isolate(); err != nil {
		return err
	}
	for _, dir := range []string{"cni", "containerd", "kubelet", "logs", "opt", "plugins", registryByName, registryByAddress} {
		if err := os.MkdirAll(n.Dir()+"/"+dir, 0o755); err != nil {
			return err
		}
	}
	if err := runAll(cmd("mount", "--bind", n.Dir()+"/kubelet", "/var/lib/kubelet")); err != nil {
		return err
	}
	config := "containerd.toml"
	if n.Versions.oldContainerd() {
		config = "containerd-1.toml"
	}
	for _, file := range []string{"cni/cni.conflist", config, "kubelet.yaml", registryByName + "/hosts.toml", registryByAddress + "/hosts.toml"} {
		if err := writeTemplate(n.Dir()+"/"+path.Dir(file), path.Base(file), n); err != nil {
			return err
		}
	}
	if err := os.Setenv("PATH", n.Bin()+":"+os.Getenv("PATH")); err != nil { // containerd starts its shim and runc from there
		return err
	}
	programs := &supervisor{bin: n.Bin(), logs: n.Dir(), mustRun: func(string) bool { return n.isStarting() }}
	if err := programs.start("containerd", "-c", n.Dir()+"/"+config); err != nil {
		return err
	}
	if err := n.importImages(); err != nil {
		return err
	}
	kubeconfig := "--kubeconfig=" + n.path("kubeconfig")
	if err := programs.start("kube-proxy", kubeconfig, "--proxy-mode=nftables", "--hostname-override="+n.Name(), "--cluster-cidr=10.244.0.0/16",
		"--conntrack-max-per-core=0", "--conntrack-tcp-timeout-established=0", "--conntrack-tcp-timeout-close-wait=0"); err != nil {
		return err
	}
	if err := programs.start("kubelet", kubeconfig, "--config="+n.Dir()+"/kubelet.yaml", "--cert-dir="+n.Dir()+"/pki",
		"--hostname-override="+n.Name(), "--node-ip="+n.Address(), "--node-labels=topology.kubernetes.io/zone=zone-"+strconv.Itoa(n.Number)+",pool="+n.pool()); err != nil {
		return err
	}
	if err := n.startFirewall(programs); err != nil {
		return err
	}
	return programs.forever()
}

// pool splits the nodes into two groups, for tests that choose where pods run.
func (n node) pool() string {
	if 2*n.Number <= n.Nodes+1 {
		return "blue"
	}
	return "green"
}

// isolate sets up the network and the mounts of the node.
func (n node) isolate() error {
	if err := isolateMounts(); err != nil {
		return err
	}
	if err := unix.Sethostname([]byte(n.Name())); err != nil {
		return err
	}
	if err := waitForDevice("eth0"); err != nil {
		return err
	}
	if err := runAll(
		cmd("ip", "link", "set", "lo", "up"),
		cmd("ip", "address", "add", n.Address()+"/16", "dev", "eth0"),
		cmd("ip", "link", "set", "eth0", "up"),
		cmd("ip", "route", "add", "default", "via", gateway),
		cmd("sysctl", "-qw", "net.ipv4.ip_forward=1"),
		cmd("mount", "-t", "sysfs", "sysfs", "/sys"),
		cmd("mount", "-t", "tmpfs", "tmpfs", "/var/log"),
		cmd("mount", "-t", "tmpfs", "tmpfs", "/var/lib"),
		cmd("mkdir", "/var/lib/kubelet"),
		cmd("cp", n.path("resolv.conf"), n.Dir()+"/resolv.conf"),
	); err != nil {
		return err
	}
	if err := shieldSysctls(); err != nil {
		return err
	}
	if err := n.connectServicesWithinNode(); err != nil {
		return err
	}
	return mountCgroups()
}

// waitForDevice waits until the network device exists.
func waitForDevice(device string) error {
	for end := time.Now().Add(10 * time.Second); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
		if text, err := os.ReadFile("/proc/net/dev"); err == nil && strings.Contains(string(text), device+":") {
			return nil
		}
	}
	return errors.New("the node got no network device " + device)
}
