// Package clusterdns asks the cluster's DNS what the names of pods resolve to, and how long its answers are cached.
// It sends its own queries, because the resolver of Go does not return TTLs.
package clusterdns

import (
	"context"
	"crypto/rand"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/net/dns/dnsmessage"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// timeout is short, because each step waits this long if a NetworkPolicy drops the queries.
const timeout = 500 * time.Millisecond

// longestZoneTTL limits what an SOA record can say about addresses. Some zones give it hours, and their addresses seconds.
const longestZoneTTL = 2 * time.Minute

// Resolver asks one name server. The zero value asks none.
type Resolver struct {
	Server string // host:port
	Domain string // of the cluster, such as cluster.local
}

// OfThisPod returns the resolver that the kubelet has configured for this pod.
func OfThisPod() Resolver {
	text, _ := os.ReadFile("/etc/resolv.conf") // without it, no name resolves, and the gate waits out its bound
	return parseConfig(string(text))
}

// parseConfig takes the first name server of a resolv.conf, and the domain from its first search path,
// NAMESPACE.svc.DOMAIN.
func parseConfig(text string) Resolver {
	r := Resolver{Domain: "cluster.local"}
	for line := range strings.Lines(text) {
		switch words := strings.Fields(line); {
		case len(words) < 2:
		case words[0] == "nameserver" && r.Server == "":
			if ip, err := netip.ParseAddr(words[1]); err == nil {
				r.Server = netip.AddrPortFrom(ip, 53).String()
			}
		case words[0] == "search":
			if _, domain, found := strings.Cut(words[1], ".svc."); found {
				r.Domain = strings.TrimSuffix(domain, ".")
			}
		}
	}
	return r
}

// Resolve asks for the names of the pods under their governing Service. Pods may be nil. It returns no error,
// because a missing answer is a result too.
func (r Resolver) Resolve(ctx context.Context, pods []*corev1.Pod) snapshot.DNS {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return r.resolve(ctx, pods)
}

func (r Resolver) resolve(ctx context.Context, pods []*corev1.Pod) snapshot.DNS {
	dns := snapshot.DNS{Names: make([]snapshot.Name, len(pods))}
	ttls := make([]time.Duration, len(pods))
	var all sync.WaitGroup
	for i, pod := range pods {
		if pod != nil && pod.Spec.Subdomain != "" {
			all.Go(func() { dns.Names[i], ttls[i] = r.resolvePod(ctx, pod) })
		}
	}
	all.Wait()
	// Only a server that knows a pod is the cluster's DNS. The TTLs of any other say nothing.
	if i := slices.IndexFunc(dns.Names, func(n snapshot.Name) bool { return n.Current != snapshot.Unknown }); i >= 0 {
		// Without the zone's TTL, that of an address matters only if it exceeds what the gate assumes.
		if zone, seen := r.zoneTTL(ctx, pods[i]), slices.Max(ttls); zone > 0 || seen > guard.AssumedDNSCache {
			dns.CacheTime = max(zone, seen)
		}
	}
	return dns
}

// resolvePod compares the answer for the name of the pod with its address.
func (r Resolver) resolvePod(ctx context.Context, pod *corev1.Pod) (name snapshot.Name, ttl time.Duration) {
	own, err := netip.ParseAddr(pod.Status.PodIP)
	if err != nil {
		return name, 0
	}
	kind := dnsmessage.TypeA
	if own.Is6() {
		kind = dnsmessage.TypeAAAA
	}
	for _, record := range r.ask(ctx, r.fullName(pod.Spec.Hostname, pod), kind).Answers {
		var address netip.Addr
		switch body := record.Body.(type) {
		case *dnsmessage.AResource:
			address = netip.AddrFrom4(body.A)
		case *dnsmessage.AAAAResource:
			address = netip.AddrFrom16(body.AAAA)
		default:
			continue
		}
		ttl = max(ttl, seconds(record.Header.TTL))
		if address != own { // also next to the right one: a client may dial the wrong one first
			name = snapshot.Name{Current: snapshot.No, Address: address.String()}
		} else if name.Current == snapshot.Unknown {
			name.Current = snapshot.Yes
		}
	}
	return name, ttl
}

// zoneTTL finds the full TTL. The answer for a pod does not show it, because a cache counts its TTL down. So zoneTTL
// asks for a name that no cache has seen. The refusal has the zone's SOA record, whose TTL is how long a cache may
// remember that a pod had no address. A cache on the node can shorten this TTL and still keep addresses longer. It
// leaves the record's field MINIMUM alone, where CoreDNS repeats the TTL of addresses.
func (r Resolver) zoneTTL(ctx context.Context, pod *corev1.Pod) time.Duration {
	unseen := r.fullName("etcdroll-"+strings.ToLower(rand.Text()), pod)
	for _, record := range r.ask(ctx, unseen, dnsmessage.TypeA).Authorities {
		soa, isSOA := record.Body.(*dnsmessage.SOAResource)
		if isSOA && strings.HasSuffix(record.Header.Name.String(), r.Domain+".") {
			return max(time.Second, min(seconds(record.Header.TTL), longestZoneTTL), min(seconds(soa.MinTTL), guard.AssumedDNSCache))
		}
	}
	return 0
}

func (r Resolver) fullName(host string, pod *corev1.Pod) string {
	return strings.Join([]string{host, pod.Spec.Subdomain, pod.Namespace, "svc", r.Domain, ""}, ".")
}

func seconds(ttl uint32) time.Duration { return time.Duration(ttl) * time.Second }

// ask sends one query. After any failure, the answer is empty.
func (r Resolver) ask(ctx context.Context, fullName string, kind dnsmessage.Type) (none dnsmessage.Message) {
	name, err := dnsmessage.NewName(fullName)
	if err != nil || r.Server == "" {
		return none
	}
	var id [2]byte
	_, _ = rand.Read(id[:]) // never fails
	query := dnsmessage.Message{
		Header:    dnsmessage.Header{ID: uint16(id[0])<<8 | uint16(id[1]), RecursionDesired: true},
		Questions: []dnsmessage.Question{{Name: name, Type: kind, Class: dnsmessage.ClassINET}},
	}
	packet, err := query.Pack()
	if err != nil {
		return none
	}
	conn, err := new(net.Dialer).DialContext(ctx, "udp", r.Server)
	if err != nil {
		return none
	}
	defer func() { _ = conn.Close() }()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	if _, err := conn.Write(packet); err != nil {
		return none
	}
	packet = make([]byte, 4096)
	n, err := conn.Read(packet)
	var answer dnsmessage.Message
	if err != nil || answer.Unpack(packet[:n]) != nil || answer.ID != query.ID || answer.Truncated {
		return none
	}
	return answer
}
