package story

import "testing"

func defaultStory(words string) story {
	return continued(newStory(config{parallel: true, punctual: true}.byDefault()), "%s", words)
}

func TestATriggerJudgesAloneOnlyAfterTwoMinutesOfSilence(t *testing.T) {
	for _, c := range []struct {
		words   string
		unaided int
	}{
		{"silent-90s kubectl-0", 0},
		{"silent-10m kubectl-0", 1},
		{"no-writes-90s kubectl-0", 0},
		{"no-writes-10m kubectl-0", 1},
		{"silent-to-standby-10m kubectl-0", 0},
	} {
		s := defaultStory(c.words + " +80s")
		isAnswered := !s.ours.during(s.ours.silent[leading]) && !s.ours.during(s.ours.noWrites)
		if !isAnswered && !s.ours.isDrained() {
			t.Errorf("the pod leaves during a short silence in STORY='%s'", &s)
		}
		if s.wait(2 * minute); s.ours.isDrained() || s.ours.unaidedEvictions != c.unaided {
			t.Errorf("%d evictions without the function, and %s in STORY='%s'", s.ours.unaidedEvictions, s.ours.describe(), &s)
		}
	}
}

func TestTwoTriggersLetOnePodGoAtATime(t *testing.T) {
	s := defaultStory("silent-30m kubectl-0 kubectl-1 kubectl-2 +600s")
	if s.ours.unaidedEvictions != 3 || s.ours.lostQuorum || len(s.ours.violations) > 0 {
		t.Errorf("%d evictions, %q, and %s in STORY='%s'", s.ours.unaidedEvictions, s.ours.violations, s.ours.describe(), &s)
	}
}

// Kubernetes shows nothing wrong with etcd-2, so only the function knows that etcd-0 is needed.
func TestWhatTheFunctionKnowsHoldsADrainDuringItsOutage(t *testing.T) {
	for _, words := range []string{
		"cut-off-ready-2 no-writes-30m kubectl-0",
		"cut-off-ready-2 silent-to-standby-30m kubectl-0",
		"cut-off-ready-2 kubectl-0 +20s silent-30m",
	} {
		if s := defaultStory(words + " +800s"); !s.ours.isDrained() || s.ours.lostQuorum {
			t.Errorf("%s in STORY='%s'", s.ours.describe(), &s)
		}
	}
}
