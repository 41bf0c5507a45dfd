package plugin

import (
	"context"
	"sync"

	"k8s.io/client-go/util/workqueue"
)

// This file keeps a look at many StatefulSets from growing faster than their number.

// atOnce is how many StatefulSets a command looks at together. Each look mostly waits for the API server.
const atOnce = 32

// MapAtOnce is lookup.Map for a function that sends requests. After Ctrl-C these fail at once, so each item still gets
// its value.
func MapAtOnce[T, V any](list []T, value func(T) V) []V {
	values := make([]V, len(list))
	workqueue.ParallelizeUntil(context.Background(), atOnce, len(list), func(i int) { values[i] = value(list[i]) })
	return values
}

// ForOneLook returns the same cluster, in which Shared reads each thing once. A command that watches needs a new one for
// each look.
func (c *Cluster) ForOneLook() *Cluster {
	other := *c
	other.shared = &sync.Map{}
	return &other
}

// Shared reads what is the same for each StatefulSet of the namespace, such as the list of its Services. The caller must
// not change the result.
func Shared[V any](c *Cluster, what string, read func() (V, error)) (V, error) {
	if c.shared == nil {
		return read()
	}
	once, _ := c.shared.LoadOrStore([2]string{c.Namespace, what}, sync.OnceValues(read))
	return once.(func() (V, error))()
}
