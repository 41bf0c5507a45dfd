package observe

import (
	"context"
	"reflect"
	"slices"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// addMetrics reads the metrics of the members, unless that has been done.
func (s *Observation) addMetrics(ctx context.Context) {
	if s.readMetrics != nil {
		s.readMetrics(ctx)
		s.readMetrics = nil
	}
}

// dependsOnConnections decides as if no member were connected to another, and as if all were. Worse data never allows
// more (invariant I6), so if both decisions are the same, the metrics cannot change it.
func dependsOnConnections(o roll.Observed) bool {
	o.Members = slices.Clone(o.Members)
	everyone := lookup.Map(o.Members, func(m snapshot.Member) snapshot.ID { return m.ID })
	decideWith := func(peers []snapshot.ID) roll.Decision {
		for i := range o.Members {
			o.Members[i].ActivePeers = peers
		}
		return roll.Next(o)
	}
	return !reflect.DeepEqual(decideWith([]snapshot.ID{}), decideWith(everyone))
}
