package kubectl

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// wantTranscript compares all that the person has seen with a file in testdata/transcripts.
func wantTranscript(t *testing.T, name, settings string, person func(*shell)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := newShell(t, settings)
		person(s)
		wantOutput(t, "transcripts/"+name, strings.TrimSuffix(s.screen.String(), "\n"))
	})
}

// wantSummary keeps the last rollout, from which the tests of the package for Pulumi must tell the same story.
func (s *shell) wantSummary(name string) {
	state := stored.Read(s.annotations)
	history, err := state.Record.History, state.HistoryErr
	if err != nil {
		s.t.Fatal(err)
	}
	last := history[len(history)-1]
	// No line shows the number of writes, and many changes of the rules alter it.
	last.Steps = 0
	text, err := json.MarshalIndent(last, "", " ")
	if err != nil {
		s.t.Fatal(err)
	}
	wantOutput(s.t, "transcripts/"+name+".json", string(text)+"\n")
}

func (s *shell) wantNone(pattern, output string) {
	s.t.Helper()
	if found := regexp.MustCompile(pattern).FindString(output); found != "" {
		s.t.Errorf("%q in:\n%s", found, output)
	}
}

const alarmingWords = `does not answer|refused|PodMissing|gone for good|none to spare|problem|warning|what to do|kubectl`

var minorUpgrade = blueprint{name: "upgrade", memory: 512, upgrades: true}

func TestTheTranscriptOfAHealthyRollout(t *testing.T) {
	wantTranscript(t, "healthy", "rehearse: true", func(s *shell) {
		s.applyNew(moreMemory)
		s.wantNone(alarmingWords, s.run(plugin.ExitDone, "wait etcd"))
		s.run(plugin.ExitDone, "history etcd")
		s.wantSummary("healthy")
	})
}

// The README shows this transcript.
func TestTheTranscriptOfAMoveToANewPool(t *testing.T) {
	wantTranscript(t, "pool", "rehearse: true", func(s *shell) {
		s.blueprints[0].pool = "blue"
		s.applyNew(blueprint{name: "green", memory: 512, pool: "green"})
		s.wantNone(alarmingWords, s.run(plugin.ExitDone, "wait etcd"))
	})
}

func TestTheTranscriptOfAWatch(t *testing.T) {
	wantTranscript(t, "watch", "rehearse: true", func(s *shell) {
		s.applyNew(moreMemory)
		s.wantNone(alarmingWords, s.run(plugin.ExitDone, "status etcd --watch"))
	})
}

func TestTheTranscriptOfASlowNodeAndAPause(t *testing.T) {
	wantTranscript(t, "slow", "", func(s *shell) {
		s.comment("The new etcd-2 has to wait for a node.")
		s.applyNew(moreMemory)
		s.seats[2].nodeAway = true
		s.wantNone("problem|undo|delete", s.run(plugin.ExitError, "wait etcd --timeout=62s"))
		s.run(plugin.ExitDone, "pause etcd")
		s.seats[2].nodeAway = false
		s.run(plugin.ExitError, "wait etcd --timeout=62s")
		s.run(plugin.ExitDone, "resume --all")
		s.wantNone(alarmingWords, s.run(plugin.ExitDone, "wait etcd"))
	})
}

func TestTheTranscriptOfARefusal(t *testing.T) {
	wantTranscript(t, "refusal", "rehearse: true", func(s *shell) {
		s.comment("etcd does not start with the new template.")
		s.applyNew(blueprint{name: "crashing", memory: 512, crashes: true})
		s.run(plugin.ExitStop, "wait etcd")
		if out := s.run(plugin.ExitError, "approve etcd"); !strings.Contains(out, oddFlag) {
			s.t.Error(out)
		}
		s.comment("The template is reverted.")
		s.apply(0)
		s.wantNone("(?i)blocked|rehearsal|odd", s.run(plugin.ExitDone, "wait etcd"))
	})
}

func TestTheTranscriptOfARefusedDowngrade(t *testing.T) {
	wantTranscript(t, "downgrade", "", func(s *shell) {
		s.blueprints[0].upgrades = true
		s.applyNew(blueprint{name: "older", memory: 512})
		s.run(plugin.ExitStop, "wait etcd")
		s.comment("The template is reverted during the cool-down of a pod.")
		s.apply(0)
		s.seats[0].readySince = s.now
		s.wantNone(`(?i)blocked|3\.6`, s.run(plugin.ExitDone, "wait etcd"))
	})
}

func TestTheTranscriptOfAHaltAndItsRevert(t *testing.T) {
	wantTranscript(t, "halt", "readyTimeoutSeconds: 120", func(s *shell) {
		s.applyNew(blueprint{name: "tiny", memory: 36})
		s.run(plugin.ExitStop, "wait etcd")
		s.comment("The template is reverted.")
		s.apply(0)
		s.wantNone("(?i)halted|undo", s.run(plugin.ExitDone, "wait etcd"))
		s.run(plugin.ExitDone, "history etcd")
	})
}

const nightWindow = `windows: [{from: "22:00", to: "23:00"}]`

func TestTheTranscriptOfAWindow(t *testing.T) {
	wantTranscript(t, "window", "rehearse: true\n"+nightWindow, func(s *shell) {
		s.applyNew(minorUpgrade)
		s.run(plugin.ExitDone, "wait etcd --for=accepted")
		s.run(plugin.ExitError, "wait etcd --timeout=12s")
		s.run(plugin.ExitDone, "resume etcd")
		s.comment("It is 21:59.")
		s.now = noon.Add(10*time.Hour - time.Minute)
		s.run(plugin.ExitDone, "wait etcd")
		s.wantSummary("window")
	})
}

func TestResumeSaysThatAWaitEndsWhoseWindowWasRemoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newShell(t, nightWindow)
		s.applyNew(moreMemory)
		s.run(plugin.ExitDone, "wait etcd --for=accepted")
		s.settings = ""
		s.wantNone("waits|--now", s.run(plugin.ExitDone, "resume etcd"))
	})
}

func TestATimeoutDoesNotRepeatTheBlockAboveIt(t *testing.T) {
	wantTranscript(t, "block", "readyTimeoutSeconds: 5m", func(s *shell) {
		s.applyNew(moreMemory)
		for _, flags := range []string{"--timeout=12s --quiet", "--timeout=12s", "--timeout=0"} {
			out := s.run(plugin.ExitError, "wait etcd "+flags)
			if strings.Count(out, `"5m"`) != 1 || strings.Count(out, "kubectl edit") != 1 {
				s.t.Error(out)
			}
		}
	})
}

// Only etcd-2 has to hand the leadership to an old pod, which hands it over again.
func TestTheLeaderMovesKeepTheirSumThroughARollout(t *testing.T) {
	for leader, want := range []int{1, 1, 2} {
		synctest.Test(t, func(t *testing.T) {
			s := newShell(t, "")
			s.leader = leader
			s.applyNew(moreMemory)
			moves, looks := regexp.MustCompile(`(\d) done, (\d) to come`), 0
			for range 20 {
				for _, advance := range []func(){s.pass, s.act} {
					advance()
					out := s.run(plugin.ExitDone, "status etcd")
					found := moves.FindStringSubmatch(out)
					if found == nil {
						continue
					}
					if looks++; int(found[1][0]-'0'+found[2][0]-'0') != want {
						t.Fatalf("want %d moves:\n%s", want, out)
					}
				}
			}
			if looks < 20 {
				t.Errorf("only %d screens have shown the moves", looks)
			}
		})
	}
}
