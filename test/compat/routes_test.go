package compat

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/exec"
	"strconv"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/trigger"
)

func TestTheTriggerKeepsItsRoutes(t *testing.T) {
	address := freeAddress(t)
	options, err := trigger.ParseOptions([]string{"--listen", address, "--kubeconfig", startAPIServer(t)}, func(string) string { return "" }, io.Discard)
	must(t, err)
	ended := make(chan error)
	go func() { ended <- trigger.Run(t.Context(), options, slog.New(slog.DiscardHandler)) }()
	t.Cleanup(func() { must(t, <-ended) })
	checkRoutes(t, "triggerRoutes", address, "/healthz")
}

func TestTheFunctionKeepsItsRoutes(t *testing.T) {
	address := freeAddress(t)
	self, err := os.Executable()
	must(t, err)
	function := exec.CommandContext(t.Context(), self, "--listen", address, "--kubeconfig", startAPIServer(t), "--namespaces=db", "--authentication=none")
	function.Env, function.Stderr = []string{asFunction + "=true"}, t.Output()
	must(t, function.Start())
	t.Cleanup(func() { t.Log("roll-fn has ended:", function.Wait()) })
	checkRoutes(t, "functionRoutes", address, "/readyz")
}

// checkRoutes waits until the path started answers, and then sends the requests of the list.
func checkRoutes(t *testing.T, list, address, started string) {
	t.Helper()
	check := func(words []string) error {
		return responds(t.Context(), words[0], "http://"+address+words[1], words[2])
	}
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
		err := check([]string{http.MethodGet, started, "200"})
		if err == nil {
			break
		}
		if time.Now().After(deadline) {
			t.Fatalf("GET %s: %v", started, err)
		}
	}
	checkNames(t, list, "GET /invented 200", check)
}

// responds returns an error if the response has another status. A POST carries an event.
func responds(ctx context.Context, method, url, want string) error {
	var body bytes.Buffer
	if method == http.MethodPost {
		event := events.NewContinue(events.Target{Namespace: "db", Name: "missing"}, 1, time.Now(), time.Time{}, nil)
		if err := json.NewEncoder(&body).Encode(event); err != nil {
			return err
		}
	}
	request, err := http.NewRequestWithContext(ctx, method, url, &body)
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/cloudevents+json")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	if err := response.Body.Close(); err != nil {
		return err
	}
	if strconv.Itoa(response.StatusCode) != want {
		return fmt.Errorf("the response is %s", response.Status)
	}
	return nil
}

func freeAddress(t *testing.T) string {
	t.Helper()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	must(t, err)
	must(t, listener.Close())
	return listener.Addr().String()
}
