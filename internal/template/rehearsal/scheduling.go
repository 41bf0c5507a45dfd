package rehearsal

import (
	"cmp"
	"regexp"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// This file chooses the place of the pod, and the next one if the scheduler finds no node. Growth is tried only on the
// member's node, because on any other the new pod needs its whole requests.

const (
	annotationPlace      = "etcdroll.dev/place"
	annotationVolumeTerm = "etcdroll.dev/volume-term"
	// annotationNeedsAddress says that the member leaves the host's network, so that its restart frees no address.
	annotationNeedsAddress = "etcdroll.dev/needs-address"
)

// The places of the pod.
const (
	placeStays    = "stays"     // on the member's node, which has met all that the template asks for
	placeMayStay  = "may-stay"  // there too, with the growth of the requests and with new rules about other pods
	placeMustMove = "must-move" // on any node that the new pod could use, with its whole requests
	placeMoves    = "moves"     // the same, after the member's node has turned the pod away
	placeGuest    = "guest"     // on another node, without requests: the member can stay, but its node takes no further pod
)

func (b *builder) choosePlace(pod *corev1.PodSpec, wanted, growth corev1.ResourceList) string {
	switch {
	case !holdsNode(b.Pod), b.Node != nil && !nodeAccepts(b.Node, pod, wanted):
		return placeMustMove
	case b.Earlier.Place != "" && b.Earlier.PodUID == string(b.Pod.UID):
		return b.Earlier.Place
	case len(growth) > 0, b.hasNewPodRules():
		return placeMayStay
	}
	return placeStays
}

// ownNodeAgainAfter ends the wait for another node, because the member's own may have got room meanwhile.
const ownNodeAgainAfter = 10 * time.Minute

func (r *reading) judgeUnscheduled() Result {
	c, place := podspec.ConditionOf(r.pod, corev1.PodScheduled), r.template().Annotations[annotationPlace]
	if c.Reason != corev1.PodReasonUnschedulable {
		return Result{State: Running, Words: cmp.Or(c.Message, "the pod is not scheduled yet")}
	}
	words := obstacle(r.template(), c.Message)
	lacksSlot, lacksResources := strings.Contains(words, "Too many pods"), strings.Contains(words, "Insufficient ")
	onOwnNode := place == placeStays || place == placeMayStay
	// The member needs less of its node than this pod does.
	needsLess := place == placeStays || onOwnNode && r.template().Annotations[annotationPadded] != ""
	switch {
	case r.placeIsOutdated():
		return placeOutdated()
	case needsLess && lacksResources, onOwnNode && lacksSlot && !lacksResources:
		return ownNodeIsFull()
	case onOwnNode:
		return Result{State: Undecided, Words: "the new pod does not fit on the member's node", place: placeMoves}
	case place == placeGuest:
		return noRoomForGuest(words)
	case place == placeMoves && r.Now.Sub(r.pod.CreationTimestamp.Time) >= ownNodeAgainAfter:
		return Result{State: Failed, Words: words}
	}
	return Result{State: WaitsForNode, Words: words}
}

func ownNodeIsFull() Result {
	return Result{State: Undecided, Words: "the member's node has no room for the extra pod", place: placeGuest}
}

func noRoomForGuest(why string) Result {
	return Result{State: Skipped, Words: "no node has room for the extra pod (" + why + ")"}
}

// noFreeAddress has the words of host-local, the VPC CNI of AWS, Cilium, Azure CNI and Terway, in this order. Any other
// failure of the network may meet the member's new pod too.
var noFreeAddress = regexp.MustCompile(`(?i)no IP addresses available|failed to assign an IP address` +
	`|range is full|no more IPs available|no available address|not enough IPs available` +
	`|no eni can handle the allocation|timed out waiting for ip allocated|allocate IP timeout`)

// judgeLackOfAddress is for a node that the scheduler has chosen, because it does not count addresses. A member that
// stays frees the address for its new pod. One that moves needs a free one, as this pod does.
func (r *reading) judgeLackOfAddress(words string) Result {
	notes := r.template().Annotations
	switch place := notes[annotationPlace]; {
	case triesNewNode(place), notes[annotationNeedsAddress] != "":
		return Result{State: Stuck, Words: words}
	case r.placeIsOutdated():
		return placeOutdated()
	case place == placeGuest:
		return noRoomForGuest(words)
	}
	return ownNodeIsFull()
}

// noteVolumeTerm records that the pod's node affinity stands for the member's volume, of which the scheduler knows nothing.
func (b *builder) noteVolumeTerm(templateSelectsNodes bool) {
	words := "cannot use the member's volume"
	if templateSelectsNodes {
		words = "didn't match Pod's node affinity/selector or " + words
	}
	b.extra.Annotations[annotationVolumeTerm] = words
}

var (
	byNodeAffinity = regexp.MustCompile(`didn't match Pod's node affinity/selector|didn't satisfy plugin\(s\) \[NodeAffinity\]`)
	// aboutPreemption says nothing about the new pod, which may have a priority.
	aboutPreemption = regexp.MustCompile(` (no new claims to deallocate, )?preemption: .*`)
)

// obstacle has the scheduler's words as they apply to the member's new pod.
func obstacle(pod *corev1.PodTemplateSpec, message string) string {
	if words := pod.Annotations[annotationVolumeTerm]; words != "" {
		message = byNodeAffinity.ReplaceAllLiteralString(message, words)
	}
	return aboutPreemption.ReplaceAllString(message, "")
}
