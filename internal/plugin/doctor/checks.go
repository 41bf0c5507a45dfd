package doctor

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/plugin"
	"github.com/etcdroll/etcdroll/internal/plugin/check"
	"github.com/etcdroll/etcdroll/internal/plugin/install"
	"github.com/etcdroll/etcdroll/internal/state/ownership"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// runChecks returns the result of each check, in the order in which a person solves
// the problems. So it names missing parts before pods that do not start without them.
func (e *examination) runChecks(ctx context.Context) (list []check.Finding, err error) {
	report := func(name string, found []check.Finding, ifNone string) {
		if len(found) == 0 && ifNone != "" {
			found = []check.Finding{{Severity: check.Passed, Code: "Passed", What: ifNone}}
		}
		for _, finding := range found {
			finding.Check = cmp.Or(finding.Check, name)
			list = append(list, finding)
		}
	}
	in := e.installation
	installed := in.Found == guard.Yes || in.ForOthers
	report("Installed", e.checkInstalled(), "both programs of etcdroll, the trigger and the function, are installed in namespace "+in.Namespace)
	// The RoleBinding names the ServiceAccounts, but the user may not look into their namespace.
	if in.Found == guard.Unknown && in.Namespace != e.Namespace {
		report("Accounts", e.checkRights(), "the trigger and the function have their permissions in namespace "+e.Namespace)
	}
	if installed {
		report("Accounts", e.checkAccounts(ctx), "both have their ServiceAccount and their permissions")
		report("Namespaces", e.checkOtherNamespaces(ctx), "")
		report("Versions", e.checkVersions(), "both run version "+e.version(install.TriggerName))
		report("Sink", e.checkSink(ctx), "the trigger sends its events to the function")
		pods := "the pods of both are available, and none runs an old version"
		if in.Knative != nil {
			pods = "the pods of the trigger are available and up to date, and the Knative Service is Ready, which needs no pod"
		}
		report("Pods", e.checkPods(), pods)
	}
	if installed && in.Settings.ElectsLeader() {
		report("Lease", e.checkLease(ctx), "the trigger watches the StatefulSets")
	}
	report("Served", e.checkServed(), "each StatefulSet with the label "+events.LabelManaged+" has an installation of etcdroll")
	report("Forgotten", e.checkForgotten(), "no StatefulSet is locked without reason")
	// The dry run needs only permissions in the namespace of the StatefulSets, so the user need not see the trigger.
	if in.Found == guard.Unknown || installed && in.Settings.ReviewsEvictions() {
		report("Evictions", e.checkEvictions(ctx), "the API server asks the trigger before it evicts a pod")
	}
	report("Writes", e.checkWrites(ctx), "")
	report("Loops", e.checkLoops(), "")
	report("Network", e.checkNetwork(ctx), "")
	report("Drains", e.checkDrains(), "")
	if slices.ContainsFunc(e.managed, func(set *appsv1.StatefulSet) bool { return plugin.IsAppliedByFlux(set) }) {
		report("Flux", e.checkFlux(), "Flux leaves the labels and annotations of etcdroll alone")
	}
	for _, set := range e.managed {
		report("Jobs", e.installations[set.Namespace].Mistakes(ctx, e.In(set.Namespace), set), "")
		report("Rehearsal", e.checkRehearsal(ctx, set), "")
		report("Nodes", e.checkNodes(ctx, set), "")
		report("Claims", e.checkClaims(ctx, set), "")
	}
	if in.Found != guard.No {
		report("Repair", in.RepairNotes(ctx), "etcdroll may give a new template to a broken member")
		report("Lock", in.LockNotes(ctx), "an admission policy protects the lock")
		report("Off", in.OffNotes(ctx), "")
	}
	return list, e.err
}

func (e *examination) triggerLog() string {
	return e.installation.Kubectl("logs deployment/%s --tail=20", install.TriggerName)
}

// noRight returns the finding of a check that failed because the user lacks a right. The text says
// what the user may not do.
func (e *examination) noRight(to string) check.Finding {
	return check.Finding{Severity: check.Unknown, Code: "NotChecked", What: "you have no permission to " + to, Remedy: "ask an administrator to run: " + e.Flags.DoctorCommand(e.Namespace)}
}

// checkInstalled reports which part of etcdroll is missing.
func (e *examination) checkInstalled() []check.Finding {
	in := e.installation
	_, seesFunction := in.Pods[install.FunctionName]
	switch {
	case in.Found == guard.Unknown:
		return []check.Finding{e.noRight("see whether etcdroll runs in namespace " + in.Namespace)}
	case in.ForOthers: // checkServed reports the StatefulSets for which this is a problem
		return []check.Finding{{Severity: check.Note, Code: "ManagesOtherNamespaces",
			What:   "etcdroll runs in namespace " + in.Namespace + ", but manages only other namespaces",
			Remedy: "to check one of them, add -n NAMESPACE"}}
	case in.Found == guard.No:
		found := in.NotInstalled()
		found.What += " (" + in.Missing + ")"
		if !in.HasObjects {
			found.Remedy += ". To check another namespace, add -n NAMESPACE"
		}
		return []check.Finding{found}
	case !seesFunction:
		found := e.noRight("see whether the function is a Knative Service. It has no Deployment")
		found.Code = "NoFunctionDeployment"
		return []check.Finding{found}
	}
	return nil
}

