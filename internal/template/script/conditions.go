package script

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/pattern"
	"mvdan.cc/sh/v3/syntax"
)

// exitStatusOf returns the exit status of a shell command such as test, which succeeds if its condition is
// true.
func exitStatusOf(condition bool) exitStatus {
	if condition {
		return success
	}
	return failure
}

// not is the opposite of an exit status. If the status is uncertain, its opposite is too.
func not(a exitStatus) exitStatus { return -a }

// negated is the opposite of the last condition, and also of what the author meant.
func (sim *simulation) negated(a exitStatus) exitStatus {
	if a == uncertain {
		sim.intendedResult = not(sim.intendedResult)
	}
	return not(a)
}

// or succeeds if one of two conditions is true.
func or(a, b exitStatus) exitStatus { return max(a, b) }

// and succeeds if both conditions are true.
func and(a, b exitStatus) exitStatus { return min(a, b) }

// doubleBracket evaluates a condition [[ ... ]] of a container's script. The result is uncertain if it depends on a
// value that etcdroll does not know.
func (sim *simulation) doubleBracket(s *shell, x syntax.TestExpr) exitStatus {
	sim.enter()
	defer sim.leave()
	switch x := x.(type) {
	case *syntax.ParenTest:
		return sim.doubleBracket(s, x.X)
	case *syntax.Word:
		return sim.unary(s, "-n", sim.word(s, x))
	case *syntax.UnaryTest:
		if x.Op == syntax.TsNot {
			return sim.negated(sim.doubleBracket(s, x.X))
		}
		if w, ok := x.X.(*syntax.Word); ok {
			return sim.unary(s, x.Op.String(), sim.word(s, w))
		}
	case *syntax.BinaryTest:
		switch x.Op {
		case syntax.AndTest:
			return and(sim.doubleBracket(s, x.X), sim.doubleBracket(s, x.Y))
		case syntax.OrTest:
			return or(sim.doubleBracket(s, x.X), sim.doubleBracket(s, x.Y))
		}
		a, isWord := x.X.(*syntax.Word)
		b, alsoWord := x.Y.(*syntax.Word)
		if !isWord || !alsoWord {
			break
		}
		left := sim.word(s, a)
		switch x.Op {
		case syntax.TsMatch, syntax.TsMatchShort:
			return sim.matchesGlob(left, sim.expanded(s, b, expand.Pattern))
		case syntax.TsNoMatch:
			return not(sim.matchesGlob(left, sim.expanded(s, b, expand.Pattern)))
		case syntax.TsReMatch:
			return sim.matchRegexp(s, left, sim.word(s, b))
		}
		return sim.compare(left, x.Op.String(), sim.word(s, b))
	}
	return uncertain
}

// singleBracket evaluates a condition [ ... ] of a container's script. words is the text between the brackets.
func (sim *simulation) singleBracket(s *shell, words []string) exitStatus {
	sim.handle(len(words))
	if i := slices.Index(words, "-o"); i > 0 && i < len(words)-1 {
		return or(sim.singleBracket(s, words[:i]), sim.singleBracket(s, words[i+1:]))
	}
	if i := slices.Index(words, "-a"); i > 0 && i < len(words)-1 {
		return and(sim.singleBracket(s, words[:i]), sim.singleBracket(s, words[i+1:]))
	}
	switch {
	case len(words) == 0:
		return failure
	case len(words) == 1:
		return sim.unary(s, "-n", words[0])
	case len(words) == 3 && words[0] != "!":
		return sim.compare(words[0], words[1], words[2])
	case words[0] == "!":
		return sim.negated(sim.singleBracket(s, words[1:]))
	case len(words) == 2:
		return sim.unary(s, words[0], words[1])
	}
	return uncertain
}

