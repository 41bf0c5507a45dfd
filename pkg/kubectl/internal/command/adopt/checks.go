package adopt

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/settings"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/install"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// judge returns the findings in the order in which their commands must run.
func judge(facts adoptFacts) []check.Finding {
	if facts.observed.Set.Deleting {
		return []check.Finding{{Severity: check.Stop, Code: "Deleting", What: "the StatefulSet is being deleted"}}
	}
	if facts.lacksOwnConfig() { // the other checks would be wrong without its settings
		return []check.Finding{{Severity: check.Stop, Code: "ConfigNotInFiles", What: fmt.Sprintf("the files lack ConfigMap %s, which configures etcdroll for this StatefulSet", facts.configMap),
			Remedy: "pass the ConfigMap with another -f. To get it from the cluster, run: " + facts.kubectl("get configmap %s -o yaml", facts.configMap)}}
	}
	checks := []func(adoptFacts) []check.Finding{
		checkInstallation, checkSupported, checkMissingFiles, checkConfiguration, checkMemberCertificate, checkClientCertificate,
		checkClientAddress, checkPeers, checkDowntime,
		checkTemplate, checkGates, checkWarnings, checkRunningUpdate, checkPause, checkProbes, checkPreStop, checkImages, checkVersionTag, checkBudget, checkNotes,
		checkMetadata,
	}
	if facts.configIsUnreadable() { // the other checks would be wrong without its settings
		checks = []func(adoptFacts) []check.Finding{
			checkInstallation, checkSupported, checkConfiguration, checkRunningUpdate, checkPause, checkBudget, checkMetadata,
		}
	}
	findings := []check.Finding{}
	for _, check := range checks {
		findings = append(findings, check(facts)...)
	}
	return append(facts.adviseValues(append(findings, checkFlux(facts, findings)...)), facts.notes...)
}

// checkFlux warns that no field manager protects a field that is in Git.
func checkFlux(facts adoptFacts, findings []check.Finding) []check.Finding {
	if !plugin.IsAppliedByFlux(facts.set) || !slices.ContainsFunc(findings, func(f check.Finding) bool { return len(f.Commands) > 0 }) {
		return nil
	}
	return []check.Finding{{Severity: check.Note, Code: "AppliedByFlux", What: "Flux applies this StatefulSet, and restores each field that is in Git",
		Remedy: "if a command changes such a field, make the change in Git too"}}
}

// configIsUnreadable reports whether the StatefulSet names a config.yaml that is missing or invalid.
func (f adoptFacts) configIsUnreadable() bool {
	_, named := f.observed.Object.Annotations[keys.AnnotationConfig]
	problem := f.observed.ConfigProblem
	return named && problem != nil && problem.Reason == rollout.ReasonConfigInvalid && (f.configText == "" || !settings.IsReadable(f.configText))
}

// kubectl returns a kubectl command for the namespace of the StatefulSet.
func (f adoptFacts) kubectl(format string, args ...any) string {
	return f.flags.Kubectl(f.set.Namespace, format, args...)
}

func (f adoptFacts) pluginCommand(verb string) string {
	return f.flags.PluginCommand(verb, f.set.Namespace, f.set.Name)
}

func (f adoptFacts) kubectlPatch(kind, name, patch string) string {
	return f.kubectl("patch %s %s --type=merge -p %s %s", kind, name, plugin.ShellQuoted(patch), plugin.FieldManagerFlag)
}

// askAdministrator returns the remedy if the user lacks a right.
func (f adoptFacts) askAdministrator() string {
	return fmt.Sprintf("ask an administrator of namespace %s to run: %s", f.set.Namespace, f.commandToAdopt())
}

