package config

import (
	"net/http"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/fn"
	"github.com/etcdroll/etcdroll/test/config/overlay"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

func TestTokenReviewAcceptsTheSameSenders(t *testing.T) {
	u, ns := newUser(t), newNamespace(t)
	p, err := product.Install(t.Context(), shared, builtPrograms(t), ns, overlay.WithoutPodDelete)
	must(t, err)
	u.types("kubectl create clusterrole " + ns + " --verb=create --resource=tokenreviews.authentication.k8s.io")
	u.types("kubectl create clusterrolebinding " + ns + " --clusterrole=" + ns + " --serviceaccount=" + ns + ":" + product.FunctionAccount)
	deleteAtTheEnd(t, "clusterroles,clusterrolebindings", ns)
	p.Env = []string{"ETCDROLL_TOKEN_REVIEW=true"}
	function := startFunction(t, p)

	tokenOf := func(account, audience string) string {
		file, err := p.TokenFile(t.Context(), account, audience)
		must(t, err)
		return file
	}
	send := func(tokenFile string) int {
		sender, err := events.NewSender(events.SinkConfig{URL: function.URL, TokenPath: tokenFile})
		must(t, err)
		event := events.NewDiverged(events.Target{Namespace: ns, Name: "none"}, events.Diverged{Reason: "test"}, time.Now())
		answer, err := sender.Send(t.Context(), event, !wantReply)
		must(t, err)
		return answer.Status
	}
	trigger, resumer := tokenOf(product.TriggerAccount, fn.TokenAudience), tokenOf(product.ResumerAccount, fn.TokenAudience)
	eventually(t, "the trigger's event is not accepted", func() bool { return send(trigger) == http.StatusOK })
	for name, c := range map[string]struct {
		token string
		want  int
	}{
		"no token":         {"", http.StatusUnauthorized},
		"another audience": {tokenOf(product.TriggerAccount, "vault"), http.StatusUnauthorized},
		"not a sender":     {tokenOf(product.FunctionAccount, fn.TokenAudience), http.StatusForbidden},
		"only a resumer":   {resumer, http.StatusForbidden},
	} {
		if got := send(c.token); got != c.want {
			t.Errorf("%s: status %d, want %d", name, got, c.want)
		}
	}

	// With the issuer's keys, the next two answers would stay as they were.
	u.types("kubectl delete serviceaccount " + product.ResumerAccount + " --namespace " + ns)
	eventually(t, "the token of a deleted account is valid", func() bool { return send(resumer) == http.StatusUnauthorized })
	u.types("kubectl patch clusterrole " + ns + ` --patch '{"rules": []}'`)
	eventually(t, "without a review, the sender is not asked to retry", func() bool { return send(trigger) == http.StatusServiceUnavailable })
}
