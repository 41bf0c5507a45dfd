package replace

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/internal/plugin"
	"github.com/etcdroll/etcdroll/internal/plugin/revisions"
	"github.com/etcdroll/etcdroll/internal/plugin/status"
	"github.com/etcdroll/etcdroll/internal/podspec"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

// facts is one look at the cluster, in which nothing speaks against the next step.
type facts struct {
	*observe.Observation
	cluster       *plugin.Cluster
	index, leader int
	entry         guard.Peer // of the pod in the member list; zero if it has none
	old           stored.Replacement
	begun         bool     // the StatefulSet has old
	oldClaims     []string // that still exist
	revision      string   // from which the new pod must come
	podJoins      bool     // the present pod could join with an empty volume
}

var errHealthy = errors.New("its member is healthy, or may only be out of this machine's reach")

func look(ctx context.Context, c *plugin.Cluster, name, pod string) (*facts, error) {
	observed, _, err := c.Observe(ctx, name)
	if err != nil {
		return nil, plugin.WithRemedy("observe", err)
	}
	f := &facts{Observation: observed, cluster: c}
	for f.index < len(f.Pods) && f.Set.PodName(f.index) != pod {
		f.index++
	}
	if f.index == len(f.Pods) {
		return nil, fmt.Errorf("%s is no pod of StatefulSet %s", pod, name)
	}
	f.old, err = stored.ReplacementIn(f.Object.Annotations)
	if f.begun = f.old.Pod != ""; err != nil || f.begun && f.old.Pod != pod {
		return nil, refuse("first finish the replacement in the annotation %s, or remove it", events.AnnotationReplacing)
	}
	if err := f.checkMembers(); err != nil {
		return nil, err
	}
	next, err := f.chooseRevision(ctx)
	if err != nil {
		return nil, err
	}
	if !f.begun {
		f.old = stored.Replacement{Pod: pod, Member: f.entry.ID, PeerURLs: f.peerURLs(next), Claims: map[string]types.UID{}}
	}
	return f, f.readClaims(ctx, next)
}

// checkMembers demands more than a quorum, because etcd adds a member only while all others are connected.
func (f *facts) checkMembers() error {
	plan := guard.Plan{Pod: f.index, PodBroken: true}
	failed := guard.Judge(f.Snapshot, plan).Only(guard.StatusCurrent, guard.MembersReachable, guard.LinearizableRead, guard.LeaderAgreed,
		guard.CaughtUp, guard.RevisionsConsistent).Causes()
	f.leader = f.LeaderDespite(plan)
	unclaimed := slices.Clone(f.Member(f.leader).Peers)
	for i, m := range f.Members {
		if i != f.index && !f.Pod(i).Missing() && !f.hasCorruptAlarm(m.ID) {
			unclaimed = slices.DeleteFunc(unclaimed, func(p guard.Peer) bool { return p.ID == m.ID && !p.Learner })
		}
	}
	if len(unclaimed) > 0 {
		f.entry = unclaimed[0]
	}
	m, pod := f.Member(f.index), f.Pod(f.index)
	// Without a readiness probe, a pod that crashes is Ready for a moment.
	seemsHealthy := m.Read == guard.Yes && m.ID == f.entry.ID || !m.Reached && pod.Usable() && f.Now.Sub(pod.UpSince()) > 30*time.Second
	switch isOld := !f.begun || f.oldIsListed(); {
	case f.ConfigProblem != nil && f.leader < 0:
		return refuse("%s", f.ConfigProblem.Message)
	case isOld && seemsHealthy && (status.Evidence{}).Damage(f.Observed, f.index) == "":
		if f.begun {
			return refuse("%s stays, so remove the annotation %s: %w", f.old.Pod, events.AnnotationReplacing, errHealthy)
		}
		return refuse("%s stays: %w", f.Set.PodName(f.index), errHealthy)
	case len(failed) > 0:
		return refuse("all other members must be healthy: %s", failed[0].Measured)
	case f.Set.Replicas < 3 || len(unclaimed) > 1 || len(f.Member(f.leader).Peers)-len(unclaimed) != f.Set.Replicas-1:
		return refuse("all other members must be voters in running pods, at least two, and without the alarm CORRUPT: see etcdctl member list")
	case !f.begun && !pod.Exists:
		return refuse("the pod does not exist, so a new member could not start: run this again when Kubernetes has created it")
	case isOld && f.leader == f.index:
		return refuse("this member leads: first run etcdctl move-leader")
	}
	return nil
}

func (f *facts) oldIsListed() bool { return f.entry.ID != 0 && f.entry.ID == f.old.Member }

