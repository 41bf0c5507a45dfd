package probe

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
)

func withEachEtcd(t *testing.T, test func(t *testing.T, binary string)) {
	versions, paths := etcdBinaries(t)
	for _, version := range versions {
		t.Run(version, func(t *testing.T) { test(t, paths[version]) })
	}
}

func (m *realMember) file(name string) string {
	return filepath.Join(filepath.Dir(m.log), "data/member", name)
}

func (m *realMember) end(t *testing.T) {
	m.signal(t, syscall.SIGTERM)
	_ = m.cmd.Wait() // it ends by the signal
}

func (c *realCluster) diagnose(t *testing.T) diagnosis.Cluster {
	hashes, r := newPatientProber().Hashes(t.Context(), c.endpoints, etcd.Credentials{}), c.probe(t, etcd.Credentials{})
	s := snapshot.Snapshot{Set: snapshot.Set{Name: "etcd", Replicas: len(c.members)}, Members: r.Members, Commit: r.Commit, Alarms: r.Alarms}
	for range c.members {
		s.Pods = append(s.Pods, snapshot.Pod{Exists: true})
	}
	return diagnosis.Join(diagnosis.Facts{Snapshot: s, Hashes: hashes})
}

func TestRealHashesNameOnlyTheDamagedMember(t *testing.T) {
	withEachEtcd(t, func(t *testing.T, binary string) {
		c := startCluster(t, threeTimes(binary), nil)
		c.waitUntilHealthy(t, etcd.Credentials{})
		kv := c.newAdminClient(t, etcd.Credentials{}).kv
		load, stop := context.WithCancel(t.Context())
		var writer sync.WaitGroup
		writer.Go(func() {
			for i := 0; load.Err() == nil; i++ {
				if put, err := kv.Put(t.Context(), fmt.Sprint("key", i%20), "value"); err == nil && i%100 == 0 {
					_, _ = kv.Compact(t.Context(), put.Header.Revision)
				}
			}
		})
		const looks = 10
		compared := 0
		for range looks {
			d := c.diagnose(t)
			if found := d.Findings(); len(found) > 0 {
				t.Errorf("healthy members under writes and compactions: %v", found)
			}
			if d.Replacing(0).Compared {
				compared++
			}
		}
		if t.Logf("%d of %d looks under load have compared the members", compared, looks); compared < looks/2 {
			t.Error("that is too few")
		}
		stop()
		writer.Wait()

		// Each member caches a hash of its latest revision, and then the leader's file changes.
		put, err := kv.Put(t.Context(), "balance", "GOOD-VALUE")
		mustSucceed(t, err)
		_, err = kv.Compact(t.Context(), put.Header.Revision, clientv3.WithCompactPhysical())
		mustSucceed(t, err)
		leader := c.members[leaderOf(t, c.waitUntilHealthy(t, etcd.Credentials{}))]
		var found []diagnosis.Finding
		eventually(t, func() bool { // etcd may have yet to write the page
			overwrite(t, leader.file("snap/db"), "GOOD-VALUE", "EVIL")
			found = c.diagnose(t).Findings()
			return len(found) > 0
		}, "the damage is not found")
		if len(found) != 1 || found[0].Subject != leader.name || found[0].Cause != diagnosis.Damaged {
			t.Errorf("%s is damaged, but: %v", leader.name, found)
		}
	})
}

// overwrite changes a file in place, so that a running member sees it.
func overwrite(t *testing.T, name, old, with string) {
	data, err := os.ReadFile(name)
	mustSucceed(t, err)
	file, err := os.OpenFile(name, os.O_WRONLY, 0)
	mustSucceed(t, err)
	defer file.Close()
	for at := range data {
		if bytes.HasPrefix(data[at:], []byte(old)) {
			_, err := file.WriteAt([]byte(with), int64(at))
			mustSucceed(t, err)
		}
	}
}

// failure starts the member, which must end by itself, and reads its log.
func (m *realMember) failure(t *testing.T, flags ...string) (diagnosis.Failure, string) {
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	log, _ := exec.CommandContext(ctx, m.binary, append(append(flags, m.flags...), "--log-level=info")...).CombinedOutput()
	return diagnosis.ReadLog(string(log)), string(log[max(0, len(log)-1500):])
}

