// Command slowstart stands in for etcd in an image. A member with data waits before it starts, as one does that loads a
// large database. Its container runs meanwhile.
package main

import (
	"log"
	"os"
	"syscall"
	"time"
)

const startTakes = 45 * time.Second

func main() {
	if _, err := os.Stat("/var/lib/etcd/data/member"); err == nil {
		time.Sleep(startTakes)
	}
	log.Fatal(syscall.Exec("/usr/local/bin/real-etcd", os.Args, os.Environ()))
}
