package trigger

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/client-go/kubernetes/scheme"
)

// fakeAPIServer is an HTTP server with StatefulSets, pods and one lease. Clients can list and watch them. Tests can make it
// refuse requests.
type fakeAPIServer struct {
	*httptest.Server
	mu        sync.Mutex
	version   int                      // the last resourceVersion
	objects   map[string]metav1.Object // by "statefulsets/prod/etcd"
	changes   []watchEvent
	newChange chan struct{} // closed at the next change
	lease     *coordinationv1.Lease

	forbidden       map[string]bool // by "list statefulsets"
	neverSynced     bool            // the initial list of a watch never ends
	watchesToRefuse int             // the next so many watches get status 410
	requests        []string        // such as "list statefulsets"
	timeouts        []int           // seconds after which the watches must end
}

// watchEvent is one change of an object.
type watchEvent struct {
	version    int
	verb, kind string
	object     metav1.Object
}

func newAPIServer(t *testing.T) *fakeAPIServer {
	t.Helper()
	s := &fakeAPIServer{objects: map[string]metav1.Object{}, newChange: make(chan struct{}), forbidden: map[string]bool{}, version: 1}
	s.Server = httptest.NewServer(s)
	t.Cleanup(func() {
		s.CloseClientConnections()
		s.Close()
	})
	return s
}

// kubeconfig writes a kubeconfig file for this server, and returns its path.
func (s *fakeAPIServer) kubeconfig(t *testing.T) string {
	t.Helper()
	return writeKubeconfig(t, s.URL)
}

// writeKubeconfig writes a kubeconfig file for the API server at this URL, and returns its path.
func writeKubeconfig(t *testing.T, url string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "kubeconfig")
	text := `{"apiVersion":"v1","kind":"Config","current-context":"c","contexts":[{"name":"c","context":{"cluster":"c"}}],` +
		`"clusters":[{"name":"c","cluster":{"server":"` + url + `"}}]}`
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// put creates or changes an object.
func (s *fakeAPIServer) put(kind string, object metav1.Object) {
	s.mu.Lock()
	defer s.mu.Unlock()
	key := kind + "/" + object.GetNamespace() + "/" + object.GetName()
	verb := "ADDED"
	if _, exists := s.objects[key]; exists {
		verb = "MODIFIED"
	}
	s.recordChange(verb, kind, object)
	s.objects[key] = object
}

// remove deletes the object "namespace/name".
func (s *fakeAPIServer) remove(kind, key string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	key = kind + "/" + key
	s.recordChange("DELETED", kind, s.objects[key])
	delete(s.objects, key)
}

// recordChange gives the object a new resourceVersion, and wakes the watches.
func (s *fakeAPIServer) recordChange(verb, kind string, object metav1.Object) {
	s.version++
	object.SetResourceVersion(strconv.Itoa(s.version))
	s.changes = append(s.changes, watchEvent{s.version, verb, kind, object})
	close(s.newChange)
	s.newChange = make(chan struct{})
}

// expireWatches ends the watches of StatefulSets and of pods. They cannot continue where they stopped, so the informers must
// list all objects again.
func (s *fakeAPIServer) expireWatches() {
	s.mu.Lock()
	s.watchesToRefuse = 2
	s.mu.Unlock()
	s.CloseClientConnections()
}

// watchesRefused reports whether the server has refused both watches that expireWatches has ended. After a refusal, an informer
// lists all objects again.
func (s *fakeAPIServer) watchesRefused() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.watchesToRefuse == 0
}

// hasLease reports whether a replica has created the lease.
func (s *fakeAPIServer) hasLease() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.lease != nil
}

// forbid makes the server refuse these requests, such as "list pods", or all in a "namespace prod". Open watches go on.
func (s *fakeAPIServer) forbid(requests ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range requests {
		s.forbidden[r] = true
	}
}

// allow makes the server accept requests again that it has refused since forbid.
func (s *fakeAPIServer) allow(requests ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range requests {
		delete(s.forbidden, r)
	}
}

// parseRequest returns what a request is for. The path is /api/v1/pods, for example, or
// /apis/apps/v1/namespaces/prod/statefulsets/etcd.
func parseRequest(r *http.Request) (verb, kind, namespace string) {
	parts := strings.Split(strings.Trim(r.URL.Path, "/"), "/")
	rest := parts[2:] // without api and v1
	if parts[0] == "apis" {
		rest = parts[3:] // without apis, the group and its version
	}
	if rest[0] == "namespaces" {
		namespace, rest = rest[1], rest[2:]
	}
	kind = rest[0]
	hasName := len(rest) > 1
	switch {
	case r.URL.Query().Get("watch") != "":
		return "watch", kind, namespace
	case r.Method == http.MethodPost:
		return "create", kind, namespace
	case r.Method == http.MethodPut:
		return "update", kind, namespace
	case hasName:
		return "get", kind, namespace
	}
	return "list", kind, namespace
}

func (s *fakeAPIServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	verb, kind, namespace := parseRequest(r)
	watching := verb == "watch"
	s.mu.Lock()
	s.requests = append(s.requests, verb+" "+kind)
	forbidden := s.forbidden[verb+" "+kind] || s.forbidden["namespace "+namespace]
	expired := watching && s.watchesToRefuse > 0
	if expired {
		s.watchesToRefuse--
	}
	s.mu.Unlock()
	switch {
	case forbidden:
		writeError(w, http.StatusForbidden, metav1.StatusReasonForbidden, fmt.Sprintf(
			`%s is forbidden: User "system:serviceaccount:x:y" cannot %s resource %q in API group "" in the namespace %q`, kind, verb, kind, namespace))
	case expired:
		writeError(w, http.StatusGone, metav1.StatusReasonExpired, "too old resource version")
	case kind == "leases":
		s.serveLease(w, r, verb)
	case watching:
		s.serveWatch(w, r, kind, namespace)
	default:
		s.serveList(w, r, kind, namespace)
	}
}

// writeError responds with an error of the Kubernetes API.
func writeError(w http.ResponseWriter, code int, reason metav1.StatusReason, message string) {
	writeJSON(w, code, metav1.Status{
		TypeMeta: metav1.TypeMeta{Kind: "Status", APIVersion: "v1"}, Status: "Failure", Code: int32(code), Reason: reason, Message: message,
	})
}

func writeJSON(w http.ResponseWriter, code int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(code)
	_ = json.NewEncoder(w).Encode(body)
}

// isSelected reports whether the request asks for this object: by its namespace, its name and its labels.
func isSelected(r *http.Request, namespace string, object metav1.Object) bool {
	if name, isByName := strings.CutPrefix(r.URL.Query().Get("fieldSelector"), "metadata.name="); isByName && name != object.GetName() {
		return false
	}
	selector, err := labels.Parse(r.URL.Query().Get("labelSelector"))
	return err == nil && (namespace == "" || namespace == object.GetNamespace()) && selector.Matches(labels.Set(object.GetLabels()))
}

// selectedObjects returns the stored objects for which the request asks.
func (s *fakeAPIServer) selectedObjects(r *http.Request, kind, namespace string) []any {
	objects := []any{}
	for key, object := range s.objects {
		if strings.HasPrefix(key, kind+"/") && isSelected(r, namespace, object) {
			objects = append(objects, asRequested(r, object))
		}
	}
	return objects
}

// serveList responds with all selected objects.
func (s *fakeAPIServer) serveList(w http.ResponseWriter, r *http.Request, kind, namespace string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	list := map[string]any{
		"kind": "StatefulSetList", "apiVersion": "apps/v1", "items": s.selectedObjects(r, kind, namespace),
		"metadata": map[string]any{"resourceVersion": strconv.Itoa(s.version)},
	}
	if wantsMetadata(r) {
		list["kind"], list["apiVersion"] = "PartialObjectMetadataList", "meta.k8s.io/v1"
	}
	writeJSON(w, http.StatusOK, list)
}

// wantsMetadata reports whether the client wants only the metadata of the objects.
func wantsMetadata(r *http.Request) bool {
	return strings.Contains(r.Header.Get("Accept"), "as=PartialObjectMetadata")
}

