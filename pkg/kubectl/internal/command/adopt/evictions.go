package adopt

import (
	"context"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/install"
)

// checkWebhook warns if the webhook for evictions is installed and does not answer. Kubernetes then lets each eviction
// pass, so nothing else would show the fault. Rollouts do not need the webhook, so it prevents no adoption.
func (a *adoption) checkWebhook(ctx context.Context, facts adoptFacts) []check.Finding {
	in := facts.installation
	if in.Found != snapshot.Yes || !in.Settings.ReviewsEvictions() {
		return nil
	}
	if a.dryEviction == nil {
		a.dryEviction = new(a.cluster.TryEviction(ctx, facts.set))
	}
	tried := *a.dryEviction
	if tried.Answered || tried.Pod == "" || tried.Err != nil {
		return nil
	}
	what, remedy := tried.Unanswered(in.Kubectl("logs deployment/%s --tail=20", install.TriggerName))
	return []check.Finding{{Severity: check.Warn, Code: "EvictionNotReviewed", What: what, Remedy: remedy}}
}
