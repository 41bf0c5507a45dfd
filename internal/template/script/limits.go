package script

import (
	"fmt"
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"
)

// The limits for one command line, with all scripts that it runs.
const (
	MaxSize     = 128 << 10 // bytes of script text; Linux allows no longer argument
	MaxSteps    = 5000      // commands; real scripts run a few hundred
	MaxNesting  = 100       // levels of commands in commands, and of expressions in a word
	MaxValue    = 16 << 10  // bytes of a variable, a word or an output
	MaxHandling = 2 << 20   // bytes that the commands expand, copy and match
)

// TooLong stands for a value of more than MaxValue bytes. That is harmless, unless the script runs the value.
const TooLong = "$(too-long)"

// What a Call says in Unread if a script passes a limit.
var (
	overSize     = fmt.Sprintf("it is too long: the limit is %d KiB", MaxSize>>10)
	overSteps    = fmt.Sprintf("it is too long: the limit is %d commands, with each turn of a loop", MaxSteps)
	overNesting  = fmt.Sprintf("it is nested too deep: the limit is %d levels", MaxNesting)
	overValue    = fmt.Sprintf("it runs a value that is too long: the limit is %d KiB", MaxValue>>10)
	overHandling = fmt.Sprintf("it is too complex: the limit is %d MiB of text to expand, copy and match", MaxHandling>>20)
)

const parserPanics = "the shell parser fails on it"

// itemCost is what a word, a variable or a part of a word counts towards MaxHandling, besides its text.
const itemCost = 24

// Work is what a simulation has used of its limits.
type Work struct{ Size, Steps, Handling int }

// Limits is the most work that one command line may take.
func Limits() Work { return Work{MaxSize, MaxSteps, MaxHandling} }

// Total weighs the parts by the time that they take. Its unit is one command.
func (w Work) Total() int { return w.Size/32 + w.Steps + w.Handling/256 }

// overLimit is the panic that ends a simulation. An error would not do: the package expand goes on after some, and a
// command with half expanded words could look like a deletion.
type overLimit string

// withinLimits runs a part of the simulation. If that passes a limit, or if a library panics, the rest of the script
// may do anything. So it becomes a call of an unknown script.
func (sim *simulation) withinLimits(atStop bool, run func()) {
	defer func() {
		failure := recover()
		if failure == nil {
			return
		}
		cause, isLimit := failure.(overLimit)
		sim.overLimit = sim.overLimit || isLimit
		if !isLimit {
			cause = parserPanics
		}
		sim.calls = append(sim.calls, Call{Words: []string{"the-end-of-a-long-script.sh"}, AtStop: atStop, Unread: sim.inFile(string(cause))})
		sim.nesting, sim.running, sim.scriptFile = 0, nil, ""
	}()
	run()
}

// inFile adds the name of the file that is being simulated to a cause.
func (sim *simulation) inFile(cause string) string {
	if sim.scriptFile == "" {
		return cause
	}
	return "in " + sim.scriptFile + ", " + cause
}

// step counts one command.
func (sim *simulation) step() {
	if sim.work.Steps >= sim.allowed.Steps {
		panic(overLimit(overSteps))
	}
	sim.work.Steps++
}

// handle counts bytes of text. Where one operation can take long, its caller counts an estimate before it.
func (sim *simulation) handle(bytes int) {
	if bytes > sim.allowed.Handling-sim.work.Handling {
		panic(overLimit(overHandling))
	}
	sim.work.Handling += bytes
}

// enter counts one level of nesting, until the call of leave.
func (sim *simulation) enter() {
	if sim.nesting++; sim.nesting > MaxNesting {
		panic(overLimit(overNesting))
	}
}

func (sim *simulation) leave() { sim.nesting-- }

// handleMatch counts the search for a pattern in a text, which takes the product of their sizes at worst.
func (sim *simulation) handleMatch(patternSize, textSize int) {
	sim.handle(patternSize * (patternSize + 128 + textSize) / 8)
}

// compile returns a regular expression and its size, or nil if it is invalid.
func (sim *simulation) compile(expression string) (*regexp.Regexp, int) {
	sim.handleMatch(len(expression), 0)
	sim.handle(4096 * (strings.Count(expression, `\p`) + strings.Count(expression, `\P`))) // tables of Unicode
	tree, err := syntax.Parse(expression, syntax.Perl)
	if err != nil {
		return nil, 0
	}
	size := sizeOf(tree)
	sim.handle(size * itemCost)
	compiled, _ := regexp.Compile(expression)
	return compiled, size
}

// sizeOf estimates the instructions of a regular expression: a{1000} has a thousand.
func sizeOf(r *syntax.Regexp) int {
	size := 1 + min(len(r.Rune), 64)
	for _, sub := range r.Sub {
		size += sizeOf(sub)
	}
	return size * max(1, r.Min, r.Max)
}

// record adds a call to the result. A value that is too long matters if it decides what runs, or what is deleted.
func (sim *simulation) record(call Call) {
	for _, word := range call.Words {
		sim.handle(2 * len(word)) // the caller searches the words
	}
	sim.calls = append(sim.calls, call)
	decisive := call.Words[:1]
	if _, startsEtcd := call.EtcdArguments(); startsEtcd || call.Words[0] == "rm" || call.Words[0] == "mv" {
		decisive = call.Words
	}
	if slices.ContainsFunc(decisive, func(word string) bool { return strings.Contains(word, TooLong) }) {
		sim.calls = append(sim.calls, Call{Words: []string{TooLong}, AtStop: call.AtStop, Unread: sim.inFile(overValue)})
	}
}
