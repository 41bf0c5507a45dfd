package observe

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/settings"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/internal/stored/ownership"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/etcd/members"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// Observer reads the StatefulSet, its pods, and the ConfigMaps and Secrets that they use. It asks the members of etcd
// only if a decision needs their state.
type Observer struct {
	API        API
	NewEtcdAPI func(snapshot.Limits) members.API
	Clock      Clock
	Log        *slog.Logger
	// Present reads the objects of the running pods, if API shows a manifest that is not applied yet.
	Present API
	// Optional reads the objects that etcdroll can do without. If it is nil, API does.
	Optional API
	// Assumed replaces the answers of the members, if API shows files and no cluster. A template without pods then also
	// gets the checks for a first start.
	Assumed *etcd.Reading
	// MayReadSecret hides the Secrets that API can read and the function cannot. If it is nil, none is hidden.
	MayReadSecret func(ctx context.Context, name string) bool
	// MayListServices does the same for Services.
	MayListServices func(ctx context.Context) bool
	// Resolve asks the cluster's DNS for the names of the pods. It is nil outside the cluster.
	Resolve func(context.Context, []*corev1.Pod) snapshot.DNS
	// Unauthenticated means that roll-fn accepts events from every sender. The Observer adds this to each observation,
	// because etcdroll warns people with an annotation of the StatefulSet.
	Unauthenticated bool
	// Rehearse is the default of the setting rehearse.
	Rehearse bool
	// AsIfManaged reads a StatefulSet without the label like one that has it. Nobody may act on such a decision.
	AsIfManaged bool
}

// Observation has everything that etcdroll has read about one StatefulSet, and the
// connections to its members.
type Observation struct {
	roll.Observed
	Target   events.Target
	Settings settings.Settings
	Notes    []string // about old names in the annotations and in config.yaml

	Object     *appsv1.StatefulSet // nil when it does not exist
	PodObjects []*corev1.Pod       // by index; nil when missing
	NewJob     *batchv1.Job        // the one that Draft is about

	configMaps     podspec.ConfigMaps // ConfigMaps that the pod template uses
	presentMaps    podspec.ConfigMaps // those that the pods use
	connection     members.Connection
	readMetrics    func(context.Context) // nil unless they are still to be read
	configReadable bool                  // config.yaml, taken alone, is valid, so the limits are known
	settingsUsable bool                  // it also fits the template, so etcdroll may connect to its pods
	forPerson      bool                  // the plugin reads, with the permissions of its user
	returningOf    func(index int) *roll.Returning
	readAt         time.Time // local time at the moment when the API server's time was Now
}

// Connection is how the members were asked, for the commands with which a person changes etcd.
func (s *Observation) Connection() members.Connection { return s.connection }

// Decide makes an observation and decides what to do. intent is what the event asked for.
// Decide begins with the StatefulSet and its pods, and reads more only if roll.Next needs it.
// So if there is nothing to do, it connects to no member and reads no Secret.
func (o *Observer) Decide(ctx context.Context, target events.Target, intent roll.Intent) (*Observation, roll.Decision, error) {
	s, err := o.readSetAndPods(ctx, target, intent)
	if err != nil {
		return nil, roll.Decision{}, err
	}
	return o.readUntilDecided(ctx, s)
}

// DecideAgain is for an observation whose record the caller has renewed. It reads nothing twice.
func (o *Observer) DecideAgain(ctx context.Context, s *Observation) (*Observation, roll.Decision, error) {
	s.updateNow(o.Clock())
	return o.readUntilDecided(ctx, s)
}