func (f *facts) hasCorruptAlarm(id guard.ID) bool {
	return id != 0 && slices.ContainsFunc(f.Alarms, func(a guard.Alarm) bool { return a.Kind == guard.AlarmCorrupt && a.Member == id })
}

func (f *facts) peerURLs(next podspec.Member) string {
	return cmp.Or(f.old.PeerURLs, f.entry.URLs, next.Value("initial-advertise-peer-urls").Text)
}

// chooseRevision prefers the template that the pod would get anyway. The new one must pass the gates first.
func (f *facts) chooseRevision(ctx context.Context) (podspec.Member, error) {
	templates, err := revisions.Read(ctx, f.cluster, f.Object)
	if err != nil {
		return podspec.Member{}, err
	}
	memberOn := func(revision string) podspec.Member {
		set := f.Object.DeepCopy()
		set.Spec.Template = cmp.Or(templates[revision], &revisions.Revision{}).Template
		return podspec.MemberOf(set, f.index, f.cluster.ConfigMapsOf(ctx, set))
	}
	pod := f.Pod(f.index)
	abandoned := pod.Trouble != guard.NoTrouble && pod.Revision != f.Set.CurrentRevision && pod.Revision != f.Set.UpdateRevision
	f.podJoins = !abandoned && f.lacks(memberOn(pod.Revision)) == ""
	f.revision = f.Set.CurrentRevision
	inUse := func(p guard.Pod) bool { return p.Revision == f.revision && p.UID != pod.UID } // or etcd may have outgrown it
	if next := memberOn(f.revision); f.Set.Strategy == guard.RollingUpdate && slices.ContainsFunc(f.Pods, inUse) && f.lacks(next) == "" {
		return next, nil
	}
	f.revision = f.Set.UpdateRevision
	next := memberOn(f.revision)
	if flag := f.lacks(next); flag != "" {
		return next, refuse("a member with an empty volume could not join. Set %s in the template, apply it, and run this command again. The other members ignore this flag, and restart for it afterwards", flag)
	}
	if failed := guard.Judge(f.Snapshot, guard.HealthOnly.Despite(f.index)).Only(guard.TemplateSafe, guard.ChangeSafe, guard.UpgradeSupported).Causes(); len(failed) > 0 {
		return next, refuse("the new pod would get a template that is not safe: %s", failed[0].Measured)
	}
	return next, nil
}

// lacks names the flag without which etcd would found a cluster of its own, or reject the member list.
func (f *facts) lacks(next podspec.Member) string {
	if next.Value("initial-cluster-state").Text != "existing" {
		return "--initial-cluster-state=existing"
	}
	own := guard.Peer{Name: next.Value("name").Text, URLs: f.peerURLs(next)}
	var want []string
	for _, p := range append(slices.DeleteFunc(slices.Clone(f.Member(f.leader).Peers), func(p guard.Peer) bool { return p == f.entry }), own) {
		for url := range strings.SplitSeq(p.URLs, ",") {
			want = append(want, p.Name+"="+url)
		}
	}
	slices.Sort(want)
	if has := next.Value("initial-cluster"); has.Known && next.Value("discovery-srv").Text == "" && !slices.Equal(slices.Sorted(strings.SplitSeq(has.Text, ",")), want) {
		return "--initial-cluster=" + strings.Join(want, ",")
	}
	return ""
}

// readClaims takes only claims that Kubernetes creates again, and that hold the database or the WAL.
func (f *facts) readClaims(ctx context.Context, next podspec.Member) error {
	files, covered := next.Files(), 0
	for _, template := range f.Object.Spec.VolumeClaimTemplates {
		name := template.Name + "-" + f.old.Pod
		places := strings.Count(files.Where+" ", " on claim "+name+" ")
		if covered += places; places == 0 {
			continue
		}
		claim, err := f.cluster.Client.CoreV1().PersistentVolumeClaims(f.Set.Namespace).Get(ctx, name, metav1.GetOptions{})
		switch {
		case apierrors.IsNotFound(err) && f.begun:
		case err != nil:
			return plugin.WithRemedy("get persistentvolumeclaim "+name, err)
		case !f.begun || claim.UID == f.old.Claims[name]:
			f.old.Claims[name], f.oldClaims = claim.UID, append(f.oldClaims, name)
		}
	}
	if covered == 0 || covered != strings.Count(files.Where, " on ") || !files.Known {
		return refuse("the data must be on a claim of volumeClaimTemplates, but is at %s", files.Where)
	}
	return nil
}
