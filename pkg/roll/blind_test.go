package roll

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// cutOffFromAll lets each call fail in this way, whatever the members do.
func cutOffFromAll(problem snapshot.Problem) func(*Observed) {
	return func(o *Observed) {
		for i := range o.Members {
			o.Members[i] = snapshot.Member{Problem: problem, Detail: "connection reset"}
		}
		o.Commit, o.AlarmsRead, o.Auth = 0, snapshot.Unknown, snapshot.Unknown
	}
}

var blind = cutOffFromAll(snapshot.Unreachable)

// cannotAsk is a problem that keeps the function from asking any member.
func cannotAsk(problem rollout.ConfigProblem) func(*Observed) {
	return func(o *Observed) {
		problem.Reason, problem.Message = rollout.ReasonCredentialsInvalid, "Secret tls"
		o.ConfigProblem, o.Members = &problem, nil
	}
}

// drained asks for the eviction again and again, for at most an hour. It returns the state after the last answer.
func drained(o Observed, pod int, every time.Duration) (_ Observed, last Decision, waited time.Duration) {
	for o = with(o, evict(pod)); ; o, waited = with(o, later(every)), waited+every {
		last = Next(o)
		if o = with(o, written(last)); last.Disruption() == InterruptsMember || waited >= time.Hour {
			return o, last, waited
		}
	}
}

// rejectsLogin is how etcd before 3.6 answers to a wrong password.
func rejectsLogin(o *Observed) {
	for i := range o.Members {
		o.Members[i].Problem, o.Members[i].Read, o.Members[i].Peers = snapshot.Unauthenticated, snapshot.No, nil
	}
	o.AlarmsRead, o.ConfigProblem = snapshot.No, &rollout.ConfigProblem{Reason: rollout.ReasonCredentialsInvalid, Message: "no member accepts the credentials"}
}

func underOnDelete(o *Observed) { o.Set.Strategy, o.Set.Partition = snapshot.OnDelete, 0 }

// Case SS-52 in test/checks/cases.
func TestABlindFunctionHoldsNoDrain(t *testing.T) {
	waitingTemplate := afterStep(with(outdated(3), windowClosed, underOnDelete))
	for name, o := range map[string]Observed{
		"connections are reset":             with(converged(3), blind),
		"packets are dropped":               with(converged(5), cutOffFromAll(snapshot.TimedOut)),
		"a mesh shows its own certificate":  with(converged(3), cutOffFromAll(snapshot.CertificateRefused)),
		"the password is rejected":          with(converged(3), cutOffFromAll(snapshot.Unauthenticated)),
		"only Status needs no password":     with(converged(3), rejectsLogin),
		"the same, beside a member of 3.6":  with(converged(3), rejectsLogin, func(o *Observed) { o.Members[2] = snapshot.Member{Problem: snapshot.Unauthenticated} }),
		"the Secret is not listed":          with(converged(3), cannotAsk(rollout.ConfigProblem{})),
		"the Secret is missing":             with(converged(3), cannotAsk(rollout.ConfigProblem{})),
		"the pod itself is down":            with(converged(3), crashing(0), blind),
		"two of five pods are down":         with(converged(5), crashing(0), crashing(3), blind),
		"a rollout is blocked":              afterStep(with(outdated(3), blind)),
		"no rollout has ever ended":         with(outdated(3), newTemplate(oldRev), blind),
		"one member, with a downtime":       with(converged(1), blind, func(o *Observed) { o.Limits.AllowDowntime = true }),
		"a template waits under OnDelete":   with(waitingTemplate, blind),
		"another pod has an untried one":    with(onePodReplaced(), blind, later(time.Hour)),
		"its minor version already runs":    with(outdated(3), updated(2), underOnDelete, imagesChangeMinor, blind),
		"a refused template does not reach": with(refusedByTheMembers(), blind),
	} {
		after, d, waited := drained(o, 0, 5*time.Second)
		if waited != 0 || d.Step != rollout.StepEvict || after.Record.Eviction.AllowedRequest != "request-1" {
			t.Errorf("%s: after %s: %s", name, waited, d)
		}
		if after.Status != o.Status || after.Set.Unlocked() || after.Record.Blind.Checked.IsZero() {
			t.Errorf("%s: %+v, %+v", name, after.Status, after.Record.Blind)
		}
		if !strings.Contains(d.Message, "the function") || strings.Contains(d.Message, "did not answer") {
			t.Errorf("%s: the message blames a member: %s", name, d.Message)
		}
	}
}

