// Command cp stands in for that of busybox, because the nodes of the tests cannot pull an image.
package main

import (
	"log"
	"os"
)

func main() {
	data, err := os.ReadFile(os.Args[1])
	if err == nil {
		err = os.WriteFile(os.Args[2], data, 0o600)
	}
	if err != nil {
		log.Fatal(err)
	}
}
