package guard

import (
	"strings"

	"github.com/etcdroll/etcdroll/internal/release/etcdflags"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// describeRemoved names the successor of each flag that has one. Only removing such a flag would silently end what it
// does, such as a check for corruption.
func describeRemoved(target snapshot.Version, flags []string) (measured, remedy string) {
	table, _ := etcdflags.For(target.Major, target.Minor, target.Patch)
	var names, steps []string
	for _, flag := range flags {
		name, step := "--"+flag, "remove --"+flag
		if successor, exists := table.SuccessorOf(flag); exists {
			name, step = name+" (now "+successor.String()+")", "replace "+name+" by "+successor.String()
		}
		names, steps = append(names, name), append(steps, step)
	}
	return "flags unknown to the target version: " + strings.Join(names, ", "), "in the pod template, " + strings.Join(steps, ", and ")
}
