package diagnosis

import (
	"slices"
	"strconv"
	"strings"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/snapshot/quorum"
)

// Row is one pod of the StatefulSet, and what belongs to it.
type Row struct {
	Index   int
	Name    string
	Pod     snapshot.Pod
	Claim   Claim
	Failure Failure
	Signs   Signs
	Run     Run
	Member  snapshot.Member // what answers in the pod
	Entry   snapshot.Peer   // in the leader's member list; zero if the pod has none
	Foreign bool            // Member belongs to another cluster than the leader
}

// Answers says that the listed member runs in the pod.
func (r Row) Answers() bool {
	return r.Entry.ID != 0 && r.Member.ID == r.Entry.ID && !r.Foreign
}

// Serves says that the listed member has answered a linearizable read.
func (r Row) Serves() bool { return r.Answers() && serves(r.Member) }

// Votes says that the pod's member is a listed voter, whether it runs or not.
func (r Row) Votes() bool { return r.Entry.ID != 0 && !r.Entry.Learner }

func serves(m snapshot.Member) bool { return m.Reached && m.Read == snapshot.Yes }

// Cluster is the join of pods, claims and the member list.
type Cluster struct {
	Facts
	Rows   []Row           // by the index of the pod
	Strays []snapshot.Peer // listed members that belong to no pod
	Leader int             // index of the pod whose member list counts; -1 if there is none
}

// Join takes the member list from the leader that most pods follow.
func Join(f Facts) Cluster {
	c := Cluster{Facts: f, Leader: mainLeader(f.Snapshot)}
	for i, pod := range f.Pods {
		name := f.Set.PodName(i)
		c.Rows = append(c.Rows, Row{
			Index: i, Name: name, Pod: pod, Claim: f.Claims[name], Failure: f.Failures[name],
			Signs: f.Signs[name], Run: f.Runs[name], Member: f.Member(i), Foreign: c.isForeign(i),
		})
	}
	c.Strays = slices.Clone(f.Member(c.Leader).Peers)
	// The best evidence comes first. A member that is down gives no ID, and one that has never started has no name.
	c.match(func(r Row, p snapshot.Peer) bool { return r.Member.ID == p.ID && !r.Foreign })
	c.match(func(r Row, p snapshot.Peer) bool { return r.Name == hostOf(p) })
	c.match(func(r Row, p snapshot.Peer) bool { return r.Name == p.Name })
	c.match(func(r Row, p snapshot.Peer) bool { return f.Baseline.Members[r.Index] == p.ID })
	c.match(func(r Row, p snapshot.Peer) bool { return r.Name == f.Note.Pod && p.URLs == f.Note.PeerURLs })
	c.match(func(_ Row, p snapshot.Peer) bool { return c.mayBeOfAnyPod(p) })
	return c
}

// match pairs the rows and entries that are left, where each of the two fits only the other.
func (c *Cluster) match(fits func(Row, snapshot.Peer) bool) {
	for _, p := range slices.Clone(c.Strays) {
		rows := lookup.Where(c.Rows, func(r Row) bool { return r.Entry.ID == 0 && fits(r, p) })
		if len(rows) == 1 && len(lookup.Where(c.Strays, func(q snapshot.Peer) bool { return fits(rows[0], q) })) == 1 {
			c.Rows[rows[0].Index].Entry = p
			c.Strays = lookup.Where(c.Strays, func(q snapshot.Peer) bool { return q != p })
		}
	}
}

// mayBeOfAnyPod says that neither the name nor the address of the member is that of a pod, such as etcd-4.
func (c Cluster) mayBeOfAnyPod(p snapshot.Peer) bool {
	return !slices.ContainsFunc([]string{p.Name, hostOf(p)}, func(name string) bool {
		ordinal, isOfSet := strings.CutPrefix(name, c.Set.Name+"-")
		_, err := strconv.Atoi(ordinal)
		return isOfSet && err == nil
	})
}

// hostOf returns the first label of the host in the first peer URL.
func hostOf(p snapshot.Peer) string {
	_, host, _ := strings.Cut(p.URLs, "://")
	return host[:strings.IndexAny(host+".", ".:,/")]
}

func mainLeader(s snapshot.Snapshot) int {
	best, most := -1, 0
	for i := range s.Pods {
		m := s.Member(i)
		if !serves(m) || m.ID != m.Leader || m.Peers == nil {
			continue
		}
		followers := lookup.Where(s.Members, func(o snapshot.Member) bool { return o.Cluster == m.Cluster && o.Leader == m.ID })
		if len(followers) > most {
			best, most = i, len(followers)
		}
	}
	return best
}

func (c Cluster) isForeign(i int) bool {
	m, leader := c.Member(i), c.Member(c.Leader)
	switch {
	case c.Leader < 0, i == c.Leader, m.Cluster == 0:
		return false
	case m.Cluster != leader.Cluster:
		return true
	case !serves(m) || m.Peers == nil:
		return false
	}
	// Two clusters can have one ID: --force-new-cluster keeps it, and equal flags give equal IDs.
	return m.ID == leader.ID || !slices.ContainsFunc(m.Peers, func(p snapshot.Peer) bool { return p.ID == leader.ID })
}

// quorum also counts the pods without a member, so that a removal never makes fewer copies enough.
func (c Cluster) quorum() int {
	voters := lookup.Where(c.Member(c.Leader).Peers, func(p snapshot.Peer) bool { return !p.Learner })
	return quorum.OfBoth(len(voters), c.Set.Replicas)
}

func names(rows []Row) string {
	return strings.Join(lookup.Map(rows, func(r Row) string { return r.Name }), ", ")
}
