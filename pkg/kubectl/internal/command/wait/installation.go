package wait

import (
	"context"
	"time"

	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/evidence"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/situation"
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

// latest returns what the latest check has found, and first makes one if that is due.
func (i *installationCheck) latest(ctx context.Context, c *plugin.Cluster, s situation.Situation) *check.Finding {
	switch sequence := s.Observed.Record.Seq; {
	case i.due.IsZero(), sequence != i.sequence, s.Converged:
		*i = installationCheck{sequence: sequence, pause: evidence.RecheckEvery, due: time.Now().Add(evidence.RecheckEvery)}
	case !time.Now().Before(i.due):
		i.found = evidence.FindObstacle(ctx, c, s)
		i.due, i.pause = time.Now().Add(i.pause), min(2*i.pause, longestPause)
	}
	return i.found
}
