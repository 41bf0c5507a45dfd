package safetext

import (
	"errors"
	"io"
	"slices"
	"strings"

	yamlv3 "go.yaml.in/yaml/v3"
	"sigs.k8s.io/yaml"
)

// ParseYAML does the same as yaml.Unmarshal, but is safe for a text from a ConfigMap, which many
// people may edit.
func ParseYAML(text string, into any) error {
	if err := refuseAliases(text); err != nil {
		return err
	}
	return yaml.Unmarshal([]byte(text), into)
}

// refuseAliases refuses YAML aliases, because a short text with aliases can use gigabytes
// of memory.
func refuseAliases(text string) error {
	if !strings.Contains(text, "&") || !strings.Contains(text, "*") {
		return nil
	}
	var document yamlv3.Node // does not expand aliases
	if err := yamlv3.Unmarshal([]byte(text), &document); err != nil {
		return err
	}
	if hasAlias(&document) {
		return errors.New("it has an alias (*): write it without anchors and aliases")
	}
	return nil
}

func hasAlias(n *yamlv3.Node) bool {
	return n.Kind == yamlv3.AliasNode || slices.ContainsFunc(n.Content, hasAlias)
}

// refuseSecondDocument refuses a text with two YAML documents, because the strict parser
// silently ignores the second one. Wrong indentation can also start a second document.
func refuseSecondDocument(text string) error {
	documents := yamlv3.NewDecoder(strings.NewReader(text))
	var first, second yamlv3.Node
	if documents.Decode(&first) != nil {
		return nil // the strict parser reports this error
	}
	err := documents.Decode(&second)
	isEmpty := err == nil && second.Content[0].Tag == "!!null"
	if errors.Is(err, io.EOF) || isEmpty {
		return nil
	}
	return errors.New("it has a second document, which would be ignored: remove the line --- or correct the indentation")
}

// ParseStrictly also refuses YAML that is valid but hardly intended, such as a key that is there
// twice.
func ParseStrictly(text string, into any) error {
	if err := refuseAliases(text); err != nil {
		return err
	}
	if err := refuseSecondDocument(text); err != nil {
		return err
	}
	return yaml.UnmarshalStrict([]byte(text), into)
}
