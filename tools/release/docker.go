package main

import (
	"encoding/json"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
)

// writeDockerManifest adds the file without which minikube and `docker load` refuse an archive of the layout. It can
// describe only one platform: that of this machine, or else the first.
func writeDockerManifest(dir, fullName string, index v1.ImageIndex) error {
	platforms, err := index.IndexManifest()
	if err != nil {
		return err
	}
	own := slices.IndexFunc(platforms.Manifests, func(d v1.Descriptor) bool { return d.Platform.Architecture == runtime.GOARCH })
	image, err := index.Image(platforms.Manifests[max(own, 0)].Digest)
	if err != nil {
		return err
	}
	parts, err := image.Manifest()
	if err != nil {
		return err
	}
	blob := func(d v1.Descriptor) string { return path.Join("blobs", d.Digest.Algorithm, d.Digest.Hex) }
	entry := tarball.Descriptor{Config: blob(parts.Config), RepoTags: []string{fullName}}
	for _, layer := range parts.Layers {
		entry.Layers = append(entry.Layers, blob(layer))
	}
	text, err := json.Marshal(tarball.Manifest{entry})
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, "manifest.json"), text, 0o644)
}
