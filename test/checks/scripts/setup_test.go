package scripts

import (
	"maps"
	"os/exec"
	"strings"
	"testing"
)

// setup runs setup.sh on a pretended machine. changes replace its programs; "" removes one. It returns the output,
// which includes the calls of apt-get.
func setup(t *testing.T, changes map[string]string, args ...string) (string, error) {
	t.Helper()
	programs := map[string]string{"uname": "echo Linux", "id": "echo 0", "apt-get": `echo "called: apt-get $*" >&2`}
	for name := range strings.FieldsSeq("go runc nft ip sysctl mount nsenter unshare script tar git curl") {
		programs[name] = "true"
	}
	maps.Copy(programs, changes)
	for _, name := range []string{"bash", "uniq", "paste"} {
		path, err := exec.LookPath(name)
		if err != nil {
			t.Fatal(err)
		}
		programs[name] = "exec " + path + ` "$@"`
	}
	dir := standIns(t, programs)
	c := exec.CommandContext(t.Context(), "bash", append([]string{"../../setup.sh"}, args...)...)
	c.Env = []string{"PATH=" + dir, "SBIN=" + dir}
	out, err := c.CombinedOutput()
	return string(out), err
}

func TestRootGetsOnlyTheMissingPackages(t *testing.T) {
	out, err := setup(t, map[string]string{"runc": "", "nft": ""}, "demo")
	if err != nil || !strings.Contains(out, "Installing the missing Debian packages: runc nftables\n") ||
		!strings.Contains(out, "install --yes --no-install-recommends --no-remove runc nftables\n") {
		t.Errorf("%v\n%s", err, out)
	}
	if out, err := setup(t, nil, "demo"); err != nil || out != "" {
		t.Errorf("on a complete machine: %v\n%s", err, out)
	}
	if out, err := setup(t, map[string]string{"id": "echo 1000", "unshare": "false"}); err != nil {
		t.Errorf("the programs alone need no root: %v\n%s", err, out)
	}
}

func TestMakeTestCIGetsItsToolsOrNamesThemAllAtOnce(t *testing.T) {
	if out, err := setup(t, nil, "test-ci"); err != nil || !strings.Contains(out, "--no-remove shellcheck\n") {
		t.Errorf("on Debian without conda: %v\n%s", err, out)
	}
	if out, err := setup(t, map[string]string{"micromamba": "true"}, "test-ci"); err != nil || out != "" {
		t.Errorf("with conda, nothing is installed on the machine: %v\n%s", err, out)
	}
	out, err := setup(t, map[string]string{"apt-get": "", "runc": ""}, "test-ci")
	if err == nil || !strings.Contains(out, "runc shellcheck promtool") {
		t.Errorf("on another Linux: %v\n%s", err, out)
	}
}

func TestSetupSaysWhatToDo(t *testing.T) {
	const user = "echo 1000"
	for want, c := range map[string]struct {
		changes map[string]string
		args    []string
	}{
		"need Linux. Or else.":             {map[string]string{"uname": "echo Darwin"}, []string{"demo", "Or else."}},
		"Go is not in PATH":                {map[string]string{"go": "", "runc": ""}, []string{"demo"}},
		`"PATH=$PATH" make demo. Or else.`: {map[string]string{"id": user, "runc": ""}, []string{"demo", "Or else."}},
		"sudo apt-get install iproute2":    {map[string]string{"id": user, "ip": ""}, nil},
		"Debian calls: nftables":           {map[string]string{"apt-get": "", "nft": ""}, []string{"demo"}},
		"try again: apt-get install runc":  {map[string]string{"apt-get": "false", "runc": ""}, []string{"demo"}},
		"--privileged":                     {map[string]string{"unshare": "false"}, []string{"demo"}},
		"modprobe":                         {map[string]string{"unshare": `[ "$1" = --mount ]`}, []string{"demo"}},
	} {
		if out, err := setup(t, c.changes, c.args...); err == nil || !strings.Contains(out, want) || strings.Contains(out, "called:") {
			t.Errorf("want a failure with %q, and no installation: %v\n%s", want, err, out)
		}
	}
}
