package roll_test

import (
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// withSilentMember has two members that serve, and in etcd-2 one that has stopped answering a minute ago.
func withSilentMember() (f diagnosis.Facts) {
	f.Now = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	f.Set = snapshot.Set{Name: "etcd", Namespace: "db", Replicas: 3, Partition: 3, Strategy: snapshot.RollingUpdate}
	f.Template.Data = snapshot.Persistent
	list, at := []snapshot.Peer{{ID: 1}, {ID: 2, URLs: "http://etcd-1:2380"}, {ID: 3, Name: "etcd-2"}}, snapshot.Sample{Revision: 50}
	for _, p := range list {
		f.Pods = append(f.Pods, snapshot.Pod{Exists: true, Owned: true, Ready: true, Started: f.Now.Add(-time.Hour)})
		f.Members = append(f.Members, snapshot.Member{
			Reached: true, Read: snapshot.Yes, ID: p.ID, Leader: 1, Cluster: 9, Peers: list, First: at, Last: at,
		})
	}
	f.Pods[2].Ready, f.Pods[2].ReadyChanged, f.Members[2] = false, f.Now.Add(-time.Minute), snapshot.Member{Problem: snapshot.TimedOut}
	return f
}

// Case ET-16 in test/checks/cases.
func TestARestartIsOfferedOnlyIfItCostsNothing(t *testing.T) {
	const missesThird = `{"msg":"prober detected unhealthy status","remote-peer-id":"3"}`
	for name, test := range map[string]struct {
		change  func(*diagnosis.Facts)
		offered bool
	}{
		"it hangs":                   {func(*diagnosis.Facts) {}, true},
		"the leader has lost it too": {func(f *diagnosis.Facts) { f.Pods[2].Ready, f.LeaderMisses = true, diagnosis.MissedPeers(missesThird) }, true},
		"only we cannot reach it":    {func(f *diagnosis.Facts) { f.Pods[2].Ready = true }, false},
		"it refuses our login":       {func(f *diagnosis.Facts) { f.Members[2].Problem = snapshot.Unauthenticated }, false},
		"it still starts":            {func(f *diagnosis.Facts) { f.Pods[2].ReadyChanged = f.Pods[2].Started }, false},
		"its vote may be needed":     {func(f *diagnosis.Facts) { f.Members[1].Read = snapshot.No }, false},
		"its data would go":          {func(f *diagnosis.Facts) { f.Template.Data = snapshot.Ephemeral }, false},
		"its claim is being deleted": {func(f *diagnosis.Facts) { f.Snapshot.Claims.Deleted = []snapshot.DeletedClaim{2: {Name: "data"}} }, false},
		"a hook removes the member":  {func(f *diagnosis.Facts) { f.Template.Risks = []snapshot.Risk{{What: "preStop"}} }, false},
		"it defragments":             {func(f *diagnosis.Facts) { f.Members[2].Defragments = true }, false},
		"it would get a refused template": {func(f *diagnosis.Facts) {
			f.Set.Strategy, f.Set.UpdateRevision, f.Template.Flags, f.Template.Version = snapshot.OnDelete, "new", []string{"enable-v2"}, "3.6.16"
		}, false},
	} {
		f := withSilentMember()
		test.change(&f)
		f.Deletion = roll.Observed{Snapshot: f.Snapshot}.DeletionFacts()
		if found := diagnosis.Join(f).Troubles(); (found[0].Remedy.Command == "kubectl -n db delete pod etcd-2") != test.offered {
			t.Errorf("%s: %+v", name, found[0].Remedy)
		}
	}
}

func TestTheLogShowsWhyAMemberNeverAnswers(t *testing.T) {
	const waits = `{"level":"warn","msg":"failed to publish local member to cluster through raft"}`
	for start, want := range map[string]diagnosis.Cause{
		`{"cluster-id":"9","local-member-id":"2"}`:                                  diagnosis.Diverged,
		`{"msg":"restarting local member","cluster-id":"a7"}`:                       diagnosis.Diverged,
		`{"msg":"kvstore restored","current-rev":51}`:                               diagnosis.Diverged,
		`{"msg":"raft.node: 3 elected leader 1 at term 4"}`:                         diagnosis.NotFollowing,
		`{"cluster-id":"9"}` + "\n" + `{"msg":"kvstore restored","current-rev":50}`: diagnosis.CutOff,
	} {
		f := withSilentMember()
		f.Pods[2].ReadyChanged, f.Runs = f.Pods[2].Started, map[string]diagnosis.Run{"etcd-2": diagnosis.ReadRun(start, waits)}
		c := diagnosis.Join(f)
		if first := append(c.Findings(), c.Troubles()...)[0]; first.Cause != want || first.Remedy.Risk != diagnosis.Harmless {
			t.Errorf("%s: %s, %+v", start, first.Cause, first.Remedy)
		}
	}
}

func TestLeadersThatCrashOnASurvivorAreNotTheOnesToKeep(t *testing.T) {
	f, crash := withSilentMember(), diagnosis.ReadLog("panic: need non-empty snapshot")
	clear(f.Members)
	f.Failures, f.Runs = map[string]diagnosis.Failure{"etcd-0": crash, "etcd-1": crash}, map[string]diagnosis.Run{"etcd-2": {Revision: 129}}
	if found := diagnosis.Join(f).Findings(); len(found) != 1 || found[0].Subject != "etcd-2" || found[0].Remedy.Action != diagnosis.ChooseCopy {
		t.Error(found)
	}
}

func TestAFaultIsNamedWhileItsMemberStillServes(t *testing.T) {
	const old, moved = "http://0.0.0.0:2380", "http://0.0.0.0:2390"
	for signs, want := range map[diagnosis.Signs]string{
		{PeerURL: "http://etcd-1:2390", PeerListeners: moved}:             "etcdctl member update 2 --peer-urls=http://etcd-1:2390",
		{PeerURL: "http://etcd-1:2390", PeerListeners: old + "," + moved}: "",
		{PeerURL: "http://etcd-1:2380", PeerListeners: moved}:             "",
		{PeerURL: "http://other:2390", PeerListeners: moved}:              "",
		{PeerURL: "http://etcd-1:2390;id", PeerListeners: moved}:          "",
	} {
		f := withSilentMember()
		f.Signs = map[string]diagnosis.Signs{"etcd-1": signs}
		if got := append(diagnosis.Join(f).Hazards(), diagnosis.Finding{})[0].Remedy.Command; got != want {
			t.Errorf("%+v: %q, want %q", signs, got, want)
		}
	}
}

func TestUnguardedRestartsForANewCAAreLeftToTheRunbook(t *testing.T) {
	f := withSilentMember()
	f.Signs = map[string]diagnosis.Signs{"etcd-0": {NewCA: diagnosis.NewCA{Source: "Secret tls"}}}
	if notes := diagnosis.Join(f).Notes(); len(notes) != 1 || notes[0].Command != "" || !strings.Contains(notes[0].Text, "#etcd-has-an-outdated-ca") {
		t.Error(notes)
	}
}

func TestASlowVolumeOrReadinessGateBlamesOnlyAChangeThatCanExplainIt(t *testing.T) {
	volume := func(f *diagnosis.Facts) {
		f.Signs = map[string]diagnosis.Signs{"etcd-2": {SetUp: `MountVolume.NewMounter initialization failed for volume "pv-2"`}}
	}
	gate := func(f *diagnosis.Facts) { f.Pods[2].SidecarFails, f.Members[2] = true, f.Members[1] }
	for _, test := range []struct {
		fault       func(*diagnosis.Facts)
		changed     string
		wantsRevert bool
	}{
		{volume, ".spec.nodeSelector.pool", false},
		{volume, ".spec.securityContext.fsGroup", true},
		{gate, ".spec.nodeSelector.pool", false},
		{gate, ".spec.readinessGates[0].conditionType", true},
	} {
		f := withSilentMember()
		f.Set.UpdateRevision, f.Changed, f.Rollout = "new", []string{test.changed}, diagnosis.Rollout{Base: "old", Halted: true}
		f.Pods[0].Revision, f.Pods[1].Revision, f.Pods[2].Revision, f.Pods[2].Started = "old", "old", "new", time.Time{}
		test.fault(&f)
		remedy := diagnosis.Join(f).Troubles()[0].Remedy
		if (remedy.Action == diagnosis.RevertTemplate) != test.wantsRevert || strings.Contains(remedy.Text, "readyTimeoutSeconds") == test.wantsRevert {
			t.Errorf("%s: %+v", test.changed, remedy)
		}
	}
}
