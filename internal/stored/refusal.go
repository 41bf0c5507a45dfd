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

	// The rest is for the webhook. Earlier releases have stored only the Request.
	Request string `json:"-"`
	PodUID  string `json:"-"`
	// Temporary says that its cause may end within seconds.
	Temporary bool `json:"-"`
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
func FormatRefusal(r Refusal) string {
	about := r.Request + podMark + r.PodUID
	if r.Temporary {
		about += temporaryMark
	}
	return about + ": " + safetext.EachCause(r.Why, 600) + " (" + r.At.UTC().Format(time.RFC3339) + ")"
}

const podMark, temporaryMark = " for pod ", " waits"

// The first releases have stored no time.
var refusalParts = regexp.MustCompile(`^(.*?)(?:` + podMark + `(\S*?))?(` + temporaryMark + `)?: (.*?)(?: \((\d{4}-\S+)\))?$`)

// LastRefusal returns the refusal in the annotations, or nil.
func LastRefusal(annotations map[string]string) *Refusal {
	parts := refusalParts.FindStringSubmatch(annotations[keys.AnnotationEvictionRefused])
	if parts == nil {
		return nil
	}
	at, _ := time.Parse(time.RFC3339, parts[5]) // zero without one
	return &Refusal{At: at, Why: safetext.OneLine(parts[4], 700), Request: parts[1], PodUID: parts[2], Temporary: parts[3] != ""}
}

// RefusalOf returns the refusal in the annotations, if it is about this request; otherwise nil.
func RefusalOf(request string, annotations map[string]string) *Refusal {
	if r := LastRefusal(annotations); r != nil && r.Request == request {
		return r
	}
	return nil
}

// RefusalWithin returns the refusal in the annotations, if it is younger than this age; otherwise nil.
func RefusalWithin(age time.Duration, annotations map[string]string, now time.Time) *Refusal {
	if r := LastRefusal(annotations); r != nil && !r.At.IsZero() && now.Sub(r.At) < age {
		return r
	}
	return nil
}
