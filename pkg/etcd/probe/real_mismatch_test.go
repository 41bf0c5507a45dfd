package probe

import (
	"context"
	"encoding/binary"
	"flag"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

var healthyProbes = flag.Int("healthy-probes", 300, "how often healthy members are probed under load")

// keepWriting writes until the test ends, with this pause after each write.
func (c *realCluster) keepWriting(t *testing.T, pause time.Duration) {
	kv := c.newAdminClient(t, etcd.Credentials{}).kv
	load, stop := context.WithCancel(t.Context())
	var writer sync.WaitGroup
	writer.Go(func() {
		for i := 0; load.Err() == nil; i++ {
			_, _ = kv.Put(load, fmt.Sprint("load", i%20), "value")
			time.Sleep(pause)
		}
	})
	t.Cleanup(func() { stop(); writer.Wait() })
}

// decideAgainAndAgain lets the function probe and decide before the first step of a rollout. No step is carried out.
func (c *realCluster) decideAgainAndAgain(t *testing.T, probes int) (interruptions, suspicions, confirmations int) {
	p := newPatientProber()
	p.MetricsOnDemand = true
	var record rollout.Record
	var first, last snapshot.Sample
	start := time.Now()
	for i := range probes {
		r := p.Probe(t.Context(), c.endpoints, etcd.Credentials{})
		if last = r.Members[0].Last; i == 0 {
			first = last
		}
		o := roll.Observed{Snapshot: snapshotOf(r), Record: record}
		o.Now, o.Budget.Read = o.Now.Add(time.Since(start)), snapshot.Yes
		withoutUpgrade(r)(&o.Snapshot)
		d := roll.Next(o)
		if d.Disruption() != roll.InterruptsNothing {
			interruptions++
		}
		if d.Write != nil {
			record = rollout.Record{UID: o.Set.UID, Seq: d.Write.Record.Seq, Mismatch: d.Write.Record.Mismatch}
		}
		if record.Mismatch.Confirmed {
			confirmations++
		} else if record.Mismatch != (rollout.Mismatch{}) {
			suspicions++
		}
	}
	t.Logf("%d probes at %.0f writes a second: %d interruptions, %d with a suspicion, %d with a confirmed difference",
		probes, float64(last.Revision-first.Revision)/time.Since(start).Seconds(), interruptions, suspicions, confirmations)
	return interruptions, suspicions, confirmations
}

// Case ET-16 in test/checks/cases.
func TestRealHealthyMembersUnderLoadShowNoDifference(t *testing.T) {
	c := startCluster(t, threeTimes(etcdBinary(t, "v3.6")), nil)
	c.waitUntilHealthy(t, etcd.Credentials{})
	c.keepWriting(t, 0)
	if interruptions, _, confirmations := c.decideAgainAndAgain(t, *healthyProbes); interruptions == 0 || confirmations > 0 {
		t.Error("a busy cluster must roll, and no difference may be confirmed")
	}
}

// Case ET-16 in test/checks/cases.
func TestRealLostWritesUnderLoadStopNoMember(t *testing.T) {
	c := startCluster(t, threeTimes(etcdBinary(t, "v3.6")), nil)
	if r := c.waitUntilHealthy(t, etcd.Credentials{}); leaderOf(t, r) == 1 {
		mustSucceed(t, newPatientProber().MoveLeader(t.Context(), c.endpoints[1], etcd.Credentials{}, r.Members[0].ID))
		c.waitUntilHealthy(t, etcd.Credentials{})
	}
	victim, kv := c.members[1], c.newAdminClient(t, etcd.Credentials{}).kv
	victim.end(t)
	for i := range 200 {
		_, err := kv.Put(t.Context(), fmt.Sprint("lost", i), "value")
		mustSucceed(t, err)
	}
	// A member skips the entries up to its consistent index. bbolt stores the value right after the key.
	const key = "consistent_index"
	skipTo := c.probe(t, etcd.Credentials{}).Commit
	overwrite(t, victim.file("snap/db"), key, string(binary.BigEndian.AppendUint64([]byte(key), skipTo)))
	victim.start(t)
	eventually(t, func() bool {
		m := c.probe(t, etcd.Credentials{}).Members
		return m[1].Read == snapshot.Yes && m[1].Last.Applied == m[0].Last.Applied && m[0].Last.Revision-m[1].Last.Revision == 200
	}, "%s has not lost 200 writes", victim.name)

	c.keepWriting(t, 10*time.Millisecond)
	if interruptions, _, confirmations := c.decideAgainAndAgain(t, 100); interruptions > 0 || confirmations == 0 {
		t.Error("no member may be interrupted, and the difference must be confirmed")
	}
}
