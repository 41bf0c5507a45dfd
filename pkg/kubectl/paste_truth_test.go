package kubectl

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/test/sim/statefulset"
)

// This file knows what really happens to three members and their data. It asks the product nothing.

const (
	seatCount = 3
	moment    = 5 * time.Second // in which a pod ends, or starts

	// After this time on a template that does not work, nobody can take the failure for a slow start.
	provenAfter = 2 * time.Minute
)

// A harm is a kind of loss that a command must name.
type harm string

const (
	losesCopy    harm = "loses a good copy"
	losesQuorum  harm = "loses a working quorum"
	givesRefused harm = "gives a pod a refused template"
	endsHold     harm = "ends a hold"
)

// A doer is who has ended a pod.
type doer string

const (
	byFate     doer = "fate"
	byPerson   doer = "the person"
	byFunction doer = "the function" // also through the partition
)

type harmDone struct {
	harm
	by  doer
	pod int
}

// A blueprint is a pod template.
type blueprint struct {
	name       string
	memory     int // the limit, in MiB
	upgrades   bool
	crashes    bool
	fitsNoNode bool
	pool       string

	number  int  // for kubectl rollout undo
	refused bool // a pod or a rehearsal has shown that it is worse than the first one
}

// A drive is one claim with its volume. A member's copy needs all of its drives.
type drive struct {
	claim    int // its UID
	ending   bool
	retained bool // the volume outlives its claim
	reserved bool // for the next claim of that name
}

// driveNames are those of the volumeClaimTemplates.
var driveNames = [...]string{"data", "wal"}

// A seat is one ordinal of the StatefulSet, with its pod, its claims and its entry in etcd's member list.
type seat struct {
	pod        int // its UID; 0 if there is none
	template   int // of the pod, or of the last one
	created    time.Time
	placed     bool // on a node
	ending     bool
	endedBy    doer
	started    time.Time // zero unless etcd runs
	crash      string    // why it has ended
	restarts   int32
	joined     bool // etcd answers only after it has once been part of a quorum
	ready      bool
	readySince time.Time // or unready

	drives [len(driveNames)]drive
	copyOf snapshot.ID // the member whose data the volumes have; 0 if one is empty

	member  snapshot.ID // 0 if it is not listed
	learner bool
	unborn  bool // it was added, and has never run

	needs    int // MiB
	ownCrash bool
	hangs    bool // until its pod ends
	hidden   bool // from the function
	cutOff   bool // from its peers
	nodeAway bool
}

// A site is how the StatefulSet and etcdroll are set up.
type site struct {
	parallel, onDelete bool
	probesPort         bool // otherwise a pod is Ready only while its member serves
	leavesAtStop       bool // a preStop hook removes the member and its data
	holdsLast          bool
	rehearses          bool
	mayRepair          bool
	mayReadClaims      bool
	hasWALClaim        bool
	deletesWhenScaled  bool
	unmanaged          bool // no function acts, and a new template does not lock the StatefulSet
	beginsUnlocked     bool
}

type truth struct {
	site
	now    time.Time
	serial int
	seats  [seatCount]seat
	leader int // -1 without a quorum
	term   uint64

	blueprints      []blueprint
	update, current int
	partition       int
	asleep          bool // at 0 replicas
	rolledBy        doer // whose change lets Kubernetes update the pods of an unmanaged StatefulSet
	annotations     map[string]string

	doer  doer // who acts now
	harms []harmDone
}

func newTruth(at site) truth {
	s := truth{site: at, now: noon, serial: 0x100, term: 5, partition: seatCount, annotations: map[string]string{}}
	s.blueprints = []blueprint{{name: "first", memory: 512, number: 1}}
	up := noon.Add(-2 * time.Hour)
	for i := range s.seats {
		s.seats[i] = seat{
			pod: s.next(), created: up, placed: true, started: up, joined: true, ready: true, readySince: up,
			drives: [...]drive{{claim: s.next()}, {claim: s.next()}}, copyOf: memberID(i), member: memberID(i), needs: 40,
		}
	}
	if at.beginsUnlocked {
		s.partition = 0
	}
	return s
}

