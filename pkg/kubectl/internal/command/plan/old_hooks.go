package plan

import (
	"context"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

// excuseOldHooks turns the findings about the stop hooks of the running pods into warnings, where they are no reason
// against this change.
func (p *proposal) excuseOldHooks(ctx context.Context, c change) {
	if !slices.ContainsFunc(p.Findings, isRestartRisk) {
		return
	}
	risks := risksOf(ctx, c.after(nil), c.proposed)
	if p.Unguarded {
		p.excuseUnchangedHooks(ctx, c, risks)
	}
	if len(risks) == 0 {
		p.excuseRemovalUnderOnDelete(c)
	}
}

func isRestartRisk(f finding) bool { return f.Code == snapshot.CodeRestartRisk }

// excuseUnchangedHooks is for hooks that cannot be read. Their owner has lived with them at each restart so far.
func (p *proposal) excuseUnchangedHooks(ctx context.Context, c change, proposedRisks []snapshot.Risk) {
	before := unreadHooks(risksOf(ctx, c.present, c.live))
	// The digest of a hook covers the image that has its script, but a new image does not change what the pod calls.
	after := unreadHooks(risksOf(ctx, c.after(nil), withImagesOf(c.live, c.proposed)))
	if !slices.EqualFunc(before, after, func(a, b snapshot.Risk) bool { return a.Script == b.Script }) {
		return
	}
	for _, hook := range slices.Concat(before, unreadHooks(proposedRisks)) {
		p.Findings = slices.DeleteFunc(p.Findings, func(f finding) bool { return strings.HasSuffix(f.Key, "/"+hook.Script) })
	}
	for _, hook := range before {
		p.warn("not new in this change: " + hook.What)
	}
}

// excuseRemovalUnderOnDelete passes the apply with which the remedy for a harmful hook begins. Under OnDelete, Kubernetes
// stops no pod, and neither does etcdroll while one has the hook.
func (p *proposal) excuseRemovalUnderOnDelete(c change) {
	isOnDelete := func(set *appsv1.StatefulSet) bool { return plugin.ReadSet(set).Strategy == snapshot.OnDelete }
	// The owner of such a StatefulSet expects etcdroll to replace the pods, and must learn that it will not.
	expectsRollout := isOnDelete(c.live) && !p.Unguarded
	if !isOnDelete(c.proposed) || expectsRollout {
		return
	}
	for _, f := range lookup.Where(p.Findings, isRestartRisk) {
		p.warn("this apply restarts no pod. Go on with " + podspec.StopHookGuide + " because of " + f.Key + ": " + f.What)
		p.doubt = "you must replace the members yourself"
	}
	p.Findings = slices.DeleteFunc(p.Findings, isRestartRisk)
}

func risksOf(ctx context.Context, cluster observe.API, set *appsv1.StatefulSet) []snapshot.Risk {
	return podspec.Template(set, configMapsIn(ctx, cluster, set)).Risks
}

// unreadHooks leaves out proven harm, which has no digest, and start scripts, which have another code.
func unreadHooks(risks []snapshot.Risk) []snapshot.Risk {
	return lookup.Where(risks, func(r snapshot.Risk) bool { return r.Script != "" && r.Code != snapshot.CodeScriptUnreadable })
}

func withImagesOf(other, set *appsv1.StatefulSet) *appsv1.StatefulSet {
	set = set.DeepCopy()
	for _, c := range podspec.ContainersOf(&set.Spec.Template.Spec) {
		if old := podspec.ContainerNamed(&other.Spec.Template.Spec, c.Name); old != nil {
			c.Image = old.Image
		}
	}
	return set
}
