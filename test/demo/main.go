// Command demo tells the story in story.go, with the commands that a user would type. run.sh prepares a cluster for it.
// The same program also runs in a pod beside each etcd as its clients, because only pods can reach the members.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"
)

func main() {
	clientsIn := flag.String("clients-in", "", "be the clients of the etcd in this namespace")
	mode := flag.String("mode", "direct", "the chart value mode: direct or knative")
	flag.Parse()
	var err error
	if *clientsIn != "" {
		err = serveClients(context.Background(), *clientsIn)
	} else {
		ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
		err = tell(ctx, *mode == "knative")
		stop()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "demo:", err)
		os.Exit(1)
	}
}
