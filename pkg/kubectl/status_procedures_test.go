package kubectl

import (
	"fmt"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// statusSays ignores where the lines break.
func (c *testCluster) statusSays(t *testing.T, wanted, unwanted string) {
	t.Helper()
	c.out.Reset()
	c.run(t, "status", "etcd")
	t.Log(c.out.String())
	if text := strings.Join(strings.Fields(c.out.String()), " "); !strings.Contains(text, wanted) || strings.Contains(text, unwanted) {
		t.Errorf("want %q, and not %q", wanted, unwanted)
	}
}

// kubeletReports adds an Event, which the fake client returns for every pod.
func (c *testCluster) kubeletReports(t *testing.T, minutesAgo int, reason, message string) {
	t.Helper()
	kind := corev1.EventTypeWarning
	if reason == "Killing" || reason == "SuccessfulAttachVolume" {
		kind = corev1.EventTypeNormal
	}
	err := c.client.Tracker().Add(&corev1.Event{
		Type:           kind,
		ObjectMeta:     metav1.ObjectMeta{Namespace: "db", Name: fmt.Sprint(reason, minutesAgo)},
		InvolvedObject: corev1.ObjectReference{FieldPath: "spec.containers{etcd}"},
		LastTimestamp:  metav1.NewTime(noon.Add(-time.Duration(minutesAgo) * time.Minute)), Reason: reason, Message: message,
	})
	if err != nil {
		t.Fatal(err)
	}
}

// haltedAtFirstPod has the change only in etcd-2, whose member has no leader.
func haltedAtFirstPod(change func(*appsv1.StatefulSet), inOld, inNew func(*corev1.Pod)) *testCluster {
	c := newTestCluster(newStatefulSet(markHalted, change), revision(oldRevision, 1), revision(newRevision, 2, change),
		newPod(0, oldRevision, inOld), newPod(1, oldRevision, inOld), newPod(2, newRevision, inNew))
	c.members[0].Leader, c.members[1].Leader = memberID(0), memberID(0)
	c.members[2].Leader, c.members[2].Read = 0, snapshot.No
	return c
}

func TestStatusNamesAnInjectionThatTheWorkingPodsLack(t *testing.T) {
	const created = `{"f:spec":{"f:dnsPolicy":{},"f:containers":{"k:{\"name\":\"etcd\"}":{}}}}`
	injected := func(p *corev1.Pod) {
		fields := &metav1.FieldsV1{}
		if err := fields.UnmarshalJSON([]byte(created)); err != nil {
			t.Fatal(err)
		}
		p.ManagedFields = []metav1.ManagedFieldsEntry{{
			Manager: "controller", Operation: metav1.ManagedFieldsOperationUpdate, APIVersion: "v1", FieldsType: "FieldsV1", FieldsV1: fields,
		}}
		p.Spec.Containers = append(p.Spec.Containers, corev1.Container{Name: "proxy", Image: "proxy"})
	}
	plain, harmless := func(*corev1.Pod) {}, withArguments("--snapshot-count=5000")
	haltedAtFirstPod(harmless, plain, injected).statusSays(t, "has injected proxy", "TemplateFails")
	haltedAtFirstPod(harmless, injected, injected).statusSays(t, "rollout undo", "inject")
	fails := func(p *corev1.Pod) {
		injected(p)
		etcd := p.Status.ContainerStatuses[0]
		crashing(1, "no control plane")(p)
		p.Status.ContainerStatuses[0].Name = "proxy"
		p.Status.ContainerStatuses = append(p.Status.ContainerStatuses, etcd)
	}
	haltedAtFirstPod(harmless, plain, fails).statusSays(t, "Turn the injection off", "rollout undo")
}

func TestAVolumeOnItsFormerNodeIsTheCauseUntilItIsAttached(t *testing.T) {
	moves := func(s *appsv1.StatefulSet) { s.Spec.Template.Spec.NodeSelector = map[string]string{"pool": "new"} }
	c := haltedAtFirstPod(moves, func(*corev1.Pod) {}, func(p *corev1.Pod) { p.Status = corev1.PodStatus{Phase: corev1.PodPending} })
	c.members[2] = snapshot.Member{Problem: snapshot.Unreachable}
	c.kubeletReports(t, 5, "FailedAttachVolume", `Multi-Attach error for volume "pvc-1"`)
	c.kubeletReports(t, 1, "FailedMount", "Unable to attach or mount volumes: timed out waiting for the condition")
	c.statusSays(t, "Multi-Attach", "rollout undo")
	c.kubeletReports(t, 3, "SuccessfulAttachVolume", "")
	c.statusSays(t, "raise readyTimeoutSeconds", "rollout undo")
}

func TestAPodThatARevertIsAboutToRepairNeedsNoAction(t *testing.T) {
	for started, wanted := range map[string]string{"11:59:56": "No action is needed", "11:55:00": "what to do: Re"} {
		reverted := newStatefulSet(func(s *appsv1.StatefulSet) {
			s.Annotations[keys.AnnotationPhase], s.Annotations[keys.AnnotationReason] = "Rolling", "NotReady"
			s.Annotations[keys.AnnotationRollout] = `{"uid":"uid-set","seq":7,"target":"` + oldRevision + `","started":"2026-11-30T` + started + `Z"}`
		})
		c := newTestCluster(reverted, newPod(0, oldRevision), newPod(1, oldRevision), newPod(2, newRevision, crashing(1, "unknown flag")))
		c.members[0].Leader, c.members[1].Leader, c.members[2] = memberID(0), memberID(0), snapshot.Member{Problem: snapshot.Unreachable}
		c.statusSays(t, wanted, "rollout undo")
	}
}

func TestStatusNamesHowFarAKilledMemberHadCome(t *testing.T) {
	const missesPeers = `{"level":"warn","msg":"prober detected unhealthy status","error":"lookup etcd-1.etcd: no such host"}
{"level":"warn","msg":"failed to publish local member to cluster through raft"}`
	for _, test := range []struct{ log, wanted, unwanted string }{
		{missesPeers, "no such host", "replace-member"},
		{`{"level":"info","msg":"ready to serve client requests"}`, "ready to serve", "no leader"},
		{`{"level":"info","msg":"opened backend db"}`, "opened backend db", "no leader"},
	} {
		c := clusterThatLogs([]string{test.log}, 3, crashing(137, ""))
		c.kubeletReports(t, 2, "Unhealthy", "Liveness probe failed: command timed out")
		c.kubeletReports(t, 1, "Killing", "Container etcd failed liveness probe, will be restarted")
		c.statusSays(t, test.wanted, test.unwanted)
	}
}

func TestStatusNamesTheErrorInTheOutputOfAProbe(t *testing.T) {
	const output = `Readiness probe failed: {"level":"warn","ts":"2026-11-30T11:59:00.000000Z","logger":"client",` +
		`"caller":"v3/retry_interceptor.go:63","msg":"retrying of unary invoker failed","attempt":0,` +
		`"error":"rpc error: code = InvalidArgument desc = etcdserver: user name is empty"}
etcd-0.etcd.db.svc.cluster.local:2379 is unhealthy: failed to commit proposal: etcdserver: user name is empty
Error: unhealthy cluster
` + "\x1b[38;5;6metcd \x1b[38;5;5m11:59:00.00 \x1b[0m\x1b[38;5;1mERROR\x1b[0m ==> Unhealthy endpoint!"
	unready := func(p *corev1.Pod) { p.Status.Conditions[0].Status = corev1.ConditionFalse }
	c := newTestCluster(newStatefulSet(markConverged), newPod(0, oldRevision, unready), newPod(1, oldRevision), newPod(2, oldRevision))
	c.kubeletReports(t, 1, "Unhealthy", output)
	c.statusSays(t, "user name is empty", "replace-member")
}

func TestStatusNamesTheInitContainerThatFails(t *testing.T) {
	c := clusterThatLogs(nil, 3, func(p *corev1.Pod) {
		crashing(1, "Error: data-dir not empty")(p)
		p.Status.InitContainerStatuses, p.Status.ContainerStatuses = p.Status.ContainerStatuses, nil
		p.Status.InitContainerStatuses[0].Name = "restore"
	})
	c.statusSays(t, "container restore that crashes: Error: data-dir not empty", "replace-member")
}

func TestStatusNamesTheAddedVoterThatCostsTheQuorum(t *testing.T) {
	single := func(s *appsv1.StatefulSet) { *s.Spec.Replicas, s.Status.Replicas = 1, 1 }
	c := newTestCluster(newStatefulSet(markConverged, single), newPod(0, oldRevision))
	c.members = c.members[:1]
	only := &c.members[0]
	only.Leader, only.Read, only.Peers = 0, snapshot.No, append(peers(1), snapshot.Peer{ID: 7, URLs: peerURL(1)})
	c.statusSays(t, "added at http://etcd-1.etcd:2380, and has never started", "lowered the replicas")
	only.Peers[1].Name = "etcd-1"
	c.statusSays(t, "lowered the replicas", "never started")
}

func TestStatusNamesAMemberThatWasAddedWithAWrongURL(t *testing.T) {
	const refusal = `{"level":"fatal","msg":"discovery failed","error":"PeerURLs: no match found for existing member"}`
	for _, isLearner := range []bool{false, true} {
		inWorld(t, 3, nil, func(w *dataWorld) {
			w.remove(1)
			w.list = append(w.list, snapshot.Peer{ID: 7, URLs: "http://etcd-1:2380", Learner: isLearner})
			w.places[1].disk, w.crashesAt = disk{}, time.Now().Add(time.Hour)
			w.editPod = func(i int, p *corev1.Pod) {
				p.Spec.Containers = w.storedSet().Spec.Template.Spec.Containers
				if i == 1 {
					crashing(1, refusal)(p)
				}
			}
			cure := "etcdctl member update 7 --peer-urls=http://etcd-1.etcd:2380"
			if isLearner {
				cure = "etcdctl member remove 7"
			}
			w.expects("status etcd", 0, "http://etcd-1:2380", cure)
			w.expects(replaceSecond, 2, cure)
		})
	}
}

func TestStatusNamesEachOfThreeClustersAndNoCommandChoosesOne(t *testing.T) {
	c := newTestCluster(withPods(newStatefulSet(markConverged), oldRevision)...)
	for i := range c.members {
		m := &c.members[i]
		m.Cluster, m.Leader, m.Peers = snapshot.ID(70+i), m.ID, m.Peers[i:i+1]
	}
	c.members[0].First.Revision, c.members[0].Last.Revision = 1, 1
	c.statusSays(t, "revision 90, and etcd-0 at 1; also apart from etcd-0: etcd-2", "replace-member")
	if code, text := runCLI(t.Context(), c.cli(), strings.Fields(replaceSecond)...); code != 2 || !strings.Contains(text, "Save each copy") {
		t.Errorf("exit code %d: %s", code, text)
	}
}

// shrunkToOne has one pod left, whose member lists three voters and has no leader.
func shrunkToOne(changes ...func(*appsv1.StatefulSet)) *testCluster {
	shrink := func(set *appsv1.StatefulSet) {
		set.Spec.Replicas, set.Spec.UpdateStrategy.RollingUpdate.Partition = new(int32(1)), new(int32(1))
		set.Status.Replicas, set.Status.ReadyReplicas = 1, 1
	}
	set := newStatefulSet(append([]func(*appsv1.StatefulSet){markConverged, shrink}, changes...)...)
	c := newTestCluster(set, newPod(0, oldRevision, mountsItsClaim))
	c.members[0].Leader, c.members[0].Read = 0, snapshot.No
	return c
}

// One apply has brought replicas 1, partition 1 and another template, which the pods above the partition would get.
func TestNoCommandScalesUpOrDeletesTheLastMember(t *testing.T) {
	for name, change := range map[string]func(*appsv1.StatefulSet){
		"a harmless flag":     withArguments("--snapshot-count=5000"),
		"--force-new-cluster": withArguments("--force-new-cluster"),
		"a misspelt flag":     withArguments("--snapshot-cuont=5"),
		"another data-dir":    withEtcd(func(c *corev1.Container) { c.Args[0] = "--data-dir=/var/lib/etcd/dev" }),
		"a lower version":     withEtcd(func(c *corev1.Container) { c.Image = "registry.example/etcd:v3.5.35" }),
	} {
		t.Run(name, func(t *testing.T) {
			c := shrunkToOne(changeTemplate, change)
			functionChecks(t, c, 12)
			if out := everyOutput(t, c) + storedMessage(t, c); strings.Contains(out, "--replicas") || strings.Contains(out, "delete pod") {
				t.Error(out)
			}
		})
	}
}

// The claims of the two pods may have been deleted, by hand or under an earlier whenScaled: Delete.
func TestTheWayBackFromTooFewReplicasBeginsWithTheClaims(t *testing.T) {
	shrunkToOne().statusSays(t, "what to do: First check that each pod that returns still has its claim. Then undo the whole", "--replicas")
	wantOnce(t, outputOf(t, shrunkToOne(), "status", "etcd"), "#etcd-has-lost-its-quorum")
}

func TestStatusSaysThatAPodMayStillLoadItsDatabase(t *testing.T) {
	loads := func(restarts int32) func(*corev1.Pod) {
		return func(p *corev1.Pod) {
			p.Status.Conditions[0].Status = corev1.ConditionFalse
			p.Status.ContainerStatuses[0].Ready, p.Status.ContainerStatuses[0].RestartCount = false, restarts
		}
	}
	hasProbe := withEtcd(func(c *corev1.Container) { c.LivenessProbe = c.ReadinessProbe.DeepCopy() })
	withoutProbe := func(restarts int32) *testCluster {
		c := newTestCluster(newStatefulSet(markHalted), revision(oldRevision, 1, hasProbe), revision(newRevision, 2),
			newPod(0, oldRevision), newPod(1, oldRevision), newPod(2, newRevision, loads(restarts)))
		c.members[0].Leader, c.members[1].Leader, c.members[2] = memberID(0), memberID(0), givesNoAnswer
		return c
	}
	withoutProbe(0).statusSays(t, "wait, and raise readyTimeoutSeconds", "rollout undo")
	withoutProbe(1).statusSays(t, "rollout undo", "still be starting")

	c := haltedAtFirstPod(withArguments("--snapshot-count=5000"), func(*corev1.Pod) {}, loads(0))
	c.members[2] = givesNoAnswer
	c.statusSays(t, "readyTimeoutSeconds. To revert the template", "at fault")
}

func TestNoRevertLeadsToATemplateOnWhichThePodWasDown(t *testing.T) {
	c := haltedAtFirstPod(withArguments("--snapshot-count=5000"), func(*corev1.Pod) {}, crashing(1, "panic: odd"))
	c.members[2] = givesNoAnswer
	c.statusSays(t, "rollout undo", "Remove the cause")
	set := c.getStatefulSet(t)
	set.Annotations[keys.AnnotationRollout] = fmt.Sprintf(
		`{"uid":"uid-set","seq":7,"target":%q,"base":%q,"promotion":{"from":%[2]q,"to":%[1]q,"writes":1}}`, newRevision, oldRevision)
	c.updateStatefulSet(t, set)
	c.statusSays(t, "Remove the cause", "rollout undo")
}

// The StatefulSet was created again with another immutable field, and has adopted the old revision.
func TestNoRevertIsPrintedThatTheAPIServerWouldRefuse(t *testing.T) {
	for name, change := range map[string]func(*appsv1.StatefulSet){
		"the claim template": func(set *appsv1.StatefulSet) {
			set.Spec.VolumeClaimTemplates[0].Name, set.Spec.Template.Spec.Containers[0].VolumeMounts[0].Name = "data-v2", "data-v2"
		},
		"the selector": func(set *appsv1.StatefulSet) {
			set.Spec.Selector.MatchLabels["tier"], set.Spec.Template.Labels["tier"] = "db", "db"
		},
	} {
		t.Run(name, func(t *testing.T) {
			set := newStatefulSet(markHalted, change)
			labelled := func(p *corev1.Pod) { p.Labels["tier"] = "db" }
			old := revision(oldRevision, 1)
			old.Labels = set.Spec.Template.Labels
			c := newTestCluster(set, old, revision(newRevision, 2, change), newPod(0, oldRevision, labelled),
				newPod(1, oldRevision, labelled), newPod(2, newRevision, labelled, crashing(1, "panic: odd")))
			c.members[0].Leader, c.members[1].Leader, c.members[2] = memberID(0), memberID(0), givesNoAnswer
			c.statusSays(t, "#recreate-the-statefulset", "rollout undo")
		})
	}
}

func TestANewPodThatHasBeenReadyIsInNoPlannedRestart(t *testing.T) {
	hasBeenReady := func(set *appsv1.StatefulSet) {
		set.Annotations[keys.AnnotationRollout] = strings.Replace(set.Annotations[keys.AnnotationRollout], `"step":`,
			`"pods":{"2":{"began":"2026-11-30T11:59:20Z","ready":"2026-11-30T11:59:40Z"}},"step":`, 1)
	}
	turnsUnready := func(p *corev1.Pod) {
		p.Status.ContainerStatuses[0].State.Running.StartedAt = metav1.NewTime(noon.Add(-30 * time.Second))
		p.Status.Conditions[0].Status = corev1.ConditionFalse
	}
	status := func(set *appsv1.StatefulSet, last ...*corev1.Pod) *testCluster {
		c := newTestCluster(set, newPod(0, oldRevision), newPod(1, oldRevision))
		c.add(t, installationIn("db")...)
		for _, pod := range last {
			c.add(t, pod)
		}
		c.members[0].Leader, c.members[1].Leader, c.members[2] = memberID(0), memberID(0), givesNoAnswer
		return c
	}
	const calm = "no action needed"
	status(newStatefulSet(rolling(replaceStep))).statusSays(t, calm, "what to do")
	status(newStatefulSet(rolling(replaceStep), hasBeenReady)).statusSays(t, "etcd-2 does not exist", calm)
	status(newStatefulSet(rolling(replaceStep)), newPod(2, newRevision, justCreated, turnsUnready)).statusSays(t, "what to do", calm)
}
