package snapshot

import "strings"

// Setting is a key of config.yaml with a value that solves a problem. The value can be a placeholder such as PORT.
type Setting struct {
	Key   string `json:"key"`
	Value string `json:"value"`
}

// YAML returns the line for config.yaml, such as "tls: {enabled: false}".
func (s Setting) YAML() string {
	return strings.ReplaceAll(s.Key, ".", ": {") + ": " + s.Value + strings.Repeat("}", strings.Count(s.Key, "."))
}
