package slice

import (
	"slices"
	"testing"
)

func cases(s Slice, n int) (numbers []int) {
	for i := range s.Len(n) {
		numbers = append(numbers, s.At(i))
	}
	return numbers
}

func TestTheSameSeedIsTheSameSlice(t *testing.T) {
	t.Setenv("SIM_SLICE", "7")
	s := Chosen(t)
	if got, want := cases(s, 40), []int{7, 18, 29}; !slices.Equal(got, want) || s.Whole() {
		t.Errorf("%+v has %v, want %v", s, got, want)
	}
}

func TestWithoutASeedAllCasesRun(t *testing.T) {
	t.Setenv("SIM_SLICE", "")
	s := Chosen(t)
	if got := cases(s, 3); !slices.Equal(got, []int{0, 1, 2}) || !s.Whole() {
		t.Errorf("%+v has %v", s, got)
	}
}

func TestSeedsInARowHaveEachCaseOnce(t *testing.T) {
	for _, n := range []int{0, 1, Count - 1, Count, Count + 1, 70, 20_000} {
		for _, first := range []uint64{0, 1, 32_767} {
			var all []int
			for seed := first; seed < first+Count; seed++ {
				all = append(all, cases(Of(seed), n)...)
			}
			if slices.Sort(all); !slices.Equal(all, cases(Slice{}, n)) {
				t.Errorf("the seeds from %d on have %d cases, which are not each of %d once", first, len(all), n)
			}
		}
	}
}
