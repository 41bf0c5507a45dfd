package plan

import (
	"strings"

	"github.com/etcdroll/etcdroll/pkg/guard"
)

// remedyInFiles adapts the remedy of a gate, which is written for a cluster with etcdroll, to a comparison of files.
func (p *proposal) remedyInFiles(f finding, s guard.Snapshot) string {
	remedy := strings.ReplaceAll(f.Remedy, "override this finding", "waive this finding")
	switch {
	case f.Gate == guard.UpgradeSupported && needsEnabledDowngrade(s):
		return remedy + " Files cannot show that you have done so: then run plan -f without --against."
	case p.isStranger && f.Code == guard.CodePeerCertificateUnknown:
		return "check that old and new pods trust each other's certificates, and waive this finding"
	case p.isStranger && f.Setting.Key != "":
		return withoutSetting(remedy, f.Setting)
	}
	return remedy
}

// needsEnabledDowngrade is true for the one downgrade that members can report as enabled.
func needsEnabledDowngrade(s guard.Snapshot) bool {
	running := guard.ParseVersion(s.Member(0).Version)
	return running.AtLeast(guard.Version{Major: 3, Minor: 6}) && s.TargetVersion().Minor == running.Minor-1
}

// withoutSetting drops the last clause of a remedy, if that offers the setting.
func withoutSetting(remedy string, setting guard.Setting) string {
	before, _, isOffered := strings.Cut(remedy, setting.YAML())
	if end := max(strings.LastIndex(before, ". "), strings.LastIndex(before, "; ")); isOffered && end > 0 {
		return before[:end]
	}
	return remedy
}
