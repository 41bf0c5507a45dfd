package safetext

import (
	"fmt"
	"slices"
	"strings"

	yamlv3 "go.yaml.in/yaml/v3"
)

// MaxDepth is how deeply mappings and lists may be nested.
const MaxDepth = 100

// How many bytes the aliases of one document, and of all documents of an input, may stand for.
const (
	maxAliased      = 1 << 20
	maxAliasedInAll = 4 << 20
)

var errTooDeep = fmt.Errorf("it is nested deeper than the limit of %d levels", MaxDepth)

// CheckLimits refuses a document that is nested too deeply, or that its aliases make too large. aliased counts what the
// aliases of the whole input stand for.
func CheckLimits(document *yamlv3.Node, aliased *int) error {
	return checkLimits(document, aliased, maxAliased)
}

// checkLimits lets the aliases of this document stand for at most limit bytes.
func checkLimits(document *yamlv3.Node, aliased *int, limit int) error {
	before := *aliased
	var walk func(n *yamlv3.Node, depth int, inAlias bool) error
	walk = func(n *yamlv3.Node, depth int, inAlias bool) error {
		if inAlias {
			*aliased += len(n.Value) + len(", ")
		}
		switch {
		case inAlias && *aliased > maxAliasedInAll:
			return fmt.Errorf("the aliases (*) of the whole input stand for more than the limit of %d MiB", maxAliasedInAll>>20)
		case *aliased-before > limit:
			return fmt.Errorf("its aliases (*) stand for more than the limit of %s", inBinaryUnits(limit))
		case n.Kind == yamlv3.AliasNode:
			return walk(n.Alias, depth, true)
		case depth > MaxDepth && n.Kind != yamlv3.ScalarNode:
			return errTooDeep
		}
		for _, child := range n.Content {
			if err := walk(child, depth+1, inAlias); err != nil {
				return err
			}
		}
		return nil
	}
	return walk(document, 0, false)
}

func inBinaryUnits(bytes int) string {
	if bytes < 1<<20 {
		return fmt.Sprintf("%d KiB", bytes>>10)
	}
	return fmt.Sprintf("%d MiB", bytes>>20)
}

// KeyTwice is a key that one mapping has more than once.
type KeyTwice struct {
	Path          string // such as spec.containers[0].image
	First, Second int    // lines
	Differs       bool   // the values are not the same
}

func (k KeyTwice) Error() string {
	return fmt.Sprintf("key %s is given twice, in lines %d and %d: remove one of them", Quoted(k.Path), k.First, k.Second)
}

// KeysTwice lists the keys that are given twice. The document must have passed CheckLimits.
func KeysTwice(document *yamlv3.Node) (found []KeyTwice) {
	var walk func(n *yamlv3.Node, path []string)
	walk = func(n *yamlv3.Node, path []string) {
		if n.Kind != yamlv3.MappingNode {
			for i, child := range n.Content {
				if n.Kind == yamlv3.DocumentNode {
					walk(child, path)
				} else if len(child.Content) > 0 {
					walk(child, append(path, fmt.Sprintf("[%d]", i)))
				}
			}
			return
		}
		seen := map[string]int{}
		for i := 0; i+1 < len(n.Content); i += 2 {
			key, value := n.Content[i], n.Content[i+1]
			path := append(path, "."+OneLine(key.Value, 80))
			if first, twice := seen[key.Value]; twice && key.Tag != "!!merge" {
				found = append(found, KeyTwice{Path: strings.TrimPrefix(strings.Join(path, ""), "."),
					First: n.Content[first].Line, Second: key.Line, Differs: !sameValue(n.Content[first+1], value)})
			}
			seen[key.Value] = i
			walk(value, path)
		}
	}
	walk(document, nil)
	return found
}

func sameValue(a, b *yamlv3.Node) bool {
	return a.Kind == b.Kind && a.Value == b.Value && slices.EqualFunc(a.Content, b.Content, sameValue)
}
