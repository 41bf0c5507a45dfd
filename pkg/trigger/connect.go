package trigger

import (
	"errors"
	"fmt"
	"net/http"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/dynamic"
	coordination "k8s.io/client-go/kubernetes/typed/coordination/v1"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/rest"

	"github.com/etcdroll/etcdroll/internal/server/apiclock"
	"github.com/etcdroll/etcdroll/internal/server/commandline"
)

// apiClients are the API clients that the trigger needs. A full clientset of client-go would need more memory than the rest
// of the process.
type apiClients struct {
	dynamic      dynamic.Interface
	metadata     metadata.Interface
	reviews      freshReader
	permits      coordination.CoordinationV1Interface
	coordination coordination.CoordinationV1Interface
	leaseOwner   []metav1.OwnerReference // the ServiceAccount of this process; Kubernetes deletes the lease together with it
}

// connect makes the API clients.
func connect(options Options, metrics *Metrics) (apiClients, error) {
	config, err := commandline.RESTConfig(options.Kubeconfig)
	if err != nil {
		return apiClients{}, err
	}
	config.UserAgent = "etcdroll-trigger"
	c := apiClients{leaseOwner: leaseOwner(config, options.leaseNamespace())}
	// Many nodes may be drained at once, and no review can wait for the rate limit of client-go.
	unlimited := rest.CopyConfig(config)
	unlimited.QPS = -1
	unlimited.Wrap(apiclock.Wrap)
	config.Wrap(func(next http.RoundTripper) http.RoundTripper { return syncRecorder{next, metrics.lastSync} })
	var failures [6]error
	c.dynamic, failures[0] = dynamic.NewForConfig(config)
	c.metadata, failures[1] = metadata.NewForConfig(config)
	c.coordination, failures[2] = coordination.NewForConfig(config)
	c.reviews.metadata, failures[3] = metadata.NewForConfig(unlimited)
	c.reviews.dynamic, failures[4] = dynamic.NewForConfig(unlimited)
	c.permits, failures[5] = coordination.NewForConfig(unlimited)
	if err := errors.Join(failures[:]...); err != nil {
		return apiClients{}, fmt.Errorf("prepare the API clients: %w", err)
	}
	return c, nil
}
