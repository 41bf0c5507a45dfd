package manifest

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

const set = `apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: db
spec:
  replicas: 3
  template:
    metadata: {labels: {app: store}}
    spec:
      containers:
      - {name: etcd, image: "etcd:v3.6.4"}
`

const setInJSON = `{"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db", "annotations": {"a": "\ud83d\ude00\/"}},
	"spec": {"replicas": 3, "serviceName": "etcd"}}`

const service = "apiVersion: v1\nkind: Service\nmetadata: {name: db}\n"

func object(kind, name, rest string) string {
	return fmt.Sprintf("---\napiVersion: %s\nkind: %s\nmetadata: {name: %s}\n%s\n", kinds[kind].apiVersion, kind, name, rest)
}

func changed(old, with string) string { return strings.Replace(set, old, with, 1) }

func inList(text string) string {
	return "apiVersion: v1\nkind: List\nitems:\n- " + strings.ReplaceAll(text, "\n", "\n  ")
}

func inUTF16(order binary.AppendByteOrder, text string) string {
	var content []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		content = order.AppendUint16(content, unit)
	}
	return string(content)
}

func read(text string) (Objects, error) {
	return Source{Files: []string{"-"}}.Read(strings.NewReader(text), "ns")
}

func names(o Objects) (list []string) {
	for _, s := range o.StatefulSets() {
		list = append(list, s.Namespace+"/"+s.Name)
	}
	return list
}

var harmless = map[string]string{
	"UTF-8 with marks":        "\ufeff" + service + "\ufeff---\n" + set,
	"UTF-16 LE":               inUTF16(binary.LittleEndian, "\ufeff"+strings.ReplaceAll(service+"---\n"+set, "\n", "\r\n")),
	"UTF-16 BE":               inUTF16(binary.BigEndian, "\ufeff"+service+"---\n"+set),
	"Latin-1 in a comment":    "# gr\xf6\xdfe\n" + set,
	"empty documents":         "---\n---\n# nothing\n--- # next\nnull\n---\n" + set + "...\n---",
	"a chart from a registry": "Pulled: example/db:1\nDigest: sha256:00\n" + set,
	"helm install --dry-run": "Release \"db\" does not exist. Installing it now.\nNAME: db\nCOMPUTED VALUES:\nkind: StatefulSet\nHOOKS:\n---\n" +
		service + "MANIFEST:\n---\n" + set + "\nNOTES:\n** Wait: the StatefulSet of etcd: starts **\n\tkind: ConfigMap",
	"a List":                   inList(set),
	"a StatefulSetList":        "{apiVersion: apps/v1, kind: StatefulSetList, items: [{metadata: {name: db}, spec: {replicas: 3}}]}",
	"JSON objects in a row":    `{"kind": "Service"}` + setInJSON + "\n" + setInJSON,
	"identical copies":         set + "---\n" + changed("name: db", "namespace: ns\n  name: 'db'"),
	"a key with one value":     changed("replicas: 3", "replicas: 3\n  replicas: 3"),
	"aliases":                  changed("{labels: {app: store}}", "{labels: &l {app: store}, annotations: {<<: *l, app: other}}"),
	"a broken Deployment":      set + "---\nkind: Deployment\nspec: {{ etcd ConfigMap",
	"a broken other ConfigMap": set + object(kindConfigMap, "other", "data: {a: 1, a: [}"),
	"a broken other set":       set + object(kindStatefulSet, "redis", "spec: {replicas: x}"),
	"a broken other budget":    set + object(kindBudget, "Web", "spec: {selector: {matchLabels: {app: web}}}"),
	"an odd name":              set + object(kindSecret, `"${APP}"`, ""),
	"a misspelt kind":          set + "---\n" + changed("StatefulSet", "Statefulset"),
	"an old apiVersion":        set + "---\n" + changed("apps/v1", "apps/v1beta2"),
	"a misspelt field":         set + "  volumeClaimTemplate: []",
}

func TestTheStatefulSetIsFoundInEveryForm(t *testing.T) {
	for name, text := range harmless {
		o, err := read(text)
		if err != nil || !slices.Equal(names(o), []string{"ns/db"}) || *o.StatefulSets()[0].Spec.Replicas != 3 {
			t.Errorf("%s: %v, %v", name, names(o), err)
		}
		if !golden.Matches(t, name, strings.Join(o.Notes(), "\n")) {
			t.Errorf("%s: other notes", name)
		}
	}
}

func aliasBomb() string {
	text := "a0: &a0 [x, x]\n"
	for i := range 40 {
		text += fmt.Sprintf("a%d: &a%[1]d [*a%d, *a%[2]d]\n", i+1, i)
	}
	return text
}

func exitCode(err error) int {
	if failure, ok := errors.AsType[*plugin.Failure](err); ok {
		return failure.Code
	}
	return plugin.ExitError
}

