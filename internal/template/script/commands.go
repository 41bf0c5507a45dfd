package script

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/expand"
)

// These match the flags -a and -e of the shell command set, also with other letters, as in
// set -ea. They also match +a and +e, which switch them off.
var (
	allExport   = regexp.MustCompile(`^[-+][a-z]*a`)
	exitOnError = regexp.MustCompile(`^[-+][a-z]*e`)
)

// command imitates a command of the shell, such as cd, with the given arguments. It changes the state of
// the simulated shell as the real command would.
type command func(*simulation, *shell, []string) exitStatus

// commands has imitations of the shell's built-in commands, and of programs that are common in containers' scripts.
var commands map[string]command

// init lists the commands that etcdroll imitates to follow a container's script. Those that cannot change how etcd
// runs just succeed. The list is in a function, because some imitations use the map commands themselves.
func init() {
	commands = map[string]command{
		":": succeed, "true": succeed, "false": fail,
		"exit": skip(restOfScript), "return": skip(restOfFunction), "break": skip(restOfLoop), "continue": skip(restOfTurn),
		"exec": execute, "eval": eval, ".": source, "source": source,
		"cd": changeDirectory, "pwd": pwd, "set": setOptions, "shift": shift, "unset": unset, "read": read, "trap": trap,
		"test": (*simulation).singleBracket, "[": bracket,
		"echo": echo, "printf": printf, "cat": cat, "cp": cp, "sed": sed, "tee": tee,
		"hostname": hostname, "dirname": partOfPath(path.Dir), "basename": partOfPath(path.Base), "seq": seq, "sleep": sleep,
	}
	for _, name := range []string{"ulimit", "umask", "mkdir", "ln", "chmod", "chown", "touch", "install", "sync"} {
		commands[name] = succeed
	}
	// Read also reports these commands. rm and mv may delete the data of etcd. A script uses wait until etcd has
	// stopped, and may then remove the member from its cluster.
	for _, name := range []string{"rm", "mv", "wait"} {
		commands[name] = func(sim *simulation, s *shell, args []string) exitStatus {
			sim.record(s.newCall(append([]string{name}, args...)))
			return success
		}
	}
}

func succeed(*simulation, *shell, []string) exitStatus { return success }
func fail(*simulation, *shell, []string) exitStatus    { return failure }

func sleep(sim *simulation, _ *shell, _ []string) exitStatus {
	sim.sleeps++
	return success
}

// bracket imitates the shell command [, as in [ -f FILE ]. Its last argument is the ].
func bracket(sim *simulation, s *shell, args []string) exitStatus {
	return sim.singleBracket(s, args[:max(0, len(args)-1)])
}

// skip returns an imitation of exit, return, break or continue, with which a container's script skips a part of
// itself. An argument, as in exit 1, is the exit status.
func skip(part skippedPart) command {
	return func(_ *simulation, s *shell, args []string) exitStatus {
		s.skips = part
		return exitStatusOf(len(args) == 0 || args[0] == "0")
	}
}

// execute imitates exec, which replaces the shell by another program. So the script ends there.
func execute(sim *simulation, s *shell, args []string) exitStatus {
	if len(args) == 0 {
		return success
	}
	result := sim.start(s, append([]string{"exec"}, args...))
	s.skips = restOfScript
	return result
}

// eval imitates the shell command eval, whose arguments are the text of a script.
func eval(sim *simulation, s *shell, args []string) exitStatus {
	text := strings.Join(args, " ")
	return sim.scriptInSameShell(s, "", text)
}

// scriptInSameShell simulates the text that eval or source runs. If the text is not known, it records a call
// of the file or the text, because the text may do anything.
func (sim *simulation) scriptInSameShell(s *shell, file, text string) exitStatus {
	result, isKnown := sim.script(s, file, text)
	if !isKnown {
		sim.record(s.newCall([]string{"source", cmp.Or(file, text)}))
	}
	return result
}