func imagesChangeMinor(o *Observed) {
	o.Successors = slices.Repeat([]snapshot.Successor{{MayChangeMinor: true}}, len(o.Pods))
}

// refusedByTheMembers has a template whose refusal only the member list shows. The comparison is gone with the members.
func refusedByTheMembers(changes ...func(*Observed)) Observed {
	o := with(outdated(3), changes...)
	o.OverrideDigest = "none"
	o.Successors = slices.Repeat([]snapshot.Successor{{Conflicts: []snapshot.Conflict{{Code: snapshot.CodePeerURLMismatch, What: "another URL"}}}}, 3)
	return afterStep(o, func(o *Observed) { o.Successors = nil })
}

// Case SS-52 in test/checks/cases.
func TestABlindFunctionStillRefusesWhatItHasEvidenceAgainst(t *testing.T) {
	// Each of the function's own checks rewrites the status.
	blindForAWhile := func(o Observed) Observed { o, _ = watched(with(o, blind), time.Minute); return o }
	overridesTheBudget := func(o *Observed) {
		o.Overrides, o.OverrideDigest = []snapshot.Override{{Gate: guard.DisruptionAllowed, Revision: newRev}}, "another"
	}
	downgrade := afterStep(with(outdated(3), underOnDelete, windowClosed, func(o *Observed) { o.Template.Version = "3.5.30" }))
	for name, c := range map[string]struct {
		o    Observed
		says string
	}{
		"an expired certificate in a Secret":        {with(converged(3), cannotAsk(rollout.ConfigProblem{Expired: true})), "out of date"},
		"a member shows an expired one":             {with(converged(3), blind, func(o *Observed) { o.Members[2].CertificateExpired = true }), "out of date"},
		"a member has loaded an old CA":             {with(converged(3), blind, func(o *Observed) { o.Members[2].OutdatedCA = true }), "out of date"},
		"one member answers":                        {with(converged(3), timesOut(0), timesOut(2)), "etcd-2"},
		"only two tell their Status":                {with(converged(3), rejectsLogin, timesOut(2)), "etcd-2"},
		"a Status shows no leader":                  {with(converged(3), rejectsLogin, func(o *Observed) { o.Members[2].Leader = 0 }), "etcd-2"},
		"a Status shows another leader":             {with(converged(3), rejectsLogin, func(o *Observed) { o.Members[2].Leader = 9 }), "etcd-2"},
		"the data has differed":                     {with(remembersAMismatch(), blind), "different data"},
		"a refusal, and a mistake in the settings":  {afterStep(with(refusedByTheMembers(underOnDelete), lostSettings, func(o *Observed) { o.Members = nil })), "was refused"},
		"a refusal, and another gate is overridden": {blindForAWhile(with(refusedByTheMembers(underOnDelete), overridesTheBudget)), "was refused"},
		"a member defragments":                      {with(converged(3), blind, func(o *Observed) { o.Members[2].Defragments = true }), "defragments"},
		"another pod is unready":                    {with(converged(3), down(2), blind), "etcd-2 is not Ready"},
		"two of five others are down":               {with(converged(5), crashing(1), crashing(3), blind), "etcd-1"},
		"three of five are down":                    {with(converged(5), crashing(0), crashing(1), crashing(3), blind), "etcd-1"},
		"no pod is Ready":                           {with(converged(3), down(0), down(1), down(2)), "is not Ready"},
		"another pod terminates":                    {with(converged(5), terminating(2), blind), "etcd-2 is terminating"},
		"the only member":                           {with(converged(1), blind), "allowDowntime"},
		"one of two members":                        {with(converged(2), blind), "allowDowntime"},
		"the budget is used up":                     {with(converged(3), blind, func(o *Observed) { o.Budget.Found, o.Budget.Name = true, "strict" }), "strict allows 0"},
		"the data is ephemeral":                     {with(converged(3), blind, func(o *Observed) { o.Template.Data = snapshot.Ephemeral }), "TemplateSafe"},
		"it would get a refused template":           {blindForAWhile(refusedByTheMembers(underOnDelete)), "was refused"},
		"the same, before a window":                 {blindForAWhile(refusedByTheMembers(underOnDelete, windowClosed)), "was refused"},
		"it would get a refused downgrade":          {blindForAWhile(downgrade), "minor version"},
		"it would get a new minor version":          {with(outdated(3), underOnDelete, imagesChangeMinor, blind), "minor version"},
		"all have left its template":                {with(outdated(3), updated(0, 1, 2), down(0), blind), "which no pod runs any more"},
	} {
		if _, d, waited := drained(c.o, 0, 30*time.Second); waited < time.Hour || !strings.Contains(d.Message, c.says) {
			t.Errorf("%s: after %s: %s", name, waited, d)
		}
	}
}

