package stored

import (
	"encoding/json"

	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// Replacement names by their IDs what replace-member may remove, so that a second run spares the new member and its claim.
type Replacement struct {
	Pod      string               `json:"pod"`
	Member   snapshot.ID          `json:"member"` // 0 if it was removed before
	PeerURLs string               `json:"peerURLs"`
	Claims   map[string]types.UID `json:"claims"`

	// Healthy says that the member had no fault, and is moved on purpose.
	Healthy bool `json:"healthy,omitempty"`
	// CurrentRevision is the one to restore on a StatefulSet that etcdroll does not manage; "" if it was not changed.
	CurrentRevision string `json:"currentRevision,omitempty"`
}

// Encode returns the value of the annotation.
func (r Replacement) Encode() string {
	text, _ := json.Marshal(r) // strings always encode
	return string(text)
}

// ReplacementIn returns the unfinished replacement, or the zero value.
func ReplacementIn(annotations map[string]string) (r Replacement, err error) {
	if text := annotations[keys.AnnotationReplacing]; text != "" {
		err = json.Unmarshal([]byte(text), &r)
	}
	return r, err
}
