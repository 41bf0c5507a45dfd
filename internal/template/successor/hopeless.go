package successor

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/observe/script"
)

// These values keep a pod from starting, unless admission, the image or existing data changes the outcome. So they only
// warn, and leave the proof to the rehearsal.

// leastMemory is far below what any etcd needs, and far above a size whose unit is wrong or missing, such as 512m.
const leastMemory = 4 << 20

// goMemoryLimit matches what Go's runtime accepts in GOMEMLIMIT.
var goMemoryLimit = regexp.MustCompile(`^(off|\+?\d+(([KMGT]i)?B)?)?$`)

func (c *comparison) hopelessMemory() {
	etcd := c.next.Etcd.Container
	limit, hasLimit := etcd.Resources.Limits[corev1.ResourceMemory]
	switch request := etcd.Resources.Requests.Memory(); {
	case !hasLimit:
	case !limit.IsZero() && limit.Value() < leastMemory:
		c.warn("etcd cannot start with a memory limit of %s. Check its unit: Mi is mebibytes, and m is a thousandth of a byte", &limit)
	case request.Cmp(limit) > 0:
		c.warn("Kubernetes refuses a memory request of %s above the limit of %s", request, &limit)
	}
	isLiteral := func(e corev1.EnvVar) bool { return e.Name == "GOMEMLIMIT" && e.ValueFrom == nil }
	text := c.next.Pod.Environment(etcd)["GOMEMLIMIT"]
	if slices.ContainsFunc(etcd.Env, isLiteral) && !script.IsUnknown(text) && !goMemoryLimit.MatchString(text) {
		c.warn("no Go program starts with GOMEMLIMIT=%s. Write a whole number with B, KiB, MiB or GiB", text)
	}
}

func (c *comparison) missingVolumes() {
	for _, name := range podspec.UndefinedVolumes(c.next.Set) {
		c.warn("a container mounts volume %s, which the template does not define. Kubernetes refuses the pod, unless admission adds the volume", name)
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
