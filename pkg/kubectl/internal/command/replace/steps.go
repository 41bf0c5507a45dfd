package replace

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/release"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/internal/stored/patch"
	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

type step struct {
	what string
	take func(context.Context) error
}

// steps lists what is left to do. The new member is added only when the old claim is gone: the old pod could otherwise
// join with it, and lose its data again.
func (f *facts) steps() (list []step) {
	add := func(isLeft bool, what string, take func(context.Context) error) {
		if isLeft {
			list = append(list, step{what, take})
		}
	}
	last := step{"let etcdroll accept it", f.finish}
	if !f.Set.Managed {
		last.what = "remove the note once the new member serves"
	}
	if f.onlyAccepts {
		return []step{last}
	}
	isAdded := f.hasNewMember()
	learns := !slices.ContainsFunc(f.Members, func(m snapshot.Member) bool {
		return release.Lacks(release.Parse(m.Version), release.Learners)
	})
	doomed := "pod " + f.old.Pod
	if len(f.oldClaims) > 0 {
		doomed = "PersistentVolumeClaim " + strings.Join(f.oldClaims, ", ") + " and " + doomed
	}
	add(!f.begun, "note the old member and its claim on the StatefulSet", func(ctx context.Context) error {
		return f.annotate(ctx, map[string]any{keys.AnnotationReplacing: f.old.Encode()})
	})
	if !f.rest.Keeps(f.leaderID()) && !isAdded {
		heir := f.rest.Keepers[0]
		add(true, "move the leadership to "+heir.Name, f.moveLeaderTo(heir.Entry.ID))
	}
	add(f.oldIsListed(), "remove member "+f.old.Member.String()+" from etcd", f.alone(f.ask(&pb.MemberRemoveRequest{ID: uint64(f.old.Member)})))
	add(f.disarms(), "disarm the alarm CORRUPT", f.disarm)
	add(f.mustLendRevision(), "set currentRevision to "+f.revision+" for the new pod", func(ctx context.Context) error {
		return f.lendRevision(ctx)
	})
	add(f.needsNewPod(), "delete "+doomed+", which comes back on revision "+f.revision, f.recreatePod)
	lends := f.mustLendRevision() || f.hasLentRevision()
	add(lends && f.mayRestoreRevision(), "restore currentRevision "+f.earlierRevision(), f.restoreRevision)
	add(!isAdded, "add a new member at "+f.old.PeerURLs, f.ask(&pb.MemberAddRequest{PeerURLs: strings.Split(f.old.PeerURLs, ","), IsLearner: learns}))
	add(learns && (!isAdded || f.row.Entry.Learner), "promote it from learner to voter once it has caught up", f.promote)
	return append(list, last)
}

func (f *facts) needsNewPod() bool { return len(f.oldClaims) > 0 || !f.podJoins }

// administrator is the call that only the plugin's client for etcd has.
type administrator interface {
	Administer(ctx context.Context, e etcd.Endpoint, login etcd.Credentials, request any) error
}

// ask goes to the leader, because only it knows whether a learner has caught up. But after a peer's restart, a leader can
// take that peer for disconnected for good, and refuse each change of the members (etcd-io/etcd#14523). The other voters
// that stay are then asked, and each makes the same check with its own connections.
func (f *facts) ask(request any) func(context.Context) error {
	return func(ctx context.Context) error {
		c := f.Connection()
		sendTo := func(index int) error {
			return c.API.(administrator).Administer(ctx, c.Endpoints[index], c.Login, request)
		}
		err := sendTo(f.joined.Leader)
		for _, keeper := range f.rest.Keepers {
			if errors.Is(err, rpctypes.ErrUnhealthy) && keeper.Index != f.joined.Leader {
				err = sendTo(keeper.Index)
			}
		}
		return err
	}
}

// moveLeaderTo keeps the hashes valid, because only an election that nobody has asked for is a sign of trouble.
func (f *facts) moveLeaderTo(heir snapshot.ID) func(context.Context) error {
	return func(ctx context.Context) error {
		err := f.ask(&pb.MoveLeaderRequest{TargetID: uint64(heir)})(ctx)
		if err == nil {
			f.compared.leader = heir
		}
		return err
	}
}

func (f *facts) disarm(ctx context.Context) error {
	for _, alarm := range f.rest.Settled {
		request := &pb.AlarmRequest{Action: pb.AlarmRequest_DEACTIVATE, MemberID: uint64(alarm.Member), Alarm: pb.AlarmType_CORRUPT}
		if err := f.ask(request)(ctx); err != nil {
			return err
		}
	}
	return nil
}

