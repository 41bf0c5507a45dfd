package script

import (
	"fmt"
	"io"
	"maps"
	"path"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"
)

// exitStatus is the result of a command in a simulated script.
type exitStatus int

// How a command of a simulated script ends. As in a shell, a condition that is true succeeds.
const (
	uncertain exitStatus = iota // depends on something that etcdroll cannot know
	failure
	success
)

// simulation finds out which programs a container's script would start. It runs nothing.
type simulation struct {
	host     Host
	calls    []Call
	workLeft int // number of commands after which the simulation gives up

	trapHandlers []trapHandler
	allFunctions functions // of all scripts, because a trap handler may use functions that the script defines later

	// dependsOnPerson says that the last condition may be true only after a person has created a file, for
	// example to request a restore.
	dependsOnPerson bool

	// intendedResult is what the author of the script meant with the last condition, if most shells
	// report an error: [ $TLS -eq true ] compares texts with an operator for numbers.
	intendedResult exitStatus
}

type functions map[string]*syntax.Stmt

// shell is the state of the simulated shell, which the commands of a script change.
type shell struct {
	vars          map[string]expand.Variable
	exportAll     bool   // after set -a, which exports every new variable
	exitOnError   bool   // after set -e
	dir           string // working directory; "" if it is not known
	functions     functions
	files         map[string]string // files that the script has written
	name          string            // $0
	arguments     []string
	matched       []string // BASH_REMATCH
	input, output string
	skips         skippedPart // because of the last command

	atStop      bool        // the commands run only when the container stops
	background  bool        // the commands run in the background
	conditional bool        // the commands are in a branch that may not run
	maySkip     skippedPart // because of an earlier branch that may have run, so the next commands may not run
}

// skippedPart is the part of a container's script that does not run because of an earlier command, such as
// break or exit. A greater value is a larger part.
type skippedPart int

// Which part of a container's script a command skips.
const (
	nothing        skippedPart = iota
	restOfTurn                 // continue, in a loop
	restOfLoop                 // break
	restOfFunction             // return
	restOfScript               // exit, or the start of etcd, which runs until the container stops
)

// trapHandler is a script that runs when the container stops, because of the shell command trap. It may remove
// the member from the cluster.
type trapHandler struct {
	shell *shell
	text  string
}

// runTrapHandlers simulates the scripts that the shell command trap has registered. They come last, because
// they run when the container stops.
func (sim *simulation) runTrapHandlers() {
	sim.workLeft = max(sim.workLeft, maxCommands/5) // it may be 0 after a long script
	for len(sim.trapHandlers) > 0 {
		h := sim.trapHandlers[0]
		sim.trapHandlers = sim.trapHandlers[1:]
		s := h.shell.copy()
		s.skips, s.atStop = nothing, true
		maps.Copy(s.functions, sim.allFunctions)
		sim.script(s, h.text)
	}
}

// copy returns a shell whose commands do not change s, as for a subshell.
func (s *shell) copy() *shell {
	c := *s
	c.vars, c.functions, c.files = maps.Clone(s.vars), maps.Clone(s.functions), maps.Clone(s.files)
	return &c
}

// maxLength limits the length of a value, in bytes.
const maxLength = 16 << 10

// set gives a variable of the simulated shell a value. A very long value counts as unknown, so that a
// script cannot use up the memory.
func (s *shell) set(name, value string) {
	if len(value) > maxLength {
		value = UnknownValue(name)
	}
	s.vars[name] = expand.Variable{Set: true, Exported: s.exportAll || s.vars[name].Exported, Kind: expand.String, Str: value}
}

// export makes programs receive the variable.
func (s *shell) export(name string) {
	v := s.vars[name]
	v.Exported = true
	s.vars[name] = v
}

// environment returns the variables that a program receives.
func (s *shell) environment() map[string]string {
	env := map[string]string{}
	for name, v := range s.vars {
		if v.Exported && v.Set {
			env[name] = v.String()
		}
	}
	return env
}

// print adds text to the output of the simulated command. A very long output counts as unknown, so
// that a script cannot use up the memory.
func (s *shell) print(text string) {
	s.output += text
	if len(s.output) > maxLength {
		s.output = UnknownValue("output")
	}
}

