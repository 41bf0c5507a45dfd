package manifest

import (
	"errors"
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/safetext"
)

var errNotBase64 = errors.New("write it in base64")

// convert also lists the fields that the kind lacks. The error names the field that does not fit.
func convert(kind string, fields map[string]any) (object metav1.Object, unknown []string, err error) {
	object = kinds[kind].empty()
	err = runtime.DefaultUnstructuredConverter.FromUnstructuredWithValidation(fields, object, true)
	if strict, ok := runtime.AsStrictDecodingError(err); ok {
		fieldOf := func(err error) string { return strings.TrimPrefix(err.Error(), "unknown ") }
		return object, lookup.Map(strict.Errors(), fieldOf), nil
	}
	if err != nil {
		return nil, nil, misfit("", fields, func(value any) bool { return converts(kind, value) })
	}
	return object, nil, nil
}

func converts(kind string, value any) bool {
	fields, _ := value.(map[string]any)
	return runtime.DefaultUnstructuredConverter.FromUnstructured(fields, kinds[kind].empty()) == nil
}

// misfit finds the innermost part of the value that does not fit, by trying each part alone, because the
// converter names no field. fits says whether a value is accepted at the path.
func misfit(path string, value any, fits func(any) bool) error {
	switch value := value.(type) {
	case map[string]any:
		if !fits(map[string]any{}) {
			break
		}
		for _, key := range lookup.SortedKeys(value) {
			fitsKey := func(v any) bool { return fits(map[string]any{key: v}) }
			if !fitsKey(value[key]) {
				return misfit(path+"."+key, value[key], fitsKey)
			}
		}
	case []any:
		if !fits([]any{}) {
			break
		}
		fitsItem := func(v any) bool { return fits([]any{v}) }
		for i, item := range value {
			if !fitsItem(item) {
				return misfit(fmt.Sprintf("%s[%d]", path, i), item, fitsItem)
			}
		}
	}
	return fmt.Errorf("%s is %s: %w", safetext.OneLine(strings.TrimPrefix(path, "."), 200), describe(value), expected(fits))
}

// describe names the type of a value, but not the value, which may be a password.
func describe(value any) string {
	if value == "" {
		return "empty"
	}
	switch value.(type) {
	case map[string]any:
		return "a mapping"
	case []any:
		return "a list"
	case string:
		return "a text"
	case bool:
		return "a boolean (such as true, yes or on)"
	}
	return "a number"
}

// expected says what to write, by trying a value of each type.
func expected(fits func(any) bool) error {
	number, text := fits(int64(1)), fits("?")
	switch {
	case number && text:
		return errors.New("write a whole number or a text")
	case text:
		return errors.New("write a text, in quotes")
	case number && fits("1Gi"):
		return errors.New("write a quantity, such as 500m or 2Gi")
	case number:
		return errors.New("write a whole number, without quotes")
	case fits(true):
		return errors.New("write true or false, without quotes")
	case fits("AAAA"):
		return errNotBase64
	case fits([]any{}):
		return errors.New("write a list, with - before each item")
	case fits(map[string]any{}):
		return errors.New("write a mapping, with key: value")
	}
	return errors.New("correct or remove it")
}
