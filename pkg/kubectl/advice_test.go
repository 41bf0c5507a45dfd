package kubectl

import (
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Case ET-16 in test/checks/cases.
func TestAVolumeIsLostOnlyWithItsMachine(t *testing.T) {
	for name, test := range map[string]struct {
		label   string
		reboots bool
		cause   string
	}{
		"a deleted node":        {corev1.LabelHostname, false, "VolumeLost"},
		"the same under a CSI":  {"topology.topolvm.io/node", false, "VolumeLost"},
		"a node that reboots":   {corev1.LabelHostname, true, "VolumeOutOfReach"},
		"a zone without a node": {corev1.LabelTopologyZone, false, "VolumeOutOfReach"},
		"a pool without a node": {"karpenter.sh/nodepool", false, "VolumeOutOfReach"},
	} {
		inWorld(t, 3, nil, func(w *dataWorld) {
			volume := volumeOnNode("gone")
			volume.Spec.NodeAffinity.Required.NodeSelectorTerms[0].MatchExpressions[0].Key = test.label
			if _, err := w.client.CoreV1().PersistentVolumes().Update(w.t.Context(), volume, metav1.UpdateOptions{}); err != nil {
				w.t.Fatal(err)
			}
			if test.reboots {
				w.create(&corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "gone", Labels: map[string]string{test.label: "gone"}}})
			}
			w.places[0].stranded = true
			f := w.firstFault()
			if f.Cause != test.cause || strings.Contains(f.Command, "replace-member") != (test.cause == "VolumeLost") {
				w.t.Errorf("%s: %+v", name, f)
			}
		})
	}
}

func TestCommandsThatLookAgainHashOnceOnSuspicion(t *testing.T) {
	for _, line := range []string{"wait etcd --timeout=12s", "status etcd --watch", "status"} {
		inWorld(t, 3, nil, func(w *dataWorld) {
			if w.types(line); w.hashed > 0 {
				w.t.Errorf("%s hashes a healthy cluster", line)
			}
			w.places[0].rot = 1
			w.raiseAlarm(memberID(1))
			if _, text := w.types(line); w.hashed != 1 || !strings.Contains(w.errOut.String()+text, "etcd-0 has lost or damaged") {
				w.t.Errorf("%s, after %d hashes: %s", line, w.hashed, text)
			}
		})
	}
}

func TestStatusOffersTheFlagBeforeAReplacementThatNeedsIt(t *testing.T) {
	const pause = "kubectl etcdroll pause etcd -n db"
	founds := withArguments("--initial-cluster-state=new")
	for name, test := range map[string]struct {
		change func(*appsv1.StatefulSet)
		end    string
	}{
		"a flag":      {founds, `"value":"--initial-cluster-state=existing"}]'`},
		"the default": {func(*appsv1.StatefulSet) {}, "-c etcd ETCD_INITIAL_CLUSTER_STATE=existing"},
		"under Helm":  {func(s *appsv1.StatefulSet) { s.Annotations["meta.helm.sh/release-name"] = "db" }, pause},
		"in a script": {withEtcd(func(c *corev1.Container) {
			c.Command, c.Args = []string{"sh", "-c", "exec etcd --initial-cluster-state=new " + strings.Join(c.Args, " ")}, nil
		}), pause},
	} {
		inWorld(t, 3, nil, func(w *dataWorld) {
			set := w.getStatefulSet(w.t)
			etcd := &set.Spec.Template.Spec.Containers[0]
			etcd.Args = slices.DeleteFunc(etcd.Args, func(flag string) bool { return strings.Contains(flag, "cluster-state") })
			test.change(set)
			w.updateStatefulSet(w.t, set)
			w.places[1].disk = disk{}
			if f := w.firstFault(); !strings.HasPrefix(f.Command, pause) || !strings.HasSuffix(f.Command, test.end) {
				w.t.Errorf("%s: %+v", name, f)
			}
		})
	}
}

func TestWithoutAQuorumTheMemberThatHasItsDataIsRepairedFirst(t *testing.T) {
	inWorld(t, 3, nil, func(w *dataWorld) {
		w.places[1].disk, w.places[2].down = disk{}, true
		w.expects("status etcd", 0, "no quorum", "logs etcd-2")
		w.places[2].disk, w.places[2].down = disk{}, false
		w.expects("status etcd", 0, "#restore-a-snapshot")
	})
}
