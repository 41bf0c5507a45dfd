package events

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
)

// Target names the one StatefulSet that an event is about.
type Target struct {
	Namespace string
	Name      string
}

// dns1123Label matches the names that etcdroll accepts. A name becomes a part of a path in the Kubernetes API, so it must
// not contain "/" or "..". Kubernetes also allows dots in the name of a StatefulSet, but etcdroll refuses them, because
// the pods of such a StatefulSet have no valid host names.
var dns1123Label = regexp.MustCompile(`^[a-z0-9]([-a-z0-9]*[a-z0-9])?$`)

const maxLabel = 63

// Subject is the CloudEvents subject: "namespace/name".
func (t Target) Subject() string { return t.Namespace + "/" + t.Name }

// String is the subject, for logs.
func (t Target) String() string { return t.Subject() }

// Validate says which part of the target is not a valid name.
func (t Target) Validate() error {
	return cmp.Or(checkName("namespace", t.Namespace), checkName("name", t.Name))
}

// ParseSubject reads the subject of an event, "namespace/name". Namespace and name must be DNS-1123 labels.
func ParseSubject(subject string) (Target, error) {
	namespace, name, found := strings.Cut(subject, "/")
	if !found {
		return Target{}, fmt.Errorf("%s is not of the form namespace/name", quote(subject))
	}
	t := Target{Namespace: namespace, Name: name}
	return t, t.Validate()
}

// checkName returns an error if the value is not a valid name. what says whose name it is, for the error.
func checkName(what, value string) error {
	switch {
	case value == "":
		return fmt.Errorf("%s is empty", what)
	case len(value) > maxLabel:
		return fmt.Errorf("%s has %d characters, at most %d are allowed", what, len(value), maxLabel)
	case !dns1123Label.MatchString(value):
		return fmt.Errorf("%s %s is not a DNS-1123 label (lower case letters, digits and inner dashes)", what, quote(value))
	}
	return nil
}

// quote makes text from an event or a setting safe and short enough for a log line.
func quote(s string) string {
	const most = 80
	if len(s) > most {
		return fmt.Sprintf("%q...", s[:most])
	}
	return fmt.Sprintf("%q", s)
}