func TestARefusalNamesThePlaceAndTheCause(t *testing.T) {
	const unreadable, ambiguous = plugin.ExitError, plugin.ExitStop
	for name, c := range map[string]struct {
		text string
		code int
	}{
		"a set twice":           {set + "---\n" + changed("replicas: 3", "replicas: 5"), ambiguous},
		"a key twice":           {service + "---\n" + changed("replicas: 3", "replicas: 3\n  replicas: 5"), ambiguous},
		"a key twice in a List": {inList(changed("name: etcd", "name: etcd, name: b")), ambiguous},
		"a key twice in JSON":   {strings.Replace(setInJSON, `"replicas": 3`, `"replicas": 3, "replicas": 5`, 1), ambiguous},
		"no separator":          {set + service, ambiguous},
		"a budget twice":        {set + object(kindBudget, "b", "spec: {minAvailable: 2}") + object(kindBudget, "b", "spec: {minAvailable: 3}"), ambiguous},
		"a broken budget":       {set + object(kindBudget, "b", "spec: {minAvailable: [], selector: {matchLabels: {app: store}}}"), unreadable},
		"a number in quotes":    {changed("replicas: 3", `replicas: "3"`), unreadable},
		"a number as a text":    {changed("name: etcd", "name: etcd, env: [{name: A}, {name: B, value: 1}]"), unreadable},
		"a boolean as a text":   {changed("name: db", "name: db\n  annotations: {etcdroll.dev/paused: yes}"), unreadable},
		"a text as a list":      {changed("name: etcd", "name: etcd, args: --debug"), unreadable},
		"no quantity":           {changed("name: etcd", "name: etcd, resources: {limits: {memory: 1GB}}"), unreadable},
		"a space in the name":   {changed("name: db", `name: "db "`), unreadable},
		"a negative number":     {changed("replicas: 3", "replicas: -1"), unreadable},
		"too large a number":    {changed("replicas: 3", "replicas: 4294967299"), unreadable},
		"a no-break space":      {changed("kind: ", "kind:\u00a0"), unreadable},
		"a fence of Markdown":   {"```yaml\n" + set + "```\n", unreadable},
		"too many items":        {set + "a: [" + strings.Repeat("1,", maxDocumentParts) + "]", unreadable},
		"a tab":                 {service + "---\n" + changed("  replicas", "\treplicas"), unreadable},
		"a template":            {changed("replicas: 3", "replicas: {{ .Values.replicas }}"), unreadable},
		"half a character":      {inUTF16(binary.LittleEndian, "\ufeff"+set) + "x", unreadable},
		"UTF-16 LE, no mark":    {inUTF16(binary.LittleEndian, set), unreadable},
		"UTF-16 BE, no mark":    {inUTF16(binary.BigEndian, set), unreadable},
		"too deep":              {set + "a: " + strings.Repeat("[", 200) + strings.Repeat("]", 200), unreadable},
		"too many aliases":      {set + aliasBomb(), unreadable},
		"an alias of itself":    {set + "a: &a [*a]", unreadable},
		"too large an object":   {set + "a: " + strings.Repeat("x", maxDocumentBytes), unreadable},
		"too large an input":    {strings.Repeat("\n", maxInputBytes+1), unreadable},
	} {
		_, err := read(c.text)
		if err == nil || exitCode(err) != c.code || !golden.Matches(t, name, plugin.ErrorText(err)) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestAFaultyConfigMapFailsWhenItIsAskedFor(t *testing.T) {
	for name, text := range map[string]string{
		"twice":    object(kindConfigMap, "env", "data: {A: a}") + object(kindConfigMap, "env", "data: {A: b}"),
		"a number": object(kindConfigMap, "env", "data: {A: 1}"),
		"no YAML":  object(kindConfigMap, "env", "data: {A: ["),
	} {
		o, err := read(set + text)
		if err != nil {
			t.Fatal(err)
		}
		if _, err = o.ConfigMap("ns", "env"); err == nil || apierrors.IsNotFound(err) || !golden.Matches(t, name, err.Error()) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestASecretThatIsFilledLaterIsMissing(t *testing.T) {
	const filled = "stringData: {ca.crt: x}"
	for rest, missing := range map[string]bool{
		"": true, "data: {password: ''}": true, "stringData: {ca.crt: x, tls.crt: '', tls.key: ''}": true, "data: {a: 'ENC[x]'}": true,
		filled + "\n---\n{apiVersion: cert-manager.io/v1, kind: Certificate, spec: {secretName: tls}}":      true,
		filled + "\n---\n{apiVersion: external-secrets.io/v1, kind: ExternalSecret, metadata: {name: tls}}": true,
		filled: false,
	} {
		o, err := read(object(kindSecret, "tls", rest))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := o.Secret("ns", "tls"); apierrors.IsNotFound(err) != missing {
			t.Errorf("%q: %v", rest, err)
		}
	}
}

func writeFiles(t *testing.T, files map[string]string) {
	t.Helper()
	for name, text := range files {
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o755), os.WriteFile(name, []byte(text), 0o644)); err != nil {
			t.Fatal(err)
		}
	}
}

func TestFoldersPatternsAndURLsAreRead(t *testing.T) {
	t.Chdir(t.TempDir())
	writeFiles(t, map[string]string{"a/b/c/set.YML": set, "a/README.md": changed("db", "example"), "a/values.yaml": "kind: StatefulSet\netcd: {}",
		"a/package.json": "[1]", "a/._set.yaml": "\x00\x05\x16\x07\x00"})
	if err := os.Symlink("..", "a/b/up"); err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(http.FileServer(http.Dir("a")))
	defer server.Close()
	for name, found := range map[string]bool{"a": true, "a/*/c/*.YML": true, server.URL + "/b/c/set.YML": true, server.URL + "/none": false, "none": false} {
		o, err := Source{Files: []string{name}}.Read(nil, "ns")
		if (err == nil) != found || found && !slices.Equal(names(o), []string{"ns/db"}) {
			t.Errorf("%s: %v, %v", name, names(o), err)
		}
	}
}

func TestOnlyPlanNeedsAKustomizationToBeBuiltFirst(t *testing.T) {
	var o Objects
	var ofAdopt, ofPlan error
	t.Run("read", func(t *testing.T) {
		t.Chdir(t.TempDir())
		writeFiles(t, map[string]string{"a/set.yaml": set, "a/prod/more.yaml": changed("replicas: 3", "replicas: 5"),
			"a/prod/kustomization.yaml": "resources: [../set.yaml]\npatches: [{path: more.yaml}, {patch: inline}]"})
		o, ofAdopt = Source{Files: []string{"a"}, command: "adopt"}.Read(nil, "ns")
		_, ofPlan = Source{Files: []string{"a"}, command: "plan"}.Read(nil, "ns")
	})
	if ofAdopt != nil || !slices.Equal(names(o), []string{"ns/db"}) || !golden.Matches(t, "adopt", strings.Join(o.Notes(), "\n")) {
		t.Error(ofAdopt, names(o), o.Notes())
	}
	if ofPlan == nil || !golden.Matches(t, "plan", plugin.ErrorText(ofPlan)) {
		t.Error(ofPlan)
	}
}

func TestALargeListIsReadItemByItem(t *testing.T) {
	filler := `{"apiVersion": "v1", "kind": "Service", "metadata": {"name": "` + strings.Repeat("x", 1<<20) + `"}}`
	for name, text := range map[string]string{
		"YAML": "apiVersion: v1\nitems:\n" + strings.Repeat("- "+filler+"\n", 4) + "- " + strings.ReplaceAll(strings.TrimSpace(set), "\n", "\n  ") + "\nkind: List\n",
		"JSON": `{"apiVersion": "v1", "kind": "List", "items": [` + strings.Repeat(filler+",", 4) + setInJSON + "]}",
	} {
		if o, err := read(text); err != nil || !slices.Equal(names(o), []string{"ns/db"}) {
			t.Errorf("%s: %v, %v", name, names(o), err)
		}
	}
}

func TestTheLimitOnAliasesHoldsForTheWholeInput(t *testing.T) {
	aliases := "a: &a " + strings.Repeat("x", 1000) + "\nb: [" + strings.Repeat("*a,", 900) + "]\n"
	for others, isRead := range map[int]bool{2: true, 6: false} {
		text := ""
		for i := range others {
			text += object(kindConfigMap, fmt.Sprint("m", i), aliases)
		}
		if _, err := read(text + "---\n" + set + aliases); (err == nil) != isRead {
			t.Errorf("after %d others: %v", others, err)
		}
	}
}

func TestTheValuesOfASubChartHaveItsPrefix(t *testing.T) {
	for source, want := range map[string]string{"etcd/templates/a.yaml": "", "shop/charts/kv/templates/charts/a.yaml": "kv.", "a/charts/b/charts/c/templates/a.yaml": "b.c."} {
		o, err := read("---\n# Source: " + source + "\n" + set)
		if err != nil {
			t.Fatal(err)
		}
		if prefix, known := o.ValuesPrefix(o.StatefulSets()[0]); prefix != want || !known {
			t.Errorf("%s: got %q", source, prefix)
		}
	}
}

// FuzzManifests checks that no input causes a panic, two different results, or a name that is unsafe in a command.
func FuzzManifests(f *testing.F) {
	for _, text := range harmless {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		o, err := read(text)
		again, errAgain := read(text)
		if fmt.Sprint(names(o), err, o.Notes()) != fmt.Sprint(names(again), errAgain, again.Notes()) {
			t.Fatalf("two results: %v, %v", err, errAgain)
		}
		for _, s := range o.StatefulSets() {
			if err := checkNames(s); err != nil {
				t.Fatal(err)
			}
			o.ValuesPrefix(s)
		}
		for i := range o.byID {
			_, _ = o.ConfigMap(i.namespace, i.name)
			_, _ = o.Secret(i.namespace, i.name)
			o.Budgets(i.namespace)
		}
	})
}
