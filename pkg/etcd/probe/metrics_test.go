package probe

import (
	"crypto/tls"
	"io"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"
	"testing/iotest"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
)

const peerMetrics = `# TYPE etcd_network_active_peers gauge
etcd_network_active_peers{Local="a1",Remote="b2"} 1
etcd_network_active_peers{Local="a1",Remote="c3"} 0
etcd_network_active_peers{Local="a1",Remote="ffffffffffffffff"} 2
etcd_network_disconnected_peers_total{Local="a1",Remote="c3"} 1
`

func TestActivePeersAreReadFromTheMetrics(t *testing.T) {
	for name, c := range map[string]struct {
		metrics io.Reader
		want    []snapshot.ID
	}{
		"two of three":        {strings.NewReader(peerMetrics), []snapshot.ID{0xb2, 1<<64 - 1}},
		"none":                {strings.NewReader(`etcd_network_active_peers{Local="a1",Remote="b2"} 0`), []snapshot.ID{}},
		"etcd lacks the line": {strings.NewReader("etcd_server_has_leader 1\n"), nil},
		"another member's":    {strings.NewReader(strings.ReplaceAll(peerMetrics, "a1", "a2")), nil},
		"no number":           {strings.NewReader(peerMetrics + `etcd_network_active_peers{Local="a1",Remote="d4"} yes`), nil},
		"the text breaks off": {io.MultiReader(strings.NewReader(peerMetrics), iotest.ErrReader(io.ErrUnexpectedEOF)), nil},
	} {
		if got := parseMetrics(c.metrics, 0xa1).activePeers; !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: %#v, want %#v", name, got, c.want)
		}
	}
}

func TestTheMetricsAreAskedOnlyFromTheVerifiedMember(t *testing.T) {
	var requests atomic.Int32
	serve := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		_, _ = io.WriteString(w, peerMetrics)
	})
	ca := newAuthority(t, "ca")
	member := httptest.NewUnstartedServer(serve)
	member.TLS = &tls.Config{Certificates: []tls.Certificate{ca.issue(t, "member", inOneHour(), "etcd-0.example")}}
	member.StartTLS()
	defer member.Close()
	named := func(name string) etcd.Endpoint {
		return etcd.Endpoint{Address: member.Listener.Addr().String(), TLS: &tls.Config{RootCAs: ca.pool(), ServerName: name}}
	}
	other := httptest.NewServer(serve)
	defer other.Close()
	redirecting := httptest.NewServer(http.RedirectHandler(other.URL, http.StatusFound))
	defer redirecting.Close()
	for name, e := range map[string]etcd.Endpoint{"another name": named("etcd-1.example"), "a redirect": {Address: redirecting.Listener.Addr().String()}} {
		if got := readMetrics(t.Context(), e, 0xa1).activePeers; got != nil || requests.Load() > 0 {
			t.Errorf("%s: %v after %d requests", name, got, requests.Load())
		}
	}
	if got := readMetrics(t.Context(), named("etcd-0.example"), 0xa1).activePeers; len(got) != 2 {
		t.Errorf("the member: %v", got)
	}
}

func TestTheMemoryIsReadFromTheMetrics(t *testing.T) {
	const heap = "go_memstats_heap_alloc_bytes 1.5e+07\ngo_memstats_next_gc_bytes 2e+07\n"
	for text, want := range map[string]snapshot.Memory{
		heap + "go_gc_gogc_percent 100\nprocess_resident_memory_bytes 5e+07": {Heap: 15e6, HeapGoal: 20e6, GCPercent: 100, Resident: 50e6},
		heap + "go_gc_gogc_percent 1.8446744073709552e+19":                   {Heap: 15e6, HeapGoal: 20e6, GCPercent: -1},
		"go_memstats_heap_alloc_bytes NaN\ngo_memstats_next_gc_bytes -5":     {},
	} {
		if got := parseMetrics(strings.NewReader(text), 0xa1).memory; got != want {
			t.Errorf("%s: %+v", text, got)
		}
	}
}
