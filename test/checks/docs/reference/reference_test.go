// Package reference writes the parts of the manual that the code knows, and checks that they are up to date.
// The tables of gates, reasons, settings and names are written by the tests of the packages that define them.
package reference

import (
	"bytes"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"go.yaml.in/yaml/v3"
	"k8s.io/cli-runtime/pkg/genericiooptions"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/kubectl"
	"github.com/etcdroll/etcdroll/pkg/trigger"
	"github.com/etcdroll/etcdroll/test/lib/golden"
	"github.com/etcdroll/etcdroll/test/lib/measure"
)

const root = "../../../../"

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, file string) []byte {
	t.Helper()
	content, err := os.ReadFile(root + file)
	must(t, err)
	return content
}

// wantPart compares the marked part of a page with the text. With UPDATE_GOLDEN=1, it writes the text first.
func wantPart(t *testing.T, page, name, text string) {
	t.Helper()
	if golden.Updating() {
		must(t, measure.ReplaceFigures(root+page, name, text))
	}
	if !bytes.Contains(read(t, page), []byte("-->\n\n"+text+"\n<!-- end of "+name+" -->")) {
		t.Errorf("the part %q of %s is out of date: run make generate", name, page)
	}
}

func row(cells ...string) string { return "| " + strings.Join(cells, " | ") + " |\n" }

func head(titles ...string) string {
	return row(titles...) + strings.Repeat("|---", len(titles)) + "|\n"
}

func code(text string) string { return "`" + text + "`" }

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// help returns the help of the plugin or of one command, up to the flags that kubectl has too.
func help(t *testing.T, command ...string) string {
	t.Helper()
	streams, _, out, problems := genericiooptions.NewTestIOStreams()
	if kubectl.Main(append(command, "--help"), "", streams) != 0 {
		t.Fatal(problems)
	}
	own, _, _ := strings.Cut(out.String(), "\nGlobal Flags:")
	own = regexp.MustCompile(`(?m)^ +-h, --help\b.*\n`).ReplaceAllString(own, "")
	return strings.TrimSuffix(own, "\nFlags:\n")
}

func TestThePageOfThePluginHasTheHelpOfEachCommand(t *testing.T) {
	_, list, _ := strings.Cut(help(t), "Available Commands:\n")
	list, _, _ = strings.Cut(list, "\n\n")
	overview, details := head("command", "purpose"), ""
	for line := range strings.Lines(list) {
		name, purpose, _ := strings.Cut(oneLine(line), " ")
		if name != "help" && name != "completion" { // cobra adds these
			overview += row("["+code(name)+"](#"+name+")", purpose)
			details += "\n### " + name + "\n\n```text\n" + help(t, name) + "```\n"
		}
	}
	wantPart(t, "docs/kubectl.md", "commands", overview+details)
}

func TestThePageOfThePluginNamesEachCheckOfDoctor(t *testing.T) {
	files, err := filepath.Glob(root + "pkg/kubectl/internal/*/*.go")
	must(t, err)
	ofDoctor, err := filepath.Glob(root + "pkg/kubectl/internal/command/doctor/*.go")
	files = append(files, ofDoctor...)
	must(t, err)
	check, names := regexp.MustCompile(`(?:\b(?:record|named)\(|\bCheck: )"([A-Z]\w+)"`), map[string]bool{}
	for _, file := range files {
		if !strings.HasSuffix(file, "_test.go") {
			for _, found := range check.FindAllSubmatch(read(t, strings.TrimPrefix(file, root)), -1) {
				names[code(string(found[1]))] = true
			}
		}
	}
	wantPart(t, "docs/kubectl.md", "checks", strings.Join(slices.Sorted(maps.Keys(names)), ", ")+"\n")
}

// keysTable has the comments of the block of constants in internal/keys/keys.go whose own comment begins with the title.
func keysTable(t *testing.T, title string) string {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), root+"internal/keys/keys.go", nil, parser.ParseComments)
	must(t, err)
	names, listed := map[string]string{"AuthenticationNone": code(keys.AuthenticationNone)}, []*ast.ValueSpec{}
	for _, declaration := range file.Decls {
		block, ok := declaration.(*ast.GenDecl)
		if !ok || block.Tok != token.CONST {
			continue
		}
		for _, spec := range block.Specs {
			constant := spec.(*ast.ValueSpec)
			if sum, ok := constant.Values[0].(*ast.BinaryExpr); ok { // Prefix + "name"
				names[constant.Names[0].Name] = code(keys.Prefix + strings.Trim(sum.Y.(*ast.BasicLit).Value, `"`))
			}
			if strings.HasPrefix(block.Doc.Text(), title) {
				listed = append(listed, constant)
			}
		}
	}
	text := head("key", "meaning")
	for _, constant := range listed {
		name := constant.Names[0].Name
		meaning, found := strings.CutPrefix(oneLine(constant.Doc.Text()), name+" ")
		if !found {
			t.Fatalf("the comment of %s must begin with its name", name)
		}
		meaning = regexp.MustCompile(`\b(Annotation|Authentication)[A-Z]\w+`).ReplaceAllStringFunc(
			strings.TrimPrefix(meaning, "is "), func(other string) string { return names[other] })
		text += row(names[name], meaning)
	}
	return text
}

