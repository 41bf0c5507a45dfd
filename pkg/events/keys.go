package events

// Prefix is what every label and annotation of etcdroll starts with.
const Prefix = "etcdroll.dev/"

// FieldManager is the name of etcdroll as a field manager in server-side apply.
const FieldManager = "etcdroll"

// ReportingController is the name of the function in its Kubernetes Events.
const ReportingController = Prefix + "roll-fn"

// What a user writes on the StatefulSet. docs/configuration.md shows these comments.
const (
	// LabelManaged is a label. With the value "true", it lets etcdroll manage the StatefulSet. It belongs on the
	// StatefulSet, never in the pod template.
	LabelManaged = Prefix + "managed"
	// AnnotationConfig names a ConfigMap in the same namespace. Its key "config.yaml" configures the rollout.
	AnnotationConfig = Prefix + "config"
	// AnnotationPaused pauses rollouts. Every value other than "" and "false" counts as a pause.
	AnnotationPaused = Prefix + "paused"
	// AnnotationRelease names the release that a user rolls out, such as v42. It must not contain "=". When the rollout
	// has finished, etcdroll copies the name to AnnotationConverged, so that a pipeline can wait for it.
	AnnotationRelease = Prefix + "release"
	// AnnotationResume resumes a halted rollout if it has the value of AnnotationHaltID. etcdroll then removes it.
	AnnotationResume = Prefix + "resume"
	// AnnotationOverride lets a rollout continue although a gate (a check before each step) fails. It has the gate, the
	// target revision, an expiry and a reason. Only some gates can be overridden.
	AnnotationOverride = Prefix + "override"
	// AnnotationReplacing notes what replace-member may remove, so that the command can continue after an interruption.
	AnnotationReplacing = Prefix + "replacing-member"
	// AnnotationWave is an integer, 0 by default. StatefulSets of a lower wave finish before those of a higher wave
	// start.
	AnnotationWave = Prefix + "wave"
	// AnnotationPriority is an integer, 0 by default. Within a wave, a higher priority starts first.
	AnnotationPriority = Prefix + "priority"
	// AnnotationApproved is the only update revision that may be rolled out. Without the annotation, every revision may,
	// unless the trigger requires approval.
	AnnotationApproved = Prefix + "approved"
	// AnnotationLastMemberApproved is the update revision for which a person has ended the wait of holdBeforeLastMember.
	AnnotationLastMemberApproved = Prefix + "last-member-approved"
	// AnnotationWindowWaived is the update revision whose rollout waits for no window. The next template removes it.
	AnnotationWindowWaived = Prefix + "window-waived"
)

// ManagedSelector is the label selector for the StatefulSets that etcdroll manages.
const ManagedSelector = LabelManaged + "=true"

// IsManaged says that etcdroll manages a StatefulSet with these labels.
func IsManaged(labels map[string]string) bool { return labels[LabelManaged] == "true" }

// AnnotationStatefulSet is what a user writes on a Secret: the names of the StatefulSets that may use it, separated by
// commas. A Secret that the pod template uses needs no annotation.
const AnnotationStatefulSet = Prefix + "statefulset"

// What the function writes on the StatefulSet. docs/reasons.md shows these comments.
const (
	// AnnotationPhase is the phase of the rollout, such as "Rolling".
	AnnotationPhase = Prefix + "phase"
	// AnnotationConvergedRevision is the update revision whose rollout has finished, with the StatefulSet locked again.
	AnnotationConvergedRevision = Prefix + "converged-revision"
	// AnnotationConverged names the release whose rollout has finished. It is a copy of AnnotationRelease.
	AnnotationConverged = Prefix + "converged"
	// AnnotationHaltedRevision is the update revision whose rollout was halted.
	AnnotationHaltedRevision = Prefix + "halted-revision"
	// AnnotationHaltID identifies the present halt. A request to resume must name this ID.
	AnnotationHaltID = Prefix + "halt-id"
	// AnnotationRefusedRevision is the update revision that is blocked until the template changes or a person acts.
	AnnotationRefusedRevision = Prefix + "refused-revision"
	// AnnotationRefusedDespite is what AnnotationOverride was at the refusal. While the two differ, the refusal is outdated.
	AnnotationRefusedDespite = Prefix + "refused-despite"
	// AnnotationReason is the reason for the phase, such as "GatesFailed". It is absent after a finished rollout.
	AnnotationReason = Prefix + "reason"
	// AnnotationMessage explains the reason and says what to do. The text is for people, and can change.
	AnnotationMessage = Prefix + "message"
	// AnnotationAuthentication is AuthenticationNone if the function accepts events without a token; otherwise it is
	// absent.
	AnnotationAuthentication = Prefix + "authentication"
	// AnnotationRollout is the rollout record, as JSON: what etcdroll must remember and cannot read from the cluster.
	AnnotationRollout = Prefix + "rollout"
	// AnnotationHistory has the last ten rollouts, as JSON, for people. No decision depends on it.
	AnnotationHistory = Prefix + "history"
	// AnnotationEvictionRefused says which request to evict a pod was refused last, why, and when. It is removed
	// when an eviction goes ahead, or a rollout ends.
	AnnotationEvictionRefused = Prefix + "eviction-refused"
)

