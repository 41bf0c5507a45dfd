package successor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/utils/ptr"

	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// probation is how long a new pod must be Ready until its unproven liveness probes would have killed it. Being Ready
// proves its startup and readiness probes, and so each liveness probe that asks the same. The old pod proves a probe
// only if the listener that answers it stays the same too, and so does all that its command may use.
func probation(running, successor podspec.Member, pods []*corev1.Pod) (longest time.Duration) {
	for _, c := range successor.Containers() {
		p, before := c.LivenessProbe, running.Container(c.Name)
		proves := func(other *corev1.Probe) bool {
			return other != nil && equality.Semantic.DeepEqual(other.ProbeHandler, p.ProbeHandler) && max(1, other.TimeoutSeconds) <= max(1, p.TimeoutSeconds)
		}
		if p == nil || proves(c.ReadinessProbe) || proves(c.StartupProbe) {
			continue
		}
		isSameProbe := before != nil && proves(before.LivenessProbe) && slices.Equal(answerer(running, before), answerer(successor, c))
		if isSameProbe && p.Exec != nil {
			hasSameSurroundings := slices.Equal(running.Surroundings(before, p.Exec.Command), successor.Surroundings(c, p.Exec.Command))
			isSameProbe = hasSameSurroundings && !hasMovedTag(pods, c.Name)
		}
		if isSameProbe {
			continue
		}
		each := time.Duration(max(cmp.Or(p.PeriodSeconds, 10), p.TimeoutSeconds))
		fails := (time.Duration(p.InitialDelaySeconds) + each*time.Duration(cmp.Or(p.FailureThreshold, 3)+1)) * time.Second
		longest = max(longest, fails+stopTime(successor, c))
	}
	return longest
}

// etcdStopsWithin covers the 7 seconds for which etcd lets open requests finish, and the kubelet's report of its end.
const etcdStopsWithin = 10 * time.Second

// stopTime is how long the container may stay Ready after its liveness probe has failed. Only etcd and a sleep are known
// to end before the grace period does.
func stopTime(m podspec.Member, c *corev1.Container) time.Duration {
	seconds := cmp.Or(c.LivenessProbe.TerminationGracePeriodSeconds, m.Set.Spec.Template.Spec.TerminationGracePeriodSeconds)
	grace := time.Duration(ptr.Deref(seconds, corev1.DefaultTerminationGracePeriodSeconds)) * time.Second
	switch hook := ptr.Deref(c.Lifecycle, corev1.Lifecycle{}).PreStop; {
	case m.Etcd.Container == nil || m.Etcd.Container.Name != c.Name:
	case hook == nil:
		return min(grace, etcdStopsWithin)
	case hook.Sleep != nil:
		return min(grace, time.Duration(hook.Sleep.Seconds)*time.Second+etcdStopsWithin)
	}
	return grace
}

// hasMovedTag says that the pods run different images in this container, whatever their specs say. The first new pod
// shows that in time for the second.
func hasMovedTag(pods []*corev1.Pod, container string) bool {
	digests := map[string]bool{}
	for _, pod := range pods {
		if _, digest, isPulled := strings.Cut(podspec.StatusOf(pod, container).ImageID, "@"); isPulled {
			digests[digest] = true
		}
	}
	return len(digests) > 1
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
