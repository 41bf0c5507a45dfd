package apiserver

import (
	"cmp"
	"context"
	"crypto"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/go-jose/go-jose/v4"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/etcdroll/etcdroll/pkg/fn"
)

const (
	// keysInterval is the shortest time between two reads of the public keys that check tokens. Without
	// this limit, forged tokens would cause many requests to the API server.
	keysInterval = 10 * time.Second
	// firstKeysInterval replaces keysInterval until the keys have been read once.
	firstKeysInterval = 500 * time.Millisecond
	// maxKeysAge is the age at which the keys are read again. Until then, roll-fn
	// still accepts a key that the API server no longer uses.
	maxKeysAge = 10 * time.Minute
)

// errNoNewKeys says that the keys were not read, because another request is reading them or
// the last read was too recent.
var errNoNewKeys = errors.New("the API server's public keys are being read: try again")

// TokenVerifier checks ServiceAccount tokens with the public keys of the API server. Every
// ServiceAccount may read these keys. The alternative, TokenReviewer, needs a
// permission for the whole cluster.
type TokenVerifier struct {
	client *Client
	now    func() time.Time
	keys   atomic.Pointer[signingKeys] // nil until they have been read once

	readingKeys sync.Mutex
	lastTry     time.Time // when the keys were last requested; guarded by readingKeys
	lastError   error     // why that failed; guarded by readingKeys
}

// signingKeys are the public keys with which the API server's tokens are checked.
type signingKeys struct {
	*oidc.IDTokenVerifier
	readAt time.Time
}

var _ fn.TokenVerifier = (*TokenVerifier)(nil)

// NewTokenVerifier returns a verifier that reads the keys when it first needs them.
func (c *Client) NewTokenVerifier() *TokenVerifier { return &TokenVerifier{client: c, now: time.Now} }

// UserOf implements fn.TokenVerifier. It never waits for another request that reads the
// keys. Otherwise many requests would wait when the API server hangs.
func (t *TokenVerifier) UserOf(ctx context.Context, token string) (string, error) {
	keys := t.keys.Load()
	if keys == nil || t.now().Sub(keys.readAt) > maxKeysAge {
		err := t.readKeys(ctx)
		if err != nil && keys == nil {
			return "", err
		}
		keys = t.keys.Load() // after an error, these are still the old keys
	}
	id, err := keys.Verify(ctx, token)
	if err != nil && t.readKeys(ctx) == nil { // the API server may have a new key
		id, err = t.keys.Load().Verify(ctx, token)
	}
	if err != nil {
		return "", fmt.Errorf("%w: %w", fn.ErrBadToken, err)
	}
	return id.Subject, nil
}

// Ping is the readiness check. It succeeds once roll-fn has read the API server's public keys, without which it
// can check no token.
func (t *TokenVerifier) Ping(ctx context.Context) error {
	if t.keys.Load() != nil {
		return nil
	}
	return t.readKeys(ctx)
}

// readKeys reads the API server's public keys, which check ServiceAccount tokens. It does this at most once per
// interval, so that forged tokens cannot cause many requests. In between, it returns the last error or errNoNewKeys.
func (t *TokenVerifier) readKeys(ctx context.Context) error {
	if !t.readingKeys.TryLock() {
		return errNoNewKeys
	}
	defer t.readingKeys.Unlock()
	interval := keysInterval
	if t.keys.Load() == nil {
		interval = firstKeysInterval
	}
	if t.now().Sub(t.lastTry) < interval {
		return cmp.Or(t.lastError, errNoNewKeys) // a failed start must name the cause, whoever asked last
	}
	t.lastTry = t.now()
	verifier, err := t.client.readIssuer(context.WithoutCancel(ctx)) // other requests need the keys too
	if err != nil {
		t.lastError = fmt.Errorf("cannot read the API server's public keys, which check ServiceAccount tokens: %w; %s", err, adviceWithoutKeys(err))
		return t.lastError
	}
	t.lastError = nil
	t.keys.Store(&signingKeys{verifier, t.now()})
	return nil
}

// adviceWithoutKeys says what to do about an error of readIssuer.
func adviceWithoutKeys(err error) string {
	const review = "check tokens with TokenReview instead: use " + howToReview + ", which set --token-review and grant its permission"
	if apierrors.IsNotFound(err) {
		return "the API server publishes no keys if its ServiceAccount issuer is not an https URL, so " + review
	}
	return "if that is forbidden, bind the ClusterRole system:service-account-issuer-discovery to the function's ServiceAccount, or " + review
}

// readIssuer reads the name and the public keys with which the API server issues tokens.
// These are OpenID Connect documents.
func (c *Client) readIssuer(ctx context.Context) (*oidc.IDTokenVerifier, error) {
	var issuer struct {
		Issuer     string   `json:"issuer"`
		Algorithms []string `json:"id_token_signing_alg_values_supported"`
	}
	var published jose.JSONWebKeySet
	for path, to := range map[string]any{"/.well-known/openid-configuration": &issuer, "/openid/v1/jwks": &published} {
		if err := c.readJSON(ctx, path, to); err != nil {
			return nil, err
		}
	}
	keys := &oidc.StaticKeySet{}
	for _, k := range published.Keys {
		keys.PublicKeys = append(keys.PublicKeys, crypto.PublicKey(k.Key))
	}
	return oidc.NewVerifier(issuer.Issuer, keys, &oidc.Config{ClientID: fn.TokenAudience, SupportedSigningAlgs: issuer.Algorithms}), nil
}

// readJSON reads a document of the API server that is not a Kubernetes object.
func (c *Client) readJSON(ctx context.Context, path string, to any) error {
	text, err := read(ctx, c.core.Get().AbsPath(path).SetHeader("Accept", "*/*")).Raw()
	if err != nil {
		return fmt.Errorf("get %s: %w", path, err)
	}
	if err := json.Unmarshal(text, to); err != nil {
		return fmt.Errorf("get %s: not JSON: %w", path, err)
	}
	return nil
}
