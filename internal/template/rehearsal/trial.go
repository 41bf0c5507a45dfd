package rehearsal

import (
	"encoding/json"
	"path"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// This file adds the trial to the pod: etcd on scratch data, its probes, and the shells. trial_verdict.go reads it.

// The values of rollout.Trial.Stage.
const (
	stageDue     = ""
	stageControl = "control"  // the trial has failed, and is due for the template that runs
	stageLeftOut = "left-out" // it cannot take place, or says nothing about the change
	stagePassed  = "passed"   // without a start of etcd
	StageServed  = "served"   // it has passed, and etcd has served
)

const (
	annotationTrial  = "etcdroll.dev/trial"
	annotationConfig = "etcdroll.dev/etcd-config"
)

// trial is what Judge must know about the pod. It travels in an annotation.
type trial struct {
	Checks    []check  `json:"checks"`
	IsControl bool     `json:"isControl,omitempty"`
	Patience  int32    `json:"patience"` // seconds
	PortsBack []string `json:"portsBack,omitempty"`
	Own       []string `json:"own,omitempty"` // variables whose values are not the template's
}

// check is one question that a container answers.
type check struct {
	Kind       checkKind `json:"kind"`
	Name       string    `json:"name"` // the same in the control
	Container  string    `json:"container"`
	Detail     string    `json:"detail,omitempty"`
	HasControl bool      `json:"hasControl,omitempty"`
}

type checkKind string

const (
	checkShell checkKind = "shell"
	checkStart checkKind = "start"
	checkProbe checkKind = "probe"
)

// HasTrial says that the pod runs more than etcd --version.
func HasTrial(pod *corev1.PodTemplateSpec) bool { return pod.Annotations[annotationTrial] != "" }

func trialIn(pod *corev1.PodTemplateSpec) (t trial) {
	if json.Unmarshal([]byte(pod.Annotations[annotationTrial]), &t) != nil {
		return trial{}
	}
	return t
}

func (t trial) writeInto(pod *corev1.PodTemplateSpec) {
	if text, err := json.Marshal(t); err == nil && len(t.Checks) > 0 {
		pod.Annotations[annotationTrial] = string(text)
	}
}

func (t trial) named(name string) *check {
	return lookup.Find(t.Checks, func(c check) bool { return c.Name == name })
}

// TrialIsDue says that the next Job would have a trial. One that passes counts for all members.
func (f Facts) TrialIsDue() bool {
	return f.Earlier.Stage == stageDue || f.Earlier.Stage == stageControl
}

// WithoutTrial returns the facts for a rehearsal that runs only etcd --version.
func (f Facts) WithoutTrial(why string) Facts {
	f.Earlier.Stage, f.Earlier.LeftOut = stageLeftOut, why
	return f
}

// Dropped says why the rehearsal goes without its trial; "" if it does not.
func (f Facts) Dropped() string {
	if f.Earlier.Stage != stageLeftOut {
		return ""
	}
	return f.Earlier.LeftOut
}

// control builds the same pod for the template that runs. It has no checks if the member has read its settings from a
// ConfigMap that was edited since, because it would then fail for the very mistake that is being rolled out. A
// pod that never had a node has read no ConfigMap, so its age does not rule that out.
func (f Facts) control() *builder {
	next := &f.Set.Spec.Template.Spec
	f.Set = podspec.AsTemplate(f.Set, f.Pod)
	if !holdsNode(f.Pod) { // the nodes of the old template may be gone
		selectSameNodes(&f.Set.Spec.Template.Spec, next)
	}
	if f.Earlier.Place == placeMoves { // the old template fits where it runs
		f.Earlier.Place = ""
	}
	b := build(f)
	b.trial.IsControl = true
	b.useRunningImages()
	if !holdsNode(f.Pod) { // and so may the room for its requests
		limitRequests(&b.extra.Spec, b.template, requestsOf(next))
	}
	mayBeEdited := f.ConfigMapEdited || f.Pod.Spec.NodeName == ""
	if mayBeEdited && !reflect.DeepEqual(b.member.Launch(f.Pod), b.member.WithoutConfigMaps().Launch(f.Pod)) {
		b.trial.Checks = nil
	}
	return b
}

// leastPatience is for a short healthTimeoutSeconds, which is meant for a member that has started already.
const leastPatience = 20 * time.Second

func (b *builder) addTrial() {
	b.trial.Patience = int32(max(b.Patience, leastPatience).Seconds())
	b.tryShells()
	launch := b.member.Launch(b.Pod)
	if launch.Program == "" {
		b.skip("the start of etcd (the template does not show how the image's etcd is started)")
		return
	}
	s := newScratch(launch, b.member.Etcd.Container, b.emptyMounts())
	if s.UsesFile && s.file() == "" {
		b.skip("the start of etcd (etcdroll cannot read its configuration file)")
		return
	}
	b.tryStart(s)
	b.tryProbes(s)
}

func (b *builder) tryStart(s *scratch) {
	c := b.addRunner("scratch-etcd", s.etcd, s.Command)
	env, untried := s.variables()
	c.Args, c.Env, c.Resources = s.arguments(), env, b.withRoomForData(s.etcd.Resources)
	// etcd answers clients only once it has committed an entry. If it does not in time, the kubelet stops it, which puts
	// the end of its log into the pod's status.
	c.StartupProbe = &corev1.Probe{PeriodSeconds: 1, FailureThreshold: b.trial.Patience, HTTPGet: s.servingRequest()}
	c.VolumeMounts = configMapMounts(s.etcd, b.extra.Spec.Volumes)
	mount(&b.extra, c, scratchDir, corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}})
	for _, m := range s.empty {
		mount(&b.extra, c, m.MountPath, corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}})
	}
	if s.UsesFile {
		b.extra.Annotations[annotationConfig] = s.file()
		mount(&b.extra, c, path.Dir(scratchFile), corev1.VolumeSource{DownwardAPI: &corev1.DownwardAPIVolumeSource{
			Items: []corev1.DownwardAPIVolumeFile{{Path: path.Base(scratchFile),
				FieldRef: &corev1.ObjectFieldSelector{FieldPath: "metadata.annotations['" + annotationConfig + "']"}}}}})
	}
	b.main = c.Name

	b.trial.Checks = append(b.trial.Checks, check{Kind: checkStart, Name: string(checkStart), Container: c.Name})
	b.trial.PortsBack = s.portsBack
	b.trial.Own = lookup.Map(lookup.SortedKeys(s.own), podspec.VariableOf)
	b.skipSettings(s, untried)
}

