package install

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// FunctionView says which Secrets the function may read and what its defaults are, so that a command judges as the function will.
type FunctionView struct {
	find func() *Installation

	Notes  []string // where the permissions have mattered
	Denied bool     // a Secret was hidden
}

// NewFunctionView looks for the installation only when it is asked. If that fails, all about it is unknown.
func NewFunctionView(ctx context.Context, c *plugin.Cluster) *FunctionView {
	return &FunctionView{find: sync.OnceValue(func() *Installation {
		in, _ := Find(ctx, c, nil)
		return cmp.Or(in, &Installation{Found: snapshot.Unknown, cluster: c})
	})}
}

// Rehearses says that rehearse is known to be the default.
func (v *FunctionView) Rehearses() bool { return v.find().rehearses() }

// MayRead is false only if the API server says so.
func (v *FunctionView) MayRead(ctx context.Context, secret string) bool {
	in := v.find()
	allowed := in.may(ctx, Right{Verb: "get", Resource: "secrets", Name: secret})
	note := ""
	if allowed == snapshot.No {
		v.Denied, note = true, "etcdroll may not read Secret "+secret+". To allow it, "+in.Change("add it to secrets", "list it in the component secrets")
	} else if allowed == snapshot.Unknown && in.Found != snapshot.No {
		note = "this command cannot check whether etcdroll may read Secret " + secret + " (chart value secrets), and assumes it"
	}
	if note != "" && !slices.Contains(v.Notes, note) {
		v.Notes = append(v.Notes, note)
	}
	return allowed != snapshot.No
}

// MayListServices is false only if the API server says so.
func (v *FunctionView) MayListServices(ctx context.Context) bool {
	return v.find().may(ctx, listServices) != snapshot.No
}

// JobNotes is that of the installation, if there may be one.
func (v *FunctionView) JobNotes(ctx context.Context, set string, limits snapshot.Limits) []check.Finding {
	if in := v.find(); in.Found != snapshot.No {
		return in.JobNotes(ctx, set, limits)
	}
	return nil
}

// HasLockPolicy is true only if an admission policy is known to protect the partition.
func (v *FunctionView) HasLockPolicy(ctx context.Context) bool {
	return hasLockPolicy(ctx, v.find().cluster) == snapshot.Yes
}
