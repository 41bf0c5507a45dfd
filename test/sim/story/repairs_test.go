package story

import (
	"strings"
	"testing"
)

func TestStoriesAboutRepairsEndRight(t *testing.T) {
	for line, right := range map[string]func(w *world) bool{
		"rolling parallel all-rights hold-approval webhook: apply-minor settle drain-10m-0": func(w *world) bool {
			return w.clusterMinor == 0 || w.lastApproved != 0
		},
		"rolling parallel repair-rights rehearsal webhook: apply-crashing settle drain-10m-0": func(w *world) bool {
			return w.serves(0)
		},
		"rolling parallel repair-rights rehearsal: apply-nowhere +20s oom-0": func(w *world) bool {
			return w.slots[0].revision == 1
		},
		// Only a new etcd-0 would let Kubernetes create etcd-1, and etcd-0 is one of the last two voters.
		"rolling ordered all-rights window: apply-good settle sidecar-0 delete-1": func(w *world) bool {
			return !w.lostQuorum && w.printedCommand() == "" && strings.Contains(w.status.Message, "#recreate-the-statefulset")
		},
		// The member that is cut off must be repaired before the next fault, although a sidecar fails too.
		"rolling parallel all-rights rehearsal: cut-off-2 sidecars-crash settle apply-good +341s oom-0": func(w *world) bool {
			return !w.lostQuorum
		},
		// An eviction whose pod never became Ready must not keep a template current from which no pod can be created.
		"rolling parallel all-rights webhook: oom-2 settle drain-2 settle apply-not-admitted settle delete-0": func(w *world) bool {
			return w.quorum
		},
		// The old template is refused when the evicted pod is to come back, and only the new one can end that.
		"rolling parallel all-rights webhook: drain-0 no-pods-10m apply-good": func(w *world) bool {
			return w.repairedWith == w.update || w.mistakenWith == w.update
		},
		"rolling parallel all-rights: apply-not-admitted": func(w *world) bool {
			const threePodsAndOneRestart = 4
			return w.serves(2) && w.status.HaltID != "" && w.uids == threePodsAndOneRestart
		},
	} {
		s, err := replay(line, nil)
		if err != nil {
			t.Fatal(err)
		}
		if !right(&s.ours) || len(s.ours.violations) > 0 {
			t.Errorf("%s\nends as %s; violations: %q", line, s.ours.describe(), s.ours.violations)
		}
	}
}

func TestEachRehearsalButTheFirstOverlapsWithACooldown(t *testing.T) {
	s, err := replay("rolling parallel all-rights rehearsal: apply-good", nil)
	if err != nil {
		t.Fatal(err)
	}
	if w := &s.ours; w.overlaps != 2 || !w.converged() || len(w.violations) > 0 {
		t.Errorf("%d overlaps; ends as %s; violations: %q", w.overlaps, w.describe(), w.violations)
	}
}