// editsInPlace matches the flag with which sed and similar programs change a file.
var editsInPlace = regexp.MustCompile(`^(--in-?place|-[a-zA-Z]*i)`)

// start simulates the start of a program. If the program is a script with a known text, start simulates
// the commands in it. Otherwise it records the call, because the program may be etcd.
func (sim *simulation) start(s *shell, words []string) exitStatus {
	words = sim.unwrap(s, words)
	if len(words) == 0 {
		return success
	}
	if text, arguments, found := sim.scriptOf(s, words); found {
		inner := s.copy()
		inner.name, inner.arguments, inner.functions = arguments[0], arguments[1:], functions{}
		inner.exitOnError = len(words) > 1 && exitOnError.MatchString(words[1])                    // sh -ec
		maps.DeleteFunc(inner.vars, func(_ string, v expand.Variable) bool { return !v.Exported }) // the script does not receive these
		if result, isScript := sim.script(inner, text); isScript {
			s.output, s.files = inner.output, inner.files
			return result
		}
	}
	if slices.ContainsFunc(words, editsInPlace.MatchString) {
		s.forgetFiles(words)
	}
	call := s.newCall(words)
	_, startsEtcd := call.EtcdArguments()
	if startsEtcd || path.Base(words[0]) == "etcdctl" { // the caller needs the variables of only these two
		sim.countWork((len(s.vars) + len(s.files)) / 10) // for the copies in the next line
		call.Env, call.Files = s.environment(), maps.Clone(s.files)
	}
	sim.calls = append(sim.calls, call)
	if startsEtcd {
		s.skips = restOfScript // the script waits for etcd, unless etcd runs in the background
	}
	s.print(UnknownValue(path.Base(words[0])))
	if sim.podRestarts() && sim.asksOtherMembers(call) {
		return success // etcdroll restarts a pod only while all other members are healthy
	}
	return uncertain
}

// forgetFiles marks the text of files as unknown, because a program such as sed -i has changed them.
func (s *shell) forgetFiles(names []string) {
	for _, name := range names {
		if name = absolute(s.dir, name); s.files[name] != "" {
			s.files[name] = UnknownValue(name)
		}
	}
}

// newCall describes the start of a program by the simulated shell.
func (s *shell) newCall(words []string) Call {
	return Call{Words: words, Dir: s.dir, AtStop: s.atStop, Background: s.background, Conditional: s.conditional || s.maySkip != nothing}
}

// script simulates the commands of a script. It returns false if the text is no shell script, or is not
// known.
func (sim *simulation) script(s *shell, text string) (exitStatus, bool) {
	file, err := syntax.NewParser(syntax.Variant(syntax.LangBash)).Parse(strings.NewReader(text), "")
	if err != nil || isOnlyUnknown(text) {
		return uncertain, false
	}
	return sim.statements(s, file.Stmts), true
}

// isOnlyUnknown reports whether the text is a single word that is not known, such as $(SCRIPT).
func isOnlyUnknown(text string) bool { return IsUnknown(text) && len(strings.Fields(text)) == 1 }

// countWork lets the simulation give up a script that takes too long, such as an endless loop. The rest
// of the script may do anything, so it counts as a call of an unknown script.
func (sim *simulation) countWork(commands int) {
	if sim.workLeft >= 0 && sim.workLeft < commands {
		sim.calls = append(sim.calls, Call{Words: []string{"the-end-of-a-long-script.sh"}})
	}
	sim.workLeft -= commands
}

// statements simulates the commands of a container's script, up to one that skips the others, such as exit or
// break. It returns the exit status of the last command.
func (sim *simulation) statements(s *shell, list []*syntax.Stmt) exitStatus {
	result := success
	for _, statement := range list {
		if s.skips != nothing {
			break
		}
		result = sim.statement(s, statement)
		// After set -e, a command that fails ends the script. Only tests matter here, because Kubernetes starts the
		// script again until its other commands succeed.
		if s.exitOnError && isTest(statement) {
			result = sim.branch(s, result, func(*shell) exitStatus { return success }, func(s *shell) exitStatus {
				s.skips = restOfScript
				return failure
			})
		}
	}
	return result
}