// checkInstallation reports that etcdroll is not installed for the namespace, does not run, or lacks a right.
func checkInstallation(facts adoptFacts) (list []check.Finding) {
	switch in := facts.installation; {
	case in == nil && facts.observed.Set.Strategy == snapshot.OnDelete:
		return []check.Finding{{Severity: check.Note, Code: "RightNeeded",
			What:   "etcdroll needs the permission to delete pods, because the update strategy is OnDelete",
			Remedy: "install it with the chart value deletePods"}}
	case in == nil: // manifests do not show the installation
		return nil
	case in.Found == snapshot.Yes:
		list = in.NotRunning()
	case in.Found == snapshot.No:
		list = []check.Finding{in.NotInstalled()}
	default:
		list = []check.Finding{{Severity: check.Warn, Code: "InstallationNotChecked", Unproven: true, What: fmt.Sprintf("you have no permission to see whether etcdroll runs in namespace %s", in.Namespace),
			Remedy: "when the StatefulSet is adopted, check that its phase becomes Converged: " + facts.pluginCommand("status")}}
	}
	return append(list, checkRights(facts)...)
}

// neededRights lists the rights that etcdroll needs for this StatefulSet, and that an installation
// does not have by default.
func (f adoptFacts) neededRights() []install.Right {
	var list []install.Right
	for _, secret := range f.secrets {
		list = append(list, install.Right{Verb: "get", Resource: "secrets", Name: secret})
	}
	if f.observed.Set.Strategy == snapshot.OnDelete { // Kubernetes then replaces a pod only after etcdroll has deleted it
		list = append(list, install.Right{Verb: "delete", Resource: "pods"})
	}
	return list
}

// checkRights reports each of the neededRights that the function lacks.
func checkRights(facts adoptFacts) []check.Finding {
	var list []check.Finding
	for _, r := range facts.installation.Rights {
		what, value := "delete pods", "deletePods"
		if r.Name != "" {
			what, value = "read Secret "+r.Name, "secrets"
		}
		switch {
		case r.Allowed == snapshot.Yes:
		case r.Allowed == snapshot.No || facts.installation.Found == snapshot.No: // a new installation lacks the right too
			list = append(list, check.Finding{Severity: check.Stop, Code: "RightMissing", What: fmt.Sprintf("etcdroll has no permission to %s, which this StatefulSet needs", what),
				Remedy: "give etcdroll this permission with the chart value " + value + ", or with the commands", Commands: facts.grantCommands(r)})
		default:
			list = append(list, check.Finding{Severity: check.Stop, Code: "RightNotChecked", What: fmt.Sprintf("you have no permission to check whether etcdroll may %s, which this StatefulSet needs", what), Remedy: facts.askAdministrator()})
		}
	}
	return list
}

// secretsForChart says how the tool that has installed etcdroll grants the missing Secrets; "" if there is none, or no such tool.
func (f adoptFacts) secretsForChart() string {
	in := f.installation
	if in == nil || in.ByHand() {
		return ""
	}
	missing := lookup.Where(in.Rights, func(r install.Right) bool { return r.Name != "" && r.Allowed == snapshot.No })
	if len(missing) == 0 {
		return ""
	}
	names := strings.Join(lookup.Map(missing, func(r install.Right) string { return r.Name }), " and ")
	return in.Change("add "+names+" to secrets", "grant them in your kustomization")
}

// grantCommands returns the commands that give the function the right. They create a separate Role,
// so that no existing Role changes.
func (f adoptFacts) grantCommands(r install.Right) []string {
	role := "etcdroll-" + r.Verb + "-" + cmp.Or(r.Name, r.Resource)
	createRole := f.kubectl("create role %s --verb=%s --resource=%s", role, r.Verb, r.Resource)
	if r.Name != "" {
		createRole += " --resource-name=" + r.Name
	}
	return []string{
		createRole,
		f.kubectl("create rolebinding %s --role=%s --serviceaccount=%s:%s", role, role, f.installation.Namespace, install.FunctionName),
	}
}

