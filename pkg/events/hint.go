package events

import (
	"fmt"
	"regexp"

	"github.com/cloudevents/sdk-go/v2/event"
)

var (
	apiServerSourceType = regexp.MustCompile(`^dev\.knative\.apiserver\.(resource|ref)\.(add|update|delete)$`)
	statefulSetPath     = regexp.MustCompile(`^/apis/apps/[^/]+/namespaces/([^/]*)/statefulsets/([^/]*)$`)
)

// parseHint reads an event of Knative's ApiServerSource. Only its subject counts, so its data may exceed MaxRequestData.
func parseHint(e event.Event) (Request, error) {
	names := statefulSetPath.FindStringSubmatch(e.Subject())
	if names == nil {
		return Request{}, fmt.Errorf("%s about %s, which is no StatefulSet: %w", e.Type(), quote(e.Subject()), ErrUnknownType)
	}
	e.DataEncoded = nil
	if err := checkAttributes(e); err != nil {
		return Request{}, err
	}
	target := Target{Namespace: names[1], Name: names[2]}
	if err := target.Validate(); err != nil {
		return Request{}, malformed("subject", "%v", err)
	}
	return Request{Kind: KindHint, Target: target}, nil
}
