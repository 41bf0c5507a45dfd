package roll

import (
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// wokenOnTheOldTemplate has slept at 0 replicas. One apply has brought back the replicas, the partition and a new template.
func wokenOnTheOldTemplate(change func(*Observed)) Observed {
	o := afterStep(with(converged(3), scaled(0), func(o *Observed) { o.OverrideDigest = "none" }))
	o = with(o, scaled(3), partitionSet(3), newTemplate("etcd-next"), later(8*time.Hour))
	for i := range 3 {
		o.Pods[i], o.Members[i] = pod(i, newRev), member(i, 3)
	}
	return afterStep(afterStep(with(o, change)))
}

func TestPodsThatWakeOnAnOldTemplateGetARunbookAndNoCommand(t *testing.T) {
	for name, change := range map[string]func(*Observed){
		"a misspelt flag":                     conflict(snapshot.CodeFlagsInvalid),
		"a skipped minor version":             func(o *Observed) { o.Template.Version = "3.8.0" },
		"an upgrade before window and backup": func(o *Observed) { minorUpgrade(o); hookBefore(o); windowClosed(o) },
	} {
		o := wokenOnTheOldTemplate(change)
		message := o.Status.Message
		if strings.Contains(message, "kubectl") || o.Record.Command != "" || !strings.HasSuffix(message, "#stop-all-members") {
			t.Errorf("%s: %s", name, message)
		}
	}
}
