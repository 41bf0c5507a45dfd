package settings

import (
	"fmt"
	"os"
	"testing"

	"github.com/etcdroll/etcdroll/internal/oldnames"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// The package for Pulumi warns of a wrong setting without the plugin, so it needs the table of the keys.
func TestDocumentOfTheKeysForPulumi(t *testing.T) {
	const file = "../../pulumi/src/settingKeys.ts"
	want := `// Generated from internal/settings/keys.go by make generate. Do not edit.

/** What a key of config.yaml takes. Only etcdroll can read a value with its own format. */
export type Kind = "text" | "truth" | "own format" | ["number" | "whole number", least: number, most: number];

export const settingKeys = new Map<string, Kind>([
`
	for _, k := range keys {
		want += fmt.Sprintf("  [%q, %s],\n", k.path, kindForPulumi(&k))
	}
	for _, name := range oldnames.All {
		if name.Kind == oldnames.Setting {
			want += fmt.Sprintf("  [%q, %s],\n", name.Old, kindForPulumi(keyAt(name.New)))
		}
	}
	want += "]);\n"
	if golden.Updating() {
		if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(file); err != nil || string(got) != want {
		t.Errorf("%s is out of date (%v); run make generate", file, err)
	}
}

func kindForPulumi(k *key) string {
	if k == nil || k.read != nil {
		return `"own format"`
	}
	kind := "whole number"
	switch k.at(&Settings{}).(type) {
	case *string:
		return `"text"`
	case *bool:
		return `"truth"`
	case *float64:
		kind = "number"
	}
	return fmt.Sprintf("[%q, %s, %s]", kind, plain(k.min), plain(k.max))
}
