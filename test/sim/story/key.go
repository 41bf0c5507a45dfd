package story

import (
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

// key is the same for stories that will go on in the same way. It has times as rough ages, and no UIDs, sequence
// numbers or texts for people. Merging too much could hide a story, but never invents a failure.
func (s *story) key() uint64 {
	h := hasher{sum: 14695981039346656037}
	h.world(&s.twin)
	h.world(&s.ours)
	h.etcdroll(&s.ours)
	return h.sum
}

// endingKey is key for the end of a story, which no longer depends on the twin.
func (w *world) endingKey() uint64 {
	h := hasher{sum: 1}
	h.world(w)
	h.etcdroll(w)
	return h.sum
}

type hasher struct {
	sum uint64
	w   *world
}

func (h *hasher) add(numbers ...int) {
	for _, n := range numbers {
		h.sum = (h.sum ^ uint64(n)) * 0x9e3779b97f4a7c15
		h.sum ^= h.sum >> 29
	}
}

func (h *hasher) flags(flags ...bool) {
	n := 0
	for _, f := range flags {
		n = 2*n + pick(f, 1, 0)
	}
	h.add(n)
}

func (h *hasher) text(texts ...string) {
	for _, text := range texts {
		for _, b := range []byte(text) {
			h.add(int(b))
		}
		h.add(len(text))
	}
}

// ages are the limits between which etcdroll tells no difference, by default.
var ages = []seconds{-minute, 0, 30, minute, 5 * minute}

func (h *hasher) moments(moments ...seconds) {
	for _, at := range moments {
		bucket, _ := slices.BinarySearch(ages, h.w.now-at+1)
		h.add(bucket)
	}
}

// remaining tells apart the durations of passing faults.
func (h *hasher) remaining(ends ...seconds) {
	for _, end := range ends {
		bucket, _ := slices.BinarySearch([]seconds{0, 10, minute, 5 * minute}, end-h.w.now)
		h.add(bucket)
	}
}

func (h *hasher) world(w *world) {
	h.w = w
	for _, t := range w.templates[:w.newest+1] {
		h.add(int(t.flaw), t.minor, t.quota, t.placement, int(t.worksFor), pick(t.byDigest, 1, 0))
	}
	h.add(w.update, w.previous, w.current, w.replicas, w.partition, w.cluster, w.clusterMinor, w.fullQuota)
	h.flags(w.alarm, w.alarmUnready, w.losesReading)
	h.remaining(w.blindness.until)
	h.add(int(w.barred))
	for _, d := range w.drains {
		if h.add(int(d.noNode)); d.by != nil {
			h.text(d.by.name)
		}
	}
	for i := range w.slots {
		p := &w.slots[i]
		h.flags(p.exists, p.ready, p.cutOff, p.hasRun, p.gone > 0, p.member, p.sidecarCrashes, p.probeMissesIt)
		h.add(p.revision, p.minor, p.tooSmall, p.badSidecar, p.badProbe, p.fitsFrom, int(p.loses))
		h.remaining(p.starts, p.nodeAway.until, p.partitioned.until, p.mute.until, p.sidecarAway.until, w.noPods.until)
		h.moments(max(p.starts, p.readyChanged), pick(p.noNodeUntil > w.now, p.noNodeUntil, 0))
	}
}

func (h *hasher) etcdroll(w *world) {
	h.add(w.leader, w.approved, w.lastApproved, w.finished, w.backedUp, w.repairedWith, w.mistakenWith)
	h.flags(w.paused, w.resume != "", w.now < w.opens, w.otherFirst, w.jobsFail, w.jobsSlow, w.job.fails,
		w.now < w.job.scheduled, w.now < w.job.ends, w.due == never, w.currentByEtcdroll, w.ownsPartition, w.manifestOwns,
		w.record.Done || int(w.record.Term) == w.term)
	h.moments(w.emptySince)
	h.text(string(w.status.Phase), string(w.status.Reason), w.status.HaltedRevision, string(w.job.kind))
	for _, f := range w.fates {
		h.add(f.revision, f.rehearsed)
		h.flags(f.waking, f.wokeStale, f.by >= byUnlock, f.innocent != "", f.barrier != "")
	}
	for _, r := range w.records[:w.newest+1] {
		h.flags(r.tried, r.failedAt > 0, r.resumed, r.refused, r.foundNoNode)
	}
	if r := &w.record; r.Done && r.Eviction == nil && r.Promotion == nil {
		h.text(r.Target)
		h.add(len(r.Members), int(r.Cluster))
	} else {
		h.value(reflect.ValueOf(r).Elem())
	}
}

// ignored are the fields of the record that only count or report. All others are found by reflection, so that a new
// field keeps states apart.
var ignored = func() map[reflect.Type][]bool {
	names := strings.Fields(`Seq FirstSeq Generation FirstTerm Term LeaderMoves UnplannedElections WorstLag History Stops
		Name HaltMessage Reported Placements Parts Rehearsals Ready Finished Elections FirstPassed Repeats ID`)
	byType := map[reflect.Type][]bool{}
	var visit func(t reflect.Type)
	visit = func(t reflect.Type) {
		switch t.Kind() {
		case reflect.Pointer, reflect.Slice, reflect.Map, reflect.Array:
			visit(t.Elem())
		case reflect.Struct:
			for i := len(byType[t]); i < t.NumField() && t != timeType; i++ {
				byType[t] = append(byType[t], slices.Contains(names, t.Field(i).Name) || !t.Field(i).IsExported())
				visit(t.Field(i).Type)
			}
		}
	}
	visit(reflect.TypeFor[rollout.Record]())
	return byType
}()

var timeType = reflect.TypeFor[time.Time]()

func (h *hasher) value(v reflect.Value) {
	switch kind := v.Kind(); {
	case v.Type() == timeType:
		t, _ := reflect.TypeAssert[time.Time](v)
		h.moments(pick(t.IsZero(), never, secondsAt(t)))
		h.flags(t.IsZero())
	case kind == reflect.Struct:
		for i, skip := range ignored[v.Type()] {
			if !skip {
				h.value(v.Field(i))
			}
		}
	case kind == reflect.Pointer && !v.IsNil():
		h.value(v.Elem())
	case kind == reflect.Slice:
		for i := range v.Len() {
			h.value(v.Index(i))
		}
		h.add(v.Len())
	case kind == reflect.Map:
		sum := uint64(0) // of the entries, because they have no order
		for entries := v.MapRange(); entries.Next(); {
			entry := hasher{sum: 1, w: h.w}
			entry.value(entries.Key())
			entry.value(entries.Value())
			sum += entry.sum
		}
		h.add(int(sum))
	case kind == reflect.String && strings.HasPrefix(v.String(), "uid-"):
		h.add(slices.IndexFunc(h.w.slots[:], func(s slot) bool { return uidName(s.uid) == v.String() }))
	case kind == reflect.String:
		h.text(v.String())
	case v.CanInt():
		h.add(int(v.Int()))
	case v.CanUint():
		h.add(int(v.Uint()))
	default:
		h.flags(v.IsZero())
	}
}
