package rehearsal

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// The function may not read LimitRanges. It takes their defaults from the member's pod, and their rules from a refusal,
// which lists each rule that the pod breaks.

// rule is one number of a LimitRange.
type rule struct {
	kind  string
	scope corev1.LimitType
	name  corev1.ResourceName
}

// The kinds of rule, as the fields of a LimitRange are called.
const (
	ruleMin   = "min"
	ruleMax   = "max"
	ruleRatio = "maxLimitRequestRatio"
)

// key is the name of the rule in rollout.Trial.Bounds.
func (r rule) key() string { return r.kind + "." + string(r.scope) + "." + string(r.name) }

// breach is a rule that a refusal names.
type breach struct {
	rule
	bound resource.Quantity
	lacks string // "limit" or "request", if the refusal says that there is none
	words string
}

var brokenRule = regexp.MustCompile(`(?:(min|max)imum (\S+) usage|([\w./-]+) max limit to request ratio)` +
	` per (Container|Pod) is (\d+(?:\.\d+)?\w*)(?:\.\s+No (limit|request) is specified|, but no (limit) is specified)?`)

func breachesIn(refusal string) (list []breach) {
	for _, parts := range brokenRule.FindAllStringSubmatch(refusal, -1) {
		broken := rule{parts[1], corev1.LimitType(parts[4]), corev1.ResourceName(parts[2] + parts[3])}
		if parts[3] != "" {
			broken.kind = ruleRatio
		}
		if bound, err := resource.ParseQuantity(parts[5]); err == nil {
			list = append(list, breach{broken, bound, parts[6] + parts[7], parts[0]})
		}
	}
	return list
}

// annotationDeclared has the resources that the template declares, because the pod's own differ from them.
const annotationDeclared = "etcdroll.dev/resources"

type declared struct {
	Containers map[string]corev1.ResourceRequirements `json:"containers"`
	Pod        corev1.ResourceRequirements            `json:"pod"`
}

func (b *builder) noteDeclared() {
	d := declared{
		Containers: map[string]corev1.ResourceRequirements{},
		Pod:        corev1.ResourceRequirements{Requests: requestsOf(b.template), Limits: limitsOf(b.template)},
	}
	for _, c := range slices.Concat(b.template.Containers, b.template.InitContainers) {
		d.Containers[c.Name] = corev1.ResourceRequirements{Requests: withDefaults(c.Resources), Limits: c.Resources.Limits}
	}
	if text, err := json.Marshal(d); err == nil {
		b.extra.Annotations[annotationDeclared] = string(text)
	}
}

// inSuccessor says how the member's new pod breaks the rule too; "" if it is not known to.
func (b breach) inSuccessor(pod *corev1.PodTemplateSpec) string {
	var d declared
	if json.Unmarshal([]byte(pod.Annotations[annotationDeclared]), &d) != nil {
		return ""
	}
	isComplete := true // otherwise a default of the LimitRange may add to the sums
	for _, name := range lookup.SortedKeys(d.Containers) {
		r := d.Containers[name]
		if how := b.in(r); how != "" && b.scope == corev1.LimitTypeContainer {
			return b.words + ", and container " + name + " has " + how
		}
		needed := r.Requests
		if b.kind == ruleRatio {
			needed = r.Limits
		}
		isComplete = isComplete && hasResource(needed, b.name)
	}
	isCertain := isComplete || b.kind == ruleMax || b.lacks != ""
	if how := b.in(d.Pod); how != "" && b.scope == corev1.LimitTypePod && isCertain {
		return b.words + ", and the new pod has " + how
	}
	return ""
}

// in says what of these resources breaks the rule; "" if nothing.
func (b breach) in(r corev1.ResourceRequirements) string {
	request, hasRequest := r.Requests[b.name]
	limit, hasLimit := r.Limits[b.name]
	switch {
	case b.lacks == "limit" && !hasLimit, b.lacks == "request" && !hasRequest:
		return "no " + b.lacks
	case b.kind == ruleMin && hasRequest && request.Cmp(b.bound) < 0, b.kind == ruleMax && request.Cmp(b.bound) > 0:
		return "a request of " + request.String()
	case b.kind == ruleMax && limit.Cmp(b.bound) > 0:
		return "a limit of " + limit.String()
	case b.kind == ruleRatio && hasLimit && exceedsRatio(limit.MilliValue(), request.MilliValue(), b.bound.MilliValue()):
		return fmt.Sprintf("a limit of %s for a request of %s", &limit, &request)
	}
	return ""
}

// exceedsRatio rounds as Kubernetes does. The ratio is in thousandths.
func exceedsRatio(limit, request, ratio int64) bool {
	return request == 0 || float64(limit)/float64(request)*1000 > float64(ratio)
}

func hasResource(list corev1.ResourceList, name corev1.ResourceName) bool {
	_, has := list[name]
	return has
}

// defaulted matches a part of the annotation in which Kubernetes lists what a LimitRange has added to a pod.
var defaulted = regexp.MustCompile(`[:;] ([^:;]+) (request|limit) for (?:init )?container ([^;]+)`)

// withNamespaceDefaults returns the template with the defaults that the member's present pod has got.
func withNamespaceDefaults(template *corev1.PodSpec, member *corev1.Pod) *corev1.PodSpec {
	requests, limits := corev1.ResourceList{}, corev1.ResourceList{}
	for _, parts := range defaulted.FindAllStringSubmatch(member.Annotations["kubernetes.io/limit-ranger"], -1) {
		c := podspec.ContainerNamed(&member.Spec, parts[3])
		for text := range strings.SplitSeq(parts[1], ", ") {
			switch name := corev1.ResourceName(text); {
			case c == nil:
			case parts[2] == "limit":
				limits[name] = c.Resources.Limits[name]
			default:
				requests[name] = c.Resources.Requests[name]
			}
		}
	}
	spec := template.DeepCopy()
	for _, c := range podspec.ContainersOf(spec) {
		r := &c.Resources
		r.Requests, r.Limits = merged(requests, withDefaults(*r)), merged(limits, r.Limits)
	}
	return spec
}
