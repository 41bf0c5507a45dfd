package diagnosis

import (
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// withSilentMember has two members that serve, and in etcd-2 one that has stopped answering a minute ago.
func withSilentMember() (f Facts) {
	f.Now = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	f.Set = guard.Set{Name: "etcd", Namespace: "db", Replicas: 3, Partition: 3, Strategy: guard.RollingUpdate}
	f.Template.Data = guard.Persistent
	list, at := []guard.Peer{{ID: 1}, {ID: 2, URLs: "http://etcd-1:2380"}, {ID: 3, Name: "etcd-2"}}, guard.Sample{Revision: 50}
	for _, p := range list {
		f.Pods = append(f.Pods, guard.Pod{Exists: true, Owned: true, Ready: true, Started: f.Now.Add(-time.Hour)})
		f.Members = append(f.Members, guard.Member{
			Reached: true, Read: guard.Yes, ID: p.ID, Leader: 1, Cluster: 9, Peers: list, First: at, Last: at,
		})
	}
	f.Pods[2].Ready, f.Pods[2].ReadyChanged, f.Members[2] = false, f.Now.Add(-time.Minute), guard.Member{Problem: guard.TimedOut}
	return f
}

// Case ET-16 in test/cases.
func TestARestartIsOfferedOnlyIfItCostsNothing(t *testing.T) {
	const missesThird = `{"msg":"prober detected unhealthy status","remote-peer-id":"3"}`
	for name, test := range map[string]struct {
		change  func(*Facts)
		offered bool
	}{
		"it hangs":                   {func(*Facts) {}, true},
		"the leader has lost it too": {func(f *Facts) { f.Pods[2].Ready, f.LeaderMisses = true, MissedPeers(missesThird) }, true},
		"only we cannot reach it":    {func(f *Facts) { f.Pods[2].Ready = true }, false},
		"it refuses our login":       {func(f *Facts) { f.Members[2].Problem = guard.Unauthenticated }, false},
		"it still starts":            {func(f *Facts) { f.Pods[2].ReadyChanged = f.Pods[2].Started }, false},
		"its vote may be needed":     {func(f *Facts) { f.Members[1].Read = guard.No }, false},
		"its data would go":          {func(f *Facts) { f.Template.Data = guard.Ephemeral }, false},
		"its claim is being deleted": {func(f *Facts) { f.Snapshot.Claims.Deleted = []guard.DeletedClaim{2: {Name: "data"}} }, false},
		"a hook removes the member":  {func(f *Facts) { f.Template.Risks = []guard.Risk{{What: "preStop"}} }, false},
		"it defragments":             {func(f *Facts) { f.Members[2].Defragments = true }, false},
		"it would get a refused template": {func(f *Facts) {
			f.Set.Strategy, f.Set.UpdateRevision, f.Template.Flags, f.Template.Version = guard.OnDelete, "new", []string{"enable-v2"}, "3.6.16"
		}, false},
	} {
		f := withSilentMember()
		test.change(&f)
		f.Deletion = roll.Observed{Snapshot: f.Snapshot}.DeletionFacts()
		if found := Join(f).Troubles(); (found[0].Remedy.Command == "kubectl -n db delete pod etcd-2") != test.offered {
			t.Errorf("%s: %+v", name, found[0].Remedy)
		}
	}
}

func TestTheLogShowsWhyAMemberNeverAnswers(t *testing.T) {
	const waits = `{"level":"warn","msg":"failed to publish local member to cluster through raft"}`
	for start, want := range map[string]Cause{
		`{"cluster-id":"9","local-member-id":"2"}`:                                  Diverged,
		`{"msg":"restarting local member","cluster-id":"a7"}`:                       Diverged,
		`{"msg":"kvstore restored","current-rev":51}`:                               Diverged,
		`{"msg":"raft.node: 3 elected leader 1 at term 4"}`:                         NotFollowing,
		`{"cluster-id":"9"}` + "\n" + `{"msg":"kvstore restored","current-rev":50}`: CutOff,
	} {
		f := withSilentMember()
		f.Pods[2].ReadyChanged, f.Runs = f.Pods[2].Started, map[string]Run{"etcd-2": ReadRun(start, waits)}
		c := Join(f)
		if first := append(c.Findings(), c.Troubles()...)[0]; first.Cause != want || first.Remedy.Risk != Harmless {
			t.Errorf("%s: %s, %+v", start, first.Cause, first.Remedy)
		}
	}
}

func TestLeadersThatCrashOnASurvivorAreNotTheOnesToKeep(t *testing.T) {
	f, crash := withSilentMember(), ReadLog("panic: need non-empty snapshot")
	clear(f.Members)
	f.Failures, f.Runs = map[string]Failure{"etcd-0": crash, "etcd-1": crash}, map[string]Run{"etcd-2": {Revision: 129}}
	if found := Join(f).Findings(); len(found) != 1 || found[0].Subject != "etcd-2" || found[0].Remedy.Action != ChooseCopy {
		t.Error(found)
	}
}

func TestAFaultIsNamedWhileItsMemberStillServes(t *testing.T) {
	const old, moved = "http://0.0.0.0:2380", "http://0.0.0.0:2390"
	for signs, want := range map[Signs]string{
		{PeerURL: "http://etcd-1:2390", PeerListeners: moved}:             "etcdctl member update 2 --peer-urls=http://etcd-1:2390",
		{PeerURL: "http://etcd-1:2390", PeerListeners: old + "," + moved}: "",
		{PeerURL: "http://etcd-1:2380", PeerListeners: moved}:             "",
		{PeerURL: "http://other:2390", PeerListeners: moved}:              "",
		{PeerURL: "http://etcd-1:2390;id", PeerListeners: moved}:          "",
	} {
		f := withSilentMember()
		f.Signs = map[string]Signs{"etcd-1": signs}
		if got := append(Join(f).Hazards(), Finding{})[0].Remedy.Command; got != want {
			t.Errorf("%+v: %q, want %q", signs, got, want)
		}
	}
}

func TestUnguardedRestartsForANewCAAreLeftToTheRunbook(t *testing.T) {
	f := withSilentMember()
	f.Signs = map[string]Signs{"etcd-0": {NewCA: NewCA{Source: "Secret tls"}}}
	if notes := Join(f).Notes(); len(notes) != 1 || notes[0].Command != "" || !strings.Contains(notes[0].Text, "#etcd-has-an-outdated-ca") {
		t.Error(notes)
	}
}
