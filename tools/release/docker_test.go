package main

import (
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/validate"
)

// The package tarball reads the format of `docker save`.
func TestTheArchiveHasDockersFormatForThisMachine(t *testing.T) {
	layout, archive := filepath.Join(t.TempDir(), "trigger.oci"), filepath.Join(t.TempDir(), "trigger.tar")
	programs := []string{"linux/mips=" + program(t, "a"), "linux/" + runtime.GOARCH + "=" + program(t, "b")}
	_, err := build("registry.example/etcdroll", "trigger", "v1", "c", time.Unix(1, 0), layout, programs)
	must(t, err)
	pack := exec.CommandContext(t.Context(), "bash", "-c", `source ../../deploy/local-cluster.sh && archive_image "$0" "$1"`, layout, archive)
	must(t, pack.Run())

	tag, err := name.NewTag("registry.example/etcdroll/trigger:v1")
	must(t, err)
	image, err := tarball.ImageFromPath(archive, &tag)
	must(t, err)
	must(t, validate.Image(image))
	config, err := image.ConfigFile()
	must(t, err)
	if config.Architecture != runtime.GOARCH {
		t.Errorf("Docker would load the image for %s", config.Architecture)
	}
}
