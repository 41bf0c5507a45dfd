package probe

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"syscall"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/etcdroll/etcdroll/internal/advice/safetext"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// Failure explains why a call to a member failed.
type Failure struct {
	Problem guard.Problem
	Call    string        // name of the call in etcd's API
	Text    string        // what went wrong
	Setting guard.Setting // that may solve the problem
	cause   error
	alert   string
}

// Error returns the name of the call and what went wrong.
func (f *Failure) Error() string { return f.Call + ": " + f.Text }

// Unwrap returns the underlying error.
func (f *Failure) Unwrap() error { return f.cause }

// isAboutExpiry says that the certificate of the member, or its CA, is out of date.
func (f *Failure) isAboutExpiry() bool {
	invalid, isInvalid := errors.AsType[x509.CertificateInvalidError](f.cause)
	return isInvalid && invalid.Reason == x509.Expired
}

// credentialErrors are etcd's errors for wrong or missing credentials.
var credentialErrors = []error{
	rpctypes.ErrAuthFailed, rpctypes.ErrUserEmpty, rpctypes.ErrUserNotFound, rpctypes.ErrInvalidAuthToken,
}

// isUnauthenticated says that etcd does not accept the credentials. Some 3.5 versions return
// these errors only as texts.
func isUnauthenticated(err error) bool {
	text := err.Error()
	return slices.ContainsFunc(credentialErrors, func(known error) bool { return errors.Is(err, known) }) ||
		status.Code(err) == codes.Unauthenticated ||
		strings.Contains(text, "auth: user name is empty") || strings.Contains(text, "auth: invalid auth token")
}

// isPermissionDenied says that etcd accepts the credentials, but the user lacks a permission.
func isPermissionDenied(err error) bool {
	return errors.Is(err, rpctypes.ErrPermissionDenied) || codeOf(err) == codes.PermissionDenied ||
		strings.Contains(err.Error(), "auth: permission denied")
}

// codeOf returns the gRPC code of an error. etcd's client library converts some errors, which
// hides their code from the package status.
func codeOf(err error) codes.Code {
	var converted rpctypes.EtcdError
	switch {
	case errors.As(err, &converted):
		return converted.Code()
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		return status.FromContextError(err).Code()
	}
	return status.Code(err)
}

// explainError turns the error of a call into a Failure. took is how long the call took, and
// sent says whether it was sent to the member.
func (c *memberClient) explainError(call string, took time.Duration, sent bool, err error) *Failure {
	code, text := codeOf(err), etcdMessage(err)
	if call == authenticate && !errors.As(err, new(rpctypes.EtcdError)) {
		text = "failed with code " + code.String() // another program may have answered, and its text may contain the password
	}
	f := &Failure{Problem: guard.OtherProblem, Call: call, Text: text, cause: err}
	var noConnection Failure
	if !sent {
		noConnection = c.explainNoConnection(code, took)
	}
	switch {
	case isUnauthenticated(err):
		f.Problem, f.Text = guard.Unauthenticated, fmt.Sprintf("%s (asked %s)", text, c.credentials)
	case isPermissionDenied(err):
		f.Problem, f.Text = guard.PermissionDenied, fmt.Sprintf("permission denied (asked %s)", c.credentials)
	case code == codes.Canceled:
		f.Text = "cancelled by the caller"
	case noConnection.Text != "":
		f.Problem, f.Text, f.cause = noConnection.Problem, noConnection.Text, errors.Join(err, noConnection.cause)
		f.alert = alertIn(noConnection.cause)
		if c.endpoint.TLS != nil && mayBePlainHTTP(noConnection.cause) {
			f.Setting = guard.Setting{Key: "tls.enabled", Value: "false"}
		}
	case code == codes.DeadlineExceeded:
		f.Problem, f.Text = guard.TimedOut, "no answer within "+roundedText(took)
	case strings.HasPrefix(text, "request timed out"): // etcd has answered that it could not finish in time
		f.Problem = guard.TimedOut
	case code == codes.Unavailable && !strings.HasPrefix(rpctypes.ErrorDesc(err), "etcdserver: "): // the error is not from etcd
		f.Problem, f.Text = guard.Unreachable, c.explainBroken(text)
	}
	return f
}

// notAsked returns the Failure of a call that was not made because its context had ended.
func (c *memberClient) notAsked(call string, err error) *Failure {
	f := &Failure{Problem: guard.TimedOut, Call: call, Text: "not asked, because no time was left", cause: err}
	if errors.Is(err, context.Canceled) {
		f.Problem, f.Text = guard.OtherProblem, "cancelled by the caller"
	}
	return f
}

