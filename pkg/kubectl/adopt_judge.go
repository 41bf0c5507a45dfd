package kubectl

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/yaml"

	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

type severity string

const (
	stop severity = "stop" // the next rollout would not work, or would do harm
	warn severity = "warn" // a rollout works, but is less safe than it could be
	note severity = "note"
)

// finding is one result of adopt or doctor, for example a problem and how to fix it.
type finding struct {
	Severity severity      `json:"severity"`
	Code     guard.Code    `json:"code"`             // for programs; What and Remedy are for people
	Setting  guard.Setting `json:"setting,omitzero"` // of config.yaml, which solves the problem
	What     string        `json:"what"`
	Remedy   string        `json:"remedy,omitempty"`
	// Commands fix the whole problem. A problem without commands must be fixed by hand.
	Commands []string `json:"commands,omitempty"`
	// Unproven says that the commands may not be enough: they only wait or fetch, or the problem has kept other checks from running.
	Unproven bool `json:"unproven,omitempty"`
}

// judge returns the findings in the order in which their commands must run.
func judge(facts adoptFacts) []finding {
	if facts.observed.Set.Deleting {
		return []finding{{Severity: stop, Code: "Deleting", What: "the StatefulSet is being deleted"}}
	}
	if facts.lacksOwnConfig() { // the other checks would be wrong without its settings
		return []finding{{Severity: stop, Code: "ConfigNotInFiles", What: fmt.Sprintf("the files lack ConfigMap %s, which configures etcdroll for this StatefulSet", facts.config.configMap),
			Remedy: "pass the ConfigMap with another -f. To get it from the cluster, run: " + facts.kubectl("get configmap %s -o yaml", facts.config.configMap)}}
	}
	findings := []finding{}
	for _, check := range []func(adoptFacts) []finding{
		checkInstallation, checkRights, checkSupported, checkMissingFiles, checkConfiguration, checkMemberCertificate, checkClientCertificate,
		checkPeerCertificate, checkClientAddress, checkPeers, checkDowntime,
		checkTemplate, checkGates, checkRunningUpdate, checkPause, checkProbes, checkPreStop, checkImages, checkBudget, checkOldNames,
	} {
		findings = append(findings, check(facts)...)
	}
	return findings
}

// kubectl returns a kubectl command for the namespace of the StatefulSet.
func (f adoptFacts) kubectl(format string, args ...any) string {
	return f.kubectlIn(f.set.Namespace, format, args...)
}

func (f adoptFacts) kubectlIn(namespace, format string, args ...any) string {
	return f.flags.addTo("kubectl -n ") + namespace + " " + fmt.Sprintf(format, args...)
}

func (f adoptFacts) statusCommand() string {
	return f.flags.pluginCommand("status", f.set.Namespace, f.set.Name)
}

func (f adoptFacts) kubectlPatch(kind, name, patch string) string {
	return f.kubectl("patch %s %s --type=merge -p %s", kind, name, shellQuoted(patch))
}

// askAdministrator returns the remedy if the user lacks a right.
func (f adoptFacts) askAdministrator() string {
	return fmt.Sprintf("ask an administrator of namespace %s to run: %s", f.set.Namespace, f.commandToAdopt)
}

// severalNamespaces explains how one installation manages several namespaces.
const severalNamespaces = "https://github.com/etcdroll/etcdroll/blob/main/config/README.md#several-namespaces"

// checkInstallation reports that etcdroll is not installed for the namespace, or does not run.
func checkInstallation(facts adoptFacts) []finding {
	in := facts.installation
	if in == nil { // manifests do not show the installation
		return nil
	}
	switch in.found {
	case guard.No:
		install := facts.flags.addTo(fmt.Sprintf("kubectl kustomize https://github.com/etcdroll/etcdroll//config/direct | sed 's/namespace: etcd$/namespace: %s/' | kubectl apply -f -", in.namespace))
		if in.helmRelease != "" {
			install = in.restoreRelease(facts.flags)
		}
		return []finding{{Severity: stop, Code: "NotInstalled", What: fmt.Sprintf("etcdroll is not installed for namespace %s, so a rollout would never start", facts.set.Namespace),
			Remedy:   "install it with the commands. If one installation serves several namespaces, add this one to its list instead: " + severalNamespaces,
			Commands: []string{install, facts.waitForPod(functionName), facts.waitForPod(triggerName)}}}
	case guard.Unknown:
		return []finding{{Severity: warn, Code: "InstallationNotChecked", What: fmt.Sprintf("you have no right to see whether etcdroll runs in namespace %s", in.namespace),
			Remedy: "when the StatefulSet is adopted, check that its phase becomes Converged: " + facts.statusCommand()}}
	}
	return checkAvailable(facts)
}

