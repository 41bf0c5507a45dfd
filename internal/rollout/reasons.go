package rollout

// Reason says why the rollout is in its present state. It is always one of the constants
// below. Explain describes each of them, also in docs/reasons.md.
type Reason string

// The reasons. People see these words in the annotations, events and logs of etcdroll.
const (
	ReasonConverged              Reason = "Converged"
	ReasonPartitionHandedBack    Reason = "PartitionHandedBack"
	ReasonStaleEvent             Reason = "StaleEvent"
	ReasonNotManaged             Reason = "NotManaged"
	ReasonGone                   Reason = "Gone"
	ReasonStatusStale            Reason = "StatusStale"
	ReasonFoundUnlocked          Reason = "FoundUnlocked"
	ReasonReplacing              Reason = "Replacing"
	ReasonRelocked               Reason = "Relocked"
	ReasonNotReplaced            Reason = "NotReplaced"
	ReasonRecovered              Reason = "Recovered"
	ReasonMovingLeader           Reason = "MovingLeader"
	ReasonEvicting               Reason = "Evicting"
	ReasonPodMissing             Reason = "PodMissing"
	ReasonCoolingDown            Reason = "CoolingDown"
	ReasonReconnecting           Reason = "Reconnecting"
	ReasonRevisionNotCurrent     Reason = "RevisionNotCurrent"
	ReasonForming                Reason = "Forming"
	ReasonResumed                Reason = "Resumed"
	ReasonPaused                 Reason = "Paused"
	ReasonNotApproved            Reason = "NotApproved"
	ReasonWaitingForWave         Reason = "WaitingForWave"
	ReasonWaitingForNamespace    Reason = "WaitingForNamespace"
	ReasonWaitingForTurn         Reason = "WaitingForTurn"
	ReasonWaitingForWindow       Reason = "WaitingForWindow"
	ReasonLastMemberHeld         Reason = "LastMemberHeld"
	ReasonRehearsing             Reason = "Rehearsing"
	ReasonRehearsalFailed        Reason = "RehearsalFailed"
	ReasonRunningHook            Reason = "RunningHook"
	ReasonHookFailed             Reason = "HookFailed"
	ReasonJobRefused             Reason = "JobRefused"
	ReasonStatefulSetUnsupported Reason = "StatefulSetUnsupported"
	ReasonConfigInvalid          Reason = "ConfigInvalid"
	ReasonCredentialsInvalid     Reason = "CredentialsInvalid"
	ReasonForeignSecret          Reason = "ForeignSecret"
	ReasonGatesFailed            Reason = "GatesFailed"
	ReasonNoQuorum               Reason = "NoQuorum"
	ReasonNoMemberAnswers        Reason = "NoMemberAnswers"
	ReasonMemberUnreachable      Reason = "MemberUnreachable"
	ReasonMembersDisagree        Reason = "MembersDisagree"
	ReasonMemberNeverStarted     Reason = "MemberNeverStarted"
	ReasonDataMismatch           Reason = "DataMismatch"
	ReasonNeverBootstrapped      Reason = "NeverBootstrapped"
	ReasonOtherPodBroken         Reason = "OtherPodBroken"
	ReasonLeaderUnknown          Reason = "LeaderUnknown"
	ReasonNoCandidate            Reason = "NoCandidate"
	ReasonNotReady               Reason = "NotReady"
	ReasonPodBroken              Reason = "PodBroken"
	ReasonUnschedulable          Reason = "Unschedulable"
	ReasonNotHealthy             Reason = "NotHealthy"
	ReasonPodStuckTerminating    Reason = "PodStuckTerminating"
	ReasonPodNotRecreated        Reason = "PodNotRecreated"
	ReasonLeaderMoveFailed       Reason = "LeaderMoveFailed"
	ReasonAttemptsExhausted      Reason = "AttemptsExhausted"
	ReasonPartitionContention    Reason = "PartitionContention"
	ReasonRevisionFlapping       Reason = "RevisionFlapping"
	ReasonDeleteNeeded           Reason = "DeleteNeeded"
	ReasonCurrentRevisionSet     Reason = "CurrentRevisionSet"
	ReasonOutOfSpace             Reason = "OutOfSpace"
	ReasonMemberBusy             Reason = "MemberBusy"
	ReasonClaimDeleted           Reason = "ClaimDeleted"
	ReasonClaimsUnreadable       Reason = "ClaimsUnreadable"
	ReasonRecordLost             Reason = "RecordLost"
	ReasonWriteUndone            Reason = "WriteUndone"
	ReasonHookStuck              Reason = "HookStuck"
)

// NeedsNewTemplate says that a resume alone would only repeat the same failure. It is no evidence against the template:
// the pod may also lack a Secret, or have lost its data.
func (r Reason) NeedsNewTemplate() bool { return r == ReasonPodBroken }

// IsPartOfARestart says that the reason is no fault before the deadline of the step.
func (r Reason) IsPartOfARestart() bool { return r == ReasonNotReady || r == ReasonNotHealthy }

func (r Reason) IsSchedule() bool { return r == ReasonWaitingForWindow || r == ReasonLastMemberHeld }
