package roll

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// These helpers build a cluster and describe what happens to it. Functions of the type
// func(*Observed) are changes, for with and afterStep.

var noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

const (
	oldRev = "etcd-old"
	newRev = "etcd-new"
)

// Each of these times is a little longer than the limit with this name in package guard.
const (
	pastReadyTimeout  = 301 * time.Second
	pastHealthTimeout = 61 * time.Second
	pastCallWindow    = 9 * time.Second
	pastReplaceWindow = 11 * time.Second
	pastCooldown      = 31 * time.Second
)

// memberID is the id of member i.
func memberID(i int) snapshot.ID { return snapshot.ID(100 + i) }

// memberIndex is the reverse of memberID.
func memberIndex(id snapshot.ID) int { return int(id - 100) }

// member is the healthy member i of n. Member 0 leads.
func member(i, n int) snapshot.Member {
	m := snapshot.Member{
		Reached: true, ID: memberID(i), Cluster: 7, Leader: memberID(0), Term: 5,
		Version: "3.6.16", Read: snapshot.Yes, ReadTook: time.Millisecond,
		First: snapshot.Sample{Applied: 1000, Revision: 900}, Last: snapshot.Sample{Applied: 1000, Revision: 900},
		DBSize: 1 << 20, Quota: 2 << 30,
	}
	for j := range n {
		m.Peers = append(m.Peers, snapshot.Peer{ID: memberID(j), Name: "etcd-" + strconv.Itoa(j)})
	}
	return m
}

// pod is a healthy pod that has been Ready for an hour.
func pod(i int, revision string) snapshot.Pod {
	return snapshot.Pod{
		Exists: true, Owned: true, UID: "pod-" + strconv.Itoa(i), Revision: revision, Ready: true,
		ReadyChanged: noon.Add(-time.Hour), Started: noon.Add(-time.Hour), Created: noon.Add(-time.Hour), Node: "node-a",
	}
}

// outdated is a healthy cluster of n members. Member 0 leads. The template has just changed, so
// all pods are outdated. The StatefulSet is locked.
func outdated(n int) Observed {
	o := Observed{
		Snapshot: snapshot.Snapshot{
			Now: noon, Probed: true, Commit: 1000, AlarmsRead: snapshot.Yes, Auth: snapshot.No,
			Budget:   snapshot.Budget{Read: snapshot.Yes},
			Template: snapshot.Template{Data: snapshot.Persistent, Grace: 30 * time.Second, Version: "3.6.16"},
			Limits:   snapshot.DefaultLimits(),
			Set: snapshot.Set{
				Namespace: "db", Name: "etcd", UID: "set-1", Managed: true, Generation: 4, ObservedGeneration: 4,
				Strategy: snapshot.RollingUpdate, Management: snapshot.OrderedReady, MaxUnavailable: 1,
				Replicas: n, StatusReplicas: n, Partition: n, CurrentRevision: oldRev, UpdateRevision: newRev,
			},
		},
		MayDelete: snapshot.Yes,

		WhyNotCreated: "exceeded quota",
	}
	for i := range n {
		o.Pods = append(o.Pods, pod(i, oldRev))
		o.Members = append(o.Members, member(i, n))
	}
	return o
}

// with is a copy of the observation with the changes.
func with(o Observed, changes ...func(*Observed)) Observed {
	o.Pods, o.Members = slices.Clone(o.Pods), slices.Clone(o.Members)
	for _, change := range changes {
		change(&o)
	}
	return o
}

// afterStep lets etcdroll make and write its next decision. Then the changes happen.
func afterStep(o Observed, changes ...func(*Observed)) Observed {
	return with(with(o, written(Next(o))), changes...)
}

// ledBy makes member i the leader without an election, as if it had always led.
func ledBy(i int) func(*Observed) {
	return func(o *Observed) {
		for j := range o.Members {
			o.Members[j].Leader = memberID(i)
		}
	}
}

// elected makes member i the leader. As each election does, this raises the raft term by one.
func elected(i int) func(*Observed) {
	return func(o *Observed) {
		ledBy(i)(o)
		for j := range o.Members {
			o.Members[j].Term++
		}
	}
}

// updated replaces pods by new ones on the new revision. These have been Ready for an hour, so no
// cool-down delays the next step.
func updated(indexes ...int) func(*Observed) {
	return func(o *Observed) {
		for _, i := range indexes {
			o.Pods[i].Revision, o.Pods[i].UID = newRev, "new-"+strconv.Itoa(i)
		}
	}
}

