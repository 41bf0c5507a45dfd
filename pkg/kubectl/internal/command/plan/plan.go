// Package plan is the command kubectl etcdroll plan.
package plan

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/settings"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/evidence"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/install"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/manifest"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/reach"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/render"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/situation"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// Plan is what roll-fn would do now, and why.
type Plan struct {
	Namespace string        `json:"namespace"`
	Name      string        `json:"name"`
	Phase     rollout.Phase `json:"phase"`
	Updated   int           `json:"updated"`
	Replicas  int           `json:"replicas"`

	CurrentRevision string `json:"currentRevision,omitempty"`
	UpdateRevision  string `json:"updateRevision,omitempty"`

	Health     situation.Health `json:"health"`
	Cause      string           `json:"cause,omitempty"`
	Advice     string           `json:"advice,omitempty"`
	LastResort string           `json:"lastResort,omitempty"`
	NotRunning string           `json:"notRunning,omitempty"`

	Next     nextStep `json:"next"`
	WaitsFor string   `json:"waitsFor,omitempty"` // NAMESPACE/NAME of the StatefulSet that comes first
	// NextWindow is when restarts may begin again, if no window is open now.
	NextWindow time.Time `json:"nextWindow,omitzero"`
	// Problem is set if the configuration or the credentials cannot be used. It
	// prevents the next rollout even if nothing is to be done now.
	Problem       *configProblem `json:"problem,omitempty"`
	PodsToReplace []string       `json:"podsToReplace"` // in this order
	MovesToCome   *int           `json:"leaderMovesToCome,omitempty"`

	Jobs       []string `json:"jobs,omitempty"`       // the rehearsal and the hooks that the settings ask for
	NotChecked []string `json:"notChecked,omitempty"` // by the rehearsal

	GatesFor      string                      `json:"gatesFor,omitempty"` // the next pod to take down; empty if no pod is outdated
	Gates         []gateResult                `json:"gates"`
	Findings      []check.GateJSON            `json:"findings,omitempty"` // each cause of the gates that fail
	Configuration []settings.ExplainedSetting `json:"configuration"`
	Warnings      []string                    `json:"warnings,omitempty"`
	Notes         []string                    `json:"notes,omitempty"`
}

// explained is a plan with what its text and its exit code need.
type explained struct {
	Plan
	view     render.View
	answer   answer
	findings []finding

	// advice is that of the next step. isRefused says that etcdroll only waits, for example for a retry, and has refused the template.
	advice    advice.Advice
	isRefused bool
	// following names the gates that fail only because of the cause.
	following []string
	// unreached says why this command reaches no member; "" if it reaches one.
	unreached string
	// functionIsBlind says that the gates which this command has checked are not those of the function.
	functionIsBlind bool
}

// nextStep is the next step of the rollout, and why.
type nextStep struct {
	Outcome   string `json:"outcome"`          // such as "waiting" or "stepped"
	Rule      string `json:"rule"`             // the rule that decided, such as "a gate fails"
	Reason    string `json:"reason"`           // one of roll.Reasons
	Message   string `json:"message"`          // the reason in one sentence, with the names of pods
	Remedy    string `json:"remedy,omitempty"` // what a person can do
	Step      string `json:"step,omitempty"`   // such as "replace"; "" if etcdroll only waits
	Pod       string `json:"pod,omitempty"`
	Partition *int   `json:"partition,omitempty"`
	Call      string `json:"call,omitempty"` // the leader move, or what is created or deleted, if the step needs it

	CurrentRevision string `json:"currentRevision,omitempty"` // that the step set-current-revision writes into the status
}

type configProblem struct {
	Reason  string `json:"reason"`
	Message string `json:"message"`
	Remedy  string `json:"remedy,omitempty"`
}

// gateResult is the result of one gate, a check that must pass before a pod is taken down.
type gateResult struct {
	Name      string `json:"gate"`
	Verdict   string `json:"verdict"` // pass, fail or overridden
	Kind      string `json:"kind"`    // soft: a person may override a failure; hard: no override is possible
	Measured  string `json:"measured"`
	Threshold string `json:"threshold"`
	Note      string `json:"note,omitempty"`

	// Only if the gate fails:
	Code    snapshot.Code    `json:"code,omitempty"`
	Setting snapshot.Setting `json:"setting,omitzero"`
	Remedy  string           `json:"remedy,omitempty"`
	Command string           `json:"command,omitempty"`
}

