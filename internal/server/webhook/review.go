package webhook

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"
	admissionv1 "k8s.io/api/admission/v1"
	appsv1 "k8s.io/api/apps/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/etcdroll/etcdroll/internal/state/stored"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

const (
	// Wait is how long a request to evict a pod waits for roll-fn's permission. It is shorter than the
	// timeout of the webhook, because after a timeout the API server would let the request pass.
	Wait = 8 * time.Second
	// evictionRetry is the pause between two events about the same request.
	evictionRetry = time.Second
	// OutageLimit is how long evictions are refused during an outage of roll-fn. After that, only the
	// PodDisruptionBudget applies. Otherwise a broken etcdroll would stop the maintenance of all nodes.
	OutageLimit = 2 * time.Minute
	// maxReview is the size in bytes of the largest request that is accepted.
	maxReview = 1 << 20
)

// Reviewer is the admission webhook for requests to evict a pod. It changes nothing. It sends events to the
// function, and looks into the cache for the permission.
type Reviewer struct {
	Store interface {
		Observe(key string, now time.Time) (*appsv1.StatefulSet, roll.Observed, bool)
	}
	Sink interface {
		Send(ctx context.Context, e event.Event, wantReply bool) (events.Response, error)
	}
	Metrics interface {
		Sent(eventType, result string, took time.Duration)
		Evicted(result string)
	}
	Log    *slog.Logger
	Outage *Outage

	home string // the namespace of the installation
}

// ServeHTTP answers an AdmissionReview.
func (v *Reviewer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var review admissionv1.AdmissionReview
	if err := json.NewDecoder(io.LimitReader(r.Body, maxReview)).Decode(&review); err != nil || review.Request == nil {
		http.Error(w, "this is no AdmissionReview", http.StatusBadRequest)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), Wait)
	defer cancel()
	review.Response = v.Review(ctx, review.Request)
	review.Response.UID, review.Request = review.Request.UID, nil
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(review) // fails if the API server has hung up
}

// Review allows the eviction of a pod, or says why it must wait.
func (v *Reviewer) Review(ctx context.Context, r *admissionv1.AdmissionRequest) *admissionv1.AdmissionResponse {
	allow := &admissionv1.AdmissionResponse{Allowed: true}
	var eviction policyv1.Eviction
	_ = json.Unmarshal(r.Object.Raw, &eviction) // the API server has checked it
	observed, pod := v.guardedPod(r.Namespace, r.Name)
	if pod == nil {
		if isDryRun(r, eviction) {
			allow.Warnings = []string{events.EvictionNotGuarded}
		}
		return allow
	}
	allow.Warnings = []string{events.EvictionReviewed}
	if isDryRun(r, eviction) {
		return allow
	}
	onlyReviewed := eviction.Annotations[events.AnnotationOnlyReviewed] == "true"
	result, why := v.waitForPermission(ctx, observed, &events.Eviction{PodUID: pod.UID, Request: string(r.UID), OnlyReviewed: onlyReviewed})
	if result == Unreviewed && onlyReviewed {
		result = refused // kubectl etcdroll restart can wait until roll-fn answers again, but node drains must go on
	}
	v.Metrics.Evicted(result)
	v.Log.Info("eviction reviewed", "pod", r.Namespace+"/"+r.Name, "user", r.UserInfo.Username, "result", result, "why", why)
	if result == Unreviewed {
		allow.Warnings = []string{"nobody has reviewed this eviction, because etcdroll's function does not answer"}
	}
	if result != refused {
		return allow
	}
	// After status 429, kubectl drain and other tools try again.
	return &admissionv1.AdmissionResponse{Result: &metav1.Status{
		Status: metav1.StatusFailure, Code: http.StatusTooManyRequests, Reason: metav1.StatusReasonTooManyRequests,
		Message: stored.SaidBy(v.home, why),
	}}
}

// guardedPod returns the pod if etcdroll must protect it from the eviction, and its StatefulSet. The pod is nil if it is
// already being deleted, or belongs to no StatefulSet that etcdroll manages.
func (v *Reviewer) guardedPod(namespace, name string) (roll.Observed, *guard.Pod) {
	set := name[:max(0, strings.LastIndex(name, "-"))] // the pod etcd-2 belongs to the StatefulSet etcd
	_, observed, found := v.Store.Observe(namespace+"/"+set, time.Now())
	if !found || observed.Set.Deleting {
		return observed, nil
	}
	for i := range observed.Pods {
		pod := &observed.Pods[i]
		if observed.Set.PodName(i) == name && !pod.Missing() && pod.Owned {
			return observed, pod
		}
	}
	return observed, nil
}

