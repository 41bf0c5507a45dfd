// Command dialer runs in a pod, and shows which connections a NetworkPolicy allows. Without an argument, it listens on
// port 8080. With HOST:PORT, it prints "open" or "closed".
package main

import (
	"fmt"
	"log"
	"net"
	"os"
	"time"
)

func main() {
	if len(os.Args) == 1 {
		log.Fatal(listen())
	}
	connection, err := net.DialTimeout("tcp", os.Args[1], 3*time.Second)
	if err != nil {
		fmt.Println("closed:", err)
		return
	}
	_ = connection.Close()
	fmt.Println("open")
}

func listen() error {
	listener, err := net.Listen("tcp", ":8080")
	if err != nil {
		return err
	}
	for {
		connection, err := listener.Accept()
		if err != nil {
			return err
		}
		_ = connection.Close()
	}
}
