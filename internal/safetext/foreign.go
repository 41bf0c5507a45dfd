package safetext

import (
	"encoding/json"
	"regexp"
	"strconv"
	"strings"
)

// Foreign is the one filter for text that etcdroll has not written, such as a log, an Event or a container's message.
// It drops colours and the traces of a shell, reduces each structured entry of a log to its message and error, and masks
// credentials. Names and paths stay, because they are the evidence.
//
// It keeps line breaks and shortens nothing. Call it before OneLine: a trace ends with its line.
func Foreign(text string) string {
	text = colourCode.ReplaceAllString(text, "")
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		lines[i] = quotedText.ReplaceAllStringFunc(withoutFields(line), filterQuoted)
	}
	return mask(withoutTraces(strings.Join(lines, "\n")))
}

var (
	colourCode = regexp.MustCompile(`\x1b\[[\d;?]*[A-Za-z]`)
	quotedText = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)
)

// filterQuoted is for output that another program has quoted, as the kubelet does with that of a hook.
func filterQuoted(quoted string) string {
	if isPlain := !strings.Contains(quoted, `\`) && !strings.HasPrefix(quoted, `"+`); isPlain {
		return quoted
	}
	text, err := strconv.Unquote(quoted)
	if err != nil {
		return quoted
	}
	if filtered := Foreign(text); filtered != text {
		return strconv.Quote(filtered)
	}
	return quoted
}

// The prompt of a trace may name a line of the script. A shell traces an argument with line breaks on several lines,
// in single quotes.
const restOfTrace = `\++(?:\S*:\d+\S*)? (?:[ =]'[^'\n]*'|[ =]'[^'\n]*\n[^']*'(?m:$| )|[^\n])*`

var (
	traceOnItsLine = regexp.MustCompile(`(?m)^[ \t]*` + restOfTrace + `\n?`)
	// The kubelet puts its own words before the output of a probe.
	traceAfterWords = regexp.MustCompile(`:[ \t]+` + restOfTrace)
)

func withoutTraces(text string) string {
	return traceAfterWords.ReplaceAllString(traceOnItsLine.ReplaceAllString(text, ""), ":")
}

var (
	// consoleEntry has the columns of zap: the time, the level, some names, the message, and the fields.
	consoleEntry = regexp.MustCompile(`\S+\t(?i:debug|info|warn|error|dpanic|panic|fatal)\t` +
		`(?:[^\t]*\t)*?([^\t]*)(?:\t(\{.*))?$`)
	// tailOfEntry is what remains of an entry if only the end of a log is kept.
	tailOfEntry   = regexp.MustCompile(`^[^{]*", ?"[\w-]+": ?.*\}\s*$`)
	startOfObject = regexp.MustCompile(`\{ *"`)
	startOfKey    = regexp.MustCompile(`, ?"[\w-]+":`)
)

// withoutFields keeps only what the entries in a line say has happened. The other fields of etcd carry keys and tokens.
func withoutFields(line string) string {
	if at := consoleEntry.FindStringSubmatchIndex(line); at != nil {
		var e logEntry
		if hasFields := at[4] >= 0; hasFields {
			e, _ = readEntry(line[at[4]:])
		}
		e.msg = line[at[2]:at[3]]
		return line[:at[0]] + e.String()
	}
	if tailOfEntry.MatchString(line) {
		e, _ := readEntry("{" + line[startOfKey.FindStringIndex(line)[0]+1:])
		return e.String()
	}
	var kept strings.Builder
	for {
		at := startOfObject.FindStringIndex(line)
		if at == nil {
			return kept.String() + line
		}
		start := at[0]
		e, length := readEntry(line[start:])
		if e.isOfLog {
			kept.WriteString(line[:start] + e.String())
		} else {
			length = len("{")
			kept.WriteString(line[:start+length])
		}
		line = line[start+length:]
	}
}

type logEntry struct {
	msg, variable, err string
	isOfLog            bool // other JSON, such as the answer of /health, stays whole
}

func (e logEntry) String() string {
	var parts []string
	for _, part := range []string{e.msg, e.variable, e.err} {
		if part = strings.TrimSpace(Foreign(part)); part != "" {
			parts = append(parts, strings.ReplaceAll(part, "\n", " "))
		}
	}
	return strings.Join(parts, ": ")
}

// readEntry reads the object at the start of text. One that was cut off takes the whole text.
func readEntry(text string) (e logEntry, length int) {
	decoder := json.NewDecoder(strings.NewReader(text))
	_, _ = decoder.Token() // the opening brace
	for decoder.More() {
		key, err := decoder.Token()
		if err != nil {
			return e, len(text)
		}
		e.isOfLog = e.isOfLog || key == "msg" || key == "ts" || key == "caller"
		rest := text[decoder.InputOffset():]
		var value any
		if err = decoder.Decode(&value); err != nil {
			_, value, _ = strings.Cut(rest, `"`)
		}
		switch words, _ := value.(string); key {
		case "msg", "message":
			e.msg = words
		case "environment-variable":
			// The message of etcd does not say which variable it means. The field may have the value too.
			e.variable = Name(words)
		case "error", "err":
			e.err = words
		}
		if err != nil {
			return e, len(text)
		}
	}
	if _, err := decoder.Token(); err != nil {
		return e, len(text)
	}
	return e, int(decoder.InputOffset())
}
