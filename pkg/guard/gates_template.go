package guard

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/advice/runbook"
)

// templateSafe passes when a restart with this pod template loses no data and no member,
// and etcd knows all flags.
func templateSafe(s Snapshot, _ Plan) Finding {
	threshold := fmt.Sprintf("persistent data, grace >= %s, no member removal, only known flags", s.Limits.MinGrace)
	return sumUp(TemplateFindings(s), threshold, func(f Finding) string {
		if isRisk := f.Code == CodeRestartRisk || f.Code == CodeScriptUnreadable; isRisk && f.Advice.Text != "" {
			return f.Measured + "; " + f.Advice.Text // the usual remedy, a new template, can do harm here
		}
		return f.Measured
	})
}

// TemplateFindings has a finding for each cause because of which the gate TemplateSafe fails.
func TemplateFindings(s Snapshot) (causes Verdict) {
	mayEnd := s.Template.Editable
	add := func(code Code, measured, remedy string, setting Setting) {
		causes = append(causes, cause(s, Finding{Gate: TemplateSafe, Code: code, Measured: measured, Advice: Say(remedy), Setting: setting}, "", mayEnd))
	}
	t := s.Template
	if t.Data != Persistent && !s.Limits.AllowEphemeral {
		remedy, setting := "do not edit a running etcd, which would lose its data. "+
			"It needs a new StatefulSet with --data-dir and any --wal-dir on volumeClaimTemplates ("+
			runbook.Address+"restore-a-snapshot)", Setting{}
		if t.DataWasPersistent {
			remedy = "drop this change, because the running members have their data on a persistent volume"
		}
		if t.Data == StorageUnknown {
			if slices.ContainsFunc(t.Risks, func(r Risk) bool { return r.Code == CodeScriptUnreadable }) {
				remedy = "make the start script readable, because it may name the directory"
			}
			setting = Setting{"gates.templateSafe.allowEphemeral", "true"}
			remedy += "; or, if each new pod already finds the old data, write " + setting.YAML() + " into config.yaml"
		}
		where := cmp.Or(t.DataDetail, "it was not found")
		add(CodeDataNotPersistent, "the data directory is not known to be on a persistent volume ("+where+")", remedy, setting)
	}
	if t.Grace < s.Limits.MinGrace {
		add(CodeGraceTooShort, fmt.Sprintf("terminationGracePeriodSeconds %d", int(t.Grace.Seconds())),
			fmt.Sprintf("set terminationGracePeriodSeconds to %d or more, so that etcd can stop cleanly", int(s.Limits.MinGrace.Seconds())), Setting{})
	}
	causes = append(causes, riskFindings(s)...)
	target := s.TargetVersion()
	if flags := slices.DeleteFunc(slices.Clone(t.Flags), func(flag string) bool { return !target.HasRemoved(flag) }); len(flags) > 0 {
		mayEnd = mayEnd && !slices.ContainsFunc(t.OwnFlags, target.HasRemoved)
		measured, remedy := describeRemoved(target, flags)
		add(CodeFlagRemoved, measured, remedy, Setting{})
	}
	return causes
}

// riskFindings leaves out the unreadable scripts that the owner has accepted.
func riskFindings(s Snapshot) (causes Verdict) {
	accepted := strings.FieldsFunc(s.Limits.AcceptedScripts, func(r rune) bool { return r == ',' })
	for _, r := range s.Template.Risks {
		f := Finding{Gate: TemplateSafe, Code: cmp.Or(r.Code, CodeRestartRisk), Measured: r.What, Advice: Say(r.Remedy), ChartValue: r.ChartValue}
		if r.Script != "" {
			if slices.Contains(accepted, r.Script) {
				continue
			}
			f.Setting = Setting{"gates.templateSafe.acceptScripts", "[" + strings.Join(append(slices.Clone(accepted), r.Script), ", ") + "]"}
			f.Advice.Text += ". If you have checked that exactly this script is safe, write " + f.Setting.YAML() + " into config.yaml"
		}
		causes = append(causes, cause(s, f, cmp.Or(r.Script, r.Kind), s.Template.Editable))
	}
	return causes
}

// Risk is why a member may lose its data or leave the cluster when its pod restarts. The zero value is no risk.
type Risk struct {
	What, Remedy string
	Code         Code    // "" means CodeRestartRisk
	Kind         string  // tells risks apart, so that an override waives only one
	Script       string  // the digest of a script that cannot be read, if that is the whole risk
	ChartValue   Setting // see Finding
}

// SetRisk adds a risk, unless the template has one of this kind already.
func (t *Template) SetRisk(r Risk) {
	isSame := func(other Risk) bool { return other.Kind == r.Kind && other.Script == r.Script }
	if r.What == "" || slices.ContainsFunc(t.Risks, isSame) {
		return
	}
	t.Risks = append(slices.Clone(t.Risks), r)
}
