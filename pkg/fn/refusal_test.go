package fn

import (
	"testing"

	"github.com/etcdroll/etcdroll/internal/keys"
)

func withMovedData(t *testing.T) *jobCluster {
	c := rehearsingByDefault(t, "rehearse: false")
	etcd := &c.StatefulSet.Spec.Template.Spec.Containers[0]
	etcd.Args = append(etcd.Args, "--data-dir=/var/lib/etcd/other")
	return c
}

func (c *jobCluster) wantRefusal(revision, despite string) {
	c.t.Helper()
	if a := c.StatefulSet.Annotations; a[keys.AnnotationRefusedRevision] != revision || a[keys.AnnotationRefusedDespite] != despite {
		c.t.Fatalf("want the refusal of %q despite %q: %v", revision, despite, a)
	}
}

func TestARefusalNamesItsRevisionAndTheOverrideThatDidNotHelp(t *testing.T) {
	c := withMovedData(t)
	revision := c.StatefulSet.Status.UpdateRevision
	override := func(finding string) string {
		text := "gate=ChangeSafe,finding=" + finding + ",revision=" + revision + ",until=2099-01-01T00:00:00Z,reason=tried"
		c.StatefulSet.Annotations[keys.AnnotationOverride] = text
		c.send(divergedEvent())
		return text
	}
	c.send(divergedEvent())
	c.wantRefusal(revision, "")
	c.wantRefusal(revision, override("NameChanges"))
	override("DataMoves")
	c.wantRefusal("", "")
}

func TestAFlagThatARehearsalFindsIsARefusalUntilARetryPasses(t *testing.T) {
	c := rehearsingByDefault(t, "")
	c.failing = "rehearsal"
	c.runUntil(func() bool { return c.observed().Blocked() })
	c.wantRefusal(c.StatefulSet.Status.UpdateRevision, "")
	c.runUntil(nil)
	c.wantRefusal("", "")
}
