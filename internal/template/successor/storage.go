package successor

import (
	"cmp"
	"fmt"
	"math"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// files checks that the new pod finds the member's files. Without them, etcd starts with an empty log under the
// old member's ID, and the others refuse it.
func (c *comparison) files() {
	old, next := c.old.Files(), c.next.Files()
	if c.start.Files != "" {
		old.Where, old.Known = c.start.Files, true
	}
	switch {
	case old.Ephemeral && c.Limits.AllowEphemeral: // the owner says that a new pod needs none of these files
		return
	case old.Where == next.Where && next.Known:
	case old.Where == next.Where, !old.Known && next.Known && c.old.MentionsFilesOf(c.next):
		c.notChecked("the data directory")
	case old.Known && next.Known && withoutSpace(old.Where) == withoutSpace(next.Where):
		c.conflict(snapshot.CodeDataMoves, "", "the data directory of %s would move from %q to %q, because white space is a part of its name",
			c.pod(), old.Where, next.Where)
		c.latest().SafeWay = "write the path exactly as before. " + lineEndOfYAML
	case old.Known && next.Known:
		c.conflict(snapshot.CodeDataMoves, "", "the data directory of %s would move from %s to %s", c.pod(), old.Where, next.Where)
	default:
		c.unreadable(true, snapshot.CodeValueUnknown, "data-dir", fmt.Sprintf("that the data directory stays (before: %s; after: %s)", old.Where, next.Where))
	}
	if next.ReadOnly {
		c.conflict(snapshot.CodeDataNotWritable, "readOnly", "the new %s would mount its data directory read-only", c.pod())
	}
	c.user()
}

const lineEndOfYAML = "A YAML block that begins with > or | ends with a line end, and one with >- or |- does not"

func withoutSpace(text string) string { return strings.Join(strings.Fields(text), "") }

const quotaFlag = "quota-backend-bytes"

// quota checks a lowered quota. The first member whose database exceeds its quota stops the writes of all.
func (c *comparison) quota() {
	text, changed, known := c.value(quotaFlag)
	if !known || !changed && !c.mayBeEdited(quotaFlag) {
		return
	}
	quota, err := podspec.ParseQuota(text)
	if err != nil {
		c.conflict(snapshot.CodeQuotaTooSmall, "", "etcd would not start in the new %s, because --%s=%s is no whole number of bytes", c.pod(), quotaFlag, text)
		c.latest().SafeWay = "write the quota in bytes, with digits only"
		if size, err := resource.ParseQuantity(strings.TrimSuffix(text, "B")); err == nil {
			c.latest().SafeWay = fmt.Sprintf("write the quota in bytes: %d", size.Value())
		} else if text != withoutSpace(text) {
			c.latest().SafeWay = "remove the white space from the quota. " + lineEndOfYAML
		}
		return
	}
	quota = cmp.Or(quota, snapshot.DefaultQuota)
	if quota > c.presentQuota() {
		c.result.HigherQuota = quota
	}
	size := c.Member(c.index).DBSize
	if !c.Member(c.index).Reached { // it will catch up with the others
		for _, m := range c.Members {
			size = max(size, m.DBSize)
		}
	}
	if quota < c.presentQuota() && float64(size) >= c.Limits.QuotaStop*float64(quota) {
		c.conflictOver(quotaFlag, snapshot.CodeQuotaTooSmall,
			"the new %s would have a quota of %d bytes (--%s), and its database has at least %d; the alarm NOSPACE would stop all writes",
			c.pod(), quota, quotaFlag, size)
	}
}

// presentQuota is unlimited if it is unknown, so that every new quota counts as lower.
func (c *comparison) presentQuota() int64 {
	if reported := c.Member(c.index).Quota; reported > 0 {
		return reported
	}
	old := c.old.Value(quotaFlag)
	if quota, err := podspec.ParseQuota(old.Text); err == nil && old.Known {
		return cmp.Or(quota, snapshot.DefaultQuota)
	}
	return math.MaxInt64
}
