package rehearsal

import (
	"math"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// This file divides one resource among the containers, within the bounds that refusals have shown. Each container gets
// the least that it needs, and the rest goes to the main one first. Amounts are in bytes, or in thousandths of a CPU.

func resourceList(cpu, memory, storage string) corev1.ResourceList {
	return corev1.ResourceList{
		corev1.ResourceCPU:              resource.MustParse(cpu),
		corev1.ResourceMemory:           resource.MustParse(memory),
		corev1.ResourceEphemeralStorage: resource.MustParse(storage),
	}
}

// The limits for a container that cannot have its own. If a low one proves too low, the next Job has the ample one.
var (
	leastForHelper = resourceList("50m", "32Mi", "1Mi")
	leastForEtcd   = resourceList("50m", "64Mi", "256Mi") // it allocates two WAL files of 64 MB
	ample          = resourceList("500m", "256Mi", "256Mi")
)

const unbounded = math.MaxInt64 / 4

// share is the part of one container.
type share struct {
	*corev1.Container
	limit, request int64

	isLimited bool  // otherwise its limit stays unset, and a default may apply
	isGuessed bool  // the member would get a default, whose amount is unknown
	wish      int64 // the limit that it gets if there is room
	enough    int64 // the limit that cannot be the cause of a failure
}

// division has the shares of one resource, that of the main container first.
type division struct {
	name   corev1.ResourceName
	shares []*share
	roomy  bool
	// guesses says that a container gets a limit even if the member leaves it to a default.
	guesses bool

	least, most int64 // for each container
	ratio       int64 // of a container's limit to its request, in thousandths; 0 if there is none
	podRatio    int64
	podLeast    int64

	limitRoom, requestRoom int64 // for their sums
	memberLimit            int64 // a quota that has not refused yet may have just this much left
	requests               int64 // the sum that the place and the LimitRange call for
}

func (d *division) amount(q resource.Quantity) int64 {
	if d.name == corev1.ResourceCPU {
		return q.MilliValue()
	}
	return q.Value()
}

func (d *division) quantity(amount int64) resource.Quantity {
	if d.name == corev1.ResourceCPU {
		return *resource.NewMilliQuantity(amount, resource.DecimalSI)
	}
	return *resource.NewQuantity(amount, resource.BinarySI)
}

func (b *builder) newDivision(name corev1.ResourceName, bounds amounts, helpers []string, reserved resource.Quantity) *division {
	d := &division{name: name, roomy: b.Earlier.Roomy, memberLimit: unbounded}
	bound := func(key string, otherwise int64) int64 {
		if q, known := bounds[key]; known {
			return d.amount(q)
		}
		return otherwise
	}
	ofContainer := func(kind string) string { return rule{kind, corev1.LimitTypeContainer, name}.key() }
	ofPod := func(kind string) string { return rule{kind, corev1.LimitTypePod, name}.key() }
	ratio, podRatio := bounds[ofContainer(ruleRatio)], bounds[ofPod(ruleRatio)]
	d.ratio, d.podRatio = ratio.MilliValue(), podRatio.MilliValue()
	d.least, d.most = bound(ofContainer(ruleMin), 0), bound(ofContainer(ruleMax), unbounded)
	d.limitRoom = min(bound(limitsKey(name), unbounded), bound(ofPod(ruleMax), unbounded))
	d.requestRoom = min(bound(requestsKey(name), unbounded), bound(ofPod(ruleMax), unbounded))
	d.podLeast = bound(ofPod(ruleMin), 0)
	d.requests = max(d.amount(reserved), d.podLeast)
	if d.podRatio > 0 && d.requestRoom < unbounded {
		d.limitRoom = min(d.limitRoom, limitFor(d.requestRoom, d.podRatio))
	}
	if limit, has := limitsOf(b.successor)[name]; has && !d.roomy {
		d.memberLimit = d.amount(limit)
	}
	if whole := b.extra.Spec.Resources; whole != nil && hasResource(whole.Limits, name) { // only this limit is counted
		d.most, d.limitRoom, d.memberLimit = min(d.most, d.amount(whole.Limits[name])), unbounded, unbounded
	}
	// A ratio refuses a container without a limit. That must show first, because the member's pod would be refused too.
	hasRatio := d.ratio > 0 || d.podRatio > 0
	d.guesses = d.limitRoom < unbounded || hasRatio && bound(boundRefusedAgain, 0) > 0

	for i := range b.extra.Spec.Containers {
		c := &b.extra.Spec.Containers[i]
		switch {
		case slices.Contains(helpers, c.Name):
			d.shares = append(d.shares, d.helperShare(c))
		case c.Name == b.main:
			d.shares = slices.Insert(d.shares, 0, d.ownShare(c, b.asInSuccessor(b.member.Etcd.Container.Name), leastForEtcd))
		default:
			d.shares = append(d.shares, d.ownShare(c, b.asInSuccessor(c.Name), leastForHelper))
		}
	}
	return d
}

func (b *builder) asInSuccessor(container string) corev1.ResourceRequirements {
	return podspec.ContainerNamed(b.successor, container).Resources
}

// helperShare keeps the 0 unless a LimitRange forbids it.
func (d *division) helperShare(c *corev1.Container) *share {
	s := &share{Container: c, isLimited: hasResource(c.Resources.Limits, d.name) || d.guesses}
	if s.isLimited && (d.least > 0 || d.ratio > 0) {
		s.wish = d.allowed(d.amount(leastForHelper[d.name]))
		if runsCode(c) && d.name != corev1.ResourceEphemeralStorage {
			s.enough = d.allowed(d.amount(ample[d.name]))
		}
		if d.roomy {
			s.wish = max(s.wish, s.enough)
		}
	}
	d.setLimit(s, s.wish)
	if d.ratio > 0 { // the complaint about a request of 0 would hide that about a missing limit
		s.request = max(s.request, 1)
	}
	return s
}

// ownShare is for a container that stands for one of the template.
func (d *division) ownShare(c *corev1.Container, real corev1.ResourceRequirements, least corev1.ResourceList) *share {
	s := &share{Container: c, isLimited: true}
	limit, isKnown := merged(real.Limits, c.Resources.Limits)[d.name]
	switch {
	case isKnown:
		s.wish = d.allowed(d.amount(limit))
	case d.guesses:
		s.wish, s.isGuessed = d.allowed(d.amount(ample[d.name])), true
	default:
		s.isLimited = false
	}
	if runsCode(c) {
		s.enough = s.wish
	}
	floor := min(s.wish, d.allowed(d.amount(least[d.name])))
	if d.roomy {
		floor = max(floor, s.enough)
	}
	d.setLimit(s, floor)
	if !s.isLimited && d.ratio > 0 { // only the member's own request is known to suit the default limit
		s.request = d.amount(real.Requests[d.name])
	}
	return s
}

func (d *division) allowed(amount int64) int64 { return max(d.least, min(amount, d.most)) }

// setLimit also gives the share the lowest request that goes with this limit.
func (d *division) setLimit(s *share, limit int64) {
	s.limit, s.request = limit, max(d.least, requestFor(limit, d.ratio))
}

func requestFor(limit, ratio int64) int64 {
	if ratio == 0 {
		return 0
	}
	request := limit * 1000 / ratio
	for request < limit && exceedsRatio(limit, request, ratio) {
		request++
	}
	return request
}

// limitFor is the highest limit that goes with a request. It stays one unit below, so that rounding cannot cross it.
func limitFor(request, ratio int64) int64 { return max(request, request*ratio/1000-1) }

func (d *division) sums() (limits, requests int64) {
	for _, s := range d.shares {
		limits, requests = limits+s.limit, requests+s.request
	}
	return limits, requests
}

func (d *division) fits() bool {
	limits, requests := d.sums()
	return limits <= d.limitRoom && requests <= d.requestRoom
}

// apply gives out the rest, and writes the shares into the pod. It returns the containers that may have too little.
func (d *division) apply() (cut []string) {
	if !d.fits() && d.shares[0].isLimited { // it is the only one left
		d.setLimit(d.shares[0], min(d.shares[0].limit, d.allowed(d.amount(leastForHelper[d.name]))))
	}
	d.raiseLimits()
	d.raiseRequests()
	for _, s := range d.shares {
		r := &s.Resources
		if s.isLimited && d.differs(r.Limits, s.limit) {
			put(&r.Limits, d.name, d.quantity(s.limit))
		}
		// Without a request, Kubernetes would take the limit or a default, and a quota would count that.
		isCounted := s.isLimited || d.requestRoom < unbounded && d.ratio == 0
		if (isCounted || s.request > 0) && d.differs(r.Requests, s.request) {
			put(&r.Requests, d.name, d.quantity(s.request))
		}
		if s.limit < s.enough || s.isGuessed && runsCode(s.Container) {
			cut = append(cut, s.Name)
		}
	}
	return cut
}

func (d *division) differs(list corev1.ResourceList, amount int64) bool {
	return !hasResource(list, d.name) || d.amount(list[d.name]) != amount
}

func (d *division) raiseLimits() {
	room := d.limitRoom
	if limits, _ := d.sums(); limits <= d.memberLimit {
		room = min(room, d.memberLimit)
	}
	for _, s := range d.shares {
		limits, requests := d.sums()
		limit := min(s.wish, s.limit+room-limits)
		if left := d.requestRoom - requests; d.ratio > 0 && requestFor(limit, d.ratio) > s.request+left {
			limit = limitFor(s.request+left, d.ratio)
		}
		if limit > s.limit {
			d.setLimit(s, limit)
		}
	}
	// A container that was left out may have brought the member up to the minimum for a pod.
	if limits, _ := d.sums(); limits < d.podLeast && d.shares[0].isLimited {
		d.setLimit(d.shares[0], d.allowed(d.shares[0].limit+d.podLeast-limits))
	}
}

// raiseRequests first returns to each container what it had, which suits a default limit too.
func (d *division) raiseRequests() {
	limits, _ := d.sums()
	wanted := min(max(d.requests, requestFor(limits, d.podRatio)), d.requestRoom)
	raise := func(s *share, to int64) {
		if s.isLimited && s.limit > 0 {
			to = min(to, s.limit)
		}
		_, requests := d.sums()
		s.request = max(s.request, min(to, s.request+wanted-requests))
	}
	for _, s := range d.shares {
		if !s.isLimited || s.limit > 0 {
			raise(s, d.amount(s.Resources.Requests[d.name]))
		}
	}
	for _, s := range d.shares {
		if s.limit > 0 {
			raise(s, s.limit)
		}
	}
	if main := d.shares[0]; !main.isLimited {
		raise(main, d.most)
	}
}
