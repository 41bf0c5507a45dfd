package kubectl

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// liveSet has the latest state of one StatefulSet. With --watch, its parts have different
// ages: the StatefulSet comes from the watch, the pods are read after a change, and the
// members are asked every second.
type liveSet struct {
	cluster  *cluster
	set      *appsv1.StatefulSet
	pods     map[string]*corev1.Pod // by name
	answer   membersAnswer
	watchErr error
}

// newLiveSet reads the StatefulSet and its pods. It does not ask the members.
func newLiveSet(ctx context.Context, c *cluster, name string) (*liveSet, error) {
	set, err := c.statefulSet(ctx, name)
	if err != nil {
		return nil, err
	}
	v := &liveSet{cluster: c, set: set}
	return v, v.readPods(ctx)
}

func (v *liveSet) readPods(ctx context.Context) error {
	selector, err := metav1.LabelSelectorAsSelector(v.set.Spec.Selector)
	if err != nil {
		return fmt.Errorf("selector of statefulset %s: %w", v.set.Name, err)
	}
	list, err := v.cluster.client.CoreV1().Pods(v.set.Namespace).List(ctx, metav1.ListOptions{LabelSelector: selector.String()})
	if err != nil {
		return withRemedy("list pods in namespace "+v.set.Namespace, err)
	}
	v.pods = map[string]*corev1.Pod{}
	for i := range list.Items {
		v.pods[list.Items[i].Name] = &list.Items[i]
	}
	return nil
}

// takeFrom takes the newer StatefulSet from the watch. It returns an error if the StatefulSet
// was deleted.
func (v *liveSet) takeFrom(watch *statefulSetWatch) error {
	sets, listed := watch.list()
	if len(sets) == 1 {
		v.set = sets[0]
		return nil
	}
	if listed {
		return fmt.Errorf("statefulset %s/%s was deleted", v.set.Namespace, v.set.Name)
	}
	return nil
}

// now is the API server's time, as far as it is known.
func (v *liveSet) now() time.Time { return v.cluster.clock().Add(v.answer.clockSkew) }

func (v *liveSet) pod(name string) *corev1.Pod { return v.pods[name] }

// status combines the latest state of the StatefulSet, its pods and its members. Notes say what
// is missing or may be out of date.
func (v *liveSet) status() status {
	var notes []string
	observed := observe.Read(v.set, v.pod, v.now())
	if observed.Set.Managed {
		v.answer.copyTo(&observed)
		if asked := v.answer.observed; asked != nil {
			notes = append(notes, asked.Notes...)
		}
		if v.answer.problem != "" {
			notes = append(notes, v.answer.problem)
		}
	} else {
		notes = append(notes, "etcdroll does not manage this StatefulSet. To change this, run: "+v.cluster.flags.pluginCommand("adopt", v.set.Namespace, v.set.Name))
	}
	if v.watchErr != nil {
		notes = append(notes, watchNote(v.watchErr))
	}
	return newStatus(v.cluster.flags, v.set, observed, notes...)
}

func watchNote(err error) string {
	return "this can be out of date, because the connection to the API server is interrupted: " + oneLine(err.Error())
}

// connectionKey returns another text when the command must connect to the members again, because a pod, an
// address or a setting has changed.
func (v *liveSet) connectionKey() string {
	text := fmt.Sprint(v.set.Generation, v.set.Annotations[events.AnnotationConfig])
	for _, name := range slices.Sorted(maps.Keys(v.pods)) {
		text += " " + string(v.pods[name].UID) + " " + observe.MemberIP(v.pods[name], v.now())
	}
	return text
}

// membersAnswer is an observation with the answers of the members.
type membersAnswer struct {
	observed  *observe.Observation // nil if the members were not asked
	problem   string               // why they were not asked, or not all could be read
	clockSkew time.Duration        // how far the API server's clock is ahead of the local clock
}

// askMembers asks the members as roll-fn does, but with the rights of the user. The user may lack a right that
// roll-fn has, so a problem can exist only for this command.
func askMembers(ctx context.Context, c *cluster, name string) membersAnswer {
	observed, _, err := c.observe(ctx, name)
	if err != nil {
		return membersAnswer{problem: "the members were not asked: " + oneLine(withRemedy("observe", err).Error())}
	}
	a := membersAnswer{observed: observed}
	if p := observed.ConfigProblem; p != nil {
		a.problem = "this command reads with your own rights, and has a problem: " + string(p.Reason) + ": " + c.flags.addTo(p.Message)
	}
	// The API server's time has whole seconds only, so ignore a small difference.
	if skew := observed.Now.Sub(c.clock()); skew.Abs() > 2*time.Second {
		a.clockSkew = skew
	}
	return a
}

// copyTo copies the answers into a newer observation, except for members whose pod has
// been replaced since.
func (a membersAnswer) copyTo(o *roll.Observed) {
	asked := a.observed
	if asked == nil || !asked.Set.Managed {
		return
	}
	o.Limits, o.Budget, o.MayDelete, o.ConfigProblem = asked.Limits, asked.Budget, asked.MayDelete, asked.ConfigProblem
	o.WhyNotCreated = asked.WhyNotCreated
	o.Template = asked.Template // only asked.Template includes the ConfigMaps, and the hooks of old pods
	if asked.Members == nil {
		return
	}
	o.Probed, o.Members = true, make([]guard.Member, len(asked.Members))
	for i, m := range asked.Members {
		if o.Pod(i).UID == asked.Pod(i).UID {
			o.Members[i] = m
		}
	}
	o.Commit, o.AlarmsRead, o.Alarms, o.Auth = asked.Commit, asked.AlarmsRead, asked.Alarms, asked.Auth
}
