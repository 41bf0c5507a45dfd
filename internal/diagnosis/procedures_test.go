package diagnosis

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/etcdroll/etcdroll/internal/advice"
)

func TestEachActionHasItsOwnRisk(t *testing.T) {
	source, err := os.ReadFile("remedy.go")
	if err != nil {
		t.Fatal(err)
	}
	actions := regexp.MustCompile(`Action = "(\w+)"`).FindAllStringSubmatch(string(source), -1)
	for _, found := range actions {
		if Action(found[1]).With(advice.Advice{}).Risk == "" {
			t.Errorf("%s has no risk", found[1])
		}
	}
	if len(actions) != len(Procedures)+len(hints) {
		t.Errorf("%d actions, but %d procedures and %d hints", len(actions), len(Procedures), len(hints))
	}
}

func TestEachHintIsShortAndHasItsRunbook(t *testing.T) {
	runbooks, err := os.ReadFile("../../docs/runbooks.md")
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

// Case ET-16 in test/checks/cases.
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