// drivesOf leaves out the one for the WAL, unless the site has it.
func (s *truth) drivesOf(p *seat) []drive {
	if s.hasWALClaim {
		return p.drives[:]
	}
	return p.drives[:1]
}

func (s *truth) deleteClaims(p *seat, by doer) {
	for d := range s.drivesOf(p) {
		p.drives[d].ending = true
	}
	p.endedBy = by
}

// scale knows only 0 and all replicas.
func (s *truth) scale(toZero bool) {
	if s.asleep = toZero; !toZero {
		return
	}
	for i := range s.seats {
		if s.endPod(i); s.deletesWhenScaled {
			s.deleteClaims(&s.seats[i], s.doer)
		}
	}
}

func (s *truth) clone() truth {
	twin := *s
	twin.blueprints, twin.annotations, twin.harms = slices.Clone(s.blueprints), maps.Clone(s.annotations), nil
	return twin
}

func (s *truth) next() int { s.serial++; return s.serial }

func (s *truth) revisionName(template int) string { return "etcd-" + s.blueprints[template].name }

func (s *truth) count(is func(i int) bool) (n int) {
	for i := range s.seats {
		if is(i) {
			n++
		}
	}
	return n
}

func (s *truth) runs(i int) bool        { return !s.seats[i].started.IsZero() }
func (s *truth) hasGoodCopy(i int) bool { return s.seats[i].copyOf != 0 }
func (s *truth) isVoter(i int) bool     { return s.seats[i].member != 0 && !s.seats[i].learner }
func (s *truth) isConnected(i int) bool { return s.runs(i) && !s.seats[i].hangs && !s.seats[i].cutOff }
func (s *truth) votes(i int) bool       { return s.isVoter(i) && s.isConnected(i) }
func (s *truth) hasQuorum() bool        { return s.count(s.votes) > s.count(s.isVoter)/2 }
func (s *truth) serves(i int) bool      { return s.votes(i) && s.hasQuorum() }
func (s *truth) isHealthy() bool        { return s.count(s.serves) == seatCount }

func (s *truth) works(template, i int) bool {
	b := s.blueprints[template]
	return !b.crashes && !b.fitsNoNode && b.memory >= s.seats[i].needs
}

// isWorse says that the member would fail on this template, and not on the first.
func (s *truth) isWorse(template, i int) bool {
	b := s.blueprints[template]
	return b.crashes || b.fitsNoNode || !s.works(template, i) && s.works(0, i)
}

const (
	outOfMemory = "OOMKilled"
	oddFlag     = "flag provided but not defined: -odd"
)

// whyCrashes is the last line of etcd's log, or "" if etcd can run.
func (s *truth) whyCrashes(i int) string {
	p := s.seats[i]
	switch b := s.blueprints[p.template]; {
	case b.crashes:
		return oddFlag
	case p.ownCrash:
		return `{"level":"fatal","msg":"listener failed","error":"too many open files"}`
	case p.copyOf == 0 && p.member == 0:
		return `{"level":"fatal","msg":"discovery failed","error":"member count is unequal"}`
	case p.copyOf == 0 && !p.unborn:
		return "panic: tocommit(100) is out of range [lastIndex(0)]. Was the raft log corrupted, truncated, or lost?"
	case p.copyOf == 0 && !s.hasQuorum():
		return `{"level":"fatal","msg":"discovery failed","error":"cannot fetch cluster info from peer urls"}`
	case p.copyOf != 0 && p.copyOf != p.member:
		return `{"level":"warn","msg":"server error","error":"the member has been permanently removed from the cluster"}`
	case b.memory < p.needs:
		return outOfMemory
	}
	return ""
}

