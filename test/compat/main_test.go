package compat

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"knative.dev/pkg/signals"
	"sigs.k8s.io/yaml"

	"github.com/etcdroll/etcdroll/pkg/fn/serve"
)

// root is the root of the repository.
const root = "../.."

// asFunction is the variable that makes the test binary run as roll-fn, which only a signal can end.
const asFunction = "COMPAT_RUN_AS_FUNCTION"

func TestMain(m *testing.M) {
	if os.Getenv(asFunction) != "" {
		os.Exit(serve.Run(signals.NewContext(), os.Args[1:], os.Getenv, os.Stdout, os.Stderr, nil))
	}
	os.Exit(m.Run())
}

// lastRelease is the folder of testdata whose names must keep working.
const lastRelease = "e249b329"

// breaks are the names of the last release that no longer work. CHANGELOG.md must say what to do about each.
var breaks []string

func TestTheChangelogNamesEachBreak(t *testing.T) {
	changelog, err := os.ReadFile(filepath.Join(root, "CHANGELOG.md"))
	must(t, err)
	for _, name := range breaks {
		if !strings.Contains(string(changelog), "`"+name+"`") {
			t.Errorf("CHANGELOG.md has no upgrade step for %s", name)
		}
	}
}

// checkNames checks each line of a list in names.yaml. check gets the words of the line. It must refuse the invented
// line, because otherwise it would not notice a removed name either.
func checkNames(t *testing.T, list, invented string, check func(words []string) error) {
	t.Helper()
	if check(strings.Fields(invented)) == nil {
		t.Errorf("the check of %s accepts the invented %q", list, invented)
	}
	lines := readYAML[map[string][]string](t, filepath.Join("testdata", lastRelease, "names.yaml"))[list]
	if len(lines) == 0 {
		t.Errorf("names.yaml has no %s", list)
	}
	for _, line := range lines {
		name, _, _ := strings.Cut(line, "=")
		if err := check(strings.Fields(line)); err != nil && !slices.Contains(breaks, name) {
			t.Errorf("%s promises %q: %v", lastRelease, line, err)
		}
	}
}

func readYAML[T any](t *testing.T, file string) (value T) {
	t.Helper()
	text, err := os.ReadFile(file)
	must(t, err)
	must(t, yaml.Unmarshal(text, &value))
	return value
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// isAmong returns a check for checkNames that accepts these names.
func isAmong(names ...string) func([]string) error {
	return func(words []string) error {
		if !slices.Contains(names, words[0]) {
			return errors.New("it does not exist")
		}
		return nil
	}
}
