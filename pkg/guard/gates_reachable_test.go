package guard

import (
	"slices"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// reachable is a healthy cluster without a cool-down. Its names resolve, are cached for 5 seconds, and all
// members report that they are connected to each other.
func reachable(n int, changes ...func(*snapshot.Snapshot)) snapshot.Snapshot {
	s := healthy(n)
	s.Limits.Cooldown = 0
	s.DNS.CacheTime = 5 * time.Second
	for i := range n {
		s.DNS.Names = append(s.DNS.Names, snapshot.Name{Current: snapshot.Yes})
		for j := range n {
			s.Members[i].ActivePeers = append(s.Members[i].ActivePeers, snapshot.ID(100+j))
		}
	}
	for _, change := range changes {
		change(&s)
	}
	return s
}

// readyFor makes pod i a new pod that has been Ready for these seconds, after a start of two seconds.
func readyFor(i, seconds int) func(*snapshot.Snapshot) {
	return func(s *snapshot.Snapshot) {
		ready := noon.Add(-time.Duration(seconds) * time.Second)
		s.Pods[i].Created, s.Pods[i].Started, s.Pods[i].ReadyChanged = ready.Add(-2*time.Second), ready, ready
	}
}

func slowStart(i int, took time.Duration) func(*snapshot.Snapshot) {
	return func(s *snapshot.Snapshot) { s.Pods[i].Created = s.Pods[i].Started.Add(-took) }
}

func cachedFor(seconds int) func(*snapshot.Snapshot) {
	return func(s *snapshot.Snapshot) { s.DNS.CacheTime = time.Duration(seconds) * time.Second }
}

func resolves(i int, name snapshot.Name) func(*snapshot.Snapshot) {
	return func(s *snapshot.Snapshot) { s.DNS.Names[i] = name }
}

func noDNS(s *snapshot.Snapshot) { s.DNS = snapshot.DNS{} }

func noMetrics(s *snapshot.Snapshot) {
	for i := range s.Members {
		s.Members[i].ActivePeers = nil
	}
}

// lost makes member i report that it is not connected to member j.
func lost(i, j int) func(*snapshot.Snapshot) {
	return func(s *snapshot.Snapshot) {
		s.Members[i].ActivePeers = slices.DeleteFunc(s.Members[i].ActivePeers, func(id snapshot.ID) bool { return id == snapshot.ID(100+j) })
	}
}

// Member 0 leads. A message means that the gate fails.
// Case ET-43 in test/checks/cases.
func TestAPodStopsOnlyWhenClientsAndPeersCanReachTheOthers(t *testing.T) {
	const temporary, lasting = true, false
	oldAddress := snapshot.Name{Current: snapshot.No, Address: "10.0.0.9"}
	configured := func(s *snapshot.Snapshot) { s.Limits.DNSCache, s.Limits.Reconnect = time.Second, 2*time.Second }
	for name, c := range map[string]struct {
		s         snapshot.Snapshot
		pod       int
		blocks    bool
		temporary bool
	}{
		"the old address may be cached":           {reachable(3, readyFor(2, 4)), 1, true, temporary},
		"the caches have expired":                 {s: reachable(3, readyFor(2, 5)), pod: 1},
		"a longer TTL":                            {reachable(3, readyFor(2, 59), cachedFor(60)), 1, true, temporary},
		"a TTL below the minimum of CoreDNS":      {reachable(3, readyFor(2, 4), cachedFor(1)), 1, true, temporary},
		"the pod that stops may be new":           {s: reachable(3, readyFor(2, 0)), pod: 2},
		"DNS does not answer":                     {reachable(3, readyFor(2, 29), noDNS), 1, true, temporary},
		"DNS never answers":                       {s: reachable(3, readyFor(2, 30), noDNS), pod: 1},
		"DNS has answered earlier":                {s: reachable(3, readyFor(2, 5), noDNS, func(s *snapshot.Snapshot) { s.Baseline.DNSCache = 5 * time.Second }), pod: 1},
		"one name is late":                        {reachable(3, readyFor(2, 29), resolves(2, snapshot.Name{})), 1, true, temporary},
		"one name never resolves":                 {s: reachable(3, readyFor(2, 30), resolves(2, snapshot.Name{})), pod: 1},
		"the name still has the old address":      {reachable(3, readyFor(2, 6), resolves(2, oldAddress)), 1, true, temporary},
		"the name keeps the old address":          {reachable(3, resolves(2, oldAddress)), 1, true, lasting},
		"ET-43 the dials to all others may hang":  {reachable(3, readyFor(2, 29), readyFor(1, 10)), 0, true, temporary},
		"one dial has certainly ended":            {s: reachable(3, readyFor(2, 30), readyFor(1, 5)), pod: 0},
		"a long backoff after a slow start":       {reachable(3, readyFor(2, 79), slowStart(2, 95*time.Second), readyFor(1, 10), slowStart(1, time.Hour)), 0, true, temporary},
		"the longest backoff":                     {s: reachable(3, readyFor(2, 149), slowStart(2, time.Hour), readyFor(1, 10)), pod: 0},
		"the default cool-down is enough":         {s: reachable(3, readyFor(2, 62), readyFor(1, 30), cachedFor(30)), pod: 0},
		"it is enough without DNS and metrics":    {s: reachable(3, readyFor(2, 62), readyFor(1, 30), noDNS, noMetrics), pod: 0},
		"new followers have not met yet":          {reachable(3, readyFor(2, 40), readyFor(1, 6), lost(1, 2), lost(2, 1)), 0, true, temporary},
		"old followers are apart":                 {reachable(3, lost(2, 1), lost(1, 2)), 0, true, lasting},
		"only one of two old followers says so":   {s: reachable(3, lost(2, 1)), pod: 0},
		"only one of two new followers says so":   {reachable(5, readyFor(4, 29), readyFor(3, 10), lost(3, 4)), 2, true, temporary},
		"followers of five are apart":             {reachable(5, lost(1, 2), lost(2, 1)), 4, true, lasting},
		"only the follower that stops is apart":   {s: reachable(3, lost(1, 2), lost(2, 1)), pod: 2},
		"the leader's view of a peer is ignored":  {s: reachable(3, lost(0, 1)), pod: 2},
		"no metrics, and two new followers":       {reachable(5, readyFor(4, 29), readyFor(3, 10), noMetrics), 2, true, temporary},
		"no metrics, and the bound is over":       {s: reachable(5, readyFor(4, 30), readyFor(3, 5), noMetrics), pod: 2},
		"the settings replace both bounds":        {s: reachable(3, readyFor(2, 3), readyFor(1, 1), configured), pod: 0},
		"the bounds of the settings are not over": {reachable(3, readyFor(2, 2), readyFor(1, 1), configured), 0, true, temporary},
		"a single member has no others":           {s: reachable(1, readyFor(0, 0)), pod: 0},
	} {
		t.Run(name, func(t *testing.T) {
			f := JudgeGate(OthersReachable, c.s, snapshot.Plan{Pod: c.pod})
			if f.Passed == c.blocks || !golden.Matches(t, "", f.Measured) || f.Temporary != c.temporary {
				t.Errorf("%+v, want blocks %t, temporary %t", f, c.blocks, c.temporary)
			}
		})
	}
}

// An eviction plans every pod as broken, because its member need not be healthy.
func TestOnlyAPodThatIsDownNeedNotWaitForClients(t *testing.T) {
	s := reachable(3, readyFor(2, 0))
	if f := JudgeGate(OthersReachable, s, snapshot.Plan{Pod: 1, PodBroken: true}); f.Passed {
		t.Errorf("a Ready pod: %+v", f)
	}
	s.Pods[1].Ready = false
	if f := JudgeGate(OthersReachable, s, snapshot.Plan{Pod: 1, PodBroken: true}); f.Passed {
		t.Errorf("an unready pod whose member serves: %+v", f)
	}
	s.Members[1] = snapshot.Member{}
	if f := JudgeGate(OthersReachable, s, snapshot.Plan{Pod: 1, PodBroken: true}); !f.Passed {
		t.Errorf("a pod that is down: %+v", f)
	}
	if f := JudgeGate(OthersReachable, s, snapshot.Plan{Pod: 1, PodBroken: true, Evicts: true}); f.Passed {
		t.Errorf("an eviction, for which the answer may only be lost: %+v", f)
	}
}

func TestANameThatIsPublishedEarlyLeavesTheCachesEarly(t *testing.T) {
	for _, c := range []struct {
		publishes    bool
		running      time.Duration
		others, want bool // others are new too, so no client may have reconnected
	}{{true, 30 * time.Second, false, true}, {true, 29 * time.Second, false, false}, {false, time.Hour, false, false}, {true, time.Hour, true, false}} {
		s := reachable(3, cachedFor(30), readyFor(1, 1))
		if s.DNS.PublishesUnready = c.publishes; c.others {
			readyFor(0, 1)(&s)
			s.Pods[0].Created, s.Pods[0].Started = noon.Add(-c.running), noon.Add(-c.running)
		}
		s.Pods[1].Created, s.Pods[1].Started = noon.Add(-c.running), noon.Add(-c.running)
		if f := JudgeGate(OthersReachable, s, snapshot.Plan{Pod: 2}); f.Passed != c.want {
			t.Errorf("%+v: %s", c, f)
		}
	}
}
