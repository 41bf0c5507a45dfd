// Package rehearsal describes a short-lived pod that tries a new template while the member still runs, and reads the
// result from that pod. It only computes.
//
// The pod is built from a list of fields that are known to be harmless, so a field that Kubernetes adds later is left
// out. It has no labels, so no Service or budget of the StatefulSet selects it. It has no volume that holds data, and
// runs no script. One rehearsal can take several Jobs, one after the other:
//
//  1. The pod runs etcd --version with the flags, and pulls the images that nothing else proves (proven.go). Until that
//     has passed once for the template, it also has the trial: etcd starts as a cluster of one on scratch data, and
//     must serve and pass its probes.
//  2. If the trial fails, the next Job makes it for the template that runs. If this control passes, the change is refused.
//  3. If the control fails too, or admission refuses the trial, the next Job goes without it, and a note says so.
//
// A Job is also repeated if others end its pod, if the member's node turns it away (scheduling.go), if it waits for a
// place that was chosen for an earlier pod of the member (nodeless.go), or if a LimitRange or a quota calls for other
// resources (fit.go). If a policy refuses the pod, the next Job shows whether it admits the old template (admission.go).
// For a sidecar that needs no container, a first Job asks only admission (gated.go).
package rehearsal

import (
	"cmp"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// Facts are what the rehearsal for one member depends on.
type Facts struct {
	Set        *appsv1.StatefulSet
	Index      int                       // of the member, from 0
	Pod        *corev1.Pod               // of the member now; it may be terminating or have no node
	Running    snapshot.Version          // of the member in Pod
	Node       *corev1.Node              // of Pod; nil if it cannot be read
	Volumes    []corev1.PersistentVolume // of Pod; nil if they cannot be read
	ConfigMaps podspec.ConfigMaps
	Optional   bool // rehearse is merely the default
	Early      bool // the member stops only in a later window; see early.go

	// Keys reads a Secret or a ConfigMap. It is false for one that is missing or may not be read, and so is a nil function.
	Keys func(kind, name string) (keys []string, exists bool)

	Earlier         rollout.Trial // from the last Job for this template
	Patience        time.Duration // how long etcd may take to serve
	ConfigMapEdited bool          // one of Pod, since it was created

	isLeaving bool // an early trial is on a node that the new template leaves; the control gets the same place
}

// annotationMustStart names the container that runs etcd, if the member starts it in the same way. If it does not run,
// the member will not either. Otherwise a script may prepare something that etcd needs.
const annotationMustStart = "etcdroll.dev/must-start"

// annotationEtcd has the name of etcd's container in the template.
const annotationEtcd = "etcdroll.dev/etcd-container"

// builder makes the pod, and collects what it leaves out.
type builder struct {
	Facts
	member     podspec.Member
	template   *corev1.PodSpec        // a copy, of which the pod may take parts
	extra      corev1.PodTemplateSpec // the pod of the Job, while Pod is that of the member
	trial      trial
	notChecked []string

	successor   *corev1.PodSpec // the template with the defaults of the namespace
	flags, main string          // the container that runs etcd --version, and the one with etcd's resources
}

func (b *builder) skip(what string) {
	if !slices.Contains(b.notChecked, what) {
		b.notChecked = append(b.notChecked, what)
	}
}

// JobSpec returns the Job that tries the template for one member, and what of this template it cannot try.
func JobSpec(f Facts) (spec batchv1.JobSpec, notChecked []string) {
	b, old := f.both()
	notChecked = b.notChecked
	for i, c := range b.trial.Checks {
		b.trial.Checks[i].HasControl = old.trial.named(c.Name) != nil
	}
	switch {
	case f.Earlier.Stage == stageControl && old.trial.named(f.Earlier.Check) != nil:
		b = old
	case b.isComparableWith(old) && f.Earlier.Refusal != "":
		old.trial = b.trial // no check is read, but a refusal of both pods drops the trial
		old.extra.Annotations[annotationOldTemplate] = "yes"
		b = old
	case b.isComparableWith(old):
		b.extra.Annotations[annotationComparable] = "yes"
	}
	return b.jobSpec(), notChecked
}

// OldJobSpec returns the same Job for the template that runs, for a dry run. It is false if that would prove nothing.
func OldJobSpec(f Facts) (batchv1.JobSpec, bool) {
	b, old := f.both()
	return old.jobSpec(), b.isComparableWith(old)
}

// both builds the pods for the new template and for the one that runs.
func (f Facts) both() (next, old *builder) {
	f.Pod = cmp.Or(f.Pod, &corev1.Pod{})
	f.isLeaving = f.Early && f.leavesNode()
	next, old = build(f), f.control()
	next.fit(next.removeProvenOrGate)
	old.fit(func() { old.removeAsIn(next) })
	old.extra.Spec.SchedulingGates = next.extra.Spec.SchedulingGates
	return next, old
}

func (b *builder) jobSpec() batchv1.JobSpec {
	b.trial.writeInto(&b.extra)
	return batchv1.JobSpec{BackoffLimit: new(int32(0)), Template: b.extra}
}

func build(f Facts) *builder {
	t := f.Set.Spec.Template.Spec.DeepCopy()
	t.Volumes = podspec.WithoutClaimTemplates(f.Set, t.Volumes)
	b := &builder{Facts: f, member: podspec.MemberOf(f.Set, f.Index, f.ConfigMaps), template: t}
	b.successor = withNamespaceDefaults(t, f.Pod)
	b.extra = corev1.PodTemplateSpec{
		Annotations: annotations(f.Set.Spec.Template.Annotations),
		Spec: corev1.PodSpec{
			RestartPolicy:                 corev1.RestartPolicyNever,
			AutomountServiceAccountToken:  new(false),
			TerminationGracePeriodSeconds: new(int64(1)),

			//lint:ignore SA1019 The API server still accepts the older field.
			ServiceAccountName: cmp.Or(t.ServiceAccountName, t.DeprecatedServiceAccount),
			SecurityContext:    t.SecurityContext,
			HostUsers:          t.HostUsers,
			OS:                 t.OS,
			ImagePullSecrets:   t.ImagePullSecrets,
			EnableServiceLinks: t.EnableServiceLinks,
			RuntimeClassName:   t.RuntimeClassName,
			SchedulerName:      t.SchedulerName,
			NodeSelector:       t.NodeSelector,
			Tolerations:        t.Tolerations,
			Volumes:            b.volumes(),
		},
	}
	for _, c := range slices.Concat(t.Containers, t.InitContainers) {
		b.extra.Spec.Containers = append(b.extra.Spec.Containers, b.pullOnly(c))
	}
	if f.Optional {
		b.extra.Annotations[annotationOptional] = "true"
	}
	handDownProfiles(&b.extra)
	b.addStandIn()
	b.tryFlags()
	b.askUser()
	if f.TrialIsDue() {
		b.addTrial()
	} else if f.Earlier.Stage == stageLeftOut {
		b.skip("the start of etcd, because " + f.Earlier.LeftOut)
	}
	b.noteGrowth()
	b.noteDeclared()
	if f.Early {
		b.placeEarly()
	} else {
		b.place()
	}
	b.skipPodFields()
	b.skipInjection()
	return b
}

// annotations keeps only those that admission reads. Others may ask a webhook to add containers.
func annotations(ofTemplate map[string]string) map[string]string {
	kept := map[string]string{
		"sidecar.istio.io/inject":             "false",
		"linkerd.io/inject":                   "disabled",
		"consul.hashicorp.com/connect-inject": "false",
	}
	for key, value := range ofTemplate {
		if strings.HasPrefix(key, appArmorPrefix) || key == "openshift.io/required-scc" {
			kept[key] = value
		}
	}
	return kept
}

// skipInjection reports a request for injection that the member's pod lacks, because the rehearsal's pod has none. Add-ons
// set several keys at once, and the record keeps only a few texts, so it names the first key.
func (b *builder) skipInjection() {
	template := b.Set.Spec.Template
	key := cmp.Or(newInjection(b.Pod.Annotations, template.Annotations), newInjection(b.Pod.Labels, template.Labels))
	if key != "" {
		b.skip("the injection that " + key + " asks for")
	}
}

// newInjection goes by the word that the keys of Istio, Linkerd, Consul, Vault and OpenTelemetry have in common.
func newInjection(old, next map[string]string) string {
	return lookup.First(lookup.SortedKeys(next), func(key string) bool {
		isOff := next[key] == "false" || next[key] == "disabled"
		return strings.Contains(key, "inject") && !isOff && next[key] != old[key]
	})
}

// skipPodFields reports the fields that the pod leaves out, and that can keep the real one from starting.
func (b *builder) skipPodFields() {
	t := b.template
	if t.HostNetwork || t.HostPID || t.HostIPC {
		b.skip("the host's namespaces")
	}
	if t.PriorityClassName != "" && t.PriorityClassName != b.Pod.Spec.PriorityClassName {
		b.skip("PriorityClass " + t.PriorityClassName)
	}
	if len(t.ResourceClaims) > 0 {
		b.skip("resourceClaims")
	}
	if len(t.SchedulingGates) > 0 {
		b.skip("schedulingGates")
	}
}
