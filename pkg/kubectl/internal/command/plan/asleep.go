package plan

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/advice/runbook"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/snapshot/quorum"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/internal/template/differences"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/manifest"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/revisions"
)

// This file is about a StatefulSet with 0 replicas. Its members wake on whatever template it has by then, and no gate
// can hold them. So plan judges a change as if they still ran.

func withReplicas(set *appsv1.StatefulSet, replicas int32) *appsv1.StatefulSet {
	set = set.DeepCopy()
	set.Spec.Replicas = &replicas
	return set
}

// asAwake has to guess how many members have their data in the claims. lastRun may be nil.
func (c change) asAwake(ctx context.Context, lastRun *revisions.Revision) *appsv1.StatefulSet {
	const usual = 3
	set := withReplicas(c.live, int32(cmp.Or(podspec.Replicas(c.proposed), len(initialMembers(c.memberBefore(ctx, 0))), usual)))
	if lastRun != nil {
		set.Spec.Template = lastRun.Template
	}
	return set
}

// judgeSleeping lets the objects of the cluster stand in for older manifests, because there is no member to ask.
func judgeSleeping(ctx context.Context, cluster *plugin.Cluster, c change, written *appsv1.StatefulSet) (proposal, error) {
	s := sides{newer: c.files, flags: cluster.Flags, isOlderOfCluster: true}
	// The template in the cluster may be a mistake that no member has run yet, or one that this change reverts.
	earlier, _ := revisions.Read(ctx, cluster, c.live)
	s.lastRun = earlier[stored.Read(c.live.Annotations).Record.LastFinished()]
	s.older = objectsOf(ctx, cluster, c.live, c.proposed, c.asAwake(ctx, s.lastRun))
	one := pair{newer: written, older: c.live}
	p, _, err := s.judgeTemplates(ctx, one)
	if err != nil {
		return p, err
	}
	p.basis = liveMembers
	for i, f := range p.Findings {
		p.Findings[i].Remedy = strings.ReplaceAll(f.Remedy, "waive this finding", "apply this anyway")
	}
	s.warnOfUnknownVersion(&p, one)
	p.judgeServices(ctx, c, nil)
	p.warnOfNodes(ctx, cluster, c, nil)
	return p, nil
}

// objectsOf leaves out what cannot be read, which then counts as not checked.
func objectsOf(ctx context.Context, cluster *plugin.Cluster, sets ...*appsv1.StatefulSet) manifest.Objects {
	var configMaps []*corev1.ConfigMap
	var secrets []*corev1.Secret
	for _, set := range sets {
		names := podspec.UsedObjects("ConfigMap", &set.Spec.Template.Spec)
		if settings := set.Annotations[keys.AnnotationConfig]; settings != "" {
			names = append(names, settings)
		}
		for _, name := range names {
			if m, err := cluster.API.ConfigMap(ctx, set.Namespace, name); err == nil {
				configMaps = append(configMaps, m)
			}
		}
		for _, name := range podspec.UsedObjects("Secret", &set.Spec.Template.Spec) {
			if secret, err := cluster.API.Secret(ctx, set.Namespace, name); err == nil {
				secrets = append(secrets, secret)
			}
		}
	}
	return manifest.Of(configMaps, secrets)
}

// adviseForSleep is there because a restore ends with just such a change: a new directory, while no pod runs.
func (p *proposal) adviseForSleep() {
	if !p.isAsleep {
		return
	}
	p.Notes = append(p.Notes, "the StatefulSet has 0 replicas, so the change was judged as if its members still ran")
	for i, f := range p.Findings {
		// The gates never see this change, so there is nothing to override.
		p.Findings[i].Overridable = false
		if f.Code == snapshot.CodeDataMoves {
			p.Findings[i].Remedy = "keep the old place, or the members wake without their data. If the new place has it, as after a restore (" +
				runbook.Address + "restore-a-snapshot), waive this finding"
		}
	}
}

func (p *proposal) warnOfWake(ctx context.Context, c change) {
	after := plugin.ReadSet(c.proposed)
	if members := len(initialMembers(c.memberAfter(ctx, 0))); members > 0 && members != after.Replicas {
		outcome := "so pods and members may not match"
		if after.Replicas < quorum.OfList(members) {
			outcome = "so etcd may get no quorum"
		}
		p.warn(fmt.Sprintf("the StatefulSet would wake with %d replicas, and --initial-cluster has %d members, %s", after.Replicas, members, outcome))
	}
	if after.Strategy == snapshot.RollingUpdate && after.Partition > 0 && differences.IsNew(c.live.Spec.Template, c.proposed.Spec.Template) {
		p.warn("with a partition, the pods can wake on the old template. Apply the new template first, and raise the replicas in a second change")
	}
}
