package rehearsal

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// Origins says where the settings and variables of the new etcd come from. An error of etcd is final unless an edit of a
// ConfigMap could cure it, which needs no new template. The zero value is for a template without ConfigMaps.
type Origins struct {
	editable []string // names whose values come from a ConfigMap
	written  []string // names whose values are in the template itself, and differ from those of the member
	differ   bool     // ConfigMaps give the new etcd other values than the member's template
}

// OriginsOf compares the template with that of the member's pod, which is nil if it is missing.
func OriginsOf(set *appsv1.StatefulSet, index int, pod *corev1.Pod, configMaps podspec.ConfigMaps) (o Origins) {
	if len(podspec.UsedObjects("ConfigMap", &set.Spec.Template.Spec)) == 0 {
		return o
	}
	pod = cmp.Or(pod, &corev1.Pod{})
	written, editable := inputsOf(podspec.MemberOf(set, index, configMaps), pod)
	wasWritten, wasEditable := inputsOf(podspec.MemberOf(podspec.AsTemplate(set, pod), index, configMaps), pod)
	maps.DeleteFunc(written, func(name, value string) bool {
		before, had := wasWritten[name]
		return had && before == value
	})
	o.editable, o.written = slices.Collect(maps.Keys(editable)), slices.Collect(maps.Keys(written))
	o.differ = !maps.Equal(editable, wasEditable)
	return o
}

// inputsOf splits the settings and variables of etcd by their origin.
func inputsOf(m podspec.Member, pod *corev1.Pod) (written, editable map[string]string) {
	all, alone := valuesOf(m.Launch(pod)), valuesOf(m.WithoutConfigMaps().Launch(pod))
	if c := m.Etcd.Container; c != nil { // these reach etcd also through a script from a ConfigMap
		for _, e := range c.Env {
			if e.ValueFrom == nil && all[e.Name] == e.Value {
				alone[e.Name] = e.Value
			}
		}
	}
	written, editable = map[string]string{}, map[string]string{}
	for name, value := range all {
		if own, has := alone[name]; has && own == value {
			written[name] = value
		} else {
			editable[name] = value
		}
	}
	return written, editable
}

// valuesOf has the settings under their flags, and the variables that etcd or Go's runtime reads under their names.
func valuesOf(l podspec.Launch) map[string]string {
	values := map[string]string{}
	for name, value := range l.Variables {
		if podspec.FlagOf(name) != "" || strings.HasPrefix(name, "GO") {
			values[name] = value
		}
	}
	maps.Copy(values, l.Settings)
	if l.UsesFile {
		values["config-file"] = l.File
	}
	return values
}

// hiddenValue is what withoutValues leaves. A common word such as "debug" becomes one by chance, so it blames no ConfigMap.
var hiddenValue = regexp.MustCompile(`\$\(\w+\)`)

// blamesTemplate says that this error of etcd needs a new template. A control that passes has run with the present
// ConfigMaps, so it clears them if both templates take the same values from them.
func (o Origins) blamesTemplate(words string, hasControl bool) bool {
	switch {
	case namesAny(hiddenValue.ReplaceAllString(words, ""), o.editable):
		return false
	case namesAny(words, o.written):
		return true
	}
	return !o.differ && (hasControl || len(o.editable) == 0)
}

var nameInError = regexp.MustCompile(`[\w-]+`)

// namesAny takes a flag of one word, such as name or metrics, only with its dash.
func namesAny(words string, names []string) bool {
	return slices.ContainsFunc(nameInError.FindAllString(words, -1), func(word string) bool {
		isPlainWord := !strings.Contains(word, "-") && word == strings.ToLower(word)
		return !isPlainWord && slices.Contains(names, strings.TrimLeft(word, "-"))
	})
}
