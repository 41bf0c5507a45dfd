package story

import (
	"math"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/test/sim/statefulset"
)

// seconds is a moment or a duration. As a moment, 0 is long ago.
type seconds int

const (
	minute seconds = 60
	hour           = 60 * minute
	day            = 24 * hour
	never  seconds = math.MaxInt32

	settlesAfter = 5*minute + 30 // without a change; this only paces the stories, and judges nothing
	longWait     = 3 * day       // of a closed window and of the last member; longer than the day that P4 watches
)

var epoch = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

func (s seconds) duration() time.Duration { return time.Duration(s) * time.Second }
func (s seconds) time() time.Time         { return epoch.Add(s.duration()) }
func secondsAt(t time.Time) seconds       { return seconds(t.Sub(epoch) / time.Second) }

const (
	maxPods      = statefulset.MaxPods
	maxTemplates = 10
	nobody       = -1
)

// flaw is what is wrong with a template, whichever member gets it.
type flaw uint8

const (
	flawless flaw = iota
	crashes
	unpullable
	neverJoins  // the pod is Ready, but its member does not answer
	failsHook   // the member serves, but hooks.afterEach fails
	crashesLate // after template.worksFor
	notAdmitted // Kubernetes creates no pod from it
)

// objection is why etcdroll does not roll a template out.
type objection uint8

const (
	unopposed        objection = iota
	conflicts                  // the gate ChangeSafe proves that its pod could not come back
	unreadableSecret           // that gate cannot check it
	noCredentials              // its client certificate cannot be read
)

// template is one revision. Revisions count from 1, in the order of their first apply.
type template struct {
	flaw         flaw
	objection    objection
	minor, quota int  // steps above those of the first template
	placement    int  // counts the changes of where its pods can run
	content      int  // is the same in templates that differ only in their placement
	byDigest     bool // the name of its image does not tell the version
	worksFor     seconds
}

func (t template) placedAt(placement int) template {
	t.placement = placement
	return t
}

// nowhere is the placement of a template that no node takes, as after a typo in its selector.
const nowhere = -1

// pod is a pod of the StatefulSet. The zero value is a missing one.
type pod struct {
	uid, revision                 int
	created, scheduled, starts    seconds
	deleted, gone                 seconds // when its termination begins and ends; 0 unless it terminates
	restarted                     seconds // when etcd was last started again in this pod, or its node came back
	readyChanged                  seconds
	exists, ready, cutOff, hasRun bool
	probeMissesIt                 bool // it stays Ready although it is cut off
}

// slot is what belongs to one index, and outlives its pods.
type slot struct {
	pod
	member         bool    // is in etcd's member list
	minor          int     // that the member ran last
	noNodeUntil    seconds // a pod that is created earlier waits until then
	tooSmall       int     // etcd runs out of memory on this revision and all earlier ones
	badSidecar     int     // the sidecar is unready on this revision and all earlier ones
	sidecarCrashes bool
	badProbe       int // the readiness probe fails on this revision and all earlier ones, whatever etcd does
	fitsFrom       int // no node takes a new pod with an earlier placement
	passing
}

// world is one StatefulSet with its etcd cluster. An assignment copies it: nothing that it points to ever changes,
// except the transcript.
type world struct {
	config
	twin bool // plain Kubernetes, without etcdroll
	now  seconds

	templates                 [maxTemplates + 1]template
	newest                    int // the highest revision
	update, previous, current int // revisions; previous is what a revert applies
	replicas, partition       int
	generation                int64
	slots                     [maxPods]slot

	cluster, clusterMinor int // cluster counts the restores
	leader, term          int
	quorum                bool
	alarm, alarmUnready   bool // NOSPACE, and whether the readiness probe fails under it
	fullQuota             int  // the quota that the database has filled; nobody if it is small

	noPods span // admission refuses every pod

	blindness    span
	barred       barred
	losesReading bool // the next one only

	opens              seconds // the window is open from then on
	otherFirst         bool    // another StatefulSet comes first
	jobsFail, jobsSlow bool
	job                job

	drains       [maxPods]drain
	answer       answer
	firstDrained int     // the pod whose request arrives first
	poolEnds     seconds // when the old node pool goes away; 0 unless it is drained

	annotations
	trigger
	reviews
	outages
	oracle

	lastChange seconds
	uids       int
	transcript *transcript // nil unless a person reads it
}

// annotations are those of the StatefulSet, and the owners of its partition.
type annotations struct {
	record                      rollout.Record
	status                      rollout.Status
	paused                      bool
	resume                      string
	refusedAt                   seconds // when the function last stored a refusal of an eviction; 0 if none is stored
	approved, lastApproved      int     // revisions
	ownsPartition, manifestOwns bool
}

// newWorld returns a cluster that has been healthy for a long time, and that etcdroll has adopted.
func newWorld(c config, twin bool) world {
	w := world{config: c, twin: twin, now: day, newest: 1, update: 1, current: 1, generation: 1}
	w.replicas, w.leader, w.term, w.quorum, w.fullQuota = pick(c.five, 5, 3), 1, 2, true, nobody
	for i := range w.replicas {
		w.uids++
		w.slots[i] = slot{member: true, pod: pod{uid: w.uids, revision: 1, exists: true, ready: true, hasRun: true}}
	}
	w.due = never
	if twin {
		w.onDelete, w.features, w.noBudget = false, 0, false
		return w
	}
	w.changed()
	w.settle(nil)
	w.opens, w.otherFirst = pick(c.has(window), w.now+longWait, 0), c.has(wave|limit)
	return w
}

// nextTimer is the next moment at which the world changes without etcdroll.
func (w *world) nextTimer() seconds {
	next := never
	consider := func(moments ...seconds) {
		for _, at := range moments {
			if at > w.now {
				next = min(next, at)
			}
		}
	}
	for i := range w.slots {
		switch p := &w.slots[i]; {
		case p.gone > 0:
			consider(p.gone, p.gone+recreateTakes)
		case p.uid != 0:
			consider(p.scheduled, p.starts, p.readyChanged+w.minReady(), w.crashesAt(i))
		}
		p := &w.slots[i].passing
		consider(p.nodeAway.until, p.partitioned.until, p.mute.until, p.sidecarAway.until, w.drains[i].next)
	}
	consider(w.job.ends, w.noPods.until, w.blindness.until, w.outageEnds())
	return next
}

// step jumps to the next moment at which anything happens. It returns false if that is later than end.
func (w *world) step(end seconds) bool {
	at := min(w.nextTimer(), max(w.due, w.now))
	if at > end {
		return false
	}
	w.now = at
	if at == w.job.ends {
		w.endJob()
	}
	w.kubernetes()
	w.runDrainers()
	if w.due <= at {
		w.runTrigger()
	}
	return true
}

func (w *world) runUntil(end seconds) {
	for w.step(end) {
	}
	w.now = end
}

// settle runs until nothing has changed for longer than every deadline of a step, or for an hour at most. It calls
// goOn, if there is one, after each change, and stops early if that returns false.
func (w *world) settle(goOn func() bool) (settled bool) {
	giveUp := w.now + hour
	w.lastChange = w.now
	end := func() seconds {
		if w.nextTimer() != never {
			return giveUp
		}
		return min(giveUp, max(w.now, w.lastChange+settlesAfter))
	}
	for w.step(end()) {
		if goOn != nil && w.lastChange == w.now && w.due > w.now && !goOn() {
			return false
		}
	}
	w.now = end()
	return true
}