// waitForPod returns the command that waits until a Deployment of etcdroll has its pods.
func (f adoptFacts) waitForPod(deployment string) string {
	return f.kubectlIn(f.installation.namespace, "rollout status deployment/%s --timeout=5m", deployment)
}

// checkAvailable reports each Deployment of etcdroll that has no available pod.
func checkAvailable(facts adoptFacts) []finding {
	var list []finding
	namespace := facts.installation.namespace
	for _, deployment := range facts.installation.unavailable {
		list = append(list, finding{Severity: stop, Code: "NotRunning", Unproven: true, What: fmt.Sprintf("Deployment %s in namespace %s has no available pod, so a rollout would never start", deployment, namespace),
			Remedy:   "wait for the pod with the command. If none starts, run: " + facts.kubectlIn(namespace, "describe pods -l app.kubernetes.io/name=%s", deployment),
			Commands: []string{facts.waitForPod(deployment)}})
	}
	return list
}

// neededRights lists the rights that etcdroll needs for this StatefulSet, and that an installation
// does not have by default.
func (f adoptFacts) neededRights() []right {
	var list []right
	for _, secret := range f.secrets {
		readSecret := right{verb: "get", resource: "secrets", name: secret}
		if !slices.Contains(list, readSecret) { // several settings may use the same Secret
			list = append(list, readSecret)
		}
	}
	if f.observed.Set.Strategy == guard.OnDelete { // Kubernetes then replaces a pod only after etcdroll has deleted it
		list = append(list, right{verb: "delete", resource: "pods"})
	}
	return list
}

// checkRights reports each of the neededRights that the function lacks.
func checkRights(facts adoptFacts) []finding {
	if facts.installation == nil { // manifests do not show the installation
		return nil
	}
	var list []finding
	for _, r := range facts.installation.rights {
		what := "delete pods"
		if r.name != "" {
			what = "read Secret " + r.name
		}
		switch {
		case r.allowed == guard.Yes:
		case r.allowed == guard.No || facts.installation.found == guard.No: // a new installation lacks the right too
			list = append(list, finding{Severity: stop, Code: "RightMissing", What: fmt.Sprintf("etcdroll has no right to %s, which this StatefulSet needs", what),
				Remedy: "give etcdroll this right with the commands", Commands: facts.grantCommands(r)})
		default:
			list = append(list, finding{Severity: stop, Code: "RightNotChecked", What: fmt.Sprintf("you have no right to check whether etcdroll may %s, which this StatefulSet needs", what), Remedy: facts.askAdministrator()})
		}
	}
	return list
}

// grantCommands returns the commands that give the function the right. They create a separate Role,
// so that no existing Role changes.
func (f adoptFacts) grantCommands(r right) []string {
	role := "etcdroll-" + r.verb + "-" + cmp.Or(r.name, r.resource)
	createRole := f.kubectl("create role %s --verb=%s --resource=%s", role, r.verb, r.resource)
	if r.name != "" {
		createRole += " --resource-name=" + r.name
	}
	return []string{
		createRole,
		f.kubectl("create rolebinding %s --role=%s --serviceaccount=%s:%s", role, role, f.installation.namespace, functionName),
	}
}

