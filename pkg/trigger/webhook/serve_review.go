package webhook

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"time"

	admissionv1 "k8s.io/api/admission/v1"
)

const (
	// Timeout is timeoutSeconds in the webhook's configuration. It is below the ten seconds that some tools allow for a whole
	// request, so that a webhook which cannot be reached fails none of theirs.
	Timeout = 9 * time.Second
	// longestLimit keeps each request shorter than the permission that it may get, whatever a user has configured.
	longestLimit = 10 * time.Second
	// maxReview is the size in bytes of the largest request that is accepted.
	maxReview = 1 << 20
)

// ServeHTTP answers an AdmissionReview.
func (v *Reviewer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	arrived, limit := time.Now(), limitOf(r)
	var review admissionv1.AdmissionReview
	if err := json.NewDecoder(io.LimitReader(r.Body, maxReview)).Decode(&review); err != nil || review.Request == nil {
		http.Error(w, "this is no AdmissionReview", http.StatusBadRequest)
		return
	}
	ctx, cancel := context.WithDeadline(r.Context(), arrived.Add(min(limit, longestLimit)))
	defer cancel()
	request := review.Request
	answer := v.review(ctx, request)
	review.Response, review.Request = answer.response, nil
	review.Response.UID = request.UID
	w.Header().Set("Content-Type", "application/json")
	hasHungUp := r.Context().Err() != nil
	_ = json.NewEncoder(w).Encode(review) // fails if the API server has hung up
	if answer.result == "" {
		return
	}
	took := time.Since(arrived)
	attrs := []any{"pod", request.Namespace + "/" + request.Name, "user", request.UserInfo.Username, "why", answer.why}
	switch {
	case answer.isDryRun:
		v.Log.Info("dry run of an eviction reviewed", append(attrs, "result", answer.result)...)
	case took >= limit, hasHungUp:
		v.Metrics.Evicted(Late)
		v.Log.Warn("eviction reviewed too late; Kubernetes has evicted the pod, unless its tool had given up or a budget refused",
			append(attrs, "result", Late, "answer", answer.result, "took", took.String(), "limit", limit.String())...)
	default:
		v.Metrics.Evicted(answer.result)
		v.Log.Info("eviction reviewed", append(attrs, "result", answer.result)...)
	}
}

// limitOf is how long the API server waits. That is less than Timeout if the tool itself has less time.
func limitOf(r *http.Request) time.Duration {
	limit, err := time.ParseDuration(r.URL.Query().Get("timeout"))
	if err != nil || limit <= 0 {
		return Timeout
	}
	return limit
}

// deadlinesOf divides the time that the request has left. It is held until three seconds before its limit. Its last reads
// end one second before, and that second is for the answer's way back. A shorter limit shrinks both margins.
func deadlinesOf(ctx context.Context) (holdEnds, readsEnd time.Time) {
	limit, _ := ctx.Deadline()
	margin := min(3*time.Second, time.Until(limit)/2)
	return limit.Add(-margin), limit.Add(-margin / 3)
}
