package check

import (
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// The codes of Probes.
const (
	NoReadinessProbe     snapshot.Code = "NoReadinessProbe"
	ReadinessNeedsQuorum snapshot.Code = "ReadinessNeedsQuorum"
	LivenessNeedsQuorum  snapshot.Code = "LivenessNeedsQuorum"
)

// Probes reports probes that do not notice a broken member, or that hold back a healthy one because others are down.
// The key of a finding is the field of its probe, such as livenessProbe.
func Probes(m podspec.Member, clientPort int) (list []Finding) {
	etcd, set := m.Etcd.Container, plugin.ReadSet(m.Set)
	if etcd == nil {
		return nil
	}
	warn := func(code snapshot.Code, probe, what, remedy string) {
		list = append(list, Finding{Severity: Warn, Code: code, Key: probe, What: what, Remedy: remedy})
	}
	if etcd.ReadinessProbe == nil {
		warn(NoReadinessProbe, "readinessProbe", "container "+etcd.Name+" has no readinessProbe, so its pod is Ready before etcd answers",
			"give it one that a member passes alone")
	}
	if isItsOwnQuorum := set.Replicas < 2; isItsOwnQuorum {
		return list
	}
	const remedy = "use a check that a member passes alone"
	checkStart := func(name string, p *corev1.Probe) {
		if set.Management == snapshot.OrderedReady && (needsQuorum(m, p) || asksClientPort(etcd, p, clientPort)) {
			warn(ReadinessNeedsQuorum, name, "if all pods stop, Kubernetes starts only the first one again, because the "+name+
				" of container "+etcd.Name+" needs a quorum, and podManagementPolicy is OrderedReady", remedy)
		}
	}
	checkStart("readinessProbe", etcd.ReadinessProbe)
	checkStart("startupProbe", etcd.StartupProbe)
	if needsQuorum(m, etcd.LivenessProbe) {
		warn(LivenessNeedsQuorum, "livenessProbe", "if etcd loses its quorum, Kubernetes restarts the healthy members too, "+
			"because the livenessProbe of container "+etcd.Name+" needs a quorum", remedy)
	}
	return list
}

// asksClientPort reports whether the probe sends an HTTP request to the port for etcd's clients. A starting
// member opens this port only once there is a quorum, so until then the probe fails.
func asksClientPort(c *corev1.Container, p *corev1.Probe, clientPort int) bool {
	if p == nil || p.HTTPGet == nil {
		return false
	}
	_, port := podspec.AddressOf(c, p)
	return port == clientPort
}

// quorumCommand matches commands of a probe that fail without a quorum. healthcheck.sh is in
// bitnami's image, and calls etcdctl endpoint health.
var quorumCommand = regexp.MustCompile(`\bendpoint\s+health\b|\bcluster-health\b|\betcdctl\b.*\sget\s|/etcd/healthcheck\.sh\b`)

// needsQuorum reports whether the probe of an etcd container fails while etcd has no quorum. Kubernetes
// could then restart the healthy members, or not start the missing ones.
func needsQuorum(m podspec.Member, p *corev1.Probe) bool {
	if p == nil || p.HTTPGet == nil {
		return slices.ContainsFunc(m.Pod.ProbeCommands(m.Etcd.Container, p), quorumCommand.MatchString)
	}
	path, query, _ := strings.Cut(p.HTTPGet.Path, "?")
	path = strings.Trim(path, "/")
	return path == "readyz" || path == "health" && !strings.Contains(query, "serializable=true")
}