// readUntilDecided adds to the observation what roll.Next asks for, until there is a decision.
func (o *Observer) readUntilDecided(ctx context.Context, s *Observation) (*Observation, roll.Decision, error) {
	for {
		if s.readMetrics != nil && dependsOnConnections(s.Observed) {
			s.addMetrics(ctx)
			s.updateNow(o.Clock())
			if err := ctx.Err(); err != nil { // then missing metrics say nothing about the members
				return nil, roll.Decision{}, err
			}
		}
		var err error
		d := roll.Next(s.Observed)
		switch d.Needs {
		case roll.Members:
			err = o.readMembersAndBudgets(ctx, s)
		case roll.RightToDelete:
			err = o.askRights(ctx, s, d.Pod)
		case roll.WhyNotCreated:
			s.WhyNotCreated = o.whyNotCreated(ctx, s)
		case roll.JobProgress:
			s.Job = o.readJob(ctx, s)
		case roll.JobAdmission:
			err = o.draftJob(ctx, s, *d.Job)
		default:
			if !s.dependsOnClaims(d) {
				return s, d, nil
			}
			err = o.readClaims(ctx, s)
		}
		if err != nil {
			return nil, roll.Decision{}, err
		}
	}
}

// readSetAndPods reads the StatefulSet. It also reads the pods and settings, if etcdroll manages
// the StatefulSet and it is not being deleted.
func (o *Observer) readSetAndPods(ctx context.Context, target events.Target, intent roll.Intent) (*Observation, error) {
	s := &Observation{Target: target}
	s.Intent = intent
	set, now, err := o.API.GetStatefulSet(ctx, target.Namespace, target.Name)
	s.readAt = o.Clock()
	// The server's time has whole seconds. The missing fraction comes from the clock of this machine. Without it,
	// etcdroll would wait up to a second too long for its next step.
	s.Now, s.SinceFullSecond = now, s.readAt.Sub(s.readAt.Truncate(time.Second))
	if now.IsZero() { // the answer had no time, so use the local time, which includes its fraction
		s.Now, s.SinceFullSecond = s.readAt, 0
	}
	if apierrors.IsNotFound(err) {
		return s, nil // no error: there is nothing to do
	}
	if err != nil {
		return nil, fmt.Errorf("get statefulset %s: %w", target, err)
	}
	s.Object, s.Set = set, ToSet(set)
	s.Set.Managed = s.Set.Managed || o.AsIfManaged
	if !s.Set.Managed || s.Set.Deleting {
		return s, nil
	}
	o.copyMetadata(s)
	s.Unauthenticated = o.Unauthenticated
	return s, o.readPodsAndSettings(ctx, s)
}

// copyMetadata copies the metadata of the StatefulSet that decisions need: annotations,
// and the names of the field managers that own the partition.
func (o *Observer) copyMetadata(s *Observation) {
	annotations := s.Object.Annotations
	state := stored.Read(annotations)
	s.Status, s.Record = state.Status, state.Record
	if err := state.RecordErr; err != nil {
		o.Log.Warn("the rollout record is unreadable and counts as none", "set", s.Target.String(), "error", safetext.OneLine(err.Error(), 300))
	}
	if err := state.HistoryErr; err != nil {
		o.Log.Warn("the history of rollouts is unreadable; the next step replaces it", "set", s.Target.String(), "error", safetext.OneLine(err.Error(), 300))
	}
	s.Paused, s.Approved = keys.IsPaused(annotations), annotations[keys.AnnotationApproved]
	s.LastMemberApproved, s.WindowWaived = annotations[keys.AnnotationLastMemberApproved], annotations[keys.AnnotationWindowWaived]
	s.Release, s.ResumeToken = annotations[keys.AnnotationRelease], annotations[keys.AnnotationResume]
	s.ReplacesMember = annotations[keys.AnnotationReplacing] != ""
	s.OtherManagers = ownership.OtherOwners(s.Object.ManagedFields)
	_, s.OwnsPartitionField = ownership.Anchored(s.Object, keys.FieldManager, ownership.Partition)
	s.OverrideDigest = stored.OverrideDigest(annotations)
	var problem *rollout.ConfigProblem
	s.Overrides, s.Notes, problem = Overrides(annotations[keys.AnnotationOverride])
	if problem != nil {
		problem.HidesOverrides = true
	}
	s.ConfigProblem = cmp.Or(problem, stored.ReleaseProblem(s.Release))
}

