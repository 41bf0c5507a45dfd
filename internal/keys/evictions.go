package keys

// EvictionReviewed is the warning with which the webhook for evictions answers. It shows a client that the webhook works.
const EvictionReviewed = "etcdroll reviews the eviction of this pod"

// EvictionNotGuarded is the warning for a dry run about any other pod. It shows that the webhook answers before a
// StatefulSet is adopted. It differs from EvictionReviewed, on which a client may rely to evict a member.
const EvictionNotGuarded = "etcdroll reviews evictions in this namespace, but only for the StatefulSets that it manages"

// AnnotationOnlyReviewed marks an eviction that must wait for etcdroll's function, however long it does not answer.
// A person who restarts a member can wait, but the maintenance of a node cannot.
const AnnotationOnlyReviewed = "etcdroll.dev/only-reviewed"

// AnnotationPermits names the pods that a trigger has just let go without the function, as JSON.
const AnnotationPermits = Prefix + "permits"

// PermitsLeaseSuffix makes the name of the Lease with AnnotationPermits from that of the triggers' first Lease.
const PermitsLeaseSuffix = "-evictions"
