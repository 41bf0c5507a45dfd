// Package replace is the command replace-member. It takes one step at a time, and derives each from the live state, so
// it can be interrupted at any point. The rollout needs no pause: no gate passes until the new member votes.
package replace

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/etcdroll/etcdroll/internal/plugin"
	"github.com/etcdroll/etcdroll/internal/plugin/status"
	"github.com/etcdroll/etcdroll/pkg/etcd/probe"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

const (
	lookEvery = time.Second
	giveUp    = 15 * time.Minute
)

type options struct {
	*plugin.CLI
	yes    bool
	dryRun string
}

// Command returns kubectl etcdroll replace-member.
func Command(c *plugin.CLI) *cobra.Command {
	o := options{CLI: c}
	command := &cobra.Command{
		Use: "replace-member NAME POD", Short: "Replace a member that has lost or damaged its data",
		Long: `Removes the member of POD from etcd, deletes the claim with its data, and lets a new member
join. All other members must be healthy. The command shows its steps, and asks first. If it is
interrupted, run it again.

Exit codes: 0 replaced, or a dry run has passed; 1 error; 2 refused, and the error says why.`,
		Example:           "  kubectl etcdroll replace-member etcd etcd-1 -n prod",
		Args:              cobra.MatchAll(cobra.ExactArgs(2), plugin.NameFirst),
		ValidArgsFunction: c.CompleteStatefulSet(events.ManagedSelector),
		RunE:              func(command *cobra.Command, args []string) error { return o.run(command.Context(), args[0], args[1]) },
	}
	command.Flags().BoolVar(&o.yes, "yes", false, "do not ask")
	plugin.AddDryRunFlag(command, &o.dryRun)
	command.Flag("dry-run").NoOptDefVal = "server"
	c.AddViaFlag(command)
	return command
}

func (o options) run(ctx context.Context, name, pod string) error {
	cluster, _, err := o.ConnectTo(ctx, name)
	if err = cmp.Or(plugin.CheckDryRun(o.dryRun), err); err != nil {
		return err
	}
	f, err := look(ctx, cluster, name, pod)
	if err != nil {
		return err
	}
	o.Printf("To replace the member of %s/%s, this command will:", cluster.Namespace, pod)
	for i, s := range f.steps() {
		o.Printf("  %d. %s", i+1, s.what)
	}
	if !f.begun && status.ReadEvidence(ctx, cluster, f.Object, f.PodObjects).Damage(f.Observed, f.index) == "" {
		o.Printf("warning: nothing shows that its data is lost or damaged. This does not help a member that is merely down.")
	}
	if f.needsNewPod() && o.dryRun != "client" { // a missing permission must show before the member is gone
		err = f.recreatePod(ctx, metav1.DryRunAll)
	}
	switch {
	case err != nil && !apierrors.IsConflict(err):
		return err
	case o.dryRun != "none":
		return nil
	case !o.yes && !o.confirms(ctx, pod):
		return refuse("nothing was changed: type the name of the pod, or add --yes")
	}
	return o.work(ctx, f)
}

func (o options) confirms(ctx context.Context, pod string) bool {
	o.Printf("The data of this member will be gone. To go on, type %s:", pod)
	answer := make(chan string, 1)
	go func() {
		line, _ := bufio.NewReader(o.In).ReadString('\n')
		answer <- strings.TrimSpace(line)
	}()
	select {
	case text := <-answer:
		return text == pod
	case <-ctx.Done():
		return false
	}
}

// work looks again before each step, because the person may have taken long to answer. It waits out errors: etcd
// refuses changes for some seconds after the last one, and the promotion of a learner until it has caught up.
func (o options) work(ctx context.Context, agreed *facts) error {
	last := ""
	err := wait.PollUntilContextTimeout(ctx, lookEvery, giveUp, true, func(ctx context.Context) (bool, error) {
		f, err := look(ctx, agreed.cluster, agreed.Set.Name, agreed.old.Pod)
		if err == nil && !reflect.DeepEqual(f.old, agreed.old) {
			return false, refuse("the member or its claim has changed meanwhile")
		}
		if err == nil {
			steps := f.steps()
			if err = steps[0].take(ctx); err == nil {
				o.Printf("done: %s", steps[0].what)
				return len(steps) == 1, nil
			}
		}
		var byEtcd *probe.Failure
		if plugin.IsPermanent(err) || errors.Is(err, errHealthy) || errors.As(err, &byEtcd) && byEtcd.Problem == guard.PermissionDenied {
			return false, err
		}
		if text := plugin.ErrorText(err); text != last {
			last = text
			o.Printf("waiting: %s", text)
		}
		return false, nil
	})
	if err != nil {
		return fmt.Errorf("not finished, so run this command again: %w", err)
	}
	o.Printf("%s is a voter again. To see the rollout, run: %s", agreed.old.Pod, agreed.cluster.Flags.PluginCommand("status", agreed.Set.Namespace, agreed.Set.Name))
	return nil
}

func refuse(format string, args ...any) error { return plugin.Fail(plugin.ExitStop, format, args...) }
