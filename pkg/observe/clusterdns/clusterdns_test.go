package clusterdns

import (
	"net"
	"net/netip"
	"reflect"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// zone is what a name server knows.
type zone struct {
	addresses      map[string]string // by the name of the pod, separated by spaces
	ttl            uint32            // of addresses
	soa            string            // the owner of the SOA record; "" for none
	soaTTL, minTTL uint32
	change         func(*dnsmessage.Message) // spoils an answer
}

func (z zone) answer(query dnsmessage.Message) dnsmessage.Message {
	q := query.Questions[0]
	m := dnsmessage.Message{Header: dnsmessage.Header{ID: query.ID, Response: true}, Questions: query.Questions}
	for text := range strings.FieldsSeq(z.addresses[strings.TrimSuffix(q.Name.String(), ".peers.db.svc.example.test.")]) {
		record := dnsmessage.Resource{Header: dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class, TTL: z.ttl}}
		switch ip := netip.MustParseAddr(text); {
		case ip.Is4() && q.Type == dnsmessage.TypeA:
			record.Body = &dnsmessage.AResource{A: ip.As4()}
		case ip.Is6() && q.Type == dnsmessage.TypeAAAA:
			record.Body = &dnsmessage.AAAAResource{AAAA: ip.As16()}
		default:
			continue
		}
		m.Answers = append(m.Answers, record)
	}
	if len(m.Answers) == 0 && z.soa != "" {
		owner := dnsmessage.MustNewName(z.soa)
		m.RCode = dnsmessage.RCodeNameError
		m.Authorities = []dnsmessage.Resource{{Header: dnsmessage.ResourceHeader{Name: owner, Class: q.Class, TTL: z.soaTTL},
			Body: &dnsmessage.SOAResource{NS: owner, MBox: owner, MinTTL: z.minTTL}}}
	}
	if z.change != nil {
		z.change(&m)
	}
	return m
}

func listen(t *testing.T) (net.PacketConn, Resolver) {
	t.Helper()
	conn, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn, Resolver{Server: conn.LocalAddr().String(), Domain: "example.test"}
}

func (z zone) serve(t *testing.T) Resolver {
	conn, resolver := listen(t)
	go func() {
		for packet := make([]byte, 512); ; {
			n, from, err := conn.ReadFrom(packet)
			var query dnsmessage.Message
			if err != nil || query.Unpack(packet[:n]) != nil {
				return
			}
			answer := z.answer(query)
			packed, _ := answer.Pack()
			_, _ = conn.WriteTo(packed, from)
		}
	}()
	return resolver
}

func pod(name, ip string) *corev1.Pod {
	return &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "db"}, Spec: corev1.PodSpec{Hostname: name, Subdomain: "peers"}, Status: corev1.PodStatus{PodIP: ip}}
}

// patiently is Resolve without its timeout, which a busy machine can exceed.
func patiently(t *testing.T, z zone, pods ...*corev1.Pod) snapshot.DNS {
	return z.serve(t).resolve(t.Context(), pods)
}

func TestEachNameIsComparedWithTheAddressOfItsPod(t *testing.T) {
	z := zone{addresses: map[string]string{"right": "10.0.0.1", "old": "10.0.0.9", "both": "10.0.0.9 10.0.0.3", "dual": "10.0.0.4 fd00::4"}}
	got := patiently(t, z, pod("right", "10.0.0.1"), pod("old", "10.0.0.2"), pod("both", "10.0.0.3"), pod("dual", "fd00::4"), pod("unknown", "10.0.0.5"), pod("right", ""), nil)
	current, old := snapshot.Name{Current: snapshot.Yes}, snapshot.Name{Current: snapshot.No, Address: "10.0.0.9"}
	if want := []snapshot.Name{current, old, old, current, {}, {}, {}}; !reflect.DeepEqual(got.Names, want) {
		t.Errorf("%+v", got.Names)
	}
}

func TestTheCacheTimeIsTheFullTTL(t *testing.T) {
	const domain = "example.test."
	for name, c := range map[string]struct {
		zone
		seconds time.Duration
	}{
		"a cache has counted the TTL down":      {zone{ttl: 2, soa: domain, soaTTL: 30, minTTL: 30}, 30},
		"the default of CoreDNS":                {zone{ttl: 1, soa: domain, soaTTL: 5, minTTL: 5}, 5},
		"a cache on the node shortens refusals": {zone{ttl: 2, soa: domain, soaTTL: 5, minTTL: 30}, 30},
		"the cache limits a long TTL":           {zone{ttl: 2, soa: domain, soaTTL: 30, minTTL: 3600}, 30},
		"a long TTL":                            {zone{ttl: 2, soa: domain, soaTTL: 120, minTTL: 120}, 120},
		"addresses live longer than refusals":   {zone{ttl: 60, soa: domain, soaTTL: 5, minTTL: 5}, 60},
		"an SOA record of six hours":            {zone{ttl: 2, soa: domain, soaTTL: 21600, minTTL: 300}, 120},
		"no SOA record":                         {zone{ttl: 2}, 0},
		"no SOA record, but a long TTL":         {zone{ttl: 60}, 60},
		"the SOA record of the internet":        {zone{ttl: 2, soa: ".", soaTTL: 86400, minTTL: 86400}, 0},
	} {
		c.addresses = map[string]string{"etcd-0": "10.0.0.1"}
		if got := patiently(t, c.zone, pod("etcd-0", "10.0.0.1")).CacheTime; got != c.seconds*time.Second {
			t.Errorf("%s: %s, want %d s", name, got, c.seconds)
		}
	}
}

func TestWithoutAUsableAnswerNothingIsKnown(t *testing.T) {
	etcd, known := pod("etcd-0", "10.0.0.1"), map[string]string{"etcd-0": "10.0.0.1"}
	_, silent := listen(t)
	for name, got := range map[string]snapshot.DNS{
		"no pod has a name":       patiently(t, zone{soa: "example.test.", soaTTL: 5}, etcd),
		"the answer to another":   patiently(t, zone{addresses: known, change: func(m *dnsmessage.Message) { m.ID++ }}, etcd),
		"a truncated answer":      patiently(t, zone{addresses: known, change: func(m *dnsmessage.Message) { m.Truncated = true }}, etcd),
		"the queries are dropped": silent.Resolve(t.Context(), []*corev1.Pod{etcd}),
		"there is no name server": Resolver{}.Resolve(t.Context(), []*corev1.Pod{etcd}),
	} {
		if !reflect.DeepEqual(got, snapshot.DNS{Names: []snapshot.Name{{}}}) {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestServerAndDomainComeFromResolvConf(t *testing.T) {
	for text, want := range map[string]Resolver{
		"search db.svc.k8s.example svc.k8s.example k8s.example\nnameserver 10.96.0.10\nnameserver 10.96.0.11\noptions ndots:5\n": {"10.96.0.10:53", "k8s.example"},
		"search svc.svc.cluster.local svc.cluster.local. svc.corp.example\nnameserver fd00::a":                                   {"[fd00::a]:53", "cluster.local"},
		"search db.svc.k8s.example svc.k8s.example\nnameserver fd00::a":                                                          {"[fd00::a]:53", "k8s.example"},
		"# nameserver 10.0.0.1\nnameserver\nnameserver nonsense\n":                                                               {"", "cluster.local"},
	} {
		if got := parseConfig(text); got != want {
			t.Errorf("%q: %+v", text, got)
		}
	}
}
