package main

import (
	"archive/tar"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

const containerdSocket = "/run/containerd/containerd.sock"

// writeImage makes an image from programs, in the format of `docker save`. Each program is
// a path on this machine, or NAME=PATH. A name without a directory goes to /usr/local/bin.
// configOf says how it starts. A user that is not empty replaces that of the image.
func (s settings) writeImage(name, user string, programs ...string) (string, error) {
	var layer bytes.Buffer
	t := tar.NewWriter(&layer)
	if err := t.WriteHeader(&tar.Header{Name: "tmp/", Typeflag: tar.TypeDir, Mode: 0o1777}); err != nil {
		return "", err
	}
	entry := ""
	for _, program := range programs {
		target, path, named := strings.Cut(program, "=")
		if !named {
			target, path = filepath.Base(program), program
		}
		content, err := os.ReadFile(path)
		if err != nil {
			return "", fmt.Errorf("image %s: %w", name, err)
		}
		if !filepath.IsAbs(target) {
			target = "/usr/local/bin/" + target
		}
		if err := addFile(t, strings.TrimPrefix(target, "/"), 0o755, content); err != nil {
			return "", err
		}
		if entry == "" {
			entry = target
		}
	}
	starts := configOf(name, user, entry)
	for _, dir := range starts.groupWritable {
		if err := t.WriteHeader(&tar.Header{Name: dir, Typeflag: tar.TypeDir, Mode: 0o775}); err != nil {
			return "", err
		}
	}
	if err := t.Close(); err != nil {
		return "", err
	}
	sum := sha256.Sum256(layer.Bytes())
	config, err := json.Marshal(map[string]any{
		"architecture": runtime.GOARCH, "os": "linux",
		"config": starts,
		"rootfs": map[string]any{"type": "layers", "diff_ids": []string{"sha256:" + hex.EncodeToString(sum[:])}},
	})
	if err != nil {
		return "", err
	}
	manifest, err := json.Marshal([]any{map[string]any{"Config": "config.json", "RepoTags": []string{name}, "Layers": []string{"layer.tar"}}})
	if err != nil {
		return "", err
	}
	file := s.path("images", strings.NewReplacer("/", "_", ":", "_").Replace(name)+".tar")
	f, err := os.Create(file)
	if err != nil {
		return "", err
	}
	defer func() { _ = f.Close() }()
	archive := tar.NewWriter(f)
	for _, part := range []struct {
		name    string
		content []byte
	}{{"manifest.json", manifest}, {"config.json", config}, {"layer.tar", layer.Bytes()}} {
		if err := addFile(archive, part.name, 0o644, part.content); err != nil {
			return "", err
		}
	}
	return file, archive.Close()
}

// addFile adds a file to an archive.
func addFile(t *tar.Writer, name string, mode int64, content []byte) error {
	if err := t.WriteHeader(&tar.Header{Name: name, Mode: mode, Size: int64(len(content))}); err != nil {
		return err
	}
	_, err := io.Copy(t, bytes.NewReader(content))
	return err
}

// importImages loads all images of the cluster into a node that is starting. It waits for containerd
// first.
func (n node) importImages() error {
	for end := time.Now().Add(time.Minute); ; time.Sleep(50 * time.Millisecond) {
		if _, err := os.Stat(containerdSocket); err == nil {
			break
		}
		ended, _ := unix.Wait4(-1, nil, unix.WNOHANG, nil) // containerd is the only child so far
		if ended > 0 || time.Now().After(end) {
			return fmt.Errorf("containerd does not answer. %s", endOfLog(n.Dir()+"/containerd.log"))
		}
	}
	images, err := filepath.Glob(n.path("images", "*.tar"))
	if err != nil {
		return err
	}
	for _, image := range images {
		if err := runAll(n.importCommand(image)); err != nil {
			return err
		}
	}
	return nil
}

func (s settings) importCommand(image string) []string {
	command := cmd(s.path("bin", "ctr"), "-a", containerdSocket, "-n", "k8s.io", "images", "import")
	if s.Versions.oldContainerd() { // its imports are always local
		return append(command, image)
	}
	return append(command, "--local", image)
}

// importIntoNodes loads an image into every running node.
func (s settings) importIntoNodes(ctx context.Context, image string) error {
	running, err := filepath.Glob(s.path("node-*", "pid"))
	if err != nil {
		return err
	}
	for _, file := range running {
		pid, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		c, err := s.command(ctx, append(cmd("nsenter", "-t", string(pid), "-m"), s.importCommand(image)...)...)
		if err != nil {
			return err
		}
		c.Stdout, c.Stderr = nil, nil // CombinedOutput sets them
		if out, err := c.CombinedOutput(); err != nil {
			return fmt.Errorf("load into %s: %w\n%s", filepath.Base(filepath.Dir(file)), err, out)
		}
	}
	return nil
}
