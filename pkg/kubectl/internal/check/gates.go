package check

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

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

// GateJSON is a finding as status and plan give it to programs.
type GateJSON struct {
	Gate        snapshot.Gate    `json:"gate,omitempty"`
	Code        snapshot.Code    `json:"code"`
	Key         string           `json:"finding"`
	What        string           `json:"what"`
	Remedy      string           `json:"remedy,omitempty"`
	Setting     snapshot.Setting `json:"setting,omitzero"`
	Override    string           `json:"override,omitempty"`
	Final       bool             `json:"final"`
	Overridable bool             `json:"overridable,omitempty"`
}

// AsGateJSON never returns nil, for which JSON would show null.
func AsGateJSON(flags plugin.ClusterFlags, list []Finding) []GateJSON {
	return append([]GateJSON{}, lookup.Map(Worded(flags, list...), func(f Finding) GateJSON {
		return GateJSON{f.Gate, f.Code, f.Key, f.What, f.Remedy, f.Setting, f.Override, f.Final, f.Overridable}
	})...)
}

// overrideLasts is long enough for a rollout, and short enough to be harmless if it is forgotten.
const overrideLasts = 12 * time.Hour

// defaultReason is for programs. A person must type one.
const defaultReason = "checked by hand"

// OfGates has the problem, if there is one, and each cause that blocks the step of the forecast. It leaves out what
// ends by itself.
func OfGates(observed roll.Observed, forecast roll.Forecast, problem *rollout.ConfigProblem) (list []Finding) {
	if problem != nil {
		message := stored.ReadMessage(problem.Message)
		list = append(list, Finding{
			Code: snapshot.Code(problem.Reason), Key: string(problem.Reason), What: message.Fact, Setting: problem.Setting,
			Remedy: roll.Explain(problem.Reason).Advice.Text, Next: message.Advice(),
		})
	}
	for _, f := range forecast.Verdict.Without(guard.ReadyLongEnough).Causes().ByCause(observed.Snapshot, forecast.Plan).Objections() {
		if f.Temporary {
			continue
		}
		key := cmp.Or(f.Key, string(f.Gate))
		found := Finding{Gate: f.Gate, Code: f.Code, Key: key, What: f.Measured, Setting: f.Setting, Final: f.Final}.Advising(f.Advice)
		needsDisarm := f.Gate == guard.NoAlarms && observed.Blocked() && observed.Status.Reason == rollout.ReasonOutOfSpace // an override would not help
		if found.Overridable = f.Kind == guard.Soft && f.Key != "" && f.Setting.Key == "" && !needsDisarm; found.Overridable {
			found.Override, found.overrideByPerson = overrideCommands(observed, f)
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
func overrideCommands(observed roll.Observed, f guard.Finding) (forPrograms, forPeople string) {
	overrides := slices.DeleteFunc(slices.Clone(observed.Overrides), func(o snapshot.Override) bool { return !o.ValidFor(observed.Snapshot) })
	overrides = append(overrides, snapshot.Override{
		Gate: f.Gate, Finding: f.Key, Revision: observed.Set.UpdateRevision, Until: overrideEnds(observed),
	})
	command := fmt.Sprintf("kubectl -n %s annotate statefulset %s %s --overwrite %s=",
		observed.Set.Namespace, observed.Set.Name, plugin.FieldManagerFlag, keys.AnnotationOverride)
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
