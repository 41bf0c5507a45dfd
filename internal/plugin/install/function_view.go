package install

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/etcdroll/etcdroll/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// FunctionView says which Secrets the function may read, so that a command judges as the function will.
type FunctionView struct {
	cluster *plugin.Cluster
	find    func() (*Installation, error)

	mu     sync.Mutex
	notes  []string
	denied bool
}

// NewFunctionView looks for the installation only when a Secret is read.
func NewFunctionView(ctx context.Context, c *plugin.Cluster) *FunctionView {
	return &FunctionView{cluster: c, find: sync.OnceValues(func() (*Installation, error) { return Find(ctx, c, nil) })}
}

// MayRead is false only if the API server says so.
func (v *FunctionView) MayRead(ctx context.Context, secret string) bool {
	right := Right{Verb: "get", Resource: "secrets", Name: secret}
	in, err := v.find()
	if err == nil && in.knowsAccount() {
		_ = in.checkRight(ctx, v.cluster, &right) // after an error, the answer stays Unknown
	}
	switch {
	case right.Allowed == guard.No:
		v.note(true, fmt.Sprintf("etcdroll may not read Secret %s. To allow it, %s", secret, in.Change("add it to secrets", "list it in the component secrets")))
	case right.Allowed == guard.Unknown && (err != nil || in.Found != guard.No):
		v.note(false, "this command cannot check whether etcdroll may read Secret "+secret+" (chart value secrets), and assumes it")
	}
	return right.Allowed != guard.No
}

func (v *FunctionView) note(denied bool, text string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.denied = v.denied || denied; !slices.Contains(v.notes, text) {
		v.notes = append(v.notes, text)
	}
}

// Result says where the permissions have mattered, and whether a Secret was hidden.
func (v *FunctionView) Result() (notes []string, denied bool) { return v.notes, v.denied }
