package manifest

import (
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/safetext"
)

// noteUnknownFields refuses nothing, because a newer Kubernetes may know the fields.
func (o *Objects) noteUnknownFields(e *entry, unknown []string) {
	unknown = slices.DeleteFunc(unknown, isWrittenByAProgram)
	// In a Secret with a wrong indentation, the name of a field can be a part of a password.
	if len(unknown) == 0 || e.kind == kindSecret {
		return
	}
	e.unknownFields = noteText("%s in the document at %s was read without the unknown %s. Check the spelling and the indentation: "+
		"Kubernetes refuses or drops a field that it does not know", e.id, e.place, safetext.OneLine(strings.Join(unknown, ", "), 300))
	if e.mayRunEtcd() {
		o.note("%s", e.unknownFields)
	}
}

func isWrittenByAProgram(field string) bool {
	return strings.HasPrefix(field, `field "status.`) || slices.Contains([]string{`field "status"`, `field "sops"`}, field)
}

// UnknownFields returns a note for each object that has such fields and may matter to the StatefulSet, itself included.
func (o Objects) UnknownFields(set *appsv1.StatefulSet) []string {
	return o.notesFor(set, func(e *entry) string { return e.unknownFields })
}

func (o Objects) notesFor(set *appsv1.StatefulSet, noteOf func(*entry) string) (notes []string) {
	for _, e := range o.entries {
		if note := noteOf(e); note != "" && e.mayMatterTo(set) {
			notes = append(notes, note)
		}
	}
	return notes[:min(len(notes), maxListed)]
}

// mayMatterTo judges by the words of the object, because its selector may be the unknown field.
func (e *entry) mayMatterTo(set *appsv1.StatefulSet) bool {
	switch {
	case e.namespace != set.Namespace:
		return false
	case e.kind == kindStatefulSet:
		return e.name == set.Name
	}
	return e.mayRunEtcd() || strings.Contains(e.name, set.Name)
}