// checkSupported reports settings of the StatefulSet with which etcdroll does not work, or not well.
func checkSupported(facts adoptFacts) []check.Finding {
	var list []check.Finding
	set := facts.observed.Set
	gate := guard.JudgeGate(guard.StatefulSetSupported, facts.observed.Snapshot, snapshot.HealthOnly)
	if !gate.Passed {
		unsupported := check.Finding{Severity: check.Stop, Code: "StatefulSetSupported", What: "etcdroll cannot update this kind of StatefulSet: " + gate.Measured + " (needed: " + gate.Threshold + ")", Remedy: roll.Explain(rollout.ReasonStatefulSetUnsupported).Remedy}
		// A command can correct only maxUnavailable. The other settings need a decision of the user.
		corrected := facts.observed.Snapshot
		corrected.Set.MaxUnavailable = 1
		if guard.JudgeGate(guard.StatefulSetSupported, corrected, snapshot.HealthOnly).Passed {
			unsupported.Commands = []string{facts.kubectlPatch("statefulset", facts.set.Name, `{"spec":{"updateStrategy":{"rollingUpdate":{"maxUnavailable":null}}}}`)}
		}
		list = append(list, unsupported)
	}
	version := snapshot.ParseVersion(facts.observed.Template.Version)
	if version.Known() && version.Major < 3 {
		list = append(list, check.Finding{Severity: check.Stop, Code: "VersionTooOld", What: "etcd " + version.String() + " lacks the v3 API, which etcdroll uses", Remedy: "upgrade the cluster to etcd 3 first"})
	}
	newMember := snapshot.Member{Version: facts.observed.Template.Version}
	if version.Major == 3 && newMember.CannotMoveLeadership() || slices.ContainsFunc(facts.observed.Members, snapshot.Member.CannotMoveLeadership) {
		list = append(list, check.Finding{Severity: check.Warn, Code: "NoLeaderMove", What: "etcdroll must restart the leader without moving the leadership first, because etcd has no call for this before version 3.3. Writes can pause for an election",
			Remedy: facts.afterAdoption("upgrade to etcd 3.3, one minor version at a time")})
	}
	if set.Management == snapshot.Parallel {
		list = append(list, check.Finding{Severity: check.Note, Code: "ParallelPodManagement", What: "never lower the partition by hand. Kubernetes could then replace several pods at once, because podManagementPolicy is Parallel"})
	}
	if _, has := facts.set.Spec.Template.Labels[keys.LabelManaged]; has {
		list = append(list, check.Finding{Severity: check.Warn, Code: "LabelInTemplate", What: "the pod template has the label " + keys.LabelManaged,
			Remedy: facts.removeLabelFromTemplate()})
	}
	return list
}

func (f adoptFacts) removeLabelFromTemplate() string {
	if f.selectorNeedsLabel() {
		return "nothing: the selector needs the label, and is immutable"
	}
	return f.afterAdoption("remove it from the pod template. Only the StatefulSet itself needs it")
}

func (f adoptFacts) selectorNeedsLabel() bool {
	others := maps.Clone(f.set.Spec.Template.Labels)
	delete(others, keys.LabelManaged)
	selector, err := metav1.LabelSelectorAsSelector(f.set.Spec.Selector)
	return err == nil && !selector.Matches(labels.Set(others))
}

// lacksFiles reports whether the StatefulSet uses a Secret or a ConfigMap that is not in the files
// given with -f.
func (f adoptFacts) lacksFiles() bool { return f.fromManifest && len(f.missing) > 0 }

// notInFiles names the ConfigMaps or Secrets that the StatefulSet uses, and that are not in the files given with -f.
func (f adoptFacts) notInFiles(kind string) (names []string) {
	for _, object := range f.missing {
		if name, isOfKind := strings.CutPrefix(object, kind+" "); isOfKind && f.fromManifest {
			names = append(names, name)
		}
	}
	return names
}

// missingConfigMaps has their names as words for a shell.
func (f adoptFacts) missingConfigMaps() []string {
	return lookup.Map(f.notInFiles("ConfigMap"), plugin.ShellQuoted)
}

// dataDirNeedsConfigMap reports whether only a ConfigMap that is not in the files can say where etcd has its data.
func (f adoptFacts) dataDirNeedsConfigMap() bool {
	return len(f.missingConfigMaps()) > 0 && f.observed.Template.Data == snapshot.StorageUnknown && !f.observed.Limits.AllowEphemeral
}

