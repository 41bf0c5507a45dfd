package knative

import "testing"

// The start of the function, the leader move and the permission share the few seconds for which a request is held.
// Case SS-52 in test/checks/cases.
func TestTheLeaderIsDrainedFromZeroPodsOfTheFunction(t *testing.T) {
	if *servingOnly {
		t.Skip("-serving is set")
	}
	needsServing(t)
	home, s := newRelease(t, "knative", "")
	home.waitForNoFunction()
	s.drainLeader()
}
