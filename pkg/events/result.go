package events

import "net/http"

// The results of sending an event, as in the label "result" of the metrics.
const (
	ResultAccepted = "accepted"
	ResultRefused  = "refused" // roll-fn works, but refuses this event
	ResultFailed   = "failed"  // the event did not arrive; it must be sent again
)

// ResultOf says whether the event was accepted, refused or not delivered.
func ResultOf(response Response, err error) string {
	if err != nil {
		return ResultFailed
	}
	switch response.Status {
	case http.StatusBadRequest, http.StatusForbidden, http.StatusRequestEntityTooLarge, http.StatusUnsupportedMediaType:
		return ResultRefused
	}
	if response.Accepted() {
		return ResultAccepted
	}
	return ResultFailed
}