// changeDirectory imitates cd. After cd without an argument, or with a flag, the directory is not known.
func changeDirectory(sim *simulation, s *shell, args []string) exitStatus {
	sim.handle(len(s.dir))
	switch {
	case len(args) != 1 || strings.HasPrefix(args[0], "-"):
		s.dir = UnknownValue("cd")
	case path.IsAbs(args[0]):
		s.dir = args[0]
	default:
		s.dir = path.Join(s.dir, args[0])
	}
	if len(s.dir) > 4096 { // longer than Linux allows
		s.dir = UnknownValue("cd")
	}
	return success
}

// setOptions imitates set, which changes options of the shell, and the arguments of the script.
func setOptions(_ *simulation, s *shell, args []string) exitStatus {
	if slices.Contains(args, "allexport") || len(args) > 0 && allExport.MatchString(args[0]) {
		s.exportAll = !strings.HasPrefix(args[0], "+")
	}
	if slices.Contains(args, "errexit") || len(args) > 0 && exitOnError.MatchString(args[0]) {
		s.exitOnError = !strings.HasPrefix(args[0], "+")
	}
	if i := slices.Index(args, "--"); i >= 0 {
		s.arguments = args[i+1:]
	} else if len(args) > 0 && !strings.HasPrefix(args[0], "-") && !strings.HasPrefix(args[0], "+") {
		s.arguments = args
	}
	return success
}

// shift imitates the shell command shift, which removes the first arguments of the script. The script may pass the
// others to etcd.
func shift(_ *simulation, s *shell, args []string) exitStatus {
	n := 1
	if len(args) > 0 {
		n, _ = strconv.Atoi(args[0])
	}
	s.arguments = s.arguments[max(0, min(n, len(s.arguments))):]
	return success
}

// unset imitates the shell command unset, which removes variables.
func unset(_ *simulation, s *shell, args []string) exitStatus {
	for _, name := range args {
		s.vars.remove(name)
	}
	return success
}

// read stands for the shell command read in a container's script. It does not split the input into the variables, as
// a shell does, but only makes their values unknown.
func read(_ *simulation, s *shell, args []string) exitStatus {
	for _, name := range args {
		s.set(name, UnknownValue(name))
	}
	return uncertain
}

// trap imitates the shell command trap. Its first argument is a script that runs when the container
// stops, and that may then remove the member from the cluster.
func trap(sim *simulation, s *shell, args []string) exitStatus {
	if len(args) > 1 {
		sim.trapHandlers = append(sim.trapHandlers, trapHandler{s, args[0]})
	}
	return success
}

// echo imitates the shell command echo, with which scripts write configuration files for etcd.
func echo(_ *simulation, s *shell, args []string) exitStatus {
	end := "\n"
	for len(args) > 0 && slices.Contains([]string{"-n", "-e", "-ne", "-en"}, args[0]) {
		if strings.Contains(args[0], "n") {
			end = ""
		}
		args = args[1:]
	}
	s.print(strings.Join(args, " ") + end)
	return success
}

// printf imitates the shell command printf, with which scripts make arguments for etcd.
func printf(sim *simulation, s *shell, args []string) exitStatus {
	if len(args) > 0 {
		sim.handleFormat(args[0])
		text, _, err := expand.Format(sim.expandConfig(s), args[0], args[1:])
		if err != nil {
			text = UnknownValue("printf")
		}
		s.print(text)
	}
	return success
}

// cat imitates the program cat, with which scripts read and write configuration files for etcd.
func cat(sim *simulation, s *shell, args []string) exitStatus {
	if len(args) == 0 {
		s.print(s.input)
	}
	for _, name := range args {
		s.print(sim.contentOf(s, name))
	}
	return success
}

// cp imitates the program cp, because scripts change a copy of a configuration file. If the text of the
// file is not known, the text of the copy is not known either.
func cp(sim *simulation, s *shell, args []string) exitStatus {
	if len(args) < 2 {
		return failure
	}
	from, to := args[len(args)-2], args[len(args)-1]
	if strings.HasSuffix(to, "/") {
		to += path.Base(from)
	}
	sim.need(s, from, false)
	if text, known := sim.file(s, from); known {
		s.files.put(absolute(s.dir, to), text)
	}
	return success
}

