package successor

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

func isTrue(text string) bool {
	on, _ := strconv.ParseBool(text)
	return on
}

// dangerousFlags reports flags that the new pod turns on. The gate TemplateSafe has --force-new-cluster, which is
// dangerous even if the old pod has it too.
func (c *comparison) dangerousFlags() {
	if c.Set.Replicas > 1 {
		c.value("force-new-cluster")
	}
	if text, changed, _ := c.value("unsafe-no-fsync"); changed && isTrue(text) {
		c.conflict(snapshot.CodeDangerousFlag, "unsafe-no-fsync", "with --unsafe-no-fsync, the new %s would confirm writes that are not on its disk", c.pod())
	}
	if text, changed, _ := c.value("v2-deprecation"); changed && text == "write-only-drop-data" {
		c.conflict(snapshot.CodeDangerousFlag, "v2-deprecation", "with --v2-deprecation=%s, the new %s would delete the data of the v2 API", text, c.pod())
	}
}

// shadowedFlags reports a setting that the new pod has both as a flag and as a variable.
func (c *comparison) shadowedFlags() {
	for _, flag := range c.next.Etcd.Shadowed {
		if !slices.Contains(c.old.Etcd.Shadowed, flag) || c.next.IsExact() && !slices.Contains(c.next.WithoutConfigMaps().Etcd.Shadowed, flag) {
			c.conflict(snapshot.CodeFlagsInvalid, flag, "etcd would not start in the new %s, because it has both --%s and %s", c.pod(), flag, podspec.VariableOf(flag))
		}
	}
}

// raftTimes are in milliseconds, and 0 if they cannot be read.
type raftTimes struct{ heartbeat, timeout int }

func timesOf(value func(flag string) podspec.Value) raftTimes {
	read := func(flag, usual string) (n int) {
		if v := value(flag); v.Known {
			n, _ = strconv.Atoi(cmp.Or(v.Text, usual))
		}
		return n
	}
	return raftTimes{read("heartbeat-interval", "100"), read("election-timeout", "1000")}
}

// heartbeat checks the times of raft in both directions, because an old and a new pod will each lead for a while.
func (c *comparison) heartbeat() {
	old, next := timesOf(c.before), timesOf(func(flag string) podspec.Value { return c.next.Value(flag) })
	if old == next {
		return
	}
	if next.timeout > 0 && (5*next.heartbeat > next.timeout || next.timeout > 50000) {
		c.conflict(snapshot.CodeFlagsInvalid, "election-timeout", "etcd would not start in the new %s: --election-timeout=%d must be at least five times --heartbeat-interval=%d, and at most 50000",
			c.pod(), next.timeout, next.heartbeat)
		return
	}
	for _, mixed := range []raftTimes{{old.heartbeat, next.timeout}, {next.heartbeat, old.timeout}} {
		if c.Set.Replicas > 1 && mixed.timeout > 0 && mixed.heartbeat >= mixed.timeout {
			c.conflict(snapshot.CodeElectionsLikely, "", "during the rollout, a leader with --heartbeat-interval=%d would have followers with --election-timeout=%d", mixed.heartbeat, mixed.timeout)
		}
	}
}

// comparedVariables begin the variables of etcd that this package judges.
var comparedVariables = []string{
	"ETCD_CONFIG_FILE", "ETCD_DATA_DIR", "ETCD_WAL_DIR", "ETCD_NAME", "ETCD_LISTEN_PEER_URLS", "ETCD_INITIAL_ADVERTISE_PEER_URLS", "ETCD_PEER_",
	"ETCD_QUOTA_BACKEND_BYTES", "ETCD_FORCE_NEW_CLUSTER", "ETCD_UNSAFE_NO_FSYNC", "ETCD_V2_DEPRECATION", "ETCD_HEARTBEAT_INTERVAL", "ETCD_ELECTION_TIMEOUT",
}

// hiddenSources reports what may set any flag. Of a new Secret in envFrom, only the names of the keys count, because
// a message must not show its values.
func (c *comparison) hiddenSources() {
	before := c.old.HiddenSources()
	for _, source := range c.next.HiddenSources() {
		changed := !slices.Contains(before, source)
		if source.Secret == "" || !changed || c.maySetComparedFlag(source) {
			c.unreadable(changed, snapshot.CodeValueUnknown, source.Secret, "which settings etcd gets from "+source.What)
			c.markUnreadable(changed && source.Secret != "" && c.Future.Get("Secret", source.Secret).Exists == snapshot.Unknown)
		}
	}
}

func (c *comparison) maySetComparedFlag(source podspec.HiddenSource) bool {
	if !strings.HasPrefix("ETCD_", source.Prefix) && !strings.HasPrefix(source.Prefix, "ETCD_") {
		return false
	}
	secret := c.Future.Get("Secret", source.Secret)
	for key := range secret.Data {
		if slices.ContainsFunc(comparedVariables, func(v string) bool { return strings.HasPrefix(source.Prefix+key, v) }) {
			return true
		}
	}
	return secret.Exists == snapshot.Unknown
}
