package doctor

import (
	"context"
	"slices"

	"github.com/etcdroll/etcdroll/internal/plugin/check"
)

// checkWrites tries an empty write to each managed StatefulSet of the namespace.
func (e *examination) checkWrites(ctx context.Context) (list []check.Finding) {
	trial, possible := e.installation.WriteTrial(ctx)
	if !possible { // other checks say why
		return nil
	}
	for _, set := range e.managed {
		if set.Namespace != e.Namespace {
			continue
		}
		found := trial.Judge(ctx, set)
		if !slices.ContainsFunc(list, func(f check.Finding) bool { return f.What == found.What }) {
			list = append(list, found)
		}
	}
	if len(list) > 1 { // then not every write has passed
		return slices.DeleteFunc(list, func(f check.Finding) bool { return f.Severity == check.Passed })
	}
	return list
}
