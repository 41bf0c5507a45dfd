// Package script finds out which programs the command line of a container starts. It
// simulates shell scripts, but it runs nothing. If it cannot know whether a condition is true,
// it simulates both branches.
package script

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

// Host describes the container whose command line is simulated.
type Host struct {
	Name, Domain string            // of the pod; "" if not known
	Dir          string            // in which the container starts; "" if not known
	Env          map[string]string // a value that etcdroll does not know is UnknownValue(name)
	// File returns the text of a mounted file, or UnknownValue(name) if etcdroll does not know
	// the text, as for a Secret.
	File func(name string) (text string, mounted bool)
	// HasData reports whether the data of etcd is at this path. It is nil if the pod may start for the first
	// time, without data.
	HasData func(path string) bool
	// OutlivesPod reports whether the path is on a volume that keeps its files when the pod is
	// deleted.
	OutlivesPod func(path string) bool
}

// UnknownValue stands for a value that etcdroll cannot know, such as the IP address of a pod. It
// looks like a variable that Kubernetes has not replaced.
func UnknownValue(name string) string { return "$(" + name + ")" }

// IsUnknown reports whether any part of the value is not known.
func IsUnknown(value string) bool { return strings.Contains(value, "$(") }

// Call is a program that the command line starts.
type Call struct {
	Words []string          // the program and its arguments
	Env   map[string]string // the variables that the program receives; only for etcd and etcdctl
	Files map[string]string // the files that the script wrote before the call; only for etcd and etcdctl
	Dir   string            // the working directory; "" if it is not known

	AtStop      bool // the program runs only when the container stops
	Background  bool // the script continues while the program runs
	Conditional bool // the call depends on a condition that etcdroll cannot know

	// Unread is set if the call is no program, but stands for the rest of a shell script whose text is known. It says
	// why that cannot be read: a parse error with its line, or a limit.
	Unread string
}

// Result is what a command line would do.
type Result struct {
	Calls     []Call
	Files     map[string]string // that it writes
	Scripts   []string          // the texts that it runs as shell scripts, sorted
	Needs     []Need            // without the files that etcd reads, because its settings show them
	Work      Work
	OverLimit bool // the allowed work did not suffice

	// StrayFlags stand where a script has the name of a program, even if the script never gets there. They are sorted,
	// and have no values.
	StrayFlags []string
}

func simulate(h Host, line []string, allowed Work) (Result, map[question]answer) {
	sim := &simulation{
		host: h, allowed: allowed,
		parsed: map[string]parsed{}, outputs: map[string]bool{}, answers: map[question]answer{},
	}
	s := shell{dir: h.Dir}
	sim.withinLimits(false, func() {
		for name, value := range h.Env {
			sim.handle(4 * itemCost)
			s.set(name, value)
			s.export(name)
		}
		sim.start(&s, line)
	})
	sim.withinLimits(true, sim.runTrapHandlers)
	files, scripts := maps.Collect(s.files.all()), slices.Sorted(maps.Keys(sim.parsed))
	return Result{
		Calls: sim.calls, Files: files, Scripts: scripts, Needs: sim.needs, Work: sim.work, OverLimit: sim.overLimit,
		StrayFlags: sim.strayFlags(),
	}, sim.answers
}

// EtcdArguments returns the arguments of etcd, if the call starts a member.
func (c Call) EtcdArguments() (arguments []string, startsMember bool) {
	if c.AtStop {
		return nil, false
	}
	for i, word := range c.Words {
		if path.Base(word) != "etcd" {
			continue
		}
		arguments := c.Words[i+1:]
		if i == 0 {
			return arguments, len(arguments) == 0 || !startsNoMember(arguments[0])
		}
		// The word is an argument of another program. That program may start etcd, or the
		// word may be a directory named etcd.
		isFlagValue := strings.HasPrefix(c.Words[i-1], "-") && c.Words[i-1] != "--"
		mayBeProgram := word == "etcd" || path.Base(path.Dir(word)) == "bin"
		if mayBeProgram && !isFlagValue && slices.ContainsFunc(arguments, IsEtcdFlag) {
			return arguments, true
		}
	}
	return nil, false
}

