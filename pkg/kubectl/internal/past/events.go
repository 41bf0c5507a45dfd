package past

import (
	"cmp"
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
)

// event is a Kubernetes Event of roll-fn.
type event struct {
	At     time.Time `json:"at"`
	Type   string    `json:"type"`
	Reason string    `json:"reason"`
	Note   string    `json:"note"`
}

// AddEvents adds the latest ones. Unless alsoTold, it leaves out those that say nothing new.
func (h *History) AddEvents(ctx context.Context, cluster *plugin.Cluster, count int, alsoTold bool) {
	found, err := readEvents(ctx, cluster, h.observed.Set)
	if err != nil {
		h.Notes = append(h.Notes, terminal.OneLine(plugin.WithRemedy("list events", err).Error()))
	}
	if !alsoTold {
		found = slices.DeleteFunc(found, h.tells)
	}
	count = min(len(found), max(0, count)) // the user may have given a negative number
	h.Events = found[len(found)-count:]
}

// readEvents returns the Events of roll-fn about the StatefulSet, the oldest first. It
// leaves out those about an earlier StatefulSet with the same name.
func readEvents(ctx context.Context, c *plugin.Cluster, set snapshot.Set) ([]event, error) {
	found := []event{} // not nil, because JSON would show null
	aboutSet := fields.Set{"involvedObject.kind": "StatefulSet", "involvedObject.name": set.Name}.AsSelector().String()
	list, err := c.Client.CoreV1().Events(set.Namespace).List(ctx, metav1.ListOptions{FieldSelector: aboutSet})
	if err != nil {
		return found, err
	}
	for _, e := range list.Items {
		if e.ReportingController != keys.ReportingController || string(e.InvolvedObject.UID) != set.UID {
			continue
		}
		at := cmp.Or(e.EventTime.Time, e.LastTimestamp.Time, e.CreationTimestamp.Time) // Kubernetes requires none of them
		note := c.Flags.InMessage(stored.ReadMessage(e.Message).String())
		found = append(found, event{At: at, Type: e.Type, Reason: e.Reason, Note: note})
	}
	slices.SortStableFunc(found, func(a, b event) int { return a.At.Compare(b.At) })
	return found, nil
}

// routine are the reasons of the normal Events that the story of a rollout sums up.
var routine = []string{
	"Rehearsing", "RehearsalPassed", "RunningHook", "HookPassed", "LeaderMoved", "Replacing", "Relocked", "MemberReady",
	"Resumed", "Converged",
}

// eventLag is how much later than the record an Event may date the same thing. The record has whole seconds.
const eventLag = 2 * time.Second

// tells says that the lines of a rollout have what the Event says.
func (h History) tells(e event) bool {
	isNormal := e.Type == corev1.EventTypeNormal
	isItsEviction := func(allowed rollout.AllowedEviction) bool { return e.At.Sub(allowed.At).Abs() <= eventLag }
	if isNormal && e.Reason == string(rollout.ReasonEvicting) {
		return slices.ContainsFunc(h.Evictions, isItsEviction)
	}
	isItsStop := func(s rollout.Stop) bool {
		// The cause of a block can change while it lasts, and the record has only one message.
		return isNormal && e.Reason == string(s.Reason) || e.Note == string(s.Reason)+": "+h.flags.InMessage(s.Message)
	}
	return slices.ContainsFunc(h.Rollouts, func(r rollout.Summary) bool {
		isLater := !r.Ended.IsZero() && e.At.After(r.Ended.Add(eventLag))
		if isLater || e.At.Before(r.Started) {
			return false
		}
		return isNormal && slices.Contains(routine, e.Reason) || slices.ContainsFunc(r.Stops, isItsStop)
	})
}
