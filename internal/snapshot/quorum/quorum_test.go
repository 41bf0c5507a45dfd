package quorum

import "testing"

func TestAQuorumIsAMajority(t *testing.T) {
	for size, want := range map[int]int{1: 1, 2: 2, 3: 2, 4: 3, 5: 3} {
		if OfList(size) != want || OfPods(size) != want {
			t.Errorf("of %d: %d and %d, want %d", size, OfList(size), OfPods(size), want)
		}
	}
}

func TestTheStrictQuorumCountsMembersWithoutPodsAndPodsWithoutMembers(t *testing.T) {
	if OfBoth(5, 3) != 3 || OfBoth(3, 5) != 3 || OfBoth(3, 3) != 2 {
		t.Error(OfBoth(5, 3), OfBoth(3, 5), OfBoth(3, 3))
	}
}
