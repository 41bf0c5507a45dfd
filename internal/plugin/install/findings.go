package install

import (
	"fmt"

	"github.com/etcdroll/etcdroll/internal/plugin"
	"github.com/etcdroll/etcdroll/internal/plugin/check"
)

// SeveralNamespaces explains how one installation manages several namespaces.
const SeveralNamespaces = "https://github.com/etcdroll/etcdroll/blob/main/config/README.md#several-namespaces"

// NotInstalled is the finding for a namespace without etcdroll, with the commands that install it.
func (in *Installation) NotInstalled(flags plugin.ClusterFlags, namespace string) check.Finding {
	install := flags.AddTo(fmt.Sprintf("kubectl kustomize https://github.com/etcdroll/etcdroll//config/direct | sed 's/namespace: etcd$/namespace: %s/' | kubectl apply -f -", in.Namespace))
	if in.HelmRelease != "" {
		install = in.RestoreRelease(flags)
	}
	return check.Finding{Severity: check.Stop, Code: "NotInstalled", What: fmt.Sprintf("etcdroll is not installed for namespace %s, so a rollout would never start", namespace),
		Remedy:   "install it with the commands. If one installation serves several namespaces, add this one to its list instead: " + SeveralNamespaces,
		Commands: []string{install, in.waitForPod(flags, FunctionName), in.waitForPod(flags, TriggerName)}}
}

// waitForPod returns the command that waits until a Deployment of etcdroll has its pods.
func (in *Installation) waitForPod(flags plugin.ClusterFlags, deployment string) string {
	return flags.Kubectl(in.Namespace, "rollout status deployment/%s --timeout=5m", deployment)
}

// NotRunning reports each Deployment of etcdroll that has no available pod.
func (in *Installation) NotRunning(flags plugin.ClusterFlags) (list []check.Finding) {
	for _, deployment := range in.unavailable {
		list = append(list, check.Finding{Severity: check.Stop, Code: "NotRunning", Unproven: true,
			What:     fmt.Sprintf("Deployment %s in namespace %s has no available pod, so a rollout would never start", deployment, in.Namespace),
			Remedy:   "wait for the pod with the command. If none starts, run: " + flags.Kubectl(in.Namespace, "describe pods -l app.kubernetes.io/name=%s", deployment),
			Commands: []string{in.waitForPod(flags, deployment)}})
	}
	return list
}