// unary evaluates a condition of a container's script with one operand, such as -n TEXT or -f FILE.
func (sim *simulation) unary(s *shell, operator, x string) exitStatus {
	switch operator {
	case "-z":
		return not(sim.unary(s, "-n", x))
	case "-n":
		if IsUnknown(x) {
			return sim.hasOutput(x)
		}
		return exitStatusOf(x != "")
	case "-e", "-f", "-s", "-r", "-d", "-x":
		x = absolute(s.dir, x)
		if sim.ask(hasData, x).yes {
			return success
		}
		if _, known := sim.file(s, x); known {
			return exitStatusOf(operator != "-d") // it is a file and not a directory
		}
		if sim.ask(isMounted, x).yes {
			return success
		}
		// On a volume that outlives the pod, a person may have to create the file, for example to request a restore.
		sim.dependsOnPerson = sim.ask(outlivesPod, x).yes
	}
	return uncertain
}

// hasOutput evaluates conditions such as [ -n "$(ls $DATA_DIR)" ], with which scripts recognise the first
// start of a member. etcdroll does not know the output of a program. But in a pod that restarts it is not
// empty: ls lists the data, and etcdctl lists the member.
func (sim *simulation) hasOutput(value string) exitStatus {
	if sim.outputs[value] && sim.ask(podRestarts, "").yes {
		return success
	}
	return uncertain
}

var healthCheck = regexp.MustCompile(`^\S*etcdctl\b.* (endpoint (health|status)|cluster-health|member list)\b`)

// asksOtherMembers reports whether a script checks with this call that the rest of the cluster runs.
func (sim *simulation) asksOtherMembers(call Call) bool {
	if !strings.Contains(call.Words[0], "etcdctl") {
		return false
	}
	line, variable := strings.Join(call.Words, " "), call.Env["ETCDCTL_ENDPOINTS"]
	namesEndpoints := variable != "" || strings.Contains(line, "--endpoint") // the default is the pod's own member
	isNamed := func(address string) bool { return strings.Contains(line+variable, address) }
	mayAskItself := IsUnknown(line+variable) || slices.ContainsFunc([]string{"localhost", "127.0.0.1", sim.host.Name}, isNamed)
	return healthCheck.MatchString(line) && namesEndpoints && !mayAskItself
}

// compare evaluates a condition of a container's script with two operands, such as TEXT = TEXT.
func (sim *simulation) compare(a, operator, b string) exitStatus {
	if IsUnknown(a) || IsUnknown(b) {
		return uncertain
	}
	x, errX := strconv.Atoi(strings.TrimSpace(a))
	y, errY := strconv.Atoi(strings.TrimSpace(b))
	numbers := errX == nil && errY == nil
	switch operator {
	case "=", "==":
		return exitStatusOf(a == b)
	case "!=":
		return exitStatusOf(a != b)
	case "-eq":
		if !numbers { // an error in most shells, but the author probably meant to compare texts
			sim.intendedResult = exitStatusOf(a == b)
			return uncertain
		}
		return exitStatusOf(x == y)
	case "-ne":
		return sim.negated(sim.compare(a, "-eq", b))
	}
	orders := map[string]bool{"-gt": x > y, "-ge": x >= y, "-lt": x < y, "-le": x <= y}
	if holds, known := orders[operator]; known && numbers {
		return exitStatusOf(holds)
	}
	return uncertain
}

// matchesGlob succeeds if the text matches a pattern such as etcd-*.
func (sim *simulation) matchesGlob(text, glob string) exitStatus {
	if glob == "*" {
		return success
	}
	if !strings.ContainsAny(glob, `*?[\(`) && !IsUnknown(text) {
		return exitStatusOf(text == glob)
	}
	sim.handleMatch(len(glob), len(text))
	sim.handle(8 * itemCost)
	expression, err := pattern.Regexp(glob, pattern.EntireString)
	if err != nil || IsUnknown(text) || IsUnknown(glob) {
		return uncertain
	}
	matches, err := regexp.MatchString(expression, text)
	if err != nil {
		return uncertain
	}
	return exitStatusOf(matches)
}

// matchRegexp evaluates =~ and sets BASH_REMATCH.
func (sim *simulation) matchRegexp(s *shell, text, expression string) exitStatus {
	r, size := sim.compile(expression)
	if r == nil || IsUnknown(text) || IsUnknown(expression) {
		return uncertain
	}
	sim.handleMatch(size, len(text)*(1+r.NumSubexp()/8))
	s.matched = r.FindStringSubmatch(text)
	return exitStatusOf(s.matched != nil)
}