// written applies the write of a decision to the StatefulSet, as the API server would.
func written(d Decision) func(*Observed) {
	return func(o *Observed) {
		if d.Write == nil {
			return
		}
		o.Record, o.Status = d.Write.Record, d.Write.Status
		if d.Write.SetPartition && d.Write.Partition != o.Set.Partition {
			o.Set.Partition = d.Write.Partition
			o.Set.Generation++
			o.Set.ObservedGeneration++
			o.OwnsPartitionField = true // the API server makes the writer of a field its owner
		}
		o.Set.CurrentRevision = cmp.Or(d.Write.CurrentRevision, o.Set.CurrentRevision)
		if d.Write.GiveUpPartitionOwnership {
			o.OwnsPartitionField = false
		}
		if d.Write.ClearResume {
			o.ResumeToken = ""
		}
	}
}

func later(t time.Duration) func(*Observed) { return func(o *Observed) { o.Now = o.Now.Add(t) } }

// down makes pod i not Ready. Its member does not answer.
func down(i int) func(*Observed) {
	return func(o *Observed) {
		o.Pods[i].Ready, o.Pods[i].ReadyChanged = false, o.Now
		o.Members[i] = snapshot.Member{}
	}
}

// silent makes member i not answer, although its pod is Ready.
func silent(i int) func(*Observed) {
	return func(o *Observed) { o.Members[i] = snapshot.Member{} }
}

// missing removes pods. Kubernetes has not created them again.
func missing(indexes ...int) func(*Observed) {
	return func(o *Observed) {
		for _, i := range indexes {
			o.Pods[i], o.Members[i] = snapshot.Pod{}, snapshot.Member{}
		}
	}
}

// terminating makes pod i terminate. It still shows Ready.
func terminating(i int) func(*Observed) {
	return func(o *Observed) { o.Pods[i].Terminating = true }
}

// newTemplate changes the pod template. The new template has this revision.
func newTemplate(revision string) func(*Observed) {
	return func(o *Observed) { o.Set.UpdateRevision = revision }
}

// partitionSet sets the partition, as another tool or a person may do. Below the number of
// replicas, it lets Kubernetes replace pods by itself.
func partitionSet(partition int) func(*Observed) {
	return func(o *Observed) { o.Set.Partition = partition }
}

// newRevisionIsCurrent is what the StatefulSet controller writes in the status when all pods are
// updated.
func newRevisionIsCurrent(o *Observed) { o.Set.CurrentRevision = newRev }

// outOfSpace raises the alarm NOSPACE on member 1.
func outOfSpace(o *Observed) {
	o.Alarms = []snapshot.Alarm{{Member: memberID(1), Kind: snapshot.AlarmNoSpace, Text: "NOSPACE"}}
}

func databasesFull(o *Observed) {
	for i := range o.Members {
		o.Members[i].DBSize = o.Members[i].Quota
	}
}

// forming is a new cluster whose members still exit and restart. Its pods have this age.
func forming(age time.Duration) Observed {
	o := with(outdated(3), updated(0, 1, 2), newRevisionIsCurrent, down(0), down(1), down(2))
	for i := range o.Pods {
		o.Pods[i].Trouble, o.Pods[i].Created = snapshot.CrashLoop, o.Now.Add(-age)
	}
	return o
}

// onePodReplaced is a rollout that has replaced its first pod, pod 2. The new pod has just
// become Ready.
func onePodReplaced() Observed {
	o := afterStep(outdated(3), updated(2)) // etcdroll lowers the partition
	o = afterStep(o)                        // etcdroll locks the StatefulSet
	o.Pods[2].ReadyChanged, o.Pods[2].Started = noon, noon
	return o
}

// newPodNotReady is a rollout that has replaced its first pod, pod 2. The new pod has not
// become Ready within ReadyTimeout, so the next decision halts the rollout.
func newPodNotReady() Observed {
	o := afterStep(outdated(3), updated(2), down(2)) // etcdroll lowers the partition
	return afterStep(o, later(pastReadyTimeout))     // etcdroll locks the StatefulSet
}

// converged is an idle StatefulSet of n replicas after a finished rollout.
func converged(n int) Observed {
	o := with(outdated(n), newRevisionIsCurrent)
	for i := range n {
		updated(i)(&o)
	}
	return afterStep(o)
}
