package main

import (
	"cmp"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
)

// workstation has stand-ins for the programs with which make install reaches a cluster. Each logs its arguments,
// separated by |. TestTheReadmesCommands in test/config uses the real Helm and real nodes.
type workstation struct {
	*testing.T
	dir string
	env []string
}

func newWorkstation(t *testing.T, context string) *workstation {
	w := &workstation{T: t, dir: t.TempDir()}
	w.env = []string{"PATH=" + w.dir + ":" + os.Getenv("PATH"), "CONTEXT=" + context, "DOCKER_CONFIG=" + w.dir,
		"MAKEFLAGS=", "NODES_PROGRAM=", "REGISTRY=", "PLATFORMS=linux/" + runtime.GOARCH, "BINDIR=" + w.dir}
	w.standIn("kubectl", `case "$*" in config*) echo "$CONTEXT" ;; *imagePullPolicy}) echo "$POLICY" ;; esac`)
	w.standIn("helm", `[ "$2" != --help ] || echo --reset-then-reuse-values`)
	for _, loader := range []string{"kind", "k3d", "minikube"} {
		w.standIn(loader, `for archive; do :; done; tar -xOf "$archive" index.json >>"${0%/*}/log"`)
	}
	return w
}

func (w *workstation) standIn(name, script string) {
	const log = `(IFS='|'; printf '%s\n' "${0##*/}|$*") >>"${0%/*}/log"`
	must(w.T, os.WriteFile(filepath.Join(w.dir, name), []byte("#!/bin/sh\n"+log+"\n"+script+"\n"), 0o755))
}

// try runs make install. It returns its output, followed by the calls of the stand-ins.
func (w *workstation) try(variables ...string) (string, error) {
	log := filepath.Join(w.dir, "log")
	must(w.T, os.WriteFile(log, nil, 0o644))
	c := exec.CommandContext(w.Context(), "make", append([]string{"-C", "../..", "install"}, variables...)...)
	c.Env = append(os.Environ(), w.env...)
	out, err := c.CombinedOutput()
	calls, readErr := os.ReadFile(log)
	must(w.T, readErr)
	return string(out) + string(calls), err
}

// install runs make install, which must succeed, and also returns the tag that Helm got.
func (w *workstation) install(variables ...string) (out, tag string) {
	w.Helper()
	if testing.Short() {
		w.Skip("builds all programs")
	}
	out, err := w.try(variables...)
	match := regexp.MustCompile(`(?m)^helm\|upgrade\|--install\|.*image\.tag=(\S+)$`).FindStringSubmatch(out)
	if err != nil || match == nil {
		w.Fatalf("%v\n%s", err, out)
	}
	return out, match[1]
}

// addCodeTo changes a command without a commit.
func (w *workstation) addCodeTo(command string) {
	added, err := filepath.Abs("../../cmd/" + command + "/added.go")
	must(w.T, err)
	source, overlay := filepath.Join(w.dir, "added.go"), filepath.Join(w.dir, "overlay.json")
	text, err := json.Marshal(map[string]any{"Replace": map[string]string{added: source}})
	must(w.T, err)
	must(w.T, os.WriteFile(overlay, text, 0o644))
	must(w.T, os.WriteFile(source, []byte("package main\n\nfunc init() { println() }\n"), 0o644))
	w.env = append(w.env, "GOFLAGS=-buildvcs=false -overlay="+overlay)
}

func (w *workstation) wants(out string, texts ...string) {
	w.Helper()
	for _, text := range texts {
		if !strings.Contains(out, text) {
			w.Errorf("%q is missing in:\n%s", text, out)
		}
	}
}

