package main

import (
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-containerregistry/pkg/registry"
)

// startStrictRegistry acts like ECR with immutable tags: a push creates no repository, and each tag is written once.
// It answers a second write with this status.
func startStrictRegistry(t *testing.T, status int, repositories ...string) string {
	t.Helper()
	storage := registry.New(registry.Logger(log.New(io.Discard, "", 0)))
	route := regexp.MustCompile(`^/v2/(.+)/(manifests|blobs|tags)/(.*)$`)
	var written sync.Map
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		refuse := func(status int, code, message string) {
			http.Error(w, fmt.Sprintf(`{"errors": [{"code": %q, "message": %q}]}`, code, message), status)
		}
		if parts := route.FindStringSubmatch(r.URL.Path); parts != nil {
			if !slices.Contains(repositories, parts[1]) {
				refuse(http.StatusNotFound, "NAME_UNKNOWN", "no such repository")
				return
			}
			isTag := parts[2] == "manifests" && !strings.HasPrefix(parts[3], "sha256:")
			if isTag && r.Method == http.MethodPut {
				if _, again := written.LoadOrStore(r.URL.Path, true); again {
					refuse(status, "TAG_INVALID", "the tag is immutable")
					return
				}
			}
		}
		storage.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	return strings.TrimPrefix(server.URL, "http://")
}

func TestInstallUpgradesWithImmutableTagsAndTheManualsRepositories(t *testing.T) {
	t.Parallel()
	manual, err := os.ReadFile("../../docs/clouds.md")
	must(t, err)
	var repositories []string
	for _, match := range regexp.MustCompile("`(etcdroll/[a-z-]+)`").FindAllSubmatch(manual, -1) {
		repositories = append(repositories, string(match[1]))
	}
	w, host := newWorkstation(t, "production"), startStrictRegistry(t, http.StatusBadRequest, repositories...)
	variables := []string{"REGISTRY=" + host + "/etcdroll", "VERSION=v1"}
	_, first := w.install(variables...)
	if out, _ := w.install(variables...); strings.Contains(out, "earlier image") {
		t.Errorf("latest is this very image:\n%s", out)
	}

	w.addCodeTo("kubectl-etcdroll") // no pod of the chart runs it, but its image has the same tag
	out, second := w.install(variables...)
	w.wants(out, "trigger:latest stays at an earlier image")
	if second == first || digestOf(t, host+"/etcdroll/kubectl-etcdroll:"+second) == "" {
		t.Errorf("Helm got the tags %s and %s, and the second must be a new one in the registry", first, second)
	}
}

func TestLatestMovesUnlessTheRegistryForbidsIt(t *testing.T) {
	for host, latest := range map[string]string{
		startRegistry(t): "second",
		startStrictRegistry(t, http.StatusBadRequest, "trigger"):         "first",
		startStrictRegistry(t, http.StatusForbidden, "trigger"):          "first",
		startStrictRegistry(t, http.StatusPreconditionFailed, "trigger"): "first",
	} {
		for _, version := range []string{"first", "second"} {
			must(t, push(t.Context(), []string{"--replace", imageOn(t, host, "trigger", version, version)}))
		}
		if got := digestOf(t, host+"/trigger:latest"); got == "" || got != digestOf(t, host+"/trigger:"+latest) {
			t.Errorf("latest is %q, want the %s image", got, latest)
		}
	}
}

func TestOtherRefusalsFailThePush(t *testing.T) {
	for want, c := range map[string]struct {
		status        int
		name, version string
	}{
		"create the repository roll-fn": {http.StatusBadRequest, "roll-fn", "second"},
		"the tag is immutable":          {http.StatusBadRequest, "trigger", "first"},
		"as latest":                     {http.StatusInsufficientStorage, "trigger", "second"},
	} {
		host := startStrictRegistry(t, c.status, "trigger")
		must(t, push(t.Context(), []string{"--replace", imageOn(t, host, "trigger", "first", "a")}))
		err := push(t.Context(), []string{"--replace", imageOn(t, host, c.name, c.version, "b")})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want an error with %q: %v", want, err)
		}
	}
}