// checkSupported reports settings of the StatefulSet with which etcdroll does not work, or not well.
func checkSupported(facts adoptFacts) []finding {
	var list []finding
	set := facts.observed.Set
	gate := guard.JudgeGate(guard.StatefulSetSupported, facts.observed.Snapshot, guard.HealthOnly)
	if !gate.Passed {
		unsupported := finding{Severity: stop, Code: "StatefulSetSupported", What: "etcdroll cannot update this kind of StatefulSet: " + gate.Measured + " (needed: " + gate.Threshold + ")", Remedy: roll.Explain(roll.ReasonStatefulSetUnsupported).Remedy}
		// A command can correct only maxUnavailable. The other settings need a decision of the user.
		corrected := facts.observed.Snapshot
		corrected.Set.MaxUnavailable = 1
		if guard.JudgeGate(guard.StatefulSetSupported, corrected, guard.HealthOnly).Passed {
			unsupported.Commands = []string{facts.kubectlPatch("statefulset", facts.set.Name, `{"spec":{"updateStrategy":{"rollingUpdate":{"maxUnavailable":null}}}}`)}
		}
		list = append(list, unsupported)
	}
	version := guard.ParseVersion(facts.observed.Template.Version)
	if version.Known() && version.Major < 3 {
		list = append(list, finding{Severity: stop, Code: "VersionTooOld", What: "etcd " + version.String() + " lacks the v3 API, which etcdroll uses", Remedy: "upgrade the cluster to etcd 3 first"})
	}
	newMember := guard.Member{Version: facts.observed.Template.Version}
	if version.Major == 3 && newMember.CannotMoveLeadership() || slices.ContainsFunc(facts.observed.Members, guard.Member.CannotMoveLeadership) {
		list = append(list, finding{Severity: warn, Code: "NoLeaderMove", What: "etcdroll must restart the leader without moving the leadership first, because etcd has no call for this before version 3.3. Writes can pause for an election",
			Remedy: "upgrade to etcd 3.3 or later"})
	}
	if set.Management == guard.Parallel {
		list = append(list, finding{Severity: note, Code: "ParallelPodManagement", What: "never lower the partition by hand. Kubernetes could then replace several pods at once, because podManagementPolicy is Parallel"})
	}
	if _, has := facts.set.Spec.Template.Labels[events.LabelManaged]; has {
		list = append(list, finding{Severity: warn, Code: "LabelInTemplate", What: "the pod template has the label " + events.LabelManaged, Remedy: "remove it from the pod template. Only the StatefulSet itself needs it"})
	}
	return list
}

// lacksFiles reports whether the StatefulSet uses a Secret or a ConfigMap that is not in the files
// given with -f.
func (f adoptFacts) lacksFiles() bool { return f.fromManifest && len(f.missing) > 0 }

// missingConfigMaps names the ConfigMaps that the StatefulSet uses, and that are not in the files given with -f.
func (f adoptFacts) missingConfigMaps() []string {
	var names []string
	for _, object := range f.missing {
		if object.kind == "ConfigMap" && f.fromManifest {
			names = append(names, shellQuoted(object.name))
		}
	}
	return names
}

// dataDirNeedsConfigMap reports whether only a ConfigMap that is not in the files can say where etcd has its data.
func (f adoptFacts) dataDirNeedsConfigMap() bool {
	return len(f.missingConfigMaps()) > 0 && f.observed.Template.Data == guard.StorageUnknown && !f.observed.Limits.AllowEphemeral
}

// checkMissingFiles names the objects that adopt needs for some checks. Usually this is only a note, because
// Secrets are often not stored with the manifests.
func checkMissingFiles(facts adoptFacts) []finding {
	if !facts.lacksFiles() {
		return nil
	}
	if facts.dataDirNeedsConfigMap() {
		return []finding{{Severity: stop, Code: "SettingsNotInFiles", Unproven: true, What: "the data directory and other settings of etcd are not known, because the files lack " + facts.missingText(),
			Remedy:   "pass the missing manifests with another -f. Or check the StatefulSet in the cluster: " + facts.commandToAdopt + " --dry-run",
			Commands: []string{facts.kubectl("get configmap %s -o yaml", strings.Join(facts.missingConfigMaps(), " "))}}}
	}
	return []finding{{Severity: note, Code: "ObjectsNotInFiles", What: "not checked, because the files do not have it, or it is encrypted: " + facts.missingText(),
		Remedy: "pass the ConfigMaps and Secrets of the StatefulSet as well. Or check the StatefulSet in the cluster: " + facts.commandToAdopt + " --dry-run"}}
}

// lacksOwnConfig reports whether the files given with -f lack the ConfigMap with etcdroll's own settings,
// its config.yaml. An invalid name of the ConfigMap is another problem, which checkConfiguration reports.
func (f adoptFacts) lacksOwnConfig() bool {
	name := f.config.configMap
	return f.fromManifest && len(validation.IsDNS1123Subdomain(name)) == 0 && slices.Contains(f.missing, object{"ConfigMap", name})
}

