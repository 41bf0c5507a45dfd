package events

import (
	"bytes"
	"encoding/json"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

// payloads has the Go type of each event's payload. The tests compare it with the JSON schema of the event.
var payloads = map[string]any{
	TypeDiverged: Diverged{}, TypeHeld: Diverged{}, TypeContinue: Continue{}, TypeResume: Resume{},
	TypeStepped: Stepped{}, TypeBlocked: Blocked{}, TypeHalted: Halted{}, TypeConverged: Converged{},
}

// schema has the parts of a JSON schema that the tests compare.
type schema struct {
	Type       string            `json:"type"`
	Required   []string          `json:"required"`
	Properties map[string]schema `json:"properties"`
	Items      *schema           `json:"items"`
	Examples   []json.RawMessage `json:"examples"`
}

// The JSON schemas must have the same names, types and required fields as the payload structs.
func TestSchemasMatchThePayloadStructs(t *testing.T) {
	for eventType, payload := range payloads {
		t.Run(eventType, func(t *testing.T) {
			compare(t, eventType, loadSchema(t, eventType), reflect.TypeOf(payload))
		})
	}
}

// Each example of a schema must fit into the payload struct without loss.
func TestSchemaExamplesFitThePayloadStructs(t *testing.T) {
	for eventType, payload := range payloads {
		examples := loadSchema(t, eventType).Examples
		if len(examples) == 0 {
			t.Errorf("%s: no example", eventType)
		}
		for _, example := range examples {
			decoder := json.NewDecoder(bytes.NewReader(example))
			decoder.DisallowUnknownFields()
			value := reflect.New(reflect.TypeOf(payload))
			if err := decoder.Decode(value.Interface()); err != nil {
				t.Errorf("%s: %v", eventType, err)
			}
			again, err := json.Marshal(value.Interface())
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(unmarshal(t, example), unmarshal(t, again)); diff != "" {
				t.Errorf("%s: the struct loses something: %s", eventType, diff)
			}
		}
	}
}

// Member ids and raft terms have up to 64 bits. As numbers, JavaScript would round them.
// Case ET-30 in test/checks/cases.
func TestIDsAndTermsAreText(t *testing.T) {
	properties := loadSchema(t, TypeStepped).Properties
	for _, name := range []string{"leader", "term"} {
		if got := properties[name].Type; got != "string" {
			t.Errorf("%s is a JSON %s", name, got)
		}
	}
}

func loadSchema(t *testing.T, eventType string) schema {
	t.Helper()
	raw, err := os.ReadFile("schemas/" + eventType + ".json")
	if err != nil {
		t.Fatal(err)
	}
	var s schema
	if err := json.Unmarshal(raw, &s); err != nil {
		t.Fatal(err)
	}
	return s
}

func unmarshal(t *testing.T, raw []byte) (v any) {
	t.Helper()
	if err := json.Unmarshal(raw, &v); err != nil {
		t.Fatal(err)
	}
	return v
}

// compare reports every difference between a schema and a Go type. path is the place in the payload, for messages.
func compare(t *testing.T, path string, s schema, goType reflect.Type) {
	t.Helper()
	if goType.Kind() == reflect.Pointer {
		goType = goType.Elem()
	}
	if want := jsonType(goType); s.Type != want {
		t.Errorf("%s: schema says %q, the struct %q", path, s.Type, want)
		return
	}
	if goType == reflect.TypeFor[rollout.Mismatch]() || goType == reflect.TypeFor[rollout.Doubt]() {
		return // parts of the record, whose format test/compat checks
	}
	switch goType.Kind() {
	case reflect.Slice:
		compare(t, path+"[]", *s.Items, goType.Elem())
	case reflect.Struct:
		compareFields(t, path, s, goType)
	}
}

// compareFields compares the properties of a schema with the fields of a struct.
func compareFields(t *testing.T, path string, s schema, goType reflect.Type) {
	t.Helper()
	seen := 0
	for field := range goType.Fields() {
		name, options, _ := strings.Cut(field.Tag.Get("json"), ",")
		property, ok := s.Properties[name]
		if !ok {
			t.Errorf("%s: schema lacks %q", path, name)
			continue
		}
		seen++
		if required := options == ""; required != slices.Contains(s.Required, name) {
			t.Errorf("%s.%s: required is %t in the struct, but %t in the schema", path, name, required, !required)
		}
		compare(t, path+"."+name, property, field.Type)
	}
	if seen != len(s.Properties) {
		t.Errorf("%s: schema has %d properties, the struct %d", path, len(s.Properties), seen)
	}
}

// jsonType returns the name that a JSON schema has for a Go type.
func jsonType(goType reflect.Type) string {
	switch goType.Kind() {
	case reflect.Struct:
		return "object"
	case reflect.Slice:
		return "array"
	case reflect.Bool:
		return "boolean"
	case reflect.Float64:
		return "number"
	case reflect.Int, reflect.Int32, reflect.Int64:
		return "integer"
	default:
		return goType.Kind().String()
	}
}
