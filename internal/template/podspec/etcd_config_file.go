package podspec

import (
	"fmt"
	"maps"
	"path"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/template/script"
)

// configFileSettings returns the settings in the text of etcd's configuration file, by the
// names of the flags that have the same meaning.
func (pod Start) configFileSettings(file, text string) map[string]setting {
	var document map[string]any
	if safetext.ParseYAML(text, &document) != nil {
		return nil
	}
	return pod.flatSettings(file, "", document)
}

// yamlSyntaxError is "" for the errors that etcd would not have too, such as an alias or a text that could not be read.
func yamlSyntaxError(text string) string {
	err := safetext.ParseYAML(text, new(any))
	if err == nil || script.IsUnknown(text) {
		return ""
	}
	if _, where, hasLine := strings.Cut(err.Error(), "yaml: line "); hasLine {
		return "line " + where
	}
	return ""
}

// flatSettings returns the settings in a part of etcd's configuration file, by the names of the
// flags. A flag can be prefix and key: the key cert-file in the group peer-transport-security has
// the meaning of the flag --peer-cert-file.
func (pod Start) flatSettings(file, prefix string, document map[string]any) map[string]setting {
	found := map[string]setting{}
	for key, value := range document {
		group, _ := value.(map[string]any)
		switch key {
		case "client-transport-security":
			maps.Copy(found, pod.flatSettings(file, "", group))
		case "peer-transport-security":
			maps.Copy(found, pod.flatSettings(file, "peer-", group))
		default:
			if text := pod.flagValue(value); text != "" {
				found[prefix+key] = setting{text, Origin(file + " key " + key)}
			}
		}
	}
	return found
}

// flagValue returns a value of the configuration file as text for a flag. Some tools write a
// map with one value for each pod, by the name of the pod.
func (pod Start) flagValue(value any) string {
	switch v := value.(type) {
	case nil:
		return ""
	case map[string]any:
		return pod.flagValue(v[pod.Meta.Name])
	case []any:
		return strings.Join(lookup.Map(v, pod.flagValue), ",")
	case float64: // a large number, which fmt.Sprint would write as 8.5e+09
		return fmt.Sprintf("%.0f", v)
	}
	return fmt.Sprint(value)
}

// mountedSettings returns the settings of etcd that each mounted ConfigMap contains. They
// may be in a configuration file, in a part of another YAML document, or in a script that
// starts etcd. ConfigMaps that this container mounts come first. The others also count,
// because a sidecar may pass them to etcd.
func (pod Start) mountedSettings(c *corev1.Container) []map[string]setting {
	var all []map[string]setting
	pod.simulations = pod.guesses // most of these texts are no scripts, so they must not use up the limits of the pod
	for _, v := range lookup.Preferring(pod.spec.Volumes, func(v corev1.Volume) bool { return Mounts(*c, v.Name) }) {
		for _, p := range projections(&v) {
			if p.kind != "ConfigMap" {
				continue
			}
			for _, key := range lookup.SortedKeys(pod.configMaps[p.name]) {
				text := pod.configMaps[p.name][key]
				var document any
				if safetext.ParseYAML(text, &document) != nil {
					document = text
				}
				all = append(all, pod.settingsIn(c, path.Join("ConfigMap "+p.name, key), document)...)
			}
		}
	}
	return all
}

// settingsIn searches a part of a YAML document, and everything below it, for settings of etcd. The
// document may have any layout, because it may configure another program, which then starts etcd.
func (pod Start) settingsIn(c *corev1.Container, file string, part any) []map[string]setting {
	var all []map[string]setting
	switch v := part.(type) {
	case map[string]any:
		for _, key := range []string{"data-dir", "listen-client-urls", "advertise-client-urls"} {
			if v[key] != nil {
				return []map[string]setting{pod.flatSettings(file, "", v)}
			}
		}
		for _, key := range lookup.SortedKeys(v) {
			all = append(all, pod.settingsIn(c, file, v[key])...)
		}
	case []any:
		for _, one := range v {
			all = append(all, pod.settingsIn(c, file, one)...)
		}
	case string:
		if strings.Contains(v, "etcd") { // it may be a script that starts etcd
			if p, found := pod.etcdAmong(c, pod.calls(c, []string{"sh", "-c", v})); found {
				all = append(all, p.settings)
			}
		}
	}
	return all
}
