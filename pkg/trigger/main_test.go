package trigger

import (
	"flag"
	"testing"
)

// TestMain seeds the property tests, so that each run checks the same fleets. To search further, pass
// -rapid.seed=0 and a higher -rapid.checks.
func TestMain(m *testing.M) {
	if err := flag.Set("rapid.seed", "1"); err != nil {
		panic(err)
	}
	m.Run()
}
