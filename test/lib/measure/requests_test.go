package measure

import (
	"testing"
	"time"
)

func TestOnlyRequestsThatOverlapCountAsUnderWayAtOnce(t *testing.T) {
	request := func(set string, from, to int64) Request {
		return Request{Set: set, At: time.Unix(from, 0), Took: time.Duration(to-from) * time.Second}
	}
	got := LoadOf([]Request{request("a", 0, 9), request("a", 1, 3), request("b", 2, 5), request("a", 3, 4), request("b", 9, 10)})
	if want := (Load{AtOnce: 3, ForOneSet: 2, Longest: 9 * time.Second}); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
}
