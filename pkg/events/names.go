package events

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

// MaxData is the size in bytes of the largest payload that a report may have.
const MaxData = 1024

// MaxRequestData is the same for a request. That of the trigger cannot be shortened, and may name each pod twice.
const MaxRequestData = 4096