func (b *builder) skipSettings(s *scratch, variables []string) {
	if flags := s.untriedFlags(); len(flags) > 0 {
		b.skip("etcd's " + safetext.OneLine("--"+strings.Join(flags, ", --"), 200))
	}
	for _, name := range variables {
		b.skip("variable " + name)
	}
	if slices.Contains(s.LeftOut, "") {
		b.skip("arguments of etcd that are known only at its start")
	}
	if slices.ContainsFunc(lookup.SortedKeys(s.Settings), namesCertificate) {
		b.skip("certificates")
	}
	for _, from := range s.etcd.EnvFrom {
		if from.SecretRef != nil {
			b.skip("the variables in Secret " + from.SecretRef.Name)
		}
	}
	if !s.Direct {
		b.skip("what runs before etcd in its container")
	}
	if len(b.template.Containers)+len(b.template.InitContainers) > 1 {
		b.skip("what sidecars and init containers do")
	}
}

// withRoomForData raises the limit for ephemeral storage, against which the scratch data counts and a claim does not.
// The limit of any container makes one for the pod.
func (b *builder) withRoomForData(etcd corev1.ResourceRequirements) corev1.ResourceRequirements {
	isLimited := func(c corev1.Container) bool { return !c.Resources.Limits.StorageEphemeral().IsZero() }
	r := *etcd.DeepCopy()
	if slices.ContainsFunc(b.extra.Spec.Containers, isLimited) {
		limit := leastForEtcd[corev1.ResourceEphemeralStorage]
		limit.Add(*r.Limits.StorageEphemeral())
		limit.Add(*r.Requests.StorageEphemeral())
		put(&r.Limits, corev1.ResourceEphemeralStorage, limit)
	}
	return r
}

// emptyMounts returns etcd's mounts of emptyDirs that no other container can fill.
func (b *builder) emptyMounts() []corev1.VolumeMount {
	etcd := b.member.Etcd.Container
	return lookup.Where(etcd.VolumeMounts, func(m corev1.VolumeMount) bool {
		isEmptyDir := slices.ContainsFunc(b.template.Volumes, func(v corev1.Volume) bool { return v.Name == m.Name && v.EmptyDir != nil })
		isShared := slices.ContainsFunc(slices.Concat(b.template.Containers, b.template.InitContainers), func(c corev1.Container) bool {
			return c.Name != etcd.Name && podspec.Mounts(c, m.Name)
		})
		return isEmptyDir && !isShared && !m.ReadOnly
	})
}

// configMapMounts returns the mounts that the scratch etcd can have as they are.
func configMapMounts(etcd *corev1.Container, volumes []corev1.Volume) (mounts []corev1.VolumeMount) {
	for _, m := range etcd.VolumeMounts {
		v := lookup.Find(volumes, func(v corev1.Volume) bool { return v.Name == m.Name })
		if v != nil && v.ConfigMap != nil && m.SubPathExpr == "" {
			mounts = append(mounts, corev1.VolumeMount{Name: m.Name, MountPath: m.MountPath, SubPath: m.SubPath})
		}
	}
	return mounts
}

func mount(pod *corev1.PodTemplateSpec, c *corev1.Container, dir string, source corev1.VolumeSource) {
	name := "etcdroll-" + strconv.Itoa(len(pod.Spec.Volumes))
	for slices.ContainsFunc(pod.Spec.Volumes, func(v corev1.Volume) bool { return v.Name == name }) {
		name += "-2"
	}
	pod.Spec.Volumes = append(pod.Spec.Volumes, corev1.Volume{Name: name, VolumeSource: source})
	c.VolumeMounts = append(c.VolumeMounts, corev1.VolumeMount{Name: name, MountPath: dir})
}
