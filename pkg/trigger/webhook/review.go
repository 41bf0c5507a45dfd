package webhook

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"
	admissionv1 "k8s.io/api/admission/v1"
	appsv1 "k8s.io/api/apps/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

const (
	// Wait is how long a request to evict a pod waits for roll-fn's permission. It is shorter than the
	// timeout of the webhook, because after a timeout the API server would let the request pass.
	Wait = 8 * time.Second
	// evictionRetry is the pause between two events about the same request.
	evictionRetry = time.Second
	// cachePoll is the pause between two looks into the cache.
	cachePoll = 50 * time.Millisecond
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
	// ReadPod asks the API server for a pod of the StatefulSet. It may be nil only if Store is never late.
	ReadPod func(ctx context.Context, set snapshot.Set, name string) (snapshot.Pod, error)

	Sink interface {
		Send(ctx context.Context, e event.Event, wantReply bool) (events.Response, error)
	}
	Metrics interface {
		Sent(eventType, result string, took time.Duration)
		Evicted(result string)
	}
	Log    *slog.Logger
	Outage *Outage

	home  string // the namespace of the installation
	waits waits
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

// Review allows the eviction of a pod, or says why it must wait, or that the pod is gone.
func (v *Reviewer) Review(ctx context.Context, r *admissionv1.AdmissionRequest) *admissionv1.AdmissionResponse {
	var eviction policyv1.Eviction
	_ = json.Unmarshal(r.Object.Raw, &eviction) // the API server has checked it
	s, observed := v.findSubject(r.Namespace, r.Name, eviction.DeleteOptions)
	if isDryRun(r, eviction) {
		if s != nil && observed.Pod(s.index).Owned && !observed.Pod(s.index).Missing() {
			return allowWith(keys.EvictionReviewed)
		}
		return allowWith(keys.EvictionNotGuarded)
	}
	if s == nil {
		return &admissionv1.AdmissionResponse{Allowed: true}
	}
	if answer := v.answerWithoutReview(ctx, s); answer != nil {
		return answer
	}
	// If the pod could not be read, the UID of the cache will do, because roll-fn permits nothing for a pod that is gone.
	uid := cmp.Or(s.uid, observed.Pod(s.index).UID)
	onlyReviewed := eviction.Annotations[keys.AnnotationOnlyReviewed] == "true"
	result, why := v.waitWhilePodStays(ctx, *s, observed, events.Eviction{PodUID: uid, Request: string(r.UID), OnlyReviewed: onlyReviewed})
	if answer := v.answerWithoutReview(ctx, s); answer != nil { // a rollout may have stopped the pod meanwhile
		return answer
	}
	if s.uid != "" && s.uid != uid { // only the second read has worked, and the result is about a predecessor
		result, why = refused, r.Name+" is a new pod, which needs a review of its own"
	}
	if result == Unreviewed && onlyReviewed {
		result = refused // kubectl etcdroll restart can wait until roll-fn answers again, but node drains must go on
	}
	v.Metrics.Evicted(result)
	v.Log.Info("eviction reviewed", "pod", r.Namespace+"/"+r.Name, "user", r.UserInfo.Username, "result", result, "why", why)
	switch result {
	case allowed:
		return allowWith(keys.EvictionReviewed)
	case Unreviewed:
		return allowWith("nobody has reviewed this eviction, because etcdroll's function does not answer")
	}
	// After status 429, kubectl drain and other tools try again.
	return v.deny(http.StatusTooManyRequests, metav1.StatusReasonTooManyRequests, why)
}

func allowWith(warning string) *admissionv1.AdmissionResponse {
	return &admissionv1.AdmissionResponse{Allowed: true, Warnings: []string{warning}}
}

func (v *Reviewer) deny(code int32, reason metav1.StatusReason, why string) *admissionv1.AdmissionResponse {
	return &admissionv1.AdmissionResponse{Result: &metav1.Status{
		Status: metav1.StatusFailure, Code: code, Reason: reason, Message: stored.SaidBy(v.home, why),
	}}
}

// isDryRun says that the pod would not be evicted. kubectl drain --dry-run=server says so only in the object.
func isDryRun(r *admissionv1.AdmissionRequest, eviction policyv1.Eviction) bool {
	return ptr.Deref(r.DryRun, false) || eviction.DeleteOptions != nil && len(eviction.DeleteOptions.DryRun) > 0
}

// errPodLeaves ends the wait for a permission that is not needed any more.
var errPodLeaves = errors.New("the pod has begun to terminate")

// waitWhilePodStays waits for the permission, but stops as soon as the pod leaves, also while an event is under way. A
// tool that is refused asks again only after a pause, and by then the name may be that of the successor.
func (v *Reviewer) waitWhilePodStays(ctx context.Context, s subject, observed roll.Observed, eviction events.Eviction) (result, why string) {
	if eviction.PodUID == "" {
		return refused, "the trigger cannot read " + s.name() + " at the moment; its log has the error"
	}
	ctx, stop := context.WithCancelCause(ctx)
	var watching sync.WaitGroup
	defer watching.Wait()
	defer stop(nil)
	watching.Go(func() {
		if v.leaves(ctx, s, eviction.PodUID) {
			stop(errPodLeaves)
		}
	})
	result, why = v.waitForPermission(ctx, observed, &eviction)
	if hasLeft(ctx) {
		return refused, s.name() + " has changed during its review"
	}
	return result, why
}

func hasLeft(ctx context.Context) bool { return errors.Is(context.Cause(ctx), errPodLeaves) }

// waitForPermission asks roll-fn again and again, until it gives its permission or ctx ends. Most evictions need
// one event. If the member leads, roll-fn first moves the leadership, which takes some seconds. After a long outage
// of roll-fn, the result is Unreviewed. But first roll-fn gets all this time to show that the outage is over.
func (v *Reviewer) waitForPermission(ctx context.Context, observed roll.Observed, eviction *events.Eviction) (result, why string) {
	why = "etcdroll's function has not answered yet"
	firstAsked := v.waits.asked(eviction.PodUID, time.Now())
	for {
		eviction.WaitedSeconds = int(time.Since(firstAsked).Seconds())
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
			case <-time.After(cachePoll):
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
	return false, stored.WhyRefused(eviction.Request, set.Annotations)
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
	if hasLeft(ctx) || ctx.Err() != nil && time.Since(begin) < Wait/2 {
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
