package sim

import (
	"slices"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// lostFor is how many ticks a node is lost at most.
const lostFor = 60

// condition is an unusual state of the cluster. It lasts for some time. Except for blackout,
// corruptMember, unmanaged and oddShape, it only changes what etcdroll reads.
type condition uint8

const (
	normal condition = iota
	noSpace
	corruptAlarm
	unreadAlarms
	learner
	unstarted
	noBudget
	fullDatabase
	shortGrace
	minorSkipped
	badConfig
	badCredentials
	foreignSecret
	splitView
	blackout
	corruptMember
	unmanaged
	oddShape
	conditions
)

var conditionNames = [conditions]string{
	normal:         "normal",
	noSpace:        "alarm NOSPACE",
	corruptAlarm:   "alarm CORRUPT",
	unreadAlarms:   "alarms cannot be read",
	learner:        "a learner",
	unstarted:      "a member that never started",
	noBudget:       "the disruption budget allows none",
	fullDatabase:   "databases are full",
	shortGrace:     "the grace period is zero",
	minorSkipped:   "the template skips a minor version",
	badConfig:      "the configuration is bad",
	badCredentials: "the credentials are bad",
	foreignSecret:  "a Secret belongs to others",
	splitView:      "members disagree about the leader",
	blackout:       "a majority of nodes is lost",
	corruptMember:  "a member has other data",
	unmanaged:      "the label etcdroll.dev/managed is missing",
	oddShape:       "maxUnavailable is 2",
}

func (c condition) String() string { return conditionNames[c] }

// currentCondition is the condition of the cluster at the moment.
type currentCondition struct {
	kind  condition
	until int // tick
}

// environmentTurn lets nodes, pods and the cluster fail.
func (w *world) environmentTurn() {
	w.returnNodes()
	if w.condition.kind != normal && (w.tick >= w.condition.until || !w.faultsOn) {
		w.endCondition()
	}
	if !w.faultsOn {
		return
	}
	if w.condition.kind == normal && w.happens(changeCondition) {
		w.startCondition(condition(w.between(1, int(conditions)-1)))
	}
	i := w.IntN(w.replicas)
	p := &w.pods[i]
	if w.happens(evictPod) && p.exists && !p.terminating {
		w.log("another program evicts " + podName(i))
		w.deletePod(i, byOthers)
	}
	if w.happens(failPod) && p.running && !p.terminating && !p.failed {
		w.log("the kubelet evicts " + podName(i)) // the pod then has the phase Failed, but still exists
		w.stopMember(i)
		p.failed, p.ready, p.running, p.readyChange = true, false, false, w.tick
		p.resourceVersion++
	}
	if w.happens(loseNode) {
		w.loseNodeOf(i, w.between(lostFor/2, lostFor))
	}
}

// loseNodeOf cuts the node of a pod off from all others.
func (w *world) loseNodeOf(i, ticks int) {
	if w.nodeReturnsAt[i] == 0 {
		w.log("the node of " + podName(i) + " is lost")
		w.nodeReturnsAt[i] = w.tick + ticks
		w.members[i].unreachable = true
	}
}

// returnNodes ends the loss of nodes. Their members have missed some entries, but the leader
// always has all of them.
func (w *world) returnNodes() {
	for i, returnsAt := range w.nodeReturnsAt {
		if returnsAt == 0 || w.faultsOn && w.tick < returnsAt {
			continue
		}
		w.nodeReturnsAt[i], w.members[i].unreachable = 0, false
		w.members[i].lag += 100
		if w.leader == i || w.replicas == 1 {
			w.members[i].lag = 0
		}
		w.log("the node of " + podName(i) + " is back")
	}
}

// startCondition begins an unusual condition, which lasts for 2 to 20 seconds.
func (w *world) startCondition(c condition) {
	w.condition = currentCondition{c, w.tick + w.between(8, 80)}
	if w.logging() {
		w.logf("unusual condition: %s", c)
	}
	switch c {
	case blackout:
		for i := range w.replicas/2 + 1 {
			w.loseNodeOf(i, w.between(10, 40))
		}
	case corruptMember:
		w.members[w.IntN(w.replicas)].corrupt = true
	case unmanaged:
		w.set.managed = false
		w.set.resourceVersion++
	case oddShape:
		w.set.maxUnavailable = 2
		w.set.generation++
		w.set.resourceVersion++
	}
}

// endCondition undoes what startCondition has changed.
func (w *world) endCondition() {
	w.log("the unusual condition is over")
	switch w.condition.kind {
	case corruptMember:
		for i := range w.members {
			w.members[i].corrupt = false
		}
	case unmanaged:
		w.set.managed = true
		w.set.resourceVersion++
	case oddShape:
		w.set.maxUnavailable = 1
		w.set.generation++
		w.set.resourceVersion++
	}
	w.condition = currentCondition{}
}

// changeObjects changes what etcdroll has read from the API server.
func (c currentCondition) changeObjects(o *roll.Observed) {
	switch c.kind {
	case noBudget:
		o.Budget = snapshot.Budget{Read: snapshot.Yes, Found: true, Name: "etcd", Forbids: "maxUnavailable: 0"}
	case shortGrace:
		o.Template.Grace = 0
	case minorSkipped:
		o.Template.Version = "3.8.0"
	case badConfig:
		o.ConfigProblem = &rollout.ConfigProblem{Reason: rollout.ReasonConfigInvalid, Message: "unknown key"}
	case badCredentials:
		o.ConfigProblem = &rollout.ConfigProblem{Reason: rollout.ReasonCredentialsInvalid, Message: "no such secret"}
	case foreignSecret:
		o.ConfigProblem = &rollout.ConfigProblem{Reason: rollout.ReasonForeignSecret, Message: "the Secret does not name the StatefulSet"}
	}
}

// changeMembers changes what the members have answered to etcdroll.
func (c currentCondition) changeMembers(w *world, o *roll.Observed) {
	switch c.kind {
	case noSpace:
		o.Alarms = []snapshot.Alarm{{Member: memberID(0), Kind: snapshot.AlarmNoSpace, Text: "NOSPACE"}}
	case corruptAlarm:
		o.Alarms = []snapshot.Alarm{{Member: memberID(0), Kind: snapshot.AlarmCorrupt, Text: "CORRUPT"}}
	case unreadAlarms:
		o.AlarmsRead = snapshot.Unknown
	case fullDatabase:
		for i := range o.Members {
			o.Members[i].DBSize = o.Members[i].Quota
		}
	case splitView: // every second member believes that it leads
		for i := range o.Members {
			if o.Members[i].Reached && i%2 == 1 {
				o.Members[i].Leader, o.Members[i].Term = memberID(i), o.Members[i].Term+1
			}
		}
	}
}

// memberList is the member list that each of the n members has. In two conditions, it has one more
// member.
func (c currentCondition) memberList(n int) []snapshot.Peer {
	switch c.kind {
	case learner:
		return append(slices.Clone(normalPeers[n]), snapshot.Peer{ID: 0xabc, Name: "new", Learner: true})
	case unstarted:
		return append(slices.Clone(normalPeers[n]), snapshot.Peer{ID: 0xabc, Name: ""}) // etcd gets its name when it starts
	}
	return normalPeers[n]
}

// normalPeers has the normal member list of a cluster with n members at index n. All walks share
// these lists, because new ones for each request would make the simulation slower.
var normalPeers = func() [maxMembers + 1][]snapshot.Peer {
	var lists [maxMembers + 1][]snapshot.Peer
	for n := range lists {
		for i := range n {
			lists[n] = append(lists[n], snapshot.Peer{ID: memberID(i), Name: podName(i)})
		}
	}
	return lists
}()
