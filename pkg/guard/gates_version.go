package guard

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/advice/runbook"
	"github.com/etcdroll/etcdroll/internal/release"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// runningVersions is the lowest and the highest version that the members run. problems has
// the members that did not report their version.
func runningVersions(s snapshot.Snapshot, p snapshot.Plan) (lowest, highest snapshot.Version, problems []fault) {
	problems = memberProblems(s, p, func(_ int, m snapshot.Member) string {
		v := snapshot.ParseVersion(m.Version)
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
func upgradeSupported(s snapshot.Snapshot, p snapshot.Plan) Finding {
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
	if highest.MinorsAbove(lowest) > 1 {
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
		if target.MinorsAbove(lowest) < 0 {
			f.Advice = downgradeAdvice(s, lowest, target)
		} else {
			f.Advice = stepBefore(lowest, target)
		}
	}
	if target == s.Template.Rehearsed {
		found := target.MajorMinor()
		f.Measured = strings.Replace(f.Measured, "to "+target.String(), "to "+found, 1)
		if release.MayBeLater(target) {
			found += " or later"
		}
		f.Measured += "; a rehearsal has found " + found + " in the image, and looks again only for a new template"
	}
	return f
}

// stepBefore names what to roll out instead of an upgrade that etcd does not support yet. It is empty if no version helps.
func stepBefore(lowest, target snapshot.Version) advice.Advice {
	next := snapshot.Version{Major: lowest.Major, Minor: lowest.Minor + 1, Patch: 0}
	switch needed := patchBefore(next, release.Of(next).Upgrade.From); {
	case target.Major != lowest.Major, target.Minor == lowest.Minor:
	case lowest.Before(needed):
		return advice.Say(fmt.Sprintf("First roll out %s, or a later %s. When that has finished, roll out %s.", needed, needed.MajorMinor(), next.MajorMinor()))
	case target.Minor > next.Minor:
		return advice.Say("First roll out the latest " + next.MajorMinor() + ", and go on one minor version at a time.")
	case release.Of(next).Upgrade.NeedsAuthOff:
		return advice.Say("Authentication must be off during this upgrade (" + release.Guide(next) + ").")
	}
	return advice.Advice{}
}

// patchBefore is a patch release of the minor version before the target.
func patchBefore(target snapshot.Version, patch int) snapshot.Version {
	return snapshot.Version{Major: target.Major, Minor: target.Minor - 1, Patch: patch}
}

// mayBecomeSupported says that etcd is preparing the downgrade, or has not said whether authentication is on.
func mayBecomeSupported(s snapshot.Snapshot, lowest, target snapshot.Version) bool {
	if target.MinorsAbove(lowest) == 1 {
		return release.Of(target).Upgrade.NeedsAuthOff && s.Auth == snapshot.Unknown
	}
	return slices.ContainsFunc(s.Members, func(m snapshot.Member) bool { return m.DowngradeTo == target.MajorMinor() })
}

// upgradeProblem says why etcd does not support the change to the target version; "" when it does. As in etcd, only a
// target below the lowest running version is a downgrade. So the cluster may go back in the middle of an upgrade.
func upgradeProblem(s snapshot.Snapshot, p snapshot.Plan, lowest, target snapshot.Version) string {
	minorsUp := target.MinorsAbove(lowest)
	switch {
	case minorsUp > 1:
		return fmt.Sprintf("%s to %s skips a minor version", lowest, target)
	case minorsUp < 0:
		return downgradeProblem(s, p, lowest, target)
	}
	rule := release.Of(target).Upgrade
	if rule.NeedsAuthOff && minorsUp == 1 && s.Auth != snapshot.No {
		return fmt.Sprintf("%s to %s with authentication enabled or unknown: %s", lowest, target, rule.Because)
	}
	needed := patchBefore(target, rule.From)
	if old := membersToUpgradeFirst(s, p, target, needed); old != "" {
		return fmt.Sprintf("%s; %s needs at least %s on every member: %s (%s)", old, target.MajorMinor(), needed, rule.Because, release.Guide(target))
	}
	return ""
}

// membersToUpgradeFirst names the members that need a newer patch version before the upgrade to the next minor version;
// "" if there are none. For example, members at 3.5 must run at least 3.5.26 before the upgrade to 3.6.
func membersToUpgradeFirst(s snapshot.Snapshot, p snapshot.Plan, target, needed snapshot.Version) string {
	old := memberProblems(s, p, func(_ int, m snapshot.Member) string {
		if v := snapshot.ParseVersion(m.Version); target.MinorsAbove(v) == 1 && !v.AtLeast(needed) {
			return "runs " + v.String()
		}
		return ""
	})
	lowest, highest, _ := runningVersions(s, p)
	if len(old) > 1 && lowest == highest {
		return "the members run " + lowest.String()
	}
	return joined(old)
}

// downgradeProblem says why etcd does not support the downgrade; "" when it does. After a
// person has enabled it, etcd needs some seconds to lower the cluster version and to convert
// the data of every member. A member replaced before that would never serve clients again,
// and etcd could not complete the downgrade.
func downgradeProblem(s snapshot.Snapshot, p snapshot.Plan, lowest, target snapshot.Version) string {
	if lowest.MinorsAbove(target) > 1 {
		return fmt.Sprintf("%s to %s goes down more than one minor version", lowest, target)
	}
	to := target.MajorMinor()
	notEnabled := false
	notConverted := memberProblems(s, p, func(_ int, m snapshot.Member) string {
		mustGoDown := snapshot.ParseVersion(m.Version).MinorsAbove(target) >= 1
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
func reportsDowngradeTo(target snapshot.Version) bool {
	return release.Has(snapshot.Version{Major: target.Major, Minor: target.Minor + 1, Patch: 0}, release.ReportsDowngrade)
}

// downgradeAdvice has the steps for these two versions.
func downgradeAdvice(s snapshot.Snapshot, lowest, target snapshot.Version) advice.Advice {
	keep, to := "Keep an image of "+lowest.MajorMinor()+". ", target.MajorMinor()
	switch {
	case mayBecomeSupported(s, lowest, target):
		return advice.Say("Wait until each member has converted its data to " + to + ".")
	case !reportsDowngradeTo(target):
		return advice.Say(keep + "The only way back is a snapshot that " + to + " has saved (" + runbook.Address + "restore-a-snapshot).")
	case lowest.MinorsAbove(target) > 1:
		to = snapshot.Version{Major: lowest.Major, Minor: lowest.Minor - 1}.MajorMinor()
	}
	return advice.Say(fmt.Sprintf("%sTo go back on purpose, save a snapshot, run etcdctl downgrade validate %[2]s and "+
		"etcdctl downgrade enable %[2]s, and then roll out %[2]s.", keep, to))
}

// upgradeAdvice says what a person should do before the upgrade; "" when there is nothing.
func upgradeAdvice(s snapshot.Snapshot, p snapshot.Plan, lowest, target snapshot.Version) string {
	if target.MinorsAbove(lowest) != 1 {
		return ""
	}
	rule := release.Of(target).Upgrade
	recommended := patchBefore(target, rule.Recommended)
	switch old := membersToUpgradeFirst(s, p, target, recommended); {
	case old != "":
		return fmt.Sprintf("%s; %s is recommended before %s", old, recommended, target.MajorMinor())
	case release.IsBeyondTable(target):
		return "etcdroll does not know the conditions for " + target.MajorMinor() + ", so read etcd's guide for this upgrade"
	case release.Has(target, rule.NoteEndsWith):
		return ""
	}
	return rule.Note
}