func TestRealDamageIsRecognisedInTheLog(t *testing.T) {
	page := os.Getpagesize()
	fill := func(from, to int, with byte) func([]byte) []byte {
		return func(data []byte) []byte {
			copy(data[from:], bytes.Repeat([]byte{with}, to-from))
			return data
		}
	}
	cut := func(length int) func([]byte) []byte { return func(data []byte) []byte { return data[:length] } }
	swap := func(old, with string) func([]byte) []byte {
		return func(data []byte) []byte { return bytes.ReplaceAll(data, []byte(old), []byte(with)) }
	}
	withEachEtcd(t, func(t *testing.T, binary string) {
		c := startCluster(t, threeTimes(binary), nil, "--snapshot-count=20")
		id := c.waitUntilHealthy(t, etcd.Credentials{}).Members[2].ID
		kv := c.newAdminClient(t, etcd.Credentials{}).kv
		for i := range 50 {
			_, err := kv.Put(t.Context(), fmt.Sprintf("key%02d", i), strings.Repeat("value", 100))
			mustSucceed(t, err)
		}
		// A leader remembers what a member has confirmed only within its term.
		if r := c.waitUntilHealthy(t, etcd.Credentials{}); leaderOf(t, r) == 2 {
			mustSucceed(t, newPatientProber().MoveLeader(t.Context(), c.endpoints[2], etcd.Credentials{}, r.Members[0].ID))
			c.waitUntilHealthy(t, etcd.Credentials{})
		}
		m, sound := c.members[2], filepath.Join(t.TempDir(), "sound")
		m.end(t)
		const db, wal = "snap/db", "wal/0000000000000000-0000000000000000.wal"
		mustSucceed(t, os.Truncate(m.file(wal), 1<<20)) // the rest is unused
		mustSucceed(t, os.CopyFS(sound, os.DirFS(m.file(""))))
		for name, damage := range map[string]struct {
			file   string
			change func([]byte) []byte // nil deletes the file
			want   diagnosis.Kind
		}{
			"no data":                     {"", nil, diagnosis.Empty},
			"no WAL":                      {"wal", nil, diagnosis.Empty},
			"no database":                 {db, nil, diagnosis.Unreadable},
			"an empty database":           {db, cut(0), diagnosis.Unreadable},
			"a database of one page":      {db, cut(page), diagnosis.Unreadable},
			"a truncated database":        {db, cut(4 * page), diagnosis.Unreadable},
			"zeros in the meta pages":     {db, fill(0, 2*page, 0), diagnosis.Unreadable},
			"zeros in the other pages":    {db, fill(2*page, 1<<20, 0), diagnosis.Unreadable},
			"noise in the other pages":    {db, fill(2*page, 1<<20, 0x5a), diagnosis.Unreadable},
			"a record that is no key":     {db, swap("\x0a\x05key07", "\xff\xff\xff\xff\xff\xff\xff"), diagnosis.Unreadable},
			"a member that is no JSON":    {db, swap(`{"id":`, `?"id":`), diagnosis.Unreadable},
			"an empty WAL":                {wal, cut(0), diagnosis.Unreadable},
			"noise at the start of a WAL": {wal, fill(0, 64, 0x5a), diagnosis.Unreadable},
			"a changed entry in the WAL":  {wal, swap("key07", "KEY07"), diagnosis.Unreadable},
		} {
			if name == "a member that is no JSON" && strings.HasSuffix(t.Name(), "/v3.5.24") {
				continue // this patch keeps running, so there is no error to read
			}
			if damage.change == nil {
				mustSucceed(t, os.RemoveAll(m.file(damage.file)))
			} else {
				data, err := os.ReadFile(m.file(damage.file))
				mustSucceed(t, err)
				mustSucceed(t, os.WriteFile(m.file(damage.file), damage.change(data), 0o600))
			}
			if got, log := m.failure(t); got.Kind != damage.want {
				t.Errorf("%s: %+v, want kind %d:\n%s", name, got, damage.want, log)
			}
			mustSucceed(t, os.RemoveAll(m.file("")))
			mustSucceed(t, os.CopyFS(m.file(""), os.DirFS(sound)))
		}
		for _, flag := range []string{"--no-such-flag", "--heartbeat-interval=900", "--auto-compaction-retention=soon"} {
			if got, log := m.failure(t, flag); got.Kind.IsOfData() || got.Error == "" {
				t.Errorf("%s: %+v:\n%s", flag, got, log)
			}
		}
		eventually(t, func() bool {
			return newPatientProber().Administer(t.Context(), c.endpoints[0], etcd.Credentials{}, &pb.MemberRemoveRequest{ID: uint64(id)}) == nil
		}, "the member is not removed")
		if got, log := m.failure(t); got.Kind != diagnosis.Rejected || got.Revision != 51 {
			t.Errorf("after the removal: %+v:\n%s", got, log)
		}
	})
}
