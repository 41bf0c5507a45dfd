package adopt

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/etcdroll/etcdroll/internal/plugin"
	"github.com/etcdroll/etcdroll/internal/plugin/check"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// checkTemplate reports each cause because of which the gate TemplateSafe blocks. A script that destroys a member is
// reported even if the gate is overridden.
func checkTemplate(facts adoptFacts) (list []check.Finding) {
	snapshot := facts.observed.Snapshot
	blocks := guard.JudgeGate(guard.TemplateSafe, snapshot, guard.HealthOnly).Blocks()
	for _, cause := range guard.TemplateFindings(snapshot) {
		found := check.Finding{Severity: check.Stop, Code: cause.Code, Setting: cause.Setting, What: cause.Measured, Remedy: cause.Advice.String()}
		isRisk, missing := cause.Code == guard.CodeRestartRisk, facts.missingConfigMaps()
		if isRisk && len(missing) > 0 {
			found.Remedy = "if the script depends on ConfigMap " + strings.Join(missing, " or ") + ", pass that ConfigMap with another -f. Otherwise " + found.Remedy
		}
		needsFiles := cause.Code == guard.CodeDataNotPersistent && facts.dataDirNeedsConfigMap() // checkMissingFiles reports this
		if (blocks || isRisk) && !needsFiles {
			list = append(list, found)
		}
	}
	if risk := facts.observed.ConditionalRisk(); risk != "" && snapshot.Template.RestartRisk == "" {
		list = append(list, check.Finding{Severity: check.Warn, Code: "ConditionalRestartRisk", What: risk,
			Remedy: "before each rollout, make sure that the script will not run this command. For example, move a snapshot away after you have restored it"})
	}
	return list
}

// checkProbes reports probes that do not notice a broken member, or that let Kubernetes
// restart a healthy member because others are down.
func checkProbes(facts adoptFacts) []check.Finding {
	etcd := facts.observed.EtcdContainer()
	if etcd == nil {
		return nil
	}
	var list []check.Finding
	withoutQuorum := "/health?serializable=true on an http port of --listen-metrics-urls"                        // see asksClientPort
	if guard.ParseVersion(facts.observed.Template.Version).Before(guard.Version{Major: 3, Minor: 5, Patch: 3}) { // older versions may ignore serializable=true
		withoutQuorum = "whether the client port is open (tcpSocket)"
	}
	if etcd.ReadinessProbe == nil {
		list = append(list, check.Finding{Severity: check.Warn, Code: "NoReadinessProbe", What: fmt.Sprintf("container %s has no readinessProbe, so its pod is Ready before etcd answers", etcd.Name),
			Remedy: readinessAdvice(facts, withoutQuorum)})
	}
	if facts.observed.Set.Replicas < 2 { // a single member is its own quorum
		return list
	}
	pod := podspec.OfTemplate(facts.set, 0, facts.configMaps)
	failsWithoutQuorum := func(p *corev1.Probe) bool {
		return needsQuorum(p) || slices.ContainsFunc(pod.ProbeCommands(etcd, p), quorumCommand.MatchString)
	}
	readyOnlyWithQuorum := failsWithoutQuorum(etcd.ReadinessProbe) || asksClientPort(etcd, etcd.ReadinessProbe, facts.observed.Settings.Port)
	if readyOnlyWithQuorum && facts.observed.Set.Management == guard.OrderedReady {
		list = append(list, check.Finding{Severity: check.Warn, Code: "ReadinessNeedsQuorum",
			What:   fmt.Sprintf("if all pods stop, Kubernetes starts only the first one again, because the readinessProbe of container %s needs a quorum, and podManagementPolicy is OrderedReady", etcd.Name),
			Remedy: "let it ask " + withoutQuorum})
	}
	if failsWithoutQuorum(etcd.LivenessProbe) {
		list = append(list, check.Finding{Severity: check.Warn, Code: "LivenessNeedsQuorum", What: fmt.Sprintf("if etcd loses its quorum, Kubernetes restarts the healthy members too, because the livenessProbe of container %s needs a quorum", etcd.Name),
			Remedy: "let it ask " + withoutQuorum})
	}
	return list
}

// readinessAdvice names what has worked only because each pod was Ready at once. adopt reads no Service, and cannot
// tell what a script waits for.
func readinessAdvice(facts adoptFacts, question string) string {
	advice := "first make sure that the headless Service has publishNotReadyAddresses: true, or a pod that needs its DNS name to start never becomes Ready. " +
		"Then add a probe that asks " + question
	if set := facts.observed.Set; set.Management == guard.OrderedReady && set.Replicas > 1 {
		advice += ". If a start script waits for the other pods, you also need podManagementPolicy: Parallel"
	}
	return advice
}

// preStopSleep is how long a pod should go on serving after its deletion. kube-proxy needs about a second to stop
// sending new connections to it, and longer in a large cluster.
const preStopSleep = 5 * time.Second

