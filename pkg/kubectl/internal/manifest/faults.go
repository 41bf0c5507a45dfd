package manifest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/safetext"
)

type id struct{ kind, namespace, name string }

func (i id) String() string { return strings.TrimSpace(i.kind + " " + safetext.OneLine(i.name, 80)) }

// entry is one object of the files. It may be faulty.
type entry struct {
	id
	place    string
	words    string // its text, to guess what a faulty one is about
	template string // the file of the Helm chart that made it
	object   metav1.Object
	fault    error

	// written is the object before its conversion, which takes a null for a field that is left out.
	written map[string]any
	// unknownFields is the note on the fields that its type lacks.
	unknownFields string
	// mended is the fault that ObjectsBefore has removed.
	mended string

	// readings has each copy of a StatefulSet, also of a faulty one. It is empty if one of them cannot be read.
	readings []*appsv1.StatefulSet
}

// ambiguous is the fault of a manifest that says two things. It can be read, but a person must choose.
type ambiguous struct{ error }

// fail records the first fault.
func (e *entry) fail(err error) {
	if e.fault == nil && err != nil {
		e.fault = fmt.Errorf("%s: %s: %w", e.place, e.id, err)
	}
}

// add keeps one entry for each object. A second copy is a fault only if it differs.
func (o *Objects) add(e *entry) {
	earlier := o.byID[e.id]
	if earlier == nil || e.name == "" {
		o.byID[e.id], o.entries = e, append(o.entries, e)
		return
	}
	earlier.unknownFields = cmp.Or(earlier.unknownFields, e.unknownFields)
	if !earlier.mayRunEtcd() {
		earlier.words = e.words
	}
	if len(earlier.readings) > 0 && len(e.readings) > 0 {
		earlier.readings = append(earlier.readings, e.readings...)
	} else {
		earlier.readings = nil
	}
	switch {
	case earlier.fault != nil:
	case e.fault != nil:
		earlier.fault = e.fault
	case !equality.Semantic.DeepEqual(earlier.object, e.object):
		earlier.fail(ambiguous{fmt.Errorf("it is given twice in namespace %s, and the one at %s differs: pass only one of them", e.namespace, e.place)})
	}
}

func (e *entry) mayRunEtcd() bool {
	return strings.Contains(e.words, "2379") || strings.Contains(strings.ToLower(e.words), "etcd")
}

// onlyMentionsEtcd says that the StatefulSet would be skipped without its fault too, as a client of etcd is.
func (o *Objects) onlyMentionsEtcd(e *entry) bool {
	return len(e.readings) > 0 && !slices.ContainsFunc(e.readings, o.IsForEtcdroll)
}

// faultsThatMatter returns the faults that can change the result for etcd, and notes those that nobody will ask for.
func (o *Objects) faultsThatMatter() (faults []error) {
	sets := o.StatefulSets()
	for _, e := range o.entries {
		if e.fault == nil {
			continue
		}
		matters := false
		switch {
		case e.kind == kindStatefulSet:
			matters = e.mayRunEtcd() && !o.onlyMentionsEtcd(e) || len(sets) == 0
		case e.kind == kindBudget:
			matters = o.maySelectEtcd(e)
		case e.name != "":
			continue
		}
		if matters {
			faults = append(faults, e.fault)
		} else {
			o.note("skipped: %v", e.fault)
		}
	}
	return faults
}

// maySelectEtcd judges a faulty budget by its words, because its selector may be the fault.
func (o *Objects) maySelectEtcd(budget *entry) bool {
	selectsByValue := strings.Contains(budget.words, "matchLabels") && !strings.Contains(budget.words, "matchExpressions")
	for _, e := range o.entries {
		set := e.statefulSet()
		if set == nil || e.namespace != budget.namespace {
			continue
		}
		if !selectsByValue {
			return true
		}
		for _, value := range set.Spec.Template.Labels {
			if strings.Contains(budget.words, value) && e.mayRunEtcd() {
				return true
			}
		}
	}
	return false
}

func (o *Objects) note(format string, args ...any) {
	if len(o.notes) < maxListed {
		o.notes = append(o.notes, noteText(format, args...))
	}
}

func noteText(format string, args ...any) string {
	return safetext.OneLine(fmt.Sprintf(format, args...), 1000)
}
