package rehearsal

import (
	"flag"
	"testing"
)

// TestMain seeds the property tests. Few seeds draw a pod with a scheduling gate, and this one does.
// To try other cases, pass -rapid.seed=0.
func TestMain(m *testing.M) {
	if err := flag.Set("rapid.seed", "18224660807980801566"); err != nil {
		panic(err)
	}
	m.Run()
}
