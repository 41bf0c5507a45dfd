package plan

import (
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/offline"
)

// This file judges a pull request by what it changes. The gates judge a template as a whole, so their answer is compared
// with the one for the older manifests.

// demoteOldWarnings leaves them among the notes, because a warning that comes with each change is no longer read.
func (p *proposal) demoteOldWarnings(unchanged proposal) {
	p.Warnings = slices.DeleteFunc(p.Warnings, func(text string) bool {
		return slices.Contains(unchanged.Warnings, text) && !slices.Contains(p.ofInput, text)
	})
}

func (p *proposal) isOld(f finding) bool {
	return slices.ContainsFunc(p.oldFindings, func(old finding) bool { return old.Key == f.Key && old.What == f.What })
}

// weighFindings keeps those that are proven, and that are a reason against this change.
func (p *proposal) weighFindings(unchanged proposal, observed offline.Observation) {
	found := p.Findings
	p.Findings, p.oldFindings = nil, unchanged.Findings
	for _, f := range found {
		isOld := p.isOld(f)
		isIntroduced := !isOld && p.basis == olderFiles
		// An invalid config.yaml ends the check early, so a pass would say nothing.
		isOnlyAboutAccess := isAboutAccess(f) && len(observed.Successors) > 0
		isAboutSteps := f.Gate == guard.StatefulSetSupported || f.Gate == guard.DisruptionAllowed
		// Such a finding harms no member, and is about a StatefulSet that etcdroll does not roll out.
		onlyHindersEtcdroll := p.Unguarded && (isAboutSteps || isOnlyAboutAccess)
		switch {
		case p.isStranger && isOnlyAboutAccess:
		case observed.RestsOnGap(f):
			p.reportUnproven(f, isIntroduced, observed)
		case !isIntroduced && onlyHindersEtcdroll:
			if !p.isStranger {
				p.warn("this would keep etcdroll from rolling it out: " + f.Key + ": " + f.What)
			}
		case isOld && !p.countsAlthoughOld(f):
			p.warn("not new in this change: " + f.What)
		default:
			f.Remedy = p.remedyInFiles(f, observed.Snapshot)
			p.Findings = append(p.Findings, f)
		}
	}
}

// reportUnproven avoids the words of the finding where they speak of permissions or of members that did not answer.
func (p *proposal) reportUnproven(f finding, isIntroduced bool, observed offline.Observation) {
	const tooLittle = "the files show too little to rule this out: "
	switch {
	case f.Code == snapshot.Code(rollout.ReasonCredentialsInvalid):
		p.Notes = append(p.Notes, "not checked: whether etcdroll's credentials fit")
	case f.Gate == guard.UpgradeSupported && !snapshot.ParseVersion(observed.Member(0).Version).Known():
		// warnOfUnknownVersion tells it, if the image changes.
	case isIntroduced && f.Code == snapshot.CodePeerCertificateUnknown:
		p.warn("the TLS between the members changes, and the files do not show its certificates. " +
			"Check that old and new pods trust each other's CA, or the members will refuse each other")
	case isIntroduced && !p.showsTooLittle: // one missing object leaves many things open, and one warning is enough to fetch it
		p.showsTooLittle = true
		p.warn(tooLittle + f.What)
	default:
		p.Notes = append(p.Notes, tooLittle+f.What)
	}
}

// countsAlthoughOld says whether a finding that both sides have is a reason against this change.
func (p *proposal) countsAlthoughOld(f finding) bool {
	// The older files are taken to run, so the cluster probably has other certificates, or the namespace is wrong.
	contradictsPremise := f.Gate == guard.ChangeSafe || f.Code == snapshot.Code(rollout.ReasonCredentialsInvalid)
	return len(p.PodsToReplace) > 0 && !contradictsPremise
}

func isAboutAccess(f finding) bool {
	return f.Code == snapshot.Code(rollout.ReasonConfigInvalid) || f.Code == snapshot.Code(rollout.ReasonCredentialsInvalid)
}

// remedyInFiles adapts the remedy of a gate, which is written for a cluster with etcdroll, to a comparison of files.
func (p *proposal) remedyInFiles(f finding, s snapshot.Snapshot) string {
	remedy := strings.ReplaceAll(f.Remedy, "override this finding", "waive this finding")
	switch {
	case f.Gate == guard.UpgradeSupported && needsEnabledDowngrade(s):
		return remedy + " Files cannot show that you have done so: then run plan -f without --against."
	case p.isStranger && f.Code == snapshot.CodePeerCertificateUnknown:
		return "check that old and new pods trust each other's certificates, and waive this finding"
	case p.isStranger && f.Setting.Key != "":
		return withoutSetting(remedy, f.Setting)
	}
	return remedy
}

// needsEnabledDowngrade is true for the one downgrade that members can report as enabled.
func needsEnabledDowngrade(s snapshot.Snapshot) bool {
	running := snapshot.ParseVersion(s.Member(0).Version)
	return running.AtLeast(snapshot.Version{Major: 3, Minor: 6}) && s.TargetVersion().Minor == running.Minor-1
}

// withoutSetting drops the last clause of a remedy, if that offers the setting.
func withoutSetting(remedy string, setting snapshot.Setting) string {
	before, _, isOffered := strings.Cut(remedy, setting.YAML())
	if end := max(strings.LastIndex(before, ". "), strings.LastIndex(before, "; ")); isOffered && end > 0 {
		return before[:end]
	}
	return remedy
}