// isTest reports whether the statement only evaluates a condition, such as [ -f x ]. After set -e, the
// simulation expects only such a statement to end the script. Other commands also fail sometimes, but
// Kubernetes then restarts the container until they succeed.
func isTest(statement *syntax.Stmt) bool {
	switch c := statement.Cmd.(type) {
	case *syntax.TestClause:
		return !statement.Negated
	case *syntax.CallExpr:
		return !statement.Negated && len(c.Args) > 0 && slices.Contains([]string{"[", "test"}, c.Args[0].Lit())
	}
	return false
}

// condition simulates the condition of an if or a loop in a container's script, or the left side of && or ||. If a
// command in it fails, the script continues, even after set -e.
func (sim *simulation) condition(s *shell, evaluate func() exitStatus) exitStatus {
	before := s.exitOnError
	s.exitOnError = false
	result := evaluate()
	s.exitOnError = before
	return result
}

// statement simulates one command of a container's script with its redirections, such as echo a > file.
func (sim *simulation) statement(s *shell, statement *syntax.Stmt) exitStatus {
	sim.countWork(1)
	if sim.workLeft < 0 { // as after an endless loop
		s.skips = restOfScript
		return uncertain
	}
	if statement.Background {
		s = s.copy()
		s.background = true
	}
	inputBefore, outputBefore := s.input, s.output
	target := sim.redirect(s, statement.Redirs)
	if target != "" {
		s.output = ""
	}
	sim.dependsOnPerson = false // it was about an earlier condition
	result := sim.command(s, statement.Cmd)
	s.input = inputBefore
	if target != "" {
		s.files[target] += s.output
		s.output = outputBefore
	}
	if statement.Negated {
		return not(result)
	}
	return result
}

// redirect simulates redirections such as < file and > file, with which scripts write configuration files for
// etcd. It sets the input of the command, and returns the file to which the command writes its output.
func (sim *simulation) redirect(s *shell, list []*syntax.Redirect) (target string) {
	for _, r := range list {
		switch {
		case r.Hdoc != nil:
			s.input = sim.expanded(s, r.Hdoc, expand.Document)
		case r.Op == syntax.WordHdoc:
			s.input = sim.word(s, r.Word)
		case r.Op == syntax.RdrIn:
			s.input = sim.contentOf(s, sim.word(s, r.Word))
		case r.N != nil && r.N.Value != "1": // such as 2> file
		case r.Op == syntax.DplOut:
			if sim.word(s, r.Word) == "2" {
				target = "/dev/stderr"
			}
		default:
			target = absolute(s.dir, sim.word(s, r.Word))
			appends := r.Op == syntax.AppOut || r.Op == syntax.AppAll // >> and &>>
			if !appends {
				delete(s.files, target)
			} else if text, known := sim.file(s, target); known { // it may be a mounted file
				s.files[target] = text
			}
		}
	}
	return target
}

// command simulates one command of a container's script: a program, an if, a loop and so on.
func (sim *simulation) command(s *shell, command syntax.Command) exitStatus {
	switch c := command.(type) {
	case *syntax.CallExpr:
		return sim.simpleCommand(s, c)
	case *syntax.DeclClause:
		sim.declare(s, c)
	case *syntax.FuncDecl:
		if c.Name != nil {
			s.functions[c.Name.Value] = c.Body
			sim.allFunctions[c.Name.Value] = c.Body // for handlers of trap
		}
	case *syntax.Block:
		return sim.statements(s, c.Stmts)
	case *syntax.Subshell:
		inner := s.copy()
		result := sim.statements(inner, c.Stmts)
		s.output, s.files = inner.output, inner.files
		return result
	case *syntax.IfClause:
		return sim.ifClause(s, c)
	case *syntax.BinaryCmd:
		return sim.binaryCommand(s, c)
	case *syntax.WhileClause:
		sim.loop(s, c.Do, func() exitStatus {
			result := sim.condition(s, func() exitStatus { return sim.statements(s, c.Cond) })
			if c.Until {
				return not(result)
			}
			return result
		})
	case *syntax.ForClause:
		sim.forClause(s, c)
	case *syntax.CaseClause:
		return sim.caseItems(s, sim.word(s, c.Word), c.Items)
	case *syntax.TestClause:
		return sim.doubleBracket(s, c.X)
	case *syntax.ArithmCmd:
		return sim.arithmetic(s, c.X)
	case *syntax.TimeClause:
		if c.Stmt != nil {
			return sim.statement(s, c.Stmt)
		}
	}
	return success
}

