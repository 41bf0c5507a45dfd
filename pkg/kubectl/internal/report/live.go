package report

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/install"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// LiveSet has the latest state of one StatefulSet. With --watch, its parts have different
// ages: the StatefulSet comes from the watch, the pods are read after a change, and the
// members are asked every second.
type LiveSet struct {
	looksOften bool

	Cluster  *plugin.Cluster
	Set      *appsv1.StatefulSet
	Pods     map[string]*corev1.Pod // by name
	Answer   membersAnswer
	evidence Evidence
	restarts []restart
	watchErr error
	obstacle *check.Finding // the last result of checkInstallation
}

// NewLiveSet reads the StatefulSet and its pods. It reads no evidence yet, and does not ask the members.
func NewLiveSet(ctx context.Context, c *plugin.Cluster, name string) (*LiveSet, error) {
	set, err := c.StatefulSet(ctx, name)
	if err != nil {
		return nil, err
	}
	v := &LiveSet{Cluster: c, Set: set}
	v.evidence.prepare(ctx, c, set)
	return v, v.listPods(ctx)
}

// WithPods returns what the StatefulSet, its pods and its members show. It leaves
// out what it cannot read, because a pipeline often has only the right to read the StatefulSet.
func WithPods(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet, compared *Comparison) Status {
	v := &LiveSet{Cluster: c, Set: set, looksOften: true}
	if v.listPods(ctx) != nil || len(v.Pods) == 0 {
		return Of(c, set)
	}
	v.lookOnce(ctx, compared)
	return v.Status()
}

// LookCloser adds to a row of the list what the StatefulSet itself does not show.
func (s *Status) LookCloser(ctx context.Context, c *plugin.Cluster) {
	live := WithPods(ctx, c, s.set, &Comparison{})
	in, _ := install.Find(ctx, c, nil) // without it, only the permission for Jobs is not checked
	s.Health, s.Cause, s.Advice, s.mistakes = live.Health, live.Cause, live.Advice, in.Mistakes(ctx, c, s.set)
	s.Message, s.LastResort, s.cause = live.Message, live.LastResort, live.cause
	s.Restarts = live.Restarts
	s.warnOfRestarts()
	if s.SharedNode = live.SharedNode; s.SharedNode != nil && s.SharedNode.Severity == check.Warn {
		s.mistakes = append(s.mistakes, *s.SharedNode)
	}
	if found := s.FindObstacle(ctx, c); found != nil {
		s.AddObstacle(found)
		s.mistakes = append(s.mistakes, *found) // the table has no room for it
	}
}

// InFull also asks the members, and checks that etcdroll can act.
func InFull(ctx context.Context, c *plugin.Cluster, name string) (Status, error) {
	live, err := NewLiveSet(ctx, c, name)
	if err != nil {
		return Status{}, err
	}
	live.lookOnce(ctx, &Comparison{})
	live.checkInstallation(ctx)
	return live.Status(), nil
}

func (v *LiveSet) readPods(ctx context.Context) error {
	if err := v.listPods(ctx); err != nil {
		return err
	}
	v.readEvidence(ctx)
	return nil
}

