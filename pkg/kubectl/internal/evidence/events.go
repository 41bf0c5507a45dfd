package evidence

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
)

// This file reads Kubernetes' Events, and says which of them still count.

// eventsOf returns the latest Event first.
func eventsOf(ctx context.Context, c *plugin.Cluster, object metav1.Object) []corev1.Event {
	about := metav1.ListOptions{FieldSelector: "involvedObject.uid=" + string(object.GetUID())}
	list, err := c.Client.CoreV1().Events(object.GetNamespace()).List(ctx, about)
	if err != nil {
		return nil
	}
	// Most times have whole seconds. Within one, the order of the names is that of the creation.
	slices.SortFunc(list.Items, func(a, b corev1.Event) int {
		return cmp.Or(lastSeen(b).Compare(lastSeen(a)), strings.Compare(b.Name, a.Name))
	})
	return list.Items
}

// lastSeen also knows the fields of the newer API for Events, which the scheduler uses.
func lastSeen(e corev1.Event) time.Time {
	return cmp.Or(cmp.Or(e.Series, &corev1.EventSeries{}).LastObservedTime.Time, e.LastTimestamp.Time, e.EventTime.Time)
}

func isWarning(e corev1.Event) bool { return e.Type == corev1.EventTypeWarning }

// mayBeFrom is also true for an Event that names no source.
func mayBeFrom(component string, e corev1.Event) bool {
	return cmp.Or(e.ReportingController, e.Source.Component, component) == component
}

// eventsOfPod leaves out those from before the pod got its node. It never has the scheduler's complaints, because the
// state of the pod has the one that still holds.
func eventsOfPod(ctx context.Context, c *plugin.Cluster, pod *corev1.Pod) []corev1.Event {
	isScheduled := func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodScheduled && c.Status == corev1.ConditionTrue
	}
	gotNode := lookup.First(pod.Status.Conditions, isScheduled).LastTransitionTime.Time
	scheduler := cmp.Or(pod.Spec.SchedulerName, corev1.DefaultSchedulerName)
	return slices.DeleteFunc(eventsOf(ctx, c, pod), func(e corev1.Event) bool {
		return lastSeen(e).Before(gotNode) || e.Reason == "FailedScheduling" && mayBeFrom(scheduler, e)
	})
}

// sinceProgress returns the Warnings after the latest Normal Event, which shows that the earlier ones are over.
func sinceProgress(history []corev1.Event) []corev1.Event {
	if i := slices.IndexFunc(history, func(e corev1.Event) bool { return !isWarning(e) }); i >= 0 {
		return history[:i]
	}
	return history
}

// repeatedWarning is the reason of a Warning that keeps coming while the containers of the pod have not started; "" if
// there is none. A single one is part of many starts.
func repeatedWarning(pod *corev1.Pod, history []corev1.Event) string {
	repeated := lookup.Find(sinceProgress(history), func(e corev1.Event) bool { return e.Count > 1 || e.Series != nil })
	if repeated == nil || pod.Status.Phase != corev1.PodPending {
		return ""
	}
	return repeated.Reason
}

// podOfEvent finds the pod in the words of the controller, because the Event is about the StatefulSet.
var podOfEvent = regexp.MustCompile(`\bPod [a-z0-9.-]+-\d+\b`)

func podNamedBy(e corev1.Event) string {
	return strings.TrimPrefix(podOfEvent.FindString(e.Message), "Pod ")
}

// whyNotCreated returns the controller's latest Warning that no success has followed. It may be about another pod,
// because the controller gives up its round at the first error.
func whyNotCreated(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet, pod string) string {
	history := lookup.Where(eventsOf(ctx, c, set), func(e corev1.Event) bool { return mayBeFrom("statefulset-controller", e) })
	for i, e := range history {
		// A quota may have room for another pod, and not for this one.
		endsIt := func(later corev1.Event) bool {
			return !isWarning(later) && (podNamedBy(e) != pod || podNamedBy(later) == pod)
		}
		if isWarning(e) && !slices.ContainsFunc(history[:i], endsIt) {
			return describeWarning(e, pod, c.Clock())
		}
	}
	return ""
}

// describeWarning adds what may make it no evidence about this pod: that it is about another one, or old.
func describeWarning(e corev1.Event, pod string, now time.Time) string {
	label := e.Reason
	if other := podNamedBy(e); other != "" && other != pod {
		label += " of " + other
	}
	if age := now.Sub(lastSeen(e)); age >= time.Minute && !lastSeen(e).IsZero() {
		label += ", " + terminal.ShortDuration(age.Seconds()) + " ago"
	}
	parts := strings.SplitN(e.Message, " failed error: ", 2)
	// The refusal of an update goes on with a list of fields and a diff of the whole pod, which would bury the error.
	words, _, _ := strings.Cut(parts[len(parts)-1], " other than `spec.")
	return label + ": " + safetext.Foreign(words)
}