// assign simulates assignments in a container's script, such as NAME=value, NAME+=value and NAME=(a b).
func (sim *simulation) assign(s *shell, list []*syntax.Assign) {
	for _, a := range list {
		switch {
		case a.Name == nil || a.Naked: // a flag, or a name without a value as in export NAME
		case a.Array != nil:
			var words []*syntax.Word
			for _, e := range a.Array.Elems {
				words = append(words, e.Value)
			}
			list := sim.fields(s, words)
			if before := s.vars[a.Name.Value]; a.Append && before.Kind == expand.Indexed {
				list = slices.Concat(before.List, list)
			} else if a.Append && before.Str != "" {
				list = slices.Concat([]string{before.Str}, list)
			}
			if len(strings.Join(list, "")) > maxLength {
				list = []string{UnknownValue(a.Name.Value)}
			}
			s.vars[a.Name.Value] = expand.Variable{Set: true, Kind: expand.Indexed, List: list}
		case a.Value == nil:
			s.set(a.Name.Value, "")
		case a.Append:
			s.set(a.Name.Value, s.vars[a.Name.Value].String()+sim.word(s, a.Value))
		default:
			s.set(a.Name.Value, sim.word(s, a.Value))
		}
	}
}

// declare simulates the shell commands export, local, readonly and declare. With exported variables, a script
// passes settings to etcd.
func (sim *simulation) declare(s *shell, c *syntax.DeclClause) {
	sim.assign(s, c.Args)
	exports := c.Variant.Value == "export"
	for _, a := range c.Args {
		if a.Name == nil { // a flag, such as declare -x
			flag := sim.word(s, a.Value)
			exports = exports || strings.HasPrefix(flag, "-") && strings.Contains(flag, "x")
		} else if exports {
			s.export(a.Name.Value)
		}
	}
}

// simpleCommand simulates a command of a container's script that calls a function, a built-in command or a
// program.
func (sim *simulation) simpleCommand(s *shell, c *syntax.CallExpr) exitStatus {
	words := sim.fields(s, c.Args)
	if len(words) == 0 {
		sim.assign(s, c.Assigns)
		return success
	}
	if len(c.Assigns) > 0 { // NAME=value before a command is for this command only
		before := maps.Clone(s.vars)
		defer func() { s.vars = before }()
		sim.assign(s, c.Assigns)
		for _, a := range c.Assigns {
			s.export(a.Name.Value)
		}
	}
	if body := s.functions[words[0]]; body != nil {
		return sim.callFunction(s, body, words[1:])
	}
	if imitation, known := commands[words[0]]; known {
		return imitation(sim, s, words[1:])
	}
	return sim.start(s, words)
}

// callFunction simulates a call of a function that a container's script defines.
func (sim *simulation) callFunction(s *shell, body *syntax.Stmt, arguments []string) exitStatus {
	argumentsBefore, maySkipBefore := s.arguments, s.maySkip
	s.arguments = arguments
	result := sim.statement(s, body)
	s.arguments = argumentsBefore
	s.continueAfter(restOfFunction, maySkipBefore)
	return result
}

// continueAfter ends the effect of a return or break, so that a container's script continues after the function or
// loop. rest is the part that they skip. An exit skips a larger part, so its effect stays.
func (s *shell) continueAfter(rest, maySkipBefore skippedPart) {
	if s.skips <= rest {
		s.skips = nothing
	}
	if s.maySkip <= rest {
		s.maySkip = maySkipBefore
	}
}

