package apiserver

import (
	"context"

	corev1 "k8s.io/api/core/v1"
)

// servicesPerPage keeps a page below a megabyte or so, and most namespaces at one request.
const servicesPerPage = "200"

// EachService visits the Services of a namespace, and holds only one page of them at a time.
func (c *Client) EachService(ctx context.Context, namespace string, visit func(*corev1.Service)) error {
	for next := ""; ; {
		var page corev1.ServiceList
		request := c.core.Get().Namespace(namespace).Resource("services").Param("limit", servicesPerPage).Param("continue", next)
		if err := read(ctx, request).Into(&page); err != nil {
			return addMissingPermission(err, "list", "services")
		}
		for _, service := range page.Items { // a copy, so that one that is kept does not hold the page
			visit(&service)
		}
		if next = page.Continue; next == "" {
			return nil
		}
	}
}
