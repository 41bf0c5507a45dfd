package resume

import (
	"context"
	"fmt"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/evidence"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/render"
)

// endPause resumes one StatefulSet of a selection. One person can pause many for one reason. But each halt and each
// difference in the data has a cause of its own, at which somebody must look, so these are only listed.
func endPause(ctx context.Context, c *plugin.CLI, cluster *plugin.Cluster, name string) error {
	set, err := cluster.ManagedStatefulSet(ctx, name)
	if err != nil {
		return err
	}
	s := render.Of(cluster, evidence.OfSet(cluster, set))
	if s.Observed.Paused {
		done := set.Namespace + "/" + name + " is no longer paused"
		if err := evidence.GoOn(ctx, c, cluster, set, map[string]any{keys.AnnotationPaused: nil}, done); err != nil {
			return err
		}
	}
	stays := func(state, purpose, command string) error {
		return fmt.Errorf("%s/%s %s, and a selection ends only pauses. %s, run: %s", set.Namespace, name, state, purpose, command)
	}
	switch resume := s.Command("resume"); {
	case s.HaltID != "":
		return stays("is halted ("+string(s.Reason)+")", "When the cause is fixed", resume)
	case s.Observed.MismatchToken() != "":
		return stays("has had members with different data", "To compare them", s.Command("status"))
	case s.Observed.Paused:
		return nil
	case s.Reason == rollout.ReasonWaitingForWindow:
		return stays("waits for a window", "To roll it out now", resume+" --now")
	case mayTryAgain(s):
		return stays("stands still ("+string(s.Reason)+")", "To let etcdroll try again", resume)
	case s.Observed.DoubtID() != "":
		return stays("has had a fault that can hold a drain", "When its members are healthy", resume)
	}
	return nothingToResume(s)
}
