package etcdflags

import "testing"

// With a mistyped successor, the advice would be to remove the old flag, and its setting would be lost.
func TestEachSuccessorIsAFlagOfEtcd(t *testing.T) {
	for old, successor := range irregular {
		if !AnyHas(successor.Flag) {
			t.Errorf("--%s is replaced by --%s, which no version in flags.txt has", old, successor.Flag)
		}
	}
}
