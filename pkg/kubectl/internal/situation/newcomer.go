package situation

import (
	"cmp"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/advice/runbook"
	"github.com/etcdroll/etcdroll/internal/deletion"
	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/volumes"
)

// Newcomer is how the pod of a replaced member would start. Both status and replace-member ask, so that the one offers
// nothing that the other refuses.
type Newcomer struct {
	podspec.Member
	Revision string
	PeerURLs string
	PodJoins bool                // the present pod could join with an empty volume
	Obstacle *diagnosis.Obstacle // nil if there is none
	Caution  string              // what else a person risks, such as a template that is held back
}

// Newcomer is for the replacement that is under way, or for that of a member with a fault.
func (e *Evidence) Newcomer(c diagnosis.Cluster, r diagnosis.Row) Newcomer {
	return e.NewcomerFor(c, r, c.Note.Healthy && c.Note.Pod == r.Name)
}

// NewcomerFor prefers the template that the pod would get anyway. The new one must pass the gates first. moves says
// that the member has no fault.
func (e *Evidence) NewcomerFor(c diagnosis.Cluster, r diagnosis.Row, moves bool) Newcomer {
	lackedBy := func(revision string) []flag { return lackedFlags(c, r, e.MemberOn(revision, r.Index)) }
	current, update := c.Set.CurrentRevision, c.Set.UpdateRevision
	abandoned := r.Pod.Trouble != snapshot.NoTrouble && r.Pod.Revision != current && r.Pod.Revision != update
	inUse := func(p snapshot.Pod) bool { return p.Revision == current && p.UID != r.Pod.UID } // or etcd may have outgrown it
	keepsCurrent := c.Set.Strategy == snapshot.RollingUpdate && slices.ContainsFunc(c.Pods, inUse) && lackedBy(current) == nil
	keepsCurrent = keepsCurrent && !e.isAboutTemplate(c, r, moves)
	// A sound member can wait until its template is whole again. Any other is better off on the new template.
	if canWait := moves && r.Serves(); keepsCurrent && !canWait && e.NeedsOn(current).Missing != "" {
		keepsCurrent = false
	}
	hangs := r.Pod.Exists && r.Pod.Started.IsZero() && e.NeedsOn(r.Pod.Revision).Missing != ""
	changesNothing := !slices.ContainsFunc(c.Pods, c.Set.Outdated)

	n := Newcomer{Revision: update, PodJoins: !abandoned && !hangs && lackedBy(r.Pod.Revision) == nil}
	if keepsCurrent {
		n.Revision = current
	}
	n.Member = e.MemberOn(n.Revision, r.Index)
	n.PeerURLs = peerURLs(c, r, n.Member)
	unsafe := objectionsTo(n.Member, c.Snapshot, r.Index)
	// Even the same template does not start if one of its objects has changed, such as a Secret.
	risksGoodCopy := moves && len(unsafe.Only(guard.ChangeSafe)) > 0
	// After a first replacement, the new template may be the current one, while this pod still has the old one.
	if own := cmp.Or(r.Pod.Revision, current); r.Index < len(c.Deletion.Pods) && e.changesOnly(own, update, lackedBy(own)) {
		// The person holds this template back on our advice, so that no other pod gets it.
		c.Deletion.Pods = slices.Clone(c.Deletion.Pods)
		c.Deletion.Pods[r.Index].Hold = ""
	}
	needs := e.NeedsOn(n.Revision)
	ruling := c.JudgeReplacement(r, n.Revision == update, needs.Missing)
	if ruling.Answer == deletion.Choice {
		n.Caution = "Risk: " + strings.Join(ruling.Losses, ", and ") + "."
	}
	if moves && len(needs.Unread) > 0 {
		n.Caution = strings.TrimSpace(n.Caution + " Check that the new pod finds " + strings.Join(needs.Unread, " and ") +
			", which this command cannot read.")
	}
	switch _, err := volumes.WithData(n.Member); {
	case MissingLock(c.Set) != nil: // before any advice to change the template
		n.Obstacle = MissingLock(c.Set)
	case err != nil:
		advice := advice.Say("It must be replaced by hand: " + runbook.Address + "a-member-has-lost-its-data")
		if c.Template.Data == snapshot.Ephemeral {
			advice.Text = "Let no other pod restart, also afterwards: it would lose its data too. " + advice.Text
		}
		n.Obstacle = &diagnosis.Obstacle{Why: err.Error(), Remedy: diagnosis.ReplaceByHand.With(advice)}
	case ruling.Answer == deletion.Forbidden && needs.Missing != "":
		n.Obstacle = &diagnosis.Obstacle{Why: ruling.Why, Remedy: diagnosis.SupplyObject.With(advice.Say("Create " + needs.Missing + " first."))}
	case ruling.Answer == deletion.Forbidden:
		n.Obstacle = &diagnosis.Obstacle{Why: ruling.Why, Remedy: diagnosis.Investigate.With(advice.Say("Wait until that is over."))}
	case keepsCurrent && (!risksGoodCopy || !changesNothing):
	case lackedBy(update) != nil:
		n.Obstacle = withoutFlags(c, r.Index, n.Member, lackedBy(update))
	case changesNothing && !c.Set.Managed && !risksGoodCopy:
	case len(unsafe) > 0:
		why := "the new pod would get a template that is not safe: " + unsafe[0].Measured
		n.Obstacle = &diagnosis.Obstacle{Why: why, Remedy: diagnosis.RepairContainer.With(unsafe[0].Advice)}
	}
	return n
}

