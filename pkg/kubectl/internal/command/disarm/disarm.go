// Package disarm is the command kubectl etcdroll disarm.
package disarm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

// Command returns the command disarm.
func Command(c *plugin.CLI) *cobra.Command {
	command := &cobra.Command{
		Use: "disarm NAME", Short: "Disarm etcd's NOSPACE alarms, so that it accepts writes again",
		Long: `Disarms the NOSPACE alarms of etcd, and no other alarm. It also works if no pod is Ready, but it
needs a quorum. A member that is still at its quota raises the alarm again at the next write.

Exit codes: 0 disarmed, or there is no such alarm; 1 error.`,
		Example: "  kubectl etcdroll disarm etcd -n prod",
		Args:    plugin.OneName, ValidArgsFunction: c.CompleteStatefulSet(keys.ManagedSelector),
		RunE: func(command *cobra.Command, args []string) error { return disarm(command.Context(), c, args[0]) },
	}
	c.AddViaFlag(command)
	return command
}

func disarm(ctx context.Context, c *plugin.CLI, name string) error {
	cluster, _, err := c.ConnectTo(ctx, name)
	if err != nil {
		return err
	}
	observed, _, err := cluster.Observe(ctx, name)
	if err != nil {
		return plugin.WithRemedy("observe", err)
	}
	set := cluster.Namespace + "/" + name
	if observed.AlarmsRead != snapshot.Yes {
		why := stored.ReadMessage(whyNoAlarms(observed))
		return plugin.Problem{
			What: "cannot read the alarms of " + set, Evidence: []string{why.Fact}, Flags: cluster.Flags,
			Advice: []advice.Advice{why.Advice(), advice.Say("").Run("For more", cluster.Flags.PluginCommand("status", cluster.Namespace, name))},
		}
	}
	if !slices.ContainsFunc(observed.Alarms, func(a snapshot.Alarm) bool { return a.Kind == snapshot.AlarmNoSpace }) {
		c.Printf("%s has no NOSPACE alarm, so nothing was changed", set)
	}
	for _, alarm := range observed.Alarms {
		raisedBy := nameOfMember(observed.Snapshot, alarm.Member)
		if alarm.Kind != snapshot.AlarmNoSpace {
			c.Printf("warning: the alarm %s of %s stays, because this command disarms only NOSPACE", alarm.Text, raisedBy)
			continue
		}
		if err := disarmOne(ctx, observed, alarm.Member); err != nil {
			return plugin.Problem{
				What: "cannot disarm the NOSPACE alarm of " + raisedBy, Evidence: []string{err.Error()},
				Advice: []advice.Advice{advice.Say("Try again with a quorum and, if etcd has users, with the role root.")},
			}
		}
		c.Printf("%s: disarmed the NOSPACE alarm of %s", set, raisedBy)
	}
	if warnings := quotaWarnings(ctx, cluster, observed); len(warnings) > 0 {
		c.PrintLines(append(warnings, "They need a pod with a higher --quota-backend-bytes, or a compaction and a defragmentation. Until then, stop the clients that write."))
	}
	return nil
}

// NoSpaceAPI is the call that the plugin's client for etcd has in addition to those of the function.
type NoSpaceAPI interface {
	DisarmNoSpace(ctx context.Context, e etcd.Endpoint, login etcd.Credentials, raisedBy snapshot.ID) error
}

// disarmOne asks one member after the other, until one succeeds. Alarms belong to the whole cluster, so
// any member will do, and a repeated request does no harm.
func disarmOne(ctx context.Context, s *observe.Observation, raisedBy snapshot.ID) error {
	connection := s.Connection()
	err := errors.New("no member answers")
	for _, e := range connection.Endpoints {
		if !s.Member(e.Index).Reached {
			continue
		}
		if err = connection.API.(NoSpaceAPI).DisarmNoSpace(ctx, e, connection.Login, raisedBy); err == nil {
			return nil
		}
	}
	return err
}

func whyNoAlarms(observed *observe.Observation) string {
	if p := observed.ConfigProblem; p != nil {
		return p.Message
	}
	for i, m := range observed.Members {
		if m.Detail != "" {
			return observed.Set.PodName(i) + ": " + m.Detail
		}
	}
	return "no member answers"
}

// nameOfMember returns the name of the member's pod. The alarm of a member that is down, or was removed, has only an ID.
func nameOfMember(s snapshot.Snapshot, id snapshot.ID) string {
	if i := slices.IndexFunc(s.Members, func(m snapshot.Member) bool { return m.ID == id }); i >= 0 && id != 0 {
		return s.Set.PodName(i)
	}
	return "member " + id.String()
}

// quotaWarnings names the members that will raise the alarm again. etcd raises it if a write would not fit, so a
// member can do so a little below its quota.
func quotaWarnings(ctx context.Context, cluster *plugin.Cluster, observed *observe.Observation) (warnings []string) {
	for i, m := range observed.Members {
		if !m.Reached {
			continue
		}
		quota := m.Quota
		if quota == 0 {
			quota = quotaOfPod(ctx, cluster, observed, i)
		}
		if share := float64(m.DBSize) / float64(quota); share >= min(1, observed.Limits.QuotaStop) {
			warnings = append(warnings, fmt.Sprintf("warning: %s uses %.0f %% of its quota, and will soon raise the alarm again",
				observed.Set.PodName(i), 100*share))
		}
	}
	return warnings
}

// quotaOfPod is for members before 3.6, which do not report their quota. The StatefulSet's template does not
// tell, because it may have a higher quota that this pod does not run yet.
func quotaOfPod(ctx context.Context, cluster *plugin.Cluster, observed *observe.Observation, i int) int64 {
	set := observed.Object.DeepCopy()
	if pod := observed.PodObjects[i]; pod != nil {
		set.Spec.Template.Spec = pod.Spec
	}
	return cmp.Or(podspec.Template(set, cluster.ConfigMapsOf(ctx, set)).QuotaBytes, snapshot.DefaultQuota)
}
