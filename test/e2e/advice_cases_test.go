package e2e

import (
	"strings"
	"syscall"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

var (
	replaced         = []string{"ReplaceMember"}
	replacedWithFlag = []string{"SetJoinFlags", "ReplaceMember", "RevertJoinFlag"}
	reverted         = []string{"RevertTemplate"}
	restarted        = []string{"RestartPod"}

	keepsTheMajority = []need{{hintFor(diagnosis.Diverged), func(p *person) {
		p.pastes("kubectl etcdroll replace-member etcd etcd-1")
	}}}
)

const defragments = "--bootstrap-defrag-threshold-megabytes=1"

func patchesSet(operations string) func(*person) {
	return typed("kubectl patch statefulset etcd --type=json -p '[" + operations + "]'")
}

var mishaps = map[string]mishap{
	"data: emptied": {
		founds: true, ordered: true, strike: func(p *person) { p.losesData(1) },
		cause: "DataDamaged", actions: replacedWithFlag, deletes: []int{1}, inRollout: true,
	},
	"data: database overwritten": {
		strike: crashesWith(1, "dd if=/dev/zero of=data/member/snap/db bs=4096 count=4 conv=notrunc"),
		cause:  "DataDamaged", actions: replaced, deletes: []int{1}, inRollout: true,
	},
	"data: log overwritten": {
		strike: crashesWith(2, "printf garbage | dd of=$(ls data/member/wal/*.wal) bs=1 seek=200 conv=notrunc"),
		cause:  "DataDamaged", actions: replaced, deletes: []int{2}, inRollout: true,
	},
	"data: corrupt leader": {
		prepare: templateWith(withFlags("--corrupt-check-time=20s", "--snapshot-count=50", "--snapshot-catchup-entries=10")),
		strike:  rotsInTheLeader,
		cause:   "DataDamaged", words: []string{"CORRUPT"}, actions: replaced, deletes: []int{0}, after: allHaveTheGoodValue,
	},
	"data: emptied without etcdroll": {
		unmanaged: true, strike: func(p *person) { p.losesData(1) },
		cause: "DataDamaged", actions: []string{"LockStatefulSet", "ReplaceMember"}, deletes: []int{1}, after: pastesTheUnlock,
	},
	"data: false alarm": {strike: raisesAlarm, cause: "CorruptAlarm", actions: []string{"DisarmAlarm"}, inRollout: true},
	"data: two of five lost": {
		replicas: 5, strike: func(p *person) { p.losesData(3); p.losesData(4) },
		cause: "DataDamaged", actions: replaced, deletes: []int{3, 4},
	},
	"data: own cluster": {
		strike: getsOtherCluster(1), needs: keepsTheMajority,
		cause: "HistoriesDiverge", words: []string{"members differ"}, actions: []string{"ChooseCopy"}, deletes: []int{1},
	},
	"data: restored on one member": {
		strike: getsOtherCluster(0, 1, 2), needs: keepsTheMajority,
		cause: "HistoriesDiverge", words: []string{"another cluster"}, actions: []string{"ChooseCopy"}, deletes: []int{1},
	},
	"data: quota reached": {
		prepare: templateWith(func(t *corev1.PodTemplateSpec) {
			withFlags("--quota-backend-bytes=8000000")(t)
			t.Spec.Containers[0].ReadinessProbe.HTTPGet.Path += "&exclude=NOSPACE"
		}),
		ordered: true, strike: fillsTheQuota,
		needs: []need{{"--quota-backend-bytes", compacts}, {defragments, changes(withFlags(defragments))}},
		words: []string{"writes refused", "NOSPACE"},
		after: func(p *person) {
			checkSafe(p.T, p.report())
			checkDeletions(p.T, p.report(), map[int]int{0: 1, 1: 1, 2: 1})
		},
	},

	"membership: removed": {
		founds: true, prepare: templateWith(withoutState), strike: func(p *person) { p.administers("member remove " + p.idOf(1)) },
		cause: "MemberRemoved", actions: replacedWithFlag, deletes: []int{1}, inRollout: true,
	},
	"membership: left over": {
		replicas: 5,
		strike: func(p *person) {
			p.types("kubectl scale statefulset etcd --replicas=3 && kubectl rollout restart statefulset etcd")
			p.waitFor("the function does not name the members", func(v observer.View) bool {
				return hasAll(v.Set.Annotations[keys.AnnotationMessage], []string{"etcd-3 is in", "etcd-4 is in"})
			})
		},
		cause: "MemberWithoutPod", words: []string{"etcd-3 is in", "etcd-4 is in"}, actions: []string{"RemoveMember"},
	},
	"membership: never started": {
		strike: func(p *person) { p.administers("member add etcd-3 --peer-urls=" + p.peerURL(3)) },
		cause:  "MemberWithoutPod", actions: []string{"RemoveMember"}, inRollout: true,
	},
	"membership: scaled to one": {
		strike: typed("kubectl scale statefulset etcd --replicas=1"),
		needs:  []need{{hintFor(diagnosis.TooFewPods), typed("kubectl scale statefulset etcd --replicas=3")}},
		cause:  "TooFewReplicas", actions: []string{"ScaleUp"},
	},
	"membership: scaled to one, to found a new cluster": {
		strike: patchesSet(`{"op":"replace","path":"/spec/replicas","value":1},` +
			`{"op":"replace","path":"/spec/updateStrategy/rollingUpdate/partition","value":1},` +
			`{"op":"add","path":"/spec/template/spec/containers/0/args/0","value":"--force-new-cluster"}`),
		needs: []need{{hintFor(diagnosis.TooFewPods), patchesSet(`{"op":"replace","path":"/spec/replicas","value":3},` +
			`{"op":"remove","path":"/spec/template/spec/containers/0/args/0"}`)}},
		cause: "TooFewReplicas", actions: []string{"ScaleUp"},
	},
	"membership: learner": {
		strike: func(p *person) { p.replacesByHand(1, "--learner") }, cause: "LearnerNotPromoted", actions: []string{"PromoteLearner"},
	},
	"membership: wrong peer URL": {
		strike: func(p *person) {
			p.administers("member update " + p.idOf(1) + " --peer-urls=" + strings.Replace(p.peerURL(1), ":2380", ":2390", 1))
		},
		cause: "WrongPeerURL", actions: []string{"UpdatePeerURL"},
	},
	"membership: stale note": {
		strike: func(p *person) { p.losesData(1); p.replacesOneStep("etcd-1"); p.replacesByHand(1, "") },
		cause:  "ReplacementUnfinished", actions: []string{"FinishReplacement"},
	},
	"membership: needless note": {
		strike: func(p *person) {
			p.runOutOfMemory(1)
			p.replacesOneStep("etcd-1")
			p.types("kubectl delete pod etcd-1")
		},
		cause: "ReplacementNotNeeded", actions: []string{"DropNote"},
	},

	"member: hangs": {
		strike: func(p *person) { p.signals(2, syscall.SIGSTOP) }, cause: "MemberHangs", actions: restarted, inRollout: true,
	},
	"member: leader hangs without a probe": {
		prepare: templateWith(func(t *corev1.PodTemplateSpec) { t.Spec.Containers[0].ReadinessProbe = nil }),
		strike:  func(p *person) { p.signals(0, syscall.SIGSTOP) }, cause: "MemberHangs", actions: restarted,
	},
	"member: cut off": {
		strike: func(p *person) { p.inNetworkOf(2, dropPeers) }, cause: "MemberCutOff", actions: restarted, inRollout: true,
	},
	"member: all cut off": {
		strike: func(p *person) { p.inNetworkOf(1, dropPeers); p.inNetworkOf(2, dropPeers) },
		needs: []need{{hintFor(diagnosis.CutOff), func(p *person) {
			p.inNetworkOf(1, "delete table inet cut")
			p.inNetworkOf(2, "delete table inet cut")
		}}},
		cause: "MemberCutOff", words: []string{"no quorum"}, actions: []string{"RepairNetwork"},
	},
	"member: out of memory": {
		prepare: withStartScript, strike: crashesWith(1, "touch large"), cause: "OutOfMemory", actions: []string{"RaiseMemory"},
	},
	"member: script fails": {
		prepare: withStartScript, strike: crashesWith(1, "echo the vault is sealed >error"),
		needs: []need{{hintFor(diagnosis.Crashes), func(p *person) { p.onVolume(1, "rm error") }}},
		cause: "Crashes", words: []string{"vault is sealed"}, actions: []string{"RepairContainer"}, inRollout: true,
	},

	"pod: two edited": {
		ordered: true,
		strike: func(p *person) {
			p.types("kubectl set image pod/etcd-1 pod/etcd-2 etcd=gone.invalid/etcd:v3.6.16")
			p.sees("no quorum", "cause: etcd-1", "also: etcd-2")
			p.checkContains(p.plugin("status"), "no quorum")
			p.checkContains(p.plugin("plan"), "no quorum")
		},
		cause: "PodEdited", actions: restarted,
	},
	"pod: registry gone": {
		strike: func(p *person) {
			p.types("kubectl set image pod/etcd-0 pod/etcd-1 pod/etcd-2 etcd=gone.invalid/etcd:v3.6.16")
			p.sees("no quorum")
			changes(etcdset.WithEnv("MIRROR", "yes"))(p)
		},
		cause: "ImageMissing", words: []string{"delete pod"},
	},
	"pod: left over by a scale-down": {
		replicas: 5, ordered: true,
		prepare: func(s *testbed) func(*appsv1.StatefulSet) {
			return etcdset.Template(withBackupTo(s.createStore("first")))
		},
		strike: func(p *person) {
			p.writesOnlyTo(0)
			p.kubectl("patch", "service", "first", "--patch", `{"spec":{"selector":{"app":"gone"}}}`)
			p.waitFor("a sidecar stays Ready", func(v observer.View) bool { return !v.Pods[0].Up() })
			p.administers("member remove " + p.idOf(4))
			p.administers("member remove " + p.idOf(3))
			p.types("kubectl scale statefulset etcd --replicas=3")
			changes(withBackupTo(p.createStore("second")))(p)
		},
		words: []string{"delete pod etcd-3 etcd-4"},
	},
	"pod: finalizer": {
		strike: func(p *person) {
			p.setFinalizers("etcd-1", "example.com/held")
			p.types("kubectl delete pod etcd-1 --wait=false")
		},
		cause: "PodHeld", words: []string{"finalizer example.com/held"}, actions: []string{"RemoveFinalizer"}, inRollout: true,
	},
	"pod: label lost": {
		strike: typed("kubectl label pod etcd-1 app-"), cause: "PodDisowned", actions: []string{"RestoreLabels"}, inRollout: true,
	},
	"pod: quota": {
		strike: typed("kubectl create quota few --hard=pods=2 && kubectl delete pod etcd-1"),
		needs:  []need{{hintFor(diagnosis.NotCreated), typed("kubectl delete quota few")}},
		cause:  "PodNotCreated", words: []string{"quota: few"}, actions: []string{"AllowCreation"}, inRollout: true,
	},
	"pod: Secret deleted": {
		prepare: func(s *testbed) func(*appsv1.StatefulSet) {
			s.kubectl("create", "secret", "generic", "extra")
			return etcdset.Template(withSecret("extra"))
		},
		strike: typed("kubectl delete secret extra && kubectl delete pod etcd-1"),
		needs:  []need{{hintFor(diagnosis.SetUpFails), typed("kubectl create secret generic extra")}},
		cause:  "SetUpFails", words: []string{`"extra" not found`}, actions: []string{"SupplyObject"}, inRollout: true,
	},

	"volume: no permission": {
		prepare: templateWith(func(t *corev1.PodTemplateSpec) {
			restricted(t)
			t.Spec.SecurityContext.FSGroup = t.Spec.SecurityContext.RunAsUser
		}),
		strike: crashesWith(1, "chmod 0 data/member/snap/db"),
		needs:  []need{{hintFor(diagnosis.VolumeUnusable), func(p *person) { p.onVolume(1, "chmod 600 data/member/snap/db") }}},
		cause:  "VolumeUnusable", words: []string{"permission denied"}, actions: []string{"RepairVolume"},
	},
	"volume: claim deleted": {
		strike: typed("kubectl delete pvc data-etcd-1 --wait=false && kubectl delete pod etcd-1"),
		cause:  "DataDamaged", actions: replaced, deletes: []int{1},
	},
	"volume: claim deleted under its pod": {
		strike: typed("kubectl delete pvc data-etcd-1 --wait=false"),
		cause:  "ClaimDeleted", actions: []string{"RetainVolume", "RebindVolume"}, deletes: []int{1},
	},
	"volume: claim not bound": {
		prepare: withHostVolume,
		strike: typed(`kubectl get pvc data-etcd-1 -o json | kubectl patch --local -f - --type=merge -o json \
			-p '{"metadata":{"annotations":null},"spec":{"volumeName":null}}' >claim.json
			kubectl scale statefulset etcd --replicas=0; kubectl replace --force -f claim.json; kubectl scale statefulset etcd --replicas=3`),
		needs: []need{{hintFor(diagnosis.VolumeOutOfReach), func(p *person) { p.createHostVolume(p.namespace+"-again", "data-etcd-1") }}},
		cause: "VolumeOutOfReach", actions: []string{"SupplyVolume"}, deletes: []int{1},
	},

	"node: gone": {
		prepare: withHostVolume, strike: func(p *person) { p.pinsVolume(corev1.LabelHostname, "gone") },
		cause: "VolumeLost", actions: replaced, deletes: []int{1}, inRollout: true,
	},
	"node: zone empty": {
		prepare: withHostVolume, strike: func(p *person) { p.pinsVolume(p.zoneLabel(), "b") },
		needs: []need{{hintFor(diagnosis.VolumeOutOfReach), func(p *person) { p.types("kubectl label nodes --all " + p.zoneLabel() + "=b") }}},
		cause: "VolumeOutOfReach", words: []string{"zone in (b)"}, actions: []string{"SupplyNode"}, inRollout: true,
	},
	"node: cordoned": {
		alone: true, prepare: withHostVolume,
		strike: func(p *person) {
			node := p.observer.Pod(1).Node
			p.Cleanup(func() { p.kubectl("uncordon", node) })
			p.kubectl("cordon", node)
			p.pinsVolume(corev1.LabelHostname, node)
		},
		cause: "VolumeOutOfReach", actions: []string{"UncordonNode"},
	},
	"node: off": {
		alone: true, prepare: func(*testbed) func(*appsv1.StatefulSet) { return etcdset.OnePodPerNode },
		strike: func(p *person) { p.switchesNodeOf(1, "power-off") },
		needs:  []need{{hintFor(diagnosis.NodeDown), func(p *person) { p.switchesNodeOf(1, "power-on") }}},
		cause:  "NodeDown", actions: []string{"SupplyNode"},
	},

	"probe: slow start": {
		prepare: withStartScript,
		strike: func(p *person) {
			p.onVolume(2, "touch slow")
			p.types("kubectl rollout restart statefulset etcd")
		},
		needs: []need{{"startupProbe", changes(withStartupProbe)}},
		cause: "ProbeFails", words: []string{"Liveness probe failed"}, actions: []string{"RepairProbe"},
	},
	"probe: wrong path": {
		strike: changes(func(t *corev1.PodTemplateSpec) { t.Spec.Containers[0].ReadinessProbe.HTTPGet.Path = "/redy" }),
		cause:  "TemplateFails", words: []string{"404"}, actions: reverted,
	},

	"template: data moves": {
		strike: changes(withFlags("--data-dir=/var/lib/etcd/other")), words: []string{"all members up", "DataMoves", "rollout undo"},
	},
	"template: no such image": {
		ordered: true, strike: changes(etcdset.ToImage(etcdset.Image("3.6.61"))),
		cause: "TemplateFails", words: []string{"none to spare", "image v3.6.16 -> v3.6.61"}, actions: reverted,
		after: func(p *person) { p.checkContains(p.plugin("history"), "image v3.6.16 -> v3.6.61") },
	},
	"template: wrong flag": {
		strike: changes(withFlags("--feature-gates=Foo=true")),
		cause:  "TemplateFails", words: []string{"unrecognized feature gate"}, actions: reverted,
	},
}
