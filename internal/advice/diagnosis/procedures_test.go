package diagnosis

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

func TestEachActionHasItsOwnRisk(t *testing.T) {
	source, err := os.ReadFile("remedy.go")
	if err != nil {
		t.Fatal(err)
	}
	actions := regexp.MustCompile(`Action = "(\w+)"`).FindAllStringSubmatch(string(source), -1)
	for _, found := range actions {
		if Action(found[1]).With(guard.Advice{}).Risk == "" {
			t.Errorf("%s has no risk", found[1])
		}
	}
	if len(actions) != len(Procedures)+len(hints) {
		t.Errorf("%d actions, but %d procedures and %d hints", len(actions), len(Procedures), len(hints))
	}
}

func TestEachHintIsShortAndHasItsRunbook(t *testing.T) {
	runbooks, err := os.ReadFile("../../../docs/runbooks.md")
	if err != nil {
		t.Fatal(err)
	}
	headings := strings.NewReplacer(" ", "-", "'", "").Replace(strings.ToLower(string(runbooks)))
	for _, e := range Causes {
		_, isProcedure := Procedures[e.Action]
		if isProcedure || len(strings.Fields(e.Hint)) > 40 || !strings.Contains(headings, "#-"+e.Runbook+"\n") {
			t.Errorf("%+v", e)
		}
	}
}

// Case ET-16 in test/cases.
func TestNoErrorOfTheSystemIsTakenForDamage(t *testing.T) {
	const stack = "go.etcd.io/etcd/server/v3/storage/backend.newBackend"
	texts := []string{"errno 524"}
	for number := syscall.Errno(1); number < 134; number++ {
		texts = append(texts, number.Error())
	}
	for _, text := range texts {
		for _, log := range []string{
			`{"level":"panic","msg":"failed to open database","error":"` + text + `","stacktrace":"` + stack + `"}`,
			`{"level":"fatal","msg":"failed to read WAL, cannot be repaired","error":"` + text + `"}`,
			`{"level":"fatal","msg":"discovery failed","error":"wal: open /data/wal: ` + text + `"}`,
			"panic: " + text + "\n\ngoroutine 1 [running]:\ngo.etcd.io/bbolt.Open()",
		} {
			if got := ReadLog(log); got.Kind.IsOfData() || !strings.Contains(got.Error, text) {
				t.Errorf("%s: %+v", log, got)
			}
		}
	}
	if got := ReadLog(`{"level":"panic","msg":"failed to open database","error":"novel","stacktrace":"` + stack + `"}`); got.Kind.IsOfData() {
		t.Errorf("an unknown error: %+v", got)
	}
}

func TestRepetitionsPushNoWitnessOutOfALog(t *testing.T) {
	log := `{"level":"error","msg":"cannot read the key"}` + "\n" + `{"level":"warn","msg":"slow disk","key":"/secret"}` + "\n"
	for _, peer := range strings.Fields("1 2 3 4 5") {
		log += `{"level":"warn","msg":"no peer","error":"dial 10.0.0.` + peer + `"}` + "\n" + `{"level":"info","msg":"election"}` + "\n"
	}
	want := []string{"cannot read the key", "slow disk", "no peer: dial 10.0.0.5", "election"}
	if got := ReadLog(log).LastWords; !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

// Case ET-16 in test/cases.
func TestAProcedureNeedsItsEvidence(t *testing.T) {
	lists := func(url string) func(*Facts) {
		return func(f *Facts) {
			f.Pods[2], f.Members[2], f.Members[2].ID = f.Pods[1], f.Members[1], 3
			f.Members[0].Peers = []guard.Peer{
				{ID: 1, URLs: "http://etcd-0.etcd.db:2380"}, {ID: 2}, {ID: 3}, {ID: 4, Name: "etcd-3", URLs: url},
			}
		}
	}
	awaitsItsNode := func(f *Facts) {
		f.Pods[2].Trouble, f.Claims = guard.Unschedulable, map[string]Claim{"etcd-2": {State: NodeCordoned, Node: "node-2"}}
	}
	held := func(f *Facts) { f.Pods[2].Terminating, f.Pods[2].HeldBy = true, "example.com/held" }
	for name, test := range map[string]struct {
		fault, doubt func(*Facts)
		action       Action
	}{
		"a member that may serve elsewhere": {lists("http://etcd-3.etcd.db:2380"), lists("http://etcd-3.etcd.other:2380"), RemoveMember},
		"a claim that would go with the pod": {
			held, func(f *Facts) { f.Snapshot.Claims.Deleted = []guard.DeletedClaim{2: {Name: "data"}} }, RemoveFinalizer,
		},
		"a refused template that the next pod would get": {held, func(f *Facts) {
			f.Set.Strategy, f.Set.UpdateRevision, f.Template.Flags, f.Template.Version = guard.OnDelete, "new", []string{"enable-v2"}, "3.6.16"
		}, RemoveFinalizer},
		"a refused template that the waiting pod has": {awaitsItsNode, func(f *Facts) {
			f.Set.UpdateRevision, f.Pods[2].Revision, f.Template.Flags, f.Template.Version = "new", "new", []string{"enable-v2"}, "3.6.16"
		}, UncordonNode},
	} {
		f := withSilentMember()
		remedy := func() Remedy {
			f.Deletion = roll.Observed{Snapshot: f.Snapshot}.DeletionFacts()
			return append(Join(f).Findings(), Join(f).Troubles()...)[0].Remedy
		}
		test.fault(&f)
		if got := remedy(); got.Action != test.action || got.Command == "" {
			t.Errorf("%s, without the doubt: %+v", name, got)
		}
		test.doubt(&f)
		if got := remedy(); got.Command != "" {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