// changesOnly says that the templates of two revisions are known to differ in nothing but these flags.
func (e *Evidence) changesOnly(from, to string, flags []flag) bool {
	isAnother := func(field string) bool {
		return !slices.ContainsFunc(flags, func(f flag) bool {
			return strings.HasSuffix(field, "[--"+f.name+"]") || strings.HasSuffix(field, ".env["+f.variable()+"].value")
		})
	}
	fields := e.Templates.ChangedFields(from, to)
	return len(fields) > 0 && !slices.ContainsFunc(fields, isAnother)
}

// isAboutTemplate says that a new pod on the current template would need another replacement: its volume could be tied
// to a node that the new template excludes, or its stop would cost the member.
func (e *Evidence) isAboutTemplate(c diagnosis.Cluster, r diagnosis.Row, moves bool) bool {
	if c.Set.Managed && !moves {
		return false
	}
	current, update := e.MemberOn(c.Set.CurrentRevision, r.Index), e.MemberOn(c.Set.UpdateRevision, r.Index)
	goesElsewhere := podspec.Placement(&current.Set.Spec.Template.Spec) != podspec.Placement(&update.Set.Spec.Template.Spec)
	shedsHook := current.StopRisk().What != "" && update.StopRisk().What == ""
	return shedsHook || moves && goesElsewhere
}

// objectionsTo leaves out the stop hooks of the running pods. The others do not stop, and this one has nothing to lose.
func objectionsTo(next podspec.Member, s snapshot.Snapshot, index int) guard.Verdict {
	if len(s.Template.Risks) > 0 {
		s.Template.Risks = next.Risks()
	}
	return guard.Judge(s, snapshot.HealthOnly.Despite(index)).Only(guard.TemplateSafe, guard.ChangeSafe, guard.UpgradeSupported).Causes()
}

func peerURLs(c diagnosis.Cluster, r diagnosis.Row, next podspec.Member) string {
	noted := ""
	if c.Note.Pod == r.Name {
		noted = c.Note.PeerURLs
	}
	return cmp.Or(r.Entry.URLs, noted, next.Value("initial-advertise-peer-urls").Text)
}

var joinFlag = flag{"initial-cluster-state", "existing"}

// lackedFlags are those without which etcd would found a cluster of its own, or reject the member list.
func lackedFlags(c diagnosis.Cluster, r diagnosis.Row, next podspec.Member) (lacked []flag) {
	if !joinFlag.isSetIn(next) {
		lacked = append(lacked, joinFlag)
	}
	peers := []snapshot.Peer{{Name: next.Value("name").Text, URLs: peerURLs(c, r, next)}}
	for _, other := range c.Rows {
		if other.Index != r.Index && other.Entry.ID != 0 {
			peers = append(peers, snapshot.Peer{Name: cmp.Or(other.Entry.Name, other.Name), URLs: other.Entry.URLs})
		}
	}
	var want []string
	for _, p := range peers {
		for url := range strings.SplitSeq(p.URLs, ",") {
			want = append(want, p.Name+"="+url)
		}
	}
	slices.Sort(want)
	has := next.Value("initial-cluster")
	isComplete := slices.Equal(slices.Sorted(strings.SplitSeq(has.Text, ",")), want)
	if has.Known && next.Value("discovery-srv").Text == "" && !isComplete {
		lacked = append(lacked, flag{"initial-cluster", strings.Join(want, ",")})
	}
	return lacked
}

const flagsRunbook = runbook.Address + "set-the-flags-for-a-new-member"

// withoutFlags begins an order in which the other members never get the changed template.
func withoutFlags(c diagnosis.Cluster, index int, next podspec.Member, lacked []flag) *diagnosis.Obstacle {
	const pause = "kubectl etcdroll pause NAME"
	why := "a new member needs " + strings.Join(lookup.Map(lacked, flag.String), " ")
	names := lookup.Map(lacked, func(f flag) string { return "--" + f.name })
	set := "Set " + strings.Join(names, " and ")
	advice := advice.Say(set + " only for replace-member, so that no healthy member restarts (" + flagsRunbook + ").")
	switch edit := flagCommand(next, index, lacked...); {
	case edit != "" && c.Rollout.ByKubectl && c.Set.Managed:
		advice = advice.Run("To pause the rollout, and set it", pause+" && "+edit)
	case edit != "" && c.Rollout.ByKubectl:
		advice = advice.Run("To set it", edit)
	case c.Set.Managed && !c.Rollout.Paused:
		advice = advice.Run("To pause the rollout first", pause)
	default:
		advice.Text = set + " in the source of the manifest, keep the updateStrategy, and run replace-member (" + flagsRunbook + ")."
	}
	return &diagnosis.Obstacle{Why: why, Remedy: c.ChangeOfTemplate(diagnosis.SetJoinFlags.With(advice), "")}
}
