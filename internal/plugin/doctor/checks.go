package doctor

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/etcdroll/etcdroll/internal/plugin"
	"github.com/etcdroll/etcdroll/internal/plugin/check"
	"github.com/etcdroll/etcdroll/internal/plugin/install"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// judgeInstallation returns the result of each check, in the order in which a person solves
// the problems. So it names missing parts before pods that do not start without them.
func judgeInstallation(facts doctorFacts) []check.Finding {
	type row struct {
		name  string
		ok    string // printed if the check finds nothing
		when  bool
		check func(doctorFacts) []check.Finding
	}
	const always = true
	installed := facts.installation.Found == guard.Yes
	mayBeInstalled := facts.installation.Found != guard.No
	usesFlux := slices.ContainsFunc(facts.sets, func(set appsv1.StatefulSet) bool { return isManagedUnderFlux(&set) })
	needsLease := facts.settings.first("--leader-elect", "ETCDROLL_LEADER_ELECT") != "false" // a single trigger needs none
	var list []check.Finding
	for _, c := range []row{
		{"Installed", "both programs of etcdroll, the trigger and the function, are installed in namespace " + facts.installation.Namespace, always, checkInstalled},
		{"Accounts", "both have their ServiceAccount and their rights", installed, checkAccounts},
		{"Versions", "both run version " + facts.version(install.TriggerName), installed, checkVersions},
		{"Sink", "the trigger sends its events to the function", installed, checkSink},
		{"Pods", "the pods of both are available, and none runs an old version", installed, checkPods},
		{"Lease", "the trigger watches the StatefulSets", installed && needsLease, checkLease},
		{"Served", "each StatefulSet with the label " + events.LabelManaged + " has an installation of etcdroll", always, checkServed},
		{"Forgotten", "no StatefulSet is locked without reason", always, checkForgotten},
		{"Evictions", "the API server asks the trigger before it evicts a pod", installed && facts.settings.reviewsEvictions(), checkEvictions},
		{"Flux", "Flux leaves the labels and annotations of etcdroll alone", usesFlux, checkFlux},
		{"Repair", "etcdroll may give a new template to a broken member", mayBeInstalled, func(f doctorFacts) []check.Finding { return f.repairNotes }},
		{"Lock", "an admission policy protects the lock", mayBeInstalled, func(f doctorFacts) []check.Finding { return f.lockNotes }},
	} {
		if !c.when {
			continue
		}
		found := c.check(facts)
		if len(found) == 0 {
			found = []check.Finding{{Severity: check.Passed, Code: "Passed", What: c.ok}}
		}
		for _, f := range found {
			f.Check = c.name
			list = append(list, f)
		}
	}
	return list
}

// kubectl returns a kubectl command for the namespace of the installation.
func (f doctorFacts) kubectl(format string, args ...any) string {
	return f.flags.Kubectl(f.installation.Namespace, format, args...)
}

// noRight returns the finding of a check that failed because the user lacks a right. The text says
// what the user may not do.
func (f doctorFacts) noRight(to string) check.Finding {
	return check.Finding{Severity: check.Unknown, Code: "NotChecked", What: "you have no right to " + to, Remedy: "ask an administrator to run: " + f.flags.DoctorCommand(f.namespace)}
}

// checkInstalled reports which part of etcdroll is missing.
func checkInstalled(facts doctorFacts) []check.Finding {
	in := facts.installation
	_, hasDeployment := in.Pods[install.FunctionName]
	switch {
	case in.Found == guard.Unknown:
		return []check.Finding{facts.noRight("see whether etcdroll runs in namespace " + in.Namespace)}
	case in.Found == guard.No:
		list := []check.Finding{in.NotInstalled(facts.flags, facts.namespace)}
		list[0].What += " (" + in.Missing + ")"
		list[0].Remedy = "to check another namespace, add -n NAMESPACE. To use etcdroll here, " + list[0].Remedy
		return list
	case !hasDeployment:
		return []check.Finding{facts.withHelmRemedy(check.Finding{Severity: check.Unknown, Code: "NoFunctionDeployment", What: "the function has no Deployment. If you use Knative, this is correct",
			Remedy: "check that the Knative Service is ready: " + facts.kubectl("get services.serving.knative.dev %s", install.FunctionName)})}
	}
	return nil
}

// checkPods reports Deployments whose pods are not all available and of the new version.
// Kubernetes keeps a pod of the old version if the new one does not start.
func checkPods(facts doctorFacts) []check.Finding {
	list := facts.installation.NotRunning(facts.flags)
	for _, name := range facts.installation.Updating {
		list = append(list, check.Finding{Severity: check.Stop, Code: "Updating", What: "Deployment " + name + " has a pod that is of an old version or not available",
			Remedy:   "wait for the pods with the command. If one does not start, run: " + facts.kubectl("describe pods -l app.kubernetes.io/name=%s", name),
			Commands: []string{facts.kubectl("rollout status deployment/%s --timeout=5m", name)}})
	}
	return list
}

