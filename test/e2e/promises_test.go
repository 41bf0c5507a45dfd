package e2e

import (
	"flag"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/test/e2e/cluster"
)

// promises names a rollout that proves each guarantee in docs/evidence.md.
// `make test-ci` runs these tests. The unit tests and the simulation prove the
// same promises for states that a real rollout seldom reaches.
var promises = []struct {
	promise string // as in docs/evidence.md, in bold
	rollout func(*testing.T)
}{
	{"etcdroll takes down only one member at a time.", TestANodeCrashInMidRollout},
	{"etcdroll never takes down the leader.", TestARolloutMovesTheLeaderAsLittleAsPossible},
	{"Kubernetes can replace only one pod at a time, unless the lock is bypassed.", TestThreeTemplateChangesDuringOneRollout},
	{"Lost, late and duplicate events do no harm.", TestEventsComeLateOutOfOrderAndThreeTimes},
	{"Each rollout finishes, or stops with a reason.", TestABrokenTemplateHaltsAndIsFixedByHand},
	{"Gates fail closed.", TestAWrongPasswordBlocksUntilItIsCorrected},
	{"The StatefulSet gets the annotation `etcdroll.dev/converged-revision` only when the rollout has finished.", TestTheTemplateIsRevertedDuringARollout},
	{"The leader moves as rarely as possible.", TestARolloutMovesTheLeaderAsLittleAsPossible},
	{"etcdroll reports each election that it did not plan.", TestAnUnplannedElectionIsReported},
	{"Without a rollout, etcdroll writes nothing and sends no events.", TestAnIdleStatefulSetCausesNoWritesAndNoEvents},
	{"etcdroll restarts a member only when clients can reach the others.", TestNoClientNoticesARolloutWithoutACooldown},
}

var onlyPromises = flag.Bool("promises", false, "run only the tests that prove the guarantees in docs/evidence.md")

// selectPromises implements the flag -promises: it sets -run to the tests above.
func selectPromises() error { return flag.Set("test.run", exactly(promiseTests())) }

// promiseTests returns the names of the tests that run with a realistic DNS cache.
func promiseTests() []string {
	names := []string{"TestEveryPromiseHasARollout", "TestEachProcedureIsPasted"}
	for _, p := range promises {
		name := runtime.FuncForPC(reflect.ValueOf(p.rollout).Pointer()).Name()
		names = append(names, name[strings.LastIndexByte(name, '.')+1:])
	}
	return names
}

// The guarantees in docs/evidence.md and those in this file must be the same.
func TestEveryPromiseHasARollout(t *testing.T) {
	root, err := cluster.RepoRoot(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(root, "docs", "evidence.md"))
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(text), "\n## What etcdroll guarantees\n")
	section, _, _ = strings.Cut(section, "\n## ")
	var documented, here []string
	for _, found := range regexp.MustCompile(`(?m)^\d+\. \*\*([^*]+)\*\*`).FindAllStringSubmatch(section, -1) {
		documented = append(documented, strings.Join(strings.Fields(found[1]), " "))
	}
	for _, p := range promises {
		here = append(here, p.promise)
	}
	if !slices.Equal(documented, here) {
		t.Errorf("docs/evidence.md promises\n%s\nand promises_test.go proves\n%s", strings.Join(documented, "\n"), strings.Join(here, "\n"))
	}
}
