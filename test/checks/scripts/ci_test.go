package scripts

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("../../..", file))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// plan returns the commands that make would run.
func plan(t *testing.T, args ...string) []string {
	t.Helper()
	out, err := makeWith(t, map[string]string{"go": "true"}, append([]string{"-n"}, args...)...)
	if err != nil {
		t.Fatalf("make -n %v: %v\n%s", args, err, out)
	}
	return strings.Split(strings.TrimSpace(out), "\n")
}

// fewPackages is a Go that knows some packages of this repository, and prints its calls of go test.
const fewPackages = `case "$*" in
"list -m") echo M ;;
"list -f"*) echo M/cmd/trigger M/internal/stored M/pkg/roll M/test/compat M/test/checks/docs M/test/e2e M/test/sim ;;
test*) echo "go $*" ;;
esac`

func TestMakeTestNeedsOnlyGoAndSaysWhatItLeavesOut(t *testing.T) {
	programs := map[string]string{"go": fewPackages, "id": "echo 1000", "npm": "false", "node": "false"}
	out, err := makeWith(t, programs, "test")
	tests, rest, _ := strings.Cut(out, "\nmake test has passed. It has left out:\n")
	namesTheRest := strings.Contains(rest, "make test-ci") && strings.Contains(rest, "make test-all")
	if err != nil || !strings.Contains(tests, "./pkg/roll") || !namesTheRest {
		t.Errorf("%v\n%s", err, out)
	}
	programs["go"] = `[ "$1" != test ] || exit 1; ` + fewPackages
	if out, err := makeWith(t, programs, "test"); err == nil || strings.Contains(out, "has passed") {
		t.Errorf("after a failed test: %v\n%s", err, out)
	}
}

func TestWhatMakeTestShortensOrSkipsAlsoRunsInFull(t *testing.T) {
	out, err := makeWith(t, map[string]string{"go": fewPackages}, "test-product", "test-unabridged")
	short, full, _ := strings.Cut(out, "\n")
	skipped := regexp.MustCompile(`-skip (\S+)`).FindStringSubmatch(short)
	if err != nil || skipped == nil || strings.Contains(full, "-short") {
		t.Fatalf("%v\n%s", err, out)
	}
	for _, want := range []string{" ./pkg/fn/serve ", " ./pkg/roll ", " -run " + skipped[1] + " ./test/sim/"} {
		if !strings.Contains(full, want) {
			t.Errorf("%q is missing:\n%s", want, full)
		}
	}
}

func TestOnlyTheTestsThatShortCanChangeRunAgain(t *testing.T) {
	const (
		plain     = "func TestPlain(t *testing.T) {\n}\n"
		shortened = "func TestShortened(t *testing.T) {\n\tif testing.Short() {\n\t}\n}\n"
		oneLine   = "func TestOneLine(t *testing.T) {}\n"
	)
	for source, want := range map[string]string{
		plain + shortened + oneLine:                                        "TestShortened",
		plain + "func size() int {\n\treturn pick(testing.Short())\n}\n":   "TestPlain",
		shortened + plain + "var isShort = testing.Short\n":                "TestPlain|TestShortened",
		plain + oneLine + "var isShort = testing.Short\n":                  "TestOneLine|TestPlain",
		plain + "func TestMain(m *testing.M) {\n\tuse(testing.Short)\n}\n": "TestMain|TestPlain",
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "a_test.go"), []byte(source), 0o644); err != nil {
			t.Fatal(err)
		}
		out, err := exec.CommandContext(t.Context(), "../../shortened.sh", dir).CombinedOutput()
		if err != nil || string(out) != "-run ^("+want+")$ "+dir+"\n" {
			t.Errorf("%s\ngives %s (%v), want the tests %s", source, out, err, want)
		}
	}
}