// asRequested returns the whole object or only its metadata, as the client wants.
func asRequested(r *http.Request, object metav1.Object) any {
	if set, ok := object.(*appsv1.StatefulSet); ok && !wantsMetadata(r) {
		copied := set.DeepCopy()
		copied.TypeMeta = metav1.TypeMeta{Kind: "StatefulSet", APIVersion: "apps/v1"}
		return copied
	}
	return &metav1.PartialObjectMetadata{
		TypeMeta: metav1.TypeMeta{Kind: "PartialObjectMetadata", APIVersion: "meta.k8s.io/v1"},
		ObjectMeta: metav1.ObjectMeta{
			Namespace: object.GetNamespace(), Name: object.GetName(), UID: object.GetUID(), Labels: object.GetLabels(),
			ResourceVersion: object.GetResourceVersion(), OwnerReferences: object.GetOwnerReferences(),
			DeletionTimestamp: object.GetDeletionTimestamp(), Annotations: object.GetAnnotations(), ManagedFields: object.GetManagedFields(),
		},
	}
}

// serveWatch sends the changes of the selected objects until the client ends the request.
func (s *fakeAPIServer) serveWatch(w http.ResponseWriter, r *http.Request, kind, namespace string) {
	seconds, _ := strconv.Atoi(r.URL.Query().Get("timeoutSeconds"))
	s.mu.Lock()
	s.timeouts = append(s.timeouts, seconds)
	s.mu.Unlock()
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(http.StatusOK)
	send := func(verb string, object any) {
		_ = json.NewEncoder(w).Encode(map[string]any{"type": verb, "object": object})
		w.(http.Flusher).Flush()
	}
	w.(http.Flusher).Flush()
	since, _ := strconv.Atoi(r.URL.Query().Get("resourceVersion")) // the client knows all changes up to this version
	if r.URL.Query().Get("sendInitialEvents") == "true" {
		since = s.sendInitial(r, kind, namespace, send)
	}
	for {
		s.mu.Lock()
		newChange, changes := s.newChange, slices.Clone(s.changes)
		s.mu.Unlock()
		for _, c := range changes {
			if c.version > since && c.kind == kind && isSelected(r, namespace, c.object) {
				send(c.verb, asRequested(r, c.object))
			}
		}
		if len(changes) > 0 {
			since = max(since, changes[len(changes)-1].version)
		}
		select {
		case <-newChange:
		case <-r.Context().Done():
			return
		}
	}
}

// sendInitial begins a watch with all selected objects. A bookmark ends this initial list. It returns the resourceVersion.
func (s *fakeAPIServer) sendInitial(r *http.Request, kind, namespace string, send func(string, any)) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, object := range s.selectedObjects(r, kind, namespace) {
		send("ADDED", object)
	}
	if !s.neverSynced {
		send("BOOKMARK", asRequested(r, &appsv1.StatefulSet{ObjectMeta: metav1.ObjectMeta{
			ResourceVersion: strconv.Itoa(s.version), Annotations: map[string]string{metav1.InitialEventsAnnotationKey: "true"},
		}}))
	}
	return s.version
}

// serveLease reads, creates or updates the only lease.
func (s *fakeAPIServer) serveLease(w http.ResponseWriter, r *http.Request, verb string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if verb != "get" {
		body, _ := io.ReadAll(r.Body)
		object, _, err := scheme.Codecs.UniversalDeserializer().Decode(body, nil, nil)
		sent, ok := object.(*coordinationv1.Lease)
		if err != nil || !ok {
			writeError(w, http.StatusBadRequest, metav1.StatusReasonBadRequest, "no lease")
			return
		}
		if verb == "update" && (s.lease == nil || sent.ResourceVersion != s.lease.ResourceVersion) {
			writeError(w, http.StatusConflict, metav1.StatusReasonConflict, "changed meanwhile")
			return
		}
		s.version++
		sent.ResourceVersion = strconv.Itoa(s.version)
		s.lease = sent
	}
	if s.lease == nil {
		writeError(w, http.StatusNotFound, metav1.StatusReasonNotFound, "no lease yet")
		return
	}
	s.lease.TypeMeta = metav1.TypeMeta{Kind: "Lease", APIVersion: "coordination.k8s.io/v1"}
	writeJSON(w, http.StatusOK, s.lease)
}

// count returns how often there was a request such as "list pods".
func (s *fakeAPIServer) count(request string) (n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range s.requests {
		if r == request {
			n++
		}
	}
	return n
}
