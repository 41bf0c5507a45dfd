package plan

import (
	"math/rand/v2"
	"strings"
	"time"
)

// Features are the settings of a round that make a restart wait. The zero value has none.
type Features struct {
	ClosedFor   time.Duration // how long the window is closed at least; 0 without the setting windows
	ClosesAfter int           // how many pods are recreated before it closes; with 0, it is closed from the start

	Hold         time.Duration // holdBeforeLastMember, as a time
	ApproveAfter time.Duration // holdBeforeLastMember: approval; how long the person hesitates

	Rehearse, Before, AfterEach bool
}

// FeatureNames are the names of all features, in the order of the tables.
var FeatureNames = []string{"window", "hold-time", "hold-approval", "rehearsal", "hook-before", "hook-after-each"}

// betweenRestarts is a little more than etcdroll needs from one new pod to the next restart, mostly for the clients.
// A shorter wait would end before a rollout that ignores it could be caught.
const betweenRestarts = 37 * time.Second

// drawFeatures gives features to half of the rounds.
func (r *Round) drawFeatures(random *rand.Rand) {
	if random.IntN(2) == 0 {
		return
	}
	for r.Features == (Features{}) {
		r.drawSchedule(random)
		// A rehearsal that has crashed with its node is repeated only after five minutes. One without a node
		// blocks the rollout, and so prevents the halt that NoNode is about.
		r.Features.Rehearse = random.IntN(5) < 2 && !r.Has(CrashNode, NoNode)
		r.Features.Before, r.Features.AfterEach = random.IntN(5) < 2, random.IntN(5) < 2
	}
}

func (r *Round) drawSchedule(random *rand.Rand) {
	f, several := &r.Features, r.Shape.Members > 1
	switch n := random.IntN(5); {
	case n == 0 && several:
		f.ClosedFor, f.ClosesAfter = betweenRestarts+milliseconds(random, 4000), 1+random.IntN(2)
	case n <= 1:
		f.ClosedFor = 4*time.Second + milliseconds(random, 6000)
	}
	switch n := random.IntN(4); {
	case n == 0 && several: // the time counts from the start of the other members
		f.Hold = betweenRestarts + time.Duration(4+random.IntN(4))*time.Second
	case n == 1 && several: // etcdroll asks for the approval when the pod before is Ready
		f.ApproveAfter = betweenRestarts - milliseconds(random, 3000)
	case n <= 1:
		f.ApproveAfter = 4*time.Second + milliseconds(random, 6000)
	}
}

// HasJobs says whether etcdroll needs the permission to create Jobs.
func (f Features) HasJobs() bool { return f.Rehearse || f.Before || f.AfterEach }

// Delay is how much longer the features may make a rollout. A new template is held again.
func (f Features) Delay(members int) time.Duration {
	const perJob = 10 * time.Second
	delay := f.ClosedFor + 2*(f.Hold+f.ApproveAfter)
	if f.HasJobs() {
		delay += time.Duration(1+2*members) * perJob
	}
	return delay
}

// Names returns those of FeatureNames that are on.
func (f Features) Names() (names []string) {
	for n, on := range []bool{f.ClosedFor > 0, f.Hold > 0, f.ApproveAfter > 0, f.Rehearse, f.Before, f.AfterEach} {
		if on {
			names = append(names, FeatureNames[n])
		}
	}
	return names
}

// String is for example "window closed for 5s at start+0s, hold-time 42s, rehearsal".
func (f Features) String() string {
	details := map[string]string{
		"window":        " closed for " + shortText(f.ClosedFor) + " " + f.Closes().String(),
		"hold-time":     " " + shortText(f.Hold),
		"hold-approval": " after " + shortText(f.ApproveAfter),
	}
	names := f.Names()
	for n, name := range names {
		names[n] += details[name]
	}
	return strings.Join(names, ", ")
}

// Closes is when the window closes.
func (f Features) Closes() Moment {
	if f.ClosesAfter == 0 {
		return Moment{Anchor: Start}
	}
	return Moment{Anchor: Replaced, Nth: f.ClosesAfter}
}
