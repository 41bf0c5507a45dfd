package script

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"
)

// exitStatus is the result of a command in a simulated script.
type exitStatus int

// How a command of a simulated script ends. As in a shell, a condition that is true succeeds. With uncertain between
// the others, the logical operators are those of numbers.
const (
	failure   exitStatus = -1
	uncertain exitStatus = 0 // depends on something that etcdroll cannot know
	success   exitStatus = 1
)

// simulation finds out which programs a container's script would start. It runs nothing.
type simulation struct {
	host       Host
	answers    map[question]answer
	calls      []Call
	etcdStarts int             // how many of the calls start etcd
	outputs    map[string]bool // the unknown values that stand for what the calls print

	needs    []Need
	forgives bool // the script goes on if the present command fails

	work, allowed Work
	overLimit     bool
	calculates    bool // the word that is about to be expanded has a calculation
	nesting       int
	parsed        map[string]parsed // by text
	scriptFile    string            // the file that is being simulated; "" for the command line

	running []runningFunction // the innermost is last
	sleeps  int               // how often the script has called sleep

	trapHandlers []trapHandler
	allFunctions table[*syntax.Stmt] // of all scripts, because a trap handler may use functions that the script defines later

	// dependsOnPerson says that the last condition may be true only after a person has created a file, for
	// example to request a restore.
	dependsOnPerson bool

	// intendedResult is what the author of the script meant with the last condition, if most shells
	// report an error: [ $TLS -eq true ] compares texts with an operator for numbers.
	intendedResult exitStatus
}

// shell is the state of the simulated shell, which the commands of a script change.
type shell struct {
	vars          table[expand.Variable]
	exportAll     bool   // after set -a, which exports every new variable
	exitOnError   bool   // after set -e
	dir           string // working directory; "" if it is not known
	functions     table[*syntax.Stmt]
	files         table[string] // files that the script has written
	name          string        // $0
	arguments     []string
	matched       []string // BASH_REMATCH
	input, output string
	keepsOutput   bool        // the output goes to a file, a pipe or $(...), and not to the log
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
	// A script that has passed a limit must not hide its handlers.
	sim.allowed.Steps = max(sim.allowed.Steps, sim.work.Steps+sim.allowed.Steps/5)
	sim.allowed.Handling = max(sim.allowed.Handling, sim.work.Handling+sim.allowed.Handling/5)
	for len(sim.trapHandlers) > 0 {
		h := sim.trapHandlers[0]
		sim.trapHandlers = sim.trapHandlers[1:]
		s := h.shell.copy()
		s.skips, s.atStop = nothing, true
		sim.addFunctions(s, sim.allFunctions)
		sim.script(s, "", h.text)
	}
}

func (sim *simulation) addFunctions(s *shell, functions table[*syntax.Stmt]) {
	for name, body := range functions.notSharedWith(s.functions) {
		sim.handle(4 * itemCost)
		s.functions.put(name, body)
	}
}

// copy returns a shell whose commands do not change s, as for a subshell.
func (s *shell) copy() *shell { return new(*s) }

// set gives a variable of the simulated shell a value. A very long value counts as unknown, so that a
// script cannot use up the memory.
func (s *shell) set(name, value string) {
	if len(value) > MaxValue {
		value = TooLong
	}
	s.vars.put(name, expand.Variable{Set: true, Exported: s.exportAll || s.vars.get(name).Exported, Kind: expand.String, Str: value})
}

// export makes programs receive the variable.
func (s *shell) export(name string) {
	if v := s.vars.get(name); !v.Exported {
		v.Exported = true
		s.vars.put(name, v)
	}
}

// environment returns the variables that a program receives.
func (sim *simulation) environment(s *shell) map[string]string {
	env := map[string]string{}
	for name, v := range s.vars.all() {
		sim.handle(itemCost)
		if v.Exported && v.Set {
			env[name] = v.String()
		}
	}
	return env
}

// print adds text to the output of the simulated command. A very long output counts as unknown, so
// that a script cannot use up the memory.
func (s *shell) print(text string) {
	if !s.keepsOutput || s.output == TooLong {
		return
	}
	if len(s.output)+len(text) > MaxValue {
		s.output = TooLong
	} else {
		s.output += text
	}
}

// appendTo adds text to a file that the script writes.
func (sim *simulation) appendTo(s *shell, file, text string) {
	before := s.files.get(file)
	if len(before)+len(text) > MaxSize {
		before, text = "", TooLong
	}
	if file != "/dev/null" && file != "/dev/stderr" {
		sim.handle(itemCost + (len(before)+len(text))/4)
		s.files.put(file, before+text)
	}
}

// editsInPlace matches the flag with which sed and similar programs change a file.
var editsInPlace = regexp.MustCompile(`^(--in-?place|-[a-zA-Z]*i)`)

// start simulates the start of a program. If the program is a script with a known text, start simulates
// the commands in it. Otherwise it records the call, because the program may be etcd.
func (sim *simulation) start(s *shell, words []string) exitStatus {
	sim.needProgram(s, words)
	wrapped := words
	words = sim.unwrap(s, words)
	if len(words) == 0 {
		return success
	}
	text, file, arguments, found := sim.scriptOf(s, wrapped[:len(wrapped)-len(words)], words)
	if file != "" && slices.Contains(shells, path.Base(words[0])) {
		sim.need(s, file, false)
	}
	if found {
		inner := s.copy()
		inner.name, inner.arguments, inner.functions = arguments[0], arguments[1:], table[*syntax.Stmt]{}
		inner.exitOnError = len(words) > 1 && exitOnError.MatchString(words[1]) // sh -ec
		for name, v := range s.vars.all() {
			sim.handle(itemCost / 4)
			if !v.Exported { // the script does not receive it
				sim.handle(2 * itemCost)
				inner.vars.remove(name)
			}
		}
		if result, isKnown := sim.script(inner, file, text); isKnown {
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
		call.Env, call.Files = sim.environment(s), maps.Collect(s.files.all())
		sim.handle(len(call.Files) * itemCost)
	}
	sim.record(call)
	if startsEtcd {
		sim.etcdStarts++
		s.skips = restOfScript // the script waits for etcd, unless etcd runs in the background
	} else {
		sim.needInputs(s, call)
	}
	output := UnknownValue(path.Base(words[0]))
	sim.outputs[output] = true
	s.print(output)
	if sim.asksOtherMembers(call) && sim.ask(podRestarts, "").yes {
		return success // etcdroll restarts a pod only while all other members are healthy
	}
	return uncertain
}

// forgetFiles marks the text of files as unknown, because a program such as sed -i has changed them.
func (s *shell) forgetFiles(names []string) {
	for _, name := range names {
		if name = absolute(s.dir, name); s.files.get(name) != "" {
			s.files.put(name, UnknownValue(name))
		}
	}
}

// newCall describes the start of a program by the simulated shell.
func (s *shell) newCall(words []string) Call {
	return Call{Words: words, Dir: s.dir, AtStop: s.atStop, Background: s.background, Conditional: s.conditional || s.maySkip != nothing}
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
	sim.step()
	if _, isChain := statement.Cmd.(*syntax.BinaryCmd); !isChain { // nobody sees a && b && c as nested
		sim.enter()
		defer sim.leave()
	}
	if statement.Background {
		s = s.copy()
		s.background = true
	}
	inputBefore, outputBefore, keptBefore := s.input, s.output, s.keepsOutput
	target := sim.redirect(s, statement.Redirs)
	if target != "" {
		s.output, s.keepsOutput = "", true
	}
	sim.dependsOnPerson = false // it was about an earlier condition
	result := sim.command(s, statement.Cmd)
	s.input = inputBefore
	if target != "" {
		sim.appendTo(s, target, s.output)
		s.output, s.keepsOutput = outputBefore, keptBefore
	}
	if statement.Negated {
		return sim.negated(result)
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
				s.files.remove(target)
			} else if text, known := sim.file(s, target); known { // it may be a mounted file
				s.files.put(target, text)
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
			s.functions.put(c.Name.Value, c.Body)
			sim.allFunctions.put(c.Name.Value, c.Body) // for handlers of trap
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
		sim.loop(s, c.Do, maxTurns, func() exitStatus {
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
		sim.handle(4 * itemCost)
		switch {
		case a.Name == nil || a.Naked: // a flag, or a name without a value as in export NAME
		case a.Array != nil:
			var words []*syntax.Word
			for _, e := range a.Array.Elems {
				words = append(words, e.Value)
			}
			list := sim.fields(s, words)
			if before := s.vars.get(a.Name.Value); a.Append && before.Kind == expand.Indexed {
				list = slices.Concat(before.List, list)
			} else if a.Append && before.Str != "" {
				list = slices.Concat([]string{before.Str}, list)
			}
			sim.handle(len(list) * itemCost / 4)
			if len(strings.Join(list, " ")) > MaxValue {
				list = []string{TooLong}
			}
			s.vars.put(a.Name.Value, expand.Variable{Set: true, Kind: expand.Indexed, List: list})
		case a.Append:
			s.set(a.Name.Value, variables{s, sim}.Get(a.Name.Value).String()+sim.word(s, a.Value))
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
		defer s.restore(c.Assigns, s.vars)
		sim.assign(s, c.Assigns)
		for _, a := range c.Assigns {
			s.export(a.Name.Value)
		}
	}
	if body := s.functions.get(words[0]); body != nil {
		return sim.callFunction(s, body, words[1:])
	}
	if imitation, known := commands[words[0]]; known {
		return imitation(sim, s, words[1:])
	}
	return sim.start(s, words)
}

// restore undoes these assignments, and keeps what the command has assigned itself, as in IFS=, read A B.
func (s *shell) restore(assigns []*syntax.Assign, before table[expand.Variable]) {
	for _, a := range assigns {
		if old, existed := before.lookup(a.Name.Value); existed {
			s.vars.put(a.Name.Value, old)
		} else {
			s.vars.remove(a.Name.Value)
		}
	}
}

// callFunction simulates a call of a function that a container's script defines.
func (sim *simulation) callFunction(s *shell, body *syntax.Stmt, arguments []string) exitStatus {
	call := runningFunction{body, arguments, s.vars, sim.sleeps}
	if sim.waitsByRecursion(s, call) {
		return uncertain
	}
	argumentsBefore, maySkipBefore := s.arguments, s.maySkip
	s.arguments = arguments
	sim.running = append(sim.running, call)
	result := sim.statement(s, body)
	sim.running = sim.running[:len(sim.running)-1]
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
	test := func() exitStatus { return sim.statements(s, c.Cond) }
	condition := sim.condition(s, func() exitStatus { return sim.forgiving(test) })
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
		first := left
		if !givesUp(c.Y) {
			first = func() exitStatus { return sim.forgiving(left) }
		}
		return sim.branch(s, sim.condition(s, first), func(*shell) exitStatus { return success }, right)
	}
	startsBefore := sim.etcdStarts
	writer := s.copy() // the left side of a pipe
	writer.output, writer.keepsOutput = "", true
	sim.statement(writer, c.X)
	reader := s.copy()
	reader.input = writer.output
	result := right(reader)
	s.output, s.files = reader.output, reader.files
	// If the pipe starts etcd, the script waits here. Otherwise the script continues, even after an exit in the pipe.
	if sim.etcdStarts > startsBefore {
		s.skips = max(reader.skips, writer.skips)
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
	case intendedResult == success:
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
		sim.merge(next, other)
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
func (sim *simulation) merge(s, other *shell) {
	for _, name := range differences(s.vars, other.vars, sameVariable) {
		sim.handle(2 * itemCost)
		s.set(name, UnknownValue(name))
		if other.vars.get(name).Exported {
			s.export(name)
		}
	}
	if s.dir != other.dir {
		s.dir = UnknownValue("cd")
	}
	sim.addFunctions(s, other.functions)
	for _, name := range differences(s.files, other.files, func(a, b string) bool { return a == b }) {
		sim.handle(2 * itemCost)
		s.files.put(name, UnknownValue(name))
	}
}

func sameVariable(a, b expand.Variable) bool {
	return a.Set == b.Set && a.Exported == b.Exported && a.Kind == b.Kind && a.Str == b.Str && slices.Equal(a.List, b.List)
}

// caseItems simulates the command case of a container's script. It runs the first of the items whose pattern
// matches the word. If etcdroll cannot know whether it matches, it also tries the items after it.
func (sim *simulation) caseItems(s *shell, word string, items []*syntax.CaseItem) exitStatus {
	if len(items) == 0 {
		return success
	}
	matches := failure
	for _, pattern := range items[0].Patterns {
		matches = or(matches, sim.matchesGlob(word, sim.expanded(s, pattern, expand.Pattern)))
	}
	return sim.branch(s, matches,
		func(s *shell) exitStatus { return sim.statements(s, items[0].Stmts) },
		func(s *shell) exitStatus { return sim.caseItems(s, word, items[1:]) })
}
