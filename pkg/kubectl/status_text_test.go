package kubectl

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/evidence"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/render"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/situation"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// exampleStatefulSet is a StatefulSet with its pods and its members.
type exampleStatefulSet struct {
	set           *appsv1.StatefulSet
	pods          []*corev1.Pod
	changeMembers func([]snapshot.Member)
	notAsked      bool // the members were not asked
}

// testPods returns a pod for each revision, with the indexes from 0.
func testPods(revisions ...string) []*corev1.Pod {
	var list []*corev1.Pod
	for i, r := range revisions {
		list = append(list, newPod(i, r))
	}
	return list
}

// status returns what the commands show of this StatefulSet.
func (s exampleStatefulSet) status() render.View {
	podNamed := func(name string) *corev1.Pod {
		for _, p := range s.pods {
			if p.Name == name {
				return p
			}
		}
		return nil
	}
	observed := observe.Read(s.set, podNamed, noon)
	if !s.notAsked {
		members := newTestCluster().members
		if s.changeMembers != nil {
			s.changeMembers(members)
		}
		observed.Probed, observed.Members, observed.Commit, observed.AlarmsRead = true, members, 100, snapshot.Yes
		observed.Budget = snapshot.Budget{Read: snapshot.Yes}
	}
	cluster, _ := newTestCluster(revision(oldRevision, 1), revision(newRevision, 2, withEtcd(func(c *corev1.Container) { c.Image = "registry.example/etcd:v3.6.61" }))).cli().Connect()
	return render.View{Situation: situation.Of(s.set, observed, evidence.Read(context.Background(), cluster, s.set, s.pods))}
}

// withoutPods is what the StatefulSet itself shows.
func withoutPods(set *appsv1.StatefulSet) render.View {
	return render.View{Situation: situation.Of(set, observe.Read(set, nil, noon), situation.Evidence{})}
}

// rolling starts a rollout that is at the given step.
func rolling(step string) func(*appsv1.StatefulSet) {
	return func(set *appsv1.StatefulSet) {
		changeTemplate(set)
		set.Annotations[keys.AnnotationPhase] = string(rollout.PhaseRolling)
		set.Annotations[keys.AnnotationReason] = "Relocked"
		set.Annotations[keys.AnnotationMessage] = "the new pod object exists; the set is locked while it starts"
		set.Annotations[keys.AnnotationRollout] = fmt.Sprintf(`{"uid":"uid-set","seq":7,"target":%q,"started":"2026-11-30T11:55:48Z","moves":1,"step":%s}`, newRevision, step)
	}
}

// replaceStep is a step of the rollout, as etcdroll stores it: Kubernetes replaces etcd-2.
const replaceStep = `{"kind":"replace","index":2,"podUID":"uid-before","target":"` + newRevision + `","partition":2,"started":"2026-11-30T11:59:20Z","locked":true}`

// justCreated makes the pod 31 seconds old. It has been Ready, or not Ready, for the last 18 seconds.
func justCreated(pod *corev1.Pod) {
	pod.CreationTimestamp = metav1.NewTime(noon.Add(-31 * time.Second))
	pod.Status.Conditions[0].LastTransitionTime = metav1.NewTime(noon.Add(-18 * time.Second))
}

// justReady makes the pod a new one that has become Ready.
func justReady(pod *corev1.Pod) {
	justCreated(pod)
	pod.Status.ContainerStatuses[0].State.Running.StartedAt = pod.Status.Conditions[0].LastTransitionTime
}

// imageMissing makes the pod a new one whose image does not exist.
func imageMissing(pod *corev1.Pod) {
	justCreated(pod)
	pod.Status.Conditions[0].Status = corev1.ConditionFalse
	pod.Status.ContainerStatuses[0].State = corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "ErrImagePull", Message: "manifest unknown"}}
}

