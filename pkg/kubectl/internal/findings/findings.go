package findings

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// Finding is one cause that blocks the rollout: of a gate, or of the settings and credentials.
type Finding struct {
	Gate    snapshot.Gate    `json:"gate,omitempty"`
	Code    snapshot.Code    `json:"code"`
	Key     string           `json:"finding"` // as an override names it
	What    string           `json:"what"`
	Remedy  string           `json:"remedy,omitempty"`
	Setting snapshot.Setting `json:"setting,omitzero"`
	// Override is the command that waives this finding and no other.
	Override string `json:"override,omitempty"`
	// Final says that the cause lies in the StatefulSet and the stored state of its members. No other object of the
	// deployment can clear it, so a tool that has passed only the StatefulSet can rely on it.
	Final bool `json:"final"`
	// Overridable says that an override can waive the finding once the template is applied.
	Overridable bool `json:"overridable,omitempty"`

	// overrideByPerson is Override with the shell variable REASON, without which it fails.
	overrideByPerson string
	// Advice has the parts of Remedy.
	Advice advice.Advice `json:"-"`
}

// overrideLasts is long enough for a rollout, and short enough to be harmless if it is forgotten.
const overrideLasts = 12 * time.Hour

// defaultReason is for programs. A person must type one.
const defaultReason = "checked by hand"

// List has the problem, if there is one, and each cause that blocks the step of the forecast. It leaves out what
// ends by itself.
func List(flags plugin.ClusterFlags, observed roll.Observed, forecast roll.Forecast, problem *rollout.ConfigProblem) (list []Finding) {
	if problem != nil {
		message := stored.ReadMessage(problem.Message)
		what, advice := message.Fact, message.Advice()
		advice.Text = roll.Explain(problem.Reason).Advice.Text
		list = append(list, Finding{
			Code: snapshot.Code(problem.Reason), Key: string(problem.Reason), What: what, Remedy: flags.Advice(advice), Setting: problem.Setting, Advice: advice,
		})
	}
	for _, f := range forecast.Verdict.Without(guard.ReadyLongEnough).Causes().ByCause(observed.Snapshot, forecast.Plan).Objections() {
		if f.Temporary {
			continue
		}
		found := Finding{
			Gate: f.Gate, Code: f.Code, Key: cmp.Or(f.Key, string(f.Gate)), What: f.Measured, Remedy: flags.Advice(f.Advice),
			Setting: f.Setting, Final: f.Final, Advice: f.Advice,
		}
		needsDisarm := f.Gate == guard.NoAlarms && observed.Blocked() && observed.Status.Reason == rollout.ReasonOutOfSpace // an override would not help
		if found.Overridable = f.Kind == guard.Soft && f.Key != "" && f.Setting.Key == "" && !needsDisarm; found.Overridable {
			found.Override, found.overrideByPerson = overrideCommands(flags, observed, f)
		}
		list = append(list, found)
	}
	return FinalFirst(list)
}

// FinalFirst keeps the order of the gates otherwise, because they are checked from the most basic one up.
func FinalFirst(list []Finding) []Finding {
	return lookup.Preferring(list, func(f Finding) bool { return f.Final })
}

// overrideEnds is a full hour after the end of the next window, because the gates are checked again before each restart.
func overrideEnds(observed roll.Observed) time.Time {
	ends := []time.Time{observed.Now.Add(overrideLasts), observed.Schedule.NextEnds.Add(time.Hour)}
	return slices.MaxFunc(ends, time.Time.Compare).Truncate(time.Hour)
}

// overrideCommands keeps the overrides that are in force, because the annotation has them all.
func overrideCommands(flags plugin.ClusterFlags, observed roll.Observed, f guard.Finding) (forPrograms, forPeople string) {
	overrides := slices.DeleteFunc(slices.Clone(observed.Overrides), func(o snapshot.Override) bool { return !o.ValidFor(observed.Snapshot) })
	overrides = append(overrides, snapshot.Override{
		Gate: f.Gate, Finding: f.Key, Revision: observed.Set.UpdateRevision, Until: overrideEnds(observed),
	})
	command := flags.Kubectl(observed.Set.Namespace, "annotate statefulset %s %s --overwrite %s=",
		observed.Set.Name, plugin.FieldManagerFlag, keys.AnnotationOverride)
	// In both formats of the annotation, the reason comes last. Only JSON has to be closed after it.
	value := observe.FormatOverrides(overrides)
	before := strings.TrimSuffix(value, `"}]`)
	after := value[len(before):]
	forPeople = command + plugin.ShellQuoted(before) + `"${REASON:?}"`
	if after != "" {
		forPeople += plugin.ShellQuoted(after)
	}
	return command + plugin.ShellQuoted(before+defaultReason+after), forPeople
}

// IsAboutTemplate says that a gate objects to the new template. The key of the first such finding names the refusal.
func (f Finding) IsAboutTemplate() bool {
	return f.Gate == guard.ChangeSafe || f.Gate == guard.UpgradeSupported || f.Code == snapshot.CodeFlagRemoved
}

// IsLasting is for what stays when the members are healthy. Beside another cause, other findings only follow from that.
func (f Finding) IsLasting() bool {
	return f.Gate == "" || f.Gate == guard.TemplateSafe || f.IsAboutTemplate()
}

// AddTo is how all commands tell the findings. It adds those that the problem does not name yet.
func AddTo(p plugin.Problem, findings []Finding, wide bool) plugin.Problem {
	for _, f := range findings {
		if slices.ContainsFunc(p.Evidence, func(fact string) bool { return strings.Contains(fact, f.What) }) {
			continue
		}
		fact := f.What
		if f.Key != p.Code {
			fact = f.Key + ": " + fact
		}
		p.Evidence, p.Advice = append(p.Evidence, fact), append(p.Advice, f.Advice)
	}
	p.LastResorts = append(p.LastResorts, Overrides(findings, wide)...)
	return p
}

// Overrides has the commands only if wide, because people paste what they see, and an override switches a check off.
func Overrides(findings []Finding, wide bool) (list []advice.Advice) {
	var keys []string
	for _, f := range lookup.Where(findings, func(f Finding) bool { return f.Overridable }) {
		if wide && f.Override != "" {
			list = append(list, advice.Say("If "+f.Key+" does no harm, set REASON to why.").Run("To override it", f.overrideByPerson))
		} else if !slices.Contains(keys, string(f.Code)) {
			keys = append(keys, string(f.Code))
		}
	}
	if len(keys) > 0 {
		list = append(list, advice.Say(strings.Join(keys, ", ")+" can be overridden; status -o wide shows how."))
	}
	return list
}
