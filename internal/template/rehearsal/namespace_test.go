package rehearsal

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	resources "k8s.io/component-helpers/resource"
)

// namespace plays the admission of Kubernetes for LimitRanges and quotas, with its words. It shares no code with the package.
type namespace struct {
	limits     []corev1.LimitRangeItem
	used, hard corev1.ResourceList
}

// create returns the pod as it is stored, or a refusal.
func (n namespace) create(spec corev1.PodSpec) (*corev1.Pod, string) {
	pod := &corev1.Pod{Spec: *spec.DeepCopy()}
	var broken, defaults []string
	for _, containers := range [][]corev1.Container{pod.Spec.Containers, pod.Spec.InitContainers} {
		for i := range containers {
			c := &containers[i]
			fillIn(&c.Resources.Requests, c.Resources.Limits)
			for _, item := range n.limits {
				if item.Type != corev1.LimitTypeContainer {
					continue
				}
				requests := slices.Concat(fillIn(&c.Resources.Requests, item.DefaultRequest),
					fillIn(&c.Resources.Requests, item.Default), fillIn(&c.Resources.Requests, item.Min))
				for kind, names := range map[string][]string{"request": requests, "limit": fillIn(&c.Resources.Limits, item.Default)} {
					if len(names) > 0 {
						defaults = append(defaults, strings.Join(names, ", ")+" "+kind+" for container "+c.Name)
					}
				}
				broken = append(broken, brokenRules(item, c.Resources)...)
			}
			for name, limit := range c.Resources.Limits {
				if limit.Cmp(c.Resources.Requests[name]) < 0 {
					return nil, "invalid: the " + string(name) + " request of " + c.Name + " is above its limit"
				}
			}
		}
	}
	pod.Annotations = map[string]string{"kubernetes.io/limit-ranger": "LimitRanger plugin set: " + strings.Join(defaults, "; ")}
	for _, item := range n.limits {
		if item.Type == corev1.LimitTypePod {
			broken = append(broken, brokenRules(item, sumsOf(pod))...)
		}
	}
	if len(broken) > 0 {
		return nil, `pods "x" is forbidden: [` + strings.Join(broken, ", ") + "]"
	}
	return pod, n.quotaRefusal(pod)
}

func fillIn(list *corev1.ResourceList, from corev1.ResourceList) (added []string) {
	if *list == nil {
		*list = corev1.ResourceList{}
	}
	for name, amount := range from {
		if _, has := (*list)[name]; !has {
			(*list)[name], added = amount, append(added, string(name))
		}
	}
	return added
}

func sumsOf(pod *corev1.Pod) corev1.ResourceRequirements {
	limits := corev1.ResourceList{}
	var runAlone []corev1.Container // in these tests, no such init container follows a sidecar
	for i, c := range slices.Concat(pod.Spec.Containers, pod.Spec.InitContainers) {
		if i >= len(pod.Spec.Containers) && c.RestartPolicy == nil {
			runAlone = append(runAlone, c)
			continue
		}
		for name, amount := range c.Resources.Limits.DeepCopy() {
			amount.Add(limits[name])
			limits[name] = amount
		}
	}
	for _, c := range runAlone {
		for name, amount := range c.Resources.Limits {
			if sum, has := limits[name]; !has || amount.Cmp(sum) > 0 {
				limits[name] = amount
			}
		}
	}
	if whole := pod.Spec.Resources; whole != nil {
		maps.Copy(limits, whole.Limits)
	}
	return corev1.ResourceRequirements{Requests: resources.PodRequests(pod, resources.PodResourcesOptions{}), Limits: limits}
}

func brokenRules(item corev1.LimitRangeItem, r corev1.ResourceRequirements) (list []string) {
	for name, bound := range item.Min {
		if request := r.Requests[name]; request.Cmp(bound) < 0 {
			list = append(list, fmt.Sprintf("minimum %s usage per %s is %s, but request is %s", name, item.Type, &bound, &request))
		}
	}
	for name, bound := range item.Max {
		start := fmt.Sprintf("maximum %s usage per %s is %s", name, item.Type, &bound)
		if limit, has := r.Limits[name]; !has {
			list = append(list, start+".  No limit is specified")
		} else if limit.Cmp(bound) > 0 {
			list = append(list, start+", but limit is "+limit.String())
		}
	}
	for name, bound := range item.MaxLimitRequestRatio {
		start := fmt.Sprintf("%s max limit to request ratio per %s is %s, but ", name, item.Type, &bound)
		switch request, limit := r.Requests[name], r.Limits[name]; {
		case request.IsZero():
			list = append(list, start+"no request is specified or request is 0")
		case limit.IsZero():
			list = append(list, start+"no limit is specified or limit is 0")
		case float64(limit.MilliValue())/float64(request.MilliValue())*1000 > float64(bound.MilliValue()):
			list = append(list, start+"provided ratio is higher")
		}
	}
	return list
}

// counted is what a quota counts for this many such pods.
func counted(pod *corev1.Pod, times int64) corev1.ResourceList {
	list := corev1.ResourceList{"pods": resource.MustParse("1")}
	for name, amount := range sumsOf(pod).Requests {
		list["requests."+name] = amount
	}
	for name, amount := range sumsOf(pod).Limits {
		list["limits."+name] = amount
	}
	for name, amount := range list {
		list[name] = *resource.NewMilliQuantity(amount.MilliValue()*times, amount.Format)
	}
	return list
}

func (n namespace) quotaRefusal(pod *corev1.Pod) string {
	var requested, used, limited []string
	for _, key := range slices.Sorted(maps.Keys(n.hard)) {
		kind, name, _ := strings.Cut(string(key), ".")
		for _, c := range slices.Concat(pod.Spec.Containers, pod.Spec.InitContainers) {
			list := map[string]corev1.ResourceList{"requests": c.Resources.Requests, "limits": c.Resources.Limits}[kind]
			if _, has := list[corev1.ResourceName(name)]; !has && name != "" {
				return "failed quota: q: must specify " + string(key) + " for: " + c.Name
			}
		}
		amount, before, hard := counted(pod, 1)[key], n.used[key], n.hard[key]
		if !amount.IsZero() && before.MilliValue()+amount.MilliValue() > hard.MilliValue() {
			requested = append(requested, string(key)+"="+amount.String())
			used, limited = append(used, string(key)+"="+before.String()), append(limited, string(key)+"="+hard.String())
		}
	}
	if len(requested) == 0 {
		return ""
	}
	return fmt.Sprintf(`pods "x" is forbidden: exceeded quota: q, requested: %s, used: %s, limited: %s`,
		strings.Join(requested, ","), strings.Join(used, ","), strings.Join(limited, ","))
}