func TestEachPackageWithoutAClusterIsTestedOnce(t *testing.T) {
	out, err := makeWith(t, map[string]string{"go": fewPackages}, "test-product", "test-tooling", "WITH_NPM=true")
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	runs := map[string]int{}
	for word := range strings.FieldsSeq(out) {
		runs[word]++
	}
	for name, want := range map[string]int{
		"./cmd/trigger": 1, "./internal/stored": 1, "./pkg/roll": 1, "./test/compat": 1, "./test/checks/docs": 1,
		"./test/e2e": 0,
	} {
		if runs[name] != want {
			t.Errorf("%s is tested %d times, want %d:\n%s", name, runs[name], want, out)
		}
	}
}

// runCI runs .ci/run on a pretended machine. Its make lists the real targets, and runs the script in place of each.
func runCI(t *testing.T, script string) (string, error) {
	t.Helper()
	realMake, err := exec.LookPath("make")
	if err != nil {
		t.Fatal(err)
	}
	programs := map[string]string{
		"uname": "echo Linux", "id": "echo 0",
		"make": `case "$*" in *ci-targets) exec '` + realMake + `' "$@" ;; esac; ` + script,
	}
	for name := range strings.FieldsSeq("apt-get micromamba go runc nft ip sysctl mount nsenter unshare script tar git") {
		programs[name] = "true"
	}
	c := exec.CommandContext(t.Context(), "../../../.ci/run")
	c.Env = []string{
		"PATH=" + standIns(t, programs) + ":" + os.Getenv("PATH"), "KUBERNETES=newest", "ETCDROLL_E2E_KUBECONFIG=file",
	}
	out, err := c.CombinedOutput()
	return string(out), err
}

// planOfCI returns the commands that the calls of make in .ci/run would run.
func planOfCI(t *testing.T) (commands []string) {
	t.Helper()
	out, err := runCI(t, `echo "make$KUBERNETES$ETCDROLL_E2E_KUBECONFIG:" "$@"`)
	for line := range strings.Lines(out) {
		if args, isCall := strings.CutPrefix(line, "make: "); isCall {
			commands = append(commands, plan(t, strings.Fields(args)...)...)
		}
	}
	if err != nil || len(commands) == 0 {
		t.Fatalf(".ci/run must call make without a chosen Kubernetes or cluster: %v\n%s", err, out)
	}
	return commands
}