// checkMissingFiles names the objects that adopt needs for some checks. Usually this is only a note, because
// Secrets are often not stored with the manifests.
func checkMissingFiles(facts adoptFacts) []check.Finding {
	if !facts.lacksFiles() {
		return nil
	}
	if facts.dataDirNeedsConfigMap() {
		return []check.Finding{{Severity: check.Stop, Code: "SettingsNotInFiles", Unproven: true, What: "the data directory and other settings of etcd are not known, because the files lack " + strings.Join(facts.missing, ", "),
			Remedy:   "pass the missing manifests with another -f. Or check the StatefulSet in the cluster: " + facts.commandToAdopt() + " --dry-run=client",
			Commands: []string{facts.kubectl("get configmap %s -o yaml", strings.Join(facts.missingConfigMaps(), " "))}}}
	}
	return []check.Finding{{Severity: check.Note, Code: "ObjectsNotInFiles", Unproven: true, What: "not checked, because the files do not have it, or it is encrypted or filled later: " + strings.Join(facts.missing, ", "),
		Remedy: "pass the ConfigMaps and Secrets of the StatefulSet as well. Or check the StatefulSet in the cluster: " + facts.commandToAdopt() + " --dry-run=client"}}
}

// lacksOwnConfig reports whether the files given with -f lack the ConfigMap with etcdroll's own settings,
// its config.yaml. An invalid name of the ConfigMap is another problem, which checkConfiguration reports.
func (f adoptFacts) lacksOwnConfig() bool {
	return len(validation.IsDNS1123Subdomain(f.configMap)) == 0 && slices.Contains(f.notInFiles("ConfigMap"), f.configMap)
}

// checkConfiguration reports mistakes in the settings of etcdroll, and Secrets that it cannot use.
func checkConfiguration(facts adoptFacts) []check.Finding {
	var list []check.Finding
	for _, problem := range facts.foreignSecretProblems {
		list = append(list, facts.configFinding(problem))
	}
	problem := facts.observed.ConfigProblem
	isAboutSecret := problem != nil && problem.Reason == rollout.ReasonCredentialsInvalid
	switch {
	case problem == nil, isAboutSecret && facts.lacksFiles(): // checkMissingFiles names the missing Secret
		return list
	case isAboutSecret && len(facts.denied) > 0: // the Secret may be correct, but this user cannot read it
		return []check.Finding{{Severity: check.Stop, Code: "SecretNotChecked", What: "you have no permission to read Secret " + strings.Join(facts.denied, ", ") + ", so the members were not checked", Remedy: facts.askAdministrator()}}
	}
	return append(list, facts.configFinding(problem))
}

// howToConfigure says how to create a config.yaml with the setting. It is empty if there is one already, or if no
// setting helps.
func (f adoptFacts) howToConfigure(setting snapshot.Setting) string {
	if f.configMap != "" || setting.Key == "" {
		return ""
	}
	return fmt.Sprintf("Write the setting into a file config.yaml, for example `%s`. Then run: %s --config-file=config.yaml", setting.YAML(), f.commandToAdopt())
}

// configFinding converts a problem with the settings or a Secret, and adds the remedy.
func (f adoptFacts) configFinding(problem *rollout.ConfigProblem) check.Finding {
	found := check.Finding{Severity: check.Stop, Code: snapshot.Code(problem.Reason), Setting: problem.Setting,
		What:   f.flags.InMessage(problem.Message),
		Remedy: strings.TrimSpace(roll.Explain(problem.Reason).Remedy + " " + f.howToConfigure(problem.Setting))}
	// The command allows etcdroll to use a Secret. Print it with the others only if the user chose this config.yaml.
	// Otherwise a person who may only edit ConfigMaps could name a Secret there, and an administrator would allow it
	// without noticing.
	if problem.Command != "" && f.configIsChosen {
		found.Commands = []string{f.flags.Command(problem.Command)}
		found.Unproven = problem == f.observed.ConfigProblem // no member was asked
	}
	return found
}

// podBeingReplaced returns the name of the pod that Kubernetes replaces now without etcdroll, or "".
func (f adoptFacts) podBeingReplaced() string {
	if !f.beforeAdopt.Unlocked() || len(f.observed.Outdated()) == 0 {
		return ""
	}
	for i, pod := range f.observed.Pods {
		if i >= f.beforeAdopt.Partition && pod.Missing() { // Kubernetes does not update the pods below the partition
			return f.beforeAdopt.PodName(i)
		}
	}
	return ""
}

