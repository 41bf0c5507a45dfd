package diagnosis

import (
	"regexp"
	"slices"

	"github.com/etcdroll/etcdroll/pkg/guard"
)

// These match the paths in Facts.Changed. Other labels and annotations can do anything, by way of a webhook or as the
// checksum of a ConfigMap.
var (
	restartField = regexp.MustCompile(`/restartedAt$`)
	requestField = regexp.MustCompile(`\]\.resources\.requests\.(memory|ephemeral-storage)$`)
	processField = regexp.MustCompile(`\]\.((args|command|env|envFrom)\[|\w+Probe\.|lifecycle\.)`)
	imageField   = regexp.MustCompile(`\]\.image$`)
)

// ChangeCouldCause is false if each change of the template is known to be unable to cause the trouble of this pod.
func (f Facts) ChangeCouldCause(pod guard.Pod) bool {
	return len(f.Changed) == 0 || slices.ContainsFunc(f.Changed, func(field string) bool {
		switch {
		case restartField.MatchString(field):
			return false
		case requestField.MatchString(field): // a container that has started has got what it requests
			return pod.Trouble == guard.Unschedulable
		case processField.MatchString(field):
			return pod.Trouble != guard.Unschedulable && pod.Trouble != guard.ImageTrouble
		case imageField.MatchString(field):
			return pod.Trouble != guard.Unschedulable
		}
		return true
	})
}

// templateExplains says that the pod may fail on sound files: its template looks for them elsewhere, or has an etcd
// that has yet to read any member's files.
func (c Cluster) templateExplains(r Row) bool {
	if c.Set.Outdated(r.Pod) {
		return false
	}
	movesData := slices.ContainsFunc(c.Successors, func(s guard.Successor) bool {
		return slices.ContainsFunc(s.Conflicts, func(c guard.Conflict) bool {
			return c.Code == guard.CodeDataMoves || c.Code == guard.CodeValueUnknown
		})
	})
	isProven := slices.ContainsFunc(c.Rows, func(other Row) bool { return other.Serves() && !c.Set.Outdated(other.Pod) })
	hasUntriedImage := !isProven && slices.ContainsFunc(c.Changed, imageField.MatchString)
	return movesData || hasUntriedImage && r.Failure.Kind == Unreadable
}
