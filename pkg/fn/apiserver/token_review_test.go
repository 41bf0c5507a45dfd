package apiserver

import (
	"errors"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4/jwt"
	authenticationv1 "k8s.io/api/authentication/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/cache"
	"k8s.io/client-go/util/flowcontrol"
	clocktesting "k8s.io/utils/clock/testing"

	"github.com/etcdroll/etcdroll/pkg/fn"
)

const triggerUser = "system:serviceaccount:etcd:etcdroll-trigger"

func reviewedAs(user string, audiences ...string) func(http.ResponseWriter, *http.Request) {
	return respondWith(authenticationv1.TokenReview{Status: authenticationv1.TokenReviewStatus{
		Authenticated: user != "", User: authenticationv1.UserInfo{Username: user}, Audiences: audiences,
	}})
}

// startReviewer returns a reviewer whose rate limit never refills.
func startReviewer(t *testing.T, answer func(http.ResponseWriter, *http.Request)) (*fakeAPIServer, *TokenReviewer) {
	t.Helper()
	server, client := startFake(t, answer)
	reviewer := client.NewTokenReviewer(fn.AllowedSenders{MayRollOut: []string{triggerUser}})
	stopped := clocktesting.NewFakePassiveClock(time.Now())
	reviewer.unknown = flowcontrol.NewTokenBucketPassiveRateLimiterWithClock(unknownPerSecond, unknownBurst, stopped)
	return server, reviewer
}

func TestATokenIsReviewedForTheFunctionsAudience(t *testing.T) {
	server, reviewer := startReviewer(t, reviewedAs(triggerUser, fn.TokenAudience))
	token := newIssuer(t).validToken()
	if user, err := reviewer.UserOf(t.Context(), token); err != nil || user != triggerUser {
		t.Fatalf("user %q, error %v", user, err)
	}
	if want := `"spec":{"token":"` + token + `","audiences":["etcdroll-roll-fn"]}`; !strings.Contains(server.bodies[0], want) {
		t.Errorf("the request is %s", server.bodies[0])
	}
}

func TestOnlyAClearYesOfTheReviewCounts(t *testing.T) {
	token := newIssuer(t).validToken()
	for name, answer := range map[string]func(http.ResponseWriter, *http.Request){
		"not authenticated":    reviewedAs("", fn.TokenAudience),
		"the audience ignored": reviewedAs(triggerUser),
		"another audience":     reviewedAs(triggerUser, issuerURL),
	} {
		_, reviewer := startReviewer(t, answer)
		if user, err := reviewer.UserOf(t.Context(), token); user != "" || !errors.Is(err, fn.ErrBadToken) {
			t.Errorf("%s: user %q, error %v", name, user, err)
		}
	}
}

func TestWhatCannotBeATokenIsNotReviewed(t *testing.T) {
	issuer := newIssuer(t)
	server, reviewer := startReviewer(t, reviewedAs(triggerUser, fn.TokenAudience))
	forVault := issuer.newToken(func(c *jwt.Claims) { c.Audience = jwt.Audience{"vault"} })
	for _, token := range []string{"hello", forVault, issuer.validToken() + " more"} {
		if _, err := reviewer.UserOf(t.Context(), token); !errors.Is(err, fn.ErrBadToken) || len(server.requests) > 0 {
			t.Errorf("%s: error %v after %d requests", token, err, len(server.requests))
		}
	}
}

// Any error but ErrBadToken is answered with 503, so that the sender retries.
func TestWithoutAReviewEvenAKnownTokenMustRetry(t *testing.T) {
	token := newIssuer(t).validToken()
	for _, code := range []int{http.StatusUnauthorized, http.StatusForbidden, http.StatusTooManyRequests, http.StatusServiceUnavailable} {
		server, reviewer := startReviewer(t, reviewedAs(triggerUser, fn.TokenAudience))
		if _, err := reviewer.UserOf(t.Context(), token); err != nil {
			t.Fatal(err)
		}
		server.answer = failWith(code, metav1.StatusReasonUnknown, "1")
		user, err := reviewer.UserOf(t.Context(), token)
		if user != "" || err == nil || errors.Is(err, fn.ErrBadToken) || len(server.requests) != 2 {
			t.Errorf("status %d: user %q, error %v, %d requests", code, user, err, len(server.requests))
		}
	}
}

// Case KN-15 in test/checks/cases.
func TestOtherTokensNeitherFloodTheAPIServerNorCrowdOutASender(t *testing.T) {
	issuer := newIssuer(t)
	ofSender, other := issuer.validToken(), issuer.newToken(func(c *jwt.Claims) { c.ID = "other" })
	for name, c := range map[string]struct{ token, user string }{
		"forged":                     {other, ""},
		"valid, but not of a sender": {other, fn.UserName("web", "default")},
		"no longer valid":            {ofSender, ""},
	} {
		server, reviewer := startReviewer(t, reviewedAs(triggerUser, fn.TokenAudience))
		_, err := reviewer.UserOf(t.Context(), ofSender)
		server.answer = reviewedAs(c.user, fn.TokenAudience)
		for range 5 * unknownBurst {
			_, err = reviewer.UserOf(t.Context(), c.token)
		}
		if !errors.Is(err, errTooManyTokens) || len(server.requests) > unknownBurst+1 {
			t.Errorf("%s: error %v after %d requests", name, err, len(server.requests))
		}
		server.answer = reviewedAs(triggerUser, fn.TokenAudience)
		if _, err := reviewer.UserOf(t.Context(), ofSender); err != nil && c.token != ofSender {
			t.Errorf("%s: the sender gets %v", name, err)
		}
	}
}

func TestUnusedTokensAreForgotten(t *testing.T) {
	issuer, clock := newIssuer(t), clocktesting.NewFakeClock(time.Now())
	_, reviewer := startReviewer(t, reviewedAs(triggerUser, fn.TokenAudience))
	reviewer.known = cache.NewLRUExpireCacheWithClock(maxKnown, clock)
	for i := range 3 {
		clock.Step(forgetAfter + time.Second)
		_, err := reviewer.UserOf(t.Context(), issuer.newToken(func(c *jwt.Claims) { c.ID = strconv.Itoa(i) }))
		if known := len(reviewer.known.Keys()); err != nil || known != 1 {
			t.Errorf("error %v, %d known tokens", err, known)
		}
	}
}

func TestTheReviewerIsReadyOnlyWithItsPermission(t *testing.T) {
	for allowed, want := range map[bool]error{true: nil, false: errMayNotReview} {
		answer := authorizationv1.SelfSubjectAccessReview{Status: authorizationv1.SubjectAccessReviewStatus{Allowed: allowed}}
		_, reviewer := startReviewer(t, respondWith(answer))
		if err := reviewer.Ping(t.Context()); !errors.Is(err, want) {
			t.Errorf("allowed %t: error %v", allowed, err)
		}
	}
}

func TestWithoutAKeyEndpointTheStartErrorNamesTokenReview(t *testing.T) {
	_, client := startFake(t, http.NotFound)
	verifier, now := client.NewTokenVerifier(), time.Now()
	verifier.now = func() time.Time { return now }
	for range 2 { // the second time, it is too early to ask again
		err := verifier.Ping(t.Context())
		for _, want := range []string{"not an https URL", "--token-review", "tokenReview: true", "component token-review"} {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%q is missing in: %v", want, err)
			}
		}
	}
}