func TestCIRunsEachCommandOfMakeTestAndMakeTestCIOnce(t *testing.T) {
	// .ci/run prepares the machine itself.
	want := plan(t, "--old-file=needs-root", "nodes-download", "test", "test-ci")
	if got := planOfCI(t); !slices.Equal(got, want) {
		t.Errorf("CI runs\n%s\n\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestCIPrintsItsDurationsAndEndsWithTheFirstFailure(t *testing.T) {
	out, err := runCI(t, `for target; do :; done; [ "$target" != lint ]`)
	table := regexp.MustCompile(`\n\n(?: +\d+ s  \S+\n)+ +\d+ s  lint\n +\d+ s  in all\nmake lint has failed\n$`)
	if err == nil || !table.MatchString(out) {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestCIDownloadsKubernetesBeforeAnythingCouldCompileIt(t *testing.T) {
	if commands := planOfCI(t); !strings.HasSuffix(commands[0], "download") {
		t.Errorf("CI must begin with the download:\n%s", strings.Join(commands, "\n"))
	}
}

func TestAWorkflowRunsEachSuiteOfTestAll(t *testing.T) {
	suites := regexp.MustCompile(`(?m)^test-all: (.*) #`).FindStringSubmatch(read(t, "Makefile"))
	if suites == nil {
		t.Fatal("the Makefile has no test-all")
	}
	inCI, scheduled := planOfCI(t), read(t, ".github/workflows/scheduled.yaml")
	for suite := range strings.FieldsSeq(suites[1]) {
		if regexp.MustCompile(`(?m)^ +- ` + suite + `( |$)`).MatchString(scheduled) {
			continue
		}
		if slices.ContainsFunc(plan(t, suite), func(command string) bool { return !slices.Contains(inCI, command) }) {
			t.Errorf("%s is neither in .ci/run nor in scheduled.yaml", suite)
		}
	}
}

// printsSlice is a Go whose simulations print their slice, and fail.
const printsSlice = `case "$*" in *test/sim/story*) echo "slice=[$SIM_SLICE]"; exit 1 ;; esac`

func TestASliceOfTheSimulationsEndsWithItsSeed(t *testing.T) {
	for arg, pattern := range map[string]string{"SEED=7": "7", "SEED=": `\d+`} {
		out, err := makeWith(t, map[string]string{"go": printsSlice}, "test-sim", arg)
		seeds := regexp.MustCompile(`(?s)slice=\[(` + pattern + `)\].*make test-sim SEED=(\d+)`).FindStringSubmatch(out)
		if err == nil || seeds == nil || seeds[1] != seeds[2] {
			t.Errorf("make test-sim %s: %v\n%s", arg, err, out)
		}
	}
}

func TestTestAllAndTheScheduledWorkflowRunTheWholeSimulations(t *testing.T) {
	for _, arg := range []string{"WHOLE=1", "test-all"} { // the failure of test-sim ends make before test-all
		out, _ := makeWith(t, map[string]string{"go": printsSlice}, "test-sim", arg, "SEED=1", "SIM_SLICE=2")
		if !strings.Contains(out, "slice=[]") {
			t.Errorf("%s runs only a slice:\n%s", arg, out)
		}
	}
	if !regexp.MustCompile(`make "\$TARGET" [^#\n]*WHOLE=1`).MatchString(read(t, ".github/workflows/scheduled.yaml")) {
		t.Error("scheduled.yaml runs only a slice of test-sim")
	}
}

func TestTheWorkflowsTakeTheNewestPatchOfOurGo(t *testing.T) {
	minor := regexp.MustCompile(`(?m)^go (\d+\.\d+)`).FindStringSubmatch(read(t, "go.mod"))[1]
	want := "go-version: " + minor + ".x, check-latest: true"
	for _, name := range []string{"ci", "release", "scheduled"} {
		text := read(t, ".github/workflows/"+name+".yaml")
		if n := strings.Count(text, want); n == 0 || n != strings.Count(text, "actions/setup-go@") {
			t.Errorf("each setup-go in %s.yaml needs %q", name, want)
		}
	}
}

func TestOnlyAnOlderKubernetesSkipsTests(t *testing.T) {
	for version, skips := range map[string]bool{"v1.34.3": true, "v1.37.2": false} {
		programs := map[string]string{"go": `[ "$*" != "run -C test/nodes . version" ] || echo ` + version}
		out, err := makeWith(t, programs, "nodes-download")
		if err != nil || !strings.Contains(out, version) {
			t.Errorf("%v\n%s", err, out)
		}
		for _, name := range []string{
			"TestTheMutatingLockPolicy", "TestTheLockPoliciesRefuseRecreate", "TestTheFunctionsTokenChangesNothingElse",
		} {
			if strings.Contains(out, name) != skips {
				t.Errorf("%s skips %s: %t, but the output is:\n%s", version, name, skips, out)
			}
		}
		programs["go"] += "\n" + fewPackages
		programs["npm"], programs["node"] = "true", "true"
		out, err = makeWith(t, programs, "-o", "nodes-programs", "test-e2e")
		if err != nil || strings.Contains(out, "TestTheLockPoliciesRefuseRecreate") == skips {
			t.Errorf("make test-e2e on %s: %v\n%s", version, err, out)
		}
	}
}

func TestAnOldNodeIsReplacedOrRefused(t *testing.T) {
	// This micromamba makes only the folder that follows --prefix.
	for micromamba, want := range map[string]string{`mkdir "$5"`: "/nodejs-26/bin:", "false": "Install nodejs 26"} {
		programs := standIns(t, map[string]string{"npm": "true", "node": "false", "micromamba": micromamba})
		c := exec.CommandContext(t.Context(), "../../with.sh", "npm", "printenv", "PATH")
		c.Env = []string{"PATH=" + programs + ":" + os.Getenv("PATH"), "ETCDROLL_CACHE=" + t.TempDir()}
		if out, err := c.CombinedOutput(); !strings.Contains(string(out), want) || (err != nil) != (micromamba == "false") {
			t.Errorf("want %q: %v\n%s", want, err, out)
		}
	}
}
