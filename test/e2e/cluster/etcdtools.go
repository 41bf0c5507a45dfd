package cluster

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// DownloadEtcdTools downloads what BuildEtcdTools needs. Inside the cluster's network, there is no internet access.
func DownloadEtcdTools(ctx context.Context) error { return goInEtcdTools(ctx, "mod", "download") }

// BuildEtcdTools builds etcdctl and etcdutl into this folder, for the commands of the documents.
func BuildEtcdTools(ctx context.Context, dir string) error {
	for _, name := range []string{"etcdctl", "etcdutl"} {
		err := goInEtcdTools(ctx, "build", "-ldflags=-s -w", "-o", filepath.Join(dir, name), "go.etcd.io/etcd/"+name+"/v3")
		if err != nil {
			return err
		}
	}
	return nil
}

func goInEtcdTools(ctx context.Context, args ...string) error {
	root, err := RepoRoot(ctx)
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir = filepath.Join(root, "test", "checks", "docs", "etcdtools")
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0") // etcdutl runs in an image without libraries
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("go %s for etcdctl and etcdutl: %w\n%s", args[0], err, out)
	}
	return nil
}
