package doctor

import (
	"context"

	"github.com/etcdroll/etcdroll/internal/plugin"
	"github.com/etcdroll/etcdroll/internal/plugin/check"
	"github.com/etcdroll/etcdroll/internal/podspec"
	"github.com/etcdroll/etcdroll/internal/settings"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

// readJobNotes finds the StatefulSets whose settings need the permission for Jobs. Settings that are missing or invalid
// are the business of status and plan.
func (f doctorFacts) readJobNotes(ctx context.Context, c *plugin.Cluster) (notes []check.Finding) {
	for i := range f.sets {
		set := &f.sets[i]
		name, in := set.Annotations[events.AnnotationConfig], f.installations[set.Namespace]
		if name == "" || !events.IsManaged(set.Labels) || in.Found == guard.No {
			continue
		}
		if config, err := c.API.ConfigMap(ctx, set.Namespace, name); err == nil {
			s, _ := settings.Configure(set, config.Data[observe.ConfigKey], podspec.NoConfigMaps)
			notes = append(notes, in.JobNotes(ctx, c.In(set.Namespace), set.Name, s.Limits)...)
		}
	}
	return notes
}
