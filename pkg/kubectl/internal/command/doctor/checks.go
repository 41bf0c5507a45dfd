package doctor

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/install"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// runChecks returns the result of each check, in the order in which a person solves
// the problems. So it names missing parts before pods that do not start without them.
func (e *examination) runChecks(ctx context.Context) (list []check.Finding, err error) {
	record := func(name string, found []check.Finding, ifNone string) {
		if len(found) == 0 && ifNone != "" {
			found = []check.Finding{{Severity: check.Passed, Code: "Passed", What: ifNone}}
		}
		list = append(list, check.Worded(e.Flags, named(name, found)...)...)
	}
	in := e.installation
	installed := in.Found == snapshot.Yes || in.ForOthers
	record("Installed", e.checkInstalled(), "both programs of etcdroll, the trigger and the function, are installed in namespace "+in.Namespace)
	// The RoleBinding names the ServiceAccounts, but the user may not look into their namespace.
	if in.Found == snapshot.Unknown && in.Namespace != e.Namespace {
		record("Accounts", e.checkRights(), "the trigger and the function have their permissions in namespace "+e.Namespace)
	}
	if installed {
		record("Accounts", e.checkAccounts(ctx), "both have their ServiceAccount and their permissions")
		record("Namespaces", e.checkOtherNamespaces(ctx), "")
		record("Versions", e.checkVersions(), "both run version "+e.version(install.TriggerName))
		record("Sink", e.checkSink(ctx), "the trigger has the address of the function")
		record("Pods", e.checkPods(), "both are available, and none of their pods runs an old version")
	}
	if installed && in.Settings.ElectsLeader() {
		record("Lease", e.checkLease(ctx), "the trigger watches the StatefulSets")
	}
	record("Served", e.checkServed(), "each StatefulSet with the label "+keys.LabelManaged+" has an installation of etcdroll")
	record("Forgotten", e.checkForgotten(), "no StatefulSet is locked without reason")
	// The dry run needs only permissions in the namespace of the StatefulSets, so the user need not see the trigger.
	if in.Found == snapshot.Unknown || installed && in.Settings.ReviewsEvictions() {
		record("Evictions", e.checkEvictions(ctx), "the API server asks the trigger before it evicts a pod")
	}
	record("Writes", e.checkWrites(ctx), "")
	record("Loops", e.checkLoops(), "")
	record("Network", e.checkNetwork(ctx), "")
	record("Drains", e.checkDrains(), "")
	if slices.ContainsFunc(e.managed, func(set *appsv1.StatefulSet) bool { return plugin.IsAppliedByFlux(set) }) {
		record("Flux", e.checkFlux(), "Flux leaves the labels and annotations of etcdroll alone")
	}
	record("", checkEach(e.managed, func(set *appsv1.StatefulSet) []check.Finding { return e.checkSet(ctx, set) }), "")
	if in.Found != snapshot.No {
		protections := in.Protections(ctx)
		if protections.AreOn("repairPods", "setCurrentRevision") {
			record("Repair", nil, "etcdroll may give a new template to a broken member")
		}
		if protections.AreOn("lockPolicy") {
			record("Lock", nil, "an admission policy protects the lock")
		}
		record("Off", in.NoteAbout(protections), "")
	}
	return list, e.err
}

// named gives each finding the name of its check, unless it has one.
func named(name string, found []check.Finding) []check.Finding {
	return lookup.Map(found, func(f check.Finding) check.Finding {
		f.Check = cmp.Or(f.Check, name)
		return f
	})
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
	case in.Found == snapshot.Unknown:
		return []check.Finding{e.noRight("see whether etcdroll runs in namespace " + in.Namespace)}
	case in.ForOthers: // checkServed reports the StatefulSets for which this is a problem
		return []check.Finding{{Severity: check.Note, Code: "ManagesOtherNamespaces",
			What:   "etcdroll runs in namespace " + in.Namespace + ", but manages only other namespaces",
			Remedy: "to check one of them, add -n NAMESPACE"}}
	case in.Found == snapshot.No:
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
		case snapshot.No:
			list = append(list, e.accountMissing(name))
		case snapshot.Unknown:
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
	rights := map[snapshot.Answer][]string{}
	for _, r := range e.installation.Rights {
		rights[r.Allowed] = append(rights[r.Allowed], fmt.Sprintf("%s: %s %s", r.Account, r.Verb, r.Resource))
	}
	if len(rights[snapshot.No]) > 0 {
		list = append(list, e.installation.Restore(check.Finding{Severity: check.Stop, Code: "RightMissing",
			What: fmt.Sprintf("permissions are missing in namespace %s (%s)", e.Namespace, strings.Join(rights[snapshot.No], ", "))}))
	}
	if len(rights[snapshot.Unknown]) > 0 {
		list = append(list, e.noRight("check what the trigger and the function may do (create localsubjectaccessreviews)"))
	}
	return list
}

// version returns the tag of the program's image, or "" if the image does not name a version.
func (e *examination) version(program string) string {
	for _, container := range e.installation.Pods[program].Containers {
		if tag := podspec.ImageOf(&container).Tag; tag != "latest" {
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

const (
	// longestHandover gives a waiting trigger two tries to take a Lease that another has given back.
	longestHandover = 10 * time.Second
	readLeaseEvery  = 500 * time.Millisecond
)

// checkLease reports if no trigger works. Of several triggers, only the one that holds the Lease sends
// events, and it renews the Lease as long as it runs. Between two holders, the check waits for the second.
func (e *examination) checkLease(ctx context.Context) []check.Finding {
	for start := time.Now(); time.Since(start) < longestHandover; time.Sleep(readLeaseEvery) {
		lease, err := e.Client.CoordinationV1().Leases(e.installation.Namespace).Get(ctx, install.TriggerName, metav1.GetOptions{})
		exists := e.exists(err)
		if exists == snapshot.Unknown {
			return []check.Finding{e.noRight("see Lease " + install.TriggerName)}
		}
		if exists == snapshot.No || !install.IsRenewed(lease.Spec, e.Clock()) {
			break
		}
		if ptr.Deref(lease.Spec.HolderIdentity, "") != "" {
			return nil
		}
	}
	return []check.Finding{{Severity: check.Stop, Code: "NoLeaseHolder",
		What:   "no trigger watches the StatefulSets, so no rollout begins. The Lease " + install.TriggerName + " has no holder",
		Remedy: "look for the reason in the log of the trigger, and run: " + e.triggerLog()}}
}
