package settings

import (
	"encoding/json"
	"maps"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// ValidKeys returns a config.yaml that is readable, and has only the keys that are valid. It is for a drain, which cannot
// wait until somebody corrects the others. Configure checks the result like any text, so it lets no password go elsewhere.
func ValidKeys(set *appsv1.StatefulSet, configYAML string, configMaps podspec.ConfigMaps) string {
	values, _ := parseConfig(configYAML) // a text that is no YAML has no keys
	maps.DeleteFunc(values, func(path string, value any) bool { return !IsReadable(asText(map[string]any{path: value})) })

	// A key can be valid alone, and contradict another one or the StatefulSet. The first candidate leaves out none.
	for _, path := range append([]string{""}, lookup.SortedKeys(values)...) {
		others := maps.Clone(values)
		delete(others, path)
		if _, problem := Configure(set, asText(others), configMaps); problem == nil {
			return asText(others)
		}
	}
	if !IsReadable(asText(values)) {
		return ""
	}
	return asText(values)
}

func asText(values map[string]any) string {
	text, _ := json.Marshal(values) // they were parsed from JSON
	return string(text)
}
