package guard

import (
	"cmp"
	"fmt"
	"strings"
)

// The causes of the gate TemplateSafe.
const (
	CodeDataNotPersistent Code = "DataNotPersistent"
	CodeGraceTooShort     Code = "GraceTooShort"
	CodeRestartRisk       Code = "RestartRisk"
	CodeFlagRemoved       Code = "FlagRemoved"
)

// templateSafe passes when a restart with this pod template loses no data and no member,
// and etcd knows all flags.
func templateSafe(s Snapshot, _ Plan) Finding {
	threshold := fmt.Sprintf("persistent data, grace >= %s, no member removal, only known flags", s.Limits.MinGrace)
	causes := TemplateFindings(s)
	if len(causes) == 0 {
		return pass("nothing found", threshold)
	}
	var texts []string
	for _, cause := range causes {
		if cause.Code == CodeRestartRisk { // with its remedy, because the usual one, a new template, does harm here
			cause.Measured = s.Template.RestartRisk
		}
		texts = append(texts, cause.Measured)
	}
	f := causes[0]
	f.Measured, f.Threshold = strings.Join(texts, "; "), threshold
	return f
}

// TemplateFindings has a finding for each cause because of which the gate TemplateSafe fails.
func TemplateFindings(s Snapshot) (causes Verdict) {
	add := func(code Code, measured, remedy string, setting Setting) {
		causes = append(causes, Finding{Gate: TemplateSafe, Kind: Soft, Code: code, Measured: measured, Advice: Say(remedy), Setting: setting})
	}
	t := s.Template
	if t.Data != Persistent && !s.Limits.AllowEphemeral {
		remedy, setting := "if etcd runs already, do not edit this StatefulSet, because the members would restart without their data. "+
			"Save a snapshot, and restore it into a new StatefulSet. There, put the data directory (--data-dir or ETCD_DATA_DIR, "+
			"and --wal-dir if you set it) at a fixed path on a volume of volumeClaimTemplates", Setting{}
		if t.Data == StorageUnknown {
			setting = Setting{"gates.templateSafe.allowEphemeral", "true"}
			remedy += "; or, if each new pod already finds the data of the old one, allow this with " + setting.YAML() + " in config.yaml"
		}
		where := cmp.Or(t.DataDetail, "it was not found")
		add(CodeDataNotPersistent, "the data directory is not known to be on a persistent volume ("+where+")", remedy, setting)
	}
	if t.Grace < s.Limits.MinGrace {
		add(CodeGraceTooShort, fmt.Sprintf("terminationGracePeriodSeconds %d", int(t.Grace.Seconds())),
			fmt.Sprintf("set terminationGracePeriodSeconds to %d or more, so that etcd can stop cleanly", int(s.Limits.MinGrace.Seconds())), Setting{})
	}
	if t.RestartRisk != "" {
		add(CodeRestartRisk, cmp.Or(t.Risk.What, t.RestartRisk), t.Risk.Remedy, Setting{})
	}
	if flags := removedFlags(t.Flags, targetVersion(s)); len(flags) > 0 {
		add(CodeFlagRemoved, "flags unknown to the target version: "+strings.Join(flags, ", "), "remove these flags from the pod template", Setting{})
	}
	return causes
}

// Risk is why a member may lose its data or leave the cluster when its pod restarts. The zero value is no risk.
type Risk struct{ What, Remedy string }

// SetRisk sets Risk and RestartRisk, unless the template has a risk already.
func (t *Template) SetRisk(r Risk) {
	if t.RestartRisk == "" && r.What != "" {
		t.Risk, t.RestartRisk = r, r.What+"; "+r.Remedy
	}
}
