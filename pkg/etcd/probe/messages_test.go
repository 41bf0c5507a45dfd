package probe

import (
	"crypto/x509"
	"errors"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// These parts of a message differ from run to run.
var (
	anyAddress  = regexp.MustCompile(`127\.0\.0\.1:\d+`)
	anyTime     = regexp.MustCompile(`\d{4}-\d\d-\d\dT[\d:]{8}Z`)
	anyDuration = regexp.MustCompile(`\b[\d.]+m?s\b`)
)

// isRecorded reports whether the message is the one in the golden file of the test.
func isRecorded(t *testing.T, key, message string) bool {
	t.Helper()
	message = anyAddress.ReplaceAllString(message, "ADDRESS")
	message = anyTime.ReplaceAllString(message, "TIME")
	return golden.Matches(t, key, anyDuration.ReplaceAllString(message, "DURATION"))
}

// wantFinding checks that the finding blames exactly these pods, and that its measured value is
// the recorded one and contains the names and numbers.
func wantFinding(t *testing.T, f guard.Finding, pods []int, values ...string) {
	t.Helper()
	if !slices.Equal(f.Pods.Indexes(), pods) || !isRecorded(t, string(f.Gate), f.Measured) {
		t.Errorf("%s blames the pods %v, want %v; measured %q", f.Gate, f.Pods.Indexes(), pods, f.Measured)
	}
	for _, value := range values {
		if !strings.Contains(f.Measured, value) {
			t.Errorf("%q is not in %q", value, f.Measured)
		}
	}
}

// wantCause checks why the member cannot be asked, and that detail explains this failure.
func wantCause(t *testing.T, e etcd.Endpoint, detail string, isCause func(error) bool) {
	t.Helper()
	client, failure := newClient(e, etcd.Credentials{}, 15*time.Second)
	if failure == nil {
		defer client.close()
		_, failure = client.status(t.Context())
	}
	if failure == nil || !isCause(failure) || failure.Error() != detail {
		t.Errorf("member %d fails with %v, which has another cause or is not the detail %q", e.Index, failure, detail)
	}
}

func isUnknownIssuer(err error) bool { return errors.As(err, new(x509.UnknownAuthorityError)) }

func isWrongName(err error) bool { return errors.As(err, new(x509.HostnameError)) }

func isOutOfDate(err error) bool {
	var invalid x509.CertificateInvalidError
	return errors.As(err, &invalid) && invalid.Reason == x509.Expired
}

// isNotTried reports whether etcdroll has refused to connect, so that there is no underlying error.
func isNotTried(err error) bool { return errors.Unwrap(err) == nil }
