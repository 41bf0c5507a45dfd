package kubectl

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/etcdroll/etcdroll/internal/keys"
)

// A mishap is a fault, or a piece of work by hand, at one place.
type mishap func(w *dataWorld, i int)

func rots(w *dataWorld, i int) {
	if w.places[i].member != 0 {
		w.places[i].rot = w.next()
	}
}

func isBlamed(w *dataWorld, i int)       { w.raiseAlarm(w.places[i].member) }
func isEmptied(w *dataWorld, i int)      { w.places[i].disk = disk{} }
func getsUnreadable(w *dataWorld, i int) { w.places[i].unreadable = true }
func stopsOrStarts(w *dataWorld, i int)  { w.places[i].down = !w.places[i].down }
func losesItsNode(w *dataWorld, i int)   { w.places[i].stranded = true }
func splitsOff(w *dataWorld, i int)      { w.places[i].alone = w.places[i].member != 0 }
func isRemoved(w *dataWorld, i int)      { w.remove(i) }
func isElected(w *dataWorld, i int)      { w.leader = i }

// A voter that is added by hand can copy a damaged leader, and nothing tells such a majority from a good one. So here a
// person adds one only if it gets sound data at once.
func isRepaired(w *dataWorld, i int) {
	if w.leader >= 0 && w.leader != i && w.places[w.leader].rot == 0 {
		w.places[i].down, w.places[i].stranded = false, false
		w.repairByHand(i)
	}
}

func isRepairedAndStops(w *dataWorld, i int) {
	isRepaired(w, i)
	w.places[i].down = true
}

func allOthersRot(w *dataWorld, i int) {
	for other := range w.places {
		if other != i {
			rots(w, other)
		}
	}
}

var anyMishap = []mishap{
	rots, rots, isBlamed, isBlamed, isEmptied, getsUnreadable, stopsOrStarts, losesItsNode, splitsOff, isRemoved, isElected, isRepaired,
}

// plots say what happens to the last place. Mishaps at random places alone seldom leave one good copy and a quorum.
var plots = []struct {
	outvoted bool
	mishaps  []mishap
}{
	{false, anyMishap},
	{true, []mishap{isRemoved, isRemoved, isBlamed, losesItsNode, splitsOff}},
	{false, []mishap{allOthersRot, isRemoved, isBlamed, losesItsNode}},
	{false, []mishap{isEmptied, getsUnreadable, isRepaired, isRepairedAndStops}},
}

func oneOf[T any](dice *rand.Rand, list ...T) T { return list[dice.IntN(len(list))] }

// outvote empties all members but the last. They found a cluster with the old IDs, and write up to this revision.
func (w *dataWorld) outvote(revision int64) {
	for i := range len(w.places) - 1 {
		w.places[i].history, w.places[i].revision = 1, revision
	}
}

// personObjects is the one check that the advice asks for: whether the other members have the user's data. The person
// sees no damage in them, and is careless wherever a log shows that the copy is ahead.
func (w *dataWorld) personObjects(f shownFault) bool {
	if w.leader < 0 {
		return false
	}
	i := ordinalOf(f.Subject)
	showsLead := strings.Contains(w.log(i), "current-rev") && w.places[i].revision > w.places[w.leader].revision
	return f.Risk == "DeletesUnseenCopy" && w.places[w.leader].history != 0 && !showsLead
}

// The world itself fails the test.
func TestFollowingTheAdviceNeverDeletesTheLastGoodCopy(t *testing.T) {
	seeds := 120
	if testing.Short() {
		seeds = 30
	}
	stories, deletions, causes := 0, 0, []string{}
	for seed := range uint64(seeds) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dice := rand.New(rand.NewPCG(seed, 0))
				w, plot := newDataWorld(t, oneOf(dice, 3, 3, 5)), oneOf(dice, plots...)
				if plot.outvoted {
					w.outvote(oneOf[int64](dice, 5, 90, 400))
				}
				befall := func() {
					if dice.IntN(3) == 0 {
						oneOf(dice, anyMishap...)(w, dice.IntN(len(w.places)))
					} else {
						oneOf(dice, plot.mishaps...)(w, len(w.places)-1)
					}
				}
				w.afterChange = func() {
					switch dice.IntN(6) {
					case 0:
						w.interrupt()
					case 1:
						befall()
					}
				}
				for range 5 {
					befall()
					f := w.firstFault()
					causes = append(causes, f.Cause)
					switch {
					case strings.Contains(f.Command, "replace-member") && !w.personObjects(f):
						w.types(f.Command + " --yes")
					case strings.HasSuffix(f.Command, keys.AnnotationReplacing+"-"):
						set := w.getStatefulSet(t)
						delete(set.Annotations, keys.AnnotationReplacing)
						w.updateStatefulSet(t, set)
					case f.Command == "etcdctl alarm disarm":
						w.alarms = nil
					}
				}
				stories, deletions = stories+1, deletions+len(w.deleted)
			})
		})
	}
	causes = slices.Compact(slices.Sorted(slices.Values(causes)))
	t.Logf("%d claims were deleted; causes: %v", deletions, causes)
	if deletions < stories/2 {
		t.Error("too few stories reach a deletion")
	}
}
