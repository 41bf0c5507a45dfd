// Package differences compares an object of the cluster with that of a manifest, as Kubernetes would after an apply. It
// needs no permission to write, which a dry run on the server would.
package differences

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/etcdroll/etcdroll/internal/lookup"
)

// IsNew reports whether Kubernetes would make a new revision of the proposed template. It compares the encoded
// templates, so an order and an empty value count too.
func IsNew(live, proposed corev1.PodTemplateSpec) bool { return len(Find("", live, proposed)) > 0 }

// Difference is one field that differs, or a list whose elements have changed places. Its values may be credentials.
type Difference struct {
	Field     string
	From, To  Value
	IsOfOrder bool
	// Whole is the path of the container or the command line with which the field has come or gone; "" if there is none.
	Whole string
}

// Value is what a field holds on one side.
type Value struct {
	// Text is "" if the field is not set.
	Text string
	// Flag is the one to which a word of a command line belongs, with its dashes.
	Flag string
}

// Find lists the differences in the order of their fields, whose names begin with path.
func Find(path string, live, proposed any) []Difference {
	found := compare(path, treeOf(live), treeOf(proposed))
	slices.SortFunc(found, func(a, b Difference) int { return strings.Compare(a.Field, b.Field) })
	return found
}

func treeOf(object any) (tree any) {
	// Objects of Kubernetes always encode.
	text, _ := json.Marshal(object)
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	_ = decoder.Decode(&tree)
	return tree
}

const emptyText, emptyObject = "(empty)", "{}"

// serverDefaults has, by the end of a field's path, what the API server fills in. A manifest need not have it.
var serverDefaults = map[string]string{
	".terminationMessagePath": "/dev/termination-log", ".terminationMessagePolicy": "File", ".dnsPolicy": "ClusterFirst",
	"spec.restartPolicy": "Always", ".schedulerName": "default-scheduler", ".terminationGracePeriodSeconds": "30",
	".protocol": "TCP", ".fieldRef.apiVersion": "v1", ".defaultMode": "420", ".divisor": "0", ".expirationSeconds": "3600",
	"Probe.timeoutSeconds": "1", "Probe.periodSeconds": "10", "Probe.successThreshold": "1", "Probe.failureThreshold": "3",
	".httpGet.scheme": "HTTP", ".httpGet.path": "/", ".volumeMode": "Filesystem",
	".hostPath.type": emptyText, ".grpc.service": emptyText,
	"spec.securityContext": emptyObject, "].resources": emptyObject, ".metadata": emptyObject,
}

// keptByApply ends the fields that the cluster has, and that an apply without them does not remove, unless
// AddDerivedDefaults says otherwise. Annotations count only by their keys, because one that is kept may be the only one.
var keptByApply = []string{".imagePullPolicy", ".serviceAccount", ".kubectl.kubernetes.io/restartedAt", ".annotations"}

func compare(path string, from, to any) []Difference {
	var found []Difference
	switch cmp.Or(from, to).(type) {
	case []any:
		return markWhole(compareLists(path, from, to), path, from, to)
	case map[string]any:
		found = markWhole(compareFields(path, from, to), path, from, to)
	}
	// An object counts by itself only if none of its fields shows that it has come or gone.
	whole := Difference{Field: path, From: valueOf(from), To: valueOf(to)}
	if len(found) == 0 && whole.remainsAfterApply() {
		return []Difference{whole}
	}
	return found
}

var containerOrCommand = regexp.MustCompile(`ontainers\[[^\]]*\]$|\.(command|args)$`)

func markWhole(found []Difference, path string, from, to any) []Difference {
	if hasComeOrGone := from == nil || to == nil; hasComeOrGone && containerOrCommand.MatchString(path) {
		for i := range found {
			found[i].Whole = path
		}
	}
	return found
}

func valueOf(tree any) Value {
	switch v := tree.(type) {
	case nil:
		return Value{}
	case Value:
		return v
	case map[string]any:
		name, _ := v["name"].(string)
		return Value{Text: cmp.Or(name, emptyObject)}
	}
	return Value{Text: cmp.Or(fmt.Sprint(tree), emptyText)}
}

func (d Difference) remainsAfterApply() bool {
	endsWith := func(end string) bool { return strings.HasSuffix(d.Field, end) }
	isKept := d.To.Text == "" && slices.ContainsFunc(keptByApply, endsWith)
	if d.From.Text == d.To.Text || isKept {
		return false
	}
	for end, usual := range serverDefaults {
		if endsWith(end) {
			return cmp.Or(d.From.Text, usual) != cmp.Or(d.To.Text, usual)
		}
	}
	return true
}

func compareFields(path string, from, to any) (found []Difference) {
	before, _ := from.(map[string]any)
	after, _ := to.(map[string]any)
	for _, key := range keysOfBoth(before, after) {
		if isInPath := key == "name" && strings.HasSuffix(path, "]"); !isInPath {
			found = append(found, compare(path+"."+key, before[key], after[key])...)
		}
	}
	return found
}

func compareLists(path string, from, to any) (found []Difference) {
	oldOrder, before := elementsOf(from)
	newOrder, after := elementsOf(to)
	for _, name := range keysOfBoth(before, after) {
		found = append(found, compare(path+"["+name+"]", before[name], after[name])...)
	}
	isInBoth := func(name string) bool { return before[name] != nil && after[name] != nil }
	if !slices.Equal(lookup.Where(oldOrder, isInBoth), lookup.Where(newOrder, isInBoth)) {
		found = append(found, Difference{Field: path, IsOfOrder: true})
	}
	return found
}

func keysOfBoth(a, b map[string]any) []string { return sets.List(sets.KeySet(a).Union(sets.KeySet(b))) }

// elementsOf names an element by its name, or a flag by the flag, so that an insertion changes one field. The others
// get numbers.
func elementsOf(tree any) (order []string, byName map[string]any) {
	list, _ := tree.([]any)
	byName, seen := map[string]any{}, map[string]int{}
	for i, element := range list {
		name := ""
		switch v := element.(type) {
		case map[string]any:
			metadata, _ := v["metadata"].(map[string]any)
			name, _ = cmp.Or(v["name"], metadata["name"]).(string)
		case string:
			wordBefore, _ := list[max(0, i-1)].(string)
			name, element = readWord(v, wordBefore)
		}
		if seen[name]++; name == "" || seen[name] > 1 {
			name = strings.TrimSpace(fmt.Sprint(name, " ", seen[name]-1))
		}
		order, byName[name] = append(order, name), element
	}
	return order, byName
}

// readWord finds the flag of a word in the word itself, or in the one before. Only a flag itself has a name.
func readWord(word, before string) (name string, value Value) {
	isFlag := func(text string) bool { return strings.HasPrefix(text, "--") }
	flag, text, hasValue := strings.Cut(word, "=")
	switch {
	case isFlag(word) && hasValue && strings.IndexFunc(word, unicode.IsSpace) == len(strings.TrimSpace(word)):
		return flag, Value{Text: strconv.Quote(text), Flag: flag} // the quotes show the white space at its end
	case strings.ContainsFunc(word, unicode.IsSpace):
		return "", Value{Text: word}
	case isFlag(word) && hasValue:
		return flag, Value{Text: cmp.Or(text, emptyText), Flag: flag}
	case isFlag(word):
		return flag, Value{Text: "(set)", Flag: flag}
	case isFlag(before) && !strings.Contains(before, "="):
		return "", Value{Text: cmp.Or(word, emptyText), Flag: before}
	}
	return "", valueOf(word)
}