// Case SS-52 in test/checks/cases.
func TestARestartNeverGoesOnBlindly(t *testing.T) {
	o, _, _ := drained(with(converged(3), blind), 0, time.Minute)
	if d := Next(with(o, func(o *Observed) { o.Intent.CanWait = true })); d.Disruption() != InterruptsNothing {
		t.Error(d)
	}
}

// The new pod is Ready at once: it has no readiness probe, or one that passes for a member which has not joined.
// Case SS-52 in test/checks/cases.
func TestABlindFunctionGivesTheLastMemberTimeToJoin(t *testing.T) {
	noWaits := func(o *Observed) {
		o.Limits.Cooldown, o.Limits.DNSCache, o.Limits.Reconnect = 0, time.Second, time.Second
		o.Overrides = []snapshot.Override{{Gate: guard.ReadyLongEnough, Revision: newRev, Until: noon.Add(time.Hour), Reason: "hurry"}}
	}
	o, _, _ := drained(with(converged(3), noWaits, blind), 0, 5*time.Second)
	if d := Next(with(o, evict(1))); d.Disruption() != InterruptsNothing {
		t.Errorf("before the first pod has stopped: %s", d)
	}
	if _, d, waited := drained(with(o, recreated(0, 0)), 1, 5*time.Second); waited != time.Minute {
		t.Errorf("after %s: %s", waited, d)
	}
}

func TestAnyAnswerOfAMemberEndsTheBlindness(t *testing.T) {
	healthy := converged(3)
	wasBlind, _, _ := drained(with(healthy, down(2), blind), 0, time.Minute)
	sees := func(o *Observed) { o.Members, o.Commit, o.AlarmsRead = healthy.Members, healthy.Commit, snapshot.Yes }
	if o := afterStep(with(wasBlind, sees)); wasBlind.Record.Blind.Checked.IsZero() || o.Record.Blind != (rollout.Blindness{}) {
		t.Errorf("before: %+v; after: %+v", wasBlind.Record.Blind, o.Record.Blind)
	}
}

// One deployment brings a new template and a NetworkPolicy. etcd is healthy throughout.
// Case SS-52 in test/checks/cases.
func TestABlindnessThatBeginsDuringAStepBlamesNoMember(t *testing.T) {
	second := afterStep(afterStep(with(onePodReplaced(), later(2*time.Minute)), updated(1)))
	for name, seen := range map[string]Observed{"the first step": onePodReplaced(), "the second step": second} {
		o, _ := watched(with(seen, cutOffFromAll(snapshot.TimedOut)), 3*time.Minute)
		if !o.Blocked() || o.Status.Reason != rollout.ReasonNoMemberAnswers || strings.Contains(o.Status.Message, "etcd-") {
			t.Errorf("%s: %+v", name, o.Status)
		}
		for pod := range 3 {
			if _, d, waited := drained(o, pod, 30*time.Second); waited > 0 {
				t.Errorf("%s, pod %d after %s: %s", name, pod, waited, d)
			}
		}
		seesAgain := func(o *Observed) {
			o.Members, o.Commit, o.AlarmsRead = slices.Clone(seen.Members), seen.Commit, snapshot.Yes
		}
		if d := Next(with(o, seesAgain)); d.Outcome != Stepped {
			t.Errorf("%s: the rollout does not go on by itself: %s", name, d)
		}
		if hung, _ := watched(with(o, seesAgain, timesOut(1)), time.Minute); !hung.Halted() {
			t.Errorf("%s: a member that is then seen to hang halts nothing: %+v", name, hung.Status)
		}
	}
}

