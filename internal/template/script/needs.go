package script

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// Need is a file that a command line runs or reads, and does not write itself.
type Need struct {
	Path     string // absolute
	Runs     bool   // it is started as a program, so it must be executable
	Optional bool   // the script may not get there, may go on without the file, or may mean no file at all
}

// maxNeeds bounds the memory that a long script takes.
const maxNeeds = 100

func (sim *simulation) need(s *shell, file string, runs bool) {
	file = absolute(s.dir, file)
	isOneFile := path.IsAbs(file) && !IsUnknown(file) && !strings.ContainsAny(file, "*?[{")
	if !isOneFile || len(sim.needs) >= maxNeeds {
		return
	}
	if _, isWritten := s.files.lookup(file); isWritten {
		return
	}
	mayNotRun := s.conditional || s.maySkip != nothing || s.atStop
	need := Need{Path: path.Clean(file), Runs: runs, Optional: mayNotRun || s.background || sim.forgives}
	if !slices.Contains(sim.needs, need) {
		sim.needs = append(sim.needs, need)
	}
}

// forgiving simulates a command whose failure the script expects, as in: cat FILE || true.
func (sim *simulation) forgiving(command func() exitStatus) exitStatus {
	before := sim.forgives
	sim.forgives = true
	defer func() { sim.forgives = before }()
	return command()
}

// givesUp says that the right side of || ends the script with an error, so the left side is not optional.
func givesUp(statement *syntax.Stmt) bool {
	switch c := statement.Cmd.(type) {
	case *syntax.Block:
		return len(c.Stmts) > 0 && givesUp(c.Stmts[len(c.Stmts)-1])
	case *syntax.CallExpr:
		return len(c.Args) > 0 && c.Args[0].Lit() == "exit" && c.Args[len(c.Args)-1].Lit() != "0"
	}
	return false
}

// optionOfWrapper matches what stands between a wrapper and its program, as in: timeout -k 1 5s env A=b PROGRAM.
var optionOfWrapper = regexp.MustCompile(`^-|=|^[\d.]+[smh]?$`)

// needProgram notes the program that the words start, unless the shell would look for it in its PATH.
func (sim *simulation) needProgram(s *shell, words []string) {
	if len(words) == 0 || words[0] == "command" { // command -v only asks
		return
	}
	if program := programOf(words); strings.Contains(program, "/") {
		sim.need(s, program, true)
	}
}

// programOf looks behind the wrappers. It returns "" if there is nothing else.
func programOf(words []string) string {
	for _, word := range words {
		if !slices.Contains(wrappers, path.Base(word)) && !optionOfWrapper.MatchString(word) {
			return word
		}
	}
	return ""
}

// inputFlag matches the flags that name a file to read, such as --cacert, --key-file and --config.file.
var inputFlag = regexp.MustCompile(`^--?([\w.-]*[._-])?(ca|cacert|cert|key|conf|config)([._-]?file)?$`)

// hasKnownFlags matches the programs for which inputFlag is right. Another one may mean a key in etcd by --lock-key.
var hasKnownFlags = regexp.MustCompile(`(^|/)(etcd|etcdctl|etcdutl|curl)$`)

// needInputs notes the certificates and configuration files of a program. Other arguments may name its output.
func (sim *simulation) needInputs(s *shell, call Call) {
	if !hasKnownFlags.MatchString(programOf(call.Words)) {
		defer func(before bool) { sim.forgives = before }(sim.forgives)
		sim.forgives = true
	}
	for i, word := range call.Words {
		flag, value, hasValue := strings.Cut(word, "=")
		if !hasValue && i+1 < len(call.Words) {
			value = call.Words[i+1]
		}
		if path.IsAbs(value) && strings.HasPrefix(flag, "-") && inputFlag.MatchString(flag) {
			sim.need(s, value, false)
		}
	}
	for _, name := range []string{"ETCDCTL_CACERT", "ETCDCTL_CERT", "ETCDCTL_KEY"} {
		if file := call.Env[name]; file != "" {
			sim.need(s, file, false)
		}
	}
}
