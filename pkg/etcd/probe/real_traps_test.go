package probe

import (
	"net/http"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
)

// The findings V2Entries and SnapshotNeeded rest on this. Each start is a version and its extra flags.
func TestRealEtcdCrashesOnOldLogEntriesUntilASnapshot(t *testing.T) {
	for name, test := range map[string]struct {
		starts  []string
		crashes bool
	}{
		"v2":               {[]string{"v3.5.35 --enable-v2", "v3.6"}, true},
		"v2, cured":        {[]string{"v3.5.35 --enable-v2", "v3.5.35 --snapshot-count=1", "v3.6"}, false},
		"two minor":        {[]string{"v3.5.35", "v3.6", "v3.7"}, true},
		"two minor, cured": {[]string{"v3.5.35", "v3.6 --snapshot-count=1", "v3.7"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			first := strings.Fields(test.starts[0])
			c := startCluster(t, []string{etcdBinary(t, first[0])}, nil, first[1:]...)
			m := c.members[0]
			usual := slices.Clone(m.flags[:len(m.flags)-len(first[1:])])
			for n, start := range test.starts[1:] {
				c.awaitServing(t, test.starts[n])
				m.signal(t, syscall.SIGTERM)
				_, _ = m.cmd.Process.Wait()
				words := strings.Fields(start)
				m.binary, m.flags = etcdBinary(t, words[0]), slices.Concat(usual, words[1:])
				m.start(t)
			}
			if !test.crashes {
				c.awaitServing(t, test.starts[len(test.starts)-1])
				return
			}
			eventually(t, func() bool {
				log, _ := os.ReadFile(m.log)
				return strings.Contains(string(log), "panic")
			}, "etcd does not crash")
		})
	}
}

// awaitServing also asks for /health, as a monitor does, and checks what the probe says about snapshots.
func (c *realCluster) awaitServing(t *testing.T, start string) {
	t.Helper()
	want := map[bool]snapshot.Answer{true: snapshot.Yes, false: snapshot.No}[strings.Contains(start, "snapshot-count")]
	eventually(t, func() bool {
		m := c.probe(t, etcd.Credentials{}).Members[0]
		hasSettled := strings.HasPrefix(start, "v3.5") || strings.HasPrefix(start, "v"+m.StorageFormat) && m.StorageFormat != ""
		return m.Read == snapshot.Yes && m.MadeSnapshot == want && hasSettled
	}, "%s does not serve, or reports other snapshots", start)
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+c.endpoints[0].Address+"/health", nil)
	mustSucceed(t, err)
	answer, err := new(http.Transport{DisableKeepAlives: true}).RoundTrip(request)
	mustSucceed(t, err)
	mustSucceed(t, answer.Body.Close())
}
