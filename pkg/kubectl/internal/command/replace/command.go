// Package replace is the command replace-member. It takes one step at a time, and derives each from the live state, so
// it can be interrupted at any point. The rollout needs no pause: from the removal of the old member, no gate passes
// until the new one votes.
package replace

import (
	"bufio"
	"cmp"
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/volumes"
)

type options struct {
	*plugin.CLI
	yes     bool
	healthy bool
	dryRun  string
}

// Command returns kubectl etcdroll replace-member.
func Command(c *plugin.CLI) *cobra.Command {
	o := options{CLI: c}
	command := &cobra.Command{
		Use: "replace-member NAME POD", Short: "Replace a member that has lost or damaged its data, or move one to a new volume",
		Long: `Removes the member of POD from etcd, deletes the claim with its data, and lets a new member
join. The members that stay must be a healthy quorum with the same data. The command shows its
steps, and asks first. If it is interrupted, run it again.

With --healthy, it also replaces a member without a fault, such as one whose local volume must
leave its node. All other members must be healthy, and the new pod must not lack a node, a volume,
or an object such as a ConfigMap.

It needs no installation of etcdroll. A StatefulSet that etcdroll does not manage must be locked
or use OnDelete; the command says how. It leaves the StatefulSet of an operator to that operator.

If you have replaced the member by hand during a rollout, it only lets etcdroll accept the new one.

Exit codes: 0 replaced, or a dry run has passed; 1 error; 2 refused, and the error says why.`,
		Example:           "  kubectl etcdroll replace-member etcd etcd-1 -n prod",
		Args:              cobra.MatchAll(cobra.ExactArgs(2), plugin.NameFirst),
		ValidArgsFunction: c.CompleteStatefulSet(""),
		RunE:              func(command *cobra.Command, args []string) error { return o.run(command.Context(), args[0], args[1]) },
	}
	command.Flags().BoolVar(&o.yes, "yes", false, "do not ask, unless POD may have the better data")
	command.Flags().BoolVar(&o.healthy, "healthy", false, "replace the member although it is healthy, which deletes a good copy of the data")
	plugin.AddDryRunFlag(command, &o.dryRun)
	command.Flag("dry-run").NoOptDefVal = "server"
	c.AddViaFlag(command)
	return command
}

func (o options) run(ctx context.Context, name, pod string) error {
	cluster, err := o.Connect()
	if err = cmp.Or(plugin.CheckDryRun(o.dryRun), err); err != nil {
		return err
	}
	set, err := cluster.StatefulSet(ctx, name)
	if err != nil {
		return err
	}
	r := &request{cluster: cluster, name: name, pod: pod, healthy: o.healthy, compared: &comparison{}}
	err = o.replace(ctx, r)
	mayHaveLent := !keys.IsManaged(set.Labels) && (r.agreed != nil || set.Annotations[keys.AnnotationReplacing] != "")
	if err != nil && o.dryRun == "none" && mayHaveLent {
		o.tidyUp(ctx, r)
	}
	return err
}

func (o options) replace(ctx context.Context, r *request) error {
	f, err := r.firstLook(ctx)
	if err != nil {
		return err
	}
	o.showPlan(ctx, f)
	if o.dryRun != "client" {
		err = f.tryWrites(ctx)
	}
	const unconfirmed = "you have not confirmed it, so nothing was changed"
	switch {
	case err != nil:
		return err
	case o.dryRun != "none":
		return nil
	case o.yes && f.needsChoice():
		return f.refuse("only a person can choose between the copies, so nothing was changed",
			advice.Say("Save them, and run this without --yes."))
	case o.yes || o.confirms(ctx, f):
		r.agreed = f
		return o.work(ctx, r)
	case f.needsChoice():
		return f.refuse(unconfirmed, advice.Say("Run this again, and type the name of the pod."))
	}
	return f.refuse(unconfirmed, advice.Say("Run this again, and type the name of the pod, or add --yes."))
}

func (o options) showPlan(ctx context.Context, f *facts) {
	aim := "replace the member"
	switch {
	case f.onlyAccepts:
		aim = "finish the replacement"
		o.Printf("%s has the new member %s already, in place of %s.", f.pod, f.row.Entry.ID, f.old.Member)
	case f.cause != "" && !f.begun:
		_, evidence := f.joined.Judge(f.row)
		o.Printf("%s", terminal.OneLine(diagnosis.Finding{Subject: f.pod, Cause: f.cause, Evidence: evidence}.String()))
	}
	o.Printf("To %s of %s, this command will:", aim, f.subject())
	for i, s := range f.steps() {
		o.Printf("  %d. %s", i+1, s.what)
	}
	for _, warning := range f.warnings(ctx) {
		o.Printf("warning: %s", warning)
	}
}

func (f *facts) needsChoice() bool { return f.destroys() && f.rest.Doubt != "" }

// warnings lists what a person must know before the first step.
func (f *facts) warnings(ctx context.Context) (list []string) {
	for _, claim := range f.joined.DeletedClaims() {
		if claim.Subject != f.pod {
			list = append(list, claim.String()+". Do not restart it: status shows the way out.")
		}
	}
	if !f.destroys() {
		return list
	}
	switch {
	case f.needsChoice():
		list = append(list, f.rest.Doubt+". "+diagnosis.SaveBoth)
	case f.moves && f.oldIsListed() && f.row.Serves():
		list = append(list, "this deletes a good copy, and etcd has one voter fewer until the new member votes.")
	case f.cause == "" && f.losesClaim():
		list = append(list, "its claim is being deleted, and its copy goes with it. To keep the copy, follow status instead.")
	case f.cause == "" && f.oldIsListed():
		list = append(list, "nothing shows that its data is lost or damaged. This does not help a member that is merely down.")
	case f.cause != diagnosis.Damaged && f.hasOldData:
		list = append(list, "its copy cannot be examined, so check that the other members have your data.")
	}
	if f.caution != "" {
		list = append(list, f.caution)
	}
	if f.moves {
		return append(list, f.warningsOfMove()...)
	}
	if !f.rest.Compared {
		list = append(list, "the members that stay gave no hashes that can be compared, so it is not known that they have the same data.")
	}
	for _, claim := range f.claims {
		if why := volumes.WhyNotProvisioned(ctx, f.cluster, claim); why != "" {
			list = append(list, "no volume will be created for the new claim "+claim.Name+", because "+why+". Supply an empty PersistentVolume.")
		}
	}
	return list
}

func (o options) confirms(ctx context.Context, f *facts) bool {
	pod, effect := f.row.Name, "No more data will be deleted"
	if len(f.oldClaims) > 0 {
		effect = "The data of this member will be gone"
	}
	o.Printf("%s. To go on, type %s:", effect, pod)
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
