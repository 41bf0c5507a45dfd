package install

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
)

const installGuide = "https://github.com/etcdroll/etcdroll/blob/main/docs/install.md"

const configGuide = "https://github.com/etcdroll/etcdroll/blob/main/config/README.md"

const neverStarts = ", so a rollout would never start"

// SeveralNamespaces explains how one installation manages several namespaces.
const SeveralNamespaces = configGuide + "#several-namespaces"

// NotInstalled is the finding for a namespace without a whole etcdroll. It advises a new installation
// only if there is no trace of another one, whose settings it would overwrite.
func (in *Installation) NotInstalled() check.Finding {
	flags, namespace := in.cluster.Flags, in.cluster.Namespace
	found := check.Finding{Severity: check.Stop, Code: "NotInstalled",
		What: fmt.Sprintf("etcdroll is not installed for namespace %s"+neverStarts, namespace)}
	switch {
	case in.Settings.Watches(namespace) == snapshot.No:
		found.Remedy = in.AddNamespace(namespace)
	case in.hasLostItsRelease():
		found.Remedy = "nothing is left in namespace " + in.Namespace + ", where Helm had kept the release " + in.installer.release +
			". Install it again under these names, and add your earlier values: " + installGuide
		// make install knows only this release, and only the current context.
		if flags == "" && in.installer.release == "etcdroll" {
			found.Commands = []string{"make install NAMESPACE=" + in.Namespace + " SET='namespaces={" + namespace + "}'"}
		}
	case in.HasObjects:
		found = in.Restore(found)
		found.Unproven = len(found.Commands) > 0 // the pods must still start
	case in.hasHiddenObjects:
		found.Remedy = "you may not see whether parts of an installation are left, so ask an administrator to run: " + flags.DoctorCommand(namespace)
	case len(in.others) > 0:
		found.Remedy = "etcdroll runs in namespace " + strings.Join(slices.Compact(slices.Sorted(slices.Values(in.others))), ", ") +
			", so add " + namespace + " to its chart value namespaces (" +
			SeveralNamespaces + "). To check that installation, run: " + flags.DoctorCommand(in.others[0])
	default:
		found.Remedy = "if etcdroll runs in another namespace, add this one to its namespaces (" + SeveralNamespaces +
			"). For a new installation, from a clone: " + installGuide
		makeInstall := "make install NAMESPACE=" + in.Namespace
		if flags == "" { // otherwise it would install into another cluster
			found.Commands = []string{makeInstall}
		}
		found.Commands = append(found.Commands, in.WaitForPod(FunctionName), in.WaitForPod(TriggerName))
	}
	return found
}

// hasLostItsRelease says that the namespace of a Helm release was deleted, and only its objects elsewhere are left.
func (in *Installation) hasLostItsRelease() bool {
	return in.installer.tool == helm && in.Namespace != in.cluster.Namespace && !in.hasObjectsAtHome && !in.hasHiddenObjects
}

// AddNamespace says how to let the installation manage one more namespace.
func (in *Installation) AddNamespace(namespace string) string {
	return in.Change("add "+namespace+" to namespaces", "use the component namespaces in your kustomization") + ": " + SeveralNamespaces
}

// Kubectl returns a kubectl command for the namespace of the installation.
func (in *Installation) Kubectl(format string, args ...any) string {
	return in.cluster.Flags.Kubectl(in.Namespace, format, args...)
}

// WaitForPod returns the command that waits until a Deployment of etcdroll has its pods.
func (in *Installation) WaitForPod(deployment string) string {
	return in.Kubectl("rollout status deployment/%s --timeout=5m", deployment)
}

// NotRunning reports each Deployment of etcdroll that has no available pod, and a Knative Service that is not Ready.
func (in *Installation) NotRunning() (list []check.Finding) {
	for _, deployment := range in.unavailable {
		list = append(list, check.Finding{Severity: check.Stop, Code: "NotRunning", Unproven: true,
			What:     fmt.Sprintf("Deployment %s in namespace %s has no available pod"+neverStarts, deployment, in.Namespace),
			Remedy:   "if it has 0 replicas, scale it up. Then wait for the pod with the command. If none starts, run: " + in.Kubectl("describe pods -l app.kubernetes.io/name=%s", deployment),
			Commands: []string{in.WaitForPod(deployment)}})
	}
	if in.Knative != nil && in.Knative.WhyNotReady() != "" {
		const service = "services.serving.knative.dev/" + FunctionName
		list = append(list, check.Finding{Severity: check.Stop, Code: "NotRunning", Unproven: true,
			What:     fmt.Sprintf("Knative Service %s in namespace %s is not Ready (%s)", FunctionName, in.Namespace, in.Knative.WhyNotReady()),
			Remedy:   "wait for it with the command. If it stays so, run: " + in.Kubectl("describe %s", service),
			Commands: []string{in.Kubectl("wait %s --for=condition=Ready --timeout=5m", service)}})
	}
	return list
}
