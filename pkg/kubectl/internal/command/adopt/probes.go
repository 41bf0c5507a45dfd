package adopt

import (
	"fmt"
	"strings"

	"github.com/etcdroll/etcdroll/internal/advice/runbook"
	"github.com/etcdroll/etcdroll/internal/release"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
)

// checkProbes reports probes that do not notice a broken member, or that let Kubernetes
// restart a healthy member because others are down.
func checkProbes(facts adoptFacts) (list []check.Finding) {
	for _, found := range check.Probes(facts.member, facts.observed.Settings.Port) {
		found.Remedy = facts.afterAdoption("keep the probe's times, and replace its check: " + facts.probeWithoutQuorum(found.Key))
		switch {
		case found.Code == check.NoReadinessProbe:
			found.Remedy = facts.addReadinessProbe()
		case found.Code == check.ReadinessNeedsQuorum && facts.firstPodMayWaitInVain():
			found.Remedy += ". If the container waits for other pods, only podManagementPolicy: Parallel helps (" +
				runbook.Address + "recreate-the-statefulset)"
		}
		list = append(list, found)
	}
	return list
}

// firstPodMayWaitInVain says that it may wait for pods which Kubernetes creates only once it is Ready.
func (f adoptFacts) firstPodMayWaitInVain() bool {
	set := f.observed.Set
	return set.Management == snapshot.OrderedReady && set.Replicas > 1 && f.member.MayWaitForPeers()
}

// addReadinessProbe takes care of what has worked only because each pod was Ready at once.
func (f adoptFacts) addReadinessProbe() string {
	if f.firstPodMayWaitInVain() {
		return "nothing: etcdroll asks the members itself. The container may wait for the other pods when it starts, " +
			"and with a probe, Kubernetes would not create them"
	}
	add := f.afterAdoption("add to the container: " + f.probeWithoutQuorum("readinessProbe"))
	const why = ", or a pod may never become Ready; "
	switch service := f.services[f.set.Spec.ServiceName]; {
	case f.set.Spec.ServiceName == "":
	case service == nil:
		return "Service " + f.set.Spec.ServiceName + " needs `publishNotReadyAddresses: true`" + why + add
	case !service.Spec.PublishNotReadyAddresses:
		return "first give Service " + service.Name + " `publishNotReadyAddresses: true`" + why + add
	}
	return add
}

const usualMetricsPort = 2381

// probeWithoutQuorum returns the YAML of a probe that a member passes alone, and of what it needs.
func (f adoptFacts) probeWithoutQuorum(name string) string {
	// A starting member answers on its client port only once there is a quorum. A full database is no reason to fail.
	askHealth := func(port int) string {
		return fmt.Sprintf("`%s: {httpGet: {path: %q, port: %d}}`", name, "/health?serializable=true&exclude=NOSPACE", port)
	}
	connect := fmt.Sprintf("`%s: {tcpSocket: {port: %d}}`", name, f.observed.Settings.Port)
	// Older versions may ignore serializable=true.
	if !release.Has(f.observed.TargetVersion(), release.SerializableHealth) {
		return connect
	}
	for _, u := range podspec.ParseClientURLs(f.member.Value("listen-metrics-urls").Text) {
		if !u.UsesTLS() && !u.Loopback && u.Port != 0 {
			return askHealth(u.Port)
		}
	}
	if !f.canOpenMetricsPort() {
		return connect
	}
	return fmt.Sprintf("%s. Open that port (metrics, without TLS) with "+
		"`env: [{name: ETCD_LISTEN_METRICS_URLS, value: \"http://0.0.0.0:%d\"}]`", askHealth(usualMetricsPort), usualMetricsPort)
}

// canOpenMetricsPort says that the variable would work. etcd ignores it beside a configuration file, and does not start
// if the flag is set too, or if the port is taken.
func (f adoptFacts) canOpenMetricsPort() bool {
	m := f.member
	rival := m.Value("listen-metrics-urls", "config-file")
	if !rival.Known || rival.Text != "" {
		return false
	}
	for _, value := range m.Etcd.Values() {
		if strings.Contains(value, fmt.Sprint(":", usualMetricsPort)) {
			return false
		}
	}
	return !m.Spec().HostNetwork && !m.SidecarMayServe(usualMetricsPort)
}
