package doctor

import (
	"context"
	"slices"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

// checkEvictions passes only if the webhook has answered a dry run. Its failure policy is Ignore, so a webhook that
// is registered and cannot be reached lets each eviction pass. The registration only explains a failure.
func (e *examination) checkEvictions(ctx context.Context) []check.Finding {
	in := e.installation
	tried := e.TryEviction(ctx, e.managedHere()...)
	pod, dryRunErr := tried.Pod, tried.Err
	webhookName := "etcdroll-evictions-" + in.Namespace // as in the chart
	webhook, err := e.Client.AdmissionregistrationV1().ValidatingWebhookConfigurations().Get(ctx, webhookName, metav1.GetOptions{})
	webhookExists := e.exists(err)
	readLog := "look for the reason in the log of the trigger: " + e.triggerLog()
	var found check.Finding
	switch {
	case tried.Reviewed && in.Found == snapshot.Yes:
		return in.CheckPermitsLease(ctx)
	case tried.Reviewed:
		return nil
	case tried.Answered:
		found = check.Finding{Severity: check.Stop, Code: "EvictionNotReviewed", Remedy: readLog,
			What: "the webhook answers, but does not know pod " + pod + " as one of a managed StatefulSet, so it would not review its eviction"}
	case in.Found == snapshot.Unknown && (pod == "" || dryRunErr != nil):
		found = e.noRight("check whether etcdroll reviews evictions")
	case in.Found == snapshot.Unknown:
		found = check.Finding{Severity: check.Unknown, Code: "EvictionNotReviewed",
			What:   "etcdroll did not review a dry-run eviction of pod " + pod + ". This is a problem if it was installed with evictions=true",
			Remedy: "ask an administrator to run: " + e.Flags.DoctorCommand(e.Namespace)}
	case webhookExists == snapshot.No:
		found = in.Restore(check.Finding{Severity: check.Stop, Code: "WebhookMissing",
			What: "ValidatingWebhookConfiguration " + webhookName + " is missing, so etcdroll does not review node drains"})
	case webhookExists == snapshot.Yes && slices.ContainsFunc(webhook.Webhooks, lacksCertificate):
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
		found = check.Finding{Severity: check.Stop, Code: "EvictionNotReviewed"}
		found.What, found.Remedy = tried.Unanswered(e.triggerLog())
	}
	return []check.Finding{found}
}

func lacksCertificate(w admissionv1.ValidatingWebhook) bool { return len(w.ClientConfig.CABundle) == 0 }

// checkBudgets reports a pod that has several PodDisruptionBudgets. No drain of its node can finish.
func (e *examination) checkBudgets(ctx context.Context, set *appsv1.StatefulSet) []check.Finding {
	budgets, err := plugin.Shared(e.In(set.Namespace), "PodDisruptionBudgets", func() (*policyv1.PodDisruptionBudgetList, error) {
		return e.Client.PolicyV1().PodDisruptionBudgets(set.Namespace).List(ctx, metav1.ListOptions{})
	})
	if e.exists(err) != snapshot.Yes || len(budgets.Items) < 2 {
		return nil
	}
	why := observe.BudgetOfRollout(budgets.Items, set, e.pods[set].List()).WhyEvictionsFail()
	if why == "" {
		return nil
	}
	return []check.Finding{{Severity: check.Stop, Code: "BudgetsOverlap", What: "in " + set.Namespace + "/" + set.Name + ", " + why, Remedy: guard.KeepOneBudget}}
}