func TestThePagesHaveEachAnnotation(t *testing.T) {
	wantPart(t, "docs/configuration.md", "annotations", keysTable(t, "What a user writes on the StatefulSet"))
	wantPart(t, "docs/reasons.md", "annotations", keysTable(t, "What the function writes on the StatefulSet"))
}

func TestThePageOfReasonsHasEachMetric(t *testing.T) {
	// Descriptions, unlike a scrape, include the metrics that have no series yet.
	descriptions := make(chan *prometheus.Desc)
	go func() {
		defer close(descriptions)
		trigger.NewMetrics().Registry.Describe(descriptions)
		new(trigger.Trigger).Describe(descriptions)
	}()
	ours := regexp.MustCompile(`fqName: "(etcdroll_\w+)", help: ("(?:[^"\\]|\\.)*"),.*variableLabels: \{(.*?)\}`)
	var rows []string
	for description := range descriptions {
		if found := ours.FindStringSubmatch(description.String()); found != nil {
			meaning, err := strconv.Unquote(found[2])
			must(t, err)
			meaning = regexp.MustCompile(`docs/(\w+\.md)`).ReplaceAllString(meaning, "[$1]($1)")
			rows = append(rows, row(code(found[1]), strings.ReplaceAll(found[3], ",", ", "), meaning))
		}
	}
	slices.Sort(rows)
	wantPart(t, "docs/reasons.md", "metrics", head("metric", "labels", "meaning")+strings.Join(rows, ""))
}

func TestThePageOfEventsHasEachTypeAndAttribute(t *testing.T) {
	var api struct {
		Components struct {
			Messages map[string]struct {
				Name, Summary string
				Payload       map[string]string
			}
			Schemas map[string]struct {
				Properties map[string]struct{ Description string }
			}
		}
	}
	must(t, yaml.Unmarshal(read(t, "docs/asyncapi.yaml"), &api))
	var types []string
	for _, message := range api.Components.Messages {
		if message.Summary == "" {
			t.Errorf("%s has no summary in docs/asyncapi.yaml", message.Name)
		}
		types = append(types, row("["+code(message.Name)+"]("+message.Payload["$ref"]+")", message.Summary))
	}
	slices.Sort(types)
	wantPart(t, "docs/events.md", "types", head("type and schema", "meaning")+strings.Join(types, ""))

	text, attributes := head("attribute", "value"), api.Components.Schemas["attributes"].Properties
	for _, name := range slices.Sorted(maps.Keys(attributes)) {
		if meaning := attributes[name].Description; meaning != "" {
			text += row(code(name), meaning)
		}
	}
	wantPart(t, "docs/events.md", "attributes", text)
}

// valueRows has a row for each key with a comment above it. A key without one must be a group of such keys.
func valueRows(t *testing.T, prefix string, group *yaml.Node) (text string) {
	t.Helper()
	for pair := range slices.Chunk(group.Content, 2) {
		name, comment, value := prefix+pair[0].Value, pair[0].HeadComment, pair[1]
		switch {
		case comment != "":
			value.Style |= yaml.FlowStyle
			byDefault, err := yaml.Marshal(value)
			must(t, err)
			meaning := oneLine(regexp.MustCompile(`(?m)^#`).ReplaceAllString(comment, ""))
			text += row(code(name), code(oneLine(string(byDefault))), meaning)
		case value.Kind == yaml.MappingNode && len(value.Content) > 0:
			text += valueRows(t, name+".", value)
		default:
			t.Errorf("the value %s has no comment in values.yaml", name)
		}
	}
	return text
}

func TestTheReadmeOfTheChartHasEachValue(t *testing.T) {
	const chart = "deploy/charts/etcdroll/"
	var values yaml.Node
	must(t, yaml.Unmarshal(read(t, chart+"values.yaml"), &values))
	wantPart(t, chart+"README.md", "values", head("value", "default", "meaning")+valueRows(t, "", values.Content[0]))
}
