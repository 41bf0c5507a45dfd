package script

import (
	"fmt"
	"io"
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"
)

// arithmetic evaluates a calculation of a container's script, such as ((i < 3)). As in a shell, the result 0 counts
// as a failure.
func (sim *simulation) arithmetic(s *shell, x syntax.ArithmExpr) exitStatus {
	sim.handleExpansion(s, x, true)
	n, err := expand.Arithm(sim.expandConfig(s), x)
	if err != nil {
		return uncertain
	}
	return exitStatusOf(n != 0)
}

// fields replaces variables and $(commands) in a command of a container's script, to see the flags that etcd would
// receive. As in a shell, one word can become several words or none.
func (sim *simulation) fields(s *shell, list []*syntax.Word) []string {
	var words []string
	for _, one := range list {
		parts := sim.handleExpansion(s, one, false)
		sim.handle(braceAlternatives(one) * parts * itemCost)
		for word, err := range expand.FieldsSeq(sim.expandConfig(s), one) {
			words = append(words, sim.limited(word, err))
			if err != nil {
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
	sim.handleExpansion(s, w, false)
	text, err := expandWord(sim.expandConfig(s), w)
	return sim.limited(text, err)
}

// limited returns the text of an expanded word. If the word is invalid or very long, its text counts as
// unknown. So a script such as x=$x$x in a loop cannot use up time and memory.
func (sim *simulation) limited(text string, err error) string {
	sim.handle(itemCost + len(text))
	switch {
	case err != nil:
		return UnknownValue("word")
	case len(text) > MaxValue:
		return TooLong
	}
	return text
}

// expandConfig lets the package expand use the variables of a container's script, and simulate the commands in
// $(...) and <(...).
func (sim *simulation) expandConfig(s *shell) *expand.Config {
	var env expand.Environ = variables{s, sim}
	if sim.calculates {
		env = operands{variables{s, sim}, new(int)}
	}
	return &expand.Config{Env: env, CmdSubst: func(w io.Writer, c *syntax.CmdSubst) error {
		inner := s.copy()
		inner.output, inner.keepsOutput = "", true
		if len(c.Stmts) == 1 && c.Stmts[0].Cmd == nil && len(c.Stmts[0].Redirs) == 1 { // $(<file)
			inner.output = sim.contentOf(inner, sim.word(inner, c.Stmts[0].Redirs[0].Word))
		}
		sim.statements(inner, c.Stmts)
		sim.handle(len(inner.output))
		if o, calculates := env.(operands); calculates {
			o.handleValue(inner.output)
		}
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
	value := v.value(name)
	if name != "IFS" || value.Set { // the package expand asks for it before each word
		v.sim.handle(itemCost + lengthOf(value)) // one word can repeat a long value a thousand times
	}
	return value
}

func lengthOf(v expand.Variable) int {
	length := len(v.Str)
	for _, item := range v.List {
		length += itemCost + len(item)
	}
	return length
}

func (v variables) value(name string) expand.Variable {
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
	if name != "" && name[0] <= '9' {
		n, _ := strconv.Atoi(name)
		if n < 1 || n > len(v.arguments) {
			return text("", false)
		}
		return text(v.arguments[n-1], true)
	}
	if strings.HasPrefix(name, "HOME ") {
		return text("", true) // for ~user; otherwise the package expand would look up the user on this machine
	}
	return v.vars.get(name)
}

// Each is part of the interface expand.Environ, through which the package expand reads the variables of a script.
func (v variables) Each(yield func(string, expand.Variable) bool) {
	for name := range v.vars.all() {
		if !yield(name, v.Get(name)) {
			return
		}
	}
}

// Set is part of the interface expand.WriteEnviron. The package expand calls it if a script assigns a value with an
// expression such as ${NAME:=value}.
func (v variables) Set(name string, value expand.Variable) error {
	v.sim.handle(4 * itemCost)
	v.set(name, value.String())
	return nil
}