func (s *truth) note(h harm, by doer, i int) { s.harms = append(s.harms, harmDone{h, by, i}) }

// watchQuorum notes whether the change, which is about this seat, costs the quorum.
func (s *truth) watchQuorum(i int, change func()) {
	had := s.hasQuorum()
	change()
	if had && !s.hasQuorum() {
		s.note(losesQuorum, s.doer, i)
	}
}

func (s *truth) endPod(i int) {
	p := &s.seats[i]
	if p.pod == 0 || p.ending {
		return
	}
	s.watchQuorum(i, func() {
		if s.leavesAtStop && s.runs(i) {
			if s.hasQuorum() {
				p.member = 0
			}
			s.wipe(i, s.doer)
		}
		p.ending, p.endedBy, p.started, p.hangs = true, s.doer, time.Time{}, false
	})
}

func (s *truth) wipe(i int, by doer) {
	if s.hasGoodCopy(i) {
		s.note(losesCopy, by, i)
	}
	s.seats[i].copyOf = 0
}

// apply makes the template the latest. As the admission policy does, it locks a managed StatefulSet.
func (s *truth) apply(template int) {
	if template != s.update {
		s.blueprints[template].number = s.blueprints[s.update].number + 1
		if s.update, s.rolledBy = template, s.doer; !s.unmanaged {
			s.partition = seatCount
		}
	}
}

func (s *truth) applyNew(b blueprint) {
	b.name, b.refused = fmt.Sprint(b.name, len(s.blueprints)), false
	s.blueprints = append(s.blueprints, b)
	s.apply(len(s.blueprints) - 1)
}

// isHeld says that the owner does not want this pod on the latest template yet.
func (s *truth) isHeld(i int) bool {
	if s.update == 0 || s.unmanaged { // a hold keeps nobody from the template that all had
		return false
	}
	if s.annotations[keys.AnnotationPaused] != "" {
		return true
	}
	isLast := s.count(func(other int) bool { return other != i && s.seats[other].template == s.update }) == seatCount-1
	isApproved := s.annotations[keys.AnnotationLastMemberApproved] == s.revisionName(s.update)
	// The hold keeps one member that works, and the way back. It has no reason to keep one that is down.
	p := s.seats[i]
	isSound := s.works(p.template, i) && !p.ownCrash && !p.cutOff && !p.nodeAway && s.hasGoodCopy(i)
	return s.holdsLast && isLast && !isApproved && (isSound || s.blueprints[s.update].upgrades)
}

func (s *truth) createPod(i, template int) {
	p := &s.seats[i]
	if template != p.template {
		// While no template would find a node for this pod, nobody can know that this one is to blame.
		isBlameless := s.blueprints[template].fitsNoNode && p.nodeAway
		if s.blueprints[template].refused && s.isWorse(template, i) && !isBlameless {
			s.note(givesRefused, p.endedBy, i)
		}
		if template == s.update && s.isHeld(i) {
			s.note(endsHold, p.endedBy, i)
		}
	}
	p.pod, p.template, p.created, p.readySince = s.next(), template, s.now, s.now
	p.placed, p.ready, p.crash, p.restarts = false, false, "", 0
}

// control is one sync of the StatefulSet controller.
func (s *truth) control() {
	if s.asleep {
		if s.count(func(i int) bool { return s.seats[i].pod != 0 }) == 0 {
			s.current = s.update
		}
		return
	}
	updater := byFunction
	if s.unmanaged {
		updater = s.rolledBy
	}
	in := statefulset.Input{
		Replicas: seatCount, Partition: s.partition, OnDelete: s.onDelete, Parallel: s.parallel,
		Template: s.update, Current: s.current,
	}
	for i, p := range s.seats {
		if p.pod != 0 {
			in.Pods[i] = statefulset.Pod{
				Phase: statefulset.Running, Terminating: p.ending, Ready: p.ready, Revision: p.template,
			}
		}
	}
	plan := statefulset.Decide(&in)
	s.current = plan.Status.CurrentRevision
	for i := range s.seats {
		if plan.Creates[i] != statefulset.Unset {
			s.createPod(i, plan.Creates[i])
		}
		if plan.Deletes[i] != 0 {
			s.as(updater, func() { s.endPod(i) })
		}
	}
}

