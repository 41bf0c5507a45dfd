package apiserver

import (
	"fmt"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
)

// addMissingPermission names the missing permission in an error of the API server, so that the
// reader knows what to add to the Role. It changes no other error. Admission webhooks also
// answer "forbidden", but then no permission is missing.
func addMissingPermission(err error, verb, resource string) error {
	if !apierrors.IsForbidden(err) || !strings.Contains(err.Error(), "cannot "+verb+" resource ") {
		return err
	}
	return fmt.Errorf("missing permission: verb %q on resource %q: %w", verb, resource, err)
}