// startsNoMember reports whether etcd does something else than to run a member if this is
// its first argument.
func startsNoMember(firstArgument string) bool {
	return slices.Contains([]string{"gateway", "grpc-proxy", "help", "--help", "-h", "--version", "-version", "version"}, firstArgument)
}

var memberFlag = regexp.MustCompile(`^--?(name|data-dir|config-file|(listen|advertise)-client-urls|(listen|initial-advertise)-peer-urls|initial-cluster)(=|$)`)

// IsEtcdFlag reports whether the word is one of the flags that most members have. Few other
// programs have these flags.
func IsEtcdFlag(word string) bool { return memberFlag.MatchString(word) }

// removal matches the commands and requests that remove a member.
var removal = regexp.MustCompile(`\bmember[ /]+remove\b|\betcdctl .*\bmember\b.* remove\b|MemberRemove|(\b|-X)DELETE\b.*/v2/members/|/v2/members/.*(\b|-X)DELETE\b`)

// RemovesMember reports whether the call removes a member from the cluster.
func (c Call) RemovesMember() bool {
	line := strings.Join(c.Words, " ")
	mayMatch := strings.Contains(line, "emove") || strings.Contains(line, "DELETE") // much faster than the expression
	return mayMatch && removal.MatchString(line)
}

func mayDelete(program string) bool {
	return slices.Contains([]string{"rm", "mv", "find"}, path.Base(program))
}

// DeletedPaths lists the directories that the call deletes with their content, or moves away, so that etcdroll
// notices a script that destroys the data of etcd. An unknown part of a path becomes a wildcard, because it may be
// any name.
func (c Call) DeletedPaths() []string {
	words := c.Words
	if slices.Contains(wrappers, path.Base(words[0])) { // such as sudo rm
		words = words[max(0, slices.IndexFunc(words, mayDelete)):]
	}
	program := path.Base(words[0])
	if program == "find" { // leave out the flags that may come before the paths, or select nothing
		words = slices.DeleteFunc(slices.Clone(words), func(word string) bool { return slices.Contains([]string{"-H", "-L", "-P", "-print"}, word) })
	}
	var paths []string
	for _, word := range words[1:] {
		isFlag := strings.HasPrefix(word, "-")
		if isFlag && program == "find" { // the paths end here
			break
		}
		if isFlag {
			continue
		}
		word = absolute(c.Dir, word)
		if path.IsAbs(word) {
			word = anyName.ReplaceAllString(word, "*")
		}
		paths = append(paths, word)
	}
	if program == "find" && len(paths) == 0 { // without a path, find searches the working directory
		paths = []string{c.Dir}
	}
	switch {
	case program == "rm" && slices.ContainsFunc(words[1:], recursive.MatchString), program == "find" && deletesAll(words):
		return paths
	case program == "mv" && len(paths) > 1:
		return paths[:len(paths)-1] // the last path is the new place
	}
	return nil
}

// anyName matches an unknown value, and what xargs -I{} replaces.
var anyName = regexp.MustCompile(`\$\([^)]*\)|\{\}`)

// deletesAll reports whether a call of the program find deletes everything in a directory, or everything
// except some names. If this is the data directory of etcd, a restart loses the data.
func deletesAll(words []string) bool {
	deletes := slices.Contains(words, "-delete")
	neutral := []string{"-delete", "-depth", "-mindepth", "-type", "-not"} // other flags select some files, such as -name '*.tmp'
	if i := slices.Index(words, "-exec"); i > 0 {
		deletes = slices.Contains(words[i:], "rm") && slices.ContainsFunc(words[i:], recursive.MatchString)
		words = words[:i]
		neutral = append(neutral, "-maxdepth") // rm also deletes what is deeper
	}
	for i, word := range words[1:] {
		selects := strings.HasPrefix(word, "-") && !slices.Contains(neutral, word)
		isException := words[i] == "!" || words[i] == "-not" // the word before this one
		if selects && !isException {
			return false
		}
	}
	return deletes
}