// The template selects a new pool, and the old one is drained. Plain Kubernetes would create each pod in the new pool.
// Case SS-52 in test/checks/cases.
func TestABlindDrainStrandsNoMember(t *testing.T) {
	for name, cause := range map[string]func(*Observed){"the network": blind, "a permission": cannotAsk(rollout.ConfigProblem{})} {
		unseen := func(o *Observed) { o.Members = make([]snapshot.Member, 3); cause(o) }
		o := afterStep(newPool("old pool", unseen))
		for _, i := range []int{1, 2, 0} {
			var d Decision
			if o, d, _ = drained(o, i, 30*time.Second); d.Step != rollout.StepEvict {
				t.Fatalf("%s: etcd-%d: %s", name, i, d)
			}
			o = with(o, ordinaryEvent, func(o *Observed) { o.Members = make([]snapshot.Member, 3) }, strands(i), unseen)
			if _, moved, _ := withJobs(o, 10*time.Minute, allJobs(JobFailed)); moved {
				t.Errorf("%s: etcd-%d gets a template that fails its rehearsal", name, i)
			}
			var moved bool
			if o, moved, _ = withJobs(o, time.Minute, allJobs(JobPassed)); !moved || o.Record.Step.Index != i {
				t.Fatalf("%s: etcd-%d still waits for the old pool: %s", name, i, o.Status.Message)
			}
			o.Pods[i] = pod(i, newRev)
			o.Pods[i].UID, o.Pods[i].ReadyChanged = "moved-"+o.Pods[i].UID, o.Now
			var restarts bool
			if o, restarts, _ = withJobs(o, 2*time.Minute, allJobs(JobPassed)); restarts {
				t.Fatalf("%s: after etcd-%d, the rollout goes on blindly", name, i)
			}
			if len(o.Outdated()) > 0 && o.Set.CurrentRevision != oldRev {
				t.Errorf("%s: after etcd-%d, a lost pod would get %s", name, i, o.Set.CurrentRevision)
			}
		}
	}
}

// Case SS-52 in test/checks/cases.
func TestABlindFunctionGivesAPodWithoutANodeNoDoubtfulTemplate(t *testing.T) {
	conflicts := func(o *Observed) { o.Template.Data = snapshot.Ephemeral }
	for name, change := range map[string]func(*Observed){"a new minor version": imagesChangeMinor, "a gate refuses it": conflicts} {
		if o, moved, _ := withJobs(newPool("old pool", strands(1), blind, change), 10*time.Minute, allJobs(JobPassed)); moved {
			t.Errorf("%s: %s", name, o.Status.Message)
		}
	}
}

func TestABlindDrainBringsInNoNewTemplate(t *testing.T) {
	untried := with(onePodReplaced(), blind, later(time.Hour), func(o *Observed) { o.Paused = true })
	promoted := with(afterStep(with(outdated(3), blind)), newRevisionIsCurrent, maySetRevision)
	for name, c := range map[string]struct {
		o   Observed
		pod int
	}{"the untried pod goes back": {untried, 2}, "an old pod keeps its template": {promoted, 0}} {
		if o, d, _ := drained(c.o, c.pod, 5*time.Second); d.Step != rollout.StepEvict || o.Set.CurrentRevision != oldRev {
			t.Errorf("%s: the pod gets %s: %s", name, o.Set.CurrentRevision, d)
		}
	}
}

