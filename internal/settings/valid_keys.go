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

	problemWith := func(keys map[string]any) string {
		if _, problem := Configure(set, asText(keys), configMaps); problem != nil {
			return problem.Message
		}
		return ""
	}
	if problemWith(values) == "" {
		return asText(values)
	}

	// Some keys are valid alone, and contradict another one or the StatefulSet. So each is kept only if it adds no problem.
	// Others are valid only together, such as a certificate and its key. So each group is first tried as a whole.
	kept, problem := map[string]any{}, problemWith(nil)
	paths := lookup.SortedKeys(values)
	for _, groupOrKey := range append(lookup.Map(paths, parent), paths...) {
		tried := maps.Clone(values)
		maps.DeleteFunc(tried, func(path string, _ any) bool { return path != groupOrKey && parent(path) != groupOrKey })
		maps.Copy(tried, kept)
		if next := problemWith(tried); next == "" || next == problem {
			kept, problem = tried, next
		}
	}
	return asText(kept)
}

func asText(values map[string]any) string {
	text, _ := json.Marshal(values) // they were parsed from JSON
	return string(text)
}
