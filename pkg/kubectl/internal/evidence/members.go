package evidence

import (
	"context"
	"fmt"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/manifest"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/situation"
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

// hashesLast spares the members while a command looks again and again.
const hashesLast = 5 * time.Minute

// Comparison remembers the hashes of one StatefulSet, because a member applies no write while it hashes its database.
// The zero value has none.
type Comparison struct {
	hashes map[snapshot.ID]snapshot.Hash
	of     []string // the alarms, and the members that were asked
	at     time.Time
}

// circumstances lists what may bring other data with it. A member that restarts reads its files anew.
func circumstances(c diagnosis.Cluster) (list []string) {
	for _, r := range c.Hashable() {
		list = append(list, fmt.Sprint(r.Entry.ID, r.Pod.UID, r.Pod.Started.Unix()))
	}
	for _, a := range c.Alarms {
		list = append(list, fmt.Sprint(a))
	}
	return list
}

// Covers says that no member and no alarm has come since the comparison. One that has gone changes nobody's data.
func (c *Comparison) Covers(now diagnosis.Cluster) bool {
	isNew := func(fact string) bool { return !slices.Contains(c.of, fact) }
	return !c.at.IsZero() && !slices.ContainsFunc(circumstances(now), isNew)
}

// Age is the time since the last member has answered.
func (c *Comparison) Age() time.Duration { return time.Since(c.at) }

// hasher is a call that only the plugin makes.
type hasher interface {
	Hashes(ctx context.Context, endpoints []etcd.Endpoint, login etcd.Credentials) map[snapshot.ID]snapshot.Hash
}

// Renew makes each voter of the leader's cluster read its whole database.
func (c *Comparison) Renew(ctx context.Context, now diagnosis.Cluster, o *observe.Observation) {
	connection := o.Connection()
	voters := lookup.Map(now.Hashable(), func(r diagnosis.Row) etcd.Endpoint { return connection.Endpoints[r.Index] })
	if api, canHash := connection.API.(hasher); canHash {
		c.hashes = api.Hashes(ctx, voters, connection.Login)
	}
	c.of, c.at = circumstances(now), time.Now()
}

// AddTo lets the diagnosis see the hashes.
func (c *Comparison) AddTo(e *situation.Evidence) { e.Hashes = c.hashes }

// onSuspicion returns nil unless members that run may have different data.
func (c *Comparison) onSuspicion(ctx context.Context, e situation.Evidence, o *observe.Observation) map[snapshot.ID]snapshot.Hash {
	if o == nil {
		return nil
	}
	now := e.Join(o.Object, o.Observed)
	if !now.CopiesMayDiffer() && o.MismatchToken() == "" {
		return nil
	}
	if !c.Covers(now) || c.Age() >= hashesLast {
		c.Renew(ctx, now, o)
	}
	return c.hashes
}