// Case SS-50 in test/checks/cases.
func TestABlindFunctionOffersToDeleteNoReadyPod(t *testing.T) {
	for name, o := range map[string]Observed{
		"one pod has a template that was given up": with(onePodReplaced(), later(time.Minute), newTemplate("etcd-next")),
		"all pods have one":                        with(onePodReplaced(), updated(0), updated(1), later(time.Minute), newTemplate("etcd-next")),
		"all pods have one that was reverted":      with(onePodReplaced(), updated(0), updated(1), later(time.Minute), newTemplate(oldRev)),
	} {
		o, _ = watched(with(o, maySetRevision, blind), 10*time.Minute)
		if o.Record.Command != "" || !strings.HasSuffix(o.Status.Message, "runbooks.md#no-member-answers") {
			t.Errorf("%s: %s", name, o.Status.Message)
		}
	}
}

func TestTheReportAfterABlindDrainBlamesNoMember(t *testing.T) {
	o, _, _ := drained(with(converged(3), blind), 1, time.Minute)
	if o, _ = watched(with(o, ordinaryEvent, recreated(1, 0)), 10*time.Minute); strings.Contains(o.Status.Message, "etcd-") || o.Status.ConvergedRevision != newRev {
		t.Errorf("%+v", o.Status)
	}
}

func TestADrainThatStaysRefusedCostsFewWrites(t *testing.T) {
	o := with(converged(3), down(2), blind)
	if after, d, _ := drained(o, 0, 5*time.Second); after.Record.Seq-o.Record.Seq > 40 {
		t.Errorf("%d writes in an hour: %s", after.Record.Seq-o.Record.Seq, d)
	}
}

func TestARolloutNeverGoesOnBlindly(t *testing.T) {
	o, _, _ := drained(with(outdated(3), blind), 0, 5*time.Second)
	o, takesDown := watched(with(o, ordinaryEvent, recreated(0, 0)), time.Hour)
	if takesDown || o.Status.Reason != rollout.ReasonNoMemberAnswers {
		t.Errorf("%+v", o.Status)
	}
}

// doctor and status read it there.
func TestARolloutThatStopsRecordsThatTheFunctionIsBlind(t *testing.T) {
	for name, o := range map[string]Observed{"before its first step": outdated(3), "during a step": onePodReplaced()} {
		if o, _ = watched(with(o, blind), 3*time.Minute); o.Record.Blind.Checked.IsZero() || o.Status.Phase == rollout.PhaseRolling {
			t.Errorf("%s: %+v, %+v", name, o.Record.Blind, o.Status)
		}
	}
}

// Kubernetes shows nothing of a member that hangs in a Ready pod, and the halt does not say which member it is.
// Case SS-52 in test/checks/cases.
func TestABlindDrainWaitsForAHaltAboutAnUnhealthyMember(t *testing.T) {
	halted, _ := watched(with(onePodReplaced(), func(o *Observed) { o.Members[0].Read = snapshot.No }), 10*time.Minute)
	if !halted.Halted() || halted.Status.Reason != rollout.ReasonNotHealthy {
		t.Fatalf("set-up: %+v", halted.Status)
	}
	halted = with(halted, blind)
	for pod := range 3 {
		if _, d, waited := drained(halted, pod, time.Minute); waited < time.Hour || !strings.Contains(d.Message, "was not healthy") {
			t.Errorf("pod %d after %s: %s", pod, waited, d)
		}
	}
	if _, d, _ := drained(with(halted, crashing(2), blind), 2, time.Minute); d.Step != rollout.StepEvict {
		t.Errorf("a pod that has stopped stays on its node: %s", d)
	}
	resumed := afterStep(with(halted, func(o *Observed) { o.Intent = Intent{Kind: Resume, HaltID: o.Status.HaltID} }))
	if _, d, _ := drained(resumed, 2, time.Minute); d.Step != rollout.StepEvict {
		t.Errorf("a resume is no way out: %s", d)
	}
}
