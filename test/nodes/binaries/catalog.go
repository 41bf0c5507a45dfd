package binaries

import (
	"os"
	"strings"
)

// Binary is a program. The cache has one copy for each version of its module and each value of its flags.
type Binary struct {
	Name    string
	Module  string // folder of the module that has its version
	Package string // import path of the main package
	LDFlags string
}

const (
	versionVar = "k8s.io/component-base/version"
	stripped   = "-s -w"
)

// KubernetesVersion is the version of Kubernetes in tests. With the environment variable
// KUBERNETES=oldest, it is the oldest version that etcdroll supports.
var KubernetesVersion, kubernetesModule = selectKubernetes(os.Getenv("KUBERNETES"))

func selectKubernetes(age string) (version, module string) {
	if age == "oldest" {
		return "v1.34.4", "kubernetes-oldest"
	}
	return "v1.37.2", "kubernetes"
}

// Clients such as Knative read the server's version and refuse v0.0.0.
var kubernetesLDFlags = stripped +
	" -X " + versionVar + ".gitVersion=" + KubernetesVersion +
	" -X " + versionVar + ".gitMajor=1" +
	" -X " + versionVar + ".gitMinor=" + strings.Split(KubernetesVersion, ".")[1] +
	" -X " + versionVar + ".gitCommit=unknown" +
	" -X " + versionVar + ".buildDate=1970-01-01T00:00:00Z"

// catalog has all programs except runc and nft, which need C libraries.
var catalog = []Binary{
	etcd("etcd-v3.6.16", "etcd-v3.6"),
	etcd("etcd-v3.7.3", "etcd-v3.7"),
	etcd("etcd-v3.5.35", "etcd-v3.5"),
	etcd("etcd-v3.5.24", "etcd-v3.5-old"),

	kubernetes("kube-apiserver"),
	kubernetes("kube-controller-manager"),
	kubernetes("kube-scheduler"),
	kubernetes("kubectl"),
	kubernetes("kubelet"),
	kubernetes("kube-proxy"),
	containerd("containerd"),
	containerd("containerd-shim-runc-v2"),
	containerd("ctr"),
	network("bridge", "main/bridge"),
	network("loopback", "main/loopback"),
	network("host-local", "ipam/host-local"),
	{Name: "pause", Module: "containerd", Package: "./pause", LDFlags: stripped},
	{Name: "coredns", Module: "coredns", Package: "./server", LDFlags: stripped},

	network("ptp", "main/ptp"),
	{Name: "firewall", Module: "kube-router", Package: "./firewall", LDFlags: stripped},

	{Name: "helm", Module: "helm", Package: "helm.sh/helm/v4/cmd/helm", LDFlags: stripped},

	knative("serving", "activator"),
	knative("serving", "autoscaler"),
	knative("serving", "controller"),
	knative("serving", "queue"),
	knative("serving", "webhook"),
	knative("eventing", "broker/filter"),
	knative("eventing", "broker/ingress"),
	knative("eventing", "controller"),
	knative("eventing", "in_memory/channel_controller"),
	knative("eventing", "in_memory/channel_dispatcher"),
	knative("eventing", "mtchannel_broker"),
	knative("eventing", "webhook"),
}

func etcd(name, module string) Binary {
	return Binary{Name: name, Module: module, Package: "go.etcd.io/etcd/server/v3", LDFlags: stripped}
}

func kubernetes(name string) Binary {
	return Binary{Name: name, Module: kubernetesModule, Package: "k8s.io/kubernetes/cmd/" + name, LDFlags: kubernetesLDFlags}
}

func containerd(name string) Binary {
	return Binary{Name: name, Module: "containerd", Package: "github.com/containerd/containerd/v2/cmd/" + name,
		LDFlags: stripped + " -X github.com/containerd/containerd/v2/version.Version=v2.4.3"}
}

func network(name, plugin string) Binary {
	return Binary{Name: name, Module: "containerd", Package: "github.com/containernetworking/plugins/plugins/" + plugin, LDFlags: stripped}
}

// knative names a program after its image in the manifests, for example serving-queue.
func knative(part, command string) Binary {
	return Binary{Name: part + "-" + strings.ReplaceAll(command, "/", "-"), Module: part, Package: "knative.dev/" + part + "/cmd/" + command, LDFlags: stripped}
}
