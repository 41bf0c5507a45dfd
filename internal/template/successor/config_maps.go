package successor

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"strings"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// A ConfigMap may be edited or pruned while a member runs with its old content. These keys of Start.Settings hold digests
// of what the member has read. They are no flags.
const (
	allSettings     = "#all"
	peerTLSSettings = "#peer-tls"
)

func digest(value any) string {
	sum := sha256.Sum256(fmt.Append(nil, value))
	return hex.EncodeToString(sum[:4])
}

// prunedConfigMap names a ConfigMap that is gone, if the member's settings cannot be read.
func (c *Cluster) prunedConfigMap(m podspec.Member) string {
	for _, name := range podspec.UsedObjects("ConfigMap", m.Spec()) {
		if !m.IsExact() && c.Present.ConfigMaps[name] == nil && c.Present.Get("ConfigMap", name).Exists == snapshot.No {
			return name
		}
	}
	return ""
}

// EditedConfigMap says which ConfigMap no longer has the settings with which this member was seen first; "" if none.
func (c *Cluster) EditedConfigMap(index int) string {
	recorded := c.recorded(index).Settings[allSettings]
	if recorded == "" || c.Running[index] == nil {
		return ""
	}
	m := c.running(index)
	if !m.IsExact() || digest(m.Etcd.Values()) == recorded {
		return ""
	}
	var names []string
	for _, name := range podspec.UsedObjects("ConfigMap", m.Spec()) {
		others := maps.Clone(c.Present.ConfigMaps)
		if delete(others, name); !maps.Equal(podspec.MemberOf(m.Set, index, others).Etcd.Values(), m.Etcd.Values()) {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return ""
	}
	return fmt.Sprintf("ConfigMap %s was edited after %s had first read it", strings.Join(names, " or "), c.Set.PodName(index))
}

// changesPeerTLS trusts the record, if it has the settings of the running member.
func (c *comparison) changesPeerTLS(next peerTLS) bool {
	old := c.readPeerTLS(c.index, c.old, c.Present)
	// The versions of TLS can be compared without a certificate, so a change of them leaves nothing unknown.
	next.minVersion, next.maxVersion = old.minVersion, old.maxVersion
	if recorded := c.start.Settings[peerTLSSettings]; recorded != "" {
		return digest(next.configuration()) != recorded
	}
	return next.configuration() != old.configuration()
}