// PodRevisionLabel is set on each pod by the StatefulSet controller. It names the revision from which the pod was
// created.
const PodRevisionLabel = "controller-revision-hash"

// Values of the setting --authentication of the trigger and the function.
const (
	// AuthenticationServiceAccount: each event carries the token of a ServiceAccount.
	AuthenticationServiceAccount = "serviceaccount"
	// AuthenticationNone: events carry no token, and everyone who can reach the function may start rollouts.
	AuthenticationNone = "none"
)

// EvictionReviewed is the warning with which the webhook for evictions answers. It shows a client that the webhook works.
const EvictionReviewed = "etcdroll reviews the eviction of this pod"

// EvictionNotGuarded is the warning for a dry run about any other pod. It shows that the webhook answers before a
// StatefulSet is adopted. It differs from EvictionReviewed, on which a client may rely to evict a member.
const EvictionNotGuarded = "etcdroll reviews evictions in this namespace, but only for the StatefulSets that it manages"

// AnnotationOnlyReviewed marks an eviction that must wait for etcdroll's function, however long it does not answer.
// A person who restarts a member can wait, but the maintenance of a node cannot.
const AnnotationOnlyReviewed = "etcdroll.dev/only-reviewed"

// Event types that ask the function to do something.
const (
	// TypeDiverged comes from the trigger: check this StatefulSet.
	TypeDiverged = "dev.etcdroll.statefulset.diverged.v1"
	// TypeHeld is TypeDiverged for a rollout that may not start yet. It is a type of its own, so that a function that
	// knows no holds ignores it.
	TypeHeld = "dev.etcdroll.statefulset.held.v1"
	// TypeContinue comes from the function: take the next step. It carries the sequence number of the last step.
	TypeContinue = "dev.etcdroll.rollout.continue.v1"
	// TypeResume comes from a person: clear the halt with this id. The next step still needs all gates to pass.
	TypeResume = "dev.etcdroll.rollout.resume.v1"
)

// Event types that report what has happened. They ask for nothing.
const (
	TypeStepped   = "dev.etcdroll.rollout.stepped.v1"
	TypeBlocked   = "dev.etcdroll.rollout.blocked.v1"
	TypeHalted    = "dev.etcdroll.rollout.halted.v1"
	TypeConverged = "dev.etcdroll.rollout.converged.v1"
)

// CloudEvents extension attributes.
const (
	// ExtPartitionKey repeats the subject, for brokers that keep events with the same key in order.
	ExtPartitionKey = "partitionkey"
	// ExtSequence is the sequence number of the rollout record, with zeros in front so that it sorts as text.
	ExtSequence = "sequence"
	// ExtNotBefore is an RFC 3339 time in UTC before which the event should not be delivered.
	ExtNotBefore = "notbefore"
	// ExtExpiryTime is an RFC 3339 time in UTC after which a busy function may skip the check, because the trigger repeats it.
	ExtExpiryTime = "expirytime"
)

// Values of the CloudEvents source attribute.
const (
	SourceTrigger  = "/etcdroll/trigger"
	SourceFunction = "/etcdroll/roll-fn"
	SourcePerson   = "/etcdroll/kubectl"
)

// MaxData is the size in bytes of the largest payload that an event of etcdroll may have.
const MaxData = 1024
