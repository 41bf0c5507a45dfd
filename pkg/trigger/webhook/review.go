package webhook

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"runtime/debug"
	"sync/atomic"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"
	admissionv1 "k8s.io/api/admission/v1"
	appsv1 "k8s.io/api/apps/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// API reads past the cache.
type API interface {
	ReadPod(ctx context.Context, set snapshot.Set, name string) (snapshot.Pod, error)
	ReadSet(ctx context.Context, set snapshot.Set) (roll.Observed, error)
}

// Reviewer is the admission webhook for requests to evict a pod. It writes nothing but its Permits.
type Reviewer struct {
	// Store is the cache, in which the function's permissions appear.
	Store interface {
		Observe(key string, now time.Time) (*appsv1.StatefulSet, roll.Observed, bool)
	}
	API API
	// Dropped returns what the trigger remembers of annotations that another tool has dropped.
	Dropped func(key string) rollout.Dropped
	Permits *Permits

	Sink interface {
		Send(ctx context.Context, e event.Event, wantReply bool) (events.Response, error)
	}
	Metrics interface {
		Sent(eventType, result string, took time.Duration)
		Evicted(result string)
	}
	Log *slog.Logger

	home     string // the namespace of the installation
	queue    queue
	waits    waits
	silences silences
	// getsNoResponse says that the sink has only accepted the last event, as a broker does.
	getsNoResponse atomic.Bool
}

// The results of a request to evict a pod, as in the label "result".
const (
	allowed = "allowed"
	refused = "refused"
	// Unreviewed is allowed by the trigger alone, so nobody has asked the members.
	Unreviewed = "unreviewed"
	// Late is an answer for which the API server has not waited.
	Late = "late"
)

// answer is what the API server gets, and what the log says about it. A request that can stop no member has no result.
type answer struct {
	response    *admissionv1.AdmissionResponse
	result, why string
	isDryRun    bool
}

// review allows the eviction of a pod, or says why it must wait, or that the pod is gone. The deadline of ctx is the API server's.
func (v *Reviewer) review(ctx context.Context, r *admissionv1.AdmissionRequest) answer {
	var eviction policyv1.Eviction
	_ = json.Unmarshal(r.Object.Raw, &eviction) // the API server has checked it
	s, observed := v.findSubject(r.Namespace, r.Name, eviction.DeleteOptions)
	request := events.Eviction{
		Request: string(r.UID), OnlyReviewed: eviction.Annotations[keys.AnnotationOnlyReviewed] == "true", DryRun: isDryRun(r, eviction),
	}
	// The plugin asks in this way whether the webhook answers, whatever the state of etcd.
	isProbe := request.DryRun && request.OnlyReviewed
	switch {
	case s == nil && !request.DryRun:
		return answer{response: allow()}
	case s == nil, isProbe && (!observed.Pod(s.index).Owned || observed.Pod(s.index).Missing()):
		return answer{response: allow(keys.EvictionNotGuarded)}
	case isProbe:
		return answer{response: allow(keys.EvictionReviewed)}
	}
	a := v.reviewMember(ctx, s, observed, request)
	if a.isDryRun = request.DryRun; a.isDryRun && a.result == refused {
		a.response.Warnings = []string{keys.EvictionReviewed}
	}
	return a
}

// isDryRun says that the pod would not be evicted. kubectl drain --dry-run=server says so only in the object.
func isDryRun(r *admissionv1.AdmissionRequest, eviction policyv1.Eviction) bool {
	return ptr.Deref(r.DryRun, false) || eviction.DeleteOptions != nil && len(eviction.DeleteOptions.DryRun) > 0
}

func (v *Reviewer) reviewMember(ctx context.Context, s *subject, observed roll.Observed, request events.Eviction) (a answer) {
	defer v.survivePanic(func() { a = v.refuse(s.cannotGo(hasPanicked)) })
	holdEnds, readsEnd := deadlinesOf(ctx)
	ctx, cancel := context.WithDeadline(ctx, readsEnd)
	defer cancel()
	holding, stopHolding := context.WithDeadline(ctx, holdEnds)
	defer stopHolding()
	holding, place := v.queue.join(holding, s, request.DryRun)
	defer place.leave()

	first := place.awaitTurn(holding)
	defer func() { first.end() }() // unless an event has taken it over
	if first != nil {
		if response := v.answerWithoutReview(ctx, s); response != nil {
			return answer{response: response}
		}
	}
	// If the pod could not be read, the UID of the cache will do, because roll-fn permits nothing for a pod that is gone.
	if request.PodUID = cmp.Or(s.uid, observed.Pod(s.index).UID); request.PodUID == "" {
		return v.refuse("the trigger cannot read " + s.name() + " at the moment; its log has the error")
	}
	var heard word
	if t := first; t != nil {
		first = nil
		heard = v.askWhilePodStays(holding, t, *s, observed, request)
	}
	hasHadNoChance := errors.Is(context.Cause(holding), errOverloaded) || place.wasCrowdedOut()
	if heard == (word{}) && hasHadNoChance {
		return v.refuse(s.cannotGo(errOverloaded.Error()))
	}
	if heard.says == refuses {
		return v.refuse(heard.why)
	}
	if response := v.answerWithoutReview(ctx, s); response != nil { // a rollout may have stopped the pod meanwhile
		return answer{response: response}
	}
	if s.uid != "" && s.uid != request.PodUID { // only the second read has worked, and what was heard is about a predecessor
		return v.refuse(s.name() + " is a new pod, which needs a review of its own")
	}
	switch heard.says {
	case permits:
		if err := v.Permits.Check(ctx, s.key(), s.name()); err != nil {
			return v.refuse(s.cannotGo(err.Error()))
		}
		return answer{response: allow(keys.EvictionReviewed), result: allowed}
	case cannotReply:
		return answer{response: allow(keys.EvictionReviewed, heard.why), result: Unreviewed, why: heard.why}
	case nothing:
		return v.answerSilence(ctx, *s, request, place.joined, heard.why)
	}
	return v.refuse(heard.why)
}

const hasPanicked = "its review has failed; the trigger's log has the error"

// survivePanic must be deferred. A panic would close the connection, or those of all requests, and Kubernetes would evict their pods.
func (v *Reviewer) survivePanic(instead func()) {
	if failure := recover(); failure != nil {
		v.Log.Error("the review of an eviction has failed", "error", fmt.Sprint(failure), "stack", string(debug.Stack()))
		instead()
	}
}

func allow(warnings ...string) *admissionv1.AdmissionResponse {
	return &admissionv1.AdmissionResponse{Allowed: true, Warnings: warnings}
}

// refuse answers with status 429, after which kubectl drain and other tools try again.
func (v *Reviewer) refuse(why string) answer {
	return answer{response: v.deny(http.StatusTooManyRequests, metav1.StatusReasonTooManyRequests, why), result: refused, why: why}
}

func (v *Reviewer) deny(code int32, reason metav1.StatusReason, why string) *admissionv1.AdmissionResponse {
	return &admissionv1.AdmissionResponse{Result: &metav1.Status{
		Status: metav1.StatusFailure, Code: code, Reason: reason, Message: stored.SaidBy(v.home, why),
	}}
}