// checkPreStop recommends a sleep before etcd stops. Without it, a client of a ClusterIP Service can dial the member
// that has just closed its connection. It is refused, and gRPC waits a second before it dials again.
func checkPreStop(facts adoptFacts) []check.Finding {
	etcd := facts.observed.EtcdContainer()
	if etcd == nil || facts.observed.Set.Replicas < 3 {
		return nil
	}
	// The sleep uses up a part of the grace period.
	needsGrace := func(sleep time.Duration) string {
		if grace := facts.observed.Limits.MinGrace + sleep; facts.observed.Template.Grace < grace {
			return fmt.Sprintf("set terminationGracePeriodSeconds to %.0f or more", grace.Seconds())
		}
		return ""
	}
	remedy := fmt.Sprintf("add to the container: lifecycle: {preStop: {sleep: {seconds: %.0f}}}", preStopSleep.Seconds())
	switch hook := ptr.Deref(etcd.Lifecycle, corev1.Lifecycle{}).PreStop; {
	case hook == nil:
	case hook.Sleep != nil:
		if remedy := needsGrace(time.Duration(hook.Sleep.Seconds) * time.Second); remedy != "" {
			return []check.Finding{{Severity: check.Warn, Code: "PreStopUsesGrace", Remedy: remedy, What: fmt.Sprintf("the preStop sleep of container %s leaves etcd too little time to stop cleanly", etcd.Name)}}
		}
		return nil
	case hook.Exec != nil && strings.Contains(strings.Join(hook.Exec.Command, " "), "sleep"):
		return nil
	default:
		remedy = fmt.Sprintf("let its preStop hook take at least %.0f seconds", preStopSleep.Seconds())
	}
	if more := needsGrace(preStopSleep); more != "" {
		remedy += ". Also " + more
	}
	return []check.Finding{{Severity: check.Note, Code: "NoPreStopSleep", Remedy: remedy,
		What: fmt.Sprintf("clients of a ClusterIP Service can wait a second at each restart, because container %s has no preStop sleep", etcd.Name)}}
}

// asksClientPort reports whether the probe sends an HTTP request to the port for etcd's clients. A starting
// member opens this port only once there is a quorum, so until then the probe fails.
func asksClientPort(c *corev1.Container, p *corev1.Probe, clientPort int) bool {
	if p == nil || p.HTTPGet == nil {
		return false
	}
	byName := slices.ContainsFunc(c.Ports, func(named corev1.ContainerPort) bool {
		return named.Name == p.HTTPGet.Port.StrVal && int(named.ContainerPort) == clientPort
	})
	return byName || p.HTTPGet.Port.IntValue() == clientPort
}

// quorumCommand matches commands of a probe that fail without a quorum. healthcheck.sh is in
// bitnami's image, and calls etcdctl endpoint health.
var quorumCommand = regexp.MustCompile(`\bendpoint\s+health\b|\bcluster-health\b|\betcdctl\b.*\sget\s|/etcd/healthcheck\.sh\b`)

// needsQuorum reports whether the probe of an etcd container fails while etcd has no quorum. Kubernetes
// could then restart the healthy members, or not start the missing ones.
func needsQuorum(p *corev1.Probe) bool {
	switch {
	case p == nil:
		return false
	case p.HTTPGet != nil:
		path, query, _ := strings.Cut(p.HTTPGet.Path, "?")
		path = strings.Trim(path, "/")
		return path == "readyz" || path == "health" && !strings.Contains(query, "serializable=true")
	case p.Exec != nil:
		return quorumCommand.MatchString(commandText(p.Exec.Command))
	}
	return false
}

// scriptFlag matches the flag of a shell that comes before the script, such as -c or -ec.
var scriptFlag = regexp.MustCompile(`^-[a-z]*c$`)

// commandText returns what the command of a probe really runs, so that quorumCommand can match it. A
// shell runs only the word after -c, and not the words that follow.
func commandText(command []string) string {
	if i := slices.IndexFunc(command, scriptFlag.MatchString); i > 0 && i+1 < len(command) {
		return command[i+1]
	}
	return strings.Join(command, " ")
}

// bitnamiImage matches images such as docker.io/bitnami/etcd:3.5. In 2025, Docker Hub moved all their
// tags to bitnamilegacy, except latest.
var bitnamiImage = regexp.MustCompile(`^((?:(?:index\.)?docker\.io/)?bitnami)/(.*:.*)$`)

// checkImages reports images that Docker Hub no longer serves. Their pods start only on nodes that
// already have a copy.
func checkImages(facts adoptFacts) []check.Finding {
	var list []check.Finding
	spec := facts.set.Spec.Template.Spec
	for _, c := range slices.Concat(spec.InitContainers, spec.Containers) {
		parts := bitnamiImage.FindStringSubmatch(c.Image)
		if parts == nil || strings.HasSuffix(c.Image, ":latest") { // Docker Hub still serves the tag latest
			continue
		}
		newImage := parts[1] + "legacy/" + parts[2]
		remedy := "copy the image into your own registry. Or use the old image, which gets no updates. After etcdroll has adopted the StatefulSet, run: " +
			facts.kubectl("set image statefulset/%s %s", facts.set.Name, plugin.ShellQuoted(c.Name+"="+newImage))
		if t := facts.observed.Template; t.Data != guard.Persistent || t.RestartRisk != "" {
			remedy = "solve the other problems first, because a new image restarts all pods. Then use a copy of the image, such as " + newImage
		}
		list = append(list, check.Finding{Severity: check.Warn, Code: "ImageRemoved", Remedy: remedy,
			What: fmt.Sprintf("a new node cannot pull image %s of container %s, because Docker Hub removed bitnami's images in 2025", c.Image, c.Name)})
	}
	return list
}

// checkVersionTag says that the gate UpgradeSupported cannot judge such images beforehand.
func checkVersionTag(facts adoptFacts) []check.Finding {
	if facts.observed.Template.Version != "" || facts.observed.Settings.Etcd.Container == nil {
		return nil
	}
	return []check.Finding{{Severity: check.Note, Code: "VersionNotInTag",
		What:   "the tag of the image names no version of etcd, so etcdroll notices an unsupported upgrade only in a rehearsal, or after the first restart",
		Remedy: "name the version in the tag, as in etcd:v3.6.5 or etcd:v3.6.5@sha256:DIGEST"}}
}
