package doctor

import (
	"context"
	"slices"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/plugin"
	"github.com/etcdroll/etcdroll/internal/plugin/check"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

// tryEviction evicts one managed pod of the namespace as a dry run. The webhook has the same rule for all of them.
// The name is "" if there is no pod to try.
func (e *examination) tryEviction(ctx context.Context) (name string, reviewed bool, err error) {
	for _, set := range e.managedHere() {
		if set.DeletionTimestamp != nil {
			continue
		}
		s := plugin.ReadSet(set)
		for index := range s.PodCount() {
			name = s.PodName(index)
			pod, err := e.Client.CoreV1().Pods(set.Namespace).Get(ctx, name, metav1.GetOptions{})
			if err == nil {
				if p := observe.Pod(pod, set.UID); p.Missing() || !p.Owned { // the webhook lets these pass without a word
					continue
				}
				reviewed, err = e.ReviewsEviction(ctx, pod)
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
func (e *examination) checkEvictions(ctx context.Context) []check.Finding {
	in := e.installation
	pod, reviewed, dryRunErr := e.tryEviction(ctx)
	webhookName := "etcdroll-evictions-" + in.Namespace // as in the chart
	webhook, err := e.Client.AdmissionregistrationV1().ValidatingWebhookConfigurations().Get(ctx, webhookName, metav1.GetOptions{})
	webhookExists := e.exists(err)
	readLog := "look for the reason in the log of the trigger: " + e.triggerLog()
	var found check.Finding
	switch {
	case reviewed:
		return nil
	case in.Found == guard.Unknown && (pod == "" || dryRunErr != nil):
		found = e.noRight("check whether etcdroll reviews evictions")
	case in.Found == guard.Unknown:
		found = check.Finding{Severity: check.Unknown, Code: "EvictionNotReviewed",
			What:   "etcdroll did not review a dry-run eviction of pod " + pod + ". This is a problem if it was installed with evictions=true",
			Remedy: "ask an administrator to run: " + e.Flags.DoctorCommand(e.Namespace)}
	case webhookExists == guard.No:
		found = in.Restore(check.Finding{Severity: check.Stop, Code: "WebhookMissing",
			What: "ValidatingWebhookConfiguration " + webhookName + " is missing, so etcdroll does not review node drains"})
	case webhookExists == guard.Yes && slices.ContainsFunc(webhook.Webhooks, lacksCertificate):
		found = check.Finding{Severity: check.Stop, Code: "WebhookUntrusted", Remedy: readLog,
			What: "the API server does not trust the trigger yet, so etcdroll does not review node drains"}
	case pod == "":
		found = check.Finding{Severity: check.Note, Code: "EvictionNotTried",
			What: "the webhook for evictions was not tried, because namespace " + e.Namespace + " has no pod of a managed StatefulSet"}
	case dryRunErr != nil:
		found = e.noRight("try a dry-run eviction (get pods, create pods/eviction)")
		if !apierrors.IsForbidden(dryRunErr) {
			found.What, found.Remedy = "the dry-run eviction of pod "+pod+" has failed", "repair the cause, and run this command again"
		}
		found.What += ": " + dryRunErr.Error()
	default:
		found = check.Finding{Severity: check.Stop, Code: "EvictionNotReviewed",
			What: "the webhook did not answer a dry-run eviction of pod " + pod + ", so a node drain would evict members without any check by etcdroll",
			Remedy: "let the API server reach the trigger's pods at the target port of Service etcdroll-trigger; check firewalls, security groups " +
				"and NetworkPolicies. If it can, " + readLog}
	}
	return []check.Finding{found}
}

func lacksCertificate(w admissionv1.ValidatingWebhook) bool { return len(w.ClientConfig.CABundle) == 0 }
