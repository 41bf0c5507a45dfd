package guard

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/advice/runbook"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// templateSafe passes when a restart with this pod template loses no data and no member,
// and etcd knows all flags.
func templateSafe(s snapshot.Snapshot, _ snapshot.Plan) Finding {
	threshold := fmt.Sprintf("persistent data, grace >= %s, no member removal, only known flags", s.Limits.MinGrace)
	return sumUp(TemplateFindings(s), threshold, func(f Finding) string {
		if isRisk := f.Code == snapshot.CodeRestartRisk || f.Code == snapshot.CodeScriptUnreadable; isRisk && f.Advice.Text != "" {
			return f.Measured + "; " + f.Advice.Text // the usual remedy, a new template, can do harm here
		}
		return f.Measured
	})
}

// TemplateFindings has a finding for each cause because of which the gate TemplateSafe fails.
func TemplateFindings(s snapshot.Snapshot) (causes Verdict) {
	mayEnd := s.Template.Editable
	add := func(code snapshot.Code, measured, remedy string, setting snapshot.Setting) {
		causes = append(causes, cause(s, Finding{Gate: TemplateSafe, Code: code, Measured: measured, Advice: advice.Say(remedy), Setting: setting}, "", mayEnd))
	}
	t := s.Template
	if t.Data != snapshot.Persistent && !s.Limits.AllowEphemeral {
		remedy, setting := "do not edit a running etcd, which would lose its data. "+
			"It needs a new StatefulSet with --data-dir and any --wal-dir on volumeClaimTemplates ("+
			runbook.Address+"restore-a-snapshot)", snapshot.Setting{}
		if t.DataWasPersistent {
			remedy = "drop this change, because the running members have their data on a persistent volume"
		}
		if t.Data == snapshot.StorageUnknown {
			if slices.ContainsFunc(t.Risks, func(r snapshot.Risk) bool { return r.Code == snapshot.CodeScriptUnreadable }) {
				remedy = "make the start script readable, because it may name the directory"
			}
			setting = snapshot.Setting{Key: "gates.templateSafe.allowEphemeral", Value: "true"}
			remedy += "; or, if each new pod already finds the old data, write " + setting.YAML() + " into config.yaml"
		}
		where := cmp.Or(t.DataDetail, "it was not found")
		add(snapshot.CodeDataNotPersistent, "the data directory is not known to be on a persistent volume ("+where+")", remedy, setting)
	}
	if t.Grace < s.Limits.MinGrace {
		add(snapshot.CodeGraceTooShort, fmt.Sprintf("terminationGracePeriodSeconds %d", int(t.Grace.Seconds())),
			fmt.Sprintf("set terminationGracePeriodSeconds to %d or more, so that etcd can stop cleanly", int(s.Limits.MinGrace.Seconds())), snapshot.Setting{})
	}
	causes = append(causes, riskFindings(s)...)
	target := s.TargetVersion()
	if flags := slices.DeleteFunc(slices.Clone(t.Flags), func(flag string) bool { return !target.HasRemoved(flag) }); len(flags) > 0 {
		mayEnd = mayEnd && !slices.ContainsFunc(t.OwnFlags, target.HasRemoved)
		measured, remedy := describeRemoved(target, flags)
		add(snapshot.CodeFlagRemoved, measured, remedy, snapshot.Setting{})
	}
	return causes
}

// riskFindings leaves out the unreadable scripts that the owner has accepted.
func riskFindings(s snapshot.Snapshot) (causes Verdict) {
	accepted := strings.FieldsFunc(s.Limits.AcceptedScripts, func(r rune) bool { return r == ',' })
	for _, r := range s.Template.Risks {
		f := Finding{Gate: TemplateSafe, Code: cmp.Or(r.Code, snapshot.CodeRestartRisk), Measured: r.What, Advice: advice.Say(r.Remedy), ChartValue: r.ChartValue}
		if r.Script != "" {
			if slices.Contains(accepted, r.Script) {
				continue
			}
			f.Setting = snapshot.Setting{Key: "gates.templateSafe.acceptScripts", Value: "[" + strings.Join(append(slices.Clone(accepted), r.Script), ", ") + "]"}
			f.Advice.Text += ". If you have checked that exactly this script is safe, write " + f.Setting.YAML() + " into config.yaml"
		}
		causes = append(causes, cause(s, f, cmp.Or(r.Script, r.Kind), s.Template.Editable))
	}
	return causes
}
