// Command roll-fn-chaos is the function, but it kills itself with SIGKILL at a checkpoint,
// for example before a write. Environment variables say when:
//
//	ETCDROLL_CHAOS_AT     the name of the checkpoint
//	ETCDROLL_CHAOS_EVERY  "odd" kills it at the 1st, 3rd, 5th time..., "even" at the 2nd, 4th...
//	ETCDROLL_CHAOS_FILE   a file that counts these times, because the function restarts in between
//	ETCDROLL_CHAOS_ARMED  a file that a test can write at any time, with the name of a checkpoint:
//	                      the function deletes the file and kills itself when it reaches the checkpoint
package main

import (
	"os"
	"sync"
	"syscall"

	"knative.dev/pkg/signals"

	"github.com/etcdroll/etcdroll/pkg/fn/serve"
)

func main() {
	c := passCounter{checkpoint: os.Getenv("ETCDROLL_CHAOS_AT"), file: os.Getenv("ETCDROLL_CHAOS_FILE"), odd: os.Getenv("ETCDROLL_CHAOS_EVERY") != "even"}
	requests := os.Getenv("ETCDROLL_CHAOS_ARMED")
	os.Exit(serve.Run(signals.NewContext(), os.Args[1:], os.Getenv, os.Stdout, os.Stderr, func(name string) {
		if requests != "" {
			crashIfRequested(requests, name)
		}
		c.countPass(name)
	}))
}

// crashIfRequested kills the function if the file names this checkpoint. Several functions
// can share the file. Only the one that deletes it is killed.
func crashIfRequested(file, name string) {
	if want, err := os.ReadFile(file); err != nil || string(want) != name || os.Remove(file) != nil {
		return
	}
	crash()
}

func crash() {
	_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
	select {} // wait for the signal
}

// passCounter counts how often the function reaches a checkpoint, and kills it every second
// time.
type passCounter struct {
	checkpoint, file string
	odd              bool
	mu               sync.Mutex
}

// countPass adds one byte to the file. The byte is in the file even if the function is
// killed right after that.
func (c *passCounter) countPass(name string) {
	if name != c.checkpoint {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	file, err := os.OpenFile(c.file, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		panic(err) // without the count, the test would prove nothing
	}
	if _, err := file.WriteString("."); err != nil {
		panic(err)
	}
	info, err := file.Stat()
	if err != nil {
		panic(err)
	}
	if (info.Size()%2 == 1) == c.odd {
		crash()
	}
	_ = file.Close()
}
