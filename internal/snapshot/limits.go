package snapshot

import "time"

// Limits are the thresholds of the gates and the deadlines of the steps. The
// configuration sets them. DefaultLimits has the documented defaults.
type Limits struct {
	Cooldown      time.Duration // a pod must be Ready this long before the next step
	ReadyTimeout  time.Duration // from the creation of a new pod until it is Ready; see roll.ReadyDeadline
	HealthTimeout time.Duration // from a Ready pod until its member is healthy
	ReplaceWindow time.Duration // if Kubernetes has not replaced the pod by then, the StatefulSet is locked again
	CallWindow    time.Duration // how long a leader move or the delete of a pod may take
	EvictWindow   time.Duration // how long etcdroll takes no other step after it has prepared an eviction
	NoElectionFor time.Duration // the last unplanned election must be this long ago
	CandidateUp   time.Duration // members that have been up this long are preferred as the new leader
	SlowRead      time.Duration // members that answer a read more slowly are less preferred as the new leader
	DNSCache      time.Duration // how long clients and peers cache a name; 0: as the cluster's DNS says
	Reconnect     time.Duration // how long a client needs after that to dial again; 0: as long as gRPC needs

	MaxLag    uint64        // in raft entries; etcdroll does not wait for a member that is further behind
	QuotaNote float64       // database size as a share of its quota; from here on DatabaseBelowQuota adds a note
	QuotaStop float64       // database size as a share of its quota; from here on DatabaseBelowQuota fails
	MinGrace  time.Duration // shortest terminationGracePeriodSeconds of the pod template

	AllowDowntime  bool // a cluster of one or two voters may be restarted, although that interrupts the service
	AutoResume     bool // a halt for a passing cause ends by itself once all gates pass
	AllowEphemeral bool // accept data that is not known to be on a persistent volume

	Rehearse      bool   // a Job tries the new template before each member stops
	BeforeHook    string // CronJob to run before the first member stops
	AfterEachHook string // CronJob to run after each member

	AcceptedScripts string // digests of unreadable scripts that the owner vouches for, separated by commas

	Attempts         int // how often etcdroll tries to replace one pod, for each revision
	MoveTries        int // how often etcdroll tries to move the leader to the same member
	RevisionsPerHour int // the rollout halts if the template changes more often without being rolled out
}

// DefaultLimits are the thresholds that apply when the configuration sets none. The fields
// of Limits say what each one means.
func DefaultLimits() Limits {
	return Limits{
		Cooldown:         30 * time.Second,
		ReadyTimeout:     300 * time.Second,
		HealthTimeout:    60 * time.Second,
		ReplaceWindow:    10 * time.Second,
		CallWindow:       8 * time.Second,
		EvictWindow:      15 * time.Second,
		NoElectionFor:    60 * time.Second,
		CandidateUp:      60 * time.Second,
		SlowRead:         100 * time.Millisecond,
		MaxLag:           5000,
		QuotaNote:        0.85,
		QuotaStop:        0.95,
		MinGrace:         10 * time.Second,
		Attempts:         3,
		MoveTries:        3,
		RevisionsPerHour: 10,
	}
}

// ReadyTime is how long a pod must have been Ready before the next step. minReady is the
// minReadySeconds of the StatefulSet.
func (l Limits) ReadyTime(minReady time.Duration) time.Duration { return max(l.Cooldown, minReady) }
