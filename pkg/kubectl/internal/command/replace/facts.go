package replace

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/evidence"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/situation"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/volumes"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

// request is what all looks of one run share.
type request struct {
	cluster   *plugin.Cluster
	name, pod string
	healthy   bool // the flag
	compared  *comparison
	agreed    *facts // the look that the person has confirmed; nil until then
}

func (r *request) subject() string { return r.cluster.Namespace + "/" + r.pod }

// facts is one look at the cluster, in which nothing speaks against the next step.
type facts struct {
	*request
	*observe.Observation
	index  int
	readAt time.Time // the local time at Now

	moves       bool // the member had no fault, and is replaced because of --healthy
	onlyAccepts bool // a person has replaced the member, and the record of the rollout still has the old one
	room        volumes.Room

	joined diagnosis.Cluster
	row    diagnosis.Row         // of the pod
	cause  diagnosis.Cause       // "" if nothing speaks against its data
	rest   diagnosis.Replacement // what the other members allow

	old        stored.Replacement
	begun      bool                           // the StatefulSet has old, and the live state fits it
	claims     []corev1.PersistentVolumeClaim // with the data, as Kubernetes will create them again
	oldClaims  []string                       // that still exist
	hasOldData bool                           // one of oldClaims is not being deleted yet
	revision   string                         // from which the new pod must come
	podJoins   bool                           // the present pod could join with an empty volume
	caution    string                         // about that revision
}

var errDone = errors.New("somebody else has finished the replacement")

// read observes the StatefulSet, and judges nothing. The note counts only if it is about this pod.
func (r *request) read(ctx context.Context) (*facts, error) {
	observed, err := r.cluster.ObserveAny(ctx, r.name)
	if err != nil {
		return nil, plugin.WithRemedy("observe", err)
	}
	f := &facts{request: r, Observation: observed, readAt: time.Now()}
	for f.index < len(f.Pods) && f.Set.PodName(f.index) != r.pod {
		f.index++
	}
	if f.index == len(f.Pods) {
		return nil, fmt.Errorf("%s is no pod of StatefulSet %s", r.pod, r.name)
	}
	f.row.Pod = f.Pod(f.index)
	if note, err := stored.ReplacementIn(f.Object.Annotations); err == nil && note.Pod == r.pod {
		f.old, f.begun = note, true
	}
	return f, nil
}

// firstLook gives a member that has just started the time to fail again. Until then its log shows no loss, although
// status may have shown one a moment ago.
func (r *request) firstLook(ctx context.Context) (f *facts, err error) {
	const patience = 12 * time.Second
	for start := time.Now(); ; time.Sleep(lookEvery) {
		if f, err = r.look(ctx, true); err != nil || !f.mayShowFaultSoon() || time.Since(start) >= patience {
			return f, err
		}
	}
}

func (f *facts) mayShowFaultSoon() bool {
	isUnexplained := !f.begun && f.cause == "" && !f.row.Serves()
	mayRun := f.row.Pod.Trouble == snapshot.NoTrouble || f.row.Pod.Trouble == snapshot.CrashLoop
	isBetweenCrashes := f.row.Failure.Error == "" || f.row.Member.Reached
	return isUnexplained && mayRun && isBetweenCrashes
}

// look reads the live state. It judges with the hashes in compared, and with mayHash first renews those that are stale.
func (r *request) look(ctx context.Context, mayHash bool) (*facts, error) {
	f, err := r.read(ctx)
	if err != nil {
		return nil, err
	}
	read := evidence.Read(ctx, f.cluster, f.Object, f.PodObjects)
	f.judge(&read)
	if f.isOvertaken() && !f.awaitsAcceptance() {
		return nil, errDone
	}
	if err := f.checkStatefulSet(); err != nil {
		return nil, err
	}
	f.diagnose(ctx, &read, mayHash)
	if f.awaitsAcceptance() && (!f.healthy || f.isOvertaken()) {
		f.onlyAccepts, f.podJoins, f.old.Member = true, true, f.Record.Members[f.index]
		return f, nil
	}
	if err := f.checkMembers(); err != nil {
		return nil, err
	}
	if f.hasNewMember() && f.row.Answers() { // it has joined, on whichever claim and template
		f.podJoins = true
		return f, nil
	}
	if _, err := read.AllTemplates(); err != nil { // the newcomer would know only the latest
		return nil, err
	}
	next := read.NewcomerFor(f.joined, f.row, f.moves)
	if next.Obstacle != nil {
		return nil, f.refuseFor(next.Obstacle)
	}
	f.revision, f.podJoins, f.caution = next.Revision, next.PodJoins, next.Caution
	if err := f.readClaims(ctx, next); err != nil {
		return nil, err
	}
	if err := f.checkMembers(); err != nil || !f.moves { // again, because the claims may have shown that the note is stale
		return f, err
	}
	return f, f.checkMove(ctx, next)
}

func (f *facts) diagnose(ctx context.Context, read *situation.Evidence, mayHash bool) {
	if mayHash && !f.compared.isValid(f) {
		f.compared.renew(ctx, f)
		f.Observation = f.AskMembersAgain(ctx) // hashing can take long, and the member list must be fresh
		f.judge(read)
	}
	if f.hasNewMember() && f.cause != "" { // a new fault needs a new replacement
		f.begun = false
	}
	// A note never stands in for the flag while the member can still be kept.
	if isRemoved := f.begun && !f.oldIsListed(); isRemoved {
		f.moves = f.old.Healthy
		return
	}
	f.moves = f.asksToMove()
	if f.moves && !f.old.Healthy {
		f.begun = false
	}
	if f.moves && !f.rest.Compared {
		f.rest.Doubt = cmp.Or(f.rest.Doubt, "the members gave no hashes that can be compared, so "+f.pod+" may have the only good copy")
	}
}

func (f *facts) asksToMove() bool { return f.healthy && f.cause == "" }

// isOvertaken says that the pod has got a sound new voter since the person has agreed, and that no note is left.
func (f *facts) isOvertaken() bool {
	if f.agreed == nil || f.begun {
		return false
	}
	return f.row.Votes() && f.row.Entry.ID != f.agreed.old.Member && f.cause == ""
}

// awaitsAcceptance says that only the record of the rollout objects to the member.
func (f *facts) awaitsAcceptance() bool {
	recorded := f.Record.Members[f.index]
	isWatched := f.Record.UID == f.Set.UID && !f.Record.Done && f.Record.Cluster == f.row.Member.Cluster
	isNew := !f.begun && recorded != 0 && recorded != f.row.Entry.ID
	isSound := f.row.Votes() && f.cause == "" && f.keepsItsCopy()
	return isWatched && isNew && isSound
}

func (f *facts) keepsItsCopy() bool {
	mayBeCorrupt := f.joined.HasCorruptAlarm() && !f.joined.AgreesWithQuorum(f.row)
	return f.row.Serves() && !mayBeCorrupt && !f.losesClaim()
}

// checkStatefulSet finds others who could act on the members meanwhile. Whoever has adopted the StatefulSet of a
// controller has decided that etcdroll may.
func (f *facts) checkStatefulSet() error {
	operator, unlocked := plugin.OperatorOf(f.Object), situation.MissingLock(f.Set)
	onlyGainsVote := f.agreed != nil && f.hasNewMember() && f.row.Answers()
	switch note, err := stored.ReplacementIn(f.Object.Annotations); {
	case operator != "" && !f.Set.Managed:
		return f.refuse("an operator controls StatefulSet "+f.name, plugin.LeaveToOperator(f.Object)).final()
	case unlocked != nil && !onlyGainsVote:
		return f.refuseFor(unlocked).final()
	case err != nil:
		return f.refuse("the note of an earlier replacement cannot be read: "+err.Error(), dropNote)
	case note.Pod != "" && note.Pod != f.pod:
		return f.refuse("the replacement of "+note.Pod+" has not finished",
			advice.Say("").Run("To finish it first", commandFor(note.Pod, note.Healthy)), dropNote)
	}
	return nil
}

func (f *facts) judge(read *situation.Evidence) {
	f.compared.AddTo(read)
	observed := f.Observed
	if (f.healthy || f.old.Healthy) && f.Record.Jobs.NoNode { // the rehearsal has looked for a node beside the old volume
		observed.Record.Jobs.NoNode, observed.Record.RehearsalSays = false, ""
	}
	f.joined = read.Join(f.Object, observed)
	f.row, f.rest = f.joined.Rows[f.index], f.joined.Replacing(f.index)
	f.cause, _ = f.joined.Judge(f.row)
}

func (f *facts) leaderID() snapshot.ID { return f.Member(f.joined.Leader).ID }