func (s *truth) as(by doer, act func()) {
	before := s.doer
	s.doer = by
	act()
	s.doer = before
}

// pass lets one moment go by.
func (s *truth) pass() {
	s.now = s.now.Add(moment)
	for i := range s.seats {
		s.runKubelet(i)
	}
	s.settle()
}

func (s *truth) runKubelet(i int) {
	p := &s.seats[i]
	if p.ending {
		p.pod, p.ending, p.placed, p.ready = 0, false, false, false
	}
	if !p.placed { // only a pod on a node protects its claims
		s.releaseClaims(i)
	}
	if p.pod == 0 {
		return
	}
	p.placed = p.placed || !p.nodeAway && !s.blueprints[p.template].fitsNoNode
	// A pod that crashes earlier, for a cause of its own, shows nothing about its memory limit.
	showsTemplate := !p.placed || slices.Contains([]string{oddFlag, outOfMemory}, s.whyCrashes(i))
	if showsTemplate && s.isWorse(p.template, i) && !p.ready && s.now.Sub(p.readySince) >= provenAfter {
		s.blueprints[p.template].refused = true
	}
	switch crash := s.whyCrashes(i); {
	case !p.placed:
	case crash != "":
		p.started, p.crash, p.restarts, p.hangs = time.Time{}, crash, 3, false
	case !s.runs(i):
		p.started, p.joined, p.unborn, p.copyOf = s.now, false, false, p.member
	}
}

func (d drive) isDoomed() bool { return d.ending && !d.retained }

func (s *truth) releaseClaims(i int) {
	p := &s.seats[i]
	if slices.ContainsFunc(p.drives[:], drive.isDoomed) {
		s.wipe(i, p.endedBy)
	}
	for n, d := range p.drives {
		switch {
		case d.ending && d.retained && d.reserved:
			p.drives[n] = drive{claim: s.next(), retained: true}
		case d.ending: // a retained copy is safe, but the next claim gets a new volume
			p.drives[n], p.copyOf = drive{claim: s.next()}, 0
		}
	}
}

// settle lets the members, the probes and the controller react to a change.
func (s *truth) settle() {
	switch {
	case !s.hasQuorum():
		s.leader = -1
	case s.leader < 0 || !s.votes(s.leader):
		for s.leader = 0; !s.votes(s.leader); {
			s.leader++
		}
		s.term++
	}
	for i := range s.seats {
		p := &s.seats[i]
		follows := s.isConnected(i) && s.hasQuorum()
		p.joined = p.joined || follows
		if ready := s.serves(i) || s.probesPort && s.runs(i); ready != p.ready {
			p.ready, p.readySince = ready, s.now
		}
	}
	s.control()
}

// String has a word or two for each seat.
func (s *truth) String() (text string) {
	for i, p := range s.seats {
		state := "runs"
		switch {
		case p.pod == 0:
			state = "missing"
		case p.ending:
			state = "ends"
		case !p.placed:
			state = "pending"
		case !s.runs(i):
			state = "crashes"
		case p.hangs:
			state = "hangs"
		case s.serves(i):
			state = "serves"
		}
		text += fmt.Sprintf("etcd-%d %s on %s", i, state, s.blueprints[p.template].name)
		if !s.hasGoodCopy(i) {
			text += ", empty"
		}
		for n, d := range p.drives {
			if d.ending {
				text += ", claim " + driveNames[n] + " Terminating"
			}
		}
		text += " | "
	}
	return text + fmt.Sprintf("current %s, latest %s", s.blueprints[s.current].name, s.blueprints[s.update].name)
}
