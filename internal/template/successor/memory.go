package successor

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// These are far below what etcd or any other container needs, and far above a size whose unit is wrong or missing.
const (
	leastForEtcd   = 4 << 20
	leastForOthers = 64 << 10
)

// hopelessMemory needs no metrics, so it also judges files.
func (c *comparison) hopelessMemory() {
	for _, f := range newFlaws(memoryFlaws(c.next), memoryFlaws(c.old)) {
		if podspec.IsAutoscaled(c.old.Pod.Meta.Annotations) {
			c.warn("the pod may not start without the Vertical Pod Autoscaler: %s", f.what)
			continue
		}
		c.conflict(snapshot.CodeMemoryTooLow, f.kind, "the new %s cannot start: %s", c.pod(), f.what)
		c.latest().SafeWay = "raise the limit, or correct the unit: Mi is mebibytes, and m is a thousandth of a byte"
	}
}

func memoryFlaws(m podspec.Member) (flaws []flaw) {
	for _, c := range m.Containers() {
		least, limit, request := int64(leastForOthers), c.Resources.Limits.Memory(), c.Resources.Requests.Memory()
		if c == m.Etcd.Container {
			least = leastForEtcd
		}
		switch {
		case limit.IsZero():
		case limit.Value() < least:
			flaws = append(flaws, flaw{what: fmt.Sprintf("container %s has a memory limit of %s", c.Name, limit)})
		case request.Cmp(*limit) > 0:
			flaws = append(flaws, flaw{kind: "request", what: fmt.Sprintf("container %s requests %s of memory, above the limit of %s", c.Name, request, limit)})
		}
	}
	return flaws
}

// memory checks a lowered limit against what the member needs with its real data and clients. Only the live heap is
// evidence: Go can collect its garbage earlier, and the kernel can drop the pages of the mapped database.
func (c *comparison) memory() {
	limit, present := memoryLimit(c.next), memoryLimit(c.old)
	if limit.Cmp(*present) >= 0 || !c.Member(c.index).Reached {
		return
	}
	if podspec.IsAutoscaled(c.old.Pod.Meta.Annotations) {
		c.notChecked("the memory limit, which the Vertical Pod Autoscaler sets")
		return
	}
	c.ReadMetrics()
	used := c.Member(c.index).Memory
	switch live := liveHeap(used, c.old); {
	case live == 0 && slices.Contains(c.Reported, string(snapshot.CodeMemoryTooLow)): // one lost answer must not end a refusal
		c.conflict(snapshot.CodeMemoryTooLow, "", "the memory limit of %s instead of %s was below the live heap of a member, and the metrics of %s cannot be read now",
			limit, limitInWords(present), c.pod())
	case live == 0:
		c.notChecked("the lower memory limit, because no metrics show the live heap")
	case limit.Value() < live:
		c.conflict(snapshot.CodeMemoryTooLow, "", "the new %s would have a memory limit of %s instead of %s, and its live heap is about %dMi, without garbage and mapped files",
			c.pod(), limit, limitInWords(present), mebibytes(live))
	case limit.Value() < max(used.Resident, used.HeapGoal):
		c.warn("the new memory limit of %s is below the %dMi that %s takes with garbage and mapped files, so keep GOMEMLIMIT below it",
			limit, mebibytes(max(used.Resident, used.HeapGoal)), c.pod())
	}
}

func mebibytes(bytes int64) int64 { return (bytes-1)>>20 + 1 }

func limitInWords(limit *resource.Quantity) string {
	if limit.Value() == math.MaxInt64 {
		return "none"
	}
	return limit.String()
}

// memoryLimit is the lower one of etcd's container and the whole pod.
func memoryLimit(m podspec.Member) *resource.Quantity {
	limit := resource.NewQuantity(math.MaxInt64, resource.BinarySI)
	for _, r := range []*corev1.ResourceRequirements{&m.Etcd.Container.Resources, m.Spec().Resources} {
		if r != nil && !r.Limits.Memory().IsZero() && r.Limits.Memory().Cmp(*limit) < 0 {
			limit = r.Limits.Memory()
		}
	}
	return limit
}

// liveHeap is what has survived the last garbage collection; 0 if that is unknown. etcd does not report it, but Go
// plans the next collection for GOGC percent more. GOMEMLIMIT can only bring that forward, which gives too little here.
func liveHeap(used snapshot.Memory, m podspec.Member) int64 {
	percent := used.GCPercent
	if percent == 0 {
		percent, _ = strconv.ParseInt(cmp.Or(m.Pod.Environment(m.Etcd.Container)["GOGC"], "100"), 10, 32)
	}
	if percent <= 0 { // off, or from a Secret
		return 0
	}
	return min(used.Heap, int64(float64(used.HeapGoal)/(1+float64(percent)/100)))
}