func TestInstallPushesTheImagesThatHelmGets(t *testing.T) {
	t.Parallel()
	w, registry := newWorkstation(t, "production"), startRegistry(t)+"/etcdroll"
	const text = "nodeSelector.a=$(shell echo make) `echo sh` 'b\" #c;d,tolerations={}"
	bindir := filepath.Join(t.TempDir(), "my bin")
	out, tag := w.install("REGISTRY="+registry+"/", "NAMESPACE=db", "SET="+text, "VALUES=go.mod", "BINDIR="+bindir)
	w.wants(out, "|--kube-context|production|--namespace|db|--reset-then-reuse-values|--wait|--create-namespace|--values=go.mod|--set="+text+"|",
		"image.registry="+registry+"|", "=image.digests.trigger=,image.digests.roll-fn=|", "is "+bindir+"/kubectl-etcdroll, but kubectl finds")
	for _, name := range []string{"trigger", "roll-fn", "kubectl-etcdroll"} {
		if digestOf(t, registry+"/"+name+":"+tag) == "" {
			t.Errorf("the registry lacks %s:%s", name, tag)
		}
	}
	version, err := exec.CommandContext(t.Context(), filepath.Join(bindir, "kubectl-etcdroll"), "--version").CombinedOutput()
	must(t, err)
	w.wants(string(version), tag)
}

func TestInstallLoadsTheImagesIntoALocalCluster(t *testing.T) {
	t.Parallel()
	for context, call := range map[string]string{
		"kind-dev": "kind|load|image-archive|--name|dev|",
		"k3d-dev":  "k3d|image|import|--cluster|dev|",
		"minikube": "minikube|--profile|minikube|image|load|",
	} {
		w := newWorkstation(t, context)
		out, tag := w.install()
		w.wants(out, call, "localhost/etcdroll/trigger:"+tag, "localhost/etcdroll/roll-fn:"+tag, "image.registry=localhost/etcdroll|",
			"--namespace|etcd|", "which is in your PATH")
		if strings.Contains(out, "|patch|") {
			t.Errorf("a new installation is patched:\n%s", out)
		}
	}
}

func TestInstallLoadsImagesForKnativeUnderANameThatItDoesNotResolve(t *testing.T) {
	t.Parallel()
	for program, script := range map[string]string{
		// The user's values ask for Knative.
		"helm": `echo --reset-then-reuse-values; [ "$1" != template ] || echo 'apiVersion: serving.knative.dev/v1'`,
		// An earlier installation has.
		"kubectl": `case "$*" in config*) echo kind-dev ;; *services.serving*) echo service.serving.knative.dev/etcdroll-roll-fn ;; esac`,
	} {
		w := newWorkstation(t, "kind-dev")
		w.standIn(program, script)
		out, tag := w.install()
		w.wants(out, "dev.local/etcdroll/roll-fn:"+tag, "image.registry=dev.local/etcdroll|")
	}
}

func TestASecondInstallReplacesThePodsAfterAnUncommittedChange(t *testing.T) {
	t.Parallel()
	w := newWorkstation(t, "kind-dev")
	_, first := w.install("VERSION=v1")

	w.env = append(w.env, "POLICY=Always")
	out, again := w.install("VERSION=v1")
	w.wants(out, "|patch|deployment|etcdroll-trigger|", "|patch|deployment|etcdroll-roll-fn|")

	w.addCodeTo("roll-fn")
	if _, changed := w.install("VERSION=v1"); again != first || changed == first {
		t.Errorf("the tag is %s, then %s for the same code, and %s for other code", first, again, changed)
	}
}

func TestInstallRefusesBeforeItBuilds(t *testing.T) {
	for want, c := range map[string]struct{ context, variable, program, script string }{
		"make install REGISTRY=":    {context: "production"},
		"names no host":             {variable: "REGISTRY=myuser"},
		"cannot choose the images":  {variable: "SET=evictions=true,image.tag=v1"},
		"is not a registry":         {variable: "REGISTRY=https://registry.example"},
		"a$(shell echo b) is not a": {variable: "REGISTRY=a$(shell echo b)"},
		"not the name of a name":    {variable: "NAMESPACE=a;b"},
		"cannot be the tag":         {variable: "VERSION=v1+2"},
		"is not a list":             {variable: "PLATFORMS=amd64"},
		"cannot read the file":      {variable: "VALUES=none.yaml"},
		"cannot write the plugin":   {variable: "BINDIR=go.mod/bin"},
		"Helm is too old":           {program: "helm", script: "true"},
		"Helm refuses this":         {program: "helm", script: `[ "$2" = --help ] && echo --reset-then-reuse-values`},
		"has no current context":    {program: "kubectl", script: "false"},
		"kind-dev does not answer":  {program: "kubectl", script: `[ "$1" = config ] && echo kind-dev`},
	} {
		w := newWorkstation(t, cmp.Or(c.context, "kind-dev"))
		if c.program != "" {
			w.standIn(c.program, c.script)
		}
		if out, err := w.try(cmp.Or(c.variable, "NAMESPACE=etcd")); err == nil || !strings.Contains(out, want) || strings.Contains(out, "Building") {
			t.Errorf("want an early failure with %q: %v\n%s", want, err, out)
		}
	}
}

