package doctor

import (
	"context"
	"fmt"
	"slices"
	"time"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/plugin"
	"github.com/etcdroll/etcdroll/internal/plugin/check"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

// evictionFacts says whether the API server asks the trigger before it evicts a pod.
type evictionFacts struct {
	webhookExists guard.Answer
	webhook       *admissionv1.ValidatingWebhookConfiguration

	pod      string // of the dry run; "" if there is none to try
	reviewed bool
	err      error // why the dry run shows nothing
}

// mayReviewEvictions is also true if the user cannot see the trigger. The dry run needs only permissions in the
// namespace of the StatefulSets.
func (f doctorFacts) mayReviewEvictions() bool {
	return f.installation.Found == guard.Unknown || f.installed() && f.installation.Settings.ReviewsEvictions()
}

// webhookName returns the name of the webhook for evictions, as in the chart.
func (f doctorFacts) webhookName() string { return "etcdroll-evictions-" + f.installation.Namespace }

func (f doctorFacts) readEvictions(ctx context.Context, c *plugin.Cluster) (e evictionFacts, err error) {
	e.pod, e.reviewed, e.err = f.tryEviction(ctx, c)
	e.webhook, err = c.Client.AdmissionregistrationV1().ValidatingWebhookConfigurations().Get(ctx, f.webhookName(), metav1.GetOptions{})
	e.webhookExists, err = exists(err)
	return e, err
}

// tryEviction evicts one managed pod of the namespace as a dry run. The webhook has the same rule for all of them.
func (f doctorFacts) tryEviction(ctx context.Context, c *plugin.Cluster) (name string, reviewed bool, err error) {
	for i := range f.sets {
		set := &f.sets[i]
		if set.Namespace != f.namespace || !events.IsManaged(set.Labels) || set.DeletionTimestamp != nil {
			continue
		}
		s := plugin.ReadSet(set)
		for index := range s.PodCount() {
			name = s.PodName(index)
			pod, err := c.Client.CoreV1().Pods(set.Namespace).Get(ctx, name, metav1.GetOptions{})
			if err == nil {
				if p := observe.Pod(pod, set.UID); p.Missing() || !p.Owned { // the webhook lets these pass without a word
					continue
				}
				reviewed, err = c.ReviewsEviction(ctx, pod)
			}
			if !apierrors.IsNotFound(err) && !apierrors.IsConflict(err) { // otherwise the pod is being replaced
				return name, reviewed, err
			}
		}
	}
	return "", false, nil
}

// checkEvictions passes only if the webhook has answered a dry run. Its failure policy is Ignore, so a webhook that
// is registered and cannot be reached lets each eviction pass. The registration only explains a failure.
func checkEvictions(facts doctorFacts) []check.Finding {
	in, e := facts.installation, facts.evictions
	readLog := "look for the reason in the log of the trigger: " + facts.triggerLog()
	var found check.Finding
	switch {
	case e.reviewed:
		return nil
	case in.Found == guard.Unknown && (e.pod == "" || e.err != nil):
		found = facts.noRight("check whether etcdroll reviews evictions")
	case in.Found == guard.Unknown:
		found = check.Finding{Severity: check.Unknown, Code: "EvictionNotReviewed",
			What:   "etcdroll did not review a dry-run eviction of pod " + e.pod + ". This is a problem if it was installed with evictions=true",
			Remedy: "ask an administrator to run: " + facts.flags.DoctorCommand(facts.namespace)}
	case e.webhookExists == guard.No:
		found = in.Restore(facts.flags, check.Finding{Severity: check.Stop, Code: "WebhookMissing",
			What: "ValidatingWebhookConfiguration " + facts.webhookName() + " is missing, so etcdroll does not review node drains"})
	case e.webhookExists == guard.Yes && slices.ContainsFunc(e.webhook.Webhooks, lacksCertificate):
		found = check.Finding{Severity: check.Stop, Code: "WebhookUntrusted", Remedy: readLog,
			What: "the API server does not trust the trigger yet, so etcdroll does not review node drains"}
	case e.pod == "":
		found = check.Finding{Severity: check.Note, Code: "EvictionNotTried",
			What: "the webhook for evictions was not tried, because namespace " + facts.namespace + " has no pod of a managed StatefulSet"}
	case e.err != nil:
		found = facts.noRight("try a dry-run eviction (get pods, create pods/eviction)")
		if !apierrors.IsForbidden(e.err) {
			found.What, found.Remedy = "the dry-run eviction of pod "+e.pod+" has failed", "repair the cause, and run this command again"
		}
		found.What += ": " + e.err.Error()
	default:
		found = check.Finding{Severity: check.Stop, Code: "EvictionNotReviewed",
			What: "the webhook did not answer a dry-run eviction of pod " + e.pod + ", so a node drain would evict members without any check by etcdroll",
			Remedy: "let the API server reach the trigger's pods at the target port of Service etcdroll-trigger; check firewalls, security groups " +
				"and NetworkPolicies. If it can, " + readLog}
	}
	return []check.Finding{found}
}

// checkDrains only warns, because a refusal is the installation at work.
func checkDrains(facts doctorFacts) (list []check.Finding) {
	for i := range facts.sets {
		set := &facts.sets[i]
		if r := plugin.RefusedDrain(set, facts.now); r != nil {
			list = append(list, check.Finding{Severity: check.Warn, Code: "DrainRefused",
				What:   fmt.Sprintf("a drain was refused for %s/%s %s ago: %s", set.Namespace, set.Name, max(0, facts.now.Sub(r.At)).Truncate(time.Second), r.Why),
				Remedy: "if this does not end, look at the members: " + facts.flags.PluginCommand("status", set.Namespace, set.Name)})
		}
	}
	return list
}

func lacksCertificate(w admissionv1.ValidatingWebhook) bool { return len(w.ClientConfig.CABundle) == 0 }
