package events

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/cloudevents/sdk-go/v2/binding"
	"github.com/cloudevents/sdk-go/v2/event"
	cehttp "github.com/cloudevents/sdk-go/v2/protocol/http"
)

// maxResponse is the largest number of bytes that are read from a response.
const maxResponse = 64 << 10

// HeaderHandled marks each response of the function. A broker answers with the same status 202 as the function, but
// before the event has been handled.
const HeaderHandled = "Etcdroll-Handled"

// Response is what the sink answers to one POST.
type Response struct {
	// Status is the HTTP status. Send returns no error for a status such as 500.
	Status int
	// RetryAfter is how long the sender should wait before it tries again; zero if the sink did not say.
	RetryAfter time.Duration
	// Reply is the event in the response; nil if there is none, or if it cannot be read.
	Reply *event.Event
	// Text is the beginning of a body that is not an event, on one line.
	Text string
	// Relayed says that the sink has only accepted the event, as a broker does. It may still be on its way to the function.
	Relayed bool
}

// Accepted says that the sink has accepted the event.
func (r Response) Accepted() bool { return r.Status >= 200 && r.Status < 300 }

// Sender posts events to one sink in binary mode. It is safe for concurrent use.
type Sender struct {
	url             string
	extraAttributes map[string]string // what Knative adds to each event, or replaces in it (K_CE_OVERRIDES)
	tokenPath       string
	client          *http.Client
}

// NewSender checks the configuration. Its error names the wrong setting, or is ErrNoSink if there is no URL.
func NewSender(c SinkConfig) (*Sender, error) {
	sink, urlErr := c.parseURL()
	extraAttributes, overridesErr := c.parseOverrides()
	roots, rootsErr := c.rootCAs()
	if err := cmp.Or(urlErr, overridesErr, rootsErr); err != nil {
		return nil, err
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.Proxy = nil // some clusters give each pod HTTP_PROXY, and that proxy would get the token
	transport.TLSClientConfig = &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}
	transport.MaxIdleConnsPerHost = 16 // the trigger sends several events at once, and the default is 2
	return &Sender{
		url: sink.String(), extraAttributes: extraAttributes, tokenPath: c.TokenPath,
		client: &http.Client{
			Transport: transport,
			Timeout:   cmp.Or(max(c.TryTimeout, 0), DefaultTryTimeout),
			// A redirect could send the token to a host that is not configured, and turn the POST into a GET.
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		},
	}, nil
}

// URL is the sink's address.
func (s *Sender) URL() string { return s.url }

// Send posts an event once. With wantReply, it asks the sink to put the next event into its response instead of posting
// that event elsewhere. After an error, the event may or may not have arrived.
func (s *Sender) Send(ctx context.Context, e event.Event, wantReply bool) (Response, error) {
	req, err := s.request(ctx, e, wantReply)
	if err != nil {
		return Response{}, err
	}
	resp, err := s.client.Do(req)
	if err != nil {
		return Response{}, fmt.Errorf("post %s: %w", e.Type(), err)
	}
	defer resp.Body.Close()
	return readResponse(resp), nil
}

// request builds the POST for the event. It adds the attributes that Knative wants in each event, and the token with which
// the sink recognizes etcdroll.
func (s *Sender) request(ctx context.Context, e event.Event, wantReply bool) (*http.Request, error) {
	e = e.Clone()
	for name, value := range s.extraAttributes {
		e.SetExtension(name, value)
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, s.url, nil)
	if err != nil {
		return nil, fmt.Errorf("build request: %w", err)
	}
	if err := cehttp.WriteRequest(ctx, binding.ToMessage(&e), req); err != nil {
		return nil, fmt.Errorf("encode %s: %w", e.Type(), err)
	}
	if wantReply {
		req.Header.Set("Prefer", "reply")
	}
	raw, err := os.ReadFile(s.tokenPath)               // for each POST, because Kubernetes renews the token within the hour
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // an empty path does not exist either
		return nil, fmt.Errorf("read token: %w", err)
	}
	if token := strings.TrimSpace(string(raw)); token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	return req, nil
}

// readResponse reads the event in the response. If there is none, it keeps the beginning of the body for the log.
func readResponse(resp *http.Response) Response {
	r := Response{Status: resp.StatusCode, RetryAfter: retryAfter(resp.Header)}
	r.Relayed = r.Status == http.StatusAccepted && resp.Header.Get(HeaderHandled) == ""
	raw, err := readLimited(resp.Body, maxResponse)
	if err != nil {
		return r
	}
	if r.Accepted() {
		r.Reply, err = Decode(resp.Header, bytes.NewReader(raw), maxResponse)
	}
	if !r.Accepted() || errors.Is(err, ErrNotEvent) {
		r.Text = oneLine(raw)
	}
	return r
}

// retryAfter reads a number of seconds or a date. A date is compared with the Date header of the response, because the
// clocks of the two machines may differ.
func retryAfter(h http.Header) time.Duration {
	text := strings.TrimSpace(h.Get("Retry-After"))
	if seconds, err := strconv.ParseInt(text, 10, 32); err == nil {
		return time.Duration(max(seconds, 0)) * time.Second
	}
	until, untilErr := http.ParseTime(text)
	now, nowErr := http.ParseTime(h.Get("Date"))
	if untilErr != nil || nowErr != nil {
		return 0
	}
	return max(until.Sub(now), 0)
}

// oneLine makes the body of a response safe for a log line.
func oneLine(raw []byte) string {
	const most = 512
	raw = bytes.TrimSpace(raw[:min(len(raw), most)])
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) || r == unicode.ReplacementChar {
			return ' '
		}
		return r
	}, string(raw))
}
