package script

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/test/lib/golden"
)

func readScript(text string) Result { return readUncached(host(), []string{"sh", "-c", text}) }

// whyUnread returns the first cause because of which a part of the script was not read.
func whyUnread(r Result) string {
	if i := slices.IndexFunc(r.Calls, func(c Call) bool { return c.Unread != "" }); i >= 0 {
		return r.Calls[i].Unread
	}
	return ""
}

// numbered repeats a line, with its number in place of each #.
func numbered(line string, count int) string {
	var text strings.Builder
	for i := range count {
		text.WriteString(strings.ReplaceAll(line, "#", fmt.Sprint(i)) + "\n")
	}
	return text.String()
}

func nested(open, middle, end string, levels int) string {
	return strings.Repeat(open, levels) + middle + strings.Repeat(end, levels)
}

func TestAScriptThatCannotBeReadSaysWhy(t *testing.T) {
	long := strings.Repeat("a", MaxValue/2+1)
	for name, text := range map[string]string{
		"a parse error":           "echo a\nfi",
		"in eval":                 `eval "if ("`,
		"in another shell":        `sh -c "done"`,
		"in a file":               `echo 'if (' >/lib; . /lib`,
		"in a file without #!":    `echo 'if (' >/run; exec /run`,
		"in a handler":            `trap 'if (' TERM`,
		"the size":                strings.Repeat("# a comment\n", MaxSize/10),
		"the steps":               strings.Repeat(":\n", MaxSteps+1),
		"nested commands":         nested("{ ", ":", "; }", MaxNesting),
		"nested words":            "echo " + nested("${a:-", "b", "}", MaxNesting),
		"the parser's nesting":    strings.Repeat("( ", 20000),
		"recursion":               "f() { f; }; f",
		"a long value as script":  "a=" + long + `; eval "echo $a$a"`,
		"a long value as flags":   "a=" + long + `; b=$a$a; etcd $b`,
		"the handling of strings": ": {1..9999999}",
	} {
		if got := whyUnread(readScript(text)); got == "" || !golden.Matches(t, name, got) {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestAPanicIsNoSafeScript(t *testing.T) {
	h := Host{File: func(string) (string, bool) { panic("broken") }}
	if whyUnread(readUncached(h, []string{"sh", "-c", ". /lib"})) == "" {
		t.Error("the script counts as read")
	}
}

func TestOrdinaryScriptsAreReadToTheirEnd(t *testing.T) {
	const python = `echo 'print(f("a"), end="")' >/backup; `
	for _, text := range []string{
		"while true; do backup; sleep 60; done",
		"while :; do n=$((n+1)); for i in 1 2 3; do backup $n; done; sleep 60; done",
		"until ping etcd-0; do sleep 1; done",
		"for i in {1..3600}; do ping a && break; sleep 1; done",
		"for i in $(seq 1 100000); do sleep 1; done",
		"i=0; while [ $i -lt 100000 ]; do i=$((i+1)); sleep 1; done",
		"retry() { ping a || { n=$((n+1)); sleep 1; retry; }; }; retry",
		"forever() { backup; sleep 60; forever; }; forever",
		python + "python3 /backup",
		python + "exec python3 -u /backup",
		`printf '#!/usr/bin/env python3\nprint(f("a"))' >/backup; /backup`,
		`eval "$(ssh-agent)"; . /file/of/the/image`,
		"cat >/bundle <<E\n" + strings.Repeat("certificate\n", MaxValue/4) + "E",
		strings.Repeat("a && ", 500) + "b",
		"case $1 in " + numbered("a#) b;;", 500) + "esac",
		numbered("if t #; then export V#=1; fi", 1600),
	} {
		if why := whyUnread(readScript(text)); why != "" {
			t.Errorf("%.80s: %s", text, why)
		}
	}
}

func TestEachWordOfALongListIsTried(t *testing.T) {
	calls := readScript("for d in {a..z} db; do rm -r /$d; done").Calls
	if got := calls[len(calls)-1].DeletedPaths(); !slices.Equal(got, []string{"/db"}) {
		t.Errorf("the last turn deletes %v", got)
	}
}

// allocatedBy returns the bytes that do allocates, also those that are free again.
func allocatedBy(do func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	do()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

// underRaceDetector says that sync.Pool drops items at random. Most allocations are then new buffers of package regexp.
func underRaceDetector() bool {
	build, known := debug.ReadBuildInfo()
	return known && slices.Contains(build.Settings, debug.BuildSetting{Key: "-race", Value: "true"})
}

// shapes make scripts of n lines. Each is within the limits up to largestShape lines.
var shapes = map[string]func(n int) string{
	"flat":        func(n int) string { return numbered("export V#=1; a #; b $V#", n) },
	"conditional": func(n int) string { return numbered("if t #; then export V#=1; fi", n) },
	"nested":      func(n int) string { return numbered(nested("if t #; then V#=1; ", ":", "; fi", 50), n/50) },
	"loops":       func(n int) string { return numbered("for i in a b c d e; do V#=$V#$i; done", n/2) },
}

const largestShape = 1600

// Allocations would also show work that the simulation forgets to count, such as a copy of all variables.
func TestTheWorkGrowsLinearly(t *testing.T) {
	for name, shape := range shapes {
		var small, large Result
		smallBytes := allocatedBy(func() { small = readScript(shape(largestShape / 8)) })
		largeBytes := allocatedBy(func() { large = readScript(shape(largestShape)) })
		if why := whyUnread(large); why != "" {
			t.Errorf("%s: %s", name, why)
		}
		if large.Work.Total() > 10*small.Work.Total() || largeBytes > 12*smallBytes && !underRaceDetector() {
			t.Errorf("%s: 8 times the lines take %+v and %d bytes instead of %+v and %d", name, large.Work, largeBytes, small.Work, smallBytes)
		}
	}
}

// costlyScripts would take long, or much memory, without the limits.
func costlyScripts() map[string]string {
	long := "x=" + strings.Repeat("a", 16000) + "; "
	often := func(text string) string {
		return "for a in {a..z}; do for b in {a..z}; do for c in {a..z}; do " + text + "; done; done; done"
	}
	return map[string]string{
		"doubling":               often(`x="$x$x."`),
		"recursion":              `f() { if a; then f; else f; fi; f; }; f`,
		"substitutions":          nested("$(", "a", ")", 6000),
		"open-substitutions":     strings.Repeat("$(a ", 30000),
		"subshells":              nested("( ", "a", " )", 30000),
		"ifs":                    nested("if a; then ", "b", "; fi", 8000),
		"commands":               strings.Repeat("a;", MaxSize/2-1),
		"block":                  "{ " + strings.Repeat("a;", MaxSize/2-4) + " }",
		"calculation-by-echo":    "echo $(($(echo '" + nested("(", "1", ")", 8000) + "')))",
		"calculation-of-signs":   "x=" + strings.Repeat("!", 5000) + "x; echo $((x))",
		"calculation-of-choices": "x='" + strings.Repeat("1?", 5000) + "x'; echo $((x))",
		"calculation-in-quotes":  "echo $((\"" + nested("(", "1", ")", 8000) + "\"))",
		"words":                  often(strings.Repeat("a ", 60000)),
		"chain":                  strings.Repeat("a&&", 40000) + "a",
		"pipe":                   strings.Repeat("a|", 2400) + "a",
		"case":                   often("case $(a) in " + strings.Repeat("a);;", 30000) + " esac"),
		"elif":                   "if a; then b; " + strings.Repeat("elif a; then b; ", 8000) + "fi",
		"sum":                    "echo $((" + strings.Repeat("1+", 60000) + "1))",
		"test":                   often("[ " + strings.Repeat("! ", 20000) + "a ]"),
		"calculation":            "x='" + nested("(", "x", ")", 4000) + "'; echo $((x))",
		"calculation-by-name":    "x=x+x; " + often("echo $((x))"),
		"braces":                 often(": " + strings.Repeat("{,}", 30)),
		"nested-braces":          ": " + nested("{a,", "b", "}", 20000),
		"sequence":               often(": {1..999999999}"),
		"replacement":            long + often(`: "${x//?/$x}"`),
		"replacement-by-cat":     long + often(`: "${x//?/$(echo $x)}"`),
		"glob":                   long + often(`: ${x##`+strings.Repeat("*a", 4000)+`b}`),
		"regexp":                 long + often(`[[ $x =~ (a{30}){30}b ]]`),
		"sed":                    long + often(`echo $x | sed "s/a/$x/g"`),
		"padding":                often(`printf %16000000d 1`),
		"repeated-argument":      long + `set -- $x $x $x $x; ` + often(`: "`+strings.Repeat("$@", 5000)+`"`),
		"appending":              long + often(`echo $x >>/f`),
		"environment":            numbered("export V#=1", 2000) + often("etcdctl"),
		"inner-shells":           numbered("V#=1", 2000) + often("sh -c :"),
		"functions":              numbered("f#() { :; }", 2000) + often("trap : TERM"),
		"eval":                   often(`eval "$a$b$c=1; ` + strings.Repeat("a ", 4000) + `"`),
	}
}

func TestNoScriptCostsMuch(t *testing.T) {
	const maxAllocated = 64 << 20
	for name, text := range costlyScripts() {
		var result Result
		if allocated := allocatedBy(func() { result = readScript(text) }); allocated > maxAllocated && !underRaceDetector() {
			t.Errorf("%s: %d MiB allocated", name, allocated>>20)
		}
		checkWork(t, result.Work)
	}
}

// checkWork allows a fifth more than the limits, for the handlers of trap.
func checkWork(t *testing.T, w Work) {
	t.Helper()
	if w.Size > MaxSize || w.Steps > MaxSteps*6/5 || w.Handling > MaxHandling*6/5 {
		t.Errorf("the work is %+v", w)
	}
}

// FuzzTrace checks that no script causes a panic, or costs more than the limits allow. The fuzzer itself reports a
// script that takes ten seconds.
func FuzzTrace(f *testing.F) {
	for _, seed := range []string{
		"exec etcd --name=$(hostname)", "for i in a b; do x=${x:+$x,}$i; done; etcd", "case $1 in a|b) etcd;; esac",
		"[[ $a =~ (b) ]] && echo ${BASH_REMATCH[1]}", "a=(1 2); echo ${a[@]} ${#a}", "f() { shift 9; return 3; }; f x; eval '$0'",
		"cat <<E | tee /f\n$x\nE\n. /f", "((i++)); let i=1/0; echo $((1%0))", "printf %s; printf '%9d' x; seq; [ ]; test !; [ a -a ]",
		"trap 'etcd' TERM", "while read a; do b; done < /x", "echo {a,b}{1..9} ${HOSTNAME//?/$TLS} ${TLS%%*e} | sed -E 's/(a)+/&/g'",
		"f() { a || { sleep 1; f; }; }; f; find /d -exec rm -r {} +", "exec env A=b sh /scripts/start.sh\nfi",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var result Result
		if allocated := allocatedBy(func() { result = readScript(text) }); allocated > 128<<20 {
			t.Errorf("%d MiB allocated", allocated>>20)
		}
		checkWork(t, result.Work)
		for _, c := range result.Calls {
			c.EtcdArguments()
			c.RemovesMember()
			c.UnreadProgram()
			c.DeletedPaths()
			if strings.HasSuffix(c.Unread, parserPanics) {
				t.Error(c.Unread)
			}
		}
	})
}
