package apiserver

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
	authenticationv1 "k8s.io/api/authentication/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	"k8s.io/apimachinery/pkg/util/cache"
	"k8s.io/client-go/util/flowcontrol"

	"github.com/etcdroll/etcdroll/pkg/fn"
)

const (
	// These limit the reviews of tokens that are not known to be a sender's, because anybody can forge those.
	unknownPerSecond = 5
	unknownBurst     = 20
	// forgetAfter is how long an unused token stays known. The kubelet replaces a pod's token within this time.
	forgetAfter = time.Hour
	// maxKnown is far more tokens than the senders use within that time.
	maxKnown = 1000

	howToReview = "the chart value tokenReview: true or the kustomize component token-review"
)

var (
	errTooManyTokens = errors.New("too many unknown tokens are being reviewed: try again")
	errMayNotReview  = errors.New(`missing permission: --token-review needs verb "create" on resource "tokenreviews" ` +
		"in a ClusterRole, which " + howToReview + " grants")

	// tokenAlgorithms are those with which an API server signs ServiceAccount tokens.
	tokenAlgorithms = []jose.SignatureAlgorithm{jose.RS256, jose.ES256, jose.ES384, jose.ES512}
)

// TokenReviewer checks ServiceAccount tokens with a TokenReview, for API servers that publish no keys.
//
// It caches no answer, so nothing is accepted while the API server is down. It only remembers which tokens have
// belonged to a sender. Those are reviewed without a rate limit, so that forged tokens cannot crowd them out.
type TokenReviewer struct {
	client  *Client
	senders []string
	unknown flowcontrol.PassiveRateLimiter
	known   *cache.LRUExpireCache // the hashes of the senders' tokens
}

var _ fn.TokenVerifier = (*TokenReviewer)(nil)

// NewTokenReviewer returns a verifier that asks the API server about each token.
func (c *Client) NewTokenReviewer(allowed fn.AllowedSenders) *TokenReviewer {
	return &TokenReviewer{
		client: c, senders: slices.Concat(allowed.MayRollOut, allowed.MayResume),
		unknown: flowcontrol.NewTokenBucketPassiveRateLimiter(unknownPerSecond, unknownBurst),
		known:   cache.NewLRUExpireCache(maxKnown),
	}
}

// UserOf implements fn.TokenVerifier.
func (t *TokenReviewer) UserOf(ctx context.Context, token string) (string, error) {
	if err := checkClaimedAudience(token); err != nil {
		return "", fmt.Errorf("%w: %w", fn.ErrBadToken, err)
	}
	hash := sha256.Sum256([]byte(token))
	if !t.knows(hash) && !t.unknown.TryAccept() {
		return "", errTooManyTokens
	}
	status, err := t.client.reviewToken(ctx, token)
	if err != nil {
		return "", fmt.Errorf("cannot review the token: %w", err)
	}
	// An authenticator that ignores audiences names none. Its token may be meant for any service.
	valid := status.Authenticated && slices.Contains(status.Audiences, fn.TokenAudience)
	// Any pod can get valid tokens of its own ServiceAccount, so being valid does not lift the limit.
	if valid && slices.Contains(t.senders, status.User.Username) {
		t.known.Add(hash, nil, forgetAfter)
	} else {
		t.known.Remove(hash)
	}
	if !valid {
		return "", fmt.Errorf("%w: the API server does not accept it for this audience: %q", fn.ErrBadToken, status.Error)
	}
	return status.User.Username, nil
}

// Ping is the readiness check. It succeeds if the function may create TokenReviews.
func (t *TokenReviewer) Ping(ctx context.Context) error {
	allowed, err := t.client.may(ctx, &authorizationv1.ResourceAttributes{
		Verb: "create", Group: authenticationv1.GroupName, Resource: "tokenreviews",
	})
	if err == nil && !allowed {
		return errMayNotReview
	}
	return err
}

func (t *TokenReviewer) knows(hash [sha256.Size]byte) bool {
	_, known := t.known.Get(hash)
	return known
}

// checkClaimedAudience refuses what cannot be a token for the function, without a request. It proves nothing.
func checkClaimedAudience(token string) error {
	parsed, err := jwt.ParseSigned(token, tokenAlgorithms)
	if err != nil {
		return err
	}
	var claims jwt.Claims
	if err := parsed.UnsafeClaimsWithoutVerification(&claims); err != nil {
		return err
	}
	if !claims.Audience.Contains(fn.TokenAudience) {
		return errors.New("it has another audience")
	}
	return nil
}

// reviewToken sends one request. The sender of the event retries, so a retry here would only multiply the load.
func (c *Client) reviewToken(ctx context.Context, token string) (authenticationv1.TokenReviewStatus, error) {
	review := &authenticationv1.TokenReview{
		Spec: authenticationv1.TokenReviewSpec{Token: token, Audiences: []string{fn.TokenAudience}},
	}
	err := read(ctx, c.authentication.Post().Resource("tokenreviews").MaxRetries(0).Body(review)).Into(review)
	return review.Status, err
}
