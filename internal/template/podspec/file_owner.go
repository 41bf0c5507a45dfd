package podspec

import (
	"cmp"
	"path"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/template/script"
)

// PodSecurity is the security context of the pod, or an empty one.
func (m Member) PodSecurity() corev1.PodSecurityContext {
	return ptr.Deref(m.Spec().SecurityContext, corev1.PodSecurityContext{})
}

// User returns the ID under which etcd runs; nil if the image decides.
func (m Member) User() *int64 { return m.userOf(m.Etcd.Container) }

func (m Member) userOf(c *corev1.Container) *int64 {
	return cmp.Or(ptr.Deref(c.SecurityContext, corev1.SecurityContext{}).RunAsUser, m.PodSecurity().RunAsUser)
}

// UserRules says which user a container names, and whether the kubelet must refuse root for it.
func (m Member) UserRules(c *corev1.Container) (user *int64, forbidsRoot bool) {
	own := ptr.Deref(c.SecurityContext, corev1.SecurityContext{})
	return m.userOf(c), ptr.Deref(cmp.Or(own.RunAsNonRoot, m.PodSecurity().RunAsNonRoot), false)
}

// HasUserFromTemplate is for a running pod. It is false if admission has chosen the user, which it would do again.
func (m Member) HasUserFromTemplate() bool {
	spec := ownedOf(m.Pod.Meta).below("f:spec")
	etcd := spec.below("f:containers").item("name", m.Etcd.Container.Name)
	return spec.below("f:securityContext").has("runAsUser") || etcd.below("f:securityContext").has("runAsUser")
}

// MayOpenAnyFile reports whether etcd, if it runs as root, may be able to ignore the owner of its files.
func (m Member) MayOpenAnyFile() bool { return m.mayHave(m.Etcd.Container, "DAC_OVERRIDE") }

// mayHave is for a capability that root has by default. No other user gets one, even if the container adds it.
func (m Member) mayHave(c *corev1.Container, capability string) bool {
	if ptr.Deref(m.userOf(c), 0) != 0 {
		return false
	}
	if c.SecurityContext == nil || c.SecurityContext.Capabilities == nil || ptr.Deref(c.SecurityContext.Privileged, false) {
		return true
	}
	names := func(c corev1.Capability) bool {
		return strings.EqualFold(string(c), "ALL") || strings.EqualFold(string(c), capability)
	}
	changed := c.SecurityContext.Capabilities
	return slices.ContainsFunc(changed.Add, names) || !slices.ContainsFunc(changed.Drop, names)
}

// MayGiveFilesTo reports whether an init container runs chown for this user, and may be allowed to. nil is any user.
func (m Member) MayGiveFilesTo(user *int64) bool {
	for _, c := range pointersTo(m.Spec().InitContainers) {
		line := commandLine(c)
		calls := m.Pod.calls(c, line)
		runsIt := strings.Contains(strings.Join(line, " "), "chown") || len(callsOf("chown", calls)) > 0
		isForAnother := user != nil && onlyServesOthers(calls, *user)
		if runsIt && !isForAnother && m.mayHave(c, "CHOWN") {
			return true
		}
	}
	return false
}

func callsOf(program string, calls []script.Call) []script.Call {
	return lookup.Where(calls, func(call script.Call) bool {
		return slices.ContainsFunc(call.Words, func(word string) bool { return path.Base(word) == program })
	})
}

// onlyServesOthers needs proof: each chown names another user by number, and no chmod opens the files to more users.
func onlyServesOthers(calls []script.Call, user int64) bool {
	mayName := func(chown script.Call) bool {
		owner := lookup.First(chown.Words[1:], func(word string) bool { return !strings.HasPrefix(word, "-") })
		name, _, _ := strings.Cut(owner, ":")
		id, err := strconv.ParseInt(name, 10, 64)
		return err != nil || id == user
	}
	chowns := callsOf("chown", calls)
	return len(chowns) > 0 && !slices.ContainsFunc(chowns, mayName) && len(callsOf("chmod", calls)) == 0
}

// DataSources says what each of the DataVolumes is, if the pod has it.
func (m Member) DataSources() []corev1.VolumeSource {
	sources := lookup.Map(slices.Compact(m.DataVolumes()), m.volumeSource)
	return slices.DeleteFunc(sources, func(s corev1.VolumeSource) bool { return s == corev1.VolumeSource{} })
}

// volumeSource is empty if the pod has no such volume. A claim template replaces a volume with the same name.
func (m Member) volumeSource(name string) corev1.VolumeSource {
	if hasClaimTemplate(m.Set, name) {
		return corev1.VolumeSource{PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: name + "-" + m.Pod.Meta.Name}}
	}
	return ptr.Deref(volumeNamed(m.Spec(), name), corev1.Volume{}).VolumeSource
}
