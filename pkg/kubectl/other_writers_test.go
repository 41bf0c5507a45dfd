package kubectl

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clienttesting "k8s.io/client-go/testing"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// anotherClientWritesFirst changes the StatefulSet right before each of the first patches of a command. The fake client
// ignores resourceVersions, so this also refuses a patch with an old one, as the API server does.
func (c *testCluster) anotherClientWritesFirst(times int, change func(*appsv1.StatefulSet)) {
	c.client.PrependReactor("patch", "statefulsets", func(action clienttesting.Action) (bool, runtime.Object, error) {
		object, err := c.client.Tracker().Get(action.GetResource(), "db", "etcd")
		if err != nil {
			return true, nil, err
		}
		set := object.(*appsv1.StatefulSet)
		if times > 0 {
			times--
			change(set)
			set.ResourceVersion += "1"
			if err := c.client.Tracker().Update(action.GetResource(), set, "db"); err != nil {
				return true, nil, err
			}
		}
		var sent metav1.PartialObjectMetadata
		if err := json.Unmarshal(action.(clienttesting.PatchAction).GetPatch(), &sent); err != nil {
			return true, nil, err
		}
		if sent.ResourceVersion != "" && sent.ResourceVersion != set.ResourceVersion {
			return true, nil, apierrors.NewConflict(action.GetResource().GroupResource(), set.Name, nil)
		}
		return false, nil, nil
	})
}

func countAvailablePod(set *appsv1.StatefulSet) { set.Status.AvailableReplicas++ }

// pipeWith returns a file that can be read only once, like the <(...) of a shell.
func pipeWith(t *testing.T, text string) string {
	t.Helper()
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { r.Close() })
	defer w.Close()
	if _, err := w.WriteString(text); err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("/dev/fd/%d", r.Fd())
}

func TestAWriteOfTheStatusChangesNothingForAdoptAndRemove(t *testing.T) {
	for _, c := range []struct {
		command   string
		set       *appsv1.StatefulSet
		managed   bool
		partition int32
	}{
		{"adopt etcd", unmanagedStatefulSet(), true, 3},
		{"adopt etcd -o json", unmanagedStatefulSet(), true, 3},
		{"adopt etcd -o wide --config-file=PIPE", unmanagedStatefulSet(), true, 3},
		{"remove etcd", newStatefulSet(markConverged), false, 0},
		{"remove --all", newStatefulSet(markConverged), false, 0},
	} {
		t.Run(c.command, func(t *testing.T) {
			outputAfter := func(otherWrites int) string {
				cluster := clusterWithEtcdroll(c.set.DeepCopy())
				cluster.anotherClientWritesFirst(otherWrites, countAvailablePod)
				command := strings.Replace(c.command, "PIPE", pipeWith(t, "cooldownSeconds: 45\n"), 1)
				if code, text := cluster.run(t, strings.Fields(command)...); code != plugin.ExitDone {
					t.Fatalf("exit code %d: %s", code, text)
				}
				set := cluster.getStatefulSet(t)
				if partition := *set.Spec.UpdateStrategy.RollingUpdate.Partition; partition != c.partition || keys.IsManaged(set.Labels) != c.managed {
					t.Errorf("partition %d, labels %v", partition, set.Labels)
				}
				return cluster.out.String()
			}
			if alone, disturbed := outputAfter(0), outputAfter(2); alone != disturbed {
				t.Errorf("without other writes:\n%s\nwith them:\n%s", alone, disturbed)
			}
		})
	}
}

func TestRemoveKeepsTheLockIfANewTemplateArrivesMeanwhile(t *testing.T) {
	cluster := clusterWithEtcdroll(newStatefulSet(markConverged))
	cluster.anotherClientWritesFirst(1, func(set *appsv1.StatefulSet) { set.Status.UpdateRevision = newRevision })
	code, text := cluster.run(t, "remove", "etcd")
	if partition := *cluster.getStatefulSet(t).Spec.UpdateStrategy.RollingUpdate.Partition; code != plugin.ExitStop || partition != 3 {
		t.Errorf("exit code %d, partition %d: %s", code, partition, text)
	}
}

