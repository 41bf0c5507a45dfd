package main

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"fmt"
	"net"
	"net/http"
	"runtime"
	"strconv"
	"sync"
	"time"

	"github.com/etcdroll/etcdroll/test/e2e/cluster"
)

const manifestType = "application/vnd.oci.image.manifest.v1+json"

// slowImage is an image of etcd, and the part of a registry that serves it.
type slowImage struct {
	name                    string
	manifest, config, layer []byte
	pullTakes               time.Duration

	mu       sync.Mutex
	pulledBy map[string]bool // the addresses that got the whole layer
}

// newSlowImage puts the name into the only layer, so that a node can reuse nothing of another image.
func newSlowImage(name string, etcd []byte, pullTakes time.Duration) (*slowImage, error) {
	var layer bytes.Buffer
	archive := tar.NewWriter(&layer)
	for path, content := range map[string][]byte{"usr/local/bin/etcd": etcd, "name": []byte(name)} {
		if err := archive.WriteHeader(&tar.Header{Name: path, Mode: 0o755, Size: int64(len(content))}); err != nil {
			return nil, err
		}
		if _, err := archive.Write(content); err != nil {
			return nil, err
		}
	}
	if err := archive.Close(); err != nil {
		return nil, err
	}
	i := &slowImage{name: name, layer: layer.Bytes(), pullTakes: pullTakes, pulledBy: map[string]bool{}}
	i.config = fmt.Appendf(nil, `{"architecture": %q, "os": "linux", "config": {"Env": ["PATH=/usr/local/bin"]},
		"rootfs": {"type": "layers", "diff_ids": [%q]}}`, runtime.GOARCH, digest(i.layer))
	i.manifest = fmt.Appendf(nil, `{"schemaVersion": 2, "mediaType": %q,
		"config": {"mediaType": "application/vnd.oci.image.config.v1+json", "digest": %q, "size": %d},
		"layers": [{"mediaType": "application/vnd.oci.image.layer.v1.tar", "digest": %q, "size": %d}]}`,
		manifestType, digest(i.config), len(i.config), digest(i.layer), len(i.layer))
	return i, nil
}

func digest(content []byte) string { return fmt.Sprintf("sha256:%x", sha256.Sum256(content)) }

func (i *slowImage) reference() string {
	return fmt.Sprintf("%s/%s/etcd:v%s", cluster.Registry, i.name, etcdVersion)
}

// publish adds the requests of a pull, as in the OCI distribution specification.
func (i *slowImage) publish(registry *http.ServeMux) {
	serve := func(path, mediaType string, content []byte, send http.HandlerFunc) {
		sum := digest(content)
		registry.HandleFunc("GET /v2/"+i.name+"/etcd/"+path, func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Type", mediaType)
			w.Header().Set("Content-Length", strconv.Itoa(len(content)))
			w.Header().Set("Docker-Content-Digest", sum)
			if r.Method == http.MethodGet {
				send(w, r)
			}
		})
	}
	atOnce := func(content []byte) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(content) }
	}
	serve("manifests/v"+etcdVersion, manifestType, i.manifest, atOnce(i.manifest))
	serve("manifests/"+digest(i.manifest), manifestType, i.manifest, atOnce(i.manifest))
	serve("blobs/"+digest(i.config), "application/octet-stream", i.config, atOnce(i.config))
	serve("blobs/"+digest(i.layer), "application/octet-stream", i.layer, i.sendLayer)
}

// sendLayer sends at an even rate, like a slow link. A pull that is cancelled begins again from the first byte.
func (i *slowImage) sendLayer(w http.ResponseWriter, r *http.Request) {
	const parts = 100
	began := time.Now()
	for part := range parts {
		time.Sleep(time.Until(began.Add(i.pullTakes * time.Duration(part+1) / parts)))
		_, err := w.Write(i.layer[len(i.layer)*part/parts : len(i.layer)*(part+1)/parts])
		if err != nil || r.Context().Err() != nil {
			return
		}
	}
	node, _, _ := net.SplitHostPort(r.RemoteAddr)
	i.mu.Lock()
	defer i.mu.Unlock()
	i.pulledBy[node] = true
}

// checkPulls fails unless so many nodes have pulled the image. With fewer, the run was easier than its row says.
func (i *slowImage) checkPulls(nodes int) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	if len(i.pulledBy) != nodes {
		return fmt.Errorf("%d nodes have pulled %s, want %d", len(i.pulledBy), i.reference(), nodes)
	}
	return nil
}
