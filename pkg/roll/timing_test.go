package roll

import (
	"testing"
	"time"
)

func TestNoCheckComesBeforeTheClockOfTheAPIServerHasMoved(t *testing.T) {
	v := &view{o: Observed{SinceFullSecond: 300 * time.Millisecond}}
	for _, remaining := range []time.Duration{20 * time.Millisecond, time.Second} {
		if got := v.waitingTime(remaining); got != 750*time.Millisecond {
			t.Errorf("%s remain, and the next check comes after %s", remaining, got)
		}
	}
}