func (f *facts) checkMembers() error {
	pod := f.row.Pod
	// Without a readiness probe, a pod that crashes is Ready for a moment.
	outOfReach := !f.row.Member.Reached && pod.Usable() && f.Now.Sub(pod.UpSince()) > 30*time.Second
	couldStay := f.cause == "" && (!f.begun || f.oldIsListed())
	var ofNote []advice.Advice
	if f.begun {
		ofNote = append(ofNote, dropNote)
	}
	switch {
	case f.ConfigProblem != nil && f.joined.Leader < 0:
		return f.refuse(f.ConfigProblem.Message, seeStatus)
	case couldStay && outOfReach:
		why := "its pod is Ready, so its member is healthy, or may only be out of this machine's reach"
		return f.refuse(why, append(ofNote, seeStatus)...).final()
	case couldStay && f.keepsItsCopy() && !f.moves:
		move := advice.Say("To delete its good copy on purpose, and move it to a new volume, add --healthy.")
		return f.refuse("its member is healthy", append(ofNote, move)...).final()
	case f.rest.Obstacle != nil && !f.hasJoined():
		return f.refuseFor(f.rest.Obstacle)
	case !f.Set.StatusCurrent():
		return f.refuse("Kubernetes has not processed the latest change of the StatefulSet", advice.Say("That usually takes a moment."))
	case !f.begun && !pod.Exists:
		return f.refuse("the pod does not exist, so a new member could not start",
			advice.Say("Wait until Kubernetes has created it.").Run("If that lasts", seeStatus.Command))
	}
	return nil
}

// losesClaim says that the data of the member will go with its pod anyway.
func (f *facts) losesClaim() bool { return f.joined.Snapshot.Claims.Of(f.index).Name != "" }

func (f *facts) oldIsListed() bool { return f.row.Entry.ID != 0 && f.row.Entry.ID == f.old.Member }

// hasJoined says that only the note is left. It would keep any other member from being replaced.
func (f *facts) hasJoined() bool {
	return f.hasNewMember() && f.row.Serves() && f.row.Votes() && len(f.rest.Settled) == 0
}

// hasNewMember says that this command or a person has added a member since the note was written.
func (f *facts) hasNewMember() bool { return f.begun && f.row.Entry.ID != 0 && !f.oldIsListed() }

// destroys says that a step is left which cannot be undone, or which lets clients write again.
func (f *facts) destroys() bool { return f.oldIsListed() || f.hasOldData || f.disarms() }

func (f *facts) disarms() bool { return len(f.rest.Settled) > 0 && !f.onlyAccepts }

// needsHashes spares the members while the command only waits. A promotion needs them too: a leader that was damaged
// meanwhile has passed its damage on, and the two would outvote the good copy.
func (f *facts) needsHashes() bool { return f.destroys() || f.readyLearner() != 0 }

func (f *facts) lacksHashes() bool { return f.needsHashes() && !f.compared.isValid(f) }

// readyLearner is the pod's member if only its promotion is left, else 0.
func (f *facts) readyLearner() snapshot.ID {
	if !f.row.Entry.Learner || f.checkLearner() != nil {
		return 0
	}
	return f.row.Entry.ID
}

// readClaims finds the claims to delete. If the note does not fit them, the replacement begins anew, and so with the
// removal of the member that is listed now.
func (f *facts) readClaims(ctx context.Context, next situation.Newcomer) (err error) {
	if f.claims, err = volumes.WithData(next.Member); err != nil {
		return f.refuse(err.Error())
	}
	var present []*corev1.PersistentVolumeClaim
	for _, wanted := range f.claims {
		claim, err := f.cluster.Client.CoreV1().PersistentVolumeClaims(f.Set.Namespace).Get(ctx, wanted.Name, metav1.GetOptions{})
		if apierrors.IsNotFound(err) && f.begun {
			continue
		}
		if err != nil {
			return plugin.WithRemedy("get persistentvolumeclaim "+wanted.Name, err)
		}
		present = append(present, claim)
	}
	if !f.begun || slices.ContainsFunc(present, f.contradictsNote) {
		f.begun, f.moves = false, f.asksToMove()
		f.old = stored.Replacement{
			Pod: f.pod, Member: f.row.Entry.ID, PeerURLs: next.PeerURLs, Claims: map[string]types.UID{},
			Healthy: f.moves, CurrentRevision: f.old.CurrentRevision,
		}
	}
	for _, claim := range present {
		if !f.begun || claim.UID == f.old.Claims[claim.Name] {
			f.old.Claims[claim.Name], f.oldClaims = claim.UID, append(f.oldClaims, claim.Name)
			f.hasOldData = f.hasOldData || claim.DeletionTimestamp == nil
		}
	}
	return nil
}

// contradictsNote says that the steps of this command cannot have led from the note to this claim.
func (f *facts) contradictsNote(claim *corev1.PersistentVolumeClaim) bool {
	if claim.UID == f.old.Claims[claim.Name] {
		return f.hasNewMember()
	}
	// The fault of a pod that is on its way out is about the claim before this one.
	hasOwnFault := !f.row.Pod.Missing() && f.cause != "" && f.cause != diagnosis.Unlisted
	return f.oldIsListed() || hasOwnFault
}
