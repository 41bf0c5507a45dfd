package events

import (
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"
)

// TokenPath is the file into which the manifests of etcdroll, and Knative's SinkBinding, put the token for the sink.
const TokenPath = "/oidc/token"

// DefaultTryTimeout is the deadline of one POST.
const DefaultTryTimeout = 30 * time.Second

// ErrNoSink says that no sink is configured. The caller may wait for a sink instead of failing.
var ErrNoSink = errors.New("no sink: set K_SINK (a SinkBinding does) or --sink")

// SinkConfig says where events go and how.
type SinkConfig struct {
	// URL is an absolute http or https address.
	URL string
	// Overrides is the JSON of K_CE_OVERRIDES: {"extensions":{"name":"value"}}. Empty: none.
	Overrides string
	// CACerts has PEM certificates that are trusted in addition to the system's. Empty: none.
	CACerts string
	// TokenPath is the file with the token, read before each POST. No file or an empty path: no token.
	TokenPath string
	// TryTimeout is the deadline of one POST. Zero: DefaultTryTimeout.
	TryTimeout time.Duration
}

// SinkFromEnv reads the variables that Knative's SinkBinding sets: K_SINK, K_CE_OVERRIDES and K_CA_CERTS.
func SinkFromEnv(getenv func(string) string) SinkConfig {
	return SinkConfig{
		URL:       getenv("K_SINK"),
		Overrides: getenv("K_CE_OVERRIDES"),
		CACerts:   getenv("K_CA_CERTS"),
		TokenPath: TokenPath,
	}
}

// parseURL returns the address of the sink, or ErrNoSink if there is none.
func (c SinkConfig) parseURL() (*url.URL, error) {
	if c.URL == "" {
		return nil, ErrNoSink
	}
	u, err := url.Parse(c.URL)
	isHTTP := err == nil && (u.Scheme == "http" || u.Scheme == "https")
	if !isHTTP || u.Host == "" {
		return nil, fmt.Errorf("K_SINK/--sink %s must be an absolute http or https URL", quote(c.URL))
	}
	if u.User != nil {
		return nil, errors.New("K_SINK/--sink must not contain a user or password")
	}
	return u, nil
}

// protectedAttributes are the attributes of an event that etcdroll relies on. K_CE_OVERRIDES must not change them,
// because that would break rollouts without any error message.
var protectedAttributes = map[string]bool{
	ExtSequence: true, ExtNotBefore: true, "id": true, "source": true, "type": true, "subject": true,
	"specversion": true, "time": true, "datacontenttype": true, "dataschema": true, "data": true,
}

// parseOverrides returns the extension attributes that every event gets, by name.
func (c SinkConfig) parseOverrides() (map[string]string, error) {
	if c.Overrides == "" {
		return nil, nil
	}
	var overrides struct {
		Extensions map[string]string `json:"extensions"`
	}
	if err := json.Unmarshal([]byte(c.Overrides), &overrides); err != nil {
		return nil, fmt.Errorf("K_CE_OVERRIDES is not JSON of the form {\"extensions\":{}}: %w", err)
	}
	for name := range overrides.Extensions {
		if !event.IsExtensionNameValid(name) {
			return nil, fmt.Errorf("K_CE_OVERRIDES: %s is not the name of an extension attribute", quote(name))
		}
		if protectedAttributes[name] {
			return nil, fmt.Errorf("K_CE_OVERRIDES: attribute %q cannot be overridden", name)
		}
	}
	return overrides.Extensions, nil
}

// rootCAs returns the certificates that the sender trusts; nil: those of the system.
func (c SinkConfig) rootCAs() (*x509.CertPool, error) {
	if c.CACerts == "" {
		return nil, nil
	}
	pool, err := x509.SystemCertPool()
	if err != nil {
		pool = x509.NewCertPool()
	}
	if !pool.AppendCertsFromPEM([]byte(c.CACerts)) {
		return nil, errors.New("K_CA_CERTS contains no PEM certificate")
	}
	return pool, nil
}
