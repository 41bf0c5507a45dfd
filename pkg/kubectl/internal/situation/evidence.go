package situation

import (
	"cmp"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/advice/runbook"
	"github.com/etcdroll/etcdroll/internal/deletion"
	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/install"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/revisions"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/volumes"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// Evidence is what a person may read and the function may not. What the person may not read either is left out.
type Evidence struct {
	Templates revisions.List
	// The maps have the names of pods as keys. Warnings has the reason of one that keeps coming while a pod starts.
	Pods     map[string]*corev1.Pod
	Failures map[string]diagnosis.Failure
	Claims   map[string]diagnosis.Claim
	Signs    map[string]diagnosis.Signs
	Warnings map[string]string
	JobPods  []diagnosis.Witnesses
	Restarts []Restart
	Deleted  snapshot.Claims
	Hashes   map[snapshot.ID]snapshot.Hash
	// DeadServices are those for etcd's clients that lead to no member.
	DeadServices   []string
	ServicesUnread bool

	// Obstacle keeps etcdroll from acting. Mistakes are those in the settings and labels, and are read only for a list.
	Obstacle *check.Finding
	Mistakes []check.Finding
	// OwnProblem keeps this command from asking the members. If MayRestOnUser, the function need not have it.
	OwnProblem    *rollout.ConfigProblem
	MayRestOnUser bool
	// Gaps say what is missing or may be out of date.
	Gaps []string

	// The rest is read at the first use, because only the answers of the members show whether it matters. The zero
	// value has none of it.
	Run          func(*corev1.Pod) diagnosis.Run
	Quotes       func(*corev1.Pod) diagnosis.Witnesses
	MissedPeers  func(*corev1.Pod) []snapshot.ID
	AllTemplates func() (revisions.List, error)
	MemberOn     func(revision string, index int) podspec.Member
	SeveralNodes func() snapshot.Answer
	// NeedsOn looks for the objects without which a pod of the revision does not start.
	NeedsOn func(revision string) volumes.Needs
	// Pinning is a claim whose volume keeps the member from the nodes that the latest template selects.
	Pinning func(index int) diagnosis.Claim
	// Rebinds says that the next claims of the member would get the volumes of these.
	Rebinds func(podspec.Member, deletion.Claims) bool
}

// Restart is the latest one, within the last hour, of a container that runs again.
type Restart struct {
	Pod       string    `json:"pod"`
	Container string    `json:"container"`
	Count     int32     `json:"count"` // since the pod was created
	At        time.Time `json:"at"`
	Cause     string    `json:"cause"`
	IsReady   bool      `json:"-"`
}

// Join adds the evidence to the observation.
func (e *Evidence) Join(set *appsv1.StatefulSet, o roll.Observed) diagnosis.Cluster {
	o.Claims = e.Deleted
	note, _ := stored.ReplacementIn(set.Annotations) // replace-member reports a note that cannot be read
	// replace-member changes the current revision for a while, and its note then has the earlier one.
	base := cmp.Or(o.Record.Base, note.CurrentRevision, o.Set.CurrentRevision)
	rollOut := diagnosis.Rollout{
		Base: base, Replaces: restartingPod(o), Halted: IsHalted(o), Paused: o.Paused, ByKubectl: install.ByKubectl(set),
		Revert: revertTo(set, e.Templates[base]),
	}
	if step := o.Record.Step; step != nil && o.Record.Eviction == nil {
		rollOut.CameUp = !o.Record.Pods[step.Index].Ready.IsZero()
	}
	if IsRolling(o) && phaseOf(o) == rollout.PhaseRolling {
		rollOut.Prepares = slices.Contains([]rollout.Reason{rollout.ReasonRehearsing, rollout.ReasonRunningHook, rollout.ReasonCurrentRevisionSet}, o.Status.Reason)
	}
	if !o.Set.Managed {
		rollOut.Replaces = replacedByKubernetes(o)
	}
	c := diagnosis.Join(diagnosis.Facts{
		Snapshot: o.Snapshot, Failures: e.Failures, Claims: e.Claims, Hashes: e.Hashes, Signs: e.Signs, Runs: e.runsOf(o),
		Deletion: deletionFacts(o),
		Rollout:  rollOut, QuorumLost: HealthOf(set, o).State == NoQuorum,
		Changed: e.Templates.ChangedFields(base, o.Set.UpdateRevision),
		Note:    note,
	})
	if leader := e.Pods[o.Set.PodName(c.Leader)]; leader != nil && len(c.Runs) > 0 {
		c.LeaderMisses = e.MissedPeers(leader)
	}
	e.addNeeds(&c)
	return c
}

func deletionFacts(o roll.Observed) deletion.Facts {
	if len(o.Pods) == 0 {
		return deletion.Facts{}
	}
	facts := o.DeletionFacts()
	if facts.Unchecked = ""; o.Claims.Read == snapshot.No {
		facts.Unchecked = "First check that its claim is not being deleted, which this command could not read."
	}
	return facts
}

// runsOf leaves out a member that has just started, whose log may be newer than the answers of the others.
func (e *Evidence) runsOf(o roll.Observed) map[string]diagnosis.Run {
	const usualStart = 15 * time.Second
	runs := map[string]diagnosis.Run{}
	for i, pod := range o.Pods {
		name := o.Set.PodName(i)
		hasHadTime := !pod.Started.IsZero() && o.Now.Sub(pod.Started) >= usualStart
		// The pod of a member that waits for its peers can be Ready, and then only the other pods show a fault. If all
		// members wait, nothing but their logs tells that from a network that drops the calls of this command.
		showsFault := len(e.Failures) > 0 || diagnosis.WhyDown(o.Snapshot, i) != "" || o.Member(i).Problem == snapshot.TimedOut
		isDown := o.Member(i).Read != snapshot.Yes && showsFault
		canBeRead := e.Pods[name] != nil && !pod.NodeSilent && !pod.Terminating
		if hasHadTime && isDown && canBeRead {
			runs[name] = e.Run(e.Pods[name])
		}
	}
	return runs
}

// revertTo takes nil for a revision that could not be read.
func revertTo(set *appsv1.StatefulSet, earlier *revisions.Revision) advice.Advice {
	switch {
	case earlier == nil:
		return install.Revert(set, 0)
	case !fitsImmutableFields(WithTemplate(set, earlier.Template)):
		return advice.Say("The earlier template does not fit the claim templates or the selector, so to go back, see " +
			runbook.Address + "recreate-the-statefulset")
	}
	return install.Revert(set, earlier.Number)
}

// fitsImmutableFields is what the API server demands of a template beside its own validity. A StatefulSet that was created
// again adopts the revisions of its predecessor, which may have had other claim templates or another selector.
func fitsImmutableFields(set *appsv1.StatefulSet) bool {
	selector, err := metav1.LabelSelectorAsSelector(set.Spec.Selector)
	return len(podspec.UndefinedVolumes(set)) == 0 && err == nil && selector.Matches(labels.Set(set.Spec.Template.Labels))
}

// WithTemplate returns a shallow copy.
func WithTemplate(set *appsv1.StatefulSet, template corev1.PodTemplateSpec) *appsv1.StatefulSet {
	other := *set
	other.Spec.Template = template
	return &other
}
