package evidence

import (
	"context"
	"fmt"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/install"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/situation"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

// LiveSet has the latest state of one StatefulSet. With --watch, its parts have different
// ages: the StatefulSet comes from the watch, the pods are read after a change, and the
// members are asked every second.
type LiveSet struct {
	looksOften bool

	Cluster  *plugin.Cluster
	Set      *appsv1.StatefulSet
	Pods     Pods
	Answer   membersAnswer
	evidence situation.Evidence
	watchErr error
	obstacle *check.Finding // the last result of checkInstallation
}

// NewLiveSet reads the StatefulSet and its pods. It reads no evidence yet, and does not ask the members.
func NewLiveSet(ctx context.Context, c *plugin.Cluster, name string) (*LiveSet, error) {
	set, err := c.StatefulSet(ctx, name)
	if err != nil {
		return nil, err
	}
	var e reader
	e.prepare(ctx, c, set)
	pods, err := ListPods(ctx, c, set)
	return &LiveSet{Cluster: c, Set: set, Pods: pods, evidence: e.Evidence}, err
}

// OfSet is what the StatefulSet itself shows, without its pods and members.
func OfSet(c *plugin.Cluster, set *appsv1.StatefulSet) situation.Situation {
	return situation.Of(set, observe.Read(set, nil, c.Clock()), situation.Evidence{})
}

// WithPods is what the StatefulSet, its pods and its members show. It leaves
// out what it cannot read, because a pipeline often has only the right to read the StatefulSet.
func WithPods(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet, compared *Comparison) situation.Situation {
	v := &LiveSet{Cluster: c, Set: set, looksOften: true}
	if v.Pods, _ = ListPods(ctx, c, set); len(v.Pods) == 0 {
		return OfSet(c, set)
	}
	v.lookOnce(ctx, compared)
	return v.Situation()
}

// ForList also checks the settings and the installation.
func ForList(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet) situation.Situation {
	s := WithPods(ctx, c, set, &Comparison{})
	in, _ := install.Find(ctx, c, nil) // without it, only the permission for Jobs is not checked
	s.Evidence.Mistakes = in.Mistakes(ctx, c, set)
	return s.Beside(FindObstacle(ctx, c, s))
}

// InFull reads all, and checks that etcdroll can act.
func InFull(ctx context.Context, c *plugin.Cluster, name string) (situation.Situation, error) {
	live, err := NewLiveSet(ctx, c, name)
	if err != nil {
		return situation.Situation{}, err
	}
	live.lookOnce(ctx, &Comparison{})
	s := live.Situation()
	return s.Beside(FindObstacle(ctx, c, s)), nil
}

func (v *LiveSet) readPods(ctx context.Context) error {
	pods, err := ListPods(ctx, v.Cluster, v.Set)
	if err == nil {
		v.Pods = pods
		v.readEvidence(ctx)
	}
	return err
}

func (v *LiveSet) readEvidence(ctx context.Context) {
	read := Read
	// A pipeline looks every few seconds, maybe for days. A fault of the surroundings ends in a block or a halt.
	if phase := rollout.Phase(v.Set.Annotations[keys.AnnotationPhase]); v.looksOften && (phase == rollout.PhaseRolling || phase == rollout.PhasePending) {
		read = readOwn
	}
	v.evidence = read(ctx, v.Cluster, v.Set, v.Pods.List())
	v.evidence.Restarts = readRestarts(ctx, v.Cluster, v.Pods)
}

// lookOnce asks the members, and keeps the StatefulSet and the pods of that moment. Beside older ones, a member whose
// planned restart has just begun would look like a Ready pod that refuses connections.
func (v *LiveSet) lookOnce(ctx context.Context, compared *Comparison) {
	v.Answer = AskMembers(ctx, v.Cluster, v.Set.Name)
	if asked := v.Answer.observed; asked != nil && asked.Object != nil {
		v.Set = asked.Object
		for i, pod := range asked.PodObjects {
			if pod == nil {
				delete(v.Pods, asked.Set.PodName(i))
			} else if asked.Pod(i).Owned {
				v.Pods[pod.Name] = pod
			}
		}
	}
	v.readEvidence(ctx)
	v.Answer.hashes = compared.onSuspicion(ctx, v.evidence, v.Answer.observed)
}

// Pods are by name.
type Pods map[string]*corev1.Pod

// Named returns nil if there is no such pod.
func (p Pods) Named(name string) *corev1.Pod { return p[name] }

// List is in the order of the names.
func (p Pods) List() []*corev1.Pod { return lookup.Map(lookup.SortedKeys(p), p.Named) }

// ListPods reads those that the StatefulSet selects.
func ListPods(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet) (Pods, error) {
	list, err := c.Client.CoreV1().Pods(set.Namespace).List(ctx, metav1.ListOptions{LabelSelector: metav1.FormatLabelSelector(set.Spec.Selector)})
	if err != nil {
		return nil, plugin.WithRemedy("list pods in namespace "+set.Namespace, err)
	}
	pods := Pods{}
	for i := range list.Items {
		pods[list.Items[i].Name] = &list.Items[i]
	}
	return pods, nil
}

func (v *LiveSet) checkInstallation(ctx context.Context) {
	v.obstacle = nil
	v.obstacle = FindObstacle(ctx, v.Cluster, v.Situation())
}

// Now is the API server's time, as far as it is known.
func (v *LiveSet) Now() time.Time { return v.Cluster.Clock().Add(v.Answer.clockSkew) }

// Situation combines the latest state of the StatefulSet, its pods and its members.
func (v *LiveSet) Situation() situation.Situation {
	observed, e := observe.Read(v.Set, v.Pods.Named, v.Now()), v.evidence
	if !observed.Set.Managed {
		plugin.ForgetRollout(&observed)
	}
	v.Answer.copyTo(&observed)
	e.Hashes, e.Obstacle, e.OwnProblem, e.MayRestOnUser = v.Answer.hashes, v.obstacle, observed.ConfigProblem, v.Answer.mayRestOnUser
	if asked := v.Answer.observed; asked != nil {
		e.Gaps = append(e.Gaps, asked.Notes...)
	}
	if v.Answer.problem != "" {
		e.Gaps = append(e.Gaps, v.Answer.problem)
	}
	if v.watchErr != nil {
		e.Gaps = append(e.Gaps, WatchNote(v.watchErr))
	}
	return situation.Of(v.Set, observed, e)
}

// WatchNote says why what is shown can be out of date.
func WatchNote(err error) string {
	return "this can be out of date, because the connection to the API server is interrupted: " + terminal.OneLine(err.Error())
}

// ConnectionKey returns another text when the command must connect to the members again, because a pod, an
// address or a setting has changed.
func (v *LiveSet) ConnectionKey() string {
	text := fmt.Sprint(v.Set.Generation, v.Set.Annotations[keys.AnnotationConfig])
	for _, pod := range v.Pods.List() {
		text += " " + string(pod.UID) + " " + observe.MemberIP(pod, v.Now())
	}
	return text
}
