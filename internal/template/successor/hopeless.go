package successor

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/internal/template/script"
)

// These values keep a pod from starting, unless admission, the image or existing data changes the outcome. So they only
// warn, and leave the proof to the rehearsal.

// goSize matches what Go's runtime accepts in GOMEMLIMIT.
var goSize = regexp.MustCompile(`^(off|\+?\d+(([KMGT]i)?B)?)?$`)

// goMemoryLimit has no proof, because the Go of older builds ignores the variable, and a script may set it again.
func (c *comparison) goMemoryLimit() {
	etcd := c.next.Etcd.Container
	isLiteral := func(e corev1.EnvVar) bool { return e.Name == "GOMEMLIMIT" && e.ValueFrom == nil }
	text := c.next.Pod.Environment(etcd)["GOMEMLIMIT"]
	if slices.ContainsFunc(etcd.Env, isLiteral) && !script.IsUnknown(text) && !goSize.MatchString(text) {
		c.warn("etcd may not start with GOMEMLIMIT=%s, which Go rejects. Write a whole number with B, KiB, MiB or GiB", text)
	}
}

func (c *comparison) missingVolumes() {
	for _, name := range podspec.UndefinedVolumes(c.next.Set) {
		c.warn("a container mounts volume %s, which the template does not define. Kubernetes may refuse the pod, unless admission adds the volume", name)
	}
}

// bootstrapFlaw says why a member without data would not find its place in --initial-cluster; "" if nothing shows that.
func bootstrapFlaw(m podspec.Member) string {
	if reference := m.Unexpanded("name"); reference != "" {
		return "--name has " + reference + ", which the container does not define"
	}
	isCertain := func(flag string) bool { return m.IsExact() && m.IsCertain(flag) }
	list, name := m.Value("initial-cluster").Text, cmp.Or(m.Value("name").Text, "default")
	if list == "" || !isCertain("initial-cluster") || !isCertain("name") {
		return ""
	}
	var listed []string
	for entry := range strings.SplitSeq(list, ",") {
		if url, isOwn := strings.CutPrefix(strings.TrimSpace(entry), name+"="); isOwn {
			listed = append(listed, url)
		}
	}
	if len(listed) == 0 {
		return "--initial-cluster has no member with its name, " + name
	}
	// etcd compares the addresses behind the names, so a name may be a longer form of the other.
	advertised := m.Value(advertiseFlag).Text
	a, b := podspec.ParseClientURLs(advertised), podspec.ParseClientURLs(listed[0])
	if !isCertain(advertiseFlag) || len(a) != 1 || len(listed) != 1 || len(b) != 1 {
		return ""
	}
	hostA, hostB := strings.TrimSuffix(a[0].Host, ".")+".", strings.TrimSuffix(b[0].Host, ".")+"."
	sameHost := strings.HasPrefix(hostA, hostB) || strings.HasPrefix(hostB, hostA)
	if sameHost && a[0].Scheme == b[0].Scheme && a[0].Port == b[0].Port {
		return ""
	}
	return "it advertises " + advertised + ", and --initial-cluster has " + listed[0] + " for it"
}