// checkConfiguration reports mistakes in the settings of etcdroll, and Secrets that it cannot use.
func checkConfiguration(facts adoptFacts) []finding {
	var list []finding
	for _, problem := range facts.foreignSecretProblems {
		list = append(list, facts.configFinding(problem))
	}
	problem := facts.observed.ConfigProblem
	if problem == nil {
		return list
	}
	if problem.Reason == roll.ReasonCredentialsInvalid {
		if facts.lacksFiles() { // checkMissingFiles names the missing Secret
			return list
		}
		if len(facts.denied) > 0 { // the Secret may be correct, but this user cannot read it
			return []finding{{Severity: stop, Code: "SecretNotChecked", What: "you have no right to read Secret " + strings.Join(facts.denied, ", ") + ", so the members were not checked", Remedy: facts.askAdministrator()}}
		}
	}
	return append(list, facts.configFinding(problem))
}

// howToConfigure says how to create a config.yaml with the setting. It is empty if there is one already, or if no
// setting helps.
func (f adoptFacts) howToConfigure(setting guard.Setting) string {
	if f.config.configMap != "" || setting.Key == "" {
		return ""
	}
	return fmt.Sprintf("Write the setting into a file config.yaml, for example `%s`. Then run: %s --config-file=config.yaml", setting.YAML(), f.commandToAdopt)
}

// configFinding converts a problem with the settings or a Secret, and adds the remedy.
func (f adoptFacts) configFinding(problem *roll.ConfigProblem) finding {
	found := finding{Severity: stop, Code: guard.Code(problem.Reason), Setting: problem.Setting,
		What:   string(problem.Reason) + ": " + f.flags.addTo(problem.Message),
		Remedy: strings.TrimSpace(roll.Explain(problem.Reason).Remedy + " " + f.howToConfigure(problem.Setting))}
	// The command allows etcdroll to use a Secret. Print it with the others only if the user chose this config.yaml.
	// Otherwise a person who may only edit ConfigMaps could name a Secret there, and an administrator would allow it
	// without noticing.
	if problem.Command != "" && f.config.chosen {
		found.Commands = []string{f.flags.addTo(problem.Command)}
		found.Unproven = problem == f.observed.ConfigProblem // no member was asked
	}
	return found
}

// checkDowntime reports a cluster of one or two members, because it has no quorum while one
// restarts.
func checkDowntime(facts adoptFacts) []finding {
	members := facts.observed.Set.Replicas
	if members < 1 || members > 2 {
		return nil
	}
	what := fmt.Sprintf("each rollout interrupts etcd, because it has only %d of the 3 members that it needs to work while one restarts", members)
	if facts.observed.Limits.AllowDowntime {
		return []finding{{Severity: warn, Code: "DowntimeAllowed", What: what + " (allowDowntime is set)"}}
	}
	found := finding{Severity: stop, Code: "TooFewMembers", Setting: guard.Setting{Key: "allowDowntime", Value: "true"}, What: what, Remedy: "run three members. Or accept the interruption, and write allowDowntime: true into the " + observe.ConfigKey + " of etcdroll"}
	if !facts.configNeedsPerson() {
		found.Commands = facts.allowDowntimeCommands()
	}
	if facts.fromManifest {
		configMap := cmp.Or(facts.config.configMap, defaultConfigName(facts.set))
		found.Remedy = fmt.Sprintf("run three members. Or accept the interruption: write allowDowntime: true into the key %[2]s of ConfigMap %[1]s, and give the StatefulSet the annotation %[3]s: %[4]s",
			configMap, observe.ConfigKey, events.AnnotationConfig, configMap)
	}
	return []finding{found}
}

// configNeedsPerson reports whether a person must edit config.yaml to allow downtime, because the
// file says allowDowntime: false or has a mistake. A printed command must not overwrite that.
func (f adoptFacts) configNeedsPerson() bool {
	// The caller has found that downtime is not allowed. So if config.yaml has the setting, it is false.
	forbidsDowntime := f.observed.Settings.IsConfigured("allowDowntime")
	return forbidsDowntime || f.observed.ConfigProblem != nil && f.observed.ConfigProblem.Reason == roll.ReasonConfigInvalid
}

const allowDowntime = "allowDowntime: true"