var recursive = regexp.MustCompile(`^(--recursive|-[a-zA-Z]*[rR][a-zA-Z]*)$`) // flags of rm

// absolute returns the path of a file that a script names. dir is the working directory.
func absolute(dir, name string) string {
	if path.IsAbs(name) || IsUnknown(name) {
		return name
	}
	return path.Join(dir, name)
}

// With these patterns, UnreadProgram finds scripts and programs in a preStop hook that etcdroll cannot read. They may
// remove the member from the cluster.
var (
	scriptFile     = regexp.MustCompile(`\.(sh|bash|py)$|(^|/)pre[-_]?stop[^/ ]*$`)
	knownRequest   = regexp.MustCompile(`[^/]/(health|livez|readyz|metrics|version|v2/|v3)`) // URLs of etcd's own API; RemovesMember checks these requests
	usualDirectory = regexp.MustCompile(`^((/usr(/local)?)?/s?bin/)?[^/]+$`)                 // of ordinary programs, such as /bin/ls or ls
)

// ordinaryPrograms are tools and shell commands whose arguments show what they do.
var ordinaryPrograms = strings.Fields(`
	awk base64 basename bc cat chmod chown cp curl cut date df dig dirname du echo egrep expr false fgrep find free fuser getent getopts grep gzip
	hash head host hostname id ip jq kill killall kubectl ln logger ls lsof mapfile md5sum mkdir mktemp mv nc netstat nslookup paste pgrep pidof ping
	pkill popd printenv printf ps pushd readarray readlink realpath rev rm rmdir sed seq sha256sum shopt shuf sleep sort ss stat sync tail tar tee test touch tr
	true type uname uniq usleep wait wc wget which whoami`)

// isOrdinary reports whether the program is a well-known tool, and not a program that only this image has.
func isOrdinary(program string) bool {
	name := path.Base(program)
	if slices.Contains([]string{"etcd", "etcdctl", "etcdutl"}, name) {
		return true
	}
	return usualDirectory.MatchString(program) && (slices.Contains(ordinaryPrograms, name) || runsArgument(name))
}

// UnreadProgram returns the name of the called program if etcdroll cannot know what it does. Such a
// program may remove the member from the cluster. The result is "" for ordinary programs, such as grep. Behind a
// wrapper it is the whole command, so it is not fit for a message.
func (c Call) UnreadProgram() string {
	words := c.Words
	if words[0] == "source" && len(words) > 1 { // the call is recorded only if the text of the script is not known
		return words[1]
	}
	if slices.Contains([]string{"curl", "wget"}, path.Base(words[0])) && !slices.ContainsFunc(words, knownRequest.MatchString) {
		return "a request with " + words[0] // without its arguments, which may have a password
	}
	if !runsArgument(path.Base(words[0])) {
		words = words[:1] // the name of a script in the arguments is only a text
	}
	if i := slices.IndexFunc(words, scriptFile.MatchString); i >= 0 {
		return words[i]
	}
	if strings.HasPrefix(path.Base(words[0]), "python") || !isOrdinary(words[0]) {
		return words[0]
	}
	hasOperand := slices.ContainsFunc(words[1:], func(word string) bool { return !strings.HasPrefix(word, "-") })
	if !hasOperand && slices.Contains(shells, path.Base(words[0])) { // such as cat FILE | sh
		return "the input of " + words[0]
	}
	if hasOperand && !slices.ContainsFunc(words[1:], isOrdinary) { // such as timeout 5 leave-cluster
		return strings.Join(words, " ")
	}
	return ""
}

