package adopt

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// checkTemplate reports each cause because of which the gate TemplateSafe blocks. A script that destroys a member is
// reported even if the gate is overridden.
func checkTemplate(facts adoptFacts) (list []check.Finding) {
	snap := facts.observed.Snapshot
	snap.Template.Risks = facts.risksWithSteps()
	blocks := guard.JudgeGate(guard.TemplateSafe, snap, snapshot.HealthOnly).Blocks()
	for _, cause := range guard.TemplateFindings(snap) {
		found := check.Finding{Severity: check.Stop, Code: cause.Code, Setting: cause.Setting, What: cause.Measured, Remedy: facts.flags.Advice(cause.Advice)}
		if cause.Code == snapshot.CodeGraceTooShort || cause.Code == snapshot.CodeFlagRemoved {
			found.Remedy += facts.underTheLock()
		}
		isRisk, missing := cause.Code == snapshot.CodeRestartRisk, facts.missingConfigMaps()
		if isRisk && len(missing) > 0 {
			found.Remedy = "pass ConfigMap " + strings.Join(missing, " and ") + " with another -f. If this finding stays: " + found.Remedy
		}
		needsFiles := cause.Code == snapshot.CodeDataNotPersistent && facts.dataDirNeedsConfigMap() // checkMissingFiles reports this
		if (blocks || isRisk) && !needsFiles {
			list = append(list, found)
		}
	}
	if risk := facts.observed.ConditionalRisk(); risk != "" && len(snap.Template.Risks) == 0 {
		list = append(list, check.Finding{Severity: check.Warn, Code: "ConditionalRestartRisk", What: risk,
			Remedy: "before each rollout, make sure that the script will not run this command. For example, move a snapshot away after you have restored it"})
	}
	return list
}

// preStopSleep is how long a pod should go on serving after its deletion. kube-proxy needs about a second to stop
// sending new connections to it, and longer in a large cluster.
const preStopSleep = 5 * time.Second

// checkPreStop recommends a sleep before etcd stops. Without it, a client of a ClusterIP Service can dial the member
// that has just closed its connection. It is refused, and gRPC waits a second before it dials again.
func checkPreStop(facts adoptFacts) []check.Finding {
	etcd := facts.observed.EtcdContainer()
	hasRiskAtStop := slices.ContainsFunc(facts.observed.Template.Risks, podspec.HappensAtStop)
	if etcd == nil || facts.observed.Set.Replicas < 3 || hasRiskAtStop {
		return nil
	}
	// The sleep uses up a part of the grace period.
	needsGrace := func(sleep time.Duration) string {
		if grace := facts.observed.Limits.MinGrace + sleep; facts.observed.Template.Grace < grace {
			return fmt.Sprintf("set terminationGracePeriodSeconds to %.0f or more", grace.Seconds())
		}
		return ""
	}
	remedy := fmt.Sprintf("add to the container: `lifecycle: {preStop: {sleep: {seconds: %.0f}}}`", preStopSleep.Seconds())
	switch hook := ptr.Deref(etcd.Lifecycle, corev1.Lifecycle{}).PreStop; {
	case hook == nil:
	case hook.Sleep != nil:
		if remedy := needsGrace(time.Duration(hook.Sleep.Seconds) * time.Second); remedy != "" {
			return []check.Finding{{Severity: check.Warn, Code: "PreStopUsesGrace", Remedy: facts.afterAdoption(remedy),
				What: fmt.Sprintf("the preStop sleep of container %s leaves etcd too little time to stop cleanly", etcd.Name)}}
		}
		return nil
	case hook.Exec != nil && strings.Contains(strings.Join(hook.Exec.Command, " "), "sleep"):
		return nil
	default:
		remedy = fmt.Sprintf("let its preStop hook take at least %.0f seconds", preStopSleep.Seconds())
	}
	if !facts.mayHaveClusterIP() {
		return nil
	}
	if more := needsGrace(preStopSleep); more != "" {
		remedy += ". Also " + more
	}
	return []check.Finding{{Severity: check.Note, Code: "NoPreStopSleep", Remedy: facts.afterAdoption(remedy),
		What: fmt.Sprintf("clients of a ClusterIP Service can wait a second at each restart, because container %s has no preStop sleep", etcd.Name)}}
}

// mayHaveClusterIP takes the Services for incomplete if they lack the one that gives the pods their DNS names.
func (f adoptFacts) mayHaveClusterIP() bool {
	pod := f.member.Exposure()
	leadsToEtcd := func(s *corev1.Service) bool { return !podspec.IsHeadless(s) && pod.IsServedBy(s) }
	return f.services[f.set.Spec.ServiceName] == nil || slices.ContainsFunc(slices.Collect(maps.Values(f.services)), leadsToEtcd)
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
		if t := facts.observed.Template; t.Data != snapshot.Persistent || len(t.Risks) > 0 {
			remedy = "solve the other problems first, because a new image restarts all pods. Then use a copy of the image, such as " + newImage
		}
		list = append(list, check.Finding{Severity: check.Warn, Code: "ImageRemoved", Remedy: remedy,
			What: fmt.Sprintf("a new node may fail to pull image %s of container %s, because Docker Hub removed bitnami's images in 2025", c.Image, c.Name)})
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
		Remedy: facts.afterAdoption("name the version that runs in the tag, as in etcd:vX.Y.Z or etcd:vX.Y.Z@sha256:DIGEST")}}
}
