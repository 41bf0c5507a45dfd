package kubectl

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

func clusterWithGroups() *testCluster {
	in := func(tier, name string) func(*appsv1.StatefulSet) {
		return func(s *appsv1.StatefulSet) { s.Name, s.Labels["tier"] = name, tier }
	}
	return newTestCluster(
		newStatefulSet(markConverged, in("good", "a")), newStatefulSet(markConverged, in("good", "b")),
		newStatefulSet(markHalted, in("bad", "halted")), beforeWindow(trialPassed+untilSaturday, in("bad", "late")),
		newStatefulSet(in("good", "foreign"), func(s *appsv1.StatefulSet) { delete(s.Labels, keys.LabelManaged) }))
}

func (c *testCluster) setsWith(t *testing.T, annotation string) string {
	t.Helper()
	list, err := c.client.AppsV1().StatefulSets("db").List(t.Context(), metav1.ListOptions{})
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, set := range list.Items {
		if set.Annotations[annotation] != "" {
			names = append(names, set.Name)
		}
	}
	return strings.Join(names, " ")
}

func TestWaitReportsEachSetAndSucceedsOnlyIfEachWould(t *testing.T) {
	for line, want := range map[string]struct {
		code     int
		reported string
	}{
		"a sts/b a":             {0, "a b"},
		"-l tier=good":          {0, "a b foreign"},
		"a late":                {1, "a late"},
		"a late --for=accepted": {0, "a late"},
		"--all":                 {2, "a b halted late"},
		"absent halted":         {2, "absent halted"},
		"absent late b":         {3, "absent late b"},
		"-l tier=mistyped":      {3, ""},
	} {
		c := clusterWithGroups()
		code, text := c.run(t, strings.Fields("wait --timeout=0 "+line)...)
		if code != want.code {
			t.Errorf("%s: exit code %d, want %d: %s", line, code, want.code, text)
		}
		for name := range strings.FieldsSeq(want.reported) {
			if out := c.out.String() + c.errOut.String(); !strings.Contains(out, "db/"+name) {
				t.Errorf("%s does not report %s:\n%s", line, name, out)
			}
		}
	}
}

func TestASelectionPausesEachSetAndResumesOnlyPauses(t *testing.T) {
	c := clusterWithGroups()
	for _, step := range []struct {
		line   string
		code   int
		paused string
	}{
		{"pause absent b", 1, "b"},
		{"pause -l tier=good", 0, "a b"},
		{"pause --all", 0, "a b halted late"},
		{"resume a b", 0, "halted late"},
		{"resume -l tier=bad", 1, ""},
		{"resume --all", 1, ""},
	} {
		c.out.Reset()
		c.errOut.Reset()
		code, text := c.run(t, strings.Fields(step.line)...)
		if paused := c.setsWith(t, keys.AnnotationPaused); code != step.code || paused != step.paused {
			t.Errorf("%s: exit code %d, paused: %s: %s", step.line, code, paused, text)
		}
		if !golden.Matches(t, step.line, c.out.String()+c.errOut.String()+text) {
			t.Error(step.line)
		}
	}
	if resumed := c.setsWith(t, keys.AnnotationResume); resumed != "" {
		t.Errorf("a selection has resumed %s", resumed)
	}
}

// Case ET-16 in test/checks/cases.
func TestASelectionOfOneSetEndsNoHalt(t *testing.T) {
	c := newTestCluster(newStatefulSet(markHalted))
	if code, text := c.run(t, "resume", "--all"); code != 1 || c.setsWith(t, keys.AnnotationResume) != "" {
		t.Errorf("exit code %d: %s", code, text)
	}
}

func TestASelectionListsEachBlockThatItsNameAloneWouldEnd(t *testing.T) {
	for _, reason := range []string{"RehearsalFailed", "HookFailed"} {
		c := newTestCluster(withPods(newStatefulSet(changeTemplate, func(s *appsv1.StatefulSet) {
			s.Annotations[keys.AnnotationPhase], s.Annotations[keys.AnnotationReason] = "Blocked", reason
		}), oldRevision)...)
		code, text := c.run(t, "resume", "--all")
		if code != 1 || !strings.Contains(text, "kubectl etcdroll resume etcd") || c.setsWith(t, keys.AnnotationResume) != "" {
			t.Errorf("%s: exit code %d: %s", reason, code, text)
		}
		if code, text := c.run(t, "resume", "etcd"); code != 0 || c.setsWith(t, keys.AnnotationResume) != "etcd" {
			t.Errorf("%s by name: exit code %d: %s", reason, code, text)
		}
	}
}

func TestAnUnclearSelectionSendsNoRequest(t *testing.T) {
	for _, args := range [][]string{
		{"pause"}, {"pause", "a", ""}, {"pause", "-l", ""}, {"pause", "-l", " "}, {"wait", "-l", ""}, {"pause", "-l", "a b"},
		{"pause", "a", "--all"}, {"pause", "a", "-l", "tier"}, {"pause", "--all", "-l", "tier"},
		{"resume", "--all", "--now"}, {"resume", "a", "b", "--halt-id=1"},
	} {
		c := clusterWithGroups()
		if code, text := c.run(t, args...); code == 0 || len(c.client.Actions()) > 0 {
			t.Errorf("%q: exit code %d after %d requests: %s", args, code, len(c.client.Actions()), text)
		}
	}
}
