package manifest

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"

	yamlv3 "go.yaml.in/yaml/v3"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"sigs.k8s.io/yaml"

	"github.com/etcdroll/etcdroll/internal/safetext"
)

// maxDocumentBytes is the size of the largest request that the API server accepts.
const maxDocumentBytes = 3 << 20

// maxDocumentParts limits the number of values, on which the time and the memory of the parser depend.
const maxDocumentParts = 250000

// document is the text of one object or List.
type document struct {
	file        string
	linesBefore int
	text        string
	template    string // see helmTemplate
}

// place names the file and the line, for messages.
func (d document) place() string { return fmt.Sprintf("%s:%d", d.file, d.linesBefore+1) }

// helmMessages turns what Helm prints between or into the manifests into comments.
var helmMessages = strings.NewReplacer("\nPulled: ", "\n# ", "\nDigest: ", "\n# ", "\nWARNING: ", "\n# ")

// forEachDocument splits a file. Each document is parsed alone, so that a broken one does not hide the next.
func forEachDocument(file, text string, add func(document)) {
	text = helmMessages.Replace("\n" + text)[1:]
	start, end, lines, linesBefore := 0, 0, 0, 0
	isProse := false
	flush := func() {
		if !isProse && start != end {
			splitJSON(document{file: file, linesBefore: linesBefore, text: text[start:end]}, add)
		}
	}
	for line := range strings.Lines(text) {
		if length, proseFollows := separator(line); length > 0 {
			flush()
			start, linesBefore, isProse = end+length, lines, proseFollows
			if length == len(line) {
				linesBefore++
			}
		}
		end, lines = end+len(line), lines+1
	}
	flush()
}

// separator returns how much of the line ends a document. Besides the markers of YAML, these are the headings that
// helm install --dry-run and helm get print directly below an object.
func separator(line string) (length int, proseFollows bool) {
	switch strings.TrimRight(line, " \t\n") {
	case "---", "...", "HOOKS:", "MANIFEST:":
		return len(line), false
	case "NOTES:", "USER-SUPPLIED VALUES:", "COMPUTED VALUES:":
		return len(line), true
	}
	for _, marker := range []string{"--- ", "---\t", "---#"} {
		if strings.HasPrefix(line, marker) {
			return len("---"), false
		}
	}
	return 0, false
}

// splitJSON adds each of several JSON objects in a row, as jq prints them, and any other document as it is.
func splitJSON(d document, add func(document)) {
	for strings.HasPrefix(strings.TrimLeft(d.text, " \t\n"), "{") {
		values := json.NewDecoder(strings.NewReader(d.text))
		if values.Decode(new(json.RawMessage)) != nil {
			break
		}
		first, rest := d.text[:values.InputOffset()], d.text[values.InputOffset():]
		splitList(document{file: d.file, linesBefore: d.linesBefore, text: first}, add)
		d.text, d.linesBefore = rest, d.linesBefore+strings.Count(first, "\n")
	}
	splitList(d, add)
}

// itemsOfList finds the items of a List as kubectl prints it, and the dash of the first.
var itemsOfList = regexp.MustCompile(`(?m)^items:[ \t]*\n( *- ).*\n(?:(?:[ #-].*)?\n)*`)

// splitList adds a List that is too large for the parser as one List for each item, and any other document as it is.
func splitList(d document, add func(document)) {
	if checkSize(d.text) == nil {
		add(d)
		return
	}
	var list struct {
		APIVersion, Kind string
		Items            []json.RawMessage
	}
	var parts []string
	if json.Unmarshal([]byte(d.text), &list) == nil {
		for _, item := range list.Items {
			parts = append(parts, fmt.Sprintf(`{"apiVersion": %q, "kind": %q, "items": [%s]}`, list.APIVersion, list.Kind, item))
		}
	} else if at := itemsOfList.FindStringSubmatchIndex(d.text + "\n"); at != nil && at[0]+len(d.text)-at[1] < 4<<10 {
		end, dash := min(at[1], len(d.text)), "\n"+d.text[at[2]:at[3]]
		for item := range strings.SplitSeq(d.text[at[3]:end], dash) {
			parts = append(parts, d.text[:at[3]]+item+"\n"+d.text[end:])
		}
	}
	if len(parts) == 0 {
		add(d)
	}
	for _, text := range parts {
		add(document{file: d.file, linesBefore: d.linesBefore, text: text})
	}
}

// onlyInJSON replaces what JSON allows and the YAML parser does not: tabs, \/, and halves of UTF-16 pairs. The
// result serves only to check the structure.
var onlyInJSON = strings.NewReplacer("\t", " ", `\\`, `\\`, `\/`, "/", `\ud`, `\\ud`, `\uD`, `\\ud`)

// parse returns the content as kubectl reads it, and the keys that it has with two values.
func (d document) parse(aliased *int) (content any, twice []safetext.KeyTwice, err error) {
	if err := checkSize(d.text); err != nil {
		return nil, nil, err
	}
	text, data := d.text, []byte(d.text)
	isJSON := json.Valid(data)
	if isJSON {
		text = onlyInJSON.Replace(text)
	}
	var tree yamlv3.Node
	decoder := yamlv3.NewDecoder(strings.NewReader(text))
	if err := decoder.Decode(&tree); errors.Is(err, io.EOF) {
		return nil, nil, nil
	} else if err != nil {
		return nil, nil, cmp.Or(d.commentInJSON(), safetext.ExplainSyntax(text, d.linesBefore, err))
	}
	if err := decoder.Decode(new(yamlv3.Node)); !errors.Is(err, io.EOF) {
		return nil, nil, errors.New("more text follows its end: correct the indentation, or add a line ---")
	}
	if err := safetext.CheckLimits(&tree, aliased); err != nil {
		return nil, nil, err
	}
	for _, key := range safetext.KeysTwice(&tree) {
		if key.Differs {
			key.First, key.Second = key.First+d.linesBefore, key.Second+d.linesBefore
			twice = append(twice, key)
		}
	}
	if !isJSON {
		if data, err = yaml.YAMLToJSON(data); err != nil {
			return nil, nil, safetext.ExplainSyntax(text, d.linesBefore, err)
		}
	}
	if utiljson.Unmarshal(data, &content) != nil {
		return nil, nil, errors.New("it has a number that is too large")
	}
	return content, twice, nil
}

// beforeComment matches JSON up to the first // or /* outside a string.
var beforeComment = regexp.MustCompile(`^\s*(?:[{\[](?:[^"'/#]|"(?:[^"\\]|\\.)*")*?[\s,{\[])?/[/*]`)

// commentInJSON explains why a document cannot be parsed, or returns nil.
func (d document) commentInJSON() error {
	before := beforeComment.FindString(d.text)
	if before == "" {
		return nil
	}
	return fmt.Errorf("line %d has a comment, which JSON does not allow: remove it", d.linesBefore+1+strings.Count(before, "\n"))
}

func checkSize(text string) error {
	if len(text) > maxDocumentBytes {
		return fmt.Errorf("it is larger than the limit of %d MiB for one object", maxDocumentBytes>>20)
	}
	parts := 0
	for _, beginsValue := range []string{"\n", ",", "[", "{", "- "} {
		parts += strings.Count(text, beginsValue)
	}
	if parts > maxDocumentParts {
		return fmt.Errorf("it has more than the limit of %d lines and items for one object", maxDocumentParts)
	}
	return nil
}
