package diagnosis

import (
	"slices"
	"strings"
)

// Injected is the fault of a pod to which admission has added a container, such as the proxy of a service mesh. The
// injection may have been turned on long ago, and shows only when a pod is created, so a revert does not undo it.
const Injected Cause = "ContainerInjected"

// newlyInjected returns the injected containers of the pod that the working pods lack. It is empty if none works.
func (c Cluster) newlyInjected(r Row) []string {
	working := where(c.Rows, func(other Row) bool { return other.Serves() && other.Pod.Ready })
	return where(strings.Fields(r.Signs.Injected), func(name string) bool {
		hasIt := func(other Row) bool { return slices.Contains(strings.Fields(other.Signs.Injected), name) }
		return len(working) > 0 && !slices.ContainsFunc(working, hasIt)
	})
}

// injectionNote continues the symptom of a pod.
func (c Cluster) injectionNote(r Row) string {
	if added := c.newlyInjected(r); len(added) > 0 {
		return "; admission has injected " + strings.Join(added, ", ") + ", which the working pods lack"
	}
	return ""
}

// explainInjection is for an injected container that fails, and for a member that has never reached its peers beside one.
func (c Cluster) explainInjection(r Row) (Cause, Remedy) {
	added := c.newlyInjected(r)
	neverJoined := r.isCutOff() && !r.Run.HasServed
	isSuspect := slices.Contains(added, r.Failure.Container) || len(added) > 0 && neverJoined
	templateAsksForIt := c.isAloneOnTemplate(r) && slices.ContainsFunc(c.Changed, injectionField.MatchString)
	if !isSuspect || templateAsksForIt {
		return "", Remedy{}
	}
	text := "That injection may be the cause, and a revert does not end it. Turn it off for these pods, " +
		"usually by a label of the namespace, or repair it. A proxy must let etcd's ports pass."
	return Injected, c.restart(r, text, "Afterwards, to create the pod again", RepairContainer.With(describePod(text)))
}
