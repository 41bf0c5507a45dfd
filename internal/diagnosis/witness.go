package diagnosis

import (
	"regexp"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/safetext"
)

// Witnesses has what Kubernetes and the containers say about one pod, in their own words. No rule judges these.
type Witnesses struct {
	Pod    string  `json:"pod"`
	Quotes []Quote `json:"quotes"`
	// Command shows the rest.
	Command string `json:"command"`
}

// Quote has passed the filter for foreign text.
type Quote struct {
	Source string `json:"source"`
	Words  string `json:"words"`
}

// quoteWidth leaves room for a chain of errors with a path or an address in each link.
const quoteWidth = 300

// Add leaves out words that are quoted already.
func (w *Witnesses) Add(source string, texts ...string) {
	for _, text := range texts {
		words := safetext.EachCause(safetext.Foreign(text), quoteWidth)
		if words != "" && !slices.ContainsFunc(w.Quotes, func(q Quote) bool { return strings.Contains(q.Words, words) }) {
			w.Quotes = append(w.Quotes, Quote{source, words})
		}
	}
}

// IsDownOrLate is false for a pod that only suffers from the others, and for an ordinary restart while it is young.
func (c Cluster) IsDownOrLate(r Row) bool {
	isLate := !r.Pod.Missing() && !r.Pod.Ready && c.Now.Sub(r.Pod.Created) > settleTime
	return c.isDown(r) && (isLate || !c.IsRestarting(r.Index))
}

// Injection is a witness that only the comparison with the other pods gives; "" if there is none.
func (c Cluster) Injection(r Row) string {
	if added := c.newlyInjected(r); len(added) > 0 {
		return "has injected " + strings.Join(added, ", ") + ", which the working pods lack"
	}
	return ""
}

// A level stands in JSON, in zap's format for consoles, as one letter before etcd 3.5, or as Bitnami's scripts write it.
var (
	routineLevel = regexp.MustCompile(`(?i:"level":"(debug|info)")|\t(debug|info)\t| [DIN] \| |(DEBUG|INFO) \S* ?==>`)
	warningLevel = regexp.MustCompile(`(?i:"level":"warn(ing)?")|\twarn\t| W \| |WARN \S* ?==>`)
	errorLevel   = regexp.MustCompile(`(?i:"level":"(error|d?panic|fatal)")|\t(error|d?panic|fatal)\t| [EC] \| |ERROR\S* ==>`)
	// A warning with an error of its own says more than the many that only report its consequences.
	warningWithError = regexp.MustCompile(`"level":"warn".*"error":`)
	numbers          = regexp.MustCompile(`[\d.]+`)
)

// levelOf is nil for a line without a level.
func levelOf(line string) *regexp.Regexp {
	levels := []*regexp.Regexp{errorLevel, warningWithError, warningLevel, routineLevel}
	return lookup.First(levels, func(level *regexp.Regexp) bool { return level.MatchString(line) })
}

// filtered takes the text between the lines with a level as a whole, because a trace or a key can take several lines.
func filtered(lines []string) (result []string) {
	for len(lines) > 0 {
		n := slices.IndexFunc(lines, func(line string) bool { return levelOf(line) != nil })
		if n == 0 {
			result, lines = append(result, lines[0]), lines[1:]
			continue
		}
		if n < 0 {
			n = len(lines)
		}
		result = slices.AppendSeq(result, strings.Lines(safetext.Foreign(strings.Join(lines[:n], "\n"))))
		lines = lines[n:]
	}
	return result
}

// lastWords returns the last few warnings, errors and lines without a level, such as those of a script, in their order.
// The very last line counts at any level, because it shows how far a start has come. Of lines that differ only in their
// numbers, it takes the latest. Indented ones are the frames of a stack.
func lastWords(lines []string) (words []string) {
	const ofEachLevel = 3
	seen, count := map[string]bool{}, map[*regexp.Regexp]int{routineLevel: ofEachLevel}
	for _, line := range slices.Backward(lines) {
		level := levelOf(line)
		// The filter is slow, and most lines of a member in trouble are repetitions.
		raw := numbers.ReplaceAllString(line, "")
		isFrame := strings.HasPrefix(line, "  ") || strings.HasPrefix(line, "\t")
		if len(words) > 0 && (count[level] >= ofEachLevel || isFrame) || seen[raw] {
			continue
		}
		text := strings.TrimSpace(safetext.Foreign(line))
		gist := numbers.ReplaceAllString(text, "")
		if text != "" && !seen[gist] {
			words = append(words, text)
			count[level]++
		}
		seen[raw], seen[gist] = true, true
	}
	slices.Reverse(words)
	return words
}
