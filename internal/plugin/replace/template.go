package replace

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/plugin/revisions"
	"github.com/etcdroll/etcdroll/internal/podspec"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

func (f *facts) peerURLs(next podspec.Member) string {
	return cmp.Or(f.row.Entry.URLs, f.old.PeerURLs, next.Value("initial-advertise-peer-urls").Text)
}

// chooseRevision prefers the template that the pod would get anyway. The new one must pass the gates first.
func (f *facts) chooseRevision(ctx context.Context) (podspec.Member, error) {
	templates, err := revisions.Read(ctx, f.cluster, f.Object)
	if err != nil {
		return podspec.Member{}, err
	}
	memberOn := func(revision string) podspec.Member {
		set := f.Object.DeepCopy()
		set.Spec.Template = cmp.Or(templates[revision], &revisions.Revision{}).Template
		return podspec.MemberOf(set, f.index, f.cluster.ConfigMapsOf(ctx, set))
	}
	pod := f.Pod(f.index)
	abandoned := pod.Trouble != guard.NoTrouble && pod.Revision != f.Set.CurrentRevision && pod.Revision != f.Set.UpdateRevision
	f.podJoins = !abandoned && f.lacks(memberOn(pod.Revision)) == ""
	f.revision = f.Set.CurrentRevision
	inUse := func(p guard.Pod) bool { return p.Revision == f.revision && p.UID != pod.UID } // or etcd may have outgrown it
	if next := memberOn(f.revision); f.Set.Strategy == guard.RollingUpdate && slices.ContainsFunc(f.Pods, inUse) && f.lacks(next) == "" {
		return next, nil
	}
	f.revision = f.Set.UpdateRevision
	next := memberOn(f.revision)
	if flag := f.lacks(next); flag != "" {
		return next, f.refuseWithout(flag)
	}
	if failed := guard.Judge(f.Snapshot, guard.HealthOnly.Despite(f.index)).Only(guard.TemplateSafe, guard.ChangeSafe, guard.UpgradeSupported).Causes(); len(failed) > 0 {
		return next, refuse("the new pod would get a template that is not safe: %s", failed[0].Measured)
	}
	return next, nil
}

// lacks names the flag without which etcd would found a cluster of its own, or reject the member list.
func (f *facts) lacks(next podspec.Member) string {
	if next.Value("initial-cluster-state").Text != "existing" {
		return "--initial-cluster-state=existing"
	}
	peers := []guard.Peer{{Name: next.Value("name").Text, URLs: f.peerURLs(next)}}
	for _, r := range f.joined.Rows {
		if r.Index != f.index && r.Entry.ID != 0 {
			peers = append(peers, guard.Peer{Name: cmp.Or(r.Entry.Name, r.Name), URLs: r.Entry.URLs})
		}
	}
	var want []string
	for _, p := range peers {
		for url := range strings.SplitSeq(p.URLs, ",") {
			want = append(want, p.Name+"="+url)
		}
	}
	slices.Sort(want)
	if has := next.Value("initial-cluster"); has.Known && next.Value("discovery-srv").Text == "" && !slices.Equal(slices.Sorted(strings.SplitSeq(has.Text, ",")), want) {
		return "--initial-cluster=" + strings.Join(want, ",")
	}
	return ""
}

// refuseWithout gives an order in which the other members never get the changed template.
func (f *facts) refuseWithout(flag string) error {
	command := func(verb string) string { return f.cluster.Flags.PluginCommand(verb, f.Set.Namespace, f.Set.Name) }
	return refuse("a member with an empty volume could not join without %s. To restart no healthy member: "+
		"1. Pause the rollouts. 2. Set that flag in the template, and apply it. 3. Run this command again. "+
		"4. Revert the flag, because a new installation may not start with it. 5. Run `%s`. For step 1, run: %s",
		flag, command("resume"), command("pause"))
}
