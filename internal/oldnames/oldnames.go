// Package oldnames has the names that a released version used, and that have other names now. They can stand in
// config.yaml and in annotations, so the code that reads these turns them into today's names.
package oldnames

import (
	"slices"
	"strings"
)

// Kind says where a name occurs.
type Kind string

// The kinds of name.
const (
	Setting Kind = "setting"
	Gate    Kind = "gate"
	Reason  Kind = "reason"
	Step    Kind = "step"
)

// Name is one old name. Without New, it has no effect any more.
type Name struct {
	Kind     Kind
	Old, New string
}

// All has the names of format version 1.
var All = []Name{
	{Setting, "gates.termStable.quietSeconds", "gates.noRecentElection.quietSeconds"},
	{Setting, "gates.headroom.note", "gates.databaseBelowQuota.note"},
	{Setting, "gates.headroom.stop", "gates.databaseBelowQuota.stop"},
	{Setting, "gates.templateLint.minGraceSeconds", "gates.templateSafe.minGraceSeconds"},
	{Setting, "gates.templateLint.allowEphemeral", "gates.templateSafe.allowEphemeral"},
	{Setting, "steps.armWindowSeconds", "steps.replaceWindowSeconds"},
	{Setting, "gates.caughtUp.ratio", ""},

	{Gate, "ShapeSupported", "StatefulSetSupported"},
	{Gate, "OnePodInFlight", "PodsReady"},
	{Gate, "Soaked", "ReadyLongEnough"},
	{Gate, "LearnersAbsent", "NoLearners"},
	{Gate, "TermStable", "NoRecentElection"},
	{Gate, "QuorumAfter", "QuorumRemains"},
	{Gate, "AlarmsAbsent", "NoAlarms"},
	{Gate, "VersionPath", "UpgradeSupported"},
	{Gate, "Headroom", "DatabaseBelowQuota"},
	{Gate, "DisruptionBudget", "DisruptionAllowed"},
	{Gate, "TemplateLint", "TemplateSafe"},

	{Reason, "HandedBack", "PartitionHandedBack"},
	{Reason, "FoundOpen", "FoundUnlocked"},
	{Reason, "Released", "Replacing"},
	{Reason, "Disarmed", "NotReplaced"},
	{Reason, "Moving", "MovingLeader"},
	{Reason, "PodAway", "PodMissing"},
	{Reason, "Soaking", "CoolingDown"},
	{Reason, "Promotion", "RevisionNotCurrent"},
	{Reason, "ShapeUnsupported", "StatefulSetUnsupported"},
	{Reason, "GatesClosed", "GatesFailed"},
	{Reason, "NoneReached", "NoMemberAnswers"},
	{Reason, "MemberSilent", "MemberUnreachable"},
	{Reason, "SplitView", "MembersDisagree"},
	{Reason, "MembershipPending", "MemberNeverStarted"},
	{Reason, "RevisionMismatch", "DataMismatch"},
	{Reason, "SickMember", "OtherPodBroken"},
	{Reason, "MoveFailed", "LeaderMoveFailed"},

	{Step, "release", "replace"},
	{Step, "adopt", "await-missing-pod"},
	{Step, "handback", "release-partition"},
}

// Find looks for an old name.
func Find(kind Kind, name string) (Name, bool) {
	i := slices.IndexFunc(All, func(n Name) bool { return n.Kind == kind && n.Old == name })
	if i < 0 {
		return Name{}, false
	}
	return All[i], true
}

// Current returns the present name for an old one, and any other name unchanged.
func Current[T ~string](kind Kind, name T) T {
	if old, found := Find(kind, string(name)); found {
		return T(old.New)
	}
	return name
}

// Note tells a person what to write instead.
func (n Name) Note() string {
	if n.New == "" {
		return "the " + string(n.Kind) + " " + n.Old + " has no effect any more; remove it"
	}
	return "the " + string(n.Kind) + " " + n.Old + " is now called " + n.New + "; the old name still works"
}

// FindingKeys returns today's keys for the key of a finding in an override. doubt is "" for most keys.
func FindingKeys(written string) (key, doubt string) {
	code, kind, _ := strings.Cut(written, "/")
	switch words := strings.Fields(kind); {
	case written == "NameChanges", written == "PeerURLMismatch", written == "QuotaTooSmall":
		// These were also reported for a setting that etcdroll cannot see.
		return written, "ValueUnknown/" + written
	case code == "FlagsInvalid" && len(words) > 0:
		// The key had all that stood in one argument with the name of the flag.
		return code + "/" + words[0], ""
	}
	return written, ""
}
