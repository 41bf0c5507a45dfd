package kubectl

import (
	"errors"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clienttesting "k8s.io/client-go/testing"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// placement has a letter for each node.
type placement struct {
	pods, nodes string // without nodes, the user may not list them
	gatheredOn  string // by the last rollout
}

func (p placement) cluster(t *testing.T) *testCluster {
	c := doctorCluster(func(o *installedObjects) {
		o.set.Annotations[keys.AnnotationHistory] = `[{"target":"` + oldRevision + `","quorumOn":"` + p.gatheredOn + `"}]`
	})
	for i, node := range strings.Split(p.pods, "") {
		pod := newPod(i, oldRevision, func(pod *corev1.Pod) { pod.Spec.NodeName = node })
		_ = c.client.Tracker().Delete(corev1.SchemeGroupVersion.WithResource("pods"), "db", pod.Name)
		if err := c.client.Tracker().Add(pod); err != nil {
			t.Fatal(err)
		}
	}
	c.client.PrependReactor("list", "nodes", func(clienttesting.Action) (bool, runtime.Object, error) {
		if p.nodes == "" {
			return true, nil, apierrors.NewForbidden(corev1.Resource("nodes"), "", errors.New("only in db"))
		}
		list := &corev1.NodeList{}
		for _, name := range strings.Split(p.nodes, "") {
			list.Items = append(list.Items, corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}})
		}
		return true, list, nil
	})
	return c
}

// labelOfSharedNode runs the command, and returns the word before the finding; "" if there is no finding.
func (p placement) labelOfSharedNode(t *testing.T, command string) string {
	t.Helper()
	c := p.cluster(t)
	if code, text := c.run(t, strings.Fields(command)...); code != plugin.ExitDone {
		t.Errorf("%s: exit code %d: %s\n%s", command, code, text, &c.out)
	}
	before, _, found := strings.Cut(c.out.String(), "one node holds the quorum")
	if !found {
		return ""
	}
	words := strings.Fields(before)
	return strings.TrimSuffix(words[len(words)-1], ":")
}

func TestTheCommandsSayThatOneNodeHoldsTheQuorumAndKeepTheirExitCode(t *testing.T) {
	for name, c := range map[string]struct {
		placement
		want, ofWait string
	}{
		"a node for each member":            {placement{"abc", "abc", ""}, "", ""},
		"all on one of several":             {placement{"aaa", "ab", ""}, "warning", ""},
		"a rollout has done that":           {placement{"aaa", "ab", "a"}, "warning", "warning"},
		"they have moved apart since":       {placement{"abc", "abc", "a"}, "", ""},
		"a single node":                     {placement{"aaa", "a", "a"}, "", ""},
		"nothing shows a second node":       {placement{"aaa", "", ""}, "note", ""},
		"a member shows a second node":      {placement{"aab", "", ""}, "warning", ""},
		"the rollout has shown other nodes": {placement{"aaa", "", "a"}, "warning", "warning"},
	} {
		t.Run(name, func(t *testing.T) {
			for command, want := range map[string]string{
				"status etcd": c.want, "adopt etcd --dry-run=client": c.want, "doctor": c.want, "wait etcd --timeout=0": c.ofWait,
				"status": strings.TrimPrefix(c.want, "note"),
			} {
				if got := c.labelOfSharedNode(t, command); got != want {
					t.Errorf("%s: %q, want %q", command, got, want)
				}
			}
		})
	}
}

func TestTheWarningAboutASharedNodeNamesThePodsAndTheCure(t *testing.T) {
	c := placement{"aba", "ab", "a"}.cluster(t)
	c.run(t, "wait", "etcd", "--timeout=0")
	wantOutput(t, "wait-shared-node", c.out.String())
}

func TestAFaultHidesTheWarningAboutASharedNodeUnlessTheOutputIsWide(t *testing.T) {
	for output, want := range map[string]bool{"": false, "--output=wide": true} {
		c := placement{"aab", "ab", ""}.cluster(t)
		c.updateStatefulSet(t, newStatefulSet(markConverged, markHalted))
		c.run(t, strings.Fields("status etcd "+output)...)
		if strings.Contains(c.out.String(), "holds the quorum") != want {
			t.Errorf("status %s:\n%s", output, &c.out)
		}
	}
}
