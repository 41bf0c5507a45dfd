package kubectl

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes/fake"
	clienttesting "k8s.io/client-go/testing"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/etcd/members"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// disk is what a volume really holds. The zero value is empty.
type disk struct {
	member     snapshot.ID
	history    int // 0 has the user's writes
	revision   int64
	rot        int  // 0 if no byte has changed
	unreadable bool // etcd cannot start on it
	alone      bool // a cluster of its own
}

func (d disk) isGood() bool { return d == disk{member: d.member, revision: 90, alone: d.alone} }

// place is a pod with its claim.
type place struct {
	disk
	claim, pod int // their UIDs
	down       bool
	stranded   bool
	template   string // the revision of the pod; "" is the old one
	unbound    bool   // the claim waits for its provisioner
}

// dataWorld is an etcd whose members react to the commands. It knows which copies are good, which the commands cannot
// see. It fails the test if one of them deletes the last good copy, or the claim of a listed voter. It needs the
// clock of synctest.
type dataWorld struct {
	testMembers
	t       *testing.T
	places  []place
	list    []snapshot.Peer
	leader  int // -1 without a quorum
	version string
	serial  int

	hashesFail  bool
	hashed      int      // how often a command has compared the members
	hashesOf    [5]int   // by place
	refusals    [5]error // by place: its answer to a change of the members
	deleted     []int    // the places whose claims a command has deleted
	afterChange func()   // by a command
	afterHash   func()
	interrupt   func()
	crashesAt   time.Time // until then, no pod shows that its member cannot run
	editPod     func(i int, pod *corev1.Pod)
	volumes     map[string]string // by the name of the claim
}

func peerURL(i int) string { return fmt.Sprintf("http://etcd-%d.etcd:2380", i) }

// newDataWorld has healthy members, of which the first leads.
func newDataWorld(t *testing.T, size int) *dataWorld {
	w := &dataWorld{t: t, version: "3.6.16", serial: 0x100, list: peers(size), afterChange: func() {}, afterHash: func() {}}
	w.editPod = func(int, *corev1.Pod) {}
	var founders []string
	for i := range size {
		w.list[i].URLs = peerURL(i)
		w.places = append(w.places, place{disk: disk{member: memberID(i), revision: 90}, claim: w.next(), pod: w.next()})
		founders = append(founders, w.list[i].Name+"="+peerURL(i))
	}
	joins := func(set *appsv1.StatefulSet) {
		withArguments("--name=$(POD)", "--initial-advertise-peer-urls=http://$(POD).etcd:2380",
			"--initial-cluster-state=existing", "--initial-cluster="+strings.Join(founders, ","))(set)
		ownName := &corev1.EnvVarSource{FieldRef: &corev1.ObjectFieldSelector{FieldPath: "metadata.name"}}
		set.Spec.Template.Spec.Containers[0].Env = []corev1.EnvVar{{Name: "POD", ValueFrom: ownName}}
		set.Spec.Template.Spec.NodeName = ""
		set.Spec.PodManagementPolicy = appsv1.ParallelPodManagement
		*set.Spec.Replicas, *set.Spec.UpdateStrategy.RollingUpdate.Partition = int32(size), int32(size)
		set.Status.Replicas, set.Status.UpdatedReplicas = int32(size), int32(size)
	}
	w.testCluster = newTestCluster()
	// This client tracks no field managers, which would take most of the time.
	w.client = fake.NewSimpleClientset(newStatefulSet(markConverged, joins), revision(oldRevision, 1, joins), volumeOnNode("gone"))
	w.client.PrependReactor("*", "pods", w.onPods)
	w.client.PrependReactor("*", "persistentvolumeclaims", w.onClaims)
	w.client.PrependReactor("patch", "statefulsets", func(a clienttesting.Action) (bool, runtime.Object, error) {
		if a.(clienttesting.PatchActionImpl).PatchOptions.DryRun != nil {
			return true, w.storedSet(), nil
		}
		w.changed()
		return false, nil, nil
	})
	return w
}