func TestInstallSetsNoValueButTheImages(t *testing.T) {
	t.Parallel()
	out, _ := newWorkstation(t, "kind-dev").install()
	settings := regexp.MustCompile(`\|--set[-a-z]*=([^|\n]*)`).FindAllStringSubmatch(out, -1)
	if len(settings) == 0 {
		t.Fatalf("Helm gets no value:\n%s", out)
	}
	for _, setting := range settings {
		if !strings.HasPrefix(setting[1], "image.") {
			t.Errorf("make install sets %s", setting[1])
		}
	}
}

// TestMakeInstallTellsTheOwnerOfANamespaceWhatToDo in test/config has the answers of a real API server.
func TestInstallRefusesBeforeItBuildsOnlyAUserWhoCannotGrantItsRoles(t *testing.T) {
	const (
		notHeld   = `user "owner" (groups=["system:authenticated"]) is attempting to grant RBAC permissions not currently held:`
		noRelease = "Error: release: not found"
	)
	for name, c := range map[string]struct {
		history, dryRunError string
		refused              bool
	}{
		"an owner under an access policy of EKS": {history: noRelease, dryRunError: notHeld, refused: true},
		"an upgrade, which may change no Role":   {history: "1 deployed", dryRunError: notHeld},
		"an owner with the role admin":           {history: noRelease},
		"a namespace that does not exist yet":    {history: noRelease, dryRunError: `namespaces "etcd" not found`},
		"a policy that denies only this Role":    {history: noRelease, dryRunError: "forbidden: the label part-of is missing"},
	} {
		w := newWorkstation(t, "kind-dev")
		w.env = append(w.env, "HISTORY="+c.history, "DRY_RUN_ERROR="+c.dryRunError)
		w.standIn("helm", `case "$1" in history) echo "$HISTORY" ;; *) echo --reset-then-reuse-values ;; esac`)
		w.standIn("kubectl", `case "$*" in
			config*) echo "$CONTEXT" ;;
			*"create role"*--dry-run=server) [ -z "$DRY_RUN_ERROR" ] || { echo "$DRY_RUN_ERROR" >&2; exit 1; } ;;
		esac`)
		// The test ends where the build begins.
		w.standIn("go", `[ "$1" = env ]`)
		out, _ := w.try()
		advises, builds := strings.Contains(out, "ClusterRole admin in the namespace etcd"), strings.Contains(out, "Building")
		if advises != c.refused || builds == c.refused {
			t.Errorf("%s: want a refusal: %t\n%s", name, c.refused, out)
		}
	}
}

func TestInstallWarnsOfAGoThatLacksSecurityFixes(t *testing.T) {
	for version, warns := range map[string]bool{"go1.27.0": true, "go1.27.3": true, "go1.27.4": false, "go1.27.10": false, "go1.28.0": false} {
		w := newWorkstation(t, "production")
		w.standIn("go", `[ "$*" != "env GOVERSION" ] || echo `+version)
		out, _ := w.try()
		w.wants(out, "must pull the images from a registry") // it has gone on to the next check
		if strings.Contains(out, "warning: "+version) != warns {
			t.Errorf("%s:\n%s", version, out)
		}
	}
}

func TestInstallNamesAMissingProgram(t *testing.T) {
	for _, missing := range []string{"kubectl", "helm", "k3d"} {
		w := newWorkstation(t, "k3d-dev")
		for _, name := range []string{"bash", "dirname", "go"} {
			path, err := exec.LookPath(name)
			must(t, err)
			must(t, os.Symlink(path, filepath.Join(w.dir, name)))
		}
		must(t, os.Remove(filepath.Join(w.dir, missing)))
		w.env = append(w.env, "PATH="+w.dir)
		if out, err := w.try(); err == nil || !strings.Contains(out, missing+" is not in PATH") {
			t.Errorf("without %s: %v\n%s", missing, err, out)
		}
	}
}
