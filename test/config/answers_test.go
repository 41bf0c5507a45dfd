package config

import (
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/test/checks/docs/blocks"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

// The answers of doctor and of a resume depend on what the real API server accepts and sends back.
func TestDoctorAndAResumeSayWhatIsTrue(t *testing.T) {
	u := installWithEvictions(t)
	watch, err := observer.Start(u.ctx, shared.Client, readmeNamespace, "etcd")
	must(t, err)
	defer watch.Stop()
	must(t, readmeEtcd().MoveLeader(u.ctx, 0)) // doctor tries this pod
	checkDoctorTriesTheWebhook(u)
	checkAnswersToAResume(u, watch)

	u.types("kubectl -n etcd delete rolebinding etcdroll-trigger")
	out := u.typesAndGets(exitStop, "kubectl etcdroll doctor -n etcd")
	if !strings.Contains(out, "helm -n etcd rollback etcdroll") || strings.Contains(out, "kubectl kustomize") {
		t.Errorf("without the RoleBinding: %s", out)
	}
}

func checkDoctorTriesTheWebhook(u *user) {
	u.Helper()
	const versions = "kubectl -n etcd get statefulset/etcd pod/etcd-0 poddisruptionbudget/etcd -o jsonpath='{.items[*].metadata.resourceVersion}'"
	before := u.types(versions)
	u.types("kubectl -n etcd create rolebinding owner --clusterrole=admin --user=owner")
	eventually(u.T, "the owner of the namespace does not get an ok", func() bool {
		_, code := u.tries("kubectl etcdroll doctor -n etcd --as=owner")
		return code == 0
	})
	if after := u.types(versions); after != before {
		u.Errorf("doctor has changed the resource versions from %s to %s", before, after)
	}

	// The registration is still whole, as it is behind a firewall.
	u.types(`kubectl -n etcd patch service etcdroll-trigger -p '{"spec":{"selector":{"app.kubernetes.io/name":"nobody"}}}'`)
	u.types("kubectl -n etcd rollout restart deployment/etcdroll-trigger") // ends the connections of the API server
	u.types("kubectl -n etcd rollout status deployment/etcdroll-trigger --timeout=2m")
	eventually(u.T, "doctor does not notice that the webhook is out of reach", func() bool {
		out, _ := u.tries(doctorAsJSON)
		return strings.Contains(out, `"EvictionNotReviewed"`)
	})
}

func checkAnswersToAResume(u *user, watch *observer.Observer) {
	u.Helper()
	documented := blocks.Text(u, "resume-by-event")
	const connect = `log=$(mktemp); kubectl -n etcd port-forward service/etcdroll-roll-fn :80 >"$log" 2>&1 & trap "kill $!; rm $log" EXIT
		for _ in $(seq 100); do grep -q 127.0.0.1 "$log" && break; sleep 0.1; done
		SET=etcd NS=etcd HOME_NS=etcd FUNCTION=http://$(grep -o -m1 '127.0.0.1:[0-9]*' "$log")
	`
	_, post, _ := strings.Cut(documented, "\n") // without the line that reads the ID
	answer := func(commands string) string {
		out, _ := u.tries(connect + commands)
		u.Log(out)
		return out
	}
	u.reads(answer(documented), "not resumed:", "data.haltId")

	u.types(`kubectl -n etcd create configmap quick --from-literal=config.yaml='readyTimeoutSeconds: 20'`)
	u.types("kubectl -n etcd annotate --overwrite statefulset etcd " + keys.AnnotationConfig + "=quick")
	u.types("kubectl -n etcd set image statefulset/etcd etcd=registry.local/etcd:v3.6.99")
	must(u.T, watch.Until(u.ctx, 2*time.Minute, "the rollout does not halt", func(v observer.View) bool {
		return v.Set.Annotations[keys.AnnotationHaltID] != ""
	}))
	halt := watch.Set().Annotations[keys.AnnotationHaltID]
	u.reads(answer("HALT=wrong\n"+post), "not resumed:", "etcd/etcd", "wrong")
	u.reads(answer("HALT=wrong SET=ectd\n"+post), "not resumed:", "etcd/ectd")

	asBroker := strings.Replace(post, "curl ", "curl -H 'Prefer: reply' ", 1)
	if out := answer("HALT=wrong\n" + asBroker + "\nSET=ectd\n" + asBroker); strings.TrimSpace(out) != "" {
		u.Errorf("a broker would get %q", out)
	}
	u.reads(answer(documented), "resumed: halt "+halt)
	eventually(u.T, "the answers are not among the Events", func() bool {
		const withReason = "kubectl -n etcd get events --field-selector reason="
		return containsAll(u.types(withReason+"ResumeIgnored"), "wrong", "etcd/ectd") && containsAll(u.types(withReason+"Resumed"), halt)
	})
}
