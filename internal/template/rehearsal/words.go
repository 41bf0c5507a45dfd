package rehearsal

import (
	"cmp"
	"encoding/json"
	"regexp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/safetext"
)

// This file takes etcd's error out of its log, in a form that may go into annotations and Events.

var (
	flagError = regexp.MustCompile(`flag provided but not defined|flag needs an argument|bad flag syntax` +
		`|invalid (boolean )?(value|flag)|is not a valid flag`)
	crash = regexp.MustCompile(`^(panic|fatal error): `)
	// cutShort matches a line of JSON with an error, whose end the kubelet has cut off. All containers of a pod share 12 KiB.
	cutShort = regexp.MustCompile(`^\{"level":.*?"msg":"((?:[^"\\]|\\.)*)".*?"error":"((?:[^"\\]|\\.)+)`)
	// onConsole matches a line with an error under --log-format=console, and has what follows the caller.
	onConsole = regexp.MustCompile(`^\S+\t\w+\t\S+\t(.*"error": .*)`)
)

// errorIn reads the end of a log. A usage text or a stack follows a plain error, and of the lines of JSON, the last error
// counts.
func errorIn(log string) string {
	var logged, other string
	for line := range strings.Lines(log) {
		var entry struct{ Level, Msg, Error string }
		switch line = strings.TrimSpace(line); {
		case json.Unmarshal([]byte(line), &entry) == nil:
			other = "" // that was the rest of a line that the kubelet has cut
			if entry.Error != "" || entry.Level == "fatal" || entry.Level == "panic" {
				logged = strings.TrimSuffix(entry.Msg+": "+entry.Error, ": ")
			}
		case cutShort.MatchString(line):
			parts := cutShort.FindStringSubmatch(line)
			logged = parts[1] + ": " + parts[2]
			if plain, err := strconv.Unquote(`"` + logged + `"`); err == nil {
				logged = plain
			}
		case strings.HasPrefix(line, `{"level":`): // it was cut before it said anything
		case onConsole.MatchString(line):
			logged = onConsole.FindStringSubmatch(line)[1]
		case flagError.MatchString(line), crash.MatchString(line):
			return line
		case safetext.Foreign(line) != "": // the trace of a shell is no error
			other = line
		}
	}
	return cmp.Or(logged, other)
}

func (r *reading) etcdError(log string) string {
	return safetext.Foreign(r.withTemplatesPorts(r.withoutValues(errorIn(log))))
}

func (r *reading) withTemplatesPorts(words string) string {
	pairs := r.trial.PortsBack
	return strings.NewReplacer(pairs[:len(pairs)/2*2]...).Replace(words)
}

// withoutValues names each variable whose value is in the words. People put passwords into variables.
func (r *reading) withoutValues(words string) string {
	var variables []corev1.EnvVar
	for _, c := range r.template().Spec.Containers {
		for _, e := range c.Env {
			isOwn := c.StartupProbe != nil && (slices.Contains(r.trial.Own, e.Name) || e.Name == "GOTRACEBACK")
			for _, form := range formsOf(strings.ReplaceAll(e.Value, "$$", "$")) {
				if !isOwn && form != "" && strings.Contains(words, form) {
					variables = append(variables, corev1.EnvVar{Name: e.Name, Value: form})
				}
			}
		}
	}
	slices.SortStableFunc(variables, func(a, b corev1.EnvVar) int { return len(b.Value) - len(a.Value) })
	var out strings.Builder
	for at := 0; at < len(words); {
		i := slices.IndexFunc(variables, func(e corev1.EnvVar) bool { return standsAt(words, at, e.Value) })
		if i < 0 {
			out.WriteByte(words[at])
			at++
			continue
		}
		out.WriteString("$(" + variables[i].Name + ")")
		at += len(variables[i].Value)
	}
	return out.String()
}

// formsOf lists how etcd may quote a value: whole, with escapes, or one element of a list.
func formsOf(value string) []string {
	quoted := strconv.Quote(value)
	return append(strings.Split(value, ","), value, quoted[1:len(quoted)-1])
}

var wordGoesOn = regexp.MustCompile(`^\w\w`)

// standsAt does not find a short value such as 1 or on inside another word.
func standsAt(words string, at int, value string) bool {
	const short = 5
	if !strings.HasPrefix(words[at:], value) {
		return false
	}
	cutsAWord := at > 0 && wordGoesOn.MatchString(words[at-1:]) || wordGoesOn.MatchString(words[at+len(value)-1:])
	return len(value) > short || !cutsAWord
}
