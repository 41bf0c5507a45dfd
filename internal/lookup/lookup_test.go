package lookup

import (
	"slices"
	"strconv"
	"testing"
)

func isOdd(n int) bool { return n%2 == 1 }

func TestFirstGivesTheEarliestMatchOrTheZeroValue(t *testing.T) {
	if got := First([]int{2, 3, 5}, isOdd); got != 3 {
		t.Errorf("got %d, want 3", got)
	}
	if got := First([]int{2, 4}, isOdd); got != 0 {
		t.Errorf("got %d without a match, want 0", got)
	}
}

func TestIndexesAndMapKeepTheOrder(t *testing.T) {
	if got := Map(Indexes(5, isOdd), strconv.Itoa); !slices.Equal(got, []string{"1", "3"}) {
		t.Errorf("got %q, want 1 and 3", got)
	}
}

// Some results are stored or sent, and JSON tells nil from an empty list.
func TestIndexesAndMapGiveNilForNothing(t *testing.T) {
	if got := Indexes(1, isOdd); got != nil {
		t.Errorf("Indexes gives %#v", got)
	}
	if got := Map([]int{}, strconv.Itoa); got != nil {
		t.Errorf("Map gives %#v", got)
	}
}