// tryWrites makes dry runs, because a missing permission must show before the member is gone. A conflict only says that
// the StatefulSet has changed since the look, so it must not hide the next request.
func (f *facts) tryWrites(ctx context.Context) error {
	if !f.needsNewPod() {
		return nil
	}
	writes := []func(context.Context, ...string) error{f.announce, f.deletePodAndClaims}
	if f.mustLendRevision() {
		writes = append(writes, f.lendRevision)
	}
	for _, write := range writes {
		if err := write(ctx, metav1.DryRunAll); err != nil && !apierrors.IsConflict(err) {
			return err
		}
	}
	return nil
}

var errNoNewPod = errors.New("the pod and its claim are not replaced yet; " +
	"if this lasts, look for a finalizer, a failed node or an unready lower pod")

func (f *facts) recreatePod(ctx context.Context) error {
	if err := f.announce(ctx); err != nil {
		return err
	}
	return f.deletePodAndClaims(ctx)
}

func (f *facts) deletePodAndClaims(ctx context.Context, dryRun ...string) error {
	pod, core := f.Pod(f.index), f.cluster.Client.CoreV1()
	exactly := func(uid types.UID) metav1.DeleteOptions {
		return metav1.DeleteOptions{Preconditions: &metav1.Preconditions{UID: &uid}, DryRun: dryRun}
	}
	for _, name := range f.oldClaims {
		if err := core.PersistentVolumeClaims(f.Set.Namespace).Delete(ctx, name, exactly(f.old.Claims[name])); err != nil && !apierrors.IsNotFound(err) {
			return plugin.WithRemedy("delete persistentvolumeclaim "+name, err)
		}
	}
	if pod.Missing() && dryRun == nil {
		return errNoNewPod
	}
	if err := core.Pods(f.Set.Namespace).Delete(ctx, f.old.Pod, exactly(types.UID(pod.UID))); !apierrors.IsNotFound(err) {
		return plugin.WithRemedy("delete pod "+f.old.Pod, err)
	}
	return nil
}

// checkLearner does not rely on etcd alone, which is content with nine tenths of the log.
func (f *facts) checkLearner() error {
	switch m := f.Member(f.index); {
	case f.row.Entry.Name == "", f.row.IsSilent():
		return fmt.Errorf("the new member does not answer yet: %s", cmp.Or(f.row.Claim.String(), f.row.Failure.Error, f.row.Pod.Detail, "its pod runs"))
	case m.Reached && snapshot.Lag(f.Snapshot, m) > 0: // with authentication, a learner refuses the login
		return errors.New("the new member is catching up")
	}
	return nil
}

func (f *facts) promote(ctx context.Context) error {
	if err := f.checkLearner(); err != nil {
		return err
	}
	return f.ask(&pb.MemberPromoteRequest{ID: uint64(f.row.Entry.ID)})(ctx)
}

func (f *facts) finish(ctx context.Context) error {
	if !f.row.Serves() {
		return errors.New("the new member serves no reads yet")
	}
	annotations := map[string]any{keys.AnnotationReplacing: nil}
	if f.Set.Managed {
		record := roll.WithReplacedMember(f.withoutOwnEviction(), rollout.ReplacedMember{Index: f.index, At: f.Now, Member: f.row.Entry.ID})
		text, err := stored.EncodeRecord(record)
		if err != nil {
			return err
		}
		annotations[keys.AnnotationRollout] = text
		if len(record.History) > 0 {
			annotations[keys.AnnotationHistory] = stored.EncodeHistory(record.History)
		}
	}
	return f.annotate(ctx, annotations)
}

func (f *facts) annotate(ctx context.Context, annotations map[string]any) error {
	p, err := patch.Merge(f.Object, annotations, nil)
	if err != nil {
		return err
	}
	return f.send(ctx, p)
}

// send fails if the StatefulSet has changed since the look.
func (f *facts) send(ctx context.Context, p patch.Patch, dryRun ...string) error {
	_, err := f.cluster.Client.AppsV1().StatefulSets(f.Set.Namespace).Patch(ctx, f.Set.Name, p.Type, p.Body,
		metav1.PatchOptions{FieldManager: plugin.FieldManager, DryRun: dryRun}, strings.Fields(p.Subresource)...)
	return plugin.WithRemedy("patch statefulset "+f.Set.Name, err)
}
