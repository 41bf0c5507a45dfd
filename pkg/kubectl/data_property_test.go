package kubectl

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// mishap is one fault, or one piece of work by hand.
func (w *dataWorld) mishap(dice *rand.Rand) {
	i := dice.IntN(len(w.places))
	p := &w.places[i]
	// A voter that is added by hand can copy a damaged leader, and nothing tells such a majority from a good one. So here
	// a person adds one only if it gets sound data at once.
	leaderIsSound := w.leader >= 0 && w.leader != i && w.places[w.leader].rot == 0
	switch kind := dice.IntN(12); {
	case kind < 3 && p.member != 0:
		p.rot = w.next()
		w.raiseAlarm([]guard.ID{0, p.member, w.places[dice.IntN(len(w.places))].member}[kind])
	case kind == 3 && p.member != 0:
		p.rot = w.next()
	case kind == 4:
		p.disk = disk{}
	case kind == 5:
		p.unreadable = true
	case kind == 6:
		p.down = !p.down
	case kind == 7:
		p.stranded = true
	case kind == 8 && p.member != 0:
		p.alone = true
	case kind == 9:
		w.remove(i)
	case kind == 10 && leaderIsSound:
		p.down, p.stranded = false, false
		w.repairByHand(i)
		p.down = dice.IntN(2) == 0
	case kind == 11:
		w.leader = i
	}
	w.settle()
}

// outvote empties all members but the last. They found a cluster with the old IDs, and write up to this revision.
func (w *dataWorld) outvote(revision int64) {
	for i := range len(w.places) - 1 {
		w.places[i].history, w.places[i].revision = 1, revision
	}
}

// personObjects is the one check that the advice asks for: whether the other members have the user's data. The person
// sees no damage in them, and is careless wherever a log shows that the copy is ahead.
func (w *dataWorld) personObjects(f shownFault) bool {
	i := ordinalOf(f.Subject)
	showsLead := strings.Contains(w.log(i), "current-rev") && w.places[i].revision > w.places[w.leader].revision
	return f.Risk == "DeletesUnseenCopy" && w.places[w.leader].history != 0 && !showsLead
}

// The world itself fails the test.
func TestFollowingTheAdviceNeverDeletesTheLastGoodCopy(t *testing.T) {
	const seeds = 400
	deletions, causes := 0, []string{}
	for seed := range uint64(seeds) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dice := rand.New(rand.NewPCG(seed, 0))
				w := newDataWorld(t, []int{3, 3, 5}[dice.IntN(3)])
				if dice.IntN(4) == 0 {
					w.outvote([]int64{5, 90, 400}[dice.IntN(3)])
				}
				w.afterChange = func() {
					switch dice.IntN(8) {
					case 0:
						w.interrupt()
					case 1:
						w.mishap(dice)
					}
				}
				for range 6 {
					if dice.IntN(3) > 0 {
						w.mishap(dice)
					}
					f := w.firstFault()
					causes = append(causes, f.Cause)
					switch {
					case strings.Contains(f.Command, "replace-member") && !w.personObjects(f):
						w.types(f.Command + " --yes")
					case strings.HasSuffix(f.Command, events.AnnotationReplacing+"-"):
						set := w.getStatefulSet(t)
						delete(set.Annotations, events.AnnotationReplacing)
						w.updateStatefulSet(t, set)
					case f.Command == "etcdctl alarm disarm":
						w.alarms = nil
					}
				}
				deletions += len(w.deleted)
			})
		})
	}
	causes = slices.Compact(slices.Sorted(slices.Values(causes)))
	t.Logf("%d claims were deleted; causes: %v", deletions, causes)
	if deletions < seeds/2 {
		t.Error("too few stories reach a deletion")
	}
}