// exampleStatefulSets returns StatefulSets in different states. The files testdata/status-NAME-WIDTH.golden have
// the status that the commands show of each of them.
func exampleStatefulSets() map[string]exampleStatefulSet {
	coolingDown := testPods(oldRevision, oldRevision)
	coolingDown = append(coolingDown, newPod(2, newRevision, justReady))
	broken := append(testPods(oldRevision, oldRevision), newPod(2, newRevision, imageMissing))
	blocked := func(set *appsv1.StatefulSet) {
		changeTemplate(set)
		set.Annotations[keys.AnnotationPhase] = string(rollout.PhaseBlocked)
		set.Annotations[keys.AnnotationReason] = "GatesFailed"
		set.Annotations[keys.AnnotationMessage] = "CaughtUp: etcd-1 is 6231 entries behind"
		set.Annotations[keys.AnnotationRollout] = `{"uid":"uid-set","seq":3,"target":"` + newRevision + `","started":"2026-11-30T10:40:00Z","blockedBy":["CaughtUp"]}`
	}
	pausedSet := func(set *appsv1.StatefulSet) {
		markConverged(set)
		set.Annotations[keys.AnnotationPaused] = "true"
	}
	lags := func(m []snapshot.Member) { m[1].Last.Applied, m[1].First.Applied = 38, 30 } // of 100 entries
	return map[string]exampleStatefulSet{
		"converged":   {set: newStatefulSet(markConverged), pods: testPods(oldRevision, oldRevision, oldRevision)},
		"cooling":     {set: newStatefulSet(rolling(replaceStep)), pods: coolingDown},
		"starting":    {set: newStatefulSet(rolling(replaceStep)), pods: broken, changeMembers: func(m []snapshot.Member) { m[2] = snapshot.Member{Detail: "Status: no connection"} }},
		"pod-deleted": {set: newStatefulSet(rolling(replaceStep)), pods: testPods(oldRevision, oldRevision), changeMembers: func(m []snapshot.Member) { m[2] = snapshot.Member{} }},
		"blocked":     {set: newStatefulSet(blocked), pods: testPods(oldRevision, oldRevision, oldRevision), changeMembers: lags},
		"halted":      {set: newStatefulSet(markHalted), pods: broken, changeMembers: func(m []snapshot.Member) { m[2] = snapshot.Member{} }},
		"pending":     {set: newStatefulSet(func(s *appsv1.StatefulSet) { markConverged(s); changeTemplate(s) }), pods: testPods(oldRevision, oldRevision, oldRevision)},
		"paused":      {set: newStatefulSet(pausedSet), pods: testPods(oldRevision, oldRevision, oldRevision)},
		"not-asked":   {set: newStatefulSet(markConverged), pods: testPods(oldRevision, oldRevision, oldRevision), notAsked: true},
	}
}

func TestTheStatusOfOneStatefulSet(t *testing.T) {
	for name, set := range exampleStatefulSets() {
		for _, terminal := range []terminal.Style{{Width: 80}, {Width: 200, Unicode: true}} {
			lines := set.status().Lines(terminal, notWide)
			for _, l := range lines {
				if n := len([]rune(l)); n > terminal.Width && !strings.Contains(l, "https://") { // a link must stay whole
					t.Errorf("%s: line of %d at %d columns: %q", name, n, terminal.Width, l)
				}
			}
			wantOutput(t, fmt.Sprintf("status-%s-%d", name, terminal.Width), strings.Join(lines, "\n")+"\n")
		}
	}
}

func TestTheStatusInColour(t *testing.T) {
	lines := exampleStatefulSets()["blocked"].status().Lines(terminal.Style{Width: 80, Unicode: true, Coloured: true}, notWide)
	wantOutput(t, "status-blocked-colour", strings.Join(lines, "\n")+"\n")
}

// Values for Table.
const withNamespace, withoutNamespace = true, false

func TestTheStatusOfSeveralStatefulSets(t *testing.T) {
	var sets []render.View
	for _, name := range []string{"converged", "cooling", "blocked", "halted", "pending", "paused"} {
		set := exampleStatefulSets()[name].set
		set.Name = "etcd-" + name
		sets = append(sets, withoutPods(set))
	}
	for _, width := range []int{80, 200} {
		wantOutput(t, fmt.Sprintf("status-all-%d", width), strings.Join(render.Table(sets, terminal.Style{Width: width}, withNamespace, notWide), "\n")+"\n")
	}
}

