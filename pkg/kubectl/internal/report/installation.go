package report

import (
	"context"
	"strings"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/install"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// FindObstacle checks the installation, as far as the user may read it. It returns nil if it finds no fault.
func (s Status) FindObstacle(ctx context.Context, c *plugin.Cluster) *check.Finding {
	need := install.Busy
	switch {
	case !s.observed.Set.Managed, s.observed.Set.Deleting:
		return nil
	case s.Converged && s.DrainRefused == nil:
		need = install.Idle
	case s.awaitsEtcdroll, s.isEtcdrollsTurn() && !install.HasJustWritten(s.set, s.now):
		need = install.Overdue
	}
	return install.Obstacle(ctx, c, s.set, need)
}

// isEtcdrollsTurn says that a rollout or a drain waits for no pod, no time and no person.
func (s Status) isEtcdrollsTurn() bool {
	switch {
	case s.DrainRefused != nil:
		return true
	case s.Converged, s.Paused, s.Problem().What != "":
		return false
	case s.isInStep():
		return s.Step.Left <= 0
	case onlyEvicts(s.observed):
		return s.evictionIsOverdue()
	}
	return s.Reason != rollout.ReasonNotApproved && s.WaitsFor == "" && !s.WaitsUntil.After(s.now)
}

// AddObstacle makes a fault of the installation the cause, unless that would hide another one.
func (s *Status) AddObstacle(found *check.Finding) {
	if found == nil {
		return
	}
	advised := advice.Say(found.Remedy)
	if s.notRunning = found.Code == install.CodeNotRunning; s.notRunning {
		advised = advice.Say("").Run("To see why", found.Commands[0])
	}
	if p := s.Problem(); found.Severity == check.Stop && p.What == "" {
		evidence := append([]string{found.What}, p.Evidence...)
		s.setCause(cause{predicate: cannotRollOut, code: string(found.Code), evidence: evidence, advice: advised})
		return
	}
	advised.Text = strings.TrimSpace(found.What + ". " + advised.Text)
	s.addWarning(advised)
}
