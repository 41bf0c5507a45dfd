package observe

import (
	"cmp"
	"context"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/settings"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/observe/credentials"
)

// route says how to talk to one member.
type route struct {
	settings    settings.Settings
	credentials credentials.Credentials
	problem     *rollout.ConfigProblem // why the pod's own credentials cannot be used
	unusable    bool                   // nor can those of the template, so the member is not asked
}

func (s *Observation) routeOfTemplate(ctx context.Context, objects credentials.API) (route, error) {
	if !s.settingsUsable {
		return route{settings: s.Settings, problem: s.ConfigProblem, unusable: true}, nil
	}
	c, problem, err := credentials.Read(ctx, objects, s.Object, s.Settings, s.Now)
	return route{settings: s.Settings, credentials: c, problem: problem, unusable: problem != nil}, err
}

// findRoutes talks to each member as its own pod says, so that a template can change the port, TLS or the
// certificates. If that is not possible, the template's route may still work, for example after the old Secret is gone.
func (s *Observation) findRoutes(ctx context.Context, objects credentials.API, ofTemplate route) ([]route, error) {
	routes, byRevision := make([]route, len(s.Pods)), map[string]route{s.Set.UpdateRevision: ofTemplate}
	for i, pod := range s.Pods {
		if !pod.Owned {
			routes[i] = ofTemplate
			continue
		}
		if _, found := byRevision[pod.Revision]; !found {
			r, err := s.routeOfPod(ctx, objects, i, ofTemplate)
			if err != nil {
				return nil, err
			}
			byRevision[pod.Revision] = r
		}
		routes[i] = byRevision[pod.Revision]
	}
	return routes, nil
}

func (s *Observation) routeOfPod(ctx context.Context, objects credentials.API, index int, fallback route) (route, error) {
	older := podspec.AsTemplate(s.Object, s.PodObjects[index])
	for _, own := range s.Settings.OfOlderTemplate(older, s.presentMaps) {
		read := fallback.credentials.WithTLSOf
		if fallback.unusable { // so there is no login to take over
			read = credentials.Read
		}
		c, problem, err := read(ctx, objects, older, own, s.Now)
		if problem == nil {
			return route{settings: own, credentials: c}, err
		}
		fallback.problem = cmp.Or(fallback.problem, problem)
	}
	return fallback, nil
}
