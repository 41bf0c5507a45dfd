package config

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// The manifest of docs/gitops.md has the label and the partition from its creation on. No etcd runs here: the test
// writes the partition with the function's account, as a step does. Argo CD and Flux run in test/gitops/controllers.
func TestTheRecipesWorkFromTheCreationOn(t *testing.T) {
	ns, u := newNamespace(t), newUser(t)
	installChart(u, ns, "lockPolicy=false")
	function := functionClient(t, ns)
	tools := []struct {
		name, command string
		conflicts     bool // it fails during a step
	}{
		{name: "kubectl", command: `kubectl apply --validate=false -f "$FILE"`},
		{name: "server-side", command: `kubectl apply --validate=false --server-side -f "$FILE"`, conflicts: true},
		{name: "helm", command: `helm upgrade --install "$NAME" "$CHART" --namespace ` + ns, conflicts: true},
	}
	underEachLockPolicy(t, ns, func(t *testing.T, _ bool) {
		policy := filepath.Base(t.Name())
		for _, tool := range tools {
			t.Run(tool.name, func(t *testing.T) {
				m := newManifest(t, ns, tool.name+"-"+policy).withPartition(3)
				deploy := func(what, version, refusal string, partition int32) {
					t.Helper()
					err := m.withTemplate(version).deployWith(u, tool.command)
					if refusal == "" {
						must(t, err)
					} else if err == nil || !strings.Contains(err.Error(), refusal) {
						t.Fatalf("%s: %v, want an error with %q", what, err, refusal)
					}
					set := m.live()
					if got := partitionOf(set); got != partition {
						t.Fatalf("%s: the partition is %d, want %d", what, got, partition)
					}
					if applied := set.Spec.Template.Annotations["version"] == version; applied != (refusal == "") {
						t.Fatalf("%s: the template has %v", what, set.Spec.Template.Annotations)
					}
				}
				deploy("the creation", "1", "", 3)
				deploy("a change", "2", "", 3)

				m.patch(function, partitionTo("2"))
				if what := "a change during a step"; tool.conflicts {
					deploy(what, "3", "conflict", 2)
				} else {
					deploy(what, "3", "", 3)
				}

				m.patch(function, partitionTo("3"))
				deploy("a change after the step", "4", "", 3)
			})
		}
	})
}

// deployWith runs a command that finds the manifest in $FILE, a chart with only that file in $CHART, and its name in $NAME.
func (m manifest) deployWith(u *user, command string) error {
	chart := m.t.TempDir()
	file := filepath.Join(chart, "templates", "set.yaml")
	text, err := json.MarshalIndent(m.StatefulSet, "", " ")
	must(m.t, err)
	must(m.t, os.Mkdir(filepath.Dir(file), 0o700))
	must(m.t, os.WriteFile(file, text, 0o600))
	must(m.t, os.WriteFile(filepath.Join(chart, "Chart.yaml"), []byte("{apiVersion: v2, name: etcd, version: 1.0.0}"), 0o600))
	if out, code := u.tries("FILE='" + file + "' CHART='" + chart + "' NAME=" + m.Name + "\n" + command); code != 0 {
		return errors.New(out)
	}
	return nil
}