// checkRunningUpdate reports a rolling update that started without etcdroll.
func checkRunningUpdate(facts adoptFacts) []check.Finding {
	outdated := len(facts.observed.Outdated())
	pod := facts.podBeingReplaced()
	when, remedy := "as soon as it manages the StatefulSet", "to prevent this, add --paused"
	if facts.options.adoptPaused || facts.isAdoptedAndPaused() {
		when, remedy = "when you resume", ""
	}
	switch {
	case outdated == 0:
		return nil
	case pod != "":
		return []check.Finding{{Severity: check.Stop, Code: "PodBeingReplaced", Unproven: true, What: "Kubernetes is replacing " + pod + ". If etcdroll took over now, the pod would start from the old template",
			Remedy: "wait until the update has finished", Commands: []string{facts.kubectl("rollout status statefulset/%s --timeout=30m", facts.set.Name)}}}
	case facts.beforeAdopt.Unlocked():
		return []check.Finding{{Severity: check.Warn, Code: "UpdateRunning", What: fmt.Sprintf("a rolling update has begun. etcdroll continues it %s. Pods to replace: %d", when, outdated)}}
	}
	return []check.Finding{{Severity: check.Warn, Code: "PodsOutdated", What: fmt.Sprintf("pods with an old template: %d. etcdroll replaces them %s", outdated, when), Remedy: remedy}}
}

func checkMetadata(facts adoptFacts) []check.Finding { return check.Metadata(facts.set) }

// checkNotes gives the new name for each old one in config.yaml and in the annotations.
func checkNotes(facts adoptFacts) (list []check.Finding) {
	for _, text := range facts.observed.Notes {
		found := check.Finding{Severity: check.Note, Code: "OldName", What: text}
		if misread := facts.observed.Settings.Misread(); misread != nil && misread.Message == text {
			found = facts.configFinding(misread)
		}
		list = append(list, found)
	}
	return list
}

// checkPause reports a pause that the user may have forgotten. With --paused, the user wants it.
func checkPause(facts adoptFacts) []check.Finding {
	if facts.options.adoptPaused || !keys.IsPaused(facts.set.Annotations) {
		return nil
	}
	if facts.isAdoptedAndPaused() {
		return []check.Finding{{Severity: check.Note, Code: "Paused", What: "it is paused. To continue, run: " + facts.pluginCommand("resume")}}
	}
	return []check.Finding{{Severity: check.Stop, Code: "Paused", What: "the annotation " + keys.AnnotationPaused + " prevents every rollout", Remedy: "remove the annotation",
		Commands: []string{facts.kubectl("annotate statefulset %s %s-", facts.set.Name, keys.AnnotationPaused)}}}
}

func (f adoptFacts) isAdoptedAndPaused() bool {
	return !f.fromManifest && keys.IsManaged(f.set.Labels) && keys.IsPaused(f.set.Annotations)
}

// checkBudget recommends a PodDisruptionBudget if there is none, and warns if a pod has several.
func checkBudget(facts adoptFacts) []check.Finding {
	budget := facts.observed.Budget
	if budget.Read != snapshot.Yes {
		return []check.Finding{{Severity: check.Note, Code: "BudgetNotChecked", Unproven: true, What: "you have no permission to see whether a PodDisruptionBudget selects the pods"}}
	}
	if why := budget.WhyEvictionsFail(); why != "" {
		return []check.Finding{{Severity: check.Warn, Code: "BudgetsOverlap", What: why, Remedy: guard.KeepOneBudget}}
	}
	if hasNoOtherMember := facts.observed.Set.Replicas == 1; budget.Found || hasNoOtherMember {
		return nil
	}
	found := check.Finding{Severity: check.Warn, Code: "NoBudget", What: "no PodDisruptionBudget protects the pods, so a node drain can stop a member while etcdroll restarts another",
		Remedy: "create one with maxUnavailable: 1"}
	selector := metav1.FormatLabelSelector(facts.set.Spec.Selector)
	if !strings.HasPrefix(selector, "<") { // not <none> or <error>
		found.Remedy = facts.kubectl("create poddisruptionbudget %s --max-unavailable=1 --selector=%s", facts.set.Name, plugin.ShellQuoted(selector))
	}
	return []check.Finding{found}
}
