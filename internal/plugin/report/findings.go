package report

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/internal/plugin"
	"github.com/etcdroll/etcdroll/internal/plugin/terminal"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// Finding is one cause because of which a gate blocks the rollout.
type Finding struct {
	Gate    guard.Gate    `json:"gate,omitempty"`
	Code    guard.Code    `json:"code"`
	Key     string        `json:"finding"` // as an override names it
	What    string        `json:"what"`
	Remedy  string        `json:"remedy,omitempty"`
	Setting guard.Setting `json:"setting,omitzero"`
	// Override is the command that waives this finding and no other.
	Override string `json:"override,omitempty"`

	// overrideByPerson is Override with the shell variable REASON, without which it fails.
	overrideByPerson string
}

func (f Finding) safeWay() string { return "The safe way: " + strings.TrimSuffix(f.Remedy, ".") + "." }

// overrideLasts is long enough for a rollout, and short enough to be harmless if it is forgotten.
const overrideLasts = 12 * time.Hour

// defaultReason is for programs. A person must type one.
const defaultReason = "checked by hand"

// Findings lists each cause that blocks the step of the forecast. It leaves out what ends by itself.
func Findings(flags plugin.ClusterFlags, observed roll.Observed, forecast roll.Forecast) (list []Finding) {
	for _, f := range forecast.Verdict.Without(guard.ReadyLongEnough).Causes().ByCause(observed.Snapshot, forecast.Plan).Objections() {
		if f.Temporary {
			continue
		}
		found := Finding{Gate: f.Gate, Code: f.Code, Key: cmp.Or(f.Key, string(f.Gate)), What: f.Measured, Remedy: flags.Advice(f.Advice), Setting: f.Setting}
		needsDisarm := f.Gate == guard.NoAlarms && observed.Blocked() && observed.Status.Reason == roll.ReasonOutOfSpace // an override would not help
		if f.Kind == guard.Soft && f.Key != "" && f.Setting.Key == "" && !needsDisarm {
			found.Override, found.overrideByPerson = overrideCommands(flags, observed, f)
		}
		list = append(list, found)
	}
	return list
}

// overrideEnds is a full hour after the end of the next window, because the gates are checked again before each restart.
func overrideEnds(observed roll.Observed) time.Time {
	ends := []time.Time{observed.Now.Add(overrideLasts), observed.Schedule.NextEnds.Add(time.Hour)}
	return slices.MaxFunc(ends, time.Time.Compare).Truncate(time.Hour)
}

// overrideCommands keeps the overrides that are in force, because the annotation has them all.
func overrideCommands(flags plugin.ClusterFlags, observed roll.Observed, f guard.Finding) (forPrograms, forPeople string) {
	overrides := slices.DeleteFunc(slices.Clone(observed.Overrides), func(o guard.Override) bool { return !o.ValidFor(observed.Snapshot) })
	overrides = append(overrides, guard.Override{
		Gate: f.Gate, Finding: f.Key, Revision: observed.Set.UpdateRevision, Until: overrideEnds(observed),
	})
	command := flags.Kubectl(observed.Set.Namespace, "annotate statefulset %s %s --overwrite %s=",
		observed.Set.Name, plugin.FieldManagerFlag, events.AnnotationOverride)
	// In both formats of the annotation, the reason comes last. Only JSON has to be closed after it.
	value := stored.FormatOverrides(overrides)
	before := strings.TrimSuffix(value, `"}]`)
	after := value[len(before):]
	forPeople = command + plugin.ShellQuoted(before) + `"${REASON:?}"`
	if after != "" {
		forPeople += plugin.ShellQuoted(after)
	}
	return command + plugin.ShellQuoted(before+defaultReason+after), forPeople
}

// MayBeHarmless is false if etcd would not start. Only a build of etcd with other flags needs to waive such a finding.
func (f Finding) MayBeHarmless() bool {
	return f.Code != guard.CodeFlagsInvalid && f.Code != guard.CodeFlagRemoved
}

// IsAboutTemplate says that a gate objects to the new template. The key of the first such finding names the refusal.
func (f Finding) IsAboutTemplate() bool {
	return f.Gate == guard.ChangeSafe || f.Gate == guard.UpgradeSupported || f.Code == guard.CodeFlagRemoved
}

func overridesOf(findings []Finding, wide bool) (list []guard.Advice) {
	for _, f := range findings {
		if f.Override != "" && (wide || f.MayBeHarmless()) {
			list = append(list, guard.Say("If "+f.Key+" does no harm, set REASON to why.").Run("To override it", f.overrideByPerson))
		}
	}
	return list
}

// OverrideLines shows the commands that waive the findings. Unless wide, only those that may be harmless get one.
func OverrideLines(style terminal.Style, findings []Finding, wide bool) []string {
	return plugin.Problem{LastResorts: overridesOf(findings, wide)}.WhatToDo(style)
}
