package compat

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/etcdroll/etcdroll/pkg/fn/serve"
)

// root is the root of the repository.
const root = "../.."

// asFunction is the variable that makes the test binary run as roll-fn, which only a signal can end.
const asFunction = "COMPAT_RUN_AS_FUNCTION"

func TestMain(m *testing.M) {
	if os.Getenv(asFunction) != "" {
		os.Exit(serve.Main(os.Args[1:], os.Getenv, os.Stdout, os.Stderr, nil))
	}
	os.Exit(m.Run())
}

// checkNames checks each line of a list in the names.yaml of every release. check gets the words of the line. It must
// refuse the invented line, because otherwise it would not notice a removed name either.
func checkNames(t *testing.T, list, invented string, check func(words []string) error) {
	t.Helper()
	checkNamesIn(t, ofEachRelease(t, "names.yaml"), list, invented, check)
}

func checkNamesIn(t *testing.T, files []string, list, invented string, check func(words []string) error) {
	t.Helper()
	if check(strings.Fields(invented)) == nil {
		t.Errorf("the check of %s accepts the invented %q", list, invented)
	}
	for _, file := range files {
		lines := readYAML[map[string][]string](t, file)[list]
		if len(lines) == 0 {
			t.Errorf("%s has no %s", file, list)
		}
		for _, line := range lines {
			if err := check(strings.Fields(line)); err != nil {
				t.Errorf("%s promises %q: %v", file, line, err)
			}
		}
	}
}

// ofEachRelease returns the files with this name in the folders of testdata.
func ofEachRelease(t *testing.T, name string) []string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join("testdata", "*", name))
	must(t, err)
	if len(files) == 0 {
		t.Fatalf("no folder in testdata has %s", name)
	}
	return files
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
