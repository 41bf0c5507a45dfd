package successor

import (
	"fmt"
	"maps"
	"net"
	"path"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/release"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// probes reports those that could not pass. Charts often give all three the same check, and so the same mistake.
func (c *comparison) probes(old podspec.Member) {
	found := newFlaws(probeFlaws(c.next, c.HasInjected), probeFlaws(old, c.HasInjected))
	for _, f := range found {
		c.conflict(snapshot.CodeProbeCannotPass, f.kind, "the %s of the new %s could not pass: %s", f.kind, c.pod(), f.what)
		alike := lookup.Where(found, func(other flaw) bool { return other.what == f.what })
		names := lookup.Map(alike, func(other flaw) string { return "the " + other.kind })
		list := strings.Replace(strings.Join(names, " and "), " and ", ", ", len(names)-2)
		c.latest().SafeWay, c.latest().Root = f.safeWay, list+" have the same mistake"
	}
}

// probesOf has the probes of the container by the names of their fields.
func probesOf(c *corev1.Container) map[string]*corev1.Probe {
	probes := map[string]*corev1.Probe{"livenessProbe": c.LivenessProbe, "readinessProbe": c.ReadinessProbe, "startupProbe": c.StartupProbe}
	maps.DeleteFunc(probes, func(_ string, p *corev1.Probe) bool { return p == nil })
	return probes
}

// probeFlaws has the name of its probe as the kind of each flaw.
func probeFlaws(m podspec.Member, hasInjected bool) (flaws []flaw) {
	for _, c := range m.Containers() {
		probes := probesOf(c)
		for _, name := range lookup.SortedKeys(probes) {
			p := probes[name]
			add := func(what, safeWay string) {
				if what != "" {
					flaws = append(flaws, flaw{kind: name, what: what, safeWay: safeWay})
				}
			}
			add(missesPod(m, c, p), "remove the field host, so that the kubelet asks the address of the pod")
			add(asksMissingPath(m, c, p), "ask the path /health, or use a later version of etcd")
			add(joinsArguments(p), "give each word its own item in the list")
			if c.Name == m.Etcd.Container.Name {
				add(missesListener(m, name, p, hasInjected), "")
			}
		}
	}
	return flaws
}

// missesPod knows that the kubelet sends a probe from the network of its node.
func missesPod(m podspec.Member, c *corev1.Container, p *corev1.Probe) string {
	host, port := podspec.AddressOf(c, p)
	isLoopback := host == "localhost" || net.ParseIP(host).IsLoopback()
	isForwarded := slices.ContainsFunc(c.Ports, func(p corev1.ContainerPort) bool { return int(p.HostPort) == port })
	if !isLoopback || m.Spec().HostNetwork || isForwarded {
		return ""
	}
	return fmt.Sprintf("without hostNetwork, the host %s is the node, and not container %s", host, c.Name)
}

func asksMissingPath(m podspec.Member, c *corev1.Container, p *corev1.Probe) string {
	if p.HTTPGet == nil || !release.Lacks(m.Image().Version, release.HealthPaths) {
		return ""
	}
	port, _ := targetOf(c, p)
	isAsked := func(l listener) bool { return port > 0 && l.Port == port && !l.Loopback }
	urls := m.Value(clientFlag).Text + "," + m.Value(clientHTTPFlag).Text + "," + m.Value("listen-metrics-urls").Text
	if !healthPath.MatchString(p.HTTPGet.Path) || !slices.ContainsFunc(podspec.ParseClientURLs(urls), isAsked) {
		return ""
	}
	return "etcd has /livez and /readyz only from " + release.Since(release.HealthPaths) + " on"
}

var (
	healthPath = regexp.MustCompile(`^/?(livez|readyz)([/?]|$)`)

	// severalWords matches an argument that only a shell would split: a flag and the next word, or a command of two words.
	severalWords = regexp.MustCompile(`^--[\w-]+(\s+\S|=.*\s--[a-z])|^(\S*/)?(etcdctl|endpoint|member|alarm)\s+\S`)
	hasPassword  = regexp.MustCompile(`--(user|password)\b`)
)

// joinsArguments is for a probe that is etcdctl itself, so that the error of etcdctl is the result of the probe.
func joinsArguments(p *corev1.Probe) string {
	if p.Exec == nil || len(p.Exec.Command) == 0 {
		return ""
	}
	if program, _, _ := strings.Cut(p.Exec.Command[0], " "); path.Base(program) != "etcdctl" {
		return ""
	}
	for _, word := range p.Exec.Command {
		// A password may have any text. No value is shown, for the same reason.
		if severalWords.MatchString(word) && !hasPassword.MatchString(strings.Fields(word)[0]) {
			start, _, _ := strings.Cut(strings.Fields(word)[0], "=")
			return "the argument that begins with " + start + " has several words, and no shell splits them"
		}
	}
	return ""
}
