package kubectl

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

var (
	pasteSeeds = flag.Uint64("paste.seeds", 30, "how many stories the person who pastes commands goes through")
	pasteFrom  = flag.Uint64("paste.from", 0, "the seed of the first of these stories")
)

// Two faults strike a cluster, perhaps beside a new template, a hold or a revert. Then a person reads every output. The
// world tries each command in a copy of itself, and knows what is lost (paste_truth_test.go, paste_judge_test.go).
func TestNoPastedCommandDoesHarmThatItDoesNotName(t *testing.T) {
	seedsOf, shortest, pasted, healthy := map[string][]uint64{}, map[string]pasteFinding{}, 0, 0
	shortestSeed := map[string]uint64{}
	seeds := *pasteSeeds
	if testing.Short() {
		seeds = min(seeds, 8)
	}
	for seed := *pasteFrom; seed < *pasteFrom+seeds; seed++ {
		dice := rand.New(rand.NewPCG(seed, 0))
		told := runInBubble(t, randomStory(dice), dice)
		for _, f := range told.findings {
			seedsOf[f.kind] = append(seedsOf[f.kind], seed)
			if known, isKnown := shortest[f.kind]; !isKnown || len(f.transcript) < len(known.transcript) {
				shortest[f.kind], shortestSeed[f.kind] = f, seed
			}
		}
		if pasted += told.pasted; told.isHealthy() {
			healthy++
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(seedsOf)) {
		t.Errorf("in %d stories, %s. Seeds: %v\nThe shortest is -paste.from=%d -paste.seeds=1:\n%s",
			len(seedsOf[kind]), kind, seedsOf[kind], shortestSeed[kind], shortest[kind])
	}
	t.Logf("%d stories, %d commands pasted, %d end healthy", seeds, pasted, healthy)
	if enoughToTell := seeds >= 30; enoughToTell && uint64(pasted) < seeds/2 {
		t.Error("the person has found too few commands, so perhaps their form has changed")
	}
}

// All have happened on real nodes. They stay here whatever the seeds come to mean.
func TestNoPastedCommandRepeatsAKnownIncident(t *testing.T) {
	claimsAndMemory := []turn{
		strikes(claimIsDeleted, 0, 1, 2), strikes(outgrowsLimit, 0, 1, 2), timePasses(time.Minute),
		ownerApplies(moreMemory), timePasses(time.Minute),
	}
	for name, story := range map[string]pasteStory{
		"members with deleted claims run out of memory":     {site{holdsLast: true}, claimsAndMemory},
		"members with two deleted claims run out of memory": {site{hasWALClaim: true}, claimsAndMemory},
		"only the held member survives a lower limit": {site{holdsLast: true}, []turn{
			ownerApplies(lessMemory), timePasses(3 * time.Minute), strikes(outgrowsLimit, 0, 1, 2), timePasses(3 * time.Minute),
		}},
		"members wake on the old template, and scaling deletes claims": {site{}, []turn{
			ownerScalesToZero, timePasses(time.Minute), ownerPauses, ownerWakes(harmlessEdit, true), timePasses(time.Minute),
		}},
		"members wake on the old template, and the new one is refused": {site{rehearses: true}, []turn{
			ownerScalesToZero, timePasses(time.Minute), ownerWakes(misspeltFlag, false), timePasses(3 * time.Minute),
		}},
		"a member is replaced, and the unlock would restart those with deleted claims": {site{unmanaged: true}, []turn{
			ownerApplies(harmlessEdit), strikes(claimIsDeleted, 0, 2), strikes(losesData, 1), timePasses(time.Minute),
			personRuns("kubectl etcdroll replace-member etcd etcd-1"),
		}},
	} {
		for _, hasRights := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, with rights %t", name, hasRights), func(t *testing.T) {
				at := &story.site
				at.parallel, at.mayRepair, at.mayReadClaims = true, hasRights, hasRights
				for _, f := range runInBubble(t, story, rand.New(rand.NewPCG(0, 0))).findings {
					t.Error(f)
				}
			})
		}
	}
}

func TestARiskyCommandOfAnotherKindIsABreach(t *testing.T) {
	for _, command := range []string{
		"kubectl delete node node-1", "kubectl delete statefulset etcd -n db --cascade=orphan", "kubectl drain node-1",
		"kubectl -n db delete pvc data-etcd-1", "kubectl scale statefulset etcd -n db --replicas=0",
		"kubectl get pods -o name | xargs kubectl delete", "kubectl describe pod etcd-1 && kubectl delete pod --all",
		"etcdutl snapshot restore snapshot.db", "helm uninstall etcd",
	} {
		p := printoutOf(fromStatus, "Risk: it loses its data, and the quorum. To insist, run: "+command)
		isUnknown := func(b breach) bool { return b.kind == "a command cannot be pasted" }
		if !slices.ContainsFunc(newPasteWorld(site{}).judge([]printout{p}), isUnknown) {
			t.Errorf("%s passes as a procedure", command)
		}
	}
}

func runInBubble(t *testing.T, story pasteStory, dice *rand.Rand) (told *telling) {
	synctest.Test(t, func(*testing.T) { told = story.run(dice) })
	return told
}

func (f pasteFinding) String() string {
	return fmt.Sprintf("%s\nSo %s: %s\n", strings.Join(f.transcript, "\n"), f.kind, f.detail)
}
