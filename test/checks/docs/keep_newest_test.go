package docs

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	"k8s.io/apimachinery/pkg/util/strategicpatch"
	"sigs.k8s.io/yaml"
)

func TestTheExampleKeepsOnlyTheNewestSnapshots(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	lastObjectOf := func(file string) []byte {
		text, err := os.ReadFile("../../../examples/" + file)
		check(err)
		objects := strings.Split(string(text), "\n---\n")
		object, err := yaml.YAMLToJSON([]byte(objects[len(objects)-1]))
		check(err)
		return object
	}
	var cronJob batchv1.CronJob
	patched := lastObjectOf("hooks/snapshot.yaml")
	for _, patch := range []string{"hooks/keep-newest.yaml", "tls/snapshot-patch.yaml"} {
		var err error
		patched, err = strategicpatch.StrategicMergePatch(patched, lastObjectOf(patch), cronJob)
		check(err)
	}
	check(yaml.UnmarshalStrict(patched, &cronJob))
	first := cronJob.Spec.JobTemplate.Spec.Template.Spec.InitContainers[0]
	if first.Name != "prune" {
		t.Fatalf("container %s would fail on a full volume before anything is deleted", first.Name)
	}
	for newestFirst, want := range map[string]string{
		"": "",
		"f.db.part b.db e.db a.db d.db c.db notes": "a.db b.db e.db notes",
	} {
		prune := exec.CommandContext(t.Context(), first.Command[0], first.Command[1:]...)
		prune.Dir = t.TempDir()
		for days, name := range strings.Fields(newestFirst) {
			file, saved := filepath.Join(prune.Dir, name), time.Now().AddDate(0, 0, -days)
			check(os.WriteFile(file, nil, 0o600))
			check(os.Chtimes(file, saved, saved))
		}
		check(prune.Run())
		left, err := filepath.Glob(prune.Dir + "/*")
		check(err)
		if got := strings.ReplaceAll(strings.Join(left, " "), prune.Dir+"/", ""); got != want {
			t.Errorf("left %q, want %q", got, want)
		}
	}
}
