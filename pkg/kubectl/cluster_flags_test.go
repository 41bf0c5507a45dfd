package kubectl

import (
	"regexp"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
)

var kubectlCommand = regexp.MustCompile(`kubectl( etcdroll)? `)

// Without the flags, a pasted command would change another cluster. Each command in the table must be
// printed with wantFlags.
func TestPrintedCommandsHaveTheFlagsOfTheCluster(t *testing.T) {
	given := []string{"--kubeconfig=two.yaml", "--context=it's staging"}
	const wantFlags = `--kubeconfig='two.yaml' --context='it'\''s staging' ` // quoted for the shell
	haltedWithCommand := func(s *appsv1.StatefulSet) {
		markHalted(s)
		s.Annotations[keys.AnnotationMessage] = "a hook has failed; run: kubectl -n db logs job/backup"
	}
	event := testEvent("a", "Halted", keys.ReportingController, uid, "Warning")
	event.Message = "Halted: run: kubectl -n db logs job/backup"
	for _, c := range []struct {
		set  *appsv1.StatefulSet
		run  string
		want string
	}{
		{newStatefulSet(haltedWithCommand), "status etcd", "kubectl -n db logs job/backup"},
		{newStatefulSet(haltedWithCommand), "status etcd", "kubectl etcdroll resume etcd -n db"},
		{newStatefulSet(haltedWithCommand), "status", "kubectl -n db logs job/backup"},
		{unmanagedStatefulSet(), "status etcd", "kubectl etcdroll adopt etcd -n db"},
		{unmanagedStatefulSet(), "status", "kubectl etcdroll adopt NAME -n NAMESPACE"},
		{unmanagedStatefulSet(), "plan etcd", "kubectl etcdroll adopt etcd -n db"},
		{newStatefulSet(changeTemplateAndPause), "plan etcd", "kubectl etcdroll resume etcd -n db"},
		{newStatefulSet(haltedWithCommand), "wait etcd", "kubectl etcdroll resume etcd -n db"},
		{newStatefulSet(changeTemplate), "wait etcd --timeout=0", "kubectl etcdroll doctor -n db"},
		{newStatefulSet(), "pause etcd", "kubectl etcdroll resume etcd -n db"},
		{newStatefulSet(markConverged), "resume etcd", "kubectl etcdroll status etcd -n db"},
		{newStatefulSet(), "history etcd", "kubectl -n db logs job/backup"},
		{unmanagedStatefulSet(), "adopt etcd", "kubectl -n db rollout status deployment/etcdroll-trigger --timeout=5m"},
		{unmanagedStatefulSet(), "adopt etcd", "kubectl etcdroll adopt etcd -n db"},
	} {
		cluster := newTestCluster(append(withPods(c.set, oldRevision), event)...)
		_, failure := cluster.run(t, append(strings.Fields(c.run), given...)...)
		text := cluster.out.String() + cluster.errOut.String() + failure
		want := kubectlCommand.ReplaceAllString(c.want, "${0}"+wantFlags)
		if !strings.Contains(text, want) {
			t.Errorf("%s: %q is missing in\n%s", c.run, want, text)
		}
		for _, command := range kubectlCommand.FindAllStringIndex(text, -1) {
			begin, end := command[0], command[1]
			if !strings.HasPrefix(text[end:], wantFlags) {
				t.Errorf("%s: a command without the flags: %s", c.run, text[begin:])
			}
		}
	}
}