// allowDowntimeCommands returns the command that adds the line allowDowntime: true to config.yaml. The
// text of config.yaml is in the user's file, in a ConfigMap, or does not exist yet.
func (f adoptFacts) allowDowntimeCommands() []string {
	text, appended := withDowntime(f.config.text)
	file, configMap := f.config.file, f.config.configMap
	switch {
	case file != "" && appended:
		return []string{fmt.Sprintf(`printf '\n%%s\n' %s >> %s`, shellQuoted(allowDowntime), shellQuoted(file))}
	case file != "":
		return []string{fmt.Sprintf(`printf '%%s' %s > %s`, shellQuoted(text), shellQuoted(file))}
	case configMap != "":
		patch, _ := json.Marshal(map[string]any{"data": map[string]string{observe.ConfigKey: text}}) // strings always encode
		return []string{f.kubectlPatch("configmap", configMap, string(patch))}
	}
	return []string{f.kubectl("create configmap %s --from-literal=%s=%s", defaultConfigName(f.set), observe.ConfigKey, shellQuoted(allowDowntime))}
}

// withDowntime adds allowDowntime to the text of config.yaml. It appends a line if this
// gives valid YAML, because the comments then stay. Otherwise it encodes all keys again.
func withDowntime(config string) (text string, appended bool) {
	text = strings.TrimLeft(strings.TrimRight(config, "\n")+"\n"+allowDowntime+"\n", "\n")
	var parsed map[string]any
	if yaml.UnmarshalStrict([]byte(text), &parsed) == nil && parsed["allowDowntime"] == true {
		return text, true
	}
	var keys map[string]any
	_ = yaml.Unmarshal([]byte(config), &keys) // checkConfiguration reports an error
	if keys == nil {
		return allowDowntime + "\n", false
	}
	keys["allowDowntime"] = true
	encoded, _ := yaml.Marshal(keys) // what was parsed always encodes
	return string(encoded), false
}

// lastCommand returns the command that adopts the StatefulSet, to run after all other printed commands.
// If one of them creates a ConfigMap that allows downtime, the last command must name this ConfigMap.
func (f adoptFacts) lastCommand() string {
	createsConfigMap := f.config.configMap == "" && len(checkDowntime(f)) > 0
	if createsConfigMap {
		return f.commandToAdopt + " --config=" + defaultConfigName(f.set)
	}
	return f.commandToAdopt
}

// checkGates reports each gate that would block a rollout if it started now. A gate is a check that
// must pass before a pod is taken down.
func checkGates(facts adoptFacts) []finding {
	verdict := facts.gatesToReport()
	// If a pod is not Ready, the PodDisruptionBudget allows no disruption because of this pod, and need not change.
	budgetIsWrong := facts.fromManifest || verdict.Get(guard.PodsReady).Passed
	var list []finding
	for _, g := range verdict.Without(guard.TemplateSafe).Causes() { // checkTemplate reports each cause of that one
		found := finding{Severity: stop, Code: g.Code, Setting: g.Setting,
			What:   fmt.Sprintf("a rollout could not begin, because %s (gate %s, needed: %s)", g.Measured, g.Gate, g.Threshold),
			Remedy: cmp.Or(facts.howToConfigure(g.Setting), facts.flags.addTo(g.Advice.String()))}
		if g.Gate == guard.DisruptionAllowed && budgetIsWrong {
			found.Unproven = facts.observed.Budget.AnotherBlocks
			budget := facts.observed.Budget.Name
			found.What = fmt.Sprintf("PodDisruptionBudget %s allows no disruption, so etcdroll could not replace any pod", budget)
			found.Remedy = "set maxUnavailable: 1 in the PodDisruptionBudget, and remove minAvailable"
			found.Commands = []string{
				facts.kubectlPatch("poddisruptionbudget", budget, `{"spec":{"minAvailable":null,"maxUnavailable":1}}`),
				facts.kubectl("wait poddisruptionbudget/%s --for=jsonpath='{.status.disruptionsAllowed}'=1", budget),
			}
		}
		list = append(list, found)
	}
	return list
}

