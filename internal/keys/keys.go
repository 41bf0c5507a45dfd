// Package keys has the names of the labels and annotations of etcdroll, and where each has its effect.
package keys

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
