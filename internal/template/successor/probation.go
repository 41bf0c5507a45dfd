package successor

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// probation is how long a new pod must be Ready until its unproven liveness probes would have killed it. Being Ready
// proves its startup and readiness probes, and so each liveness probe that asks the same. The old pod proves a probe
// only if the listener that answers it stays the same too.
func probation(running, successor podspec.Member) (longest time.Duration) {
	old, next := running.Spec(), successor.Spec()
	for _, c := range slices.Concat(next.Containers, next.InitContainers) {
		p := c.LivenessProbe
		before := lookup.Find(slices.Concat(old.Containers, old.InitContainers), func(o corev1.Container) bool { return o.Name == c.Name })
		proves := func(other *corev1.Probe) bool {
			return other != nil && equality.Semantic.DeepEqual(other.ProbeHandler, p.ProbeHandler) && max(1, other.TimeoutSeconds) <= max(1, p.TimeoutSeconds)
		}
		if p == nil || proves(c.ReadinessProbe) || proves(c.StartupProbe) {
			continue
		}
		if before != nil && proves(before.LivenessProbe) && slices.Equal(answerer(running, before), answerer(successor, &c)) {
			continue
		}
		each := time.Duration(max(cmp.Or(p.PeriodSeconds, 10), p.TimeoutSeconds))
		longest = max(longest, (time.Duration(p.InitialDelaySeconds)+each*time.Duration(cmp.Or(p.FailureThreshold, 3)+1))*time.Second)
	}
	return longest
}

// answerer lists the settings that decide whether the liveness probe of the container gets through. A command or a
// sidecar may use any listener of etcd but that of the peers.
func answerer(m podspec.Member, c *corev1.Container) []string {
	port, _ := targetOf(c, c.LivenessProbe)
	facts := []string{fmt.Sprint(port), m.Value(clientHTTPFlag).Text, m.Value("host-whitelist").Text}
	asked := slices.DeleteFunc(listenersOf(m), func(l listener) bool { return l.Port != port })
	if len(asked) == 0 {
		return slices.Concat(facts, []string{m.Value(clientFlag).Text, m.Value("listen-metrics-urls").Text}, tlsSettings(m, ""))
	}
	for _, l := range asked {
		facts = append(facts, fmt.Sprint(l))
		if l.UsesTLS() {
			facts = append(facts, tlsSettings(m, tlsPrefix(l))...)
		}
	}
	return facts
}

// tlsSettings also says where each file comes from, because the same path may hold another certificate.
func tlsSettings(m podspec.Member, prefix string) (facts []string) {
	for _, flag := range []string{
		prefix + "client-cert-auth", prefix + "auto-tls", "client-cert-allowed-hostname", "cipher-suites", "tls-min-version", "tls-max-version",
	} {
		facts = append(facts, m.Value(flag).Text)
	}
	for _, flag := range []string{prefix + "cert-file", prefix + "trusted-ca-file", "client-crl-file"} {
		file := m.Value(flag).Text
		facts = append(facts, file)
		if source, err := m.Pod.SecretOrConfigMapOf(m.Etcd.Container, file); err == nil {
			facts = append(facts, source.String())
		}
	}
	return facts
}
