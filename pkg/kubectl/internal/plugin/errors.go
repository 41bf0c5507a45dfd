package plugin

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strings"

	"github.com/hashicorp/go-multierror"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
)

// The exit codes. The help of each command explains those that it uses.
const (
	ExitDone  = 0
	ExitError = 1 // for wait: not converged in time
	ExitStop  = 2 // for wait: halted; for adopt and plan: something prevents a rollout

	ExitCannotWait = 3 // for wait: the StatefulSet cannot be read
	ExitCommands   = 3 // for adopt: ready after the printed commands
)

// Failure is an error with its own exit code.
type Failure struct {
	Code int
	error
}

// Problems joins errors, which ErrorText then prints as a list, and gives them an exit code. It returns nil for none.
func Problems(code int, errs []error) error {
	if len(errs) == 0 {
		return nil
	}
	return &Failure{code, safetext.JoinErrors(errs...)}
}

// Fail returns an error with which the program ends with this exit code.
func Fail(code int, format string, args ...any) error {
	return &Failure{code, fmt.Errorf(format, args...)}
}

func (f *Failure) Unwrap() error { return f.error }

// ExitCode is the code that the error carries, or otherwise if it has none.
func ExitCode(err error, otherwise int) int {
	if failure, hasCode := errors.AsType[*Failure](err); hasCode {
		return failure.Code
	}
	return otherwise
}

// ErrorText returns one line, the lines of a Problem, or a list if there are several errors.
func ErrorText(err error) string {
	var several *multierror.Error
	if !errors.As(err, &several) {
		return textOf(err)
	}
	if several.Len() == 1 {
		return textOf(several.Errors[0])
	}
	text := fmt.Sprintf("%d problems", several.Len())
	for _, err := range several.Errors {
		text += "\n  - " + strings.ReplaceAll(textOf(err), "\n", "\n    ")
	}
	return text
}

// textOf keeps the lines of a Problem, with the words that other errors have put around it.
func textOf(err error) string {
	var problem Problem
	if !errors.As(err, &problem) {
		return terminal.OneLine(err.Error())
	}
	before, after, _ := strings.Cut(err.Error(), problem.Error())
	return strings.TrimSpace(terminal.OneLine(before) + " " + problem.Error() + "\n  " + terminal.OneLine(after))
}

// WithRemedy adds to an error of the API server which action failed, and what the user can
// do about it.
func WithRemedy(action string, err error) error {
	switch {
	case err == nil:
		return nil
	case apierrors.IsNotFound(err):
		return fmt.Errorf("%s: %w: check the name, --namespace and --context", action, err)
	case apierrors.IsForbidden(err):
		return fmt.Errorf("%s: %w: ask an administrator for this permission, or choose another user with --context or --as", action, err)
	case apierrors.IsUnauthorized(err):
		return fmt.Errorf("%s: the API server does not know you (%w): log in again, or check --kubeconfig and --context", action, err)
	case errors.Is(err, context.DeadlineExceeded):
		return fmt.Errorf("%s: no answer in time (%w): check --server and the network, or raise --request-timeout", action, err)
	case errors.As(err, new(*url.Error)), errors.As(err, new(*net.OpError)):
		return fmt.Errorf("%s: the API server cannot be reached (%w): check --kubeconfig, --context and --server", action, err)
	}
	return fmt.Errorf("%s: %w", action, err)
}

// IsPermanent reports whether an error ends the wait. Other errors are temporary, for
// example while an API server restarts.
func IsPermanent(err error) bool {
	return errors.Is(err, errUnmanaged) || apierrors.IsNotFound(err) || apierrors.IsForbidden(err) || apierrors.IsUnauthorized(err)
}