func Command(c *plugin.CLI) *cobra.Command {
	var source, against manifest.Source
	var waived []string
	command := &cobra.Command{
		Use: "plan [NAME] [-f FILE [--against FILE]]", Short: "Show what etcdroll does next, or what it would do with a manifest",
		Long: `Shows the next step of the rollout, and each gate that prevents it. A gate is a condition
that must be met before etcdroll stops a member. The command changes nothing.

With -o wide, it also shows the gates that pass, every setting of etcdroll, and the command that
overrides or waives a finding.

With -f, it judges manifests against the running cluster, and does not apply them. It shows what
changes, the order of the pods, the leader moves and each finding. Pass changed ConfigMaps,
Secrets and Services as well. With NAME, the StatefulSet need not be adopted.

With -f and --against, it needs no cluster, kubeconfig or label. It takes the members and their
versions from the older manifests, and judges what changes. Exit code 0 then means only that the
files show no mistake. -o wide adds each change, and what it could not check.

Exit codes:
  0  the rollout continues or would begin, or there is nothing to do
  1  error
  2  the rollout cannot continue or would be blocked, or this command cannot tell; the output says why`,
		Example: `  kubectl etcdroll plan etcd -n prod
  helm template etcd ./chart | kubectl etcdroll plan -f - -n prod
  kubectl etcdroll plan -f etcd.yaml --against <(git show main:etcd.yaml)`,
		Args:              plugin.OptionalName,
		ValidArgsFunction: c.CompleteStatefulSet(keys.ManagedSelector),
		RunE: func(command *cobra.Command, args []string) error {
			name, isOffline := strings.Join(args, ""), command.Flags().Changed("against")
			switch {
			case isOffline:
				return judgeAgainst(command.Context(), c, source, against, name, waived)
			case len(waived) > 0:
				return errors.New("--waive needs --against. In a cluster, apply the template and override the finding: plan NAME -o wide prints the command")
			case len(source.Files) > 0:
				return judgeFiles(command.Context(), c, source, name)
			}
			return showPlan(command.Context(), c, name)
		},
	}
	source.AddFlags(command, "judge the manifests in this file, folder or URL (- is the standard input) against the cluster")
	against.AddOtherFlag(command, "against", "judge -f against the older manifests in this file, folder or URL, and use no cluster")
	command.Flags().StringSliceVar(&waived, "waive", nil, "with --against: let the findings with this `code` pass, such as DataMoves or FlagsInvalid/FLAG")
	c.AddOutputFlag(command, "wide", "json", "yaml")
	c.AddViaFlag(command)
	return command
}

// planTimeout limits the whole command, which normally takes far less.
const planTimeout = 30 * time.Second

func showPlan(ctx context.Context, c *plugin.CLI, name string) error {
	ctx, cancel := context.WithTimeout(ctx, planTimeout)
	defer cancel()
	cluster, set, err := c.ConnectTo(ctx, name)
	if err != nil {
		return err
	}
	view := install.NewFunctionView(ctx, cluster)
	observer := cluster.Observer(cluster.API)
	observer.MayReadSecret, observer.MayListServices, observer.Rehearse = view.MayRead, view.MayListServices, view.Rehearses()
	observed, decision, err := observer.Measure(ctx, events.Target{Namespace: cluster.Namespace, Name: set.Name})
	if err != nil {
		return plugin.WithRemedy("observe "+cluster.Namespace+"/"+set.Name, err)
	}
	decision, aboutRights := withRightsOfFunction(ctx, cluster, observed.Observed, decision)
	if functionIsBlind(observed.Observed) {
		reported := observed.Status
		decision = roll.Decision{Outcome: roll.Blocked, Rule: "the function reaches no member", Reason: reported.Reason, Message: reported.Message, Pod: -1}
	}
	s := render.Of(cluster, situation.Of(set, observed.Observed, evidence.Read(ctx, cluster, set, observed.PodObjects)))
	p := newPlan(observed, decision, s, c.Wide())
	if stopped := view.Stopped(ctx, true); stopped != nil {
		p.NotRunning = stopped.What + ". " + cluster.Flags.Advice(stopped.Advice())
	}
	p.Notes = slices.Concat(p.Notes, aboutRights, view.Notes)
	if observed.Blocked() && decision.Outcome != roll.Blocked {
		p.Notes = append(p.Notes, "etcdroll itself has last reported a block: "+cluster.Flags.InMessage(s.Rejudge(observed.Status, observed.Record).String()))
	}
	if err := c.Print(p.Plan, p.Lines(c.Style(), c.Wide())); err != nil {
		return err
	}
	switch reason := p.blockingReason(); {
	case reason == "":
		return nil
	case p.restsOnSilence():
		return plugin.Fail(plugin.ExitStop, "this command cannot tell whether the rollout of %s/%s continues: %s", p.Namespace, p.Name, reason)
	default:
		return plugin.Fail(plugin.ExitStop, "the rollout of %s/%s cannot continue: %s", p.Namespace, p.Name, reason)
	}
}

