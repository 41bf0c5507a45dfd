package install

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// tool is what has installed etcdroll. Advice must go through it: it undoes a change by another tool, or fails on it.
// A later one wins, because it can drive an earlier one. For example, Flux and Pulumi also make Helm releases.
type tool int

const (
	byHand tool = iota // kubectl or kustomize, or nothing is installed
	otherTool
	helm
	pulumi
	argoCD
	flux
)

// installer is the tool that has installed etcdroll, as the objects of the installation show it.
type installer struct {
	tool               tool
	name               string // only for Flux and Argo CD
	release, namespace string // only for Helm
}

// installerOf reads the marks that the tools leave on their objects.
func installerOf(o metav1.Object) installer {
	labels, annotations := o.GetLabels(), o.GetAnnotations()
	managedBy := strings.ToLower(labels["app.kubernetes.io/managed-by"])
	writtenBy := func(prefix string) bool {
		return slices.ContainsFunc(o.GetManagedFields(), func(e metav1.ManagedFieldsEntry) bool { return strings.HasPrefix(e.Manager, prefix) })
	}
	release := annotations["meta.helm.sh/release-name"]
	switch {
	case plugin.IsAppliedByFlux(o), labels["helm.toolkit.fluxcd.io/name"] != "":
		return installer{tool: flux, name: "Flux"}
	// Before version 3, Argo CD's only label is app.kubernetes.io/instance, which other tools use too.
	case annotations["argocd.argoproj.io/tracking-id"] != "", labels["argocd.argoproj.io/instance"] != "", writtenBy("argocd-"):
		return installer{tool: argoCD, name: "Argo CD"}
	case managedBy == "pulumi", writtenBy("pulumi-"):
		return installer{tool: pulumi}
	case release != "":
		return installer{tool: helm, release: release, namespace: annotations["meta.helm.sh/release-namespace"]}
	case managedBy != "" && !strings.HasPrefix(managedBy, "kustomize"):
		return installer{tool: otherTool}
	}
	return installer{}
}

// ByKubectl says that no known deployment tool would undo a change of the object.
func ByKubectl(object metav1.Object) bool { return installerOf(object).tool <= otherTool }

// record notes that the object belongs to the installation.
func (in *Installation) record(o metav1.Object) {
	in.HasObjects = true
	in.hasObjectsAtHome = in.hasObjectsAtHome || o.GetNamespace() == in.Namespace
	if found := installerOf(o); found.tool > in.installer.tool {
		in.installer = found
	}
}

// ByHand reports whether kubectl may change the objects of the installation, because no other tool owns them.
func (in *Installation) ByHand() bool { return in.installer.tool == byHand }

// Restore gives the finding about a deleted or changed object the remedy that applies the installation again.
func (in *Installation) Restore(found check.Finding) check.Finding {
	found.Remedy, found.Commands = map[tool]string{
		byHand:    "apply your manifests or your kustomization of etcdroll again: " + configGuide + "#install",
		otherTool: "apply etcdroll again with the tool that has installed it",
		helm:      "restore the Helm release with the command",
		pulumi:    "run pulumi up --refresh in the stack that installs etcdroll",
		argoCD:    "sync the Argo CD Application that installs etcdroll",
		flux:      "reconcile the Flux Kustomization that installs etcdroll, or its HelmRelease with --force",
	}[in.installer.tool], nil
	if in.installer.tool == helm {
		found.Commands = []string{in.restoreRelease()}
	}
	return found
}

// restoreRelease returns a Helm command that creates the deleted objects of etcdroll again. It rolls
// the release back to its latest revision. If kubectl created the objects, the next helm upgrade could
// end with a conflict.
func (in *Installation) restoreRelease() string {
	command := "helm" + in.cluster.Flags.ForHelm() + " -n " + plugin.ShellWord(cmp.Or(in.installer.namespace, in.Namespace))
	return fmt.Sprintf(`%[1]s rollback %[2]s "$(%[1]s history %[2]s --max 1 | awk 'END {print $1}')"`, command, plugin.ShellWord(in.installer.release))
}

// Change says where to change a setting of the installation. value says what to do in the values of the chart, such as
// "set lockPolicy=true", and withKustomize is the whole advice for config/.
func (in *Installation) Change(value, withKustomize string) string {
	either := value + " in the values of the chart, or " + withKustomize
	switch in.installer.tool {
	case helm:
		return value + " in the values of the Helm release " + in.installer.release + ", and upgrade it"
	case pulumi:
		return value + " in the chart values of the Pulumi program that installs etcdroll, and run pulumi up"
	case argoCD, flux:
		return "in the source from which " + in.installer.name + " installs etcdroll, " + either
	default:
		return either
	}
}
