package evidence

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/situation"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

// hashesLast spares the members while a command looks again and again.
const hashesLast = 5 * time.Minute

// Comparison remembers the hashes of one StatefulSet, because a member applies no write while it hashes its database.
// The zero value has none.
type Comparison struct {
	hashes map[snapshot.ID]snapshot.Hash
	of     []string // the alarms, and the members that were asked
	at     time.Time
}

// circumstances lists what may bring other data with it. A member that restarts reads its files anew.
func circumstances(c diagnosis.Cluster) (list []string) {
	for _, r := range c.Hashable() {
		list = append(list, fmt.Sprint(r.Entry.ID, r.Pod.UID, r.Pod.Started.Unix()))
	}
	for _, a := range c.Alarms {
		list = append(list, fmt.Sprint(a))
	}
	return list
}

// Covers says that no member and no alarm has come since the comparison. One that has gone changes nobody's data.
func (c *Comparison) Covers(now diagnosis.Cluster) bool {
	isNew := func(fact string) bool { return !slices.Contains(c.of, fact) }
	return !c.at.IsZero() && !slices.ContainsFunc(circumstances(now), isNew)
}

// Age is the time since the last member has answered.
func (c *Comparison) Age() time.Duration { return time.Since(c.at) }

// hasher is a call that only the plugin makes.
type hasher interface {
	Hashes(ctx context.Context, endpoints []etcd.Endpoint, login etcd.Credentials) map[snapshot.ID]snapshot.Hash
}

// Renew makes each voter of the leader's cluster read its whole database.
func (c *Comparison) Renew(ctx context.Context, now diagnosis.Cluster, o *observe.Observation) {
	connection := o.Connection()
	voters := lookup.Map(now.Hashable(), func(r diagnosis.Row) etcd.Endpoint { return connection.Endpoints[r.Index] })
	if api, canHash := connection.API.(hasher); canHash {
		c.hashes = api.Hashes(ctx, voters, connection.Login)
	}
	c.of, c.at = circumstances(now), time.Now()
}

// AddTo lets the diagnosis see the hashes.
func (c *Comparison) AddTo(e *situation.Evidence) { e.Hashes = c.hashes }

// onSuspicion returns nil unless members that run may have different data.
func (c *Comparison) onSuspicion(ctx context.Context, e situation.Evidence, o *observe.Observation) map[snapshot.ID]snapshot.Hash {
	if o == nil {
		return nil
	}
	now := e.Join(o.Object, o.Observed)
	if !now.CopiesMayDiffer() && o.MismatchToken() == "" {
		return nil
	}
	if !c.Covers(now) || c.Age() >= hashesLast {
		c.Renew(ctx, now, o)
	}
	return c.hashes
}
