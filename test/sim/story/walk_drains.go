package story

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// drainWalk is a kind of random story about drains, with the webhook and at the real pace.
type drainWalk struct {
	// Without faults, etcd is healthy and each template works, so only a drainer can cost the quorum.
	withFaults bool
	// withOutage has the default installation, whose function is out for a while. No approval holds its template.
	withOutage bool
}

func (kind drainWalk) tell(seed uint64, r *report) {
	random := rand.New(rand.NewPCG(seed, 1))
	c := randomConfig(random)
	c.features |= webhook
	if kind.withOutage {
		c = c.byDefault()
		c.features &^= approval
	}
	c.punctual, c.startTime = true, oneOf[seconds](random, 5, 15, 30, 45)
	s := newStory(c)
	tell := func(words string) {
		if err := s.tell(words); err != nil {
			panic(err) // a mistake in this file
		}
	}
	tell(oneOf(random, leaders...))
	events := eventsAroundADrain(random, s.ours.replicas, kind.withFaults)
	if kind.withOutage {
		events = slices.Insert(events, random.IntN(len(events)+1), oneOf(random, outageActions...).name)
	}
	for _, event := range events {
		for event == anyAction {
			if a := &actions[random.IntN(len(actions))]; s.picks(random, a) {
				event = a.name
			}
		}
		tell(fmt.Sprintf("%s +%ds", event, random.IntN(oneOf(random, 10, 60, 150))))
	}
	line := s.String()
	s.settle(nil)
	if kind.withFaults {
		s.end(nil)
	} else {
		s.judgeLoss()
	}
	r.add(line, &s)
}

// judgeLoss is P15, for a story in which etcd is healthy.
func (s *story) judgeLoss() {
	w := &s.ours
	isPromised := w.group() != installedOtherwise && !w.five
	if isPromised && w.lostQuorum && !s.twin.lostQuorum && !w.lostBesideOutage {
		w.violate(losesNoMore, nobody, "only etcdroll loses the quorum, "+w.lostBeside)
	}
}

// leaders are the words that make each of three members the leader, long before anything else happens.
var leaders = []string{"election election settle", "", "election settle"}

const (
	anyAction = "?"
	noAction  = ""
)

// eventsAroundADrain has one or two drains, and often a new template or a blind function, in any order.
func eventsAroundADrain(random *rand.Rand, replicas int, withFaults bool) []string {
	drainOf := func(names string) string {
		return fmt.Sprintf("%s-%d", oneOf(random, strings.Fields(names)...), random.IntN(replicas))
	}
	const ofOneNode = "kubectl karpenter autoscaler eks-update spot spot"
	var events []string
	switch random.IntN(4) {
	case 0: // the new template selects another pool, and comes within a minute of the drain
		pair := []string{"apply-placement", drainOf("drain-pool eks-deletion-pool")}
		first := random.IntN(2)
		events = append(events, fmt.Sprintf("%s +%ds %s", pair[first], random.IntN(int(minute)), pair[1-first]))
	case 1:
		events = append(events, drainOf("eks-deletion"), oneOf(random, noAction, "apply-good"))
	default:
		events = append(events, drainOf(ofOneNode), oneOf(random, noAction, drainOf(ofOneNode)))
		events = append(events, oneOf(random, noAction, "apply-good", "apply-good", "apply-minor"))
	}
	if random.IntN(3) == 0 {
		events = append(events, oneOf(random, barredNames...)+"-"+oneOf(random, "once", "90s", "30m", "30m"))
	}
	if withFaults {
		events = append(events, anyAction, anyAction)
	}
	random.Shuffle(len(events), func(i, j int) { events[i], events[j] = events[j], events[i] })
	if withFaults && random.IntN(4) == 0 { // a drain meets a fault that Kubernetes does not show, and then a reading is lost
		events = slices.Insert(events, 0, drainOf("cut-off-ready"))
		events = append(events, oneOf(random, barredNames...)+"-"+oneOf(random, "once", "20s", "30m"))
	}
	return slices.DeleteFunc(events, func(event string) bool { return event == noAction })
}

func oneOf[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }
