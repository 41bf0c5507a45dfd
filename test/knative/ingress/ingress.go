// Package ingress forwards requests to Knative Services. Knative leaves this task to other projects,
// such as Traefik. This ingress runs in the process of the tests, so that it can record every request,
// and tests can disturb requests.
package ingress

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"

	"github.com/etcdroll/etcdroll/test/knative/install"
)

// Request is an event that was sent to a Knative Service.
type Request struct {
	At        time.Time
	Namespace string
	Type, ID  string // of the event
	Subject   string
	Status    int           // of the answer; 0 if there is none yet
	Reply     string        // type of the event in the answer
	Took      time.Duration // until the answer, or until the connection broke; 0 before that
}

// Handler answers a request. It calls forward to get the answer of the Knative Service.
type Handler func(w http.ResponseWriter, r Request, forward func(http.ResponseWriter))

// Ingress is a running ingress.
type Ingress struct {
	address string
	objects dynamic.NamespaceableResourceInterface

	mu       sync.Mutex
	requests []*Request
	handlers map[string]Handler // by namespace
}

// Start starts an ingress for the cluster. It runs as long as this process.
func Start(config *rest.Config) (*Ingress, error) {
	client, err := dynamic.NewForConfig(config)
	if err != nil {
		return nil, err
	}
	server, err := url.Parse(config.Host)
	if err != nil {
		return nil, err
	}
	i := &Ingress{address: server.Hostname(), handlers: map[string]Handler{}, // pods can reach this process at the address of the API server
		objects: client.Resource(schema.GroupVersionResource{Group: "networking.internal.knative.dev", Version: "v1alpha1", Resource: "ingresses"})}
	listener, err := net.Listen("tcp", i.address+":80")
	if err != nil {
		return nil, fmt.Errorf("start ingress: %w", err)
	}
	go func() { _ = http.Serve(listener, i) }()
	go i.acceptObjects()
	return i, nil
}

// Requests returns the requests to a namespace since this time, in order.
func (i *Ingress) Requests(namespace string, since time.Time) (found []Request) {
	i.mu.Lock()
	defer i.mu.Unlock()
	for _, r := range i.requests {
		if r.Namespace == namespace && !r.At.Before(since) {
			found = append(found, *r)
		}
	}
	return found
}

// Handle lets the handler answer all requests to a namespace. With nil, the ingress forwards them again.
func (i *Ingress) Handle(namespace string, h Handler) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.handlers[namespace] = h
}

// acceptObjects reports each Ingress object as ready, except those of Traefik, because Knative waits for this. The reports
// contain the address to which Knative directs the DNS name of the Service.
func (i *Ingress) acceptObjects() {
	ctx := context.Background()
	for ; ; time.Sleep(200 * time.Millisecond) {
		list, err := i.objects.List(ctx, metav1.ListOptions{})
		if err != nil {
			continue // the next try can succeed
		}
		for _, object := range list.Items {
			if object.GetAnnotations()["networking.knative.dev/ingress.class"] == install.TraefikClass {
				continue
			}
			if seen, _, _ := unstructured.NestedInt64(object.Object, "status", "observedGeneration"); seen != object.GetGeneration() {
				_, _ = i.objects.Namespace(object.GetNamespace()).Patch(ctx, object.GetName(), types.MergePatchType, i.readyStatus(object.GetGeneration()), metav1.PatchOptions{}, "status")
			}
		}
	}
}

func (i *Ingress) readyStatus(generation int64) []byte {
	var conditions []map[string]any
	for _, name := range []string{"Ready", "NetworkConfigured", "LoadBalancerReady"} {
		conditions = append(conditions, map[string]any{"type": name, "status": "True", "lastTransitionTime": metav1.Now()})
	}
	balancer := map[string]any{"ingress": []map[string]string{{"ip": i.address}}}
	patch, _ := json.Marshal(map[string]any{"status": map[string]any{"observedGeneration": generation, "conditions": conditions,
		"publicLoadBalancer": balancer, "privateLoadBalancer": balancer}}) // these types cannot fail
	return patch
}

// ServeHTTP answers one request.
func (i *Ingress) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	name, rest, _ := strings.Cut(r.Host, ".")
	namespace, _, _ := strings.Cut(rest, ".")
	target, err := i.findTarget(r.Context(), namespace, name)
	if err != nil {
		http.Error(w, err.Error(), http.StatusNotFound)
		return
	}
	request := &Request{At: time.Now(), Namespace: namespace, Type: r.Header.Get("Ce-Type"), ID: r.Header.Get("Ce-Id"), Subject: r.Header.Get("Ce-Subject")}
	i.mu.Lock()
	i.requests = append(i.requests, request)
	copied, handle := *request, i.handlers[namespace]
	i.mu.Unlock()
	proxy := httputil.ReverseProxy{
		Transport: &http.Transport{DisableKeepAlives: true}, // the Service can move to other pods at any time
		Rewrite: func(p *httputil.ProxyRequest) {
			p.SetURL(&url.URL{Scheme: "http", Host: target.ServiceName + "." + target.ServiceNamespace + ".svc.cluster.local"})
			p.Out.Host = r.Host
			for name, value := range target.AppendHeaders {
				p.Out.Header.Set(name, value)
			}
		},
		ModifyResponse: func(answer *http.Response) error {
			i.mu.Lock()
			defer i.mu.Unlock()
			request.Status, request.Reply, request.Took = answer.StatusCode, answer.Header.Get("Ce-Type"), time.Since(request.At)
			return nil
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) {
			log.Printf("ingress: no answer to event %s: %v", request.ID, err)
			w.WriteHeader(http.StatusBadGateway)
			i.mu.Lock()
			defer i.mu.Unlock()
			request.Took = time.Since(request.At)
		},
	}
	forward := func(w http.ResponseWriter) { proxy.ServeHTTP(w, r) }
	if handle == nil {
		forward(w)
	} else {
		handle(w, copied, forward)
	}
}

// target is the Kubernetes Service of a revision, and the headers that tell Knative which revision it is.
type target struct {
	ServiceNamespace string            `json:"serviceNamespace"`
	ServiceName      string            `json:"serviceName"`
	AppendHeaders    map[string]string `json:"appendHeaders"`
}

// findTarget reads the Ingress object of a Knative Service. All rules of etcdroll's object have the
// same target.
func (i *Ingress) findTarget(ctx context.Context, namespace, name string) (t target, err error) {
	object, err := i.objects.Namespace(namespace).Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return t, err
	}
	var ingress struct {
		Spec struct {
			Rules []struct {
				HTTP struct {
					Paths []struct {
						Splits []target `json:"splits"`
					} `json:"paths"`
				} `json:"http"`
			} `json:"rules"`
		} `json:"spec"`
	}
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, &ingress); err != nil {
		return t, err
	}
	return ingress.Spec.Rules[0].HTTP.Paths[0].Splits[0], nil
}
