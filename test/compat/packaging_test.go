package compat

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

// schema is the part of JSON Schema that names the values of the chart.
type schema struct {
	Properties map[string]*schema `json:"properties"`
	Ref        string             `json:"$ref"`
	Defs       map[string]*schema `json:"$defs"`
}

// Helm refuses a value that is not in the schema.
func TestTheChartKeepsItsValues(t *testing.T) {
	chart := filepath.Join(root, "deploy", "charts", "etcdroll")
	defaults := readYAML[map[string]any](t, filepath.Join(chart, "values.yaml"))
	top := readYAML[*schema](t, filepath.Join(chart, "values.schema.json"))
	checkNames(t, "chartValues", "trigger.invented", func(words []string) error {
		allowed, values := top, defaults
		for key := range strings.SplitSeq(words[0], ".") {
			allowed = cmp.Or(top.Defs[strings.TrimPrefix(allowed.Ref, "#/$defs/")], allowed).Properties[key]
			value, hasDefault := values[key]
			if allowed == nil || !hasDefault {
				return fmt.Errorf("values.schema.json or values.yaml has no %s", key)
			}
			values, _ = value.(map[string]any)
		}
		return nil
	})
}

// The kind decides whether a user lists a directory under resources or under components.
func TestKustomizeDirectoriesStayWhereTheyAre(t *testing.T) {
	checkNames(t, "kustomizeDirectories", "config/direct Component", func(words []string) error {
		text, err := os.ReadFile(filepath.Join(root, words[0], "kustomization.yaml"))
		if err != nil {
			return err
		}
		file := struct{ Kind string }{Kind: "Kustomization"}
		if err := yaml.Unmarshal(text, &file); err != nil {
			return err
		}
		if file.Kind != words[1] {
			return fmt.Errorf("it is a %s", file.Kind)
		}
		return nil
	})
}

// This reads the source, so that it needs no Node.js. tsc checks that each export has a declaration.
func TestTheNpmPackageKeepsItsExports(t *testing.T) {
	index, err := os.ReadFile(filepath.Join(root, "pulumi", "src", "index.ts"))
	must(t, err)
	var names []string
	for _, list := range regexp.MustCompile(`(?m)^export (?:type )?\{([^}]*)\}`).FindAllStringSubmatch(string(index), -1) {
		for export := range strings.SplitSeq(list[1], ",") {
			if words := strings.Fields(export); len(words) > 0 {
				names = append(names, words[len(words)-1]) // the last word of "A as B"
			}
		}
	}
	checkNames(t, "npmExports", "Invented", isAmong(names...))
}
