package story

import (
	"slices"
	"strconv"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// This file is pkg/observe for the simulated world.

var (
	revisionNames = [maxTemplates + 1]string{"", "r1", "r2", "r3", "r4", "r5", "r6", "r7", "r8", "r9", "r10"}
	versions      = []string{"3.6.16", "3.7.3"}
)

func revisionNamed(name string) int { return slices.Index(revisionNames[:], name) }
func uidName(uid int) string        { return "uid-" + strconv.Itoa(uid) }
func quotaBytes(quota int) int64    { return snapshot.DefaultQuota << quota }

func (w *world) memberID(i int) snapshot.ID { return snapshot.ID(0x100*(w.cluster+1) + 0xa0 + i) }

// observeMetadata reads what the trigger knows: no settings, and not the status of the pods.
func (w *world) observeMetadata() roll.Observed {
	o := roll.Observed{
		Record: w.record, Status: w.status, Paused: w.paused, ResumeToken: w.resume, OnlyMetadata: true,
		Approved: revisionNames[w.approved], LastMemberApproved: revisionNames[w.lastApproved],
		OwnsPartitionField: w.ownsPartition, OverrideDigest: "none",
	}
	if w.manifestOwns {
		o.OtherManagers = []string{"helm"}
	}
	o.Now, o.Limits = w.now.time(), snapshot.DefaultLimits()
	o.Set = snapshot.Set{
		Namespace: "db", Name: "etcd", UID: "set", Managed: true,
		Generation: w.generation, ObservedGeneration: w.generation,
		Strategy:   pick(w.onDelete, snapshot.OnDelete, snapshot.RollingUpdate),
		Management: pick(w.parallel, snapshot.Parallel, snapshot.OrderedReady), MaxUnavailable: 1,
		Replicas: w.replicas, Partition: w.partition,
		CurrentRevision: revisionNames[w.current], UpdateRevision: revisionNames[w.update],
	}
	o.Pods = make([]snapshot.Pod, w.replicas)
	for i := range w.slots {
		p := &w.slots[i]
		o.Set.StatusReplicas += pick(p.exists, 1, 0)
		if p.exists && i < w.replicas {
			o.Pods[i] = snapshot.Pod{
				Exists: true, Owned: true, UID: uidName(p.uid), Revision: revisionNames[p.revision], Terminating: p.gone > 0,
			}
		}
	}
	return o
}

// observeObjects reads the whole StatefulSet and its pods.
func (w *world) observeObjects(intent roll.Intent) roll.Observed {
	o := w.observeMetadata()
	o.OnlyMetadata, o.Intent, o.Template = false, intent, w.observeTemplate(w.update)
	for i := range o.Pods {
		if p, seen := &w.slots[i], &o.Pods[i]; p.exists {
			seen.Ready, seen.Trouble = p.ready, w.trouble(i)
			seen.NeverStarted = w.neverStarted(i)
			seen.Created, seen.ReadyChanged = p.created.time(), p.readyChanged.time()
			if restarted := p.restarted > 0 && w.now >= p.restarted; restarted && !w.cannotRun(i) {
				seen.Started = p.restarted.time()
			} else if w.runs(i) {
				seen.Started, seen.FirstRun = p.starts.time(), true
			}
			if seen.Terminating {
				seen.StopsBy = p.deleted.time().Add(gracePeriod)
			}
			seen.NodeSilent = w.during(p.nodeAway)
			seen.CouldStart = pick(w.now < p.scheduled, p.created, max(p.scheduled, p.restarted)).time()
			seen.SidecarFails = w.sidecarFails(i) && p.hasRun && !w.cannotRun(i)
		}
	}
	return o
}

// observeWhole reads what a trigger knows when it judges an eviction alone: no settings, no nodes, no budget, and of the
// next template only its image.
func (w *world) observeWhole(intent roll.Intent) roll.Observed {
	o := w.observeObjects(intent)
	o.Successors = make([]snapshot.Successor, w.replicas)
	for i := range o.Successors {
		o.Successors[i].HigherMinor, o.Successors[i].MayChangeMinor = w.compareImages(i)
	}
	return o
}

// observe reads what the function knows before it asks any member.
func (w *world) observe(intent roll.Intent) roll.Observed {
	o := w.observeObjects(intent)
	for i := range o.Pods {
		if p, seen := &w.slots[i], &o.Pods[i]; p.exists {
			seen.NodeDrained = intent.Kind == roll.Evict && (seen.UID == intent.PodUID || w.drains[i].uid == p.uid && !w.drains[i].ofSuccessor)
		}
	}
	o.Limits.AutoResume, o.Limits.Rehearse = w.has(autoResume), w.has(rehearsal)
	o.Limits.BeforeHook = pick(w.has(hookBefore), "backup", "")
	o.Limits.AfterEachHook = pick(w.has(hookAfter), "check", "")
	o.Schedule.LastMember.Approval = w.has(holdApproval)
	o.Schedule.LastMember.After = pick(w.has(holdTime), longWait.duration(), 0)
	if w.now < w.opens {
		o.Schedule.Opens = w.opens.time()
	}
	return o
}

const gracePeriod = 30 * time.Second

func (w *world) observeTemplate(revision int) snapshot.Template {
	t := w.templates[revision]
	return snapshot.Template{
		Data: snapshot.Persistent, Grace: gracePeriod, Version: pick(t.byDigest, "", versions[t.minor]), QuotaBytes: quotaBytes(t.quota),
		Placement: strconv.Itoa(t.placement), Parts: snapshot.Parts{Nodes: strconv.Itoa(t.placement), Rest: strconv.Itoa(t.content)},
	}
}

// read adds the data that the decision needs.
func (w *world) read(o *roll.Observed, d *roll.Decision) {
	switch d.Needs {
	case roll.Members:
		w.askMembers(o)
		w.compareSuccessors(o)
		if w.templates[w.update].objection == noCredentials {
			o.ConfigProblem = &rollout.ConfigProblem{Reason: rollout.ReasonCredentialsInvalid, Message: "a Secret is forbidden"}
		}
	case roll.RightToDelete:
		o.MayDelete = pick(w.mayDelete(o.Pod(d.Pod).Ready), snapshot.Yes, snapshot.No)
		o.MaySetRevision = pick(w.maySetRevision(), snapshot.Yes, snapshot.No)
	case roll.WhyNotCreated:
		o.WhyNotCreated = "Kubernetes gives no reason"
	case roll.JobProgress:
		o.Job = w.observeJob()
	case roll.JobAdmission:
		o.Draft = &roll.JobDraft{Name: d.Job.Name}
	}
}

func (w *world) mayDelete(ready bool) bool {
	return w.rights == allRights || w.rights == repairRights && !ready
}

func (w *world) maySetRevision() bool { return w.rights != noRights && !w.onDelete }

func (w *world) askMembers(o *roll.Observed) {
	const index = 1000 // nobody writes, so nobody lags
	o.Probed, o.Auth, o.AlarmsRead, o.Members = true, snapshot.No, snapshot.Unknown, make([]snapshot.Member, w.replicas)
	o.DNS.CacheTime = pick(w.shortDNSCache, 5*time.Second, 0)
	o.Budget = snapshot.Budget{Read: snapshot.Yes, Found: !w.noBudget, Name: "etcd", Allowed: pick(w.readyPods() == w.replicas, 1, 0)}
	if w.losesReading {
		w.losesReading = false
		w.extend(&w.blindness, 1)
	}
	if w.blind() {
		w.askInVain(o)
		return
	}
	peers, voting := make([]snapshot.Peer, 0, maxPods), make([]snapshot.ID, 0, maxPods)
	for i := range w.slots {
		if w.slots[i].member {
			peers = append(peers, snapshot.Peer{ID: w.memberID(i), Name: "etcd"})
		}
		if w.votes(i) {
			voting = append(voting, w.memberID(i))
		}
	}
	var replies [maxPods]reply
	for i := range o.Members {
		m, t := &o.Members[i], w.templateOf(i)
		lost := pick(w.during(w.slots[i].mute), losesAll, w.slots[i].loses)
		w.slots[i].loses = losesNothing
		if !w.runs(i) || t.flaw == neverJoins || lost == losesAll {
			m.Problem = pick(w.runs(i), snapshot.TimedOut, snapshot.Unreachable)
			continue
		}
		replies[i] = pick(w.serves(i) && lost == losesNothing, healthyReply, sickReply)
		sample := snapshot.Sample{Applied: index, Revision: index}
		*m = snapshot.Member{
			Reached: true, ID: w.memberID(i), Cluster: snapshot.ID(0xc0 + w.cluster), Term: uint64(w.term),
			Version: versions[t.minor], First: sample, Last: sample, Read: snapshot.No,
			Peers: peers, ActivePeers: pick(w.votes(i), voting, voting[:0]), DBSize: 1 << 20, Quota: quotaBytes(t.quota),
		}
		if w.fullQuota != nobody {
			m.DBSize = quotaBytes(w.fullQuota)
		}
		if w.serves(i) {
			m.Leader, m.Read, o.AlarmsRead = w.memberID(w.leader), pick(lost == losesRead, snapshot.No, snapshot.Yes), snapshot.Yes
			m.StorageFormat, o.Commit = versions[w.clusterMinor][:len("3.6")], pick(i == w.leader, index, o.Commit)
		}
	}
	w.noteReading(replies[:w.replicas])
	if w.alarm && o.AlarmsRead == snapshot.Yes {
		o.Alarms = []snapshot.Alarm{{Member: w.memberID(0), Kind: snapshot.AlarmNoSpace, Text: "NOSPACE"}}
	}
}

func (w *world) compareSuccessors(o *roll.Observed) {
	successor := func(i, revision int) (s snapshot.Successor) {
		if quota := w.templates[revision].quota; w.slots[i].exists && quota > w.templateOf(i).quota {
			s.HigherQuota = quotaBytes(quota)
		}
		if why := w.templates[revision].objection; why == conflicts || why == unreadableSecret {
			s.Conflicts = []snapshot.Conflict{{Code: snapshot.CodeValueUnknown, Unreadable: why == unreadableSecret}}
		}
		return s
	}
	runsCurrent := slices.ContainsFunc(o.Pods, func(p snapshot.Pod) bool { return p.Revision == o.Set.CurrentRevision })
	o.Successors = make([]snapshot.Successor, w.replicas)
	for i, p := range o.Pods {
		o.Successors[i] = successor(i, w.update)
		o.Successors[i].HigherMinor, o.Successors[i].MayChangeMinor = w.compareImages(i)
		evicted := p.UID == o.Intent.PodUID || o.Record.Eviction != nil && p.UID == o.Record.Eviction.PodUID
		if p.Exists && evicted && runsCurrent && !o.RecreatesWithNewTemplate() {
			o.Returning = &roll.Returning{Index: i, Template: w.observeTemplate(w.current), Successor: successor(i, w.current)}
		}
	}
}

// compareImages tells what the names of the pod's image and of the new one say about the minor version.
func (w *world) compareImages(i int) (isHigher snapshot.Answer, mayChange bool) {
	old, next := w.templateOf(i), w.templates[w.update]
	if !w.slots[i].exists || old.byDigest != next.byDigest {
		return snapshot.Unknown, true
	}
	return pick(next.minor > old.minor, snapshot.Yes, snapshot.No), next.minor != old.minor
}
