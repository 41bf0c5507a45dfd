package stored

import (
	"encoding/json"

	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// Replacement names by their IDs what replace-member may remove, so that a second run spares the new member and its claim.
type Replacement struct {
	Pod      string               `json:"pod"`
	Member   guard.ID             `json:"member"` // 0 if it was removed before
	PeerURLs string               `json:"peerURLs"`
	Claims   map[string]types.UID `json:"claims"`
}

// ReplacementIn returns the unfinished replacement, or the zero value.
func ReplacementIn(annotations map[string]string) (r Replacement, err error) {
	if text := annotations[events.AnnotationReplacing]; text != "" {
		err = json.Unmarshal([]byte(text), &r)
	}
	return r, err
}
