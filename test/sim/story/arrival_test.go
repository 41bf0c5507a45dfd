package story

import (
	"fmt"
	"testing"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

func TestATemplateIsTriedBeforeItsWindow(t *testing.T) {
	for _, line := range []string{
		"window rehearsal before: apply-crashing",
		"window wave rehearsal: apply-crashing",
		"window limit rehearsal: apply-crashing",
		"window rehearsal: apply-good settle apply-crashing",
		"window rehearsal: apply-crashing settle apply-good",
		"window rehearsal: apply-crashing +20s pause settle resume",
		"window rehearsal: apply-crashing settle delete-2",
		"window rehearsal: apply-unpullable settle apply-nowhere",
		"window limit rehearsal before: apply-crashing settle apply-good settle await-window",
	} {
		s, err := replay("rolling parallel "+line, nil)
		if err != nil {
			t.Fatalf("%s: %v", line, err)
		}
		if len(s.ours.violations) > 0 {
			t.Errorf("%q in STORY='%s'", s.ours.violations, line)
		}
	}
}

func TestAMistakeIsRefusedAtEachMomentOfTheTrialBefore(t *testing.T) {
	for _, waits := range []string{"window", "window wave", "window limit"} {
		for after := range 30 {
			line := fmt.Sprintf("rolling parallel punctual rehearsal %s: apply-good +%ds apply-crashing", waits, after)
			s, err := replay(line, nil)
			if err != nil {
				t.Fatalf("%s: %v", line, err)
			}
			if len(s.ours.violations) > 0 {
				t.Errorf("%q in STORY='%s'", s.ours.violations, line)
			}
		}
	}
}

func TestAWindowThatHidesACrashViolatesP11(t *testing.T) {
	w := newWorld(config{features: window | rehearsal}, false)
	w.applyNew(func(t *template) { t.flaw = crashes })
	w.status.Phase = rollout.PhasePending
	if w.judgeArrival(); len(w.violations) != 1 {
		t.Errorf("%q", w.violations)
	}
}