func volumeOnNode(node string) *corev1.PersistentVolume {
	onNode := corev1.NodeSelectorRequirement{Key: corev1.LabelHostname, Operator: corev1.NodeSelectorOpIn, Values: []string{node}}
	terms := []corev1.NodeSelectorTerm{{MatchExpressions: []corev1.NodeSelectorRequirement{onNode}}}
	return &corev1.PersistentVolume{
		ObjectMeta: metav1.ObjectMeta{Name: "local"},
		Spec:       corev1.PersistentVolumeSpec{NodeAffinity: &corev1.VolumeNodeAffinity{Required: &corev1.NodeSelector{NodeSelectorTerms: terms}}},
	}
}

func (w *dataWorld) next() int { w.serial++; return w.serial }

func (w *dataWorld) entry(i int) *snapshot.Peer {
	return lookup.Find(w.list, func(p snapshot.Peer) bool { return p.URLs == peerURL(i) })
}

func (w *dataWorld) remove(i int) {
	w.list = slices.DeleteFunc(w.list, func(p snapshot.Peer) bool { return p.URLs == peerURL(i) })
}

func (w *dataWorld) add(url string, learner bool) {
	w.list = append(w.list, snapshot.Peer{ID: snapshot.ID(w.next()), URLs: url, Learner: learner})
}

func (w *dataWorld) repairByHand(i int) {
	w.remove(i)
	w.places[i].disk = disk{}
	w.add(peerURL(i), false)
	w.settle()
}

func (w *dataWorld) raiseAlarm(id snapshot.ID) {
	w.alarms = append(w.alarms, snapshot.Alarm{Member: id, Kind: snapshot.AlarmCorrupt, Text: "CORRUPT"})
}

// log is that of a member that does not run, or "".
func (w *dataWorld) log(i int) string {
	switch p, entry := w.places[i], w.entry(i); {
	case p.down || p.stranded:
		return "killed"
	case p.unreadable:
		return `{"level":"panic","msg":"failed to open database","error":"invalid database"}`
	case p.alone:
	case p.member == 0 && (entry == nil || entry.Name == ""):
		return `{"level":"fatal","msg":"discovery failed","error":"member count is unequal"}`
	case p.member == 0:
		return "panic: tocommit(100) is out of range [lastIndex(0)]. Was the raft log corrupted, truncated, or lost?"
	case entry == nil || entry.ID != p.member:
		return fmt.Sprintf(`{"level":"info","msg":"kvstore restored","current-rev":%d}
{"level":"warn","msg":"server error","error":"the member has been permanently removed from the cluster"}`, p.revision)
	}
	return ""
}

// settle elects a leader, and lets new members copy its data.
func (w *dataWorld) settle() {
	var voting []int
	for i, p := range w.places {
		if w.log(i) == "" && !p.alone && !w.entry(i).Learner {
			voting = append(voting, i)
		}
	}
	voters := slices.DeleteFunc(slices.Clone(w.list), func(p snapshot.Peer) bool { return p.Learner })
	if len(voting) <= len(voters)/2 {
		w.leader = -1
		return
	}
	if !slices.Contains(voting, w.leader) {
		w.leader = voting[0]
	}
	for i := range w.places {
		p, entry := &w.places[i], w.entry(i)
		canStart := p.disk == disk{} && !p.down && !p.stranded
		if canStart && entry != nil && entry.Name == "" {
			p.disk = w.places[w.leader].disk
			p.member, entry.Name = entry.ID, fmt.Sprint("etcd-", i)
		}
	}
}

func (w *dataWorld) changed() {
	w.settle()
	w.afterChange()
	w.settle()
}

// crashing gives the log as the container's last message, because the fake client has no logs.
func crashing(exitCode int32, log string) func(*corev1.Pod) {
	return func(p *corev1.Pod) {
		p.Status.Conditions[0].Status = corev1.ConditionFalse
		p.Status.ContainerStatuses[0] = corev1.ContainerStatus{
			Name: "etcd", RestartCount: 3,
			State:                corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "CrashLoopBackOff"}},
			LastTerminationState: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: exitCode, Message: log}},
		}
	}
}