func TestOldOrMissingAnnotationsAreNotConverged(t *testing.T) {
	for name, change := range map[string]func(*appsv1.StatefulSet){
		"another revision":         changeTemplate,
		"a spec not yet seen":      func(s *appsv1.StatefulSet) { s.Generation++ },
		"no status":                func(s *appsv1.StatefulSet) { s.Status = appsv1.StatefulSetStatus{} },
		"another release":          func(s *appsv1.StatefulSet) { s.Annotations[keys.AnnotationRelease] = "v2" },
		"no annotations":           func(s *appsv1.StatefulSet) { s.Annotations = nil },
		"the phase Halted":         func(s *appsv1.StatefulSet) { s.Annotations[keys.AnnotationPhase] = string(rollout.PhaseHalted) },
		"the set is being deleted": func(s *appsv1.StatefulSet) { now := metav1.Now(); s.DeletionTimestamp = &now },
	} {
		set := newStatefulSet(markConverged)
		if !withoutPods(set).Converged {
			t.Fatal("the StatefulSet to change is not converged")
		}
		change(set)
		if withoutPods(set).Converged {
			t.Errorf("%s: counts as converged", name)
		}
	}
}

func TestStatusWarnsIfEventsAreNotAuthenticated(t *testing.T) {
	set := newStatefulSet(markConverged)
	authenticated := exampleStatefulSet{set: set}.status()
	set = set.DeepCopy()
	set.Annotations[keys.AnnotationAuthentication] = keys.AuthenticationNone
	unauthenticated := exampleStatefulSet{set: set}.status()
	for name, lines := range map[string][]string{
		"one set with authentication": authenticated.Lines(terminal.Style{}, notWide),
		"one set without":             unauthenticated.Lines(terminal.Style{}, notWide),
		"all with authentication":     render.Table([]render.View{authenticated}, terminal.Style{}, withoutNamespace, notWide),
		"one of them without":         render.Table([]render.View{authenticated, unauthenticated}, terminal.Style{}, withoutNamespace, notWide),
	} {
		if text := strings.Join(lines, "\n"); !golden.Matches(t, name, text) {
			t.Errorf("%s:\n%s", name, text)
		}
	}
}

func TestTheCommandOfABlockedRolloutCanBePasted(t *testing.T) {
	const command = `kubectl -n db patch statefulset etcd --subresource=status --type=merge ` +
		`-p '{"status":{"currentRevision":"` + newRevision + `"}}' && kubectl -n db delete pod etcd-0`
	set := newStatefulSet(changeTemplate, func(s *appsv1.StatefulSet) {
		s.Annotations[keys.AnnotationPhase] = string(rollout.PhaseBlocked)
		s.Annotations[keys.AnnotationReason] = string(rollout.ReasonOtherPodBroken)
		s.Annotations[keys.AnnotationMessage] = "etcd-0 is broken, and needs the new template; run: " + command
	})
	flags := plugin.ClusterFlags(" --context='prod'")
	narrow := terminal.Style{Width: 60, Height: 40}
	c := newTestCluster(set, newPod(0, oldRevision, crashing(1, "panic: odd")), newPod(1, oldRevision), newPod(2, oldRevision))
	c.members[0] = snapshot.Member{Problem: snapshot.Unreachable}
	cluster, _ := c.cli().Connect()
	cluster.Flags = flags
	lines := narrow.Screen(render.Of(cluster, evidence.WithPods(t.Context(), cluster, set, &evidence.Comparison{})).Lines(narrow, notWide))
	if want := "    " + strings.ReplaceAll(command, "kubectl", "kubectl --context='prod'"); !slices.Contains(lines, want) {
		t.Errorf("no line is %q:\n%s", want, strings.Join(lines, "\n"))
	}
}
