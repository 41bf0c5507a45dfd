package report

import (
	"context"
	"time"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/plugin"
	"github.com/etcdroll/etcdroll/internal/plugin/check"
	"github.com/etcdroll/etcdroll/internal/plugin/install"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// writeTrialTimeout keeps a webhook that hangs from holding back the state of the members.
const writeTrialTimeout = 3 * time.Second

// writeObstacle finds an admission rule that refuses or changes the function's writes, or returns nil. The function
// cannot report such a rule, because that would be a write too.
//
// People run status often, and an audit log notices each impersonation. So the command acts as the function only on
// suspicion: if etcdroll has not reacted to a change, or if a rule changes the user's own write.
func writeObstacle(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet, awaitsEtcdroll bool) *check.Finding {
	ctx, cancel := context.WithTimeout(ctx, writeTrialTimeout)
	defer cancel()
	if !awaitsEtcdroll && !install.ChangesOwnWrite(ctx, c, set) {
		return nil
	}
	in, err := install.Find(ctx, c, nil)
	if err != nil {
		return nil
	}
	trial, possible := in.WriteTrial(ctx)
	if !possible {
		return nil
	}
	if found := trial.Judge(ctx, set); found.Severity == check.Stop || found.Severity == check.Warn {
		return &found
	}
	return nil
}

// addWriteObstacle makes a refusal the cause, unless there is one that is more urgent, such as a member that is down.
func (s *Status) addWriteObstacle(found check.Finding) {
	if found.Severity == check.Stop && s.Cause == "" {
		s.setCause(cause{
			predicate: cannotRollOut, code: string(found.Code), evidence: []string{found.What}, advice: guard.Say(found.Remedy),
		})
		return
	}
	s.Notes = append(s.Notes, found.What+". What to do: "+found.Remedy)
}
