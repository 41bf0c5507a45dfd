package guard

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/runbook"
)

// upgradeRule is a condition for the upgrade to one minor version of etcd.
type upgradeRule struct {
	from         Version // every member must run at least this version first; zero: any version
	recommended  Version // running less than this version adds a note; zero: no note
	needsAuthOff bool    // authentication must be disabled
	because      string  // why etcd has this condition
	source       string  // URL of the document that says so
	note         string  // what a person has to check, because the members do not report it
}

// upgradeRules has the conditions of etcd for the upgrades to particular minor versions. upgradeProblem
// also checks the general rule that an upgrade skips no minor version.
var upgradeRules = map[string]upgradeRule{
	"3.5": {
		needsAuthOff: true,
		because:      "3.5 changed the log entries of authentication, which 3.4 members cannot read",
		source:       "https://etcd.io/docs/v3.5/upgrades/upgrade_3_5/",
	},
	"3.6": {
		from: Version{3, 5, 26}, recommended: Version{3, 5, 32},
		because: "earlier 3.5 patches leave removed members and unpromoted learners in the v3 store, which 3.6 trusts",
		source:  "https://etcd.io/docs/v3.6/upgrades/upgrade_3_6/",
	},
	"3.7": {
		from:    Version{3, 6, 11},
		because: "earlier 3.6 patches may not run in one cluster with 3.7",
		source:  "https://etcd.io/docs/v3.7/upgrades/upgrade_3_7/",
		note:    "if this cluster ever ran etcd 3.5 or older, first roll out ETCD_SNAPSHOT_COUNT=1 with 3.6, or 3.7 may crash at its start",
	},
}

// TargetVersion is the etcd version that the rollout installs, read from the image tag. If the tag is not a version, it
// is the highest version among the members that already run the new revision, or else what a rehearsal has found.
func (s Snapshot) TargetVersion() Version {
	if v := ParseVersion(s.Template.Version); v.Known() {
		return v
	}
	var highest Version
	for i := range s.Set.PodCount() {
		v := ParseVersion(s.Member(i).Version)
		if s.Pod(i).Exists && !s.Set.Outdated(s.Pod(i)) && s.Member(i).Reached && v.AtLeast(highest) {
			highest = v
		}
	}
	return cmp.Or(highest, s.Template.Rehearsed)
}

// runningVersions is the lowest and the highest version that the members run. problems has
// the members that did not report their version.
func runningVersions(s Snapshot, p Plan) (lowest, highest Version, problems []fault) {
	problems = memberProblems(s, p, func(_ int, m Member) string {
		v := ParseVersion(m.Version)
		if !v.Known() {
			return "did not tell its version"
		}
		if !lowest.Known() || !v.AtLeast(lowest) {
			lowest = v
		}
		if v.AtLeast(highest) {
			highest = v
		}
		return ""
	})
	return lowest, highest, problems
}

// upgradeSupported passes when etcd supports the change from the running versions to the
// target version. The change may also be a downgrade.
func upgradeSupported(s Snapshot, p Plan) Finding {
	const threshold = "one minor version at a time, from a patch version that allows it, never below the cluster version"
	lowest, highest, problems := runningVersions(s, p)
	if f := failIfAny(s, problems, "every version is known", threshold); !f.Passed {
		return f
	}
	if !lowest.Known() {
		// The broken pod is the only member, so there is no version to compare with.
		return pass("no other member", threshold)
	}
	target := s.TargetVersion()
	if highest.minorsAbove(lowest) > 1 {
		return fail(fmt.Sprintf("members run %s and %s", lowest, highest), threshold)
	}
	if !target.Known() {
		f := pass("members run "+lowest.String()+", target unknown", threshold)
		f.Note = "the image tag names no version; etcdroll reads it from a rehearsal or the first updated member"
		return f
	}
	f := pass(fmt.Sprintf("%s to %s", lowest, target), threshold)
	f.Note = upgradeAdvice(s, p, lowest, target)
	if problem := upgradeProblem(s, p, lowest, target); problem != "" {
		f = fail(problem, threshold)
		f.Final = !mayBecomeSupported(s, lowest, target)
		if target.minorsAbove(lowest) < 0 {
			f.Advice = downgradeAdvice(s, lowest, target)
		}
	}
	if target == s.Template.Rehearsed {
		f.Measured = strings.Replace(f.Measured, "to "+target.String(), "to "+target.MajorMinor(), 1) +
			"; a rehearsal has found " + target.MajorMinor() + " in the image, and looks again only for a new template"
	}
	return f
}

// mayBecomeSupported says that etcd is preparing the downgrade, or has not said whether authentication is on.
func mayBecomeSupported(s Snapshot, lowest, target Version) bool {
	if target.minorsAbove(lowest) == 1 {
		return upgradeRules[target.MajorMinor()].needsAuthOff && s.Auth == Unknown
	}
	return slices.ContainsFunc(s.Members, func(m Member) bool { return m.DowngradeTo == target.MajorMinor() })
}