// ifClause simulates an if of a container's script, with its elif and else parts.
func (sim *simulation) ifClause(s *shell, c *syntax.IfClause) exitStatus {
	switch {
	case c == nil:
		return success
	case len(c.Cond) == 0: // else
		return sim.statements(s, c.Then)
	}
	condition := sim.condition(s, func() exitStatus { return sim.statements(s, c.Cond) })
	return sim.branch(s, condition,
		func(s *shell) exitStatus { return sim.statements(s, c.Then) },
		func(s *shell) exitStatus { return sim.ifClause(s, c.Else) })
}

// binaryCommand simulates two commands of a container's script that are joined by &&, || or a pipe.
func (sim *simulation) binaryCommand(s *shell, c *syntax.BinaryCmd) exitStatus {
	left := func() exitStatus { return sim.statement(s, c.X) }
	right := func(s *shell) exitStatus { return sim.statement(s, c.Y) }
	switch c.Op {
	case syntax.AndStmt:
		return sim.branch(s, sim.condition(s, left), right, func(*shell) exitStatus { return failure })
	case syntax.OrStmt:
		return sim.branch(s, sim.condition(s, left), func(*shell) exitStatus { return success }, right)
	}
	callsBefore := len(sim.calls)
	writer := s.copy() // the left side of a pipe
	writer.output = ""
	sim.statement(writer, c.X)
	reader := s.copy()
	reader.input = writer.output
	result := right(reader)
	s.output, s.files = reader.output, reader.files
	// If the pipe starts etcd, the script waits here. Otherwise the script continues, even after an exit in the pipe.
	for _, call := range sim.calls[callsBefore:] {
		if _, startsEtcd := call.EtcdArguments(); startsEtcd {
			s.skips = max(reader.skips, writer.skips)
		}
	}
	return result
}

// branch simulates one of two branches of a container's script, or both if etcdroll cannot know the condition. The
// branch that the author more likely meant then comes last, because the last etcd command of a script counts.
func (sim *simulation) branch(s *shell, condition exitStatus, onSuccess, onFailure func(*shell) exitStatus) exitStatus {
	intendedResult, dependsOnPerson := sim.intendedResult, sim.dependsOnPerson // set by the condition
	sim.intendedResult, sim.dependsOnPerson = uncertain, false
	switch {
	case s.skips != nothing: // the condition itself has ended the script or the loop
		return condition
	case condition == success:
		return onSuccess(s)
	case condition == failure:
		return onFailure(s)
	}
	if intendedResult == success {
		return sim.bothBranches(s, onFailure, onSuccess, dependsOnPerson)
	}
	return sim.bothBranches(s, onSuccess, onFailure, dependsOnPerson)
}

// bothBranches simulates both branches after a condition that etcdroll cannot know. The script continues with the
// state after the branch that skips less of it. dependsOnPerson says that the condition may be true only after a
// person has created a file.
func (sim *simulation) bothBranches(s *shell, first, last func(*shell) exitStatus, dependsOnPerson bool) exitStatus {
	next, other := s.copy(), s.copy()
	next.conditional, other.conditional = true, true
	result, otherResult := first(next), last(other)
	if next.skips > other.skips {
		next, other, result, otherResult = other, next, otherResult, result
	}
	next.conditional, next.maySkip = s.conditional, max(next.maySkip, other.maySkip)
	switch {
	case next.skips == other.skips: // the script continues after both
		if next.output != other.output {
			next.output = s.output + UnknownValue("output")
		}
		next.merge(other)
		if result != otherResult {
			result = uncertain
		}
	case otherResult == failure && !dependsOnPerson:
		// Kubernetes restarts the container until the script gets past this condition, so the next commands run.
	default: // the next commands may never run
		next.maySkip = max(next.maySkip, other.skips)
	}
	*s = *next
	return result
}