// checkAccounts reports ServiceAccounts of etcdroll that are missing or lack a right.
func checkAccounts(facts doctorFacts) []check.Finding {
	var list []check.Finding
	for _, name := range []string{install.TriggerName, install.FunctionName} {
		switch facts.accountExists[name] {
		case guard.No:
			// The API server refuses the running pods, because their tokens belong to the deleted ServiceAccount.
			list = append(list, check.Finding{Severity: check.Stop, Code: "AccountMissing", What: "ServiceAccount " + name + " is missing, so its pods have no access to the API server",
				Remedy: "create it, and start new pods, with the commands", Commands: []string{facts.kubectl("create serviceaccount %s", name), facts.kubectl("rollout restart deployment/%s", name)}})
		case guard.Unknown:
			list = append(list, facts.noRight("see ServiceAccount "+name))
		}
	}
	rights := map[guard.Answer][]string{}
	for _, r := range facts.installation.Rights {
		rights[r.Allowed] = append(rights[r.Allowed], fmt.Sprintf("%s: %s %s", r.Account, r.Verb, r.Resource))
	}
	if len(rights[guard.No]) > 0 {
		list = append(list, facts.withHelmRemedy(check.Finding{Severity: check.Stop, Code: "RightMissing", What: fmt.Sprintf("rights are missing in namespace %s (%s)", facts.namespace, strings.Join(rights[guard.No], ", ")),
			Remedy: "apply the manifests of etcdroll again: https://github.com/etcdroll/etcdroll/blob/main/config/README.md#install"}))
	}
	if len(rights[guard.Unknown]) > 0 {
		list = append(list, facts.noRight("check what the trigger and the function may do (create localsubjectaccessreviews)"))
	}
	return list
}

// withHelmRemedy changes the remedy of a finding about a deleted object, if etcdroll was installed with
// Helm. One command then creates the object again.
func (f doctorFacts) withHelmRemedy(found check.Finding) check.Finding {
	if f.installation.HelmRelease != "" {
		found.Remedy, found.Commands = "restore the Helm release with the command", []string{f.installation.RestoreRelease(f.flags)}
	}
	return found
}