// checkPods reports Deployments whose pods are not all available and of the new version.
// Kubernetes keeps a pod of the old version if the new one does not start.
func (e *examination) checkPods() []check.Finding {
	list := e.installation.NotRunning()
	for _, name := range e.installation.Updating {
		list = append(list, check.Finding{Severity: check.Stop, Code: "Updating", What: "Deployment " + name + " has a pod that is of an old version or not available",
			Remedy:   "wait for the pods with the command. If one does not start, run: " + e.installation.Kubectl("describe pods -l app.kubernetes.io/name=%s", name),
			Commands: []string{e.installation.WaitForPod(name)}})
	}
	return list
}

// checkAccounts reports ServiceAccounts of etcdroll that are missing or lack a right.
func (e *examination) checkAccounts(ctx context.Context) []check.Finding {
	var list []check.Finding
	for _, name := range []string{install.TriggerName, install.FunctionName} {
		_, err := e.Client.CoreV1().ServiceAccounts(e.installation.Namespace).Get(ctx, name, metav1.GetOptions{})
		switch e.exists(err) {
		case guard.No:
			list = append(list, e.accountMissing(name))
		case guard.Unknown:
			list = append(list, e.noRight("see ServiceAccount "+name))
		}
	}
	if e.installation.ForOthers { // it needs no rights here
		return list
	}
	return append(list, e.checkRights()...)
}

// accountMissing also advises new pods, because the tokens of the running ones belong to the deleted ServiceAccount.
func (e *examination) accountMissing(name string) check.Finding {
	restart := e.installation.Kubectl("rollout restart deployment/%s", name)
	if name == install.FunctionName && e.installation.Knative != nil {
		restart = e.installation.Kubectl("delete pods -l serving.knative.dev/service=%s", name)
	}
	found := check.Finding{Severity: check.Stop, Code: "AccountMissing", What: "ServiceAccount " + name + " is missing, so its pods have no access to the API server",
		Remedy: "create it with the command", Commands: []string{e.installation.Kubectl("create serviceaccount %s", name)}}
	if !e.installation.ByHand() {
		found = e.installation.Restore(found)
	}
	if len(found.Commands) == 0 {
		found.Remedy += ". Then start new pods: " + restart
		return found
	}
	found.Remedy, found.Commands = found.Remedy+". The second one starts new pods", append(found.Commands, restart)
	return found
}

// checkRights needs no permission in the namespace of the installation.
func (e *examination) checkRights() (list []check.Finding) {
	rights := map[guard.Answer][]string{}
	for _, r := range e.installation.Rights {
		rights[r.Allowed] = append(rights[r.Allowed], fmt.Sprintf("%s: %s %s", r.Account, r.Verb, r.Resource))
	}
	if len(rights[guard.No]) > 0 {
		list = append(list, e.installation.Restore(check.Finding{Severity: check.Stop, Code: "RightMissing",
			What: fmt.Sprintf("permissions are missing in namespace %s (%s)", e.Namespace, strings.Join(rights[guard.No], ", "))}))
	}
	if len(rights[guard.Unknown]) > 0 {
		list = append(list, e.noRight("check what the trigger and the function may do (create localsubjectaccessreviews)"))
	}
	return list
}

// version returns the tag of the program's image, or "" if the image does not name a version.
func (e *examination) version(program string) string {
	for _, container := range e.installation.Pods[program].Containers {
		image, _, _ := strings.Cut(container.Image, "@")    // without the digest
		image = image[strings.LastIndexByte(image, '/')+1:] // without the registry, which may have a port
		_, tag, _ := strings.Cut(image, ":")
		if tag != "latest" {
			return tag
		}
	}
	return ""
}

// checkVersions compares the tags of the images. Many installations have images without a
// version in their tag, and work well, so a missing version is only a note.
func (e *examination) checkVersions() []check.Finding {
	trigger, function := e.version(install.TriggerName), e.version(install.FunctionName)
	switch {
	case trigger == "" || function == "":
		return []check.Finding{{Severity: check.Note, Code: "VersionsNotChecked", What: "the versions of the trigger and the function were not compared, because the tags of their images do not show them"}}
	case trigger != function:
		return []check.Finding{{Severity: check.Stop, Code: "VersionsDiffer", What: fmt.Sprintf("the trigger runs version %s, and the function %s", trigger, function),
			Remedy: "use one version for both: " + e.installation.Change("set image.tag", "set newTag in your kustomization")}}
	}
	return nil
}

