package webhook

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	admissionv1 "k8s.io/api/admission/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// This file keeps a request to one pod, although a StatefulSet gives the same name to each successor.
//
// The cache may be late, so only the API server can show that a pod is gone or terminating. Otherwise a successor that
// serves could be evicted without a review, or a tool could take its eviction for done and remove the node.

// readTimeout limits one read of a pod.
const readTimeout = time.Second

// subject is the pod that a request is about.
type subject struct {
	set   snapshot.Set
	index int
	// uid is the one that the request names. For a request by name, it is that of the pod which the API server showed
	// first, and "" until then.
	uid      string
	namesUID bool
	// unready is how many pods of the StatefulSet are not Ready, by its status.
	unready int
}

func (s subject) key() string { return s.set.Namespace + "/" + s.set.Name }

func (s subject) cannotGo(why string) string { return s.name() + " cannot be evicted yet: " + why }

func (s subject) name() string { return s.set.PodName(s.index) }

// findSubject returns nil if the name is not that of a pod of a StatefulSet that etcdroll manages.
func (v *Reviewer) findSubject(namespace, name string, options *metav1.DeleteOptions) (*subject, roll.Observed) {
	setName := name[:max(0, strings.LastIndex(name, "-"))] // the pod etcd-2 belongs to the StatefulSet etcd
	set, observed, found := v.Store.Observe(namespace+"/"+setName, time.Now())
	if !found || observed.Set.Deleting {
		return nil, observed
	}
	for i := range observed.Pods {
		if observed.Set.PodName(i) != name {
			continue
		}
		s := &subject{set: observed.Set, index: i, unready: observed.Set.Replicas - int(set.Status.ReadyReplicas)}
		if options != nil && options.Preconditions != nil && options.Preconditions.UID != nil {
			s.uid, s.namesUID = string(*options.Preconditions.UID), true
		}
		return s, observed
	}
	return nil, observed
}

// answerWithoutReview reads the pod, and returns the answer if the request can stop no member. It returns nil if the
// pod needs the permission of roll-fn, or cannot be read.
//
// For a pod that is gone, the webhook answers itself, with the status that Kubernetes has for this. If it let the request
// pass, Kubernetes would look the name up later, and might find the successor.
func (v *Reviewer) answerWithoutReview(ctx context.Context, s *subject) *admissionv1.AdmissionResponse {
	pod, err := v.readPod(ctx, *s)
	if err != nil {
		v.Log.Warn("the pod to evict cannot be read", "pod", s.set.Namespace+"/"+s.name(), "error", err)
		return nil
	}
	isAnother := s.uid != "" && s.uid != pod.UID
	switch {
	case !pod.Exists:
		return v.deny(http.StatusNotFound, metav1.StatusReasonNotFound, "pod "+s.name()+" is gone")
	case !pod.Owned:
		return allow()
	case isAnother && s.namesUID:
		return v.deny(http.StatusConflict, metav1.StatusReasonConflict,
			fmt.Sprintf("the pod with UID %q is gone; %s has UID %q", s.uid, s.name(), pod.UID))
	case isAnother:
		return v.deny(http.StatusNotFound, metav1.StatusReasonNotFound, "pod "+s.name()+" is gone; a new pod has its name")
	case pod.Terminating:
		return allow()
	}
	s.uid = pod.UID
	return nil
}

func (v *Reviewer) readPod(ctx context.Context, s subject) (snapshot.Pod, error) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	return v.API.ReadPod(ctx, s.set, s.name())
}

func (v *Reviewer) cachedPod(s subject) snapshot.Pod {
	_, observed, _ := v.Store.Observe(s.key(), time.Now())
	return observed.Pod(s.index)
}

// leaves waits until the cache shows that the pod with this UID is terminating or gone. It returns false if ctx ends
// first. A cache that has never shown the pod may still have its predecessor, which says nothing about it.
func (v *Reviewer) leaves(ctx context.Context, s subject, uid string) bool {
	for wasCached := false; ; {
		pod := v.cachedPod(s)
		isCached := pod.Exists && pod.UID == uid
		if isCached && pod.Terminating || wasCached && !isCached {
			return true
		}
		wasCached = isCached
		if !sleep(ctx, cachePoll) {
			return false
		}
	}
}
