// Command with-serving installs Knative Serving into the cluster of test/nodes in which it runs, and is its ingress
// while a command runs. make demo uses it. With --build, it only builds Knative, which needs the internet.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"

	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/e2e/product"
	"github.com/etcdroll/etcdroll/test/knative/ingress"
	"github.com/etcdroll/etcdroll/test/knative/install"
)

// idleWindow outlasts the stop of a member, so that the function keeps its pod during a rollout.
const idleWindow = "20s"

func main() {
	onlyBuild := flag.Bool("build", false, "only build the programs of Knative")
	flag.Parse()
	var err error
	switch {
	case *onlyBuild:
		err = build(context.Background())
	case flag.NArg() == 0:
		err = errors.New("name a command")
	default:
		err = serve(context.Background(), flag.Args())
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "with-serving:", err)
		os.Exit(1)
	}
}

func build(ctx context.Context) error {
	for _, name := range install.Serving.Programs() {
		if _, err := cluster.BuildProgram(ctx, name); err != nil {
			return err
		}
	}
	return nil
}

func serve(ctx context.Context, command []string) error {
	c, err := cluster.OfNodes()
	if err != nil {
		return err
	}
	fmt.Printf("Installing Knative Serving, with a stand-in for its ingress, and a stable-window of %s instead of 60s\n", idleWindow)
	if err := product.UseLoadedImages(ctx, c); err != nil {
		return err
	}
	if err := install.Serving.Install(ctx, c); err != nil {
		return err
	}
	if _, err := c.Kubectl(ctx, nil, "patch", "--namespace=knative-serving", "configmap", "config-autoscaler",
		`--patch={"data": {"stable-window": "`+idleWindow+`"}}`); err != nil {
		return err
	}
	if _, err := ingress.Start(c.Config); err != nil {
		return err
	}
	run := exec.CommandContext(ctx, command[0], command[1:]...)
	run.Stdout, run.Stderr = os.Stdout, os.Stderr
	return run.Run()
}
