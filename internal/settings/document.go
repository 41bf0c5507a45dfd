package settings

import (
	"errors"
	"fmt"
	"reflect"
	"strings"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/safetext"
)

// The limits for the size of config.yaml. Comments cost the parser little, so they may fill a ConfigMap.
const (
	MaxConfigBytes   = 1 << 20
	maxSettingsBytes = 64 << 10
)

// IsReadable reports whether config.yaml, taken alone, is valid. If it is not, none of its settings is known.
func IsReadable(configYAML string) bool {
	_, problem := readConfig(configYAML)
	return problem == nil
}

// parseConfig returns the values of config.yaml by their paths, such as tls.enabled.
func parseConfig(text string) (map[string]any, error) {
	if err := checkSize(text); err != nil {
		return nil, err
	}
	var document any
	if err := safetext.ParseStrictly(text, maxSettingsBytes, &document); err != nil {
		return nil, err
	}
	mapping, isMapping := document.(map[string]any)
	if !isMapping && document != nil {
		return nil, errors.New("it has no keys: write each setting as key: value, with a space after the colon")
	}
	values := map[string]any{}
	return values, flatten("", mapping, values)
}

func checkSize(text string) error {
	if len(text) > MaxConfigBytes {
		return fmt.Errorf("it is larger than the limit of %d MiB", MaxConfigBytes>>20)
	}
	size := 0
	for line := range strings.FieldsFuncSeq(text, func(r rune) bool { return strings.ContainsRune("\n\r\u0085\u2028\u2029", r) }) {
		if line = strings.TrimSpace(line); !strings.HasPrefix(line, "#") {
			size += len(line)
		}
	}
	if size > maxSettingsBytes {
		return fmt.Errorf("without its comments, it is larger than the limit of %d KiB", maxSettingsBytes>>10)
	}
	return nil
}

// flatten adds the values of a mapping by their paths. It skips known keys without a value. A mapping in the
// place of a single value stays a mapping, so that readConfig reports it as an error.
func flatten(prefix string, mapping, values map[string]any) error {
	var errs []error
	for _, name := range lookup.SortedKeys(mapping) {
		path, value := prefix+name, mapping[name]
		inner, isMapping := value.(map[string]any)
		earlier, twice := values[path]
		switch {
		case value == nil && (isGroup(path) || keyAt(path) != nil):
		case isMapping && isGroup(path):
			errs = append(errs, flatten(path+".", inner, values))
		case twice && !reflect.DeepEqual(earlier, value):
			errs = append(errs, fmt.Errorf("key %s is given twice, with dots and nested: remove one of them", safetext.Quoted(path)))
		default:
			values[path] = value
		}
	}
	return safetext.JoinErrors(errs...)
}