// isDryRun says that the pod would not be evicted. kubectl drain --dry-run=server says so only in the object.
func isDryRun(r *admissionv1.AdmissionRequest, eviction policyv1.Eviction) bool {
	return ptr.Deref(r.DryRun, false) || eviction.DeleteOptions != nil && len(eviction.DeleteOptions.DryRun) > 0
}

// waitForPermission asks roll-fn again and again, until it gives its permission or ctx ends. Most evictions need
// one event. If the member leads, roll-fn first moves the leadership, which takes some seconds. After a long outage
// of roll-fn, the result is Unreviewed. But first roll-fn gets all this time to show that the outage is over.
func (v *Reviewer) waitForPermission(ctx context.Context, observed roll.Observed, eviction *events.Eviction) (result, why string) {
	why = "etcdroll's function has not answered yet"
	for {
		why = v.ask(ctx, observed, eviction, why)
		// roll-fn writes its permission to the StatefulSet, so it appears in the cache. So does a refusal behind a broker.
		askAgainAt := time.Now().Add(evictionRetry)
		for time.Now().Before(askAgainAt) {
			permitted, refusal := v.answer(observed, *eviction)
			if permitted {
				return allowed, ""
			}
			if refusal != "" {
				// Behind a broker, the function writes this only once, and no later event of the request gets an answer.
				why = refusal
				v.Outage.End()
			}
			select {
			case <-ctx.Done():
				if v.Outage.exceedsLimit() {
					return Unreviewed, why
				}
				return refused, why
			case <-time.After(50 * time.Millisecond):
			}
		}
	}
}

// answer returns what roll-fn has written on the StatefulSet about this request: the permission, or why it refuses.
func (v *Reviewer) answer(observed roll.Observed, eviction events.Eviction) (permitted bool, refusal string) {
	set, current, found := v.Store.Observe(observed.Set.Namespace+"/"+observed.Set.Name, time.Now())
	if !found {
		return false, ""
	}
	permission := current.Record.Eviction
	if permission != nil && permission.PodUID == eviction.PodUID && permission.AllowedRequest == eviction.Request {
		return true, ""
	}
	return false, stored.WhyRefused(eviction, set.Annotations)
}

// ask asks roll-fn to permit the eviction. It returns why roll-fn does not permit it yet, or lastReason if there is no
// response of roll-fn, because a Knative broker has accepted the event. The next event then asks roll-fn to write its
// refusal on the StatefulSet.
func (v *Reviewer) ask(ctx context.Context, observed roll.Observed, eviction *events.Eviction, lastReason string) string {
	e := events.NewDiverged(events.Target{Namespace: observed.Set.Namespace, Name: observed.Set.Name}, events.Diverged{
		UID: observed.Set.UID, Generation: observed.Set.Generation, TargetRevision: observed.Set.UpdateRevision,
		Reason: "a pod is to be evicted", Seq: observed.Record.Seq, Eviction: eviction,
	}, time.Now())
	begin := time.Now()
	const wantReply = true
	response, err := v.Sink.Send(ctx, e, wantReply)
	if ctx.Err() != nil && time.Since(begin) < Wait/2 {
		return lastReason // the review ended too early to say whether roll-fn answers
	}
	result := events.ResultOf(response, err)
	v.Metrics.Sent(e.Type(), result, time.Since(begin))
	eviction.NoResponse = result == events.ResultAccepted && response.Reply == nil
	if response.Reply == nil {
		v.Outage.noAnswer(time.Now())
	} else {
		v.Outage.End()
	}
	switch {
	case err != nil:
		return fmt.Sprintf("etcdroll's function does not answer: %v", err)
	case result != events.ResultAccepted:
		return fmt.Sprintf("etcdroll's function answers with status %d: %s", response.Status, response.Text)
	case response.Reply != nil:
		var report struct{ Message string }
		if response.Reply.DataAs(&report) == nil && report.Message != "" {
			return report.Message
		}
	}
	return lastReason
}

// The results of a request to evict a pod, as in the label "result".
const (
	allowed    = "allowed"
	refused    = "refused"
	Unreviewed = "unreviewed" // allowed, because roll-fn has not answered for a long time
)