func TestAdoptChangesNoStatefulSetThatBecomesUnfitOrKeepsChanging(t *testing.T) {
	for name, c := range map[string]struct {
		times  int
		change func(*appsv1.StatefulSet)
		code   int
	}{
		"becomes unfit":  {1, func(set *appsv1.StatefulSet) { *set.Spec.Replicas = 12 }, plugin.ExitStop},
		"keeps changing": {100, countAvailablePod, plugin.ExitError},
	} {
		t.Run(name, func(t *testing.T) {
			adopt := func(flags ...string) (out, problem string) {
				cluster := clusterWithEtcdroll(unmanagedStatefulSet())
				cluster.anotherClientWritesFirst(c.times, c.change)
				code, problem := cluster.run(t, append([]string{"adopt", "etcd", "--config-file=" + pipeWith(t, "cooldownSeconds: 45\n")}, flags...)...)
				if labels := cluster.getStatefulSet(t).Labels; code != c.code || keys.IsManaged(labels) {
					t.Errorf("exit code %d, labels %v", code, labels)
				}
				return cluster.out.String(), problem
			}
			const leftBehind = "etcd-etcdroll"
			out, problem := adopt()
			lines := strings.Split(strings.TrimSpace(out), "\n")
			first, last := lines[0], lines[len(lines)-1]
			ends := strings.Join(slices.Compact([]string{first, last}), "\n")
			if !golden.Matches(t, "", ends+"\n"+problem) || !strings.Contains(last, leftBehind) || strings.Contains(out, "(locked)") {
				t.Error("the text must show no success, and name the ConfigMap")
			}
			var report struct{ Result string }
			out, _ = adopt("-o", "json")
			if err := json.Unmarshal([]byte(out), &report); err != nil || !strings.Contains(report.Result, leftBehind) {
				t.Errorf("result %q: %v", report.Result, err)
			}
		})
	}
}

// A patch that times out may have arrived, so the report must claim neither a success nor that nothing was changed.
func TestAdoptClaimsNoOutcomeOfAPatchThatTimesOut(t *testing.T) {
	for name, command := range map[string]string{"change": "adopt etcd", "dry run": "adopt etcd --dry-run=server"} {
		t.Run(name, func(t *testing.T) {
			cluster := clusterWithEtcdroll(unmanagedStatefulSet())
			cluster.client.PrependReactor("patch", "statefulsets", func(clienttesting.Action) (bool, runtime.Object, error) {
				return true, nil, apierrors.NewTimeoutError("request did not complete within the allowed duration", 0)
			})
			code, text := cluster.run(t, strings.Fields(command)...)
			if code != plugin.ExitError || !golden.Matches(t, "", cluster.out.String()+text) {
				t.Errorf("exit code %d", code)
			}
		})
	}
}

// The first patch makes the change, and the second gives up the partition.
func TestAdoptAndRemoveReportTheirChangeIfOnlyTheSecondWriteFails(t *testing.T) {
	for command, set := range map[string]*appsv1.StatefulSet{"adopt": unmanagedStatefulSet(), "remove": newStatefulSet(markConverged)} {
		t.Run(command, func(t *testing.T) {
			set.ManagedFields = []metav1.ManagedFieldsEntry{{
				Manager: "helm", Operation: metav1.ManagedFieldsOperationUpdate, APIVersion: "apps/v1",
				FieldsType: "FieldsV1", FieldsV1: metav1.NewFieldsV1(`{"f:spec":{"f:replicas":{}}}`),
			}}
			cluster, sent := clusterWithEtcdroll(set), 0
			cluster.client.PrependReactor("patch", "statefulsets", func(clienttesting.Action) (bool, runtime.Object, error) {
				sent++
				return sent > 1, nil, apierrors.NewServiceUnavailable("the server is shutting down")
			})
			code, text := cluster.run(t, command, "etcd")
			headline, _, _ := strings.Cut(cluster.out.String(), "\n")
			isManaged := keys.IsManaged(cluster.getStatefulSet(t).Labels)
			if code != plugin.ExitError || isManaged != (command == "adopt") || !golden.Matches(t, "", headline+"\n"+text) {
				t.Errorf("exit code %d, managed: %t", code, isManaged)
			}
		})
	}
}

func TestTheSecondWriteEndsIfAnotherClientIsAlwaysFirst(t *testing.T) {
	cluster := newTestCluster(withPods(newStatefulSet(markConverged), oldRevision)...)
	writes := 0
	cluster.client.PrependReactor("patch", "statefulsets", func(clienttesting.Action) (bool, runtime.Object, error) {
		if writes++; writes == 1 || writes > 100 {
			return false, nil, nil
		}
		return true, nil, apierrors.NewConflict(appsv1.Resource("statefulsets"), "etcd", nil)
	})
	if code, text := cluster.run(t, "remove", "etcd"); code != plugin.ExitError || !strings.Contains(text, "the change is made, but") {
		t.Errorf("exit code %d after %d writes: %s", code, writes, text)
	}
}
