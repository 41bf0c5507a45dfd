package script

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"
)

// The package expand cannot be interrupted, and its own limits are far above ours. So the functions in this file count
// what a word will cost before it is expanded.

// handleExpansion counts the parts of a word or a calculation, and returns their number.
func (sim *simulation) handleExpansion(s *shell, root syntax.Node, isCalculation bool) (parts int) {
	depth := 0
	var literals []string
	sim.calculates = isCalculation
	syntax.Walk(root, func(n syntax.Node) bool {
		switch n := n.(type) {
		case nil:
			depth--
			return true
		case *syntax.CmdSubst, *syntax.ProcSubst: // their commands count when they run
			return false
		case *syntax.Lit:
			literals = append(literals, n.Value)
		case *syntax.SglQuoted:
			literals = append(literals, n.Value)
		case *syntax.ArithmExp:
			sim.calculates = true
		case *syntax.ParamExp:
			sim.calculates = sim.calculates || n.Slice != nil || n.Index != nil || n.Excl
			sim.handlePattern(s, n)
		}
		if depth++; depth > MaxNesting {
			panic(overLimit(overNesting))
		}
		parts++
		sim.handle(itemCost / 4)
		return true
	})
	if sim.calculates && slices.ContainsFunc(literals, mayBeDeepCalculation) {
		panic(overLimit(overNesting))
	}
	return parts
}

// mayBeDeepCalculation is for quoted text, which the parser has not looked into: $(("((1))")).
func mayBeDeepCalculation(text string) bool {
	return strings.Count(text, "(")+strings.Count(text, "[") > 5*MaxNesting
}

// operands are the variables of a word with a calculation. That evaluates a value as a calculation too, which may
// name the same variable again.
type operands struct {
	variables
	brackets *int // in all values so far; the package expand takes several KiB of stack for each
}

func (o operands) Get(name string) expand.Variable {
	value := o.variables.Get(name)
	o.handleValue(value.Str)
	for _, item := range value.List {
		o.handleValue(item)
	}
	return value
}

func (o operands) handleValue(text string) {
	for _, c := range []byte(text) {
		switch {
		case c == '(' || c == '[':
			if *o.brackets++; *o.brackets > 5*MaxNesting { // not each is nested in the one before
				panic(overLimit(overNesting))
			}
		case strings.IndexByte("+-*!~?=", c) >= 0:
			o.sim.handle(8 * itemCost)
		}
	}
}

// handlePattern counts expansions such as ${a%pattern} and ${a//old/new}.
func (sim *simulation) handlePattern(s *shell, p *syntax.ParamExp) {
	hasPattern := p.Exp != nil && strings.ContainsAny(p.Exp.Op.String(), "#%^,")
	if p.Param == nil || p.Repl == nil && !hasPattern {
		return
	}
	value := variables{s, sim}.Get(p.Param.Value)
	length := lengthOf(value)
	if p.Excl { // ${!a} is the value of another variable
		length = lengthOf(variables{s, sim}.Get(value.Str))
	}
	for range max(1, len(value.List)) { // the pattern is compiled for each item
		sim.handle(8 * itemCost)
	}
	if hasPattern {
		sim.handleMatch(sim.estimatedLength(s, p.Exp.Word), length+128*len(value.List))
		return
	}
	sim.handleMatch(sim.estimatedLength(s, p.Repl.Orig), length+128*len(value.List))
	if p.Repl.All {
		sim.handle(length * sim.estimatedLength(s, p.Repl.With) / 2)
	}
}

// estimatedLength guesses the length of a word without running its commands.
func (sim *simulation) estimatedLength(s *shell, w *syntax.Word) (length int) {
	if w == nil {
		return 0
	}
	syntax.Walk(w, func(n syntax.Node) bool {
		sim.handle(itemCost / 4)
		switch n := n.(type) {
		case *syntax.Lit:
			length += len(n.Value)
		case *syntax.SglQuoted:
			length += len(n.Value)
		case *syntax.ParamExp:
			if n.Param != nil {
				length += lengthOf(variables{s, sim}.Get(n.Param.Value))
			}
		case *syntax.CmdSubst, *syntax.ProcSubst:
			length += 256
			return false
		}
		return true
	})
	return length
}

// braceAlternatives estimates how many words {a,b}{c,d} makes; 0 without such braces. The results alone would not show
// it, because {,}{,} makes only empty words, which are dropped.
func braceAlternatives(w *syntax.Word) int {
	product, open, commas := 1, 0, 0
	for _, part := range w.Parts {
		if text, isLiteral := part.(*syntax.Lit); isLiteral {
			for _, c := range []byte(text.Value) {
				switch {
				case c == '{':
					if open++; open > MaxNesting {
						panic(overLimit(overNesting))
					}
				case c == ',' && open > 0:
					commas++
				case c == '}' && open > 0:
					product, open, commas = min(product*(commas+1), MaxHandling), open-1, 0
				}
			}
		}
	}
	return product - 1
}

var formatWidth = regexp.MustCompile(`%[-+ ]?(\d+)`)

// handleFormat counts the padding that printf adds, as in %9999s.
func (sim *simulation) handleFormat(format string) {
	for _, match := range formatWidth.FindAllStringSubmatch(format, -1) {
		width, _ := strconv.Atoi(match[1]) // the greatest number if it does not fit
		sim.handle(width)
	}
}