// runsArgument reports whether the program runs another program or script, which is one of its arguments.
// What the call does then depends on that argument.
func runsArgument(program string) bool {
	return slices.Contains(shells, program) || slices.Contains(wrappers, program) || strings.HasPrefix(program, "python")
}

// Programs that start another program: a shell starts those in a script, a wrapper the one in its arguments.
var (
	shells   = []string{"sh", "bash", "ash", "dash", "ksh", "zsh", "su", "runuser"}
	wrappers = []string{
		"exec", "command", "busybox", "env", "nohup", "setsid", "time", "timeout", "nice", "ionice", "chrt", "taskset", "numactl", "stdbuf", "unshare", "setpriv",
		"xargs", "sudo", "doas", "gosu", "su-exec", "chroot", "s6-setuidgid", "tini", "tini-static", "dumb-init", "catatonit", "docker-init",
	}
)

// unwrap removes programs that only start another program: sudo -u etcd sh becomes sh.
func (sim *simulation) unwrap(s *shell, words []string) []string {
	for len(words) > 1 && slices.Contains(wrappers, path.Base(words[0])) {
		if words[0] == "command" && strings.EqualFold(words[1], "-v") { // only asks whether the program exists
			return words
		}
		program := sim.indexOfProgram(s, words)
		if program < 0 {
			return words
		}
		for _, word := range words[1:program] {
			if name, value, assigned := strings.Cut(word, "="); assigned && !strings.HasPrefix(name, "-") { // env NAME=value
				s.set(name, value)
				s.export(name)
			}
		}
		words = words[program:]
	}
	return words
}

// indexOfProgram returns where the words name the program that the first word starts: 3 for
// sudo -u etcd sh. It returns -1 if etcdroll does not know the program.
func (sim *simulation) indexOfProgram(s *shell, words []string) int {
	for i := 1; i < len(words); i++ {
		if slices.Contains([]string{"gosu", "su-exec", "s6-setuidgid", "-u", "--user", "-g", "--group"}, path.Base(words[i-1])) {
			continue // this word is a user, who may be named etcd
		}
		name := path.Base(words[i])
		if name == "etcd" && slices.ContainsFunc(words[1:i], mayDelete) {
			continue // this word is a directory, as in sudo rm -rf /var/lib/etcd
		}
		_, isScript := sim.file(s, words[i])
		if isScript || name == "etcd" || name == "etcdctl" || slices.Contains(shells, name) || slices.Contains(wrappers, name) {
			return i
		}
	}
	return -1
}

// scriptOf returns the shell script that the command runs: its text, its file if it is not inline, and its arguments.
// The first argument is $0, the name of the script. before has the words that unwrap has left out.
func (sim *simulation) scriptOf(s *shell, before, words []string) (text, file string, arguments []string, found bool) {
	if !slices.Contains(shells, path.Base(words[0])) {
		text, found = sim.file(s, words[0])
		isPath := strings.Contains(words[0], "/") // a shell looks for other names in the image, not in the working directory
		return text, words[0], words, found && isPath && sim.isShellScript(before, words[0], text)
	}
	// The first argument of these is a user, not a file.
	changesUser := slices.Contains([]string{"su", "runuser"}, path.Base(words[0]))
	textFollows := false   // after -c, the next argument is the text of the script
	optionFollows := false // after -o, the next word is an option, such as pipefail
	for i, word := range words[1:] {
		rest := words[i+2:]
		switch {
		case optionFollows:
			optionFollows = false
		case word == "--command":
			textFollows = true
		case strings.HasPrefix(word, "--"), word == "-":
		case strings.HasPrefix(word, "-"), strings.HasPrefix(word, "+"):
			textFollows = textFollows || strings.Contains(word, "c")
			optionFollows = strings.HasSuffix(word, "o")
		case textFollows:
			if len(rest) == 0 {
				rest = words[:1] // $0 is then the shell
			}
			return word, "", rest, true
		case !changesUser:
			text, found = sim.file(s, word)
			return text, word, words[i+1:], found
		}
	}
	return "", "", nil, false
}
