package probe

import (
	"cmp"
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

	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// Failure explains why a call to a member failed.
type Failure struct {
	Problem snapshot.Problem
	Call    string           // name of the call in etcd's API
	Text    string           // what went wrong
	Setting snapshot.Setting // that may solve the problem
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
	f := &Failure{Problem: snapshot.OtherProblem, Call: call, Text: text, cause: err}
	var noConnection Failure
	if !sent {
		noConnection = c.explainNoConnection(code, took)
	}
	switch {
	case isUnauthenticated(err):
		f.Problem, f.Text = snapshot.Unauthenticated, fmt.Sprintf("%s (asked %s)", text, c.credentials)
	case isPermissionDenied(err):
		f.Problem, f.Text = snapshot.PermissionDenied, fmt.Sprintf("permission denied (asked %s)", c.credentials)
	case code == codes.Canceled:
		f.Text = "cancelled by the caller"
	case noConnection.Text != "":
		*f = noConnection
		f.Call, f.cause = call, errors.Join(err, noConnection.cause)
	case code == codes.DeadlineExceeded:
		f.Problem, f.Text = snapshot.TimedOut, "no answer within "+roundedText(took)
	case strings.HasPrefix(text, "request timed out"): // etcd has answered that it could not finish in time
		f.Problem = snapshot.TimedOut
	case code == codes.Unavailable && !strings.HasPrefix(rpctypes.ErrorDesc(err), "etcdserver: "): // the error is not from etcd
		f.Problem, f.Text = snapshot.Unreachable, c.explainBroken(text)
	}
	return f
}

// notAsked returns the Failure of a call that was not made because its context had ended.
func (c *memberClient) notAsked(call string, err error) *Failure {
	f := &Failure{Problem: snapshot.TimedOut, Call: call, Text: "not asked, because no time was left", cause: err}
	if errors.Is(err, context.Canceled) {
		f.Problem, f.Text = snapshot.OtherProblem, "cancelled by the caller"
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
	case cause != nil:
		f := c.explainCause(cause)
		f.cause = cause
		return f
	case c.hasSentCall.Load(): // an earlier call found a connection
		return Failure{}
	case !tcpConnected:
		return Failure{Problem: snapshot.TimedOut, Text: fmt.Sprintf("no connection to %s within %s", address, roundedText(took))}
	case code == codes.DeadlineExceeded:
		return Failure{Problem: snapshot.TimedOut, Text: fmt.Sprintf("%s accepted the connection but did not answer within %s", address, roundedText(took))}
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

// isDialError says that no TCP connection was made.
func isDialError(err error) bool {
	var op *net.OpError
	return errors.As(err, &op) && op.Op == "dial"
}

// explainCause explains why no TCP connection was made or why the TLS handshake failed, and what to do.
func (c *memberClient) explainCause(cause error) Failure {
	const ifPlain = "; if etcd serves plain HTTP, set tls.enabled to false"
	address, withoutTLS := c.endpoint.Address, snapshot.Setting{Key: "tls.enabled", Value: "false"}
	refused := fmt.Sprintf("certificate of %s at %s refused", serverName(c.endpoint), address)
	wrongName, isWrongName := errors.AsType[x509.HostnameError](cause)
	unverified, isUnverified := errors.AsType[*tls.CertificateVerificationError](cause)
	switch {
	case isDialError(cause):
		dial, _ := errors.AsType[*net.OpError](cause)
		why := strings.TrimPrefix(cmp.Or(dial.Err, cause).Error(), "connect: ")
		return Failure{Problem: snapshot.Unreachable, Text: "no connection to " + address + ": " + why}
	case isAlert(cause):
		_, alert, _ := strings.Cut(cause.Error(), "tls: ")
		return Failure{Problem: snapshot.CertificateRefused, Text: address + " refused our client certificate: " + alert, alert: alert}
	case isWrongName:
		why := strings.TrimPrefix(wrongName.Error(), "x509: ")
		return Failure{Problem: snapshot.CertificateRefused, Text: refused + ": name mismatch, " + why + "; set tls.serverName to a name in the certificate"}
	case isUnverified:
		return Failure{Problem: snapshot.CertificateRefused, Text: refused + ": " + safetext.Verification(unverified.Err, time.Now())}
	case errors.As(cause, new(tls.RecordHeaderError)):
		return Failure{Problem: snapshot.OtherProblem, Text: address + " does not speak TLS" + ifPlain, Setting: withoutTLS}
	case errors.Is(cause, io.EOF), errors.Is(cause, syscall.ECONNRESET): // etcd closes a connection whose protocol it does not know
		return Failure{Problem: snapshot.Unreachable, Text: address + " closed the connection in the TLS handshake" + ifPlain, Setting: withoutTLS}
	case errors.Is(cause, context.DeadlineExceeded):
		return Failure{Problem: snapshot.TimedOut, Text: address + " did not finish the TLS handshake"}
	}
	return Failure{Problem: snapshot.Unreachable, Text: fmt.Sprintf("TLS handshake with %s: %s", address, cause)}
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