func (v *LiveSet) readEvidence(ctx context.Context) {
	read := ReadEvidence
	// A pipeline looks every few seconds, maybe for days. A fault of the surroundings ends in a block or a halt.
	if phase := rollout.Phase(v.Set.Annotations[keys.AnnotationPhase]); v.looksOften && (phase == rollout.PhaseRolling || phase == rollout.PhasePending) {
		read = readOwnEvidence
	}
	v.evidence = read(ctx, v.Cluster, v.Set, slices.Collect(maps.Values(v.Pods)))
	v.restarts = readRestarts(ctx, v.Cluster, v.Pods)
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

func (v *LiveSet) listPods(ctx context.Context) error {
	selected := metav1.ListOptions{LabelSelector: metav1.FormatLabelSelector(v.Set.Spec.Selector)}
	list, err := v.Cluster.Client.CoreV1().Pods(v.Set.Namespace).List(ctx, selected)
	if err != nil {
		return plugin.WithRemedy("list pods in namespace "+v.Set.Namespace, err)
	}
	v.Pods = map[string]*corev1.Pod{}
	for i := range list.Items {
		v.Pods[list.Items[i].Name] = &list.Items[i]
	}
	return nil
}

func (v *LiveSet) checkInstallation(ctx context.Context) {
	v.obstacle = nil
	v.obstacle = v.Status().FindObstacle(ctx, v.Cluster)
}

// Now is the API server's time, as far as it is known.
func (v *LiveSet) Now() time.Time { return v.Cluster.Clock().Add(v.Answer.clockSkew) }

func (v *LiveSet) Pod(name string) *corev1.Pod { return v.Pods[name] }

// Status combines the latest state of the StatefulSet, its pods and its members. Notes say what
// is missing or may be out of date.
func (v *LiveSet) Status() Status {
	var notes []string
	observed := observe.Read(v.Set, v.Pod, v.Now())
	if !observed.Set.Managed {
		plugin.ForgetRollout(&observed)
	}
	v.Answer.copyTo(&observed)
	if asked := v.Answer.observed; asked != nil {
		notes = append(notes, asked.Notes...)
	}
	if v.Answer.problem != "" {
		notes = append(notes, v.Answer.problem)
	}
	if v.watchErr != nil {
		notes = append(notes, WatchNote(v.watchErr))
	}
	s := New(v.Cluster.Flags, v.Set, observed, notes...)
	evidence := v.evidence
	evidence.hashes = v.Answer.hashes
	s.Diagnose(evidence)
	s.SharedNode = sharedNode(observed, evidence.severalNodes)
	s.Restarts, s.podWarning = v.restarts, evidence.warnings[restartingPod(observed)]
	s.AddObstacle(v.obstacle)
	s.addSettingsProblem(v.Answer.mayRestOnUser)
	if s.Phase == phaseUnmanaged {
		s.addWhoManages()
	}
	return s
}

// WatchNote says why what is shown can be out of date.
func WatchNote(err error) string {
	return "this can be out of date, because the connection to the API server is interrupted: " + terminal.OneLine(err.Error())
}

// ConnectionKey returns another text when the command must connect to the members again, because a pod, an
// address or a setting has changed.
func (v *LiveSet) ConnectionKey() string {
	text := fmt.Sprint(v.Set.Generation, v.Set.Annotations[keys.AnnotationConfig])
	for _, name := range slices.Sorted(maps.Keys(v.Pods)) {
		text += " " + string(v.Pods[name].UID) + " " + observe.MemberIP(v.Pods[name], v.Now())
	}
	return text
}

// membersAnswer is an observation with the answers of the members.
type membersAnswer struct {
	observed  *observe.Observation // nil if the members were not asked
	problem   string               // why they were not asked, or not all could be read
	hashes    map[snapshot.ID]snapshot.Hash
	clockSkew time.Duration // how far the API server's clock is ahead of the local clock

	// mayRestOnUser says that the function need not have the ConfigProblem of the observation.
	mayRestOnUser bool
}

// AskMembers asks the members as roll-fn does, but with the rights of the user. The user may lack a right that
// roll-fn has, so a problem can exist only for this command.
func AskMembers(ctx context.Context, c *plugin.Cluster, name string) membersAnswer {
	observed, _, err := c.Observe(ctx, name)
	if exists := err == nil && observed.Object != nil; exists && !observed.Set.Managed && runsEtcd(observed.Object) {
		observed, err = c.ObserveAny(ctx, name)
	}
	if err != nil {
		return membersAnswer{problem: "the members were not asked: " + terminal.OneLine(plugin.WithRemedy("observe", err).Error())}
	}
	a := membersAnswer{observed: observed}
	if p := observed.ConfigProblem; p != nil {
		a.mayRestOnUser = mayRestOnUser(ctx, c, observed.Object, p)
	}
	if p := observed.ConfigProblem; p != nil && p.Reason == rollout.ReasonConfigInvalid && observed.Members == nil {
		if guessed, _, err := c.Observer(withoutConfig{c.API}).Measure(ctx, observed.Target); err == nil && anyAnswers(guessed.Observed) {
			a.observed, guessed.ConfigProblem, guessed.Object = guessed, p, observed.Object
		}
	}
	// The API server's time has whole seconds only, so ignore a small difference.
	if skew := observed.Now.Sub(c.Clock()); skew.Abs() > 2*time.Second {
		a.clockSkew = skew
	}
	return a
}

// withoutConfig hides config.yaml. The template often shows the way to the members, and a typo must not hide their health.
type withoutConfig struct{ observe.API }

func (w withoutConfig) GetStatefulSet(ctx context.Context, namespace, name string) (*appsv1.StatefulSet, time.Time, error) {
	set, now, err := w.API.GetStatefulSet(ctx, namespace, name)
	if err == nil {
		delete(set.Annotations, keys.AnnotationConfig)
	}
	return set, now, err
}

// copyTo copies the answers into a newer observation, except for members whose pod has
// been replaced since.
func (a membersAnswer) copyTo(o *roll.Observed) {
	asked := a.observed
	jobs := o.Record.Jobs
	hasRehearsed := jobs.Refused || jobs.NoNode || jobs.Rehearsal != nil // the default is a flag of the function
	if asked == nil || !asked.Set.Managed && len(asked.Pods) == 0 {
		o.Limits.Rehearse = hasRehearsed
		return
	}
	o.Limits, o.Budget, o.MayDelete, o.ConfigProblem = asked.Limits, asked.Budget, asked.MayDelete, asked.ConfigProblem
	o.MaySetRevision, o.WhyNotCreated, o.Schedule = asked.MaySetRevision, asked.WhyNotCreated, asked.Schedule
	if !asked.Settings.IsConfigured("rehearse") {
		o.Limits.Rehearse = hasRehearsed
	}
	o.Template = asked.Template // only asked.Template includes the ConfigMaps, and the hooks of old pods
	if asked.Set.UpdateRevision == o.Set.UpdateRevision {
		o.Successors = asked.Successors
	}
	if asked.Members == nil {
		return
	}
	o.Probed, o.Members = true, make([]snapshot.Member, len(asked.Members))
	for i, m := range asked.Members {
		if o.Pod(i).UID == asked.Pod(i).UID {
			o.Members[i] = m
		}
	}
	o.Commit, o.AlarmsRead, o.Alarms, o.Auth = asked.Commit, asked.AlarmsRead, asked.Alarms, asked.Auth
}