// merge combines the states of the simulated shell after two branches, because etcdroll cannot know which of them
// runs. Everything that differs between s and other becomes unknown.
func (s *shell) merge(other *shell) {
	for _, vars := range []map[string]expand.Variable{s.vars, other.vars} {
		for name := range vars {
			if !reflect.DeepEqual(s.vars[name], other.vars[name]) {
				s.set(name, UnknownValue(name))
				if other.vars[name].Exported {
					s.export(name)
				}
			}
		}
	}
	if s.dir != other.dir {
		s.dir = UnknownValue("cd")
	}
	maps.Copy(s.functions, other.functions)
	for _, files := range []map[string]string{maps.Clone(s.files), other.files} {
		for name := range files {
			if s.files[name] != other.files[name] {
				s.files[name] = UnknownValue(name)
			}
		}
	}
}

// maxTurns limits a loop. Scripts loop over the members, and a cluster has fewer.
const maxTurns = 16

// loop simulates a loop of a container's script: it runs the body as long as condition succeeds.
func (sim *simulation) loop(s *shell, body []*syntax.Stmt, condition func() exitStatus) {
	maySkipBefore := s.maySkip
	for range maxTurns {
		before := maps.Clone(s.vars)
		result := condition()
		if result == failure || s.skips != nothing {
			break
		}
		sim.branch(s, result, func(s *shell) exitStatus { return sim.statements(s, body) }, func(*shell) exitStatus { return success })
		if s.skips == restOfTurn {
			s.skips = nothing
		}
		// One turn shows all programs that the loop starts, if etcdroll cannot know the number of turns, or if the loop
		// changes no variable and only waits.
		if s.skips != nothing || result == uncertain || reflect.DeepEqual(before, s.vars) {
			break
		}
	}
	s.continueAfter(restOfLoop, maySkipBefore)
}

// forClause simulates a for loop of a container's script, over words or with a counter: for ((i=0; i<3; i++)).
func (sim *simulation) forClause(s *shell, c *syntax.ForClause) {
	switch l := c.Loop.(type) {
	case *syntax.WordIter:
		if l.Name == nil {
			return
		}
		items := sim.fields(s, l.Items)
		if !l.InPos.IsValid() { // for NAME; do
			items = s.arguments
		}
		sim.loop(s, c.Do, func() exitStatus {
			if len(items) == 0 {
				return failure
			}
			s.set(l.Name.Value, items[0])
			items = items[1:]
			return success
		})
	case *syntax.CStyleLoop:
		if l.Init != nil {
			sim.arithmetic(s, l.Init)
		}
		first := true
		sim.loop(s, c.Do, func() exitStatus {
			if !first && l.Post != nil {
				sim.arithmetic(s, l.Post)
			}
			first = false
			if l.Cond == nil {
				return success
			}
			return sim.arithmetic(s, l.Cond)
		})
	}
}

// caseItems simulates the command case of a container's script. It runs the first of the items whose pattern
// matches the word. If etcdroll cannot know whether it matches, it also tries the items after it.
func (sim *simulation) caseItems(s *shell, word string, items []*syntax.CaseItem) exitStatus {
	if len(items) == 0 {
		return success
	}
	matches := failure
	for _, pattern := range items[0].Patterns {
		matches = or(matches, matchesGlob(word, sim.expanded(s, pattern, expand.Pattern)))
	}
	return sim.branch(s, matches,
		func(s *shell) exitStatus { return sim.statements(s, items[0].Stmts) },
		func(s *shell) exitStatus { return sim.caseItems(s, word, items[1:]) })
}

// arithmetic evaluates a calculation of a container's script, such as ((i < 3)). As in a shell, the result 0 counts
// as a failure.
func (sim *simulation) arithmetic(s *shell, x syntax.ArithmExpr) exitStatus {
	n, err := expand.Arithm(sim.expandConfig(s), x)
	switch {
	case err != nil:
		return uncertain
	case n == 0:
		return failure
	}
	return success
}

// fields replaces variables and $(commands) in a command of a container's script, to see the flags that etcd would
// receive. As in a shell, one word can become several words or none.
func (sim *simulation) fields(s *shell, list []*syntax.Word) []string {
	var words []string
	for _, one := range list {
		for word, err := range expand.FieldsSeq(sim.expandConfig(s), one) {
			words = append(words, sim.limited(word, err))
			if err != nil || len(words) >= maxCommands { // as with {1..999999999}
				break
			}
		}
	}
	return words
}