// functionIsBlind says that the function is blocked because it reaches no member, while this command reaches one. The
// step that this command would take is then not the next one.
func functionIsBlind(o roll.Observed) bool {
	return o.Blocked() && plugin.BlindFunction(o) != "" && diagnosis.AnyAnswers(o.Snapshot)
}

// restsOnSilence says that the next step is only what a function would decide that reaches no member either.
func (p explained) restsOnSilence() bool {
	ofSilence := []rollout.Reason{rollout.ReasonNoMemberAnswers, rollout.ReasonMemberUnreachable, rollout.ReasonNotHealthy, rollout.ReasonForming}
	return p.unreached != "" && p.Phase != rollout.PhaseHalted && slices.Contains(ofSilence, rollout.Reason(p.Next.Reason))
}

// newPlan describes the decision that roll-fn would make now, and the rest of the rollout.
func newPlan(observed *observe.Observation, decision roll.Decision, s render.View, wide bool) explained {
	j := s.JSON()
	p := explained{view: s, advice: adviceFor(observed.Observed, decision), Plan: Plan{
		Namespace: j.Namespace, Name: j.Name, Phase: j.Phase, Updated: j.Updated, Replicas: j.Replicas, WaitsFor: j.WaitsFor,
		Health: j.Health, Cause: j.Cause, Advice: j.Advice, LastResort: j.LastResort,
		CurrentRevision: j.CurrentRevision, UpdateRevision: j.UpdateRevision, Next: newNextStep(observed, decision),
		PodsToReplace: []string{}, Gates: []gateResult{}, Configuration: []settings.ExplainedSetting{},
	}}
	p.unreached, p.functionIsBlind = reach.WhyNone(observed.Snapshot), functionIsBlind(observed.Observed)
	record := cmp.Or(decision.Write, &rollout.Write{Record: observed.Record}).Record
	report := s.Rejudge(rollout.Status{Reason: decision.Reason, Message: p.Next.Message}, record)
	p.Next.Message, p.Next.Remedy = s.Flags.InMessage(report.String()), s.Flags.Advice(p.advice)
	p.isRefused = s.Rollout == situation.Refused && decision.Outcome == roll.Waiting
	if !observed.Set.Managed {
		p.answer = p.newAnswer(report, wide)
		return p
	}
	prediction := situation.Predict(observed.Observed)
	p.PodsToReplace, p.MovesToCome = podsAndMoves(observed.Set, prediction)
	if prediction.Plan.Pod >= 0 {
		p.GatesFor = observed.Set.PodName(prediction.Plan.Pod)
	}
	if c := observed.ConfigProblem; c != nil {
		p.Problem = &configProblem{string(c.Reason), s.Flags.InMessage(c.Message), roll.Explain(c.Reason).Remedy}
	}
	// etcdroll asks no member if it cannot use the configuration. Most gates would fail only for
	// that reason, so leave them out.
	if p.Problem == nil || len(observed.Members) > 0 {
		for _, f := range prediction.Verdict {
			p.Gates = append(p.Gates, newGateResult(f, s.Flags))
			isCause := slices.ContainsFunc(prediction.Verdict.Causes(), func(c guard.Finding) bool { return c.Gate == f.Gate })
			if f.Blocks() && (!isCause || s.Explains(f, prediction.Plan)) {
				p.following = append(p.following, string(f.Gate))
			}
		}
		p.findings = check.OfGates(observed.Observed, prediction, observed.ConfigProblem)
		p.Findings = check.AsGateJSON(s.Flags, p.findings)
	}
	p.answer = p.newAnswer(report, wide)
	p.Configuration, p.NextWindow = observed.Settings.Explain(), observed.Schedule.Opens
	p.Warnings, p.Notes = j.Warnings, planNotes(observed, s, decision.Reason)
	p.Jobs, p.NotChecked = jobsToRun(observed), j.NotChecked
	// The function's record comes first, because the user may be unable to read what the function can.
	if len(p.NotChecked) == 0 && observed.Draft != nil {
		p.NotChecked = observed.Draft.NotChecked
	}
	return p
}

