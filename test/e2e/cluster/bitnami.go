package cluster

import (
	"context"
	"path/filepath"

	"github.com/etcdroll/etcdroll/test/e2e/child"
)

// LoadBitnamiImages loads a stand-in for Bitnami's image of etcd 3.6.16 under each of these names.
func (c *Cluster) LoadBitnamiImages(ctx context.Context, images ...string) error {
	root, err := RepoRoot(ctx)
	if err != nil {
		return err
	}
	etcd, err := BuildProgram(ctx, "etcd-v3.6.16")
	if err != nil {
		return err
	}
	scripts := filepath.Join(c.Dir, "bitnami")
	build := child.Command{
		Name: "building bitnami", Path: "go", Args: []string{"build", "-C", root, "-o", scripts, "./test/charts/bitnami"},
		Env: []string{"CGO_ENABLED=0"}, Log: filepath.Join(c.Dir, "build-bitnami.log"),
	}
	if err := child.Run(ctx, build); err != nil {
		return err
	}
	// One program does the work of all scripts. The name with which it is started says which.
	files := "/opt/bitnami/etcd/bin/etcd:" + etcd
	for _, name := range []string{"entrypoint.sh", "run.sh", "healthcheck.sh", "prestop.sh"} {
		files += ",/opt/bitnami/scripts/etcd/" + name + ":" + scripts
	}
	load := []string{"load"}
	for _, image := range images {
		load = append(load, image+"="+files)
	}
	return c.NodesCommand(ctx, load...)
}
