package script

import (
	"errors"
	"fmt"
	"io"
	"path"
	"regexp"
	"runtime"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// parsed is the part of a script that the parser accepts.
type parsed struct {
	statements []*syntax.Stmt
	unread     string // why this is not the whole script
}

// parse returns the commands before the first error or the limit, because a shell runs them before it sees the rest.
func (sim *simulation) parse(text string) parsed {
	sim.handle(len(text) / 1024) // for the search in the map
	if p, known := sim.parsed[text]; known {
		return p
	}
	beginning, isCut := text, false
	if room := sim.allowed.Size - sim.work.Size; len(text) > room {
		beginning, isCut = text[:strings.LastIndexByte(text[:room], '\n')+1], true
		sim.overLimit = true
	}
	sim.work.Size += len(beginning)
	result := make(chan parsed)
	go func() { result <- parseStatements(beginning) }() // with a stack of its own, for shallowReader
	p := <-result
	if isCut {
		p.unread = overSize
	}
	if strings.Contains(beginning, TooLong) {
		p.unread = overValue
	}
	sim.parsed[text] = p
	return p
}

func parseStatements(text string) (p parsed) {
	defer func() {
		if recover() != nil {
			p.unread = parserPanics
		}
	}()
	for statement, err := range syntax.NewParser(syntax.Variant(syntax.LangBash)).StmtsSeq(shallowReader{strings.NewReader(text)}) {
		if err != nil {
			p.unread = parseFailure(err)
			break
		}
		if len(p.statements) > 2*MaxSteps { // the simulation does not get so far, even in a handler
			p.unread = overSteps
			break
		}
		p.statements = append(p.statements, statement)
	}
	return p
}

// shallowReader stops the parser when its recursion is far beyond MaxNesting. The parser has no option for this, and its
// own limit takes 32 MiB of stack. It reads one KiB at a time.
type shallowReader struct{ text io.Reader }

var errTooDeep = errors.New("too deep")

func (r shallowReader) Read(buffer []byte) (int, error) {
	const maxFrames = 30 * MaxNesting
	if runtime.Callers(maxFrames, make([]uintptr, 1)) > 0 {
		return 0, errTooDeep
	}
	return r.text.Read(buffer)
}

func parseFailure(err error) string {
	e, hasLine := errors.AsType[syntax.ParseError](err)
	switch {
	case errors.Is(err, errTooDeep):
		return overNesting
	case !hasLine: // the text of such an error begins with its line
		return "it does not parse: line " + err.Error()
	}
	// After a colon, the parser quotes a word of the script.
	why, _, _ := strings.Cut(e.Text, ": ")
	return fmt.Sprintf("it does not parse: line %d: %s", e.Pos.Line(), why)
}

var (
	lineWithFlag = regexp.MustCompile(`\n[ \t]*["']?--`)
	longFlag     = regexp.MustCompile(`^["']?(--[a-z][a-z0-9-]*)`)
)

// strayFlags asks the parser, because a line of an array, of a quoted text or of a case may begin with a flag too.
func (sim *simulation) strayFlags() (flags []string) {
	for text, p := range sim.parsed {
		if !lineWithFlag.MatchString(text) {
			continue
		}
		for node := range syntax.Preorder(&syntax.File{Stmts: p.statements}) {
			if call, isCall := node.(*syntax.CallExpr); isCall && len(call.Args) > 0 {
				start := min(int(call.Args[0].Pos().Offset()), len(text))
				if found := longFlag.FindStringSubmatch(text[start:]); found != nil {
					flags = append(flags, found[1])
				}
			}
		}
	}
	slices.Sort(flags)
	return slices.Compact(flags)
}

// script simulates the commands of a script, as far as it can be read. file is "" for an inline script. The result
// is false if the text is not known.
func (sim *simulation) script(s *shell, file, text string) (exitStatus, bool) {
	if isOnlyUnknown(text) && !strings.Contains(text, TooLong) {
		return uncertain, false
	}
	fileBefore := sim.scriptFile
	if file != "" {
		sim.scriptFile = file
	}
	p := sim.parse(text)
	result := sim.statements(s, p.statements)
	if p.unread != "" {
		call := s.newCall([]string{"source", "an-unreadable-script.sh"})
		call.Unread, result = sim.inFile(p.unread), uncertain
		sim.calls = append(sim.calls, call)
	}
	sim.scriptFile = fileBefore
	return result, true
}

// isOnlyUnknown reports whether the text is a single word that is not known, such as $(SCRIPT).
func isOnlyUnknown(text string) bool {
	isOneWord := len(text) <= 1024 && !strings.ContainsAny(strings.TrimSpace(text), " \t\n;&|")
	return isOneWord && IsUnknown(text) && strings.Count(text, "(") < MaxNesting/10
}

// isShellScript reports whether a file that a command line starts is for a shell. before has the words that unwrap has
// left out. They may end with another program, for which the file is only an argument: exec python3 /backup.
func (sim *simulation) isShellScript(before []string, file, text string) bool {
	if rest, hasInterpreter := strings.CutPrefix(text[:min(len(text), 256)], "#!"); hasInterpreter {
		line, _, _ := strings.Cut(rest, "\n")
		return slices.ContainsFunc(strings.Fields(line), func(word string) bool { return slices.Contains(shells, path.Base(word)) })
	}
	if len(before) == 0 || strings.HasSuffix(file, ".sh") {
		return true
	}
	if last := before[len(before)-1]; last == "--" || slices.Contains(wrappers, path.Base(last)) {
		return true
	}
	return len(text) <= MaxValue && sim.parse(text).unread == ""
}
