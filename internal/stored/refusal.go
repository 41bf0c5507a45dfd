package stored

import (
	"regexp"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/safetext"
)

// Refusal is the last eviction that the function has refused.
type Refusal struct {
	At  time.Time `json:"at"`
	Why string    `json:"why"`
}

// SaidBy begins a refusal with its installation, unless it does already. Several installations may review the same pod, and
// only one of them may refuse. home is the namespace of the installation; "" if it is unknown.
func SaidBy(home, why string) string {
	if home == "" {
		return why
	}
	speaker := "etcdroll in namespace " + home + ": "
	return speaker + strings.TrimPrefix(why, speaker)
}

// FormatRefusal returns the value of the annotation. The time comes last, because the trigger reads the beginning.
func FormatRefusal(request string, r Refusal) string {
	return request + ": " + safetext.EachCause(r.Why, 600) + " (" + r.At.UTC().Format(time.RFC3339) + ")"
}

var refusalParts = regexp.MustCompile(`^.*?: (.*) \((\S+)\)$`)

// WhyRefused returns the words of the refusal, if it is about this request; otherwise "".
func WhyRefused(request string, annotations map[string]string) string {
	refusal := annotations[keys.AnnotationEvictionRefused]
	why, isThis := strings.CutPrefix(refusal, request+": ")
	if !isThis {
		return ""
	}
	if parts := refusalParts.FindStringSubmatch(refusal); parts != nil {
		return parts[1]
	}
	return why // the first releases have stored no time
}

// RefusalWithin returns the refusal in the annotations, if it is younger than this age; otherwise nil.
func RefusalWithin(age time.Duration, annotations map[string]string, now time.Time) *Refusal {
	parts := refusalParts.FindStringSubmatch(annotations[keys.AnnotationEvictionRefused])
	if parts == nil {
		return nil
	}
	at, err := time.Parse(time.RFC3339, parts[2])
	if err != nil || now.Sub(at) >= age {
		return nil
	}
	return &Refusal{At: at, Why: safetext.OneLine(parts[1], 700)}
}
