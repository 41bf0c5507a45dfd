package trigger

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/rollout/repeat"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// kubectl replace drops the annotations of etcdroll, and so does a tool that deletes the StatefulSet and creates it again.
// Only the trigger has seen them, so it tells the function what was in them. A standby remembers the same.

// recreatedWithin is how long the trigger remembers the annotations of a StatefulSet that was deleted.
const recreatedWithin = time.Hour

// toldWithin is how long a loss is remembered once the function writes again. The leader has told it by then, but perhaps
// with another ID than a standby has, whose cache has skipped a write.
const toldWithin = time.Hour

// memory is what the trigger knows of the annotations of one StatefulSet. Its pointers are nil while nothing matters, as
// for every idle StatefulSet.
type memory struct {
	seq       int64
	knewALoss bool
	atStake   *rollout.Dropped // in the record with this sequence number
	dropped   *rollout.Dropped // until the record has its ID, or until expires
	expires   time.Time        // zero until the function has written after the loss

	hasPhase bool
	losses   *repeat.Count
}

// update returns what the function has still to be told.
func (m *memory) update(set *appsv1.StatefulSet, o roll.Observed) rollout.Dropped {
	m.expire(o)
	isGone := m.atStake != nil && (m.beginsAnew(o.Record) || m.atStake.UID != o.Set.UID)
	if isGone {
		m.expires = time.Time{}
	}
	if isGone && m.dropped == nil {
		lost := *m.atStake
		_, manifestDecides := set.Annotations[keys.AnnotationPaused]
		lost.Paused = lost.Paused && !manifestDecides
		m.dropped = ifItMatters(lost)
	}
	if isGone && m.dropped != nil { // these may have been found after an earlier loss
		m.dropped.Mismatch = cmp.Or(m.atStake.Mismatch, m.dropped.Mismatch)
		m.dropped.Doubt = cmp.Or(m.atStake.Doubt, m.dropped.Doubt)
	}
	m.countLoss(set, o)
	m.seq, m.knewALoss, m.atStake = o.Record.Seq, o.Record.Dropped.ID != "", nil
	if o.Record.UID == o.Set.UID {
		m.atStake = ifItMatters(o.AtStake())
	}
	if m.atStake != nil {
		m.atStake.ID = lossID(o.Record)
	}
	if m.dropped == nil || m.dropped.ID == o.Record.Dropped.ID {
		m.dropped, m.expires = nil, time.Time{}
		return rollout.Dropped{}
	}
	return *m.dropped
}

// beginsAnew also notices a loss if the cache has skipped the moment without a record: a record's sequence number never
// falls, and it keeps the ID of the last loss for ever.
func (m *memory) beginsAnew(r rollout.Record) bool {
	return r.Seq < m.seq || m.knewALoss && r.Dropped.ID == ""
}

// lossID names the loss of this record, so that the leader and a standby agree whenever each of them notices it. It differs
// from the ID of each earlier loss.
func lossID(r rollout.Record) string {
	sum := sha256.Sum256(fmt.Append(nil, r.UID, r.Started.Unix(), r.Dropped.ID))
	return hex.EncodeToString(sum[:8])
}

// expire keeps a standby from telling an old loss when it takes over. A function that is down uses up none of the time.
func (m *memory) expire(o roll.Observed) {
	switch {
	case m.dropped == nil:
	case m.expires.IsZero() && o.Record.Seq > m.seq:
		m.expires = o.Now.Add(toldWithin)
	case !m.expires.IsZero() && o.Now.After(m.expires):
		m.dropped, m.expires = nil, time.Time{}
	}
}

// countLoss counts for the function, whose own count would be dropped with the annotations.
func (m *memory) countLoss(set *appsv1.StatefulSet, o roll.Observed) {
	isLost := m.beginsAnew(o.Record) || m.hasPhase && o.Status.Phase == ""
	m.hasPhase = o.Status.Phase != ""
	if !isLost {
		return
	}
	m.losses = new(cmp.Or(m.losses, &repeat.Count{}).Again(o.Now))
	if m.losses.IsNews() {
		m.dropped = cmp.Or(m.dropped, &rollout.Dropped{ID: set.ResourceVersion, UID: o.Set.UID})
		m.dropped.Times = m.losses.Times
	}
}

// backOff is how long the next event must wait after a loss of the annotations. A lock never waits.
func (m *memory) backOff(o roll.Observed) time.Duration {
	if m.losses == nil || o.Set.Unlocked() {
		return 0
	}
	return m.losses.Wait(o.Now)
}

// ifItMatters also counts any unfinished rollout, because its earlier halts have had IDs that must not come again.
func ifItMatters(d rollout.Dropped) *rollout.Dropped {
	if !d.Matters() && d.Target == "" {
		return nil
	}
	return &d
}

// firstMemory is for a StatefulSet that has entered the cache. The caller holds the lock.
func (t *Trigger) firstMemory(key string, o roll.Observed) memory {
	kept, _ := t.deleted.Get(key)
	t.deleted.Delete(key)
	// If it is the same StatefulSet, a person has removed etcdroll from it and has adopted it again.
	if earlier, wasThere := kept.(memory); wasThere && earlier.atStake.UID != o.Set.UID {
		return earlier
	}
	if o.Record.UID == "" && len(o.Outdated()) > 0 && t.beginsToWatch(key) {
		return memory{dropped: &rollout.Dropped{ID: o.Set.UID, UID: o.Set.UID, Unknown: true}}
	}
	return memory{}
}

// beginsToWatch says that the StatefulSet was there before the trigger read its namespace.
func (t *Trigger) beginsToWatch(key string) bool {
	namespace, _, _ := strings.Cut(key, "/")
	unserved := t.unserved()
	return slices.Contains(unserved, namespace) || slices.Contains(unserved, metav1.NamespaceAll)
}
