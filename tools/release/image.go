package main

import (
	"archive/tar"
	"bytes"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

// nonroot is the user of the images, as in config/.
const nonroot = "65532:65532"

// writeImage writes an OCI layout with one program for several platforms. The image has no base
// image: the programs are static, run as an unprivileged user, and take certificates from where
// Kubernetes mounts them. The digest depends on nothing but the programs and the flags.
func writeImage(args []string) (string, error) {
	flags := flag.NewFlagSet("image", flag.ContinueOnError)
	name := flags.String("name", "", "name of the program")
	registry := flags.String("registry", "", "registry and path that the image will be pulled from")
	version := flags.String("version", "", "version, for the tag and the labels")
	commit := flags.String("commit", "", "commit, for the labels")
	created := flags.Int64("created", 0, "seconds since 1970 that the image claims as its time; the commit's, to be reproducible")
	out := flags.String("out", "", "folder of the layout; replaced if it exists")
	if err := flags.Parse(args); err != nil {
		return "", err
	}
	digest, err := build(*registry, *name, *version, *commit, time.Unix(*created, 0).UTC(), *out, flags.Args())
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("%s/%s:%s@%s", *registry, *name, *version, digest), nil
}

// build takes programs as PLATFORM=FILE, for example linux/arm64=dist/trigger.
func build(registry, name, version, commit string, created time.Time, out string, programs []string) (v1.Hash, error) {
	if registry == "" || name == "" || out == "" || len(programs) == 0 {
		return v1.Hash{}, fmt.Errorf("--registry, --name, --out and at least one PLATFORM=FILE are needed")
	}
	index := mutate.IndexMediaType(empty.Index, types.OCIImageIndex)
	for _, program := range programs {
		platform, file, ok := strings.Cut(program, "=")
		if !ok {
			return v1.Hash{}, fmt.Errorf("%q: write PLATFORM=FILE", program)
		}
		p, err := v1.ParsePlatform(platform)
		if err != nil {
			return v1.Hash{}, fmt.Errorf("%q: %w", program, err)
		}
		image, err := imageOf(name, version, commit, created, *p, file)
		if err != nil {
			return v1.Hash{}, fmt.Errorf("image for %s: %w", platform, err)
		}
		index = mutate.AppendManifests(index, mutate.IndexAddendum{Add: image, Descriptor: v1.Descriptor{Platform: p}})
	}
	fullName := registry + "/" + name + ":" + version
	if err := writeLayout(out, fullName, mutate.IndexAddendum{Add: index}); err != nil {
		return v1.Hash{}, err
	}
	if err := writeDockerManifest(out, fullName, index); err != nil {
		return v1.Hash{}, err
	}
	return index.Digest()
}

func imageOf(name, version, commit string, created time.Time, p v1.Platform, file string) (v1.Image, error) {
	content, err := layerOf(name, file, created)
	if err != nil {
		return nil, err
	}
	layer, err := tarball.LayerFromOpener(func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(content)), nil },
		tarball.WithMediaType(types.OCILayer), tarball.WithCompressedCaching)
	if err != nil {
		return nil, err
	}
	image := mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON)
	if image, err = mutate.Append(image, mutate.Addendum{Layer: layer, MediaType: types.OCILayer, History: v1.History{Created: v1.Time{Time: created}, CreatedBy: "etcdroll " + version}}); err != nil {
		return nil, err
	}
	config, err := image.ConfigFile()
	if err != nil {
		return nil, err
	}
	return mutate.ConfigFile(image, describe(config.DeepCopy(), name, version, commit, created, p))
}

func describe(config *v1.ConfigFile, name, version, commit string, created time.Time, p v1.Platform) *v1.ConfigFile {
	config.Architecture, config.OS, config.Variant = p.Architecture, p.OS, p.Variant
	config.Created = v1.Time{Time: created}
	config.Config = v1.Config{
		Entrypoint: []string{"/" + name}, User: nonroot, WorkingDir: "/",
		Labels: map[string]string{
			"org.opencontainers.image.title":    "etcdroll " + name,
			"org.opencontainers.image.version":  version,
			"org.opencontainers.image.revision": commit,
			"org.opencontainers.image.source":   "https://github.com/etcdroll/etcdroll",
			"org.opencontainers.image.licenses": "Apache-2.0",
		},
	}
	return config
}

// layerOf is a tar of the program and the names of its user, all of the same
// time.
func layerOf(name, file string, created time.Time) ([]byte, error) {
	program, err := os.ReadFile(filepath.Clean(file))
	if err != nil {
		return nil, err
	}
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, f := range []struct {
		name string
		mode int64
		body []byte
	}{
		{"etc/passwd", 0o644, []byte("nonroot:x:65532:65532:nonroot:/:/sbin/nologin\n")},
		{"etc/group", 0o644, []byte("nonroot:x:65532:\n")},
		{name, 0o755, program},
	} {
		if err := w.WriteHeader(&tar.Header{Name: f.name, Mode: f.mode, Size: int64(len(f.body)), ModTime: created, Format: tar.FormatPAX}); err != nil {
			return nil, err
		}
		if _, err := w.Write(f.body); err != nil {
			return nil, err
		}
	}
	if err := w.Close(); err != nil {
		return nil, err
	}
	return b.Bytes(), nil
}
