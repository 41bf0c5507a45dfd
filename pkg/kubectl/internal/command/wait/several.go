package wait

import (
	"context"
	"fmt"
	"io"
	"sync"

	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// waitForAll waits for each StatefulSet as if it were alone. A failure is printed at once, and ends no other wait.
func (o options) waitForAll(ctx context.Context, cluster *plugin.Cluster, names []string) error {
	var printing sync.Mutex
	o.CLI = new(*o.CLI)
	o.Out, o.ErrOut = inTurn{&printing, o.Out}, inTurn{&printing, o.ErrOut}
	errs := make([]error, len(names))
	var waits sync.WaitGroup
	for i, name := range names {
		w := waiter{options: o, cluster: cluster.In(cluster.Namespace), name: name, amongOthers: true}
		waits.Go(func() {
			if errs[i] = w.run(ctx); errs[i] != nil {
				_, _ = fmt.Fprintln(o.ErrOut, "error: "+plugin.ErrorText(errs[i]))
			}
		})
	}
	waits.Wait()
	var failed []string
	code := plugin.ExitDone
	for i, err := range errs {
		if err != nil {
			failed, code = append(failed, names[i]), worse(code, plugin.ExitCode(err, plugin.ExitCannotWait))
		}
	}
	return plugin.NotAll(code, o.goal, failed, len(names))
}

// worse puts a halt first, because a pipeline may answer it with a revert, and a timeout last, which it may only retry.
func worse(a, b int) int {
	if a == plugin.ExitStop || b == plugin.ExitStop {
		return plugin.ExitStop
	}
	return max(a, b)
}

// inTurn keeps the lines of several waiters whole.
type inTurn struct {
	lock *sync.Mutex
	out  io.Writer
}

func (w inTurn) Write(text []byte) (int, error) {
	w.lock.Lock()
	defer w.lock.Unlock()
	return w.out.Write(text)
}
