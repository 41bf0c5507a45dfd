package rehearsal

import (
	"regexp"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/etcdroll/etcdroll/internal/lookup"
)

// A ResourceQuota may refuse the pod only because it is one more. But its refusal also shows how much is left, and so
// whether a smaller pod would fit, and whether the member's new pod would fit once the old one is gone.

// annotationGrowth has what the new pod needs beyond the old one, in the names and the form of a quota's refusal. An
// amount can be 0 or negative, and still be too much for a quota that is overdrawn.
const annotationGrowth = "etcdroll.dev/growth"

// quotaSettles is how long a quota may still count the pod of the Job before. Kubernetes tries again to create the pod
// after 1, 3, 7 and 15 seconds.
const quotaSettles = 20 * time.Second

func (b *builder) noteGrowth() {
	growth, held := usageOf(b.successor), usageOf(&b.Pod.Spec)
	for name, amount := range growth {
		amount.Sub(held[name])
		growth[name] = amount
	}
	b.extra.Annotations[annotationGrowth] = growth.String()
}

// usageOf returns what a quota counts for a pod.
func usageOf(spec *corev1.PodSpec) amounts {
	usage := amounts{}
	if len(spec.Containers) == 0 { // the member has no pod
		return usage
	}
	usage["pods"], usage["count/pods"] = resource.MustParse("1"), resource.MustParse("1")
	for name, amount := range beyond(requestsOf(spec), nil) {
		usage[string(name)], usage[requestsKey(name)] = amount, amount
	}
	for name, amount := range beyond(limitsOf(spec), nil) {
		usage[limitsKey(name)] = amount
	}
	return usage
}

func requestsKey(name corev1.ResourceName) string { return "requests." + string(name) }
func limitsKey(name corev1.ResourceName) string   { return "limits." + string(name) }

const exceededQuota = "exceeded quota: "

var quotaRefusal = regexp.MustCompile(exceededQuota + `(\S+), requested: \S+, used: (\S+), limited: (\S+)`)

// leftInQuota has only what the pod has exceeded.
func leftInQuota(refusal string) (quota string, left amounts) {
	parts := quotaRefusal.FindStringSubmatch(refusal)
	if parts == nil {
		return "", nil
	}
	used, left := amountsIn(parts[2]), amountsIn(parts[3])
	for name, amount := range left {
		amount.Sub(used[name])
		left[name] = amount
	}
	return parts[1], left
}

// beyondQuota says what the quota lacks for the member's new pod; "" if the refusal does not show a lack.
func beyondQuota(pod *corev1.PodTemplateSpec, refusal string) string {
	growth := amountsIn(pod.Annotations[annotationGrowth])
	quota, left := leftInQuota(refusal)
	for _, name := range lookup.SortedKeys(left) {
		more, needs := growth[name]
		switch rest := left[name]; {
		case !needs, more.Cmp(rest) <= 0:
		case rest.Sign() < 0:
			rest.Neg()
			return "ResourceQuota " + quota + " is exceeded by " + rest.String() + " of " + name +
				", so the member would get no new pod"
		default:
			return "the new pod needs " + more.String() + " more of " + name + ", and ResourceQuota " + quota +
				" has " + rest.String() + " left"
		}
	}
	return ""
}

// roomIn returns what the quota has left; nil if no smaller pod would help.
func roomIn(refusal string) amounts {
	_, left := leftInQuota(refusal)
	room := amounts{}
	for _, name := range divisible {
		for _, key := range []string{string(name), requestsKey(name)} {
			if amount, exceeded := left[key]; exceeded && amount.Sign() >= 0 {
				room[requestsKey(name)] = amount
				delete(left, key)
			}
		}
		if amount, exceeded := left[limitsKey(name)]; exceeded && amount.Cmp(leastForHelper[name]) >= 0 {
			room[limitsKey(name)] = amount
			delete(left, limitsKey(name))
		}
	}
	if len(left) > 0 {
		return nil
	}
	return room
}

// amounts are quantities by name. As text, they have the form of a quota's refusal: pods=1,limits.memory=1Gi.
type amounts map[string]resource.Quantity

func amountsIn(list string) amounts {
	all := amounts{}
	for entry := range strings.SplitSeq(list, ",") {
		name, text, _ := strings.Cut(entry, "=")
		if amount, err := resource.ParseQuantity(text); err == nil {
			all[name] = amount
		}
	}
	return all
}

func (a amounts) String() string {
	var list []string
	for _, name := range lookup.SortedKeys(a) {
		amount := a[name]
		list = append(list, name+"="+amount.String())
	}
	return strings.Join(list, ",")
}