// wasManaged reports whether etcdroll has ever written to the StatefulSet. If not, the lock is its owner's, and
// remove would let the next template restart the members unguarded.
func wasManaged(set *appsv1.StatefulSet) bool {
	return set.Annotations[events.AnnotationPhase] != "" || set.Annotations[events.AnnotationRollout] != ""
}

// checkServed reports StatefulSets that have the label of etcdroll, although no installation manages
// them.
func (e *examination) checkServed() []check.Finding {
	var list []check.Finding
	for _, set := range e.managed {
		name, in := set.Namespace+"/"+set.Name, e.installations[set.Namespace]
		watched := in.Settings.Watches(set.Namespace)
		found := check.Finding{Severity: check.Stop, Code: "NamespaceNotServed",
			What: "changes of the template of " + name + " do not reach its pods, because etcdroll is not installed for its namespace"}
		switch {
		case in.Found == guard.Yes && watched == guard.Yes:
			continue
		case in.Found != guard.Unknown && watched == guard.No:
			found.Remedy = in.AddNamespace(set.Namespace)
		case in.Found != guard.No:
			found = e.noRight("see whether etcdroll is installed for " + name)
		case set.Namespace == e.Namespace: // checkInstalled has the remedy
			found = check.Finding{Severity: check.Stop, Code: "NotInstalled", What: name + " waits for this installation", Remedy: "install etcdroll as shown above"}
		case wasManaged(set) && !in.HasObjects: // etcdroll was uninstalled
			found.Remedy = "let Kubernetes update the StatefulSet by itself, with the command. Or install etcdroll for the namespace: " + install.SeveralNamespaces
			found.Commands = []string{e.Flags.PluginCommand("remove", set.Namespace, set.Name)}
		default:
			found.Remedy = "to see how to install or repair it, run: " + e.Flags.DoctorCommand(set.Namespace)
		}
		list = append(list, found)
	}
	return list
}

// checkForgotten reports StatefulSets that are locked without the label of etcdroll: the partition prevents
// Kubernetes from replacing any pod. It also reports those that have lost both.
func (e *examination) checkForgotten() []check.Finding {
	var list []check.Finding
	for _, set := range e.sets {
		s := plugin.ReadSet(set)
		runsEtcd := slices.ContainsFunc(set.Spec.Template.Spec.Containers, func(c corev1.Container) bool { return strings.Contains(c.Image, "etcd") })
		forEtcdroll := plugin.IsMarked(set) || runsEtcd // a StatefulSet of another program may have a partition for its own reasons
		adopt := e.Flags.PluginCommand("adopt", s.Namespace, s.Name)
		if ownership.LostLabel(set) && !s.LockedByPartition() {
			list = append(list, check.Finding{Severity: check.Warn, Code: "LabelLost", Commands: []string{adopt},
				What:   fmt.Sprintf("%s/%s has lost the label %s, so Kubernetes replaces its pods without the gates", s.Namespace, s.Name, events.LabelManaged),
				Remedy: "if you want that, run: " + e.Flags.PluginCommand("remove", s.Namespace, s.Name) + ". Otherwise put the label into the manifest, and run the command"})
		}
		if !s.LockedByPartition() || !forEtcdroll || s.Managed {
			continue
		}
		found := check.Finding{Severity: check.Stop, Code: "LockedButUnmanaged",
			What:     fmt.Sprintf("changes of the template of %s/%s do not reach its pods, because its partition locks it, and etcdroll does not manage it", s.Namespace, s.Name),
			Remedy:   "if another tool lowers the partition for its rollouts, retire that tool first. Then let etcdroll manage the StatefulSet, with the command",
			Commands: []string{adopt}}
		if wasManaged(set) {
			found.Remedy = "if it has lost its label by mistake, run: " + adopt + ". Otherwise let Kubernetes update it by itself, with the command"
			found.Commands = []string{e.Flags.PluginCommand("remove", s.Namespace, s.Name)}
		}
		list = append(list, found)
	}
	return list
}

// checkFlux reports labels and annotations of etcdroll that Flux removes with its next apply.
func (e *examination) checkFlux() []check.Finding {
	var list []check.Finding
	for _, set := range e.managed {
		keys := plugin.KeysThatFluxRemoves(set)
		if len(keys) == 0 || !plugin.IsAppliedByFlux(set) {
			continue
		}
		verb := "adopt"
		if events.IsPaused(set.Annotations) { // adopt would advise to end the pause
			verb = "pause"
		}
		list = append(list, check.Finding{Severity: check.Stop, Code: "OldFieldManager",
			What: fmt.Sprintf("Flux removes %s from %s/%s unless Git has them, because the name of their field manager begins with \"kubectl\"",
				strings.Join(keys, ", "), set.Namespace, set.Name),
			Remedy:   "move them to the field manager " + plugin.FieldManager + " with the command",
			Commands: []string{e.Flags.PluginCommand(verb, set.Namespace, set.Name)}})
	}
	return list
}
