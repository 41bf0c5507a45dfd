package compat

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/version"
)

// startAPIServer serves each state of c3e97f3 under the name of its file, with its pods. It accepts changes, but does
// not store them. It returns a kubeconfig file.
func startAPIServer(t *testing.T) string {
	t.Helper()
	const sets, pods = "/apis/apps/v1/namespaces/db/statefulsets", "/api/v1/namespaces/db/pods"
	objects := map[string]any{"/version": version.Info{Major: "1", Minor: "37", GitVersion: "v1.37.0"}}
	var all corev1.PodList
	for name := range statesOfC3e97f3 {
		set := readYAML[*appsv1.StatefulSet](t, filepath.Join("testdata", "c3e97f3", "states", name+".yaml"))
		set.Name, set.Namespace = name, "db"
		delete(set.Annotations, "etcdroll.dev/config")
		objects[sets+"/"+name] = set
		objects[sets+"?"+name] = appsv1.StatefulSetList{Items: []appsv1.StatefulSet{*set}}
		for _, pod := range podsOf(t, set) {
			objects[pods+"/"+pod.Name] = pod
			all.Items = append(all.Items, *pod)
		}
	}
	objects[sets], objects[pods] = appsv1.StatefulSetList{}, all
	objects["/apis/apps/v1/deployments"] = appsv1.DeploymentList{}
	objects["/apis/policy/v1/namespaces/db/poddisruptionbudgets"] = metav1.List{}
	objects["/apis/apps/v1/statefulsets"] = appsv1.StatefulSetList{}
	objects["/apis/authorization.k8s.io/v1/selfsubjectaccessreviews"] = map[string]any{"status": map[string]bool{"allowed": true}}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		path := r.URL.Path
		if name, ok := strings.CutPrefix(r.URL.Query().Get("fieldSelector"), "metadata.name="); ok && objects[path+"?"+name] != nil {
			path += "?" + name
		}
		object, found := objects[path]
		if !found || r.URL.Query().Has("watch") {
			http.NotFound(w, r)
		} else if err := json.NewEncoder(w).Encode(object); err != nil {
			t.Log(err)
		}
	}))
	t.Cleanup(server.Close)
	file := filepath.Join(t.TempDir(), "kubeconfig")
	must(t, os.WriteFile(file, fmt.Appendf(nil, kubeconfig, server.URL), 0o600))
	return file
}

const kubeconfig = `
apiVersion: v1
kind: Config
current-context: test
contexts: [{name: test, context: {cluster: test, namespace: db}}]
clusters: [{name: test, cluster: {server: %q}}]
`
