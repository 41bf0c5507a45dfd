package safetext

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	yamlv3 "go.yaml.in/yaml/v3"
	"sigs.k8s.io/yaml"
)

// ParseYAML does the same as yaml.Unmarshal, but is safe for a text from a ConfigMap, which many
// people may edit. It refuses aliases, because a short text with aliases can use gigabytes of memory.
func ParseYAML(text string, into any) error {
	if strings.Contains(text, "&") && strings.Contains(text, "*") {
		var document yamlv3.Node // does not expand aliases
		if err := yamlv3.Unmarshal([]byte(text), &document); err != nil {
			return err
		}
		if hasAlias(&document) {
			return errAlias
		}
	}
	return yaml.Unmarshal([]byte(text), into)
}

var errAlias = errors.New("it has an alias (*): write it without anchors and aliases")

// Octal finds a number that YAML reads as octal, and so as another one than it seems to be. The error says what to do.
// The text must have passed ParseStrictly.
func Octal(text string) error {
	var document yamlv3.Node
	_ = yamlv3.Unmarshal([]byte(text), &document)
	var find func(n *yamlv3.Node) error
	find = func(n *yamlv3.Node) (err error) {
		for i, child := range n.Content {
			read, _ := strconv.ParseInt(child.Value, 0, 64)
			meant, notDecimal := strconv.ParseInt(strings.ReplaceAll(child.Value, "_", ""), 10, 64)
			if n.Kind == yamlv3.MappingNode && i%2 == 1 && child.Tag == "!!int" && notDecimal == nil && read != meant {
				return fmt.Errorf("key %s: YAML reads %s as the octal number %d: write %d or %[3]d", Quoted(n.Content[i-1].Value), child.Value, read, meant)
			}
			err = cmp.Or(err, find(child))
		}
		return err
	}
	return find(&document)
}

func hasAlias(n *yamlv3.Node) bool {
	return n.Kind == yamlv3.AliasNode || slices.ContainsFunc(n.Content, hasAlias)
}

// ParseStrictly also refuses YAML that is valid but hardly intended, such as a key that is there
// twice. Its errors are for the person who wrote the text. Aliases may stand for at most aliasLimit bytes.
func ParseStrictly(text string, aliasLimit int, into *any) error {
	documents := yamlv3.NewDecoder(strings.NewReader(text))
	for first := true; ; first = false {
		var document yamlv3.Node
		err := documents.Decode(&document)
		switch {
		case errors.Is(err, io.EOF):
			if err := yaml.UnmarshalStrict([]byte(text), into); err != nil {
				return ExplainSyntax(text, 0, err)
			}
			return nil
		case first && err != nil:
			return ExplainSyntax(text, 0, err)
		case !first && (err != nil || document.Content[0].Tag != "!!null"): // wrong indentation can also start one
			return errors.New("it has a second document, which would be ignored: remove the line --- or correct the indentation")
		}
		if err := checkLimits(&document, new(int), aliasLimit); err != nil {
			return err
		}
		if twice := KeysTwice(&document); len(twice) > 0 {
			return twice[0]
		}
	}
}
