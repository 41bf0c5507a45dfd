package rehearsal

import (
	"regexp"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	resources "k8s.io/component-helpers/resource"

	"github.com/etcdroll/etcdroll/internal/lookup"
)

// A ResourceQuota may refuse the pod only because it is one more. But its refusal also shows how much is left, and so
// whether the member's new pod would fit once the old one is gone.

// annotationGrowth has what the new pod needs beyond the old one, in the names and the form of a quota's refusal.
const annotationGrowth = "etcdroll.dev/growth"

func (b *builder) noteGrowth(pod *corev1.PodTemplateSpec) {
	limitsOf := func(spec *corev1.PodSpec) corev1.ResourceList {
		return resources.PodLimits(&corev1.Pod{Spec: *spec}, resources.PodResourcesOptions{ExcludeOverhead: true})
	}
	growth := map[string]string{}
	for name, amount := range beyond(requestsOf(b.template), requestsOf(&b.Pod.Spec)) {
		growth[string(name)], growth["requests."+string(name)] = amount.String(), amount.String()
	}
	for name, amount := range beyond(limitsOf(b.template), limitsOf(&b.Pod.Spec)) {
		growth["limits."+string(name)] = amount.String()
	}
	var list []string
	for _, name := range lookup.SortedKeys(growth) {
		list = append(list, name+"="+growth[name])
	}
	if len(list) > 0 {
		pod.Annotations[annotationGrowth] = strings.Join(list, ",")
	}
}

var quotaRefusal = regexp.MustCompile(`exceeded quota: (\S+), requested: \S+, used: (\S+), limited: (\S+)`)

// beyondQuota says what the quota lacks for the member's new pod; "" if the refusal does not show a lack.
func beyondQuota(pod *corev1.PodTemplateSpec, refusal string) string {
	parts := quotaRefusal.FindStringSubmatch(refusal)
	if parts == nil {
		return ""
	}
	growth, used, limited := amountsIn(pod.Annotations[annotationGrowth]), amountsIn(parts[2]), amountsIn(parts[3])
	for _, name := range lookup.SortedKeys(limited) {
		left := limited[name]
		left.Sub(used[name])
		if more, grows := growth[name]; grows && more.Cmp(left) > 0 {
			return "the new pod needs " + more.String() + " more of " + name + ", and ResourceQuota " + parts[1] + " has " + left.String() + " left"
		}
	}
	return ""
}

func amountsIn(list string) map[string]resource.Quantity {
	amounts := map[string]resource.Quantity{}
	for entry := range strings.SplitSeq(list, ",") {
		name, text, _ := strings.Cut(entry, "=")
		if amount, err := resource.ParseQuantity(text); err == nil {
			amounts[name] = amount
		}
	}
	return amounts
}