// version returns the tag of the program's image, or "" if the image does not name a version.
func (f doctorFacts) version(program string) string {
	for _, container := range f.installation.Pods[program].Containers {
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
func checkVersions(facts doctorFacts) []check.Finding {
	trigger, function := facts.version(install.TriggerName), facts.version(install.FunctionName)
	switch {
	case trigger == "" || function == "":
		return []check.Finding{{Severity: check.Note, Code: "VersionsNotChecked", What: "the versions of the trigger and the function were not compared, because the tags of their images do not show them"}}
	case trigger != function:
		return []check.Finding{{Severity: check.Stop, Code: "VersionsDiffer", What: fmt.Sprintf("the trigger runs version %s, and the function %s", trigger, function),
			Remedy: "set the same version for both images, with image.tag in the values of the chart or newTag in your kustomization"}}
	}
	return nil
}

// checkSink reports an address to which the trigger sends its events, if it is not the function's.
func checkSink(facts doctorFacts) []check.Finding {
	sink := facts.settings.first("--sink", "K_SINK", "ETCDROLL_SINK")
	host := ""
	if address, err := url.Parse(sink); err == nil {
		host = address.Hostname()
	}
	// The host is SERVICE, SERVICE.NAMESPACE or SERVICE.NAMESPACE.svc.cluster.local. If the namespace is missing, it is
	// that of the trigger.
	parts := strings.Split(host+"."+facts.installation.Namespace, ".")
	service, namespace := parts[0], parts[1]
	switch {
	case service == install.FunctionName && namespace == facts.installation.Namespace:
		return nil
	case sink == unreadable:
		return []check.Finding{facts.noRight("see where the trigger sends its events")}
	case strings.Contains(host, "broker-ingress"):
		return []check.Finding{{Severity: check.Unknown, Code: "BrokerNotChecked", What: "the trigger sends its events to a broker of Knative, which this command does not check",
			Remedy: "check that all of these are ready: " + facts.kubectl("get brokers.eventing.knative.dev,triggers.eventing.knative.dev")}}
	}
	return []check.Finding{{Severity: check.Stop, Code: "WrongSink", What: fmt.Sprintf("the trigger sends its events to %q, which is not the function", sink),
		Remedy:   "set the address with the command. If the trigger has the flag --sink or the variable K_SINK, remove them",
		Commands: []string{facts.kubectl("set env deployment/%s ETCDROLL_SINK=http://%s", install.TriggerName, install.FunctionName)}}}
}

// isRenewed reports whether a program holds the Lease and has renewed it in time.
func isRenewed(lease coordinationv1.LeaseSpec, now time.Time) bool {
	if ptr.Deref(lease.HolderIdentity, "") == "" || lease.RenewTime == nil || lease.LeaseDurationSeconds == nil {
		return false
	}
	const clockTolerance = time.Minute // the clock of this machine may be ahead of the trigger's clock
	ends := lease.RenewTime.Add(time.Duration(*lease.LeaseDurationSeconds) * time.Second)
	return now.Before(ends.Add(clockTolerance))
}

// checkLease reports if no trigger works. Of several triggers, only the one that holds the Lease sends
// events, and it renews the Lease as long as it runs.
func checkLease(facts doctorFacts) []check.Finding {
	switch {
	case facts.leaseExists == guard.Unknown:
		return []check.Finding{facts.noRight("see Lease " + install.TriggerName)}
	case facts.leaseExists == guard.Yes && isRenewed(facts.lease.Spec, facts.now):
		return nil
	}
	return []check.Finding{{Severity: check.Stop, Code: "NoLeaseHolder", What: "no trigger watches the StatefulSets, so no rollout begins. The Lease " + install.TriggerName + " has no holder",
		Remedy: "look for the reason in the log of the trigger, and run: " + facts.kubectl("logs deployment/%s --tail=20", install.TriggerName)}}
}

// checkEvictions reports if the API server does not ask the trigger before it evicts a pod. It asks only
// if the webhook is registered, and the registration has the certificate of the trigger.
func checkEvictions(facts doctorFacts) []check.Finding {
	switch facts.webhookExists {
	case guard.Unknown:
		return []check.Finding{facts.noRight("see ValidatingWebhookConfiguration " + facts.webhookName())}
	case guard.No:
		return []check.Finding{facts.withHelmRemedy(check.Finding{Severity: check.Stop, Code: "WebhookMissing", What: "ValidatingWebhookConfiguration " + facts.webhookName() + " is missing, so etcdroll does not review node drains",
			Remedy: "install the Helm chart again with evictions=true"})}
	}
	for _, webhook := range facts.webhook.Webhooks {
		if len(webhook.ClientConfig.CABundle) == 0 {
			return []check.Finding{{Severity: check.Stop, Code: "WebhookUntrusted", What: "the API server does not trust the trigger yet, so etcdroll does not review node drains",
				Remedy: "look for the reason in the log of the trigger: " + facts.kubectl("logs deployment/%s --tail=20", install.TriggerName)}}
		}
	}
	return nil
}

// checkServed reports StatefulSets that have the label of etcdroll, although no installation manages
// them.
func checkServed(facts doctorFacts) []check.Finding {
	var list []check.Finding
	if !facts.allNamespaces {
		list = append(list, facts.noRight("list the StatefulSets of all namespaces, so only namespace "+facts.namespace+" was checked"))
	}
	for _, set := range facts.sets {
		name := set.Namespace + "/" + set.Name
		served := facts.served[set.Namespace]
		if !events.IsManaged(set.Labels) || served == guard.Yes {
			continue
		}
		switch {
		case set.Namespace == facts.namespace && facts.installation.Found == guard.No: // checkInstalled has the commands
			list = append(list, check.Finding{Severity: check.Stop, Code: "NotInstalled", What: name + " waits for this installation", Remedy: "install etcdroll as shown above"})
		case served == guard.No:
			list = append(list, check.Finding{Severity: check.Stop, Code: "NamespaceNotServed", What: "changes of the template of " + name + " do not reach its pods, because etcdroll is not installed for its namespace",
				Remedy:   "let Kubernetes update the StatefulSet by itself, with the command. Or install etcdroll for the namespace: " + install.SeveralNamespaces,
				Commands: []string{facts.flags.PluginCommand("remove", set.Namespace, set.Name)}})
		default:
			list = append(list, facts.noRight("see whether etcdroll is installed for "+name))
		}
	}
	return list
}

// checkForgotten reports StatefulSets that have lost the label of etcdroll and are still locked: the
// partition prevents Kubernetes from replacing any pod.
func checkForgotten(facts doctorFacts) []check.Finding {
	var list []check.Finding
	for i := range facts.sets {
		set := &facts.sets[i]
		s := plugin.ReadSet(set)
		runsEtcd := slices.ContainsFunc(set.Spec.Template.Spec.Containers, func(c corev1.Container) bool { return strings.Contains(c.Image, "etcd") })
		forEtcdroll := plugin.IsMarked(set) || runsEtcd // a StatefulSet of another program may have a partition for its own reasons
		if s.LockedByPartition() && forEtcdroll && !s.Managed {
			list = append(list, check.Finding{Severity: check.Stop, Code: "LockedButUnmanaged", What: fmt.Sprintf("changes of the template of %s/%s do not reach its pods, because it is still locked, and etcdroll does not manage it", s.Namespace, s.Name),
				Remedy: "let Kubernetes update the StatefulSet by itself, with the command", Commands: []string{facts.flags.PluginCommand("remove", s.Namespace, s.Name)}})
		}
	}
	return list
}

func isManagedUnderFlux(set *appsv1.StatefulSet) bool {
	return events.IsManaged(set.Labels) && plugin.IsAppliedByFlux(set)
}

// checkFlux reports labels and annotations of etcdroll that Flux removes with its next apply.
func checkFlux(facts doctorFacts) []check.Finding {
	var list []check.Finding
	for i := range facts.sets {
		set := &facts.sets[i]
		keys := plugin.KeysThatFluxRemoves(set)
		if len(keys) == 0 || !isManagedUnderFlux(set) {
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
			Commands: []string{facts.flags.PluginCommand(verb, set.Namespace, set.Name)}})
	}
	return list
}