// readPodsAndSettings reads the pods and the settings of the StatefulSet, all at the same time. Then it checks the
// preStop hooks of the pods, which may run an older template.
func (o *Observer) readPodsAndSettings(ctx context.Context, s *Observation) error {
	count := s.Set.PodCount()
	s.PodObjects, s.Pods = make([]*corev1.Pod, count), make([]snapshot.Pod, count)
	podErrors := make([]error, count)
	var configYAML string
	var settingsError error
	var all sync.WaitGroup
	for i := range count {
		all.Go(func() { s.PodObjects[i], podErrors[i] = o.pod(ctx, s.Set, i) })
	}
	all.Go(func() { configYAML, settingsError = o.readSettings(ctx, s) })
	all.Wait()
	for i, pod := range s.PodObjects {
		s.Pods[i] = Pod(pod, s.Object.UID)
	}
	if settingsError == nil && !s.settingsUsable && s.UsesValidKeys() {
		valid, problem := settings.Configure(s.Object, settings.ValidKeys(s.Object, configYAML, s.configMaps), s.configMaps)
		s.settingsUsable, s.configReadable = problem == nil, true
		o.useSettings(s, valid)
	}
	return safetext.JoinErrors(append(podErrors, settingsError, o.checkOldHooks(ctx, s))...)
}

// checkOldHooks looks for running pods that would lose their member when they stop. A pod may
// still have a hook that the template no longer has.
func (o *Observer) checkOldHooks(ctx context.Context, s *Observation) error {
	var errs []error
	if s.presentMaps = s.configMaps; o.Present != nil {
		s.presentMaps = podspec.ConfigMaps{}
	}
	for _, pod := range s.PodObjects {
		if pod != nil && s.configMaps != nil { // nil if readSettings failed
			// An older template may use other ConfigMaps. If etcdroll may not read them, their scripts count as a risk.
			spec := pod.Spec
			spec.Volumes = slices.DeleteFunc(slices.Clone(spec.Volumes), isTokenVolume)
			_, err := readConfigMaps(ctx, cmp.Or(o.Present, o.API), s.Object.Namespace, &spec, s.presentMaps)
			errs = append(errs, err)
		}
	}
	podspec.BlameChange(&s.Template, s.Object, s.PodObjects, s.presentMaps)
	for _, pod := range s.PodObjects {
		for _, risk := range podspec.RiskOfPod(pod, s.presentMaps) {
			s.Template.SetRisk(risk)
		}
	}
	return safetext.JoinErrors(errs...)
}

// isTokenVolume says that Kubernetes has added the volume for the ServiceAccount. Its ConfigMap has no script or setting.
func isTokenVolume(v corev1.Volume) bool { return strings.HasPrefix(v.Name, "kube-api-access-") }

// pod reads the pod with index i. It returns nil if the pod does not exist.
func (o *Observer) pod(ctx context.Context, set snapshot.Set, i int) (*corev1.Pod, error) {
	pod, err := o.API.Pod(ctx, set.Namespace, set.PodName(i))
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("get pod %s/%s: %w", set.Namespace, set.PodName(i), err)
	}
	return pod, nil
}

// readSettings reads config.yaml and the ConfigMaps that the pod template uses, and works
// out the settings. It returns the text of config.yaml.
func (o *Observer) readSettings(ctx context.Context, s *Observation) (string, error) {
	configYAML, problem, err := o.readConfigYAML(ctx, s.Object)
	if err != nil {
		return "", err
	}
	maps := podspec.ConfigMaps{}
	forbidden, err := readConfigMaps(ctx, o.API, s.Object.Namespace, &s.Object.Spec.Template.Spec, maps)
	if err != nil {
		return "", err
	}
	s.Template, s.configMaps = podspec.Template(s.Object, maps), maps
	s.Template.Placement, s.Template.Parts = podspec.Placement(&s.Object.Spec.Template.Spec), podspec.PartsOf(s.Object.Spec.Template)
	if minor := s.jobs().Version; minor != "" {
		s.Template.Rehearsed = snapshot.ParseVersion(minor + ".0")
	}
	configured := settings.Defaults()
	if problem == nil {
		configured, problem = settings.Configure(s.Object, configYAML, maps)
		s.settingsUsable, s.configReadable = problem == nil, problem == nil || settings.IsReadable(configYAML)
		problem = cmp.Or(forbidden, problem) // the missing right may have caused the other problem
	}
	o.useSettings(s, configured)
	s.ConfigProblem, s.Notes = cmp.Or(problem, s.ConfigProblem), append(s.Notes, configured.Notes...)
	return configYAML, nil
}