// tee imitates the program tee, with which scripts write configuration files for etcd. It writes its input to files,
// and also prints it.
func tee(sim *simulation, s *shell, args []string) exitStatus {
	appends := slices.Contains(args, "-a") || slices.Contains(args, "--append")
	for _, name := range args {
		if strings.HasPrefix(name, "-") {
			continue
		}
		before := ""
		if appends {
			before, _ = sim.file(s, name)
		}
		s.files.put(absolute(s.dir, name), before)
		sim.appendTo(s, absolute(s.dir, name), s.input)
	}
	s.print(s.input)
	return success
}

// hostname imitates the program hostname, from which scripts make the name and the addresses of the etcd member. It
// prints the name of the pod, its domain or both.
func hostname(sim *simulation, s *shell, args []string) exitStatus {
	name := ""
	switch strings.Join(args, " ") {
	case "", "-s", "--short":
		name = sim.host.Name
	case "-d", "--domain":
		name = sim.host.Domain
	case "-f", "--fqdn", "--long":
		if sim.host.Domain != "" {
			name = sim.host.Name + "." + sim.host.Domain
		}
	}
	s.print(cmp.Or(name, UnknownValue("hostname")) + "\n")
	return success
}

// pwd imitates the shell command pwd, which prints the working directory.
func pwd(_ *simulation, s *shell, _ []string) exitStatus {
	s.print(cmp.Or(s.dir, UnknownValue("pwd")) + "\n")
	return success
}

// partOfPath returns an imitation of dirname or basename, with which scripts find files in their own directory.
func partOfPath(part func(string) string) command {
	return func(_ *simulation, s *shell, args []string) exitStatus {
		text := UnknownValue("path")
		if len(args) == 1 && !IsUnknown(args[0]) {
			text = part(args[0])
		}
		s.print(text + "\n")
		return success
	}
}

// source imitates the shell command source, which runs another script in the same shell. A return ends
// only that script.
func source(sim *simulation, s *shell, args []string) exitStatus {
	if len(args) == 0 {
		return failure
	}
	sim.need(s, args[0], false)
	text, known := sim.file(s, args[0])
	if !known {
		text = UnknownValue("source")
	}
	maySkipBefore := s.maySkip
	result := sim.scriptInSameShell(s, args[0], text)
	s.continueAfter(restOfFunction, maySkipBefore)
	return result
}

// seq imitates the program seq, with which scripts loop over the numbers of the pods. It stops early, because the
// simulation ends each loop after maxTurns.
func seq(_ *simulation, s *shell, args []string) exitStatus {
	if len(args) == 1 {
		args = []string{"1", args[0]}
	}
	from, to, _ := strings.Cut(strings.Join(args, " "), " ")
	first, errFirst := strconv.Atoi(from)
	last, errLast := strconv.Atoi(to)
	if len(args) != 2 || errFirst != nil || errLast != nil {
		s.print(UnknownValue("seq"))
		return success
	}
	for i := 0; i <= maxTurns && first+i <= last; i++ {
		s.print(strconv.Itoa(first+i) + "\n")
	}
	return success
}

// file returns the text of a file that the script has written or that is mounted. The text of a mounted
// Secret, for example, is not known.
func (sim *simulation) file(s *shell, name string) (text string, known bool) {
	sim.handle(itemCost + len(s.dir))
	if name = absolute(s.dir, name); !path.IsAbs(name) {
		return "", false
	}
	if text, written := s.files.lookup(name); written {
		return text, true
	}
	mounted := sim.ask(isMounted, name)
	return mounted.text, mounted.yes && mounted.text != UnknownValue(name)
}

// contentOf returns the text of a file. If etcdroll does not know the text, the result is $(cat): the
// unknown output of the program cat.
func (sim *simulation) contentOf(s *shell, name string) string {
	if !strings.HasPrefix(name, "-") {
		sim.need(s, name, false)
	}
	if text, known := sim.file(s, name); known {
		sim.handle(min(len(text), MaxValue) / 4)
		return text
	}
	return UnknownValue("cat")
}
