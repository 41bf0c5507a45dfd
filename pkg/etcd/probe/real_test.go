package probe

import (
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

func TestRealClusterPassesEveryGate(t *testing.T) {
	versions, paths := etcdBinaries(t)
	for _, version := range versions {
		t.Run(version, func(t *testing.T) {
			c := startCluster(t, threeTimes(paths[version]), nil)
			r := c.waitUntilHealthy(t, etcd.Credentials{})
			follower := (leaderOf(t, r) + 1) % 3
			wantAllPass(t, judge(r, snapshot.Plan{Pod: follower}, withoutUpgrade(r)))
			if r.Auth != snapshot.No {
				t.Errorf("auth %v, want no", r.Auth)
			}
			for i, m := range r.Members {
				reportsQuota := !strings.HasPrefix(version, "v3.5.")
				if "v"+m.Version != version || m.DBSize <= 0 || (m.Quota > 0) != reportsQuota || m.ReadTook <= 0 || len(m.Peers) != 3 || len(m.ActivePeers) == 0 {
					t.Errorf("member %d: %+v", i, m)
				}
			}
			later := Prober{MetricsOnDemand: true}.Probe(t.Context(), c.endpoints, etcd.Credentials{})
			before := later.Members[follower].ActivePeers
			if later.ReadMetrics(t.Context()); before != nil || len(later.Members[follower].ActivePeers) == 0 {
				t.Errorf("on demand: active peers %v, and then %+v", before, later.Members[follower])
			}
			checkProbeTime(t, c, etcd.Credentials{}, 100*time.Millisecond)
		})
	}
}

// checkProbeTime checks how long the fastest of several probes takes. On a busy machine, it only
// logs the times.
func checkProbeTime(t *testing.T, c *realCluster, credentials etcd.Credentials, limit time.Duration) {
	t.Helper()
	var took []time.Duration
	for range 15 {
		start := time.Now()
		New(snapshot.DefaultLimits()).Probe(t.Context(), c.endpoints, credentials)
		took = append(took, time.Since(start))
	}
	slices.Sort(took)
	t.Logf("probes took %s at best, %s in the middle, %s at worst", took[0], took[len(took)/2], took[len(took)-1])
	if machineIsBusy(t) {
		t.Log("the machine is too busy to judge these times")
	} else if took[0] > limit {
		t.Errorf("the fastest probe took %s, want less than %s", took[0], limit)
	}
}

// machineIsBusy says that many processes wait for a CPU, so that measured times say nothing about etcdroll.
func machineIsBusy(t *testing.T) bool {
	t.Helper()
	text, err := os.ReadFile("/proc/loadavg")
	if err != nil {
		return false
	}
	load, err := strconv.ParseFloat(strings.Fields(string(text))[0], 64)
	return err == nil && load > 4*float64(runtime.NumCPU())
}

func TestRealMoveLeaderIsSeenByEveryMember(t *testing.T) {
	c := startCluster(t, threeTimes(etcdBinary(t, "v3.6")), nil)
	p := newPatientProber()
	before := c.waitUntilHealthy(t, etcd.Credentials{})
	from := leaderOf(t, before)
	to := (from + 1) % 3
	if got := p.Leads(t.Context(), c.endpoints[from], etcd.Credentials{}); got != snapshot.Yes {
		t.Errorf("the leader says that it leads: %v", got)
	}
	start := time.Now()
	if err := p.MoveLeader(t.Context(), c.endpoints[from], etcd.Credentials{}, before.Members[to].ID); err != nil {
		t.Fatal(err)
	}
	t.Logf("the move took %s", time.Since(start))
	after := c.waitUntilHealthy(t, etcd.Credentials{})
	if leaderOf(t, after) != to || after.Members[0].Term != before.Members[0].Term+1 {
		t.Errorf("member %d leads in term %d, want member %d in term %d", leaderOf(t, after), after.Members[0].Term, to, before.Members[0].Term+1)
	}
	if err := p.MoveLeader(t.Context(), c.endpoints[from], etcd.Credentials{}, before.Members[from].ID); !says(err, "not leader") {
		t.Errorf("asking the old leader gives %v", err)
	}
	if err := p.MoveLeader(t.Context(), c.endpoints[to], etcd.Credentials{}, 12345); !says(err, "bad leader transferee") {
		t.Errorf("an unknown member ID gives %v", err)
	}
	if got := p.Leads(t.Context(), c.endpoints[from], etcd.Credentials{}); got != snapshot.No {
		t.Errorf("the old leader says that it leads: %v", got)
	}
}

// The process of the new leader is stopped, so the move times out. When the process runs again, it may still
// become the leader, or the old leader may stay.
// Case ET-03 in test/checks/cases.
func TestRealLeaderIsUncertainAfterAMoveTimesOut(t *testing.T) {
	c := startCluster(t, threeTimes(etcdBinary(t, "v3.6")), nil)
	before := c.waitUntilHealthy(t, etcd.Credentials{})
	from := leaderOf(t, before)
	to := (from + 1) % 3
	c.members[to].signal(t, syscall.SIGSTOP)
	p := newPatientProber()
	p.MoveTimeout = 2 * time.Second
	err := p.MoveLeader(t.Context(), c.endpoints[from], etcd.Credentials{}, before.Members[to].ID)
	if !failedWith(err, snapshot.TimedOut) {
		t.Errorf("error %v, want a timeout", err)
	}
	if got := p.Leads(t.Context(), c.endpoints[from], etcd.Credentials{}); got != snapshot.Yes {
		t.Errorf("after the timeout, the old leader says that it leads: %v, want yes", got)
	}
	c.members[to].signal(t, syscall.SIGCONT)
	after := c.waitUntilHealthy(t, etcd.Credentials{})
	now, newTerms := leaderOf(t, after), after.Members[0].Term-before.Members[0].Term
	t.Logf("leader before: member %d; after: member %d; new terms: %d", from, now, newTerms)
	if now != from && newTerms == 0 { // etcdroll notices a late move by the new term
		t.Errorf("member %d became the leader in the old term", now)
	}
}

// Case ET-10 in test/checks/cases.
func TestRealStoppedMemberIsNamedInTime(t *testing.T) {
	c := startCluster(t, threeTimes(etcdBinary(t, "v3.6")), nil)
	leader := leaderOf(t, c.waitUntilHealthy(t, etcd.Credentials{}))
	for _, stopped := range []int{(leader + 1) % 3, leader} { // a follower, then the leader
		c.members[stopped].signal(t, syscall.SIGSTOP)
		start := time.Now()
		r := New(snapshot.DefaultLimits()).Probe(t.Context(), c.endpoints, etcd.Credentials{})
		took := time.Since(start)
		c.members[stopped].signal(t, syscall.SIGCONT)
		if took >= timeForProbe {
			t.Errorf("the probe took %s", took)
		}
		m := r.Members[stopped]
		v := judge(r, snapshot.Plan{Pod: (stopped + 1) % 3}, withoutUpgrade(r))
		if f := v.Get(guard.MembersReachable); m.Reached || m.Problem != snapshot.TimedOut || f.Passed || !strings.Contains(f.Measured, c.members[stopped].name) {
			t.Errorf("member %d: %+v; gate %+v", stopped, m, f)
		}
		if v.Get(guard.QuorumRemains).Passed {
			t.Error("the gate allows to take down a second member")
		}
		c.waitUntilHealthy(t, etcd.Credentials{})
	}
}

// The test adds a learner, and later a voter, but starts neither. Only the voter counts for the quorum: three of
// four voters are then needed, so no other member may stop.
// Case ET-07 in test/checks/cases.
func TestRealAddedMembersFailTheGates(t *testing.T) {
	c := startCluster(t, threeTimes(etcdBinary(t, "v3.6")), nil)
	c.waitUntilHealthy(t, etcd.Credentials{})
	client := c.newAdminClient(t, etcd.Credentials{})
	var added *clientv3.MemberAddResponse
	var err error
	eventually(t, func() bool { // etcd accepts a new member only when the others have been connected for 5 s
		added, err = client.cluster.MemberAddAsLearner(t.Context(), []string{"http://127.77.0.9:2380"})
		return err == nil
	}, "no member could be added")
	r := c.probe(t, etcd.Credentials{})
	v := judge(r, snapshot.Plan{Pod: 0}, withoutUpgrade(r))
	wantOnlyFailed(t, v, guard.MembershipMatches, guard.NoLearners)
	_, err = client.cluster.MemberRemove(t.Context(), added.Member.ID)
	mustSucceed(t, err)
	c.waitUntilHealthy(t, etcd.Credentials{})
	_, err = client.cluster.MemberAdd(t.Context(), []string{"http://127.77.0.10:2380"})
	mustSucceed(t, err)
	r = c.probe(t, etcd.Credentials{})
	wantOnlyFailed(t, judge(r, snapshot.Plan{Pod: 0}, withoutUpgrade(r)), guard.MembershipMatches, guard.QuorumRemains)
}

// Case ET-13 in test/checks/cases.
func TestRealFullMemberRaisesTheAlarm(t *testing.T) {
	c := startCluster(t, threeTimes(etcdBinary(t, "v3.6")), nil, "--quota-backend-bytes", "1048576")
	c.waitUntilHealthy(t, etcd.Credentials{})
	client := c.newAdminClient(t, etcd.Credentials{})
	var err error
	for i := 0; err == nil && i < 100; i++ {
		_, err = client.kv.Put(t.Context(), "/fill/"+strings.Repeat("x", i), strings.Repeat("y", 100<<10))
	}
	if err == nil || !strings.Contains(err.Error(), "database space exceeded") {
		t.Fatalf("the quota was not reached: %v", err)
	}
	eventually(t, func() bool {
		r := c.probe(t, etcd.Credentials{})
		f := judge(r, snapshot.Plan{Pod: 0}, withoutUpgrade(r)).Get(guard.NoAlarms)
		return r.AlarmsRead == snapshot.Yes && len(r.Alarms) > 0 && r.Alarms[0].Kind == snapshot.AlarmNoSpace &&
			r.Alarms[0].Member != 0 && !f.Passed
	}, "the probe does not find the alarm")
}
