package main

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/etcdroll/etcdroll/test/nodes/binaries"
)

const (
	ofKubernetes = "kube-apiserver kube-controller-manager kube-scheduler kubectl kubelet kube-proxy "
	ofContainerd = "containerd containerd-shim-runc-v2 ctr "
)

// from returns programs whose path is the name of their source.
func from(source, programs string) map[string]string {
	paths := map[string]string{}
	for name := range strings.FieldsSeq(programs) {
		paths[name] = source
	}
	return paths
}

func TestAClusterNeverMixesVersions(t *testing.T) {
	for name, c := range map[string]struct{ built, packages, wantKubernetes, wantContainerd string }{
		"a complete build is preferred":        {ofKubernetes + ofContainerd, ofKubernetes + ofContainerd, "built", "built"},
		"half a build is not used":             {"kube-apiserver containerd", ofKubernetes + ofContainerd, "package", "package"},
		"packages only fill gaps":              {ofContainerd, ofKubernetes + ofContainerd, "package", "built"},
		"half the packages are not used":       {"", "kubelet " + ofContainerd, "", ""},
		"the old containerd needs its kubelet": {ofKubernetes, ofContainerd, "built", ""},
	} {
		set := programSet{paths: from("built", c.built)}.withPackages(from("package", c.packages))
		for programs, want := range map[string]string{ofKubernetes: c.wantKubernetes, ofContainerd: c.wantContainerd} {
			for program := range strings.FieldsSeq(programs) {
				if set.paths[program] != want {
					t.Errorf("%s: %s is from %q, want %q", name, program, set.paths[program], want)
				}
			}
		}
	}
}

func TestAChosenKubernetesIsNeverThePackagedOne(t *testing.T) {
	if runtime.GOARCH != "amd64" {
		t.Skip("the packages are for amd64")
	}
	t.Setenv("ETCDROLL_CACHE", t.TempDir())
	builder, err := binaries.NewBuilder(io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	list, err := condaPackages(isKubernetes)
	if err != nil {
		t.Fatal(err)
	}
	var versions []string
	for _, r := range list {
		if err := os.MkdirAll(r.dir(builder.Cache), 0o755); err != nil {
			t.Fatal(err)
		}
		parts := strings.Split(r.URL, "-") // ...-VERSION-BUILD.conda
		versions = append(versions, parts[len(parts)-2])
	}
	if len(slices.Compact(versions)) != 1 {
		t.Errorf("packages.json has these versions of Kubernetes: %v", versions)
	}
	for _, age := range []string{"", "newest", "oldest"} {
		t.Setenv("KUBERNETES", age)
		if set, err := findPrograms(builder); err != nil || set.packaged != (age == "") || set.lacksKubernetes() != (age != "") {
			t.Errorf("KUBERNETES=%s: %+v, %v", age, set, err)
		}
	}
}

func TestACondaPackageIsUnpacked(t *testing.T) {
	plain, err := gzip.NewReader(bytes.NewReader(archive(t)))
	if err != nil {
		t.Fatal(err)
	}
	var content bytes.Buffer
	outer := zip.NewWriter(&content)
	file, err := outer.Create("pkg-tool-1.0-0.tar.zst")
	if err != nil {
		t.Fatal(err)
	}
	inner, err := zstd.NewWriter(file)
	if err != nil {
		t.Fatal(err)
	}
	_, err = io.Copy(inner, plain)
	if err := errors.Join(err, inner.Close(), outer.Close()); err != nil {
		t.Fatal(err)
	}
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(content.Bytes()) }))
	defer s.Close()

	cache := t.TempDir()
	list := []release{{runtime.GOARCH, s.URL + "/tool-1.0-0.conda", sumOf(content.Bytes()), map[string]string{"two": "bin/two"}}}
	if err := download(t.Context(), list, cache, io.Discard); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(programsInCache(list, cache)["two"]); err != nil || string(got) != strings.Repeat("bin/two", 10000) {
		t.Errorf("%d bytes, %v", len(got), err)
	}
}

func TestADownloadWithoutDataEnds(t *testing.T) {
	defer func(usual time.Duration) { patience = usual }(patience)
	patience = 200 * time.Millisecond
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/stops" {
			_, _ = w.Write(make([]byte, 1<<16))
		}
		<-r.Context().Done()
	}))
	defer s.Close()
	for _, path := range []string{"/silent", "/stops"} {
		list := []release{{runtime.GOARCH, s.URL + path, sumOf(nil), nil}}
		if err := download(t.Context(), list, t.TempDir(), io.Discard); err == nil || !strings.Contains(err.Error(), "no data for") {
			t.Errorf("%s: %v", path, err)
		}
	}
}
