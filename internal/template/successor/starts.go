package successor

import (
	"crypto/x509"
	"maps"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// These keep the record small. What is larger is not remembered.
const (
	maxFilesLength = 250
	maxCAs         = 8
)

// rememberedFlags are judged only when they change, and no member reports them.
var rememberedFlags = []string{"unsafe-no-fsync", "v2-deprecation", "heartbeat-interval", "election-timeout", advertiseFlag}

// recorded returns what still holds of the record about one member. Its files stay where they are until it gets
// another template. Its CAs are loaded again at each start.
func (c *Cluster) recorded(index int) rollout.Start {
	start, pod, member := c.Recorded[index], c.Pod(index), c.Member(index)
	if start.Revision != pod.Revision || member.Reached && member.ID != start.Member {
		return rollout.Start{}
	}
	if !start.At.Equal(pod.Started) {
		start.PeerCAs = ""
	}
	return start
}

// Starts returns what to remember about the running members: what they have read from a ConfigMap or a Secret. A person
// may edit these in place, and nothing would show the old content.
func (c *Cluster) Starts() map[int]rollout.Start {
	starts := map[int]rollout.Start{}
	for i := range c.Running {
		start := c.recorded(i)
		if c.Running[i] == nil {
			start = c.Recorded[i]
		} else if c.Member(i).Reached && c.running(i).Etcd.Container != nil {
			start = c.completed(i, start)
		}
		if start.Files != "" || start.PeerCAs != "" || start.Settings != nil {
			starts[i] = start
		}
	}
	return starts
}

func (c *Cluster) completed(index int, start rollout.Start) rollout.Start {
	m := c.running(index)
	start.Member, start.Revision, start.At = c.Member(index).ID, c.Pod(index).Revision, c.Pod(index).Started
	if files := m.Files(); start.Files == "" && files.Known && len(files.Where) <= maxFilesLength && len(c.Present.ConfigMaps) > 0 {
		if m.WithoutConfigMaps().Files() != files {
			start.Files = files.Where
		}
	}
	if start.Settings == nil && len(c.Present.ConfigMaps) > 0 && m.IsExact() && !maps.Equal(m.WithoutConfigMaps().Etcd.Values(), m.Etcd.Values()) {
		start.Settings = map[string]string{allSettings: digest(m.Etcd.Values())}
		if slices.ContainsFunc(c.peerURLsOf(index, m), podspec.ClientURL.UsesTLS) {
			start.Settings[peerTLSSettings] = digest(c.readPeerTLS(index, m, c.Present).configuration())
		}
		for _, flag := range rememberedFlags {
			if value := m.Value(flag); value.Text != "" {
				start.Settings[flag] = value.Text
			}
		}
	}
	if start.PeerCAs == "" && slices.ContainsFunc(c.peerURLsOf(index, m), podspec.ClientURL.UsesTLS) {
		if cas := readFile(m, c.Present, "peer-trusted-ca-file").certificates(); len(cas) <= maxCAs {
			start.PeerCAs = fingerprints(cas)
		}
	}
	return start
}

// fingerprint identifies a CA by its key, so that a renewed one stays the same.
func fingerprint(ca *x509.Certificate) string { return digest(string(ca.RawSubjectPublicKeyInfo)) }

func fingerprints(cas []*x509.Certificate) string {
	return strings.Join(lookup.Map(cas, fingerprint), ",")
}
