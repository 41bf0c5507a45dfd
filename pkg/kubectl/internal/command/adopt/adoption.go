package adopt

import (
	"context"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/evidence"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/install"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/situation"
)

// adoption is the work on one StatefulSet in a cluster. It can take several attempts, and prints one report.
type adoption struct {
	*adoptOptions
	cluster *plugin.Cluster
	name    string

	// claimed tells what claimFields has moved, which a later attempt can no longer see.
	claimed []check.Finding
	// dryEviction is made only once, because it takes ten seconds if the webhook does not answer.
	dryEviction *plugin.DryEviction
	// configMapInCluster is the name of the ConfigMap for --config-file, once it exists. It stays even if the adoption fails.
	configMapInCluster string
	// answer belongs to the last attempt that has finished its checks. Until then, it is nil.
	answer *adoptReport
}

// attempt checks the StatefulSet as it is now, and adopts it if it is ready.
func (a *adoption) attempt(ctx context.Context) error {
	facts, err := a.look(ctx)
	if err != nil {
		return err
	}
	answer := newReport(facts)
	answer.etcd = situation.HealthOf(facts.set, facts.observed.Observed).String()
	notAdopted := notReadyError(answer)
	if notAdopted == nil {
		answer.Result, notAdopted = a.apply(ctx, facts.set, facts.change)
		answer.writeFailed = answer.Result == stopped
	}
	switch {
	case answer.Result == adopted:
		answer.next = facts.nextSteps()
	case a.configMapInCluster != "":
		answer.leftBehind = "ConfigMap " + a.configMapInCluster + " stays in the cluster."
		answer.Result = stopped + " " + answer.leftBehind
	}
	a.answer = &answer
	return notAdopted
}

func (a *adoption) look(ctx context.Context) (adoptFacts, error) {
	set, err := a.cluster.StatefulSet(ctx, a.name)
	if err != nil {
		return adoptFacts{}, err
	}
	if a.claimed == nil {
		if set, a.claimed, err = a.claimFields(ctx, a.cluster, set); err != nil {
			return adoptFacts{}, err
		}
	}
	facts, err := a.gatherFacts(ctx, a.cluster, set)
	if err != nil {
		return adoptFacts{}, err
	}
	facts.installation, err = install.Find(ctx, a.cluster, facts.neededRights())
	if err != nil {
		return adoptFacts{}, err
	}
	nodes := evidence.CheckNodes(ctx, a.cluster, facts.observed.Observed)
	rehearsal := facts.installation.RehearsalNotes(ctx, a.cluster, set, facts.observed.Settings)
	facts.notes = slices.Concat(a.claimed, facts.notes, nodes, rehearsal, a.checkWebhook(ctx, facts), optionalParts(ctx, facts))
	return facts, nil
}

func (a *adoption) print() error {
	answer := *a.answer
	if answer.Result == adopted && !a.Wide() {
		forTheRest := a.cluster.Flags.PluginCommand("adopt", answer.Namespace, answer.Name) + " --dry-run=client -o wide"
		return a.Print(answer.reportJSON, answer.onOneScreen(a.Style(), forTheRest))
	}
	return a.Print(answer.reportJSON, answer.lines(a.Style()))
}

// claimFields protects a StatefulSet that is adopted already from Flux. This changes no value, so it does not
// depend on the checks: Flux would also remove the label of a StatefulSet that is not healthy.
func (o *adoptOptions) claimFields(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet) (*appsv1.StatefulSet, []check.Finding, error) {
	names := strings.Join(plugin.KeysThatFluxRemoves(set), ", ")
	if names == "" || !keys.IsManaged(set.Labels) {
		return set, nil, nil
	}
	moves := fmt.Sprintf("%s to the field manager %s, so that Flux does not remove them. No value changes", names, plugin.FieldManager)
	if o.dryRun != "none" {
		return set, []check.Finding{{Severity: check.Note, Code: "OldFieldManager", What: "without --dry-run, this command moves " + moves}}, nil
	}
	set, err := c.ClaimFields(ctx, set)
	return set, []check.Finding{{Severity: check.Note, Code: "FieldManagerChanged", What: "this command has moved " + moves}}, err
}

// optionalParts says what the installation lacks for the settings, and for a bad day.
func optionalParts(ctx context.Context, facts adoptFacts) []check.Finding {
	in := facts.installation
	if in.Found == snapshot.No {
		return nil
	}
	notes := append(in.JobNotes(ctx, facts.set.Name, facts.observed.Limits), in.NoteAbout(in.Protections(ctx))...)
	if facts.observed.Set.Strategy == snapshot.OnDelete { // checkRights demands the right to delete pods
		return append(notes, in.OnDeleteNotes(ctx)...)
	}
	return notes
}

const (
	// adopted is the result if the API server has accepted the change of the StatefulSet.
	adopted = "adopted"
	// stopped does not say that nothing was changed, because a request that timed out may have arrived.
	stopped = "An error has stopped the command."
)

// apply makes the change, unless --dry-run is given, and returns the result for the report.
func (a *adoption) apply(ctx context.Context, set *appsv1.StatefulSet, change *adoptChange) (result string, err error) {
	if len(change.descriptions) == 0 {
		return "Nothing was changed, because etcdroll manages it already.", nil
	}
	var dryRun []string
	result = adopted
	switch a.dryRun {
	case "client":
		return "This was a dry run, so nothing was changed.", nil
	case "server":
		dryRun = []string{metav1.DryRunAll}
		result = "This was a dry run, so nothing was changed. The API server accepts the change."
	}
	if change.configMap != nil {
		if err := change.createConfigMap(ctx, a.cluster, dryRun); err != nil {
			return stopped, err
		}
		if len(dryRun) == 0 {
			a.configMapInCluster = change.configMap.Name
		}
	}
	accepted, err := plugin.PatchStatefulSet(ctx, a.cluster, set, change.patch, dryRun)
	if !accepted {
		return stopped, err
	}
	return result, err
}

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
