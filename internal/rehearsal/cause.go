package rehearsal

import "regexp"

// aboutTheTemplate matches the words of Judge for what any pod of the template would meet: etcd does not start, a
// container lacks its image or a Secret, a volume lacks its object, or admission has read the pod and refuses it.
var aboutTheTemplate = regexp.MustCompile(`^` + doesNotStart + `|^` + invalidImage + `|^container \S+: ` +
	`|^MountVolume.*(not found|non-existent)` +
	`|violates PodSecurity|denied (the )?request|is invalid: |is forbidden: .*not found` +
	`|must specify |maximum \S+ usage per Container|security context constraint`)

// HasOtherCause says that a rehearsal with this result of Judge does not pass, and that this says nothing about the
// template: for example, a node is late or lost, a quota is used up, or a webhook is down.
func HasOtherCause(state State, words string) bool {
	return (state == Stuck || state == Failed) && !aboutTheTemplate.MatchString(words)
}
