package podspec

import (
	"regexp"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/release"
	"github.com/etcdroll/etcdroll/internal/template/script"
)

// AsTemplate returns the StatefulSet as if this pod were its template. So the pods show the older revisions, and
// etcdroll needs no permission to read ControllerRevisions.
func AsTemplate(set *appsv1.StatefulSet, pod *corev1.Pod) *appsv1.StatefulSet {
	older, pod := *set, WithoutInjected(pod)
	older.Spec.Template = corev1.PodTemplateSpec{ObjectMeta: pod.ObjectMeta, Spec: pod.Spec}
	older.Spec.Template.Spec.Volumes = WithoutClaimTemplates(set, pod.Spec.Volumes)
	return &older
}

// WithoutClaimTemplates leaves out the volumes for which Kubernetes gives the pod a claim of the StatefulSet.
func WithoutClaimTemplates(set *appsv1.StatefulSet, volumes []corev1.Volume) []corev1.Volume {
	return slices.DeleteFunc(slices.Clone(volumes), func(v corev1.Volume) bool { return hasClaimTemplate(set, v.Name) })
}

func hasClaimTemplate(set *appsv1.StatefulSet, volume string) bool {
	return slices.ContainsFunc(set.Spec.VolumeClaimTemplates, func(c corev1.PersistentVolumeClaim) bool { return c.Name == volume })
}

// Member is how a template restarts the member with one index, in a form that can be compared.
type Member struct {
	Set  *appsv1.StatefulSet
	Pod  Start
	Etcd Process

	index int
}

// MemberOf reads the template of the StatefulSet. Of several etcd commands in a script, it takes the one for a restart.
func MemberOf(set *appsv1.StatefulSet, index int, maps ConfigMaps) Member {
	m := Member{Set: set, Pod: OfTemplate(set, index, maps), index: index}
	m.Etcd = m.Pod.Etcd()
	if len(m.Etcd.otherDataDirs) > 0 && m.Etcd.whySettingsIncomplete == "" {
		again := OfTemplate(set, index, maps).withExistingData(func() Process { return m.Etcd }).Etcd()
		if again.Container == m.Etcd.Container && again.whySettingsIncomplete == "" {
			m.Etcd = again
		}
	}
	return m
}

// WithoutConfigMaps shows which values depend on ConfigMaps, which can change while the pod runs.
func (m Member) WithoutConfigMaps() Member { return MemberOf(m.Set, m.index, NoConfigMaps) }

// Spec is the spec of the pod.
func (m Member) Spec() *corev1.PodSpec { return m.Pod.spec }

// Value is one setting of etcd. A part that etcdroll cannot read is named by its source.
type Value struct {
	Text  string // "" if nothing that etcdroll can read sets it
	Known bool
}

// Value returns the setting with the first of these names that has one.
func (m Member) Value(names ...string) Value {
	for _, name := range names {
		if text, _ := m.Etcd.Setting(name); text != "" {
			return Value{m.withSources(text), !script.IsUnknown(text)}
		}
	}
	return Value{Known: m.Etcd.Container != nil && m.Etcd.whySettingsIncomplete == ""}
}

// IsExact reports whether the values are certainly those of etcd, and not a guess at what a script does.
func (m Member) IsExact() bool {
	return m.Etcd.Container != nil && m.Etcd.whySettingsIncomplete == "" && len(m.Etcd.otherDataDirs) == 0
}

var unknownPart = regexp.MustCompile(`\$\([^)]*\)`)

// withSources names where each unknown part comes from. A variable that keeps its name and gets another Secret
// then counts as changed.
func (m Member) withSources(text string) string {
	c := m.Etcd.Container
	return unknownPart.ReplaceAllStringFunc(text, func(part string) string {
		name := part[2 : len(part)-1]
		if ref, err := m.Pod.SecretOrConfigMapOf(c, name); err == nil {
			return script.UnknownValue(ref.String())
		}
		for _, e := range slices.Backward(c.Env) {
			switch from := e.ValueFrom; {
			case e.Name != name || from == nil:
			case from.SecretKeyRef != nil:
				return script.UnknownValue(KeyRef{"Secret", from.SecretKeyRef.Name, from.SecretKeyRef.Key}.String())
			case from.ConfigMapKeyRef != nil:
				return script.UnknownValue(KeyRef{"ConfigMap", from.ConfigMapKeyRef.Name, from.ConfigMapKeyRef.Key}.String())
			case from.FieldRef != nil:
				return script.UnknownValue(from.FieldRef.FieldPath)
			}
		}
		return part
	})
}

// HiddenSource is something that may set any flag of etcd, and that the pod spec does not show.
type HiddenSource struct {
	What           string
	Secret, Prefix string // of envFrom
	fingerprint    string
}

// HiddenSources lists what can give etcd settings that Value does not know.
func (m Member) HiddenSources() (sources []HiddenSource) {
	c := m.Etcd.Container
	if c == nil {
		return nil
	}
	for _, from := range c.EnvFrom {
		if from.SecretRef != nil {
			sources = append(sources, HiddenSource{What: "the variables in Secret " + from.SecretRef.Name, Secret: from.SecretRef.Name, Prefix: from.Prefix})
		}
	}
	if why := m.Etcd.whySettingsIncomplete; why == "" || len(m.Etcd.settings) > 0 && len(m.Etcd.flags) > 0 {
		return sources
	}
	source := HiddenSource{What: "the command of container " + c.Name, fingerprint: strings.Join(commandLine(c), "\x00")}
	for _, word := range append(strings.FieldsFunc(source.fingerprint, isSeparator), m.Pod.Environment(c)["ETCD_CONFIG_FILE"]) {
		if ref, err := m.Pod.SecretOrConfigMapOf(c, word); err == nil && ref.Kind == "Secret" {
			source.What += " with " + ref.String()
		}
	}
	return append(sources, source)
}

func isSeparator(r rune) bool { return strings.ContainsRune("\x00 \t\n=\"';", r) }

// Version is that of etcd as the image names it; "" if it names none.
func (m Member) Version() string { return imageVersion(m.Etcd.Container.Image) }

// Image is that of etcd's container.
func (m Member) Image() release.Image { return ImageOf(m.Etcd.Container) }

// VariableOf returns the variable that etcd accepts for a flag.
func VariableOf(flag string) string {
	return "ETCD_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}