func (o *Observer) useSettings(s *Observation, configured settings.Settings) {
	if o.Rehearse {
		configured.RehearseByDefault()
	}
	s.Settings, s.Limits = configured, configured.Limits
	s.Schedule = configured.Schedule(s.Now)
}

// readConfigMaps reads the ConfigMaps that the containers use, and stores them in maps. They may
// have scripts and settings of etcd. A missing ConfigMap is not an error: either it is optional,
// or the pod cannot start anyway.
func readConfigMaps(ctx context.Context, api API, namespace string, spec *corev1.PodSpec, maps podspec.ConfigMaps) (*rollout.ConfigProblem, error) {
	var forbidden *rollout.ConfigProblem
	for _, name := range podspec.UsedObjects("ConfigMap", spec) {
		if maps[name] != nil {
			continue
		}
		m, err := api.ConfigMap(ctx, namespace, name)
		switch {
		case apierrors.IsNotFound(err):
		case apierrors.IsForbidden(err):
			forbidden = cmp.Or(forbidden, settings.Invalid("no permission to get ConfigMap %s in namespace %s, which the pod template uses: name it in the function's Role", name, namespace))
		case err != nil:
			return nil, fmt.Errorf("get configmap %s/%s: %w", namespace, name, err)
		default:
			maps[name] = m.Data
		}
	}
	return forbidden, nil
}

// readConfigYAML reads config.yaml from the ConfigMap that an annotation of the StatefulSet
// names. Without the annotation, the text is empty.
func (o *Observer) readConfigYAML(ctx context.Context, set *appsv1.StatefulSet) (string, *rollout.ConfigProblem, error) {
	name, named := set.Annotations[keys.AnnotationConfig]
	if !named {
		return "", nil, nil
	}
	if len(validation.IsDNS1123Subdomain(name)) > 0 {
		return "", settings.Invalid("annotation %s: %s is no name of a ConfigMap: correct or remove it", keys.AnnotationConfig, safetext.Quoted(name)), nil
	}
	m, err := o.API.ConfigMap(ctx, set.Namespace, name)
	switch {
	case apierrors.IsNotFound(err):
		return "", settings.Invalid("ConfigMap %s (annotation %s) does not exist in namespace %s: create it, or remove the annotation", name, keys.AnnotationConfig, set.Namespace), nil
	case apierrors.IsForbidden(err):
		return "", settings.Invalid("no permission to get ConfigMap %s in namespace %s: name it in the function's Role", name, set.Namespace), nil
	case err != nil:
		return "", nil, fmt.Errorf("get configmap %s/%s: %w", set.Namespace, name, err)
	}
	text, has := m.Data[settings.ConfigKey]
	if !has {
		return "", settings.Invalid("ConfigMap %s in namespace %s has no key %s: add it", name, set.Namespace, settings.ConfigKey), nil
	}
	return text, nil, nil
}

// updateNow moves Now forward after slow requests. Now is the time of the API server, whose clock may differ from the
// local one, so updateNow adds the local time that has passed. Otherwise the next write would record a time that is
// too old.
func (s *Observation) updateNow(localNow time.Time) {
	s.Now, s.readAt = s.Now.Add(max(0, localNow.Sub(s.readAt))), localNow
}

// CallsEnd is the local time by which this process must have moved the leader or deleted the
// pod, after it has announced this in the record of the rollout. Later, another instance of the
// function assumes that this one has died, and decides again. A late call could then take down a
// second member.
func (s *Observation) CallsEnd() time.Time {
	// The other instance measures CallWindow with times of whole seconds, so it may see the end this much earlier.
	const roundingError = time.Second
	return s.readAt.Add(s.Limits.CallWindow - roundingError)
}