// word replaces variables and $(commands) in a word of a container's script. Unlike fields, it does not split the
// result at spaces. A shell does the same in NAME=$VALUE.
func (sim *simulation) word(s *shell, w *syntax.Word) string {
	if w == nil {
		return ""
	}
	return sim.expanded(s, w, expand.Literal)
}

// expanded replaces variables and $(commands) in a word of a container's script. expandWord is the function of the
// package expand for this kind of word, such as a pattern.
func (sim *simulation) expanded(s *shell, w *syntax.Word, expandWord func(*expand.Config, *syntax.Word) (string, error)) string {
	text, err := expandWord(sim.expandConfig(s), w)
	return sim.limited(text, err)
}

// limited returns the text of an expanded word. If the word is invalid or very long, its text counts as
// unknown. So a script such as x=$x$x in a loop cannot use up time and memory.
func (sim *simulation) limited(text string, err error) string {
	sim.countWork(len(text) / bytesPerCommand)
	if err != nil || len(text) > maxLength {
		return UnknownValue("word")
	}
	return text
}

// expandConfig lets the package expand use the variables of a container's script, and simulate the commands in
// $(...) and <(...).
func (sim *simulation) expandConfig(s *shell) *expand.Config {
	return &expand.Config{Env: variables{s, sim}, CmdSubst: func(w io.Writer, c *syntax.CmdSubst) error {
		inner := s.copy()
		inner.output = ""
		if len(c.Stmts) == 1 && c.Stmts[0].Cmd == nil && len(c.Stmts[0].Redirs) == 1 { // $(<file)
			inner.output = sim.contentOf(inner, sim.word(inner, c.Stmts[0].Redirs[0].Word))
		}
		sim.statements(inner, c.Stmts)
		_, err := fmt.Fprint(w, inner.output)
		return err
	}, ProcSubst: func(p *syntax.ProcSubst) (string, error) {
		sim.statements(s.copy(), p.Stmts)
		return UnknownValue("pipe"), nil
	}}
}

// variables gives the package expand access to the variables of the simulated shell.
type variables struct {
	*shell
	sim *simulation
}

// Get returns the value of a variable in a container's script, or of a special one such as $1 and $@. Values that
// only a real run shows, such as $RANDOM, are unknown.
func (v variables) Get(name string) expand.Variable {
	list := func(l []string) expand.Variable { return expand.Variable{Set: true, Kind: expand.Indexed, List: l} }
	text := func(value string, set bool) expand.Variable {
		return expand.Variable{Set: set, Kind: expand.String, Str: value}
	}
	switch name {
	case "@", "*":
		return list(v.arguments)
	case "0":
		return text(v.name, true)
	case "#":
		return text(strconv.Itoa(len(v.arguments)), true)
	case "BASH_REMATCH":
		return list(v.matched)
	case "?":
		return text(UnknownValue("status"), true)
	case "RANDOM", "SRANDOM", "EPOCHSECONDS":
		return text(UnknownValue(name), true)
	}
	if n, err := strconv.Atoi(name); err == nil {
		if n < 1 || n > len(v.arguments) {
			return text("", false)
		}
		return text(v.arguments[n-1], true)
	}
	if strings.HasPrefix(name, "HOME ") {
		return text("", true) // for ~user; otherwise the package expand would look up the user on this machine
	}
	v.sim.countWork(len(v.vars[name].Str) / bytesPerCommand)
	if v.sim.workLeft < 0 { // one word can repeat a long value a thousand times
		return text(UnknownValue(name), true)
	}
	return v.vars[name]
}

// Each is part of the interface expand.Environ, through which the package expand reads the variables of a script.
func (v variables) Each(yield func(string, expand.Variable) bool) {
	for name := range v.vars {
		if !yield(name, v.Get(name)) {
			return
		}
	}
}

// Set is part of the interface expand.WriteEnviron. The package expand calls it if a script assigns a value with an
// expression such as ${NAME:=value}.
func (v variables) Set(name string, value expand.Variable) error {
	v.set(name, value.String())
	return nil
}