func (w *dataWorld) podAt(i int) *corev1.Pod {
	pod := newPod(i, cmp.Or(w.places[i].template, oldRevision))
	pod.UID = types.UID(fmt.Sprint(w.places[i].pod))
	pod.Spec.NodeName = fmt.Sprint("node-", i)
	w.editPod(i, pod)
	if w.places[i].stranded {
		pod.Spec.NodeName = ""
		unscheduled := corev1.PodCondition{Type: corev1.PodScheduled, Status: corev1.ConditionFalse}
		pod.Status = corev1.PodStatus{Phase: corev1.PodPending, Conditions: []corev1.PodCondition{unscheduled}}
	} else if log := w.log(i); log != "" && !time.Now().Before(w.crashesAt) {
		crashing(0, log)(pod)
	}
	return pod
}

// storedSet does not go through the client, which is locked while a reactor runs.
func (w *dataWorld) storedSet() *appsv1.StatefulSet {
	set, err := w.client.Tracker().Get(appsv1.SchemeGroupVersion.WithResource("statefulsets"), "db", "etcd")
	if err != nil {
		w.t.Fatal(err)
	}
	return set.(*appsv1.StatefulSet)
}

func (w *dataWorld) revisionOfNewPods() string {
	set := w.storedSet()
	if set.Spec.UpdateStrategy.Type == appsv1.OnDeleteStatefulSetStrategyType {
		return set.Status.UpdateRevision
	}
	return set.Status.CurrentRevision
}

func ordinalOf(name string) int { return int(name[len(name)-1] - '0') }

func (w *dataWorld) onPods(action clienttesting.Action) (bool, runtime.Object, error) {
	switch a := action.(type) {
	case clienttesting.ListActionImpl:
		list := &corev1.PodList{}
		for i := range w.places {
			list.Items = append(list.Items, *w.podAt(i))
		}
		return true, list, nil
	case clienttesting.GetActionImpl:
		if i := ordinalOf(a.Name); i < len(w.places) {
			return true, w.podAt(i), nil
		}
	case clienttesting.DeleteActionImpl:
		if a.DeleteOptions.DryRun == nil {
			w.places[ordinalOf(a.Name)].pod = w.next()
			w.places[ordinalOf(a.Name)].template = w.revisionOfNewPods()
			w.changed()
		}
		return true, nil, nil
	}
	return false, nil, nil
}

func (w *dataWorld) onClaims(action clienttesting.Action) (bool, runtime.Object, error) {
	name := action.(clienttesting.GetAction).GetName()
	i := ordinalOf(name)
	if a, deletes := action.(clienttesting.DeleteActionImpl); deletes && a.DeleteOptions.DryRun == nil {
		if entry := w.entry(i); entry != nil && !entry.Learner {
			w.t.Errorf("%s is the claim of a listed voter", name)
		}
		if w.places[i].isGood() && w.goodCopies() == 1 {
			w.t.Errorf("%s has the last good copy: %+v", name, w.places)
		}
		w.places[i], w.deleted = place{claim: w.next(), pod: w.places[i].pod}, append(w.deleted, i)
	}
	claim := &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Name: name, UID: types.UID(fmt.Sprint(w.places[i].claim))}}
	claim.Spec.VolumeName = w.volumes[name]
	if w.places[i].unbound {
		claim.Annotations = map[string]string{"volume.kubernetes.io/storage-provisioner": "csi.example"}
	} else if w.places[i].stranded {
		claim.Spec.VolumeName = "local"
	}
	return true, claim, nil
}

func (w *dataWorld) goodCopies() int {
	return len(slices.DeleteFunc(slices.Clone(w.places), func(p place) bool { return !p.isGood() }))
}

func (w *dataWorld) Probe(context.Context, []etcd.Endpoint, etcd.Credentials) etcd.Reading {
	r := etcd.Reading{Commit: 100, Auth: snapshot.No, AlarmsRead: snapshot.Yes, Alarms: slices.Clone(w.alarms)}
	for i, p := range w.places {
		at := snapshot.Sample{Applied: 100, Revision: p.revision}
		m := snapshot.Member{Reached: true, ID: p.member, Cluster: 77, Term: 5, Version: w.version, First: at, Last: at, Peers: slices.Clone(w.list)}
		switch {
		case w.log(i) != "":
			m = snapshot.Member{Problem: snapshot.Unreachable}
		case p.alone:
			m.Cluster += snapshot.ID(p.history) // --force-new-cluster keeps the ID
			m.Leader, m.Read, m.Peers = m.ID, snapshot.Yes, []snapshot.Peer{{ID: m.ID, URLs: peerURL(i)}}
		case w.leader < 0:
		case w.entry(i).Learner:
			m.Leader, m.Learner, m.Peers = w.places[w.leader].member, true, nil
		default:
			m.Leader, m.Read = w.places[w.leader].member, snapshot.Yes
		}
		r.Members = append(r.Members, m)
	}
	return r
}

