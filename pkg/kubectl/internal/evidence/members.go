package evidence

import (
	"context"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/manifest"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// membersAnswer is an observation with the answers of the members.
type membersAnswer struct {
	observed  *observe.Observation // nil if the members were not asked
	problem   string               // why they were not asked, or not all could be read
	hashes    map[snapshot.ID]snapshot.Hash
	clockSkew time.Duration // how far the API server's clock is ahead of the local clock

	// mayRestOnUser says that the function need not have the ConfigProblem of the observation.
	mayRestOnUser bool
}

// AskMembers asks the members as roll-fn does, but with the rights of the user. The user may lack a right that
// roll-fn has, so a problem can exist only for this command.
func AskMembers(ctx context.Context, c *plugin.Cluster, name string) membersAnswer {
	observed, _, err := c.Observe(ctx, name)
	if exists := err == nil && observed.Object != nil; exists && !observed.Set.Managed && (manifest.Objects{}).IsForEtcdroll(observed.Object) {
		observed, err = c.ObserveAny(ctx, name)
	}
	if err != nil {
		return membersAnswer{problem: "the members were not asked: " + terminal.OneLine(plugin.WithRemedy("observe", err).Error())}
	}
	a := membersAnswer{observed: observed}
	if p := observed.ConfigProblem; p != nil {
		a.mayRestOnUser = mayRestOnUser(ctx, c, observed.Object, p)
	}
	if p := observed.ConfigProblem; p != nil && p.Reason == rollout.ReasonConfigInvalid && observed.Members == nil {
		if guessed, _, err := c.Observer(withoutConfig{c.API}).Measure(ctx, observed.Target); err == nil && diagnosis.AnyAnswers(guessed.Snapshot) {
			a.observed, guessed.ConfigProblem, guessed.Object = guessed, p, observed.Object
		}
	}
	// The API server's time has whole seconds only, so ignore a small difference.
	if skew := observed.Now.Sub(c.Clock()); skew.Abs() > 2*time.Second {
		a.clockSkew = skew
	}
	return a
}

// withoutConfig hides config.yaml. The template often shows the way to the members, and a typo must not hide their health.
type withoutConfig struct{ observe.API }

func (w withoutConfig) GetStatefulSet(ctx context.Context, namespace, name string) (*appsv1.StatefulSet, time.Time, error) {
	set, now, err := w.API.GetStatefulSet(ctx, namespace, name)
	if err == nil {
		delete(set.Annotations, keys.AnnotationConfig)
	}
	return set, now, err
}

// copyTo copies the answers into a newer observation, except for members whose pod has
// been replaced since.
func (a membersAnswer) copyTo(o *roll.Observed) {
	asked := a.observed
	jobs := o.Record.Jobs
	hasRehearsed := jobs.Refused || jobs.NoNode || jobs.Rehearsal != nil // the default is a flag of the function
	if asked == nil || !asked.Set.Managed && len(asked.Pods) == 0 {
		o.Limits.Rehearse = hasRehearsed
		return
	}
	o.Limits, o.Budget, o.MayDelete, o.ConfigProblem = asked.Limits, asked.Budget, asked.MayDelete, asked.ConfigProblem
	o.MaySetRevision, o.WhyNotCreated, o.Schedule = asked.MaySetRevision, asked.WhyNotCreated, asked.Schedule
	if !asked.Settings.IsConfigured("rehearse") {
		o.Limits.Rehearse = hasRehearsed
	}
	o.Template = asked.Template // only asked.Template includes the ConfigMaps, and the hooks of old pods
	if asked.Set.UpdateRevision == o.Set.UpdateRevision {
		o.Successors = asked.Successors
	}
	if asked.Members == nil {
		return
	}
	o.Probed, o.Members = true, make([]snapshot.Member, len(asked.Members))
	for i, m := range asked.Members {
		if o.Pod(i).UID == asked.Pod(i).UID {
			o.Members[i] = m
		}
	}
	o.Commit, o.AlarmsRead, o.Alarms, o.Auth = asked.Commit, asked.AlarmsRead, asked.Alarms, asked.Auth
}

// mayRestOnUser says that the function, which has other permissions, need not have this problem.
func mayRestOnUser(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet, p *rollout.ConfigProblem) bool {
	if p.Reason != rollout.ReasonConfigInvalid {
		return p.Reason == rollout.ReasonCredentialsInvalid
	}
	names := append(podspec.UsedObjects("ConfigMap", &set.Spec.Template.Spec), set.Annotations[keys.AnnotationConfig])
	return slices.ContainsFunc(names, func(name string) bool {
		if !advice.IsPlainName(name) {
			return false
		}
		_, err := c.API.ConfigMap(ctx, set.Namespace, name)
		return apierrors.IsForbidden(err)
	})
}
