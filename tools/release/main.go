// Command release makes the images of etcdroll, and publishes them with the Helm chart.
// `make image` and deploy/release.sh call it.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
)

const usage = `usage:
  release image --name NAME --version VERSION --registry REGISTRY --out DIR PLATFORM=PROGRAM...
                      write an image to DIR, as an OCI layout
  release chart --registry REGISTRY --out DIR CHART.tgz
                      write a Helm chart to DIR, as an OCI layout
  release push [--replace] DIR...
                      push OCI layouts to the registries in their names; --replace also sets the tag latest
  release sbom NAME VERSION PROGRAM
                      print the modules of a program in CycloneDX format
`

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := run(ctx, os.Args[1:])
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "release:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string) error {
	if len(args) == 0 {
		args = []string{""}
	}
	switch command, rest := args[0], args[1:]; command {
	case "image":
		return printed(writeImage(rest))
	case "chart":
		return printed(writeChart(rest))
	case "push":
		return push(ctx, rest)
	case "sbom":
		return writeSBOM(os.Stdout, rest)
	}
	fmt.Fprint(os.Stderr, usage)
	return errors.New("name one of these commands")
}

// printed prints what a command has written: the name of the image, with its digest.
func printed(image string, err error) error {
	if err == nil {
		fmt.Println(image)
	}
	return err
}
