package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

// runControlPlane starts the control plane and the nodes of the cluster. It runs as process 1 of a Linux PID namespace,
// so when it ends, the kernel kills all of them.
func runControlPlane() error {
	s, err := loadSettings()
	if err != nil {
		return err
	}
	if err := s.isolate(); err != nil {
		return err
	}
	programs := &supervisor{bin: s.Bin(), logs: s.path("logs"), mustRun: func(program string) bool {
		// The others end again and again until the API server answers.
		return s.isStarting() && (program == "etcd" || program == "kube-apiserver")
	}}
	for _, c := range s.controlPlane() {
		if err := programs.start(c[0], c[1:]...); err != nil {
			return err
		}
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	for i := range s.Nodes {
		// This command returns when the node runs. The supervisor must not restart nodes, because power-off stops them on purpose.
		if err := runAll(cmd(self, "node-on", strconv.Itoa(i+1))); err != nil {
			// If the node has ended before it was connected, only its log has the cause.
			log, _ := os.ReadFile(s.path("logs", node{s, i + 1}.Name()+".log"))
			return fmt.Errorf("node %d: %s%w", i+1, log, err)
		}
	}
	go func() {
		fmt.Fprintln(os.Stderr, s.provideStorage(context.Background())) // it returns only with an error
		os.Exit(1)
	}()
	return programs.forever()
}

// isolate sets up the network and the mounts of the cluster.
func (s settings) isolate() error {
	if err := isolateMounts(); err != nil {
		return err
	}
	if err := os.WriteFile(s.path("resolv.conf"), []byte("nameserver "+gateway+"\n"), 0o644); err != nil {
		return err
	}
	if link, err := os.Readlink("/etc/resolv.conf"); err == nil { // the link often points into /run, which is empty here
		if !filepath.IsAbs(link) {
			link = filepath.Join("/etc", link)
		}
		if err := runAll(cmd("mkdir", "-p", filepath.Dir(link)), cmd("touch", link)); err != nil {
			return err
		}
	}
	return runAll(
		cmd("mount", "--bind", s.path("resolv.conf"), "/etc/resolv.conf"),
		cmd("ip", "link", "set", "lo", "up"),
		cmd("ip", "link", "add", "br0", "type", "bridge"),
		cmd("ip", "address", "add", gateway+"/16", "dev", "br0"),
		cmd("ip", "link", "set", "br0", "up"),
		// Only the nodes have a kube-proxy. So requests to the addresses of Services go through the first node.
		cmd("ip", "route", "add", serviceAddresses, "via", node{s, 1}.Address()),
		cmd("sysctl", "-qw", "net.ipv4.ip_forward=1"),
	)
}

// isolateMounts makes all later mounts visible only in this namespace, and mounts /proc for
// its processes.
func isolateMounts() error {
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		return fmt.Errorf("make mounts private: %w", err)
	}
	return runAll(cmd("mount", "-t", "proc", "proc", "/proc"), cmd("mount", "-t", "tmpfs", "tmpfs", "/run"))
}

// controlPlane returns the commands of the control plane. They may start in any order.
func (s settings) controlPlane() [][]string {
	kubeconfig := s.path("kubeconfig")
	clientFlags := cmd("--kubeconfig="+kubeconfig, "--authentication-kubeconfig="+kubeconfig, "--authorization-kubeconfig="+kubeconfig, "--leader-elect=false")
	gates := "--feature-gates=" + s.FeatureGates
	return [][]string{
		cmd("etcd", "--data-dir="+s.path("etcd"), "--listen-client-urls=http://127.0.0.1:2379", "--advertise-client-urls=http://127.0.0.1:2379",
			"--listen-peer-urls=http://127.0.0.1:2380", "--unsafe-no-fsync", "--log-level=warn"),
		append(cmd("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--cert-dir="+s.path("apiserver"),
			"--bind-address="+gateway, "--advertise-address="+gateway, "--secure-port=6443",
			"--audit-policy-file="+s.path("audit.yaml"), "--audit-log-path="+s.path("logs", "audit.log"), gates,
			"--audit-log-maxsize=1000000", // in MB. The tests read only this file, so it must never be rotated
			"--token-auth-file="+s.path("tokens.csv"), "--authorization-mode=RBAC", "--allow-privileged=true",
			"--service-account-issuer=https://kubernetes.default.svc", "--service-account-key-file="+s.path("service-account.key"),
			"--service-account-signing-key-file="+s.path("service-account.key"),
			"--service-cluster-ip-range="+serviceAddresses, "--kubelet-preferred-address-types=InternalIP",
			// Calls webhooks at the addresses of their pods, so that they work while the first node is off.
			"--enable-aggregator-routing",
			// Tests use a MutatingAdmissionPolicy, which was beta before Kubernetes 1.36.
			"--feature-gates=MutatingAdmissionPolicy=true", "--runtime-config=admissionregistration.k8s.io/v1beta1=true"), s.APIServer...),
		append(cmd("kube-controller-manager", gates, "--service-account-private-key-file="+s.path("service-account.key"),
			"--root-ca-file="+s.path("apiserver", "apiserver.crt"), "--cert-dir="+s.path("controller-manager"),
			"--flex-volume-plugin-dir="+s.path("plugins")), clientFlags...),
		append(cmd("kube-scheduler", "--cert-dir="+s.path("scheduler")), clientFlags...),
		cmd("coredns", "-conf", s.path("Corefile")),
	}
}

// command prepares a command that runs in the current directory, with the cluster's
// network, mounts and processes. If this program runs inside the cluster already, the command is an
// ordinary one.
func (s settings) command(ctx context.Context, command ...string) (*exec.Cmd, error) {
	c := exec.CommandContext(ctx, command[0], command[1:]...)
	if os.Getenv(insideEnv) == "" {
		var err error
		if c, err = s.nsenterCommand(ctx, command); err != nil {
			return nil, err
		}
	}
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	c.Env = append(os.Environ(), insideEnv+"=1", "NODES_PROGRAM="+self, "KUBECONFIG="+s.path("kubeconfig"), "PATH="+s.Bin()+":"+os.Getenv("PATH"),
		"ETCDROLL_DNS_CACHE="+strconv.Itoa(s.DNSCache), "ETCDROLL_KUBERNETES_VERSION="+s.Versions.Kubernetes,
		networkPoliciesEnv+"="+strconv.FormatBool(s.NetworkPolicies))
	c.Stdin, c.Stdout, c.Stderr = os.Stdin, os.Stdout, os.Stderr
	return c, nil
}

// insideEnv is set for commands that already run in the cluster.
const insideEnv = "ETCDROLL_NODES_INSIDE"

// nsenterCommand returns a command that enters the namespaces of the cluster first.
func (s settings) nsenterCommand(ctx context.Context, command []string) (*exec.Cmd, error) {
	pid, err := os.ReadFile(s.path("pid"))
	if err != nil {
		return nil, fmt.Errorf("no cluster is running: %w", err)
	}
	dir, err := os.Getwd()
	if err != nil {
		return nil, err
	}
	enter := cmd("-t", string(pid), "-m", "-n", "-p", "-i", "-u", "sh", "-c", `cd "$0" && exec "$@"`, dir)
	return exec.CommandContext(ctx, "nsenter", append(enter, command...)...), nil
}

// startTimeout is how long a cluster may take until pods can be created.
const startTimeout = 3 * time.Minute