// upgradeProblem says why etcd does not support the change to the target version; "" when it does. As in etcd, only a
// target below the lowest running version is a downgrade. So the cluster may go back in the middle of an upgrade.
func upgradeProblem(s Snapshot, p Plan, lowest, target Version) string {
	minorsUp := target.minorsAbove(lowest)
	switch {
	case minorsUp > 1:
		return fmt.Sprintf("%s to %s skips a minor version", lowest, target)
	case minorsUp < 0:
		return downgradeProblem(s, p, lowest, target)
	}
	rule := upgradeRules[target.MajorMinor()]
	if rule.needsAuthOff && minorsUp == 1 && s.Auth != No {
		return fmt.Sprintf("%s to %s with authentication enabled or unknown: %s", lowest, target, rule.because)
	}
	if old := membersToUpgradeFirst(s, p, target, rule.from); len(old) > 0 {
		return fmt.Sprintf("%s; %s needs at least %s on every member: %s (%s)", joined(old), target.MajorMinor(), rule.from, rule.because, rule.source)
	}
	return ""
}

// membersToUpgradeFirst lists the members that need a newer patch version before the upgrade to the
// next minor version. For example, members at 3.5 must run at least 3.5.26 before the upgrade to 3.6.
func membersToUpgradeFirst(s Snapshot, p Plan, target, needed Version) []fault {
	return memberProblems(s, p, func(_ int, m Member) string {
		if v := ParseVersion(m.Version); target.minorsAbove(v) == 1 && !v.AtLeast(needed) {
			return "runs " + v.String()
		}
		return ""
	})
}

// downgradeProblem says why etcd does not support the downgrade; "" when it does. After a
// person has enabled it, etcd needs some seconds to lower the cluster version and to convert
// the data of every member. A member replaced before that would never serve clients again,
// and etcd could not complete the downgrade.
func downgradeProblem(s Snapshot, p Plan, lowest, target Version) string {
	if lowest.minorsAbove(target) > 1 {
		return fmt.Sprintf("%s to %s goes down more than one minor version", lowest, target)
	}
	to := target.MajorMinor()
	notEnabled := false
	notConverted := memberProblems(s, p, func(_ int, m Member) string {
		mustGoDown := ParseVersion(m.Version).minorsAbove(target) >= 1
		notEnabled = notEnabled || mustGoDown && m.DowngradeTo != to
		if mustGoDown && m.StorageFormat != to {
			return "has not converted its data to " + to + " yet"
		}
		return ""
	})
	if notEnabled && !reportsDowngradeTo(target) {
		return fmt.Sprintf("%s to %s is below the cluster version, and members of %s do not say whether they are ready for that",
			lowest, target, lowest.MajorMinor())
	}
	if notEnabled {
		return fmt.Sprintf("%s to %s is below the cluster version and no downgrade is enabled: run etcdctl downgrade enable %s first", lowest, target, to)
	}
	return joined(notConverted)
}

// reportsDowngradeTo is false where the gate would never pass: members before 3.6 do not report a downgrade.
func reportsDowngradeTo(target Version) bool { return !target.Before(Version{3, 5, 0}) }

// downgradeAdvice has the steps for these two versions.
func downgradeAdvice(s Snapshot, lowest, target Version) Advice {
	keep, to := "Keep an image of "+lowest.MajorMinor()+". ", target.MajorMinor()
	switch {
	case mayBecomeSupported(s, lowest, target):
		return Say("Wait until each member has converted its data to " + to + ".")
	case !reportsDowngradeTo(target):
		return Say(keep + "The only way back is a snapshot that " + to + " has saved (" + runbook.Address + "restore-a-snapshot).")
	case lowest.minorsAbove(target) > 1:
		to = Version{Major: lowest.Major, Minor: lowest.Minor - 1}.MajorMinor()
	}
	return Say(fmt.Sprintf("%sTo go back on purpose, save a snapshot, run etcdctl downgrade validate %[2]s and "+
		"etcdctl downgrade enable %[2]s, and then roll out %[2]s.", keep, to))
}

// upgradeAdvice says what a person should do before the upgrade; "" when there is nothing.
func upgradeAdvice(s Snapshot, p Plan, lowest, target Version) string {
	if target.minorsAbove(lowest) != 1 {
		return ""
	}
	rule := upgradeRules[target.MajorMinor()]
	if old := membersToUpgradeFirst(s, p, target, rule.recommended); len(old) > 0 {
		return fmt.Sprintf("%s; %s is recommended before %s", joined(old), rule.recommended, target.MajorMinor())
	}
	return rule.note
}