func (w *dataWorld) Hashes(_ context.Context, endpoints []etcd.Endpoint, _ etcd.Credentials) map[snapshot.ID]snapshot.Hash {
	defer w.afterHash()
	w.hashed++
	hashes := map[snapshot.ID]snapshot.Hash{}
	for _, e := range endpoints {
		w.hashesOf[e.Index]++
		p := w.places[e.Index]
		h := snapshot.Hash{Revision: p.revision, Keys: int64(p.history)}
		if w.hashesFail {
			h.Compacted = int64(e.Index)
		}
		h.Sum = crc32.ChecksumIEEE(fmt.Append(nil, h, p.rot))
		hashes[p.member] = h
	}
	return hashes
}

func (w *dataWorld) Administer(_ context.Context, e etcd.Endpoint, _ etcd.Credentials, request any) error {
	if w.leader < 0 {
		return errors.New("no leader")
	}
	switch request.(type) {
	case *pb.MemberAddRequest, *pb.MemberRemoveRequest:
		if err := w.refusals[e.Index]; err != nil {
			return err
		}
	}
	defer w.changed()
	has := func(id uint64) func(snapshot.Peer) bool {
		return func(p snapshot.Peer) bool { return p.ID == snapshot.ID(id) }
	}
	switch r := request.(type) {
	case *pb.MoveLeaderRequest:
		w.leader = slices.IndexFunc(w.places, func(p place) bool { return p.member == snapshot.ID(r.TargetID) })
	case *pb.MemberRemoveRequest:
		if w.places[w.leader].member == snapshot.ID(r.ID) {
			w.t.Error("the removal of the leader causes an election")
		}
		w.list = slices.DeleteFunc(w.list, has(r.ID))
	case *pb.MemberAddRequest:
		w.add(r.PeerURLs[0], r.IsLearner)
	case *pb.MemberPromoteRequest:
		lookup.Find(w.list, has(r.ID)).Learner = false
	case *pb.AlarmRequest:
		w.alarms = slices.DeleteFunc(w.alarms, func(a snapshot.Alarm) bool { return a.Member == snapshot.ID(r.MemberID) })
	}
	return nil
}

// types runs a command of the plugin, and returns its exit code and all that it has printed.
func (w *dataWorld) types(line string) (int, string) {
	w.settle()
	w.out.Reset()
	cli := w.cli()
	cluster, _ := cli.Connect()
	cluster.Members = func(snapshot.Limits) members.API { return w }
	cli.Connect = func() (*plugin.Cluster, error) { return cluster, nil }
	ctx, cancel := context.WithTimeout(w.t.Context(), 15500*time.Millisecond) // between two looks of replace-member
	defer cancel()
	w.interrupt = cancel
	code, failure := runCLI(ctx, cli, strings.Fields(strings.TrimPrefix(line, "kubectl etcdroll"))...)
	return code, w.out.String() + failure
}

// expects runs a command, and checks its exit code and some of its words.
func (w *dataWorld) expects(line string, code int, words ...string) {
	w.t.Helper()
	got, text := w.types(line)
	if got != code || slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(text, word) }) {
		w.t.Fatalf("%s: exit code %d, want %d and %q:\n%s", line, got, code, words, text)
	}
}

type shownFault struct{ Subject, Cause, Command, Risk string }

// firstFault is that of status, or the zero value.
func (w *dataWorld) firstFault() shownFault {
	var shown struct{ Faults []shownFault }
	if _, text := w.types("status etcd -o json"); json.Unmarshal([]byte(text), &shown) != nil {
		w.t.Fatal(text)
	}
	return append(shown.Faults, shownFault{})[0]
}