// planNotes says where the function's rights can lead to another plan than the user's rights,
// and how to continue a halted or paused rollout.
func planNotes(observed *observe.Observation, s render.View, next rollout.Reason) []string {
	remarks, _ := observed.Remarks()
	notes := slices.Concat(observed.Notes, remarks.Notes, scheduleNotes(observed))
	for _, f := range check.Metadata(observed.Object) {
		notes = append(notes, f.What+": "+f.Remedy)
	}
	if c := observed.ConfigProblem; c != nil && c.Reason == rollout.ReasonCredentialsInvalid {
		notes = append(notes, "this command reads Secrets with your own permissions. To use those of etcdroll, add --as=system:serviceaccount:NAMESPACE:"+install.FunctionName)
	}
	switch {
	case s.HaltID != "" && !s.CauseGone: // otherwise the remedy has the command
		notes = append(notes, s.Flags.Advice(s.ResumeAdvice()))
	case observed.Paused && s.HaltID == "" && next != rollout.ReasonPaused:
		notes = append(notes, "the StatefulSet is paused. To continue, run: "+s.Command("resume"))
	}
	return notes
}

// adviceFor is empty unless a person can end the stop or the wait.
func adviceFor(o roll.Observed, d roll.Decision) advice.Advice {
	waitsForPerson := d.Reason == rollout.ReasonPaused || d.Reason == rollout.ReasonNotApproved
	if d.Outcome == roll.Blocked || d.Outcome == roll.Halted || waitsForPerson || o.Halted() || situation.IsHeld(o) {
		return d.Advice(o)
	}
	return advice.Advice{}
}

func newNextStep(observed *observe.Observation, decision roll.Decision) nextStep {
	n := nextStep{Outcome: decision.Outcome.String(), Rule: decision.Rule, Reason: string(decision.Reason), Message: decision.Message, Step: string(decision.Step)}
	if observed.Halted() && decision.Outcome == roll.Done && decision.Reason == observed.Status.Reason {
		n.Message = cmp.Or(terminal.OneLine(observed.Status.Message), n.Message) // the cause; a note has the ID of the halt
	}
	if decision.Pod >= 0 {
		n.Pod = observed.Set.PodName(decision.Pod)
	}
	if decision.Write != nil && decision.Write.SetPartition {
		n.Partition = &decision.Write.Partition
	}
	if decision.Write != nil {
		n.CurrentRevision = decision.Write.CurrentRevision
	}
	switch decision.Effect.Kind {
	case roll.MoveLeader:
		n.Call = "ask member " + decision.Effect.From.String() + " to hand leadership to " + decision.Effect.To.String()
	case roll.DeletePod:
		n.Call = "delete pod " + observed.Set.PodName(decision.Effect.Index)
	case roll.CreateJob:
		n.Call = "create Job " + decision.Effect.Job
	case roll.DeleteJob:
		n.Call = "delete Job " + decision.Effect.Job
	}
	return n
}

// newGateResult converts the result of a gate for the output. If a person has overridden the gate, the note
// is the reason that this person gave.
func newGateResult(f guard.Finding, flags plugin.ClusterFlags) gateResult {
	g := gateResult{Name: string(f.Gate), Verdict: "fail", Kind: "hard", Measured: f.Measured, Threshold: f.Threshold, Note: f.Note}
	if f.Kind == guard.Soft {
		g.Kind = "soft"
	}
	switch {
	case f.Passed:
		g.Verdict = "pass"
	case f.Override != "":
		g.Verdict, g.Note = "overridden", f.Override
	default:
		g.Code, g.Setting, g.Remedy, g.Command = f.Code, f.Setting, f.Advice.Text, flags.Command(f.Advice.Command)
	}
	return g
}

// blockingReason returns why the rollout cannot continue, or "" if it can. It repeats the code that was shown.
func (p explained) blockingReason() string {
	switch {
	case p.Problem != nil && p.Problem.Reason == p.Next.Reason:
		return p.Problem.Reason
	case p.Next.Outcome == roll.Blocked.String(), p.Next.Outcome == roll.Halted.String(), p.Phase == rollout.PhaseHalted:
		return cmp.Or(p.answer.problem.Code, p.Next.Reason)
	case p.Problem != nil:
		return p.Problem.Reason
	case p.isRefused:
		return cmp.Or(p.answer.problem.Code, "its template is refused")
	}
	return ""
}
