// Package schemas checks that docs/asyncapi.yaml and the JSON schemas describe the events that
// pkg/events builds. It is a separate module, because only this test needs the schema library.
package schemas

import (
	"bytes"
	"encoding/json"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"
	"github.com/santhosh-tekuri/jsonschema/v6"
	"sigs.k8s.io/yaml"

	"github.com/etcdroll/etcdroll/pkg/events"
)

const root = "../../../.."

// readAsyncAPI returns docs/asyncapi.yaml, which describes etcdroll's events for other programs.
func readAsyncAPI(t *testing.T) map[string]any {
	t.Helper()
	text, err := os.ReadFile(root + "/docs/asyncapi.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var d map[string]any
	if err := yaml.UnmarshalStrict(text, &d); err != nil {
		t.Fatal(err)
	}
	return d
}

// objectAt returns the object at this path of keys.
func objectAt(t *testing.T, v any, path ...string) map[string]any {
	t.Helper()
	for _, key := range path {
		m, _ := v.(map[string]any)
		v = m[key]
	}
	m, is := v.(map[string]any)
	if !is {
		t.Fatalf("asyncapi.yaml has no object at %v", path)
	}
	return m
}

// declaredTypes reads the event types from the source, so that this test also finds new ones.
func declaredTypes(t *testing.T) []string {
	t.Helper()
	text, err := os.ReadFile(root + "/pkg/events/names.go")
	if err != nil {
		t.Fatal(err)
	}
	var types []string
	for _, m := range regexp.MustCompile(`"(dev\.etcdroll\.[a-z.]+\.v\d+)"`).FindAllStringSubmatch(string(text), -1) {
		types = append(types, m[1])
	}
	slices.Sort(types)
	return types
}

// exampleEvents returns two events of most types: one with all fields, and one without the optional
// fields.
func exampleEvents() []event.Event {
	target, now := events.Target{Namespace: "prod", Name: "etcd"}, time.Unix(1_800_000_000, 0)
	partition := int32(2)
	first := events.NewDiverged(target, events.Diverged{UID: "u", Generation: 3, TargetRevision: "etcd-1", Reason: "r"}, now)
	all := []event.Event{first, events.NewContinue(target, 4, now, now.Add(time.Second), &first), events.NewContinue(target, 0, now, time.Time{}, nil), events.NewResume(target, "h1", now)}
	all = append(all, events.NewHeld(target, events.Diverged{Hold: events.Hold{RequireApproval: true, WaitsFor: "staging/etcd", MaxRolling: 2}}, now))
	for _, report := range []events.Report{
		events.Stepped{Seq: 1, TargetRevision: "etcd-1", Step: "replace", Reason: "Replacing", Message: "m", Pod: "etcd-2", Partition: &partition, Leader: "ab", Term: "7"},
		events.Stepped{},
		events.Blocked{Seq: 1, TargetRevision: "etcd-1", Reason: "GatesFailed", Message: strings.Repeat("long ", 400), Objections: []events.Objection{{Gate: "CaughtUp", Measured: "9", Threshold: "0", Hard: true}}},
		events.Blocked{},
		events.Halted{Seq: 1, TargetRevision: "etcd-1", HaltID: "h", Reason: "PodBroken", Message: "m", Remedy: "r", Pod: "etcd-2", Node: "n"},
		events.Halted{},
		events.Converged{Seq: 9, TargetRevision: "etcd-1", Release: "v1", StartedAt: "2026-01-01T00:00:00Z", FinishedAt: "2026-01-01T00:01:00Z", Steps: 9, LeaderMoves: 1, WorstLag: "3", Attempts: 1,
			Overrides: []string{"ReadyLongEnough"}, Members: []events.MemberTime{{Pod: "etcd-2", Seconds: 1.5}}},
		events.Converged{},
	} {
		all = append(all, events.NewReport(target, report, now, &first))
	}
	return all
}

// compile prepares a JSON schema for validation. The name appears only in errors.
func compile(t *testing.T, name string, schema any) *jsonschema.Schema {
	t.Helper()
	c := jsonschema.NewCompiler()
	if err := c.AddResource(name, schema); err != nil {
		t.Fatal(err)
	}
	s, err := c.Compile(name)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// parse returns JSON as the schema library expects it.
func parse(t *testing.T, text []byte) any {
	t.Helper()
	v, err := jsonschema.UnmarshalJSON(bytes.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// schemaText returns the JSON schema for the data of an event type.
func schemaText(t *testing.T, eventType string) []byte {
	t.Helper()
	text, err := os.ReadFile(root + "/pkg/events/schemas/" + eventType + ".json")
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func payloadSchema(t *testing.T, eventType string) *jsonschema.Schema {
	t.Helper()
	return compile(t, eventType+".json", parse(t, schemaText(t, eventType)))
}

func TestEventsMatchTheirSchemas(t *testing.T) {
	seen := map[string]bool{}
	for _, e := range exampleEvents() {
		seen[e.Type()] = true
		if err := payloadSchema(t, e.Type()).Validate(parse(t, e.Data())); err != nil {
			t.Errorf("%s: %s\n%v", e.Type(), e.Data(), err)
		}
	}
	for _, eventType := range declaredTypes(t) {
		if !seen[eventType] {
			t.Errorf("exampleEvents has no %s", eventType)
		}
	}
}

func TestSchemasAcceptOnlyValidPayloads(t *testing.T) {
	for _, eventType := range declaredTypes(t) {
		text := schemaText(t, eventType)
		var s struct{ Examples []json.RawMessage }
		if err := json.Unmarshal(text, &s); err != nil || len(s.Examples) == 0 {
			t.Fatalf("%s has no example: %v", eventType, err)
		}
		for _, example := range s.Examples {
			if err := payloadSchema(t, eventType).Validate(parse(t, example)); err != nil {
				t.Errorf("%s: %v", eventType, err)
			}
		}
		if payloadSchema(t, eventType).Validate(parse(t, []byte(`{"unknown":1}`))) == nil {
			t.Errorf("%s accepts an unknown field", eventType)
		}
	}
}

func TestAsyncAPIListsAllEventTypes(t *testing.T) {
	d := readAsyncAPI(t)
	var listed []string
	for key, message := range objectAt(t, d, "components", "messages") {
		m := message.(map[string]any)
		name := m["name"].(string)
		listed = append(listed, name)
		if want := "../pkg/events/schemas/" + name + ".json"; objectAt(t, m, "payload")["$ref"] != want {
			t.Errorf("%s has the payload %v, want %s", key, m["payload"], want)
		}
		if _, err := os.Stat(filepath.Join(root, "docs", objectAt(t, m, "payload")["$ref"].(string))); err != nil {
			t.Error(err)
		}
	}
	slices.Sort(listed)
	if want := declaredTypes(t); !slices.Equal(listed, want) {
		t.Errorf("asyncapi.yaml lists\n%v\nand names.go\n%v", listed, want)
	}
	inChannels := map[string]any{}
	for _, channel := range objectAt(t, d, "channels") {
		maps.Copy(inChannels, objectAt(t, channel, "messages"))
	}
	sent, described := slices.Sorted(maps.Keys(inChannels)), slices.Sorted(maps.Keys(objectAt(t, d, "components", "messages")))
	if !slices.Equal(sent, described) {
		t.Errorf("the channels have the messages %v, and components has %v", sent, described)
	}
}

func TestEventsHaveTheAttributesOfAsyncAPI(t *testing.T) {
	s := compile(t, "attributes.json", parse(t, toJSON(t, objectAt(t, readAsyncAPI(t), "components", "schemas", "attributes"))))
	known := objectAt(t, readAsyncAPI(t), "components", "schemas", "attributes", "properties")
	for _, e := range exampleEvents() {
		var attributes map[string]any
		if err := json.Unmarshal(toJSON(t, e), &attributes); err != nil {
			t.Fatal(err)
		}
		delete(attributes, "data_base64") // the data, which is not an attribute
		if err := s.Validate(parse(t, toJSON(t, attributes))); err != nil {
			t.Errorf("%s: %v", e.Type(), err)
		}
		for name := range attributes {
			if known[name] == nil {
				t.Errorf("%s has the attribute %s, which asyncapi.yaml does not know", e.Type(), name)
			}
		}
	}
}

func toJSON(t *testing.T, v any) []byte {
	t.Helper()
	text, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// asyncapi.yaml must match the official schema of AsyncAPI. This schema does not check where references lead,
// so this test does.
func TestAsyncAPIIsAnAsyncAPIDocument(t *testing.T) {
	out, err := exec.CommandContext(t.Context(), "./asyncapi-schema.sh").Output()
	if err != nil {
		t.Skipf("cannot get the schema of AsyncAPI: %v", err)
	}
	text, err := os.ReadFile(strings.TrimSpace(string(out)))
	if err != nil {
		t.Fatal(err)
	}
	s := compile(t, "asyncapi-3.0.0.json", parse(t, text))
	d := readAsyncAPI(t)
	if err := s.Validate(parse(t, toJSON(t, d))); err != nil {
		t.Errorf("%v", err)
	}
	for _, reference := range regexp.MustCompile(`"\$ref":"#/([^"]+)"`).FindAllStringSubmatch(string(toJSON(t, d)), -1) {
		objectAt(t, d, strings.Split(reference[1], "/")...)
	}
	delete(d, "info")
	if s.Validate(parse(t, toJSON(t, d))) == nil {
		t.Error("the schema accepts a document without info, so this test proves nothing")
	}
}