// gatesToReport returns the results of the gates. It leaves out the gates that fail for a short time
// only, that cannot be checked yet, or whose problem another check reports with a better remedy.
func (f adoptFacts) gatesToReport() guard.Verdict {
	o := f.observed.Observed
	verdict := verdictOnNextPod(o).Without(guard.StatefulSetSupported) // checkSupported reports it
	reading := func(source guard.Source, more ...guard.Gate) guard.Verdict {
		return verdict.Only(append(guard.ForAdopt.Gates(source), more...)...)
	}
	verdict = slices.DeleteFunc(verdict, func(g guard.Finding) bool { return g.Temporary })
	switch {
	case f.fromManifest: // there are no pods and no members
		return reading(guard.ReadsManifests)
	case f.podBeingReplaced() != "": // the user runs adopt again after the update, and it then checks the gates
		return nil
	case o.ConfigProblem != nil || len(o.Members) == 0: // checkConfiguration reports why no member answers
		return reading(guard.ReadsPods)
	case !slices.ContainsFunc(o.Members, func(m guard.Member) bool { return m.Reached }): // the other gates would only repeat this
		return reading(guard.ReadsPods, guard.MembersReachable)
	case o.Set.Replicas <= 2 && !o.Limits.AllowDowntime: // checkDowntime reports this, and how to allow it
		return reading(guard.ReadsMembers).Without(guard.QuorumRemains)
	}
	return reading(guard.ReadsMembers)
}

// verdictOnNextPod checks every gate for the pod that is replaced next. If no pod is
// outdated, this is the pod with the highest index, because a rollout starts there.
func verdictOnNextPod(observed roll.Observed) guard.Verdict {
	if prediction := roll.Predict(observed); prediction.Plan.Pod >= 0 {
		return prediction.Verdict
	}
	return guard.Judge(observed.Snapshot, guard.Plan{Pod: observed.Set.PodCount() - 1})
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
func checkRunningUpdate(facts adoptFacts) []finding {
	outdated := len(facts.observed.Outdated())
	pod := facts.podBeingReplaced()
	switch {
	case outdated == 0:
		return nil
	case pod != "":
		return []finding{{Severity: stop, Code: "PodBeingReplaced", Unproven: true, What: "Kubernetes is replacing " + pod + ". If etcdroll took over now, the pod would start from the old template",
			Remedy: "wait until the update has finished", Commands: []string{facts.kubectl("rollout status statefulset/%s --timeout=30m", facts.set.Name)}}}
	case facts.beforeAdopt.Unlocked():
		return []finding{{Severity: warn, Code: "UpdateRunning", What: fmt.Sprintf("a rolling update has begun. etcdroll continues it. Pods to replace: %d", outdated)}}
	}
	return []finding{{Severity: warn, Code: "PodsOutdated", What: fmt.Sprintf("pods with an old template: %d. etcdroll replaces them as soon as it manages the StatefulSet", outdated), Remedy: "to prevent this, add --paused"}}
}

// checkOldNames gives the new name for each old one in config.yaml and in the annotations.
func checkOldNames(facts adoptFacts) (list []finding) {
	for _, text := range facts.observed.Notes {
		list = append(list, finding{Severity: note, Code: "OldName", What: text})
	}
	return list
}

// checkPause reports a pause that the user may have forgotten. With --paused, the user wants it.
func checkPause(facts adoptFacts) []finding {
	if facts.adoptPaused || !events.IsPaused(facts.set.Annotations) {
		return nil
	}
	return []finding{{Severity: stop, Code: "Paused", What: "the annotation " + events.AnnotationPaused + " prevents every rollout", Remedy: "remove the annotation",
		Commands: []string{facts.kubectl("annotate statefulset %s %s-", facts.set.Name, events.AnnotationPaused)}}}
}

// checkBudget recommends a PodDisruptionBudget if there is none.
func checkBudget(facts adoptFacts) []finding {
	budget := facts.observed.Budget
	if budget.Read != guard.Yes {
		return []finding{{Severity: note, Code: "BudgetNotChecked", What: "you have no right to see whether a PodDisruptionBudget selects the pods"}}
	}
	if budget.Found {
		return nil
	}
	found := finding{Severity: warn, Code: "NoBudget", What: "no PodDisruptionBudget protects the pods, so a node drain can stop a member while etcdroll restarts another",
		Remedy: "create one with maxUnavailable: 1"}
	selector := metav1.FormatLabelSelector(facts.set.Spec.Selector)
	if !strings.HasPrefix(selector, "<") { // not <none> or <error>
		found.Remedy = facts.kubectl("create poddisruptionbudget %s --max-unavailable=1 --selector=%s", facts.set.Name, shellQuoted(selector))
	}
	return []finding{found}
}