// explainNoConnection says why a call found no connection to the member. The result is empty if the call failed
// for another reason. code is the gRPC code of the call, and took is how long the call took.
func (c *memberClient) explainNoConnection(code codes.Code, took time.Duration) Failure {
	if code != codes.Unavailable && code != codes.DeadlineExceeded {
		return Failure{}
	}
	tcpConnected, cause := c.state.get()
	address := c.endpoint.Address
	switch {
	case isDialError(cause):
		return Failure{Problem: guard.Unreachable, Text: dialErrorText(address, cause), cause: cause}
	case cause != nil:
		problem, text := c.explainHandshake(cause)
		return Failure{Problem: problem, Text: text, cause: cause}
	case c.hasSentCall.Load(): // an earlier call found a connection
		return Failure{}
	case !tcpConnected:
		return Failure{Problem: guard.TimedOut, Text: fmt.Sprintf("no connection to %s within %s", address, roundedText(took))}
	case code == codes.DeadlineExceeded:
		return Failure{Problem: guard.TimedOut, Text: fmt.Sprintf("%s accepted the connection but did not answer within %s", address, roundedText(took))}
	}
	return Failure{}
}

// explainBroken explains why a connection broke. text is gRPC's explanation.
func (c *memberClient) explainBroken(text string) string {
	// gRPC sends no call before the member has begun HTTP/2. Its text depends on whether a read or a write failed first.
	if c.endpoint.TLS == nil && !c.hasSentCall.Load() {
		return c.endpoint.Address + " closed the connection at once; it may expect TLS"
	}
	return text
}

// mayBePlainHTTP says that a TLS handshake has failed as it does with a server without TLS.
func mayBePlainHTTP(cause error) bool {
	return errors.As(cause, new(tls.RecordHeaderError)) || errors.Is(cause, io.EOF) || errors.Is(cause, syscall.ECONNRESET)
}

// isDialError says that no TCP connection was made.
func isDialError(err error) bool {
	var op *net.OpError
	return errors.As(err, &op) && op.Op == "dial"
}

// dialErrorText explains why no TCP connection was made.
func dialErrorText(address string, cause error) string {
	var op *net.OpError
	if errors.As(cause, &op) && op.Err != nil {
		cause = op.Err
	}
	text := strings.TrimPrefix(cause.Error(), "connect: ")
	return fmt.Sprintf("no connection to %s: %s", address, text)
}

// explainHandshake explains why the TLS handshake failed, and what to do.
func (c *memberClient) explainHandshake(cause error) (guard.Problem, string) {
	refused := fmt.Sprintf("certificate of %s at %s refused", serverName(c.endpoint), c.endpoint.Address)
	var (
		wrongName x509.HostnameError
		other     *tls.CertificateVerificationError
	)
	switch {
	case isAlert(cause):
		return guard.CertificateRefused, c.endpoint.Address + " refused our client certificate: " + alertIn(cause)
	case errors.As(cause, &wrongName):
		return guard.CertificateRefused, refused + ": name mismatch, " + strings.TrimPrefix(wrongName.Error(), "x509: ") + "; set tls.serverName to a name in the certificate"
	case errors.As(cause, &other):
		return guard.CertificateRefused, refused + ": " + safetext.Verification(other.Err, time.Now())
	case errors.As(cause, new(tls.RecordHeaderError)):
		return guard.OtherProblem, c.endpoint.Address + " does not speak TLS; if etcd serves plain HTTP, set tls.enabled to false"
	case errors.Is(cause, io.EOF), errors.Is(cause, syscall.ECONNRESET): // etcd closes a connection whose protocol it does not know
		return guard.Unreachable, c.endpoint.Address + " closed the connection in the TLS handshake; if etcd serves plain HTTP, set tls.enabled to false"
	case errors.Is(cause, context.DeadlineExceeded):
		return guard.TimedOut, c.endpoint.Address + " did not finish the TLS handshake"
	}
	return guard.Unreachable, fmt.Sprintf("TLS handshake with %s: %s", c.endpoint.Address, cause)
}

// alertIn returns the TLS alert that the member has sent, or "".
func alertIn(cause error) string {
	if cause == nil || !isAlert(cause) {
		return ""
	}
	_, alert, _ := strings.Cut(cause.Error(), "tls: ")
	return alert
}

// etcdMessage returns the text of an error without gRPC's and etcd's prefixes.
func etcdMessage(err error) string {
	text := err.Error()
	if s, ok := status.FromError(err); ok {
		text = s.Message()
	}
	return strings.TrimPrefix(strings.TrimPrefix(text, "etcdserver: "), "auth: ")
}

func roundedText(d time.Duration) string { return d.Round(100 * time.Millisecond).String() }
