package guard

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// etcdroll asks members at the addresses of their pods, but clients and peers use names. A new pod has a new
// address, and they find it in two stages that no other gate sees:
//
//  1. Their DNS caches forget the old address. Until then, a client of the headless Service can dial it when its
//     own member stops, and two new members cannot reach each other.
//  2. They dial again. A dial to an address that nobody has hangs until its timeout, and a backoff follows.
//
// Neither stage can be observed in a client, so both have a bound. ADR 22 has the reasons for the numbers.
const (
	// AssumedDNSCache applies if the cluster's DNS does not say how long its answers are cached. It is the TTL in
	// the CoreDNS manifest of Kubernetes.
	AssumedDNSCache = 30 * time.Second

	shortestDNSCache = 5 * time.Second   // the cache of CoreDNS keeps each answer this long, whatever its TTL is
	hangingDial      = 25 * time.Second  // gRPC's connect timeout of 20 s, and the backoff after a few failures
	longestBackoff   = 144 * time.Second // gRPC's 120 s, and 20 % of jitter
)

// dnsCache is how long clients and peers may still use an old answer, and how etcdroll knows this.
func dnsCache(s snapshot.Snapshot) (time.Duration, string) {
	if s.Limits.DNSCache > 0 {
		return s.Limits.DNSCache, "configured"
	}
	if measured := cmp.Or(s.DNS.CacheTime, s.Baseline.DNSCache); measured > 0 {
		return max(measured, shortestDNSCache), "measured"
	}
	return AssumedDNSCache, "assumed"
}

// reconnectedAfter is how long pod i must be Ready until every client that knows its name has dialled it again.
// gRPC multiplies its backoff by 1.6 after each failure. So with jitter, the next dial can be three quarters as far
// away as the first failure, which matters after a pod has waited for a node or an image.
func reconnectedAfter(s snapshot.Snapshot, i int) time.Duration {
	cache, _ := dnsCache(s)
	if s.Limits.Reconnect > 0 {
		return cache + s.Limits.Reconnect
	}
	failing := cache
	if pod := s.Pod(i); !pod.Created.IsZero() && pod.Started.After(pod.Created) {
		failing += pod.Started.Sub(pod.Created)
	}
	return cache + min(max(hangingDial, (failing/4*3).Truncate(time.Second)), longestBackoff)
}

// publishedFor is how long the name of pod i has had its address, at least, and what the pod has been for that time.
func publishedFor(s snapshot.Snapshot, i int) (_ time.Duration, state string) {
	if pod := s.Pod(i); s.DNS.PublishesUnready && !pod.Started.IsZero() {
		return min(s.Now.Sub(pod.Started), s.Now.Sub(pod.Created)), "running" // the clock of its node may be slow
	}
	return ReadyFor(s, i), "Ready"
}

func nameSettled(s snapshot.Snapshot, i int) bool {
	cache, _ := dnsCache(s)
	age, _ := publishedFor(s, i)
	return age >= cache
}

// AwaitingDNS lists the pods that are up, and whose old address caches may still have.
func AwaitingDNS(s snapshot.Snapshot) []int {
	return lookup.Indexes(s.Set.PodCount(), func(i int) bool { return s.Up(i) && !nameSettled(s, i) })
}

func reconnected(s snapshot.Snapshot, i int) bool { return ReadyFor(s, i) >= reconnectedAfter(s, i) }

// Connected says whether two followers are connected to each other. The other gates prove only that each of them
// is connected to the leader. Unless both say the same, the answer is Unknown until they must have found each other.
//
// One No is no evidence: a leader marks a peer as inactive when a queued message to its old address fails, even if
// the new connection works by then, and the mark stays when it becomes a follower.
func Connected(s snapshot.Snapshot, i, j int) snapshot.Answer {
	a, b := s.Member(i), s.Member(j)
	fromA, fromB := a.IsConnectedTo(b.ID), b.IsConnectedTo(a.ID)
	switch {
	case fromA == snapshot.No && fromB == snapshot.No:
		return snapshot.No
	case fromA == snapshot.Yes && fromB == snapshot.Yes:
		return snapshot.Yes
	case nameSettled(s, i) && nameSettled(s, j) && (reconnected(s, i) || reconnected(s, j)):
		return snapshot.Yes // one dial that succeeds carries raft messages in both directions
	}
	return snapshot.Unknown
}

