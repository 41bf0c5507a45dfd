package wait

import (
	"context"
	"time"

	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/report"
)

// longestPause is the most time between two checks. A pipeline may wait for days, for example for a window.
const longestPause = 5 * time.Minute

// installationCheck costs no request while etcdroll keeps writing, and ever fewer while it is silent.
type installationCheck struct {
	sequence int64
	pause    time.Duration
	due      time.Time
	found    *check.Finding
}

// follow adds to the status what the latest check has found.
func (i *installationCheck) follow(ctx context.Context, c *plugin.Cluster, s *report.Status) {
	switch {
	case i.due.IsZero(), s.Sequence != i.sequence, s.Converged:
		*i = installationCheck{sequence: s.Sequence, pause: report.RecheckEvery, due: time.Now().Add(report.RecheckEvery)}
	case !time.Now().Before(i.due):
		i.found = s.FindObstacle(ctx, c)
		i.due, i.pause = time.Now().Add(i.pause), min(2*i.pause, longestPause)
	}
	s.AddObstacle(i.found)
}