// othersReachable passes when clients and peers can use the members that stay while the pod is down. It leaves out
// pods that are down and members that do not answer, because hard gates report them.
func othersReachable(s snapshot.Snapshot, p snapshot.Plan) Finding {
	const threshold = "clients and peers have found the members that stay"
	// An eviction calls every pod broken, and one lost answer does not show that its member is down.
	isRepair := p.PodBroken && !p.Evicts
	if isRepair && !s.Pod(p.Pod).Ready && s.Member(p.Pod).Read != snapshot.Yes { // waiting would only delay it
		return pass("the pod is down already", threshold)
	}
	staying := lookup.Indexes(s.Set.PodCount(), func(i int) bool { return i != p.Pod && s.Up(i) })
	obstacles := slices.Concat(nameObstacles(s, staying), clientObstacles(s, staying), peerObstacles(s, staying))
	if len(obstacles) == 0 {
		cache, source := dnsCache(s)
		return pass(fmt.Sprintf("DNS caches keep a name for %s (%s)", cache, source), threshold)
	}
	f := failWith(obstacles, threshold)
	f.Temporary = !slices.ContainsFunc(obstacles, func(o fault) bool { return o.lasting })
	return f
}

// nameObstacles reports each pod whose name may not lead to it yet. A name that does not resolve proves nothing,
// because the fault may be in etcdroll's own pod. So it only prolongs the wait, and only if other names resolve.
func nameObstacles(s snapshot.Snapshot, staying []int) []fault {
	cache, source := dnsCache(s)
	dnsWorks := slices.ContainsFunc(s.DNS.Names, func(n snapshot.Name) bool { return n.Current != snapshot.Unknown })
	var list []fault
	for _, i := range staying {
		switch pod, name := s.Set.PodName(i), lookup.At(s.DNS.Names, i); {
		case !nameSettled(s, i):
			_, state := publishedFor(s, i)
			list = append(list, fault{text: fmt.Sprintf("DNS caches may have the old address of %s until it has been %s for %s (%s)", pod, state, cache, source), pods: snapshot.PodSetOf(i)})
		case name.Current == snapshot.No:
			list = append(list, fault{text: fmt.Sprintf("the name of %s resolves to %s, which is not its address", pod, name.Address), pods: snapshot.PodSetOf(i), lasting: reconnected(s, i)})
		case name.Current == snapshot.Unknown && dnsWorks && !reconnected(s, i):
			list = append(list, fault{text: fmt.Sprintf("the name of %s does not resolve yet", pod), pods: snapshot.PodSetOf(i)})
		}
	}
	return list
}

// clientObstacles reports that a client with the names of all pods may be connected to none of those that stay.
// One is enough, because the client sends each request to a member that it is connected to.
func clientObstacles(s snapshot.Snapshot, staying []int) []fault {
	if len(staying) == 0 {
		return nil
	}
	left := func(i int) time.Duration { return reconnectedAfter(s, i) - ReadyFor(s, i) }
	first := slices.MinFunc(staying, func(a, b int) int { return cmp.Compare(left(a), left(b)) })
	if reconnected(s, first) {
		return nil
	}
	return []fault{{text: fmt.Sprintf("clients may not have reconnected to %s until it has been Ready for %s", s.Set.PodName(first), reconnectedAfter(s, first)), pods: snapshot.PodSetOf(first)}}
}

// peerObstacles reports each pair of followers that may not be connected. They need each other as soon as the
// leader changes.
func peerObstacles(s snapshot.Snapshot, staying []int) []fault {
	leader := s.LeaderIndex()
	followers := slices.DeleteFunc(slices.Clone(staying), func(i int) bool { return i == leader || !s.Member(i).Reached })
	var list []fault
	for n, j := range followers {
		for _, i := range followers[:n] {
			pair := s.Set.PodName(i) + " and " + s.Set.PodName(j)
			switch Connected(s, i, j) {
			case snapshot.No:
				list = append(list, fault{text: pair + " are not connected to each other", pods: snapshot.PodSetOf(i, j), lasting: reconnected(s, i) && reconnected(s, j)})
			case snapshot.Unknown:
				list = append(list, fault{text: pair + " may not be connected to each other yet", pods: snapshot.PodSetOf(i, j)})
			}
		}
	}
	return list
}
